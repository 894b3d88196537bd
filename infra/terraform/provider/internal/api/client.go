// Package api sets up the Go SDK for Terraform, and calls it with JSON that only the server knows, such as settings.
package api

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"time"

	"tessera.internal/tessera"
)

const (
	// attemptsMax is how often a request is sent. The random pauses add up to about half a minute.
	attemptsMax    = 10
	attemptTimeout = time.Minute
)

// Client talks to one installation with one API key.
type Client struct{ *tessera.Client }

// New returns a client. If caFile is empty, it trusts the certificate authorities of the system.
func New(address, key, caFile string) (*Client, error) {
	client, err := tessera.NewClient(address, tessera.Secret(key),
		tessera.WithCAFile(caFile),
		tessera.WithUserAgent("terraform-provider-tessera"),
		tessera.WithHTTPClient(&http.Client{Timeout: attemptTimeout}),
		tessera.WithRetry(tessera.RetryPolicy{
			MaxAttempts: attemptsMax,
			FirstPause:  200 * time.Millisecond,
			MaxPause:    20 * time.Second,
			Timeout:     attemptsMax * attemptTimeout,
		}))
	if err != nil {
		return nil, err
	}
	return &Client{client}, nil
}

// WriteOptions make a write wait until all live nodes have applied it. Unless etag is empty, the resource must have it.
//
// The write is retried although the server may have done it. That is safe: a POST has the same Idempotency-Key in each
// attempt, a write with If-Match is refused the second time, and the others lead to the same state however often they are
// done.
func WriteOptions(etag string, response *tessera.Response) []tessera.Option {
	options := []tessera.Option{tessera.WaitApplied(), tessera.Repeatable(), tessera.CaptureResponse(response)}
	if etag != "" {
		options = append(options, tessera.IfMatch(etag))
	}
	return options
}

// Object is a JSON object.
type Object = map[string]any

// Path returns the path of a route below /v1.
func Path(segments ...string) string {
	path := "/v1"
	for _, segment := range segments {
		path += "/" + url.PathEscape(segment)
	}
	return path
}

// Get decodes a resource into answer and returns its ETag.
func (c *Client) Get(ctx context.Context, path string, answer any) (etag string, err error) {
	var response tessera.Response
	err = c.Do(ctx, http.MethodGet, path, nil, answer, tessera.CaptureResponse(&response))
	return response.Header.Get("ETag"), err
}

// Request is one write. Body and IfMatch are optional.
type Request struct {
	Method  string
	Path    string
	Body    Object
	IfMatch string
}

// Write makes a change with [WriteOptions]. If a node takes too long, applied is false; the change is stored in any case.
// answer may be nil.
func (c *Client) Write(ctx context.Context, request Request, answer any) (applied bool, err error) {
	var response tessera.Response
	options := WriteOptions(request.IfMatch, &response)
	if request.Method == http.MethodPost {
		options = append(options, tessera.IdempotencyKey(rand.Text()))
	}
	// A nil map would be sent as null.
	var body any
	if request.Body != nil {
		body = request.Body
	}
	err = c.Do(ctx, request.Method, request.Path, body, answer, options...)
	return err == nil && !response.IsPending(), err
}

// IsNotFound reports whether Tessera says that the resource does not exist. The 404 of a proxy does not count.
func IsNotFound(err error) bool { return errors.Is(err, tessera.ErrNotFound) }

// IsStaleAfterRetry reports whether the request itself may have changed the ETag, in an attempt whose answer was lost.
func IsStaleAfterRetry(err error) bool {
	_, isRetried := errors.AsType[*tessera.RetryError](err)
	return isRetried && errors.Is(err, tessera.ErrStaleRevision)
}
