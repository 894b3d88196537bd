package tessera

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"
)

const (
	eventStream = "text/event-stream"
	// silenceMax is the time of three heartbeats.
	silenceMax    = 45 * time.Second
	frameBytesMax = 1 << 20
)

// errClosed is the cause with which Close cancels a stream.
var errClosed = errors.New("tessera: the stream is closed")

// Stream is an open stream of server-sent events. If its connection breaks, the stream of a tenant's events goes on after
// the last event, and keeps trying for as long as the server is busy or cannot be reached. A trace ends with an error.
//
// Only Close may be called by several goroutines.
type Stream[T any] struct {
	ctx       context.Context
	cancel    context.CancelCauseFunc
	transport *transport
	request   *request

	response *response
	lines    *bufio.Scanner
	// first is a frame that was read while the stream was opened.
	first  *frame
	lastID string
	// failures counts the connections since the last item.
	failures int
}

// frame is the lines up to an empty one.
type frame struct {
	id    string
	event string
	data  []byte
}

func openStream[T any](ctx context.Context, t *transport, r request, opts []Option) (*Stream[T], error) {
	prepared, err := r.prepare(opts)
	if err != nil {
		return nil, err
	}
	prepared.header.Set("Accept", eventStream)
	s := &Stream[T]{transport: t, request: prepared, lastID: prepared.header.Get("Last-Event-ID")}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	if err = s.connect(); err == nil && r.has(resumable) && s.lastID == "" {
		// The first frame has the position. A stream that broke before it would miss events.
		if s.first, err = s.next(); err == nil && s.first.data == nil {
			s.lastID = s.first.id
		}
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// All returns the items as they arrive. It ends without an error if the stream is complete or [Stream.Close] is called,
// and with the error of the context if that ends. The stream is closed when the loop ends.
func (s *Stream[T]) All() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		defer s.Close()
		for {
			item, err := s.nextItem()
			if err == io.EOF || errors.Is(err, errClosed) || !yield(item, err) || err != nil {
				return
			}
		}
	}
}

// LastEventID returns the position after the last item that the loop has got. Keep it when that item is handled, and give
// it to [LastEventID] to go on there after a restart.
func (s *Stream[T]) LastEventID() string { return s.lastID }

// Close ends the stream and its connection.
func (s *Stream[T]) Close() { s.cancel(errClosed) }

// nextItem returns io.EOF if the stream is complete.
func (s *Stream[T]) nextItem() (item T, err error) {
	for {
		f, err := s.next()
		if err != nil {
			return item, err
		}
		if f.event == "end" {
			return item, io.EOF
		}
		isItem := f.data != nil && (f.event == "" || f.event == "message")
		if isItem {
			if err := unmarshal(f.data, &item); err != nil {
				return *new(T), s.response.unexpected(err)
			}
		}
		if f.id != "" {
			s.lastID = f.id
		}
		if isItem {
			s.failures = 0
			return item, nil
		}
	}
}

// next returns the next frame, of this connection or of a new one.
func (s *Stream[T]) next() (*frame, error) {
	if cause := context.Cause(s.ctx); cause != nil {
		return nil, cause
	}
	if f := s.first; f != nil {
		s.first = nil
		return f, nil
	}
	for {
		f, err := s.readFrame()
		if err == nil {
			return f, nil
		}
		s.response.Body.Close()
		if err = s.resume(err); err != nil {
			return nil, err
		}
	}
}

// resume connects again after an error, or returns the error that ends the stream.
func (s *Stream[T]) resume(err error) error {
	for err != nil {
		if cause := context.Cause(s.ctx); cause != nil {
			return cause
		}
		// The name of a server can vanish while it is replaced.
		if !s.request.has(resumable) || !s.transport.mayHelp(s.request, err) && !isUnknownHost(err) {
			return err
		}
		s.failures++
		if err = sleep(s.ctx, s.transport.retry.pauseAfter(s.failures, err)); err == nil {
			err = s.connect()
		}
	}
	return nil
}

func (s *Stream[T]) connect() error {
	if s.lastID != "" {
		s.request.header.Set("Last-Event-ID", s.lastID)
	}
	response, err := s.transport.open(s.ctx, s.request, silenceMax)
	if err != nil {
		return err
	}
	if !strings.HasPrefix(response.Header.Get("Content-Type"), eventStream) {
		response.Body.Close()
		return response.unexpected(errors.New("it is no stream of events"))
	}
	s.response, s.lines = response, bufio.NewScanner(response.Body)
	s.lines.Buffer(nil, frameBytesMax)
	return nil
}

// readFrame returns a frame only if it is whole. A frame with a problem document is an error.
func (s *Stream[T]) readFrame() (*frame, error) {
	var f frame
	size := 0
	for size <= frameBytesMax && s.lines.Scan() {
		line := s.lines.Text()
		if line == "" && f.event == "problem" {
			return nil, s.problemOf(f)
		}
		if line == "" {
			return &f, nil
		}
		size += len(line) + 1
		f.addLine(line)
	}
	switch err := s.lines.Err(); {
	case size > frameBytesMax || errors.Is(err, bufio.ErrTooLong):
		return nil, s.response.unexpected(fmt.Errorf("an event has more than %d bytes", frameBytesMax))
	case err != nil:
		return nil, err
	default:
		return nil, &TransportError{Request: s.response.target, Err: io.ErrUnexpectedEOF}
	}
}

func (s *Stream[T]) problemOf(f frame) error {
	refusal := new(APIError)
	if err := unmarshal(f.data, &refusal.Problem); err != nil {
		return s.response.unexpected(err)
	}
	refusal.StatusCode = int(refusal.Status)
	return refusal
}

// addLine ignores comments and unknown fields.
func (f *frame) addLine(line string) {
	name, value, _ := strings.Cut(line, ":")
	value = strings.TrimPrefix(value, " ")
	switch {
	case name == "id" && isHeaderValue(value):
		f.id = value
	case name == "event":
		f.event = value
	case name == "data":
		f.data = append(append(f.data, value...), '\n')
	}
}
