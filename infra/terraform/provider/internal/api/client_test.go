package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

func clientOf(t *testing.T, handler http.HandlerFunc) *Client {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	client, err := New(server.URL, "key", "")
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestThe404OfAProxyIsNoMissingResource(t *testing.T) {
	_, err := clientOf(t, http.NotFound).Get(t.Context(), "/", nil)
	if err == nil || IsNotFound(err) {
		t.Fatalf("got %v", err)
	}
}

func TestARedirectedWriteFails(t *testing.T) {
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/old" {
			http.Redirect(w, r, "/new", http.StatusMovedPermanently)
		}
	})
	if _, err := client.Write(t.Context(), Request{Method: http.MethodDelete, Path: "/old"}, nil); err == nil {
		t.Fatal("the write counts as done")
	}
}

func TestAWriteSendsItsETagAndReportsALateNode(t *testing.T) {
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "wait=applied" || r.Header.Get("If-Match") != `"7"` {
			t.Errorf("got %v with %v", r.URL, r.Header)
		}
		w.WriteHeader(http.StatusAccepted)
	})
	applied, err := client.Write(t.Context(), Request{Method: http.MethodPut, Path: "/", IfMatch: `"7"`}, nil)
	if applied || err != nil {
		t.Fatalf("got %v, %v", applied, err)
	}
}

func TestAListHasAllPages(t *testing.T) {
	pages := map[string]string{
		"":    `{"data":[{"slug":"a"},{"slug":"b"}],"next_cursor":"a+b"}`,
		"a+b": `{"data":[{"slug":"c"}],"next_cursor":null}`,
	}
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, pages[r.URL.Query().Get("cursor")])
	})
	items, err := client.ListPlans(t.Context()).Collect()
	if err != nil || len(items) != 3 || items[0].Slug+items[1].Slug+items[2].Slug != "abc" {
		t.Fatalf("got %v, %v", items, err)
	}
}

func TestABusyServerGetsTheSameRequestAgainButNotForEver(t *testing.T) {
	for _, refusals := range []int{2, attemptsMax} {
		var keys []string
		client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
			if keys = append(keys, r.Header.Get("Idempotency-Key")); len(keys) <= refusals {
				w.Header().Set("Retry-After", "0")
				http.Error(w, `{"code": "overloaded"}`, http.StatusServiceUnavailable)
			}
		})
		_, err := client.Write(t.Context(), Request{Method: http.MethodPost, Path: "/"}, nil)
		if (err == nil) != (refusals < attemptsMax) || len(keys) != min(refusals+1, attemptsMax) {
			t.Fatalf("got %v after %d attempts", err, len(keys))
		}
		if keys[0] == "" || len(slices.Compact(keys)) != 1 {
			t.Fatalf("got the keys %q", keys)
		}
	}
}

func TestALostAnswerGetsTheSameRequestAgain(t *testing.T) {
	for name, fail := range map[string]http.HandlerFunc{
		"lost connection": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"half an answer":  func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "9") },
		"502 of a proxy":  func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<html>", http.StatusBadGateway) },
		"504 of a proxy":  func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusGatewayTimeout) },
		"still running": func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `{"code": "idempotency_in_progress"}`, http.StatusConflict)
		},
	} {
		keys := make(chan string, attemptsMax)
		client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
			if keys <- r.Header.Get("Idempotency-Key"); len(keys) == 1 {
				fail(w, r)
			}
		})
		_, err := client.Write(t.Context(), Request{Method: http.MethodPost, Path: "/"}, nil)
		if err != nil || len(keys) != 2 || <-keys != <-keys {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAnUntrustedCertificateIsNotRetried(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	client, err := New(server.URL, "key", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err = client.Get(t.Context(), "/", nil); err == nil || strings.Contains(err.Error(), "attempts") {
		t.Fatalf("got %v", err)
	}
}
