package tessera

import (
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"
)

// trait is a set of properties of an operation.
type trait uint8

const (
	// repeatable: it may be sent again after its response was lost.
	repeatable trait = 1 << iota
	// resumable: it is a stream that takes Last-Event-ID.
	resumable
	takesWait
	takesIfMatch
	takesIfNoneMatch
	takesIdempotencyKey
)

// request is a call that can be sent any number of times, once it is prepared.
type request struct {
	// operation is the name of the method that makes the call.
	operation string
	method    string
	// path has the segments, not escaped.
	path   []string
	query  url.Values
	body   any
	traits trait
	// serverWait is how long the server may wait on purpose. It is added to the timeout.
	serverWait time.Duration

	// prepare and the options set the rest.
	header           http.Header
	encodedBody      []byte
	isAlwaysRepeated bool
	capture          *Response
}

func (r *request) has(t trait) bool { return r.traits&t != 0 }

func (r *request) isRepeatable() bool {
	isConditional := r.header.Get("If-Match") != "" || r.header.Get("If-None-Match") != ""
	return r.isAlwaysRepeated || r.has(repeatable) && !isConditional
}

// prepare applies the options, checks the names and encodes the body. It leaves the maps of r unchanged.
func (r request) prepare(opts []Option) (*request, error) {
	query := url.Values{}
	maps.Copy(query, r.query)
	r.query, r.header = query, http.Header{"Accept": {"application/json"}}
	for _, opt := range opts {
		if err := opt.apply(&r); err != nil {
			return nil, err
		}
	}
	for _, segment := range r.path {
		if !isSafeSegment(segment) {
			return nil, invalidArgument("%q cannot be a part of a path, where it could lead to another resource", segment)
		}
	}
	if r.method == http.MethodPost && r.has(repeatable) && r.header.Get("Idempotency-Key") == "" {
		r.header.Set("Idempotency-Key", rand.Text())
	}
	if err := r.encodeBody(); err != nil {
		return nil, err
	}
	return &r, nil
}

func (r *request) encodeBody() error {
	if r.body == nil {
		return nil
	}
	var err error
	if r.encodedBody, err = marshal(r.body); err != nil {
		return invalidArgument("the body of %s cannot be encoded (binary payloads go into BinaryPayload): %v", r.operation, err)
	}
	r.header.Set("Content-Type", "application/json")
	if r.method == http.MethodPatch {
		r.header.Set("Content-Type", "application/merge-patch+json")
	}
	return nil
}

// parseTarget sets the path and the query from their escaped form.
func (r *request) parseTarget(target string) (err error) {
	path, query, _ := strings.Cut(target, "?")
	if r.query, err = url.ParseQuery(query); err != nil {
		return invalidArgument("the query is not valid: %v", err)
	}
	if path == "/" {
		return nil
	}
	for escaped := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		segment, err := url.PathUnescape(escaped)
		if err != nil {
			return invalidArgument("the path is not valid: %v", err)
		}
		r.path = append(r.path, segment)
	}
	return nil
}

// urlAt returns the address without the query.
func (r *request) urlAt(server *url.URL) string {
	escaped := make([]string, len(r.path))
	for i, segment := range r.path {
		// Unlike PathEscape, this leaves only the unreserved characters.
		escaped[i] = strings.ReplaceAll(url.QueryEscape(segment), "+", "%20")
	}
	return server.String() + "/" + strings.Join(escaped, "/")
}

// isSafeSegment reports whether a name arrives as one segment of the path. Escaping does not ensure that: some proxies
// resolve %2E%2E like "..", decode or merge slashes, or cut off what follows a semicolon.
func isSafeSegment(name string) bool {
	for piece := range strings.SplitSeq(strings.ReplaceAll(name, `\`, "/"), "/") {
		if piece, _, _ = strings.Cut(piece, ";"); piece == "" || piece == "." || piece == ".." {
			return false
		}
	}
	return true
}

func isHeaderValue(text string) bool { return !strings.ContainsFunc(text, unicode.IsControl) }

// requireOperation refuses the parameters of another operation.
func (r *request) requireOperation(name string) error {
	if r.operation != name {
		return invalidArgument("%s takes no %sParams", r.operation, name)
	}
	return nil
}

func setUnlessZero[T comparable](query url.Values, name string, value T) {
	var zero T
	if value != zero {
		query.Set(name, queryText(value))
	}
}

func setUnlessNil[T any](query url.Values, name string, value *T) {
	if value != nil {
		query.Set(name, queryText(*value))
	}
}

func queryText(value any) string {
	if instant, isTime := value.(time.Time); isTime {
		return instant.UTC().Format(time.RFC3339Nano)
	}
	return fmt.Sprint(value)
}
