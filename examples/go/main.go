// A small backend. It provisions a tenant and a pump, follows the pump's presence, and sends it each line of the standard
// input as a command. At the end of the input it deletes the tenant.
//
// Usage: go run . TENANT, with TESSERA_API_URL, TESSERA_API_KEY, TESSERA_NODE_URLS and TESSERA_MQTT_URLS.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"

	"tessera.internal/tessera"
	"tessera.internal/tessera/tesserapaho"
)

const (
	pump        = "pump-1"
	maxAttempts = 60
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: backend TENANT")
	}
	client, err := tessera.NewClientFromEnv()
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	tenant, err := client.CreateTenant(ctx, tessera.TenantCreate{Slug: os.Args[1], Plan: "pro"})
	if err != nil {
		log.Fatal(err)
	}
	failure := run(ctx, client, tenant.ID)
	if err = errors.Join(failure, deleteTenant(ctx, client, tenant.ID)); err != nil {
		log.Fatal(err)
	}
}

// deleteTenant accepts a tenant that is gone, because an earlier attempt may have deleted it.
func deleteTenant(ctx context.Context, client *tessera.Client, tenant string) error {
	_, err := untilSuccess(func() (*tessera.WriteAccepted, error) { return client.DeleteTenant(ctx, tenant) })
	if errors.Is(err, tessera.ErrNotFound) {
		return nil
	}
	return err
}

func run(ctx context.Context, client *tessera.Client, tenant string) error {
	pumpLogin, err := createLogin(ctx, client, tenant, pump, "answers/{username}", "commands/{username}")
	if err != nil {
		return err
	}
	backendLogin, err := createLogin(ctx, client, tenant, "backend", "commands/+", "answers/+")
	if err != nil {
		return err
	}

	// The stream is open before the pump connects, so it misses no event.
	events, err := untilSuccess(func() (*tessera.Stream[tessera.Event], error) {
		return client.StreamEvents(ctx, tenant, tessera.StreamEventsParams{ClientID: pump})
	})
	if err != nil {
		return err
	}
	go printPresence(events)
	device, err := simulatePump(ctx, pumpLogin)
	if err != nil {
		events.Close()
		return err
	}
	err = sendCommands(ctx, backendLogin)
	events.Close()
	return errors.Join(err, device.Disconnect(ctx))
}

// createLogin creates a credential that may publish to one topic filter and subscribe to another.
func createLogin(ctx context.Context, client *tessera.Client, tenant, username, publish, subscribe string) (tessera.Login, error) {
	allow := func(action tessera.PolicyAction, filter string) tessera.PolicyStatement {
		return tessera.PolicyStatement{Effect: tessera.PolicyEffectAllow, Actions: []tessera.PolicyAction{action}, Topics: []string{filter}}
	}
	credential, err := client.CreateCredential(ctx, tenant, tessera.CredentialCreate{
		Username: username,
		Policy: &tessera.Policy{Statements: []tessera.PolicyStatement{
			allow(tessera.PolicyActionPublish, publish),
			allow(tessera.PolicyActionSubscribe, subscribe),
		}},
	}, tessera.WaitApplied())
	if err != nil {
		return tessera.Login{}, err
	}
	return credential.Login(), nil
}

func printPresence(events *tessera.Stream[tessera.Event]) {
	for event, err := range events.All() {
		switch {
		case err != nil:
			log.Print("presence is no longer followed: ", err)
		case event.Type == tessera.EventClientConnected:
			fmt.Println(event.Subject, "is online")
		case event.Type == tessera.EventClientDisconnected:
			fmt.Println(event.Subject, "is offline")
		}
	}
}

func sendCommands(ctx context.Context, login tessera.Login) error {
	nodes, err := tessera.NewNodeClient(strings.Split(os.Getenv("TESSERA_NODE_URLS"), ","), login)
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		command := tessera.NewRequest{
			Topic:          "commands/" + pump,
			Payload:        new(lines.Text()),
			ResponseTopic:  "answers/" + pump,
			TimeoutSeconds: new(5),
		}
		// The SDK does not repeat a command that may have arrived. These commands do no harm twice.
		answer, err := untilSuccess(func() (*tessera.ReceivedMessage, error) { return nodes.Request(ctx, command) })
		if err != nil {
			return err
		}
		fmt.Println(pump, "answered:", answer.Payload)
	}
	return lines.Err()
}

// untilSuccess repeats a call while the pump is away, a node fails, or a node does not know the new tenant yet.
func untilSuccess[T any](call func() (T, error)) (T, error) {
	for attempt := 1; ; attempt++ {
		result, err := call()
		if err == nil || attempt == maxAttempts || !isTemporary(err) {
			return result, err
		}
		log.Print("trying again: ", err)
		time.Sleep(time.Second)
	}
}

func isTemporary(err error) bool {
	if refusal, ok := errors.AsType[*tessera.APIError](err); ok {
		switch refusal.Code {
		case tessera.ErrNoReceivers, tessera.ErrUnauthenticated, tessera.ErrEventLogOff:
			return true
		}
		return refusal.StatusCode >= http.StatusInternalServerError
	}
	_, isLost := errors.AsType[*tessera.TransportError](err)
	return isLost
}

// simulatePump stands for the real device. It answers each command at its response topic.
func simulatePump(ctx context.Context, login tessera.Login) (*autopaho.ConnectionManager, error) {
	config, err := tesserapaho.Config(strings.Split(os.Getenv("TESSERA_MQTT_URLS"), ","), login, pump)
	if err != nil {
		return nil, err
	}
	// The callbacks of paho.golang must not block.
	config.OnConnectionUp = func(device *autopaho.ConnectionManager, _ *paho.Connack) { go subscribe(ctx, device) }
	config.OnPublishReceived = append(config.OnPublishReceived, func(command paho.PublishReceived) (bool, error) {
		go answer(ctx, command)
		return true, nil
	})
	return autopaho.NewConnection(ctx, config)
}

func subscribe(ctx context.Context, device *autopaho.ConnectionManager) {
	commands := &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "commands/" + pump, QoS: 1}}}
	for range maxAttempts {
		_, err := device.Subscribe(ctx, commands)
		// The next connection subscribes by itself.
		if err == nil || errors.Is(err, autopaho.ConnectionDownError) {
			return
		}
		log.Print("the pump cannot subscribe: ", err)
		time.Sleep(time.Second)
	}
}

func answer(ctx context.Context, command paho.PublishReceived) {
	_, err := command.Client.Publish(ctx, &paho.Publish{
		Topic:      command.Packet.Properties.ResponseTopic,
		Payload:    fmt.Appendf(nil, "done: %s", command.Packet.Payload),
		Properties: &paho.PublishProperties{CorrelationData: command.Packet.Properties.CorrelationData},
	})
	if err != nil {
		log.Print("the pump cannot answer: ", err)
	}
}
