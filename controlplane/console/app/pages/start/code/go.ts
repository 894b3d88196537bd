import { type Device, quoted } from "./device";

export function go({ endpoint, clientId, username, password, helloTopic, commandTopic }: Device): string {
  return `package main

import (
	"context"
	"log"
	"net/url"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"
)

func main() {
	server, err := url.Parse(${quoted(endpoint.url)})
	if err != nil {
		log.Fatal(err)
	}
	connection, err := autopaho.NewConnection(context.Background(), autopaho.ClientConfig{
		ServerUrls:            []*url.URL{server},
		ConnectUsername:       ${quoted(username)},
		ConnectPassword:       []byte(${quoted(password)}),
		KeepAlive:             60,
		SessionExpiryInterval: 3600, // Commands wait an hour for a device that is offline.
		OnConnectionUp:        func(connection *autopaho.ConnectionManager, _ *paho.Connack) { go greet(connection) },
		OnConnectError:        func(err error) { log.Print(err) },
		ClientConfig: paho.ClientConfig{
			ClientID:          ${quoted(clientId)},
			OnPublishReceived: []func(paho.PublishReceived) (bool, error){receive},
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	<-connection.Done()
}

func greet(connection *autopaho.ConnectionManager) {
	log.Print("connected")
	commands := []paho.SubscribeOptions{{Topic: ${quoted(commandTopic)}, QoS: 1}}
	if _, err := connection.Subscribe(context.Background(), &paho.Subscribe{Subscriptions: commands}); err != nil {
		log.Print(err)
	}
	hello := &paho.Publish{Topic: ${quoted(helloTopic)}, Payload: []byte("Hello from Go"), QoS: 1, Retain: true}
	if _, err := connection.Publish(context.Background(), hello); err != nil {
		log.Print(err)
	}
}

func receive(message paho.PublishReceived) (bool, error) {
	log.Printf("received: %s", message.Packet.Payload)
	return true, nil
}
`;
}
