// Package api sends requests to the REST API of Tessera.
package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

const requestTimeout = time.Minute

// Client talks to one installation with one API key.
type Client struct {
	address string
	key     string
	http    *http.Client
}

// New returns a client. If caFile is empty, it trusts the certificate authorities of the system.
func New(address, key, caFile string) (*Client, error) {
	if !strings.HasPrefix(address, "https://") && !strings.HasPrefix(address, "http://") {
		return nil, fmt.Errorf("the address %q must begin with https:// or http://", address)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if caFile != "" {
		pem, err := os.ReadFile(caFile)
		if err != nil {
			return nil, err
		}
		authorities := x509.NewCertPool()
		if !authorities.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s has no certificate in PEM form", caFile)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: authorities}
	}
	return &Client{
		address: strings.TrimRight(address, "/"),
		key:     strings.TrimSpace(key),
		http: &http.Client{
			Transport: transport,
			Timeout:   requestTimeout,
			// A redirect can turn a write into a GET, whose answer would look like success.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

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
	response, err := c.send(ctx, Request{Method: http.MethodGet, Path: path}, answer)
	if err != nil {
		return "", err
	}
	return response.Header.Get("ETag"), nil
}

// List returns the items of all pages of a list.
func List[Item any](ctx context.Context, c *Client, path string) ([]Item, error) {
	var items []Item
	for query := ""; ; {
		var page struct {
			Data       []Item `json:"data"`
			NextCursor string `json:"next_cursor"`
		}
		if _, err := c.Get(ctx, path+query, &page); err != nil {
			return nil, err
		}
		items = append(items, page.Data...)
		if page.NextCursor == "" {
			return items, nil
		}
		query = "?cursor=" + url.QueryEscape(page.NextCursor)
	}
}

// Object is a JSON object.
type Object = map[string]any

// Request is one call of the API. Query, Body and IfMatch are optional.
type Request struct {
	Method string
	Path   string
	// Query is for writes, without the question mark.
	Query   string
	Body    Object
	IfMatch string
}

// Write makes a change and waits until all live nodes have applied it. If one takes too long, applied is false; the
// change is stored in any case. answer may be nil.
func (c *Client) Write(ctx context.Context, request Request, answer any) (applied bool, err error) {
	request.Path += "?wait=applied"
	if request.Query != "" {
		request.Path += "&" + request.Query
	}
	response, err := c.send(ctx, request, answer)
	if err != nil {
		return false, err
	}
	return response.StatusCode != http.StatusAccepted, nil
}

func (c *Client) sendOnce(ctx context.Context, request Request, idempotencyKey string, answer any) (*http.Response, error) {
	encoded, err := c.encode(ctx, request)
	if err != nil {
		return nil, err
	}
	if request.Method == http.MethodPost {
		encoded.Header.Set("Idempotency-Key", idempotencyKey)
	}
	response, err := c.http.Do(encoded)
	if err != nil {
		return nil, connectionError(err)
	}
	defer response.Body.Close()
	if err := decode(response, answer); err != nil {
		return nil, fmt.Errorf("%s %s: %w", request.Method, encoded.URL.Path, err)
	}
	return response, nil
}

func (c *Client) encode(ctx context.Context, request Request) (*http.Request, error) {
	header := http.Header{"Authorization": {"Bearer " + c.key}, "User-Agent": {"terraform-provider-tessera"}}
	if request.IfMatch != "" {
		header.Set("If-Match", request.IfMatch)
	}
	var body bytes.Buffer
	if request.Body != nil {
		header.Set("Content-Type", "application/json")
		if err := json.NewEncoder(&body).Encode(request.Body); err != nil {
			return nil, err
		}
	}
	encoded, err := http.NewRequestWithContext(ctx, request.Method, c.address+request.Path, &body)
	if err != nil {
		return nil, err
	}
	encoded.Header = header
	return encoded, nil
}

func decode(response *http.Response, answer any) error {
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return connectionError(err)
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		var refusal problem
		if json.Unmarshal(body, &refusal) != nil || refusal.Code == "" {
			return responseError(response, fmt.Errorf("the answer %q is not from Tessera", response.Status))
		}
		return responseError(response, &refusal)
	}
	if answer == nil {
		return nil
	}
	return json.Unmarshal(body, answer)
}

type problem struct {
	Code      string `json:"code"`
	Detail    string `json:"detail"`
	RequestID string `json:"request_id"`
}

func (p *problem) Error() string {
	return fmt.Sprintf("%s (%s, request %s)", p.Detail, p.Code, p.RequestID)
}

// IsNotFound reports whether Tessera says that the resource does not exist. The 404 of a proxy does not count.
func IsNotFound(err error) bool { return hasCode(err, "not_found") }

// IsStale reports whether the resource has another ETag than the request named.
func IsStale(err error) bool { return hasCode(err, "stale_revision") }

// IsPolicyInUse reports whether a policy was not deleted because logins use it.
func IsPolicyInUse(err error) bool { return hasCode(err, "policy_in_use") }

func hasCode(err error, code string) bool {
	var refusal *problem
	return errors.As(err, &refusal) && refusal.Code == code
}
