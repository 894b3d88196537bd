package tessera_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tessera.internal/tessera"
)

// scriptedStreams answers each request with the next text, and then is silent. It uses no network, so time can be faked.
type scriptedStreams struct {
	texts     []string
	positions []string
}

func (s *scriptedStreams) RoundTrip(r *http.Request) (*http.Response, error) {
	text := s.texts[len(s.positions)]
	s.positions = append(s.positions, r.Header.Get("Last-Event-ID"))
	silence, writer := io.Pipe()
	context.AfterFunc(r.Context(), func() { writer.CloseWithError(context.Cause(r.Context())) })
	return &http.Response{
		StatusCode: http.StatusOK,
		Header:     http.Header{"Content-Type": {"text/event-stream"}},
		Body:       io.NopCloser(io.MultiReader(strings.NewReader(text), silence)),
	}, nil
}

func (s *scriptedStreams) client() *tessera.Client {
	return must(tessera.NewClient("http://127.0.0.1", key, tessera.WithHTTPClient(&http.Client{Transport: s})))
}

func frame(id string) string { return fmt.Sprintf("id: %s\ndata: {\"id\": %q}\n\n", id, id) }

func lastError[T any](stream *tessera.Stream[T]) (last error) {
	for _, last = range stream.All() {
	}
	return last
}

func TestASilentStreamIsResumedButASlowReaderIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &scriptedStreams{texts: []string{frame("1") + ": " + strings.Repeat("x", 9000) + "\n" + frame("2"), frame("3")}}
		stream := must(server.client().StreamEvents(t.Context(), "acme", tessera.LastEventID("0")))
		var ids []string
		for event, err := range stream.All() {
			if ids = append(ids, event.ID); err != nil || stream.LastEventID() != event.ID {
				t.Fatal(err, stream.LastEventID())
			}
			time.Sleep(time.Hour)
			if event.ID == "3" {
				stream.Close()
			}
		}
		if !slices.Equal(ids, []string{"1", "2", "3"}) || !slices.Equal(server.positions, []string{"0", "2"}) {
			t.Fatal(ids, server.positions)
		}
	})
}

func TestAStreamEndsWithTheErrorOfItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		stream := must((&scriptedStreams{texts: []string{"id: 7\n\n"}}).client().StreamEvents(ctx, "acme"))
		if err := lastError(stream); !errors.Is(err, context.DeadlineExceeded) || stream.LastEventID() != "7" {
			t.Fatal(err, stream.LastEventID())
		}
	})
}

func TestATraceIsNotResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := lastError(must((&scriptedStreams{texts: []string{"data: {}\n\n"}}).client().StreamTrace(t.Context(), "acme")))
		if _, isLost := errors.AsType[*tessera.TransportError](err); !isLost {
			t.Fatal(err)
		}
	})
}

func TestAnEventIsBounded(t *testing.T) {
	for _, text := range []string{"data: " + strings.Repeat("x", 1<<20), strings.Repeat("data: x\n", 1<<18)} {
		_, err := (&scriptedStreams{texts: []string{text}}).client().StreamEvents(t.Context(), "acme")
		if _, isUnexpected := errors.AsType[*tessera.UnexpectedResponseError](err); !isUnexpected {
			t.Fatal(err)
		}
	}
}
