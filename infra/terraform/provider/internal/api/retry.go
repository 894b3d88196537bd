package api

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"
)

const (
	// attemptsMax is how often a request is sent. The pauses add up to half a minute.
	attemptsMax = 10
	pauseFirst  = 100 * time.Millisecond
	pauseMax    = 10 * time.Second
)

// transientError is a failure that another attempt may not have.
type transientError struct {
	error
	// retryAfter is nil if the server has not said how long to wait.
	retryAfter *time.Duration
}

func (e *transientError) Unwrap() error { return e.error }

// retriedError is the failure of a request that was sent more than once.
type retriedError struct {
	error
	attempts int
}

func (e *retriedError) Error() string {
	return fmt.Sprintf("%v, after %d attempts", e.error, e.attempts)
}

func (e *retriedError) Unwrap() error { return e.error }

// IsStaleAfterRetry reports whether the request itself may have changed the ETag, in an attempt whose answer was lost.
func IsStaleAfterRetry(err error) bool {
	var retried *retriedError
	return IsStale(err) && errors.As(err, &retried)
}

// send returns the response with its body closed. It retries after transient errors, although the server may have done
// the write. That is safe: a POST has the same Idempotency-Key in each attempt, a write with If-Match is refused the
// second time, and the other writes lead to the same state however often they are done.
func (c *Client) send(ctx context.Context, request Request, answer any) (*http.Response, error) {
	idempotencyKey := rand.Text()
	for attempt := 1; ; attempt++ {
		response, err := c.sendOnce(ctx, request, idempotencyKey, answer)
		var transient *transientError
		if errors.As(err, &transient) && attempt < attemptsMax && transient.wait(ctx, attempt) {
			continue
		}
		if err != nil && attempt > 1 {
			return nil, &retriedError{err, attempt}
		}
		return response, err
	}
}

// wait pauses after an attempt. It returns false if Terraform is interrupted.
func (e *transientError) wait(ctx context.Context, attempt int) bool {
	pause := pauseFirst << (attempt - 1)
	if e.retryAfter != nil {
		pause = *e.retryAfter
	}
	select {
	case <-ctx.Done():
		return false
	case <-time.After(min(pause, pauseMax)):
		return true
	}
}

// connectionError marks a failure of the connection as transient, unless the address or the certificate is wrong.
func connectionError(err error) error {
	var certificate *tls.CertificateVerificationError
	var lookup *net.DNSError
	if errors.As(err, &certificate) || errors.Is(err, http.ErrSchemeMismatch) || errors.As(err, &lookup) && lookup.IsNotFound {
		return err
	}
	return &transientError{error: err}
}

// responseError marks a refusal as transient if Tessera is busy, or if a proxy cannot reach it.
func responseError(response *http.Response, err error) error {
	status := response.StatusCode
	if status != http.StatusTooManyRequests && status < http.StatusBadGateway && !hasCode(err, "idempotency_in_progress") {
		return err
	}
	transient := &transientError{error: err}
	if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil {
		transient.retryAfter = new(time.Duration(seconds) * time.Second)
	}
	return transient
}
