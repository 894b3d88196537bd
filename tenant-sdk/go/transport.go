package tessera

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"
)

// responseBytesMax bounds a body that is read whole. The largest page of the API is far below.
const responseBytesMax = 16 << 20

// transport sends requests to the API, or to one of several nodes.
type transport struct {
	servers []*url.URL
	// current is the index of the server that gets the next attempt.
	current atomic.Int64
	toNodes bool
	// authorize is a function, so that no formatting of a client can show the secret.
	authorize func(*http.Request)
	http      *http.Client
	retry     RetryPolicy
	userAgent string
}

// response is a response whose body is still to be read, or is in content.
type response struct {
	*http.Response
	// target is the method and the address, for errors. It has no query.
	target  string
	content []byte
}

func call[T any](ctx context.Context, t *transport, r request, opts []Option) (*T, error) {
	response, err := t.exchange(ctx, r, opts)
	if err != nil {
		return nil, err
	}
	return decode[T](response)
}

func callForOptional[T any](ctx context.Context, t *transport, r request, opts []Option) (*T, error) {
	response, err := t.exchange(ctx, r, opts)
	if err != nil || len(response.content) == 0 {
		return nil, err
	}
	return decode[T](response)
}

func callForNothing(ctx context.Context, t *transport, r request, opts []Option) error {
	_, err := t.exchange(ctx, r, opts)
	return err
}

func download(ctx context.Context, t *transport, r request, opts []Option) (io.ReadCloser, error) {
	prepared, err := r.prepare(opts)
	if err != nil {
		return nil, err
	}
	prepared.header.Set("Accept", "*/*")
	response, err := t.open(ctx, prepared, t.retry.Timeout)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// exchange prepares a request, sends it, and reads the whole response.
func (t *transport) exchange(ctx context.Context, r request, opts []Option) (*response, error) {
	prepared, err := r.prepare(opts)
	if err != nil {
		return nil, err
	}
	return t.send(ctx, prepared)
}

// send reads the whole response.
func (t *transport) send(ctx context.Context, r *request) (*response, error) {
	deadline := time.Now().Add(t.retry.Timeout).Add(r.serverWait)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	return t.withRetries(ctx, r, deadline, (*response).readContent)
}

// open returns when a successful response begins. From then on, a read fails if it waits for longer than silenceMax.
func (t *transport) open(ctx context.Context, r *request, silenceMax time.Duration) (*response, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(t.retry.Timeout, func() { cancel(context.DeadlineExceeded) })
	defer timer.Stop()
	opened, err := t.withRetries(ctx, r, time.Now().Add(t.retry.Timeout), func(*response) error { return nil })
	if err != nil {
		cancel(nil)
		return nil, err
	}
	opened.Body = &watchedBody{body: opened.Body, target: opened.target, timer: timer, silenceMax: silenceMax, cancel: cancel}
	return opened, nil
}

// withRetries makes the attempts of one call. read is a part of the attempt that gets a successful response.
func (t *transport) withRetries(ctx context.Context, r *request, deadline time.Time, read func(*response) error) (*response, error) {
	if own, has := ctx.Deadline(); has && own.Before(deadline) {
		deadline = own
	}
	mayBeDone := false
	for attempt := 1; ; attempt++ {
		index, begun := t.current.Load(), time.Now()
		response, err := t.sendOnce(ctx, r, t.servers[index])
		if err == nil {
			err = read(response)
		}
		if err == nil {
			if r.capture != nil {
				*r.capture = Response{StatusCode: response.StatusCode, Header: response.Header}
			}
			return response, nil
		}
		if isServerFailure(err) {
			// Of the calls that fail together, only the first moves on.
			t.current.CompareAndSwap(index, (index+1)%int64(len(t.servers)))
		}
		mayBeDone = mayBeDone || !t.isSurelyNotDone(err)
		if mayBeDone && t.toNodes && deadline.Sub(begun) > republishWindow {
			deadline = begun.Add(republishWindow)
		}
		if lost, is := errors.AsType[*TransportError](err); is && mayBeDone {
			lost.NeverSent = false
		}
		pause := t.retry.pauseWithin(time.Until(deadline), attempt, err)
		if ctx.Err() != nil || attempt >= t.retry.MaxAttempts || pause >= time.Until(deadline) || !t.mayHelp(r, err) {
			return nil, afterAttempts(attempt, err)
		}
		if cause := sleep(ctx, pause); cause != nil {
			return nil, afterAttempts(attempt, fmt.Errorf("%w; then: %w", err, cause))
		}
	}
}

// sendOnce returns a response only if it is a success.
func (t *transport) sendOnce(ctx context.Context, r *request, server *url.URL) (*response, error) {
	address := r.urlAt(server)
	// A RoundTripper that calls neither hook may have sent the request.
	var wantedConnection, gotConnection atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { wantedConnection.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { gotConnection.Store(true) },
	})
	outgoing, err := http.NewRequestWithContext(ctx, r.method, address, bytes.NewReader(r.encodedBody))
	if err != nil {
		return nil, invalidArgument("%v", err)
	}
	outgoing.URL.RawQuery, outgoing.Header = r.query.Encode(), r.header.Clone()
	outgoing.Header.Set("User-Agent", t.userAgent)
	t.authorize(outgoing)

	incoming := &response{target: r.method + " " + address}
	if incoming.Response, err = t.http.Do(outgoing); err != nil {
		// The outer error repeats the address, with the query.
		if outer, is := errors.AsType[*url.Error](err); is {
			err = outer.Err
		}
		return nil, &TransportError{Request: incoming.target, NeverSent: wantedConnection.Load() && !gotConnection.Load(), Err: err}
	}
	if incoming.StatusCode/100 == 2 {
		return incoming, nil
	}
	if err := incoming.readContent(); err != nil {
		return nil, err
	}
	return nil, incoming.refusal()
}

func (r *response) readContent() (err error) {
	defer r.Body.Close()
	if r.content, err = io.ReadAll(io.LimitReader(r.Body, responseBytesMax+1)); err != nil {
		return &TransportError{Request: r.target, Err: err}
	}
	if len(r.content) > responseBytesMax {
		return r.unexpected(fmt.Errorf("it has more than %d bytes", responseBytesMax))
	}
	return nil
}

func (r *response) refusal() error {
	refusal := new(APIError)
	if unmarshal(r.content, &refusal.Problem) != nil || refusal.Code == "" {
		return r.unexpected(errors.New("it is no problem document"))
	}
	refusal.StatusCode = r.StatusCode
	if seconds, err := strconv.ParseUint(r.Header.Get("Retry-After"), 10, 32); err == nil {
		refusal.RetryAfter = new(time.Duration(seconds) * time.Second)
	}
	return refusal
}

func decode[T any](r *response) (*T, error) {
	result := new(T)
	if err := r.decode(result); err != nil {
		return nil, err
	}
	return result, nil
}

func (r *response) decode(result any) error {
	if err := unmarshal(r.content, result); err != nil {
		return r.unexpected(err)
	}
	if resource, is := result.(interface{ setETag(string) }); is {
		resource.setETag(r.Header.Get("ETag"))
	}
	return nil
}

func (r *response) unexpected(err error) error {
	return &UnexpectedResponseError{Request: r.target, StatusCode: r.StatusCode, Err: err}
}

// watchedBody cancels its request if the server is silent for too long. The time between two reads does not count.
type watchedBody struct {
	body   io.ReadCloser
	target string
	// timer calls cancel.
	timer      *time.Timer
	silenceMax time.Duration
	cancel     context.CancelCauseFunc
}

func (b *watchedBody) Read(into []byte) (int, error) {
	b.timer.Reset(b.silenceMax)
	defer b.timer.Stop()
	n, err := b.body.Read(into)
	if err != nil && err != io.EOF {
		err = &TransportError{Request: b.target, Err: err}
	}
	return n, err
}

func (b *watchedBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
