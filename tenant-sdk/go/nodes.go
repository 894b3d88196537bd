package tessera

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// responseWaitMax is the longest time for which a node waits for the response of a device.
const responseWaitMax = 30 * time.Second

// Login is how a device or a backend logs in at the nodes.
type Login struct {
	// Username is as in MQTT, with the tenant: acme.pump-1. Over HTTP, a token needs none.
	Username string
	// Password is a generated secret, a password or a token. It is empty with a client certificate.
	Password Secret
}

// Login returns the login with the secret that was just generated.
func (c *CredentialWithSecret) Login() Login {
	return Login{Username: c.MQTTUsername, Password: c.Secret}
}

// Login returns the login of the token's holder.
func (t *Token) Login() Login { return Login{Username: t.MQTTUsername, Password: t.Token} }

// URLs returns the addresses with one scheme: mqtts, wss, mqtt or ws. A [NodeClient] takes those of wss or ws.
func (e *Endpoints) URLs(scheme string) []string {
	var urls []string
	for _, endpoint := range e.Data {
		if endpoint.Scheme == scheme {
			urls = append(urls, endpoint.URL)
		}
	}
	return urls
}

// NodeClient publishes to the nodes over HTTP, with the policy and the limits of its login. It stays with one node until
// that fails, and then goes on to the next. It is safe for concurrent use.
type NodeClient struct {
	transport *transport
}

// NewNodeClient returns a client of the nodes at addresses such as https://acme.mqtt.example.com:8084. It also takes
// their addresses for WebSocket, which have the same ports.
func NewNodeClient(addresses []string, login Login, opts ...ClientOption) (*NodeClient, error) {
	if len(addresses) == 0 {
		return nil, invalidArgument("there is no address of a node")
	}
	if login.Username == "" && !isHeaderValue(string(login.Password)) {
		return nil, invalidArgument("the token has a control character")
	}
	schemes := map[string]string{"http": "http", "https": "https", "ws": "http", "wss": "https"}
	nodes := make([]*url.URL, len(addresses))
	for i, address := range addresses {
		var err error
		if nodes[i], err = parseAddress(address, schemes, "/mqtt"); err != nil {
			return nil, err
		}
	}
	t, err := newTransport(nodes, opts)
	if err != nil {
		return nil, err
	}
	t.toNodes, t.authorize = true, login.authorize
	return &NodeClient{t}, nil
}

func (l Login) authorize(r *http.Request) {
	switch {
	case l.Username != "":
		r.SetBasicAuth(l.Username, string(l.Password))
	case l.Password != "":
		r.Header.Set("Authorization", "Bearer "+string(l.Password))
	}
}

// Publish publishes a message. With QoS 1, the default, its success means the same as a PUBACK. With QoS 0 or 1, the
// message is sent again only if it surely was not published. With QoS 2, it is published exactly once: all attempts
// have one random key, or that of [IdempotencyKey].
func (c *NodeClient) Publish(ctx context.Context, message NewMessage, opts ...Option) (*PublishResult, error) {
	return call[PublishResult](ctx, c.transport, request{
		operation: "Publish",
		method:    http.MethodPost,
		path:      []string{"v1", "messages"},
		body:      message,
		traits:    publishTraits(message),
	}, opts)
}

// PublishBatch publishes up to 100 messages in order, but not as one transaction: look at the result of each. Either all
// of them have QoS 2, or none. It is retried as [NodeClient.Publish] is.
func (c *NodeClient) PublishBatch(ctx context.Context, messages []NewMessage, opts ...Option) (*BatchResults, error) {
	return call[BatchResults](ctx, c.transport, request{
		operation: "PublishBatch",
		method:    http.MethodPost,
		path:      []string{"v1", "messages", "batch"},
		body:      MessageBatch{Messages: messages},
		traits:    publishTraits(messages...),
	}, opts)
}

// publishTraits allows an idempotency key only with QoS 2, as the nodes do.
func publishTraits(messages ...NewMessage) trait {
	if slices.ContainsFunc(messages, func(m NewMessage) bool { return m.QoS == nil || *m.QoS != 2 }) {
		return 0
	}
	return repeatable | takesIdempotencyKey
}

// Request publishes a message and returns the response of a device. It fails with [ErrNoReceivers] if nobody subscribes,
// and with [ErrNoResponse] if no response comes in time. It is sent again only if it surely was not published.
func (c *NodeClient) Request(ctx context.Context, message NewRequest, opts ...Option) (*ReceivedMessage, error) {
	return call[ReceivedMessage](ctx, c.transport, request{
		operation:  "Request",
		method:     http.MethodPost,
		path:       []string{"v1", "requests"},
		body:       message,
		serverWait: responseWaitMax,
	}, opts)
}

// MergeRetained merges a JSON object into the retained message of a topic. Writers of different members lose no update.
func (c *NodeClient) MergeRetained(ctx context.Context, topic string, patch map[string]any, opts ...Option) (*PublishResult, error) {
	return call[PublishResult](ctx, c.transport, request{
		operation: "MergeRetained",
		method:    http.MethodPatch,
		path:      []string{"v1", "retained"},
		query:     url.Values{"topic": {topic}},
		body:      patch,
		traits:    repeatable,
	}, opts)
}
