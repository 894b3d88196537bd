package tessera_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"tessera.internal/tessera"
)

// outage refuses connections. It uses no network, so time can be faked.
type outage struct{ losesFirstResponse bool }

func (o *outage) RoundTrip(r *http.Request) (*http.Response, error) {
	if o.losesFirstResponse {
		o.losesFirstResponse = false
		return nil, io.ErrUnexpectedEOF
	}
	httptrace.ContextClientTrace(r.Context()).GetConn(r.Host)
	return nil, syscall.ECONNREFUSED
}

func TestACallTriesUntilItsLastSecondButNotAfterTheNodesForgetItsKey(t *testing.T) {
	for _, c := range []struct {
		timeout time.Duration
		isLost  bool
		seconds int
	}{{0, false, 29}, {70 * time.Second, false, 69}, {70 * time.Second, true, 49}} {
		synctest.Test(t, func(t *testing.T) {
			nodes := must(tessera.NewNodeClient([]string{"http://127.0.0.1"}, tessera.Login{},
				tessera.WithHTTPClient(&http.Client{Transport: &outage{c.isLost}}),
				tessera.WithRetry(tessera.RetryPolicy{Timeout: c.timeout})))
			start := time.Now()
			_, err := nodes.Publish(t.Context(), tessera.NewMessage{Topic: "a", QoS: new(2)})
			lost, is := errors.AsType[*tessera.TransportError](err)
			if !is || lost.NeverSent == c.isLost || int(time.Since(start).Seconds()) != c.seconds {
				t.Errorf("%+v: after %v: %v", c, time.Since(start), err)
			}
		})
	}
}
