package tessera

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

// Version is the version of this SDK.
const Version = "0.6.0-dev"

const (
	connectTimeout = 5 * time.Second
	// idleTimeout is below the 30 s of the servers. A write that meets their closing of a connection may have been done.
	idleTimeout = 20 * time.Second
	// idleConnectionsMax is for each server. With the 2 of net/http, concurrent calls would keep opening connections.
	idleConnectionsMax = 64
)

// Client calls the REST API of one installation. It is safe for concurrent use.
type Client struct {
	transport *transport
}

// NewClient returns a client of the API at an address such as https://api.example.com. Without an API key, it can only
// sign in; give it a cookie jar by [WithHTTPClient] to keep the session.
func NewClient(address string, apiKey Secret, opts ...ClientOption) (*Client, error) {
	base, err := parseAddress(address, map[string]string{"http": "http", "https": "https"}, "/v1")
	if err != nil {
		return nil, err
	}
	key := strings.TrimSpace(string(apiKey))
	if !isHeaderValue(key) {
		return nil, invalidArgument("the API key has a control character")
	}
	t, err := newTransport([]*url.URL{base}, opts)
	if err != nil {
		return nil, err
	}
	t.authorize = func(r *http.Request) {
		if key == "" {
			// Without it, the API takes a sign-in for one that another site has forged.
			r.Header.Set("Origin", base.Scheme+"://"+base.Host)
		} else {
			r.Header.Set("Authorization", "Bearer "+key)
		}
	}
	return &Client{t}, nil
}

// NewClientFromEnv is [NewClient] with TESSERA_API_URL, TESSERA_API_KEY and, if it is set, TESSERA_CA_FILE.
func NewClientFromEnv(opts ...ClientOption) (*Client, error) {
	address, key := os.Getenv("TESSERA_API_URL"), os.Getenv("TESSERA_API_KEY")
	if address == "" || key == "" {
		return nil, invalidArgument("TESSERA_API_URL and TESSERA_API_KEY must be set")
	}
	return NewClient(address, Secret(key), append([]ClientOption{WithCAFile(os.Getenv("TESSERA_CA_FILE"))}, opts...)...)
}

// Do calls a route or sends members that this SDK does not know. The path begins with /v1, has its names escaped with
// [url.PathEscape], and may have a query. Unless they are nil, body is sent as JSON, and result is decoded from JSON.
// Both follow the rules of [encoding/json], but text that is not UTF-8 is an error.
// After a lost response, only a GET is sent again, or a call with [Repeatable]; give such a POST an [IdempotencyKey].
func (c *Client) Do(ctx context.Context, method, path string, body, result any, opts ...Option) error {
	r := request{operation: "Do", method: method, body: body, traits: takesWait | takesIfMatch | takesIfNoneMatch | takesIdempotencyKey}
	if method == http.MethodGet {
		r.traits = repeatable
	}
	if err := r.parseTarget(path); err != nil {
		return err
	}
	response, err := c.transport.exchange(ctx, r, opts)
	if err != nil || result == nil {
		return err
	}
	return response.decode(result)
}

// A ClientOption configures a [Client] or a [NodeClient].
type ClientOption func(*clientConfig) error

type clientConfig struct {
	http      http.Client
	tls       *tls.Config
	retry     RetryPolicy
	userAgent string
}

// WithRetry sets how often calls are retried, and how long they may take.
func WithRetry(policy RetryPolicy) ClientOption {
	return func(c *clientConfig) error {
		if policy.MaxAttempts < 0 || min(policy.FirstPause, policy.MaxPause, policy.Timeout) < 0 {
			return invalidArgument("the retry policy has a negative value")
		}
		c.retry = policy
		return nil
	}
}

// WithCAFile trusts only the certificate authorities in a PEM file. With an empty name, it does nothing.
func WithCAFile(name string) ClientOption {
	return func(c *clientConfig) error {
		if name == "" {
			return nil
		}
		pem, err := os.ReadFile(name)
		if err != nil {
			return fmt.Errorf("tessera: cannot read the certificate authorities: %w", err)
		}
		authorities := x509.NewCertPool()
		if !authorities.AppendCertsFromPEM(pem) {
			return invalidArgument("%s has no certificate in PEM form", name)
		}
		if c.tls == nil {
			c.tls = new(tls.Config)
		}
		c.tls.RootCAs = authorities
		return nil
	}
}

// WithTLSConfig replaces the settings of TLS, for example to show a client certificate to the nodes.
func WithTLSConfig(config *tls.Config) ClientOption {
	return func(c *clientConfig) error {
		c.tls = config.Clone()
		return nil
	}
}

// WithHTTPClient sends the requests with a copy of client that follows no redirects. If it has a Transport, then
// [WithCAFile] and [WithTLSConfig] have no effect. Its Timeout bounds each attempt, and also each connection of a stream.
func WithHTTPClient(client *http.Client) ClientOption {
	return func(c *clientConfig) error {
		if client == nil {
			return invalidArgument("the HTTP client is nil")
		}
		c.http = *client
		return nil
	}
}

// WithUserAgent puts the name of a program before that of the SDK in the header User-Agent.
func WithUserAgent(product string) ClientOption {
	return func(c *clientConfig) error {
		if !isHeaderValue(product) {
			return invalidArgument("the user agent %q has a control character", product)
		}
		c.userAgent = product + " " + c.userAgent
		return nil
	}
}

func newTransport(servers []*url.URL, opts []ClientOption) (*transport, error) {
	config := clientConfig{userAgent: "tessera-sdk-go/" + Version}
	for _, opt := range opts {
		if err := opt(&config); err != nil {
			return nil, err
		}
	}
	if config.http.Transport == nil {
		config.http.Transport = &http.Transport{
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
			TLSClientConfig:     config.tls,
			TLSHandshakeTimeout: 2 * connectTimeout,
			MaxIdleConnsPerHost: idleConnectionsMax,
			IdleConnTimeout:     idleTimeout,
		}
	}
	// A redirect can turn a write into a GET, whose response would look like success.
	config.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	retry := config.retry.withDefaults()
	retry.MaxAttempts += len(servers) - 1
	return &transport{servers: servers, http: &config.http, retry: retry, userAgent: config.userAgent}, nil
}

// parseAddress returns an address with the scheme that schemes gives for its own, and without a suffix that is often
// copied with it. Its errors do not repeat the address, which may hold a password or be a misplaced key.
func parseAddress(address string, schemes map[string]string, suffix string) (*url.URL, error) {
	parsed, err := url.Parse(strings.TrimSuffix(strings.TrimRight(strings.TrimSpace(address), "/"), suffix))
	if err != nil || schemes[parsed.Scheme] == "" || parsed.Hostname() == "" {
		return nil, invalidArgument("the address must begin with https:// or http:// and a host")
	}
	if parsed.User != nil || parsed.RawQuery != "" || parsed.ForceQuery || parsed.Fragment != "" {
		return nil, invalidArgument("the address of %s must have no user, query or fragment", parsed.Host)
	}
	parsed.Scheme = schemes[parsed.Scheme]
	return parsed, nil
}
