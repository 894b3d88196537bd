package tesserapaho

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"tessera.internal/tessera"
)

func TestAnAddressGetsItsDefaultPort(t *testing.T) {
	login := tessera.Login{Username: "acme.pump", Password: "secret"}
	config, err := Config([]string{"mqtts://example.com", "mqtt://[::1]", "mqtt://[::1]:7", "wss://example.com/mqtt"}, login, "pump")
	got := fmt.Sprintf("%v %s %s %s", config.ServerUrls, config.ConnectUsername, config.ConnectPassword, config.ClientID)
	want := "[mqtts://example.com:8883 mqtt://[::1]:1883 mqtt://[::1]:7 wss://example.com/mqtt] acme.pump secret pump"
	if err != nil || got != want {
		t.Fatal(got, err)
	}
}

func TestAWrongAddressIsRefusedAndNotShown(t *testing.T) {
	for _, addresses := range [][]string{nil, {"example.com:8883"}, {"https://example.com"}, {"mqtts://a:secret@example.com"}} {
		_, err := Config(addresses, tessera.Login{}, "pump")
		if !errors.Is(err, tessera.ErrInvalidArgument) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v", addresses, err)
		}
	}
}
