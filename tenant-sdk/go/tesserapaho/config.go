// Package tesserapaho has the settings with which paho.golang, an MQTT 5 client, connects to Tessera. It is a module of its
// own, so that only programs that speak MQTT depend on that client.
package tesserapaho

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"time"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"

	"tessera.internal/tessera"
)

const (
	keepAliveSeconds = 30
	// pauseDoublings bounds the pause before a connection attempt to 32 seconds.
	pauseDoublings = 5
)

// Config returns the settings for [autopaho.NewConnection]. The client connects to the first of the addresses that works,
// and connects again by itself. They are those of [tessera.Endpoints.URLs], such as mqtts://acme.mqtt.example.com:8883.
//
// The session ends with the connection, so subscribe in OnConnectionUp, or set SessionExpiryInterval. Set TlsCfg for a
// private certificate authority or a client certificate.
func Config(addresses []string, login tessera.Login, clientID string) (autopaho.ClientConfig, error) {
	config := autopaho.ClientConfig{
		KeepAlive:        keepAliveSeconds,
		ReconnectBackoff: pauseBefore,
		ConnectUsername:  login.Username,
		ConnectPassword:  []byte(login.Password),
		ClientConfig:     paho.ClientConfig{ClientID: clientID},
	}
	if len(addresses) == 0 {
		return autopaho.ClientConfig{}, fmt.Errorf("%w: there is no address of a node", tessera.ErrInvalidArgument)
	}
	for _, address := range addresses {
		server, err := parseAddress(address)
		if err != nil {
			return autopaho.ClientConfig{}, err
		}
		config.ServerUrls = append(config.ServerUrls, server)
	}
	return config, nil
}

// parseAddress does not repeat the address in its error, because it may hold a password.
func parseAddress(address string) (*url.URL, error) {
	server, err := url.Parse(address)
	schemes := []string{"mqtts", "wss", "mqtt", "ws"}
	if err != nil || !slices.Contains(schemes, server.Scheme) || server.Hostname() == "" || server.User != nil {
		return nil, fmt.Errorf("%w: an address must be SCHEME://HOST:PORT with one of %v", tessera.ErrInvalidArgument, schemes)
	}
	// paho.golang knows the default ports of WebSocket only.
	if port := map[string]string{"mqtts": ":8883", "mqtt": ":1883"}[server.Scheme]; server.Port() == "" {
		server.Host += port
	}
	return server, nil
}

// pauseBefore is random, so that the devices of a failed node do not all return at once.
func pauseBefore(attempt int) time.Duration {
	if attempt <= 0 {
		return 0
	}
	return rand.N(time.Second << min(attempt-1, pauseDoublings))
}
