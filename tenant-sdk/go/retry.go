package tessera

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"time"
)

const (
	// A pause is cut short so that the attempt after it has lastAttemptTime.
	lastAttemptTime = time.Second
	// republishWindow is below the minute for which nodes remember an idempotency key. A repetition that comes later would
	// be delivered again.
	republishWindow = 50 * time.Second
)

// RetryPolicy says how often a request is sent, and how long a call may take. A member that is zero has its default.
//
// A request that surely was not done is always sent again: no connection was made, or the server said that it is busy.
// After a lost response or another failure of the server, the request may have been done. Then it is sent again only if
// that is harmless: a read, a PUT or PATCH without a condition, or a POST that has one Idempotency-Key in all attempts.
// Otherwise the caller gets the error, and can read the resource to find out.
type RetryPolicy struct {
	// MaxAttempts includes the first attempt, so 1 never retries. Each further node adds one. Default: 100, so that it is
	// Timeout which ends a call.
	MaxAttempts int
	// FirstPause bounds the first random pause. The bound doubles with each attempt. Default: 100 ms.
	FirstPause time.Duration
	// MaxPause bounds all pauses but those that the server asks for. Default: 5 s.
	MaxPause time.Duration
	// Timeout bounds a call with all its attempts, or a page of a list, or the opening of a stream. Default: 30 s.
	Timeout time.Duration
}

func (p RetryPolicy) withDefaults() RetryPolicy {
	return RetryPolicy{
		MaxAttempts: cmp.Or(p.MaxAttempts, 100),
		FirstPause:  cmp.Or(p.FirstPause, 100*time.Millisecond),
		MaxPause:    cmp.Or(p.MaxPause, 5*time.Second),
		Timeout:     cmp.Or(p.Timeout, 30*time.Second),
	}
}

// pauseAfter is random, so that clients that have failed together do not all return at once.
func (p RetryPolicy) pauseAfter(attempt int, err error) time.Duration {
	if refusal, is := errors.AsType[*APIError](err); is && refusal.RetryAfter != nil {
		return *refusal.RetryAfter
	}
	// Shifting the bound down cannot overflow, however many attempts there were.
	if p.FirstPause > p.MaxPause>>(attempt-1) {
		return rand.N(p.MaxPause)
	}
	return rand.N(p.FirstPause << (attempt - 1))
}

// pauseWithin is pauseAfter for a call that has only so much time left.
func (p RetryPolicy) pauseWithin(left time.Duration, attempt int, err error) time.Duration {
	pause := p.pauseAfter(attempt, err)
	if refusal, is := errors.AsType[*APIError](err); is && refusal.RetryAfter != nil || left <= lastAttemptTime {
		return pause
	}
	return min(pause, left-lastAttemptTime)
}

// isSurelyNotDone reports whether an attempt has failed for the moment, and without any effect.
func (t *transport) isSurelyNotDone(err error) bool {
	if lost, is := errors.AsType[*TransportError](err); is {
		return lost.NeverSent
	}
	refusal, is := errors.AsType[*APIError](err)
	// At a limit, one receiver's queue was full, and others may have the message.
	if !is || refusal.Code == ErrLimitReached {
		return false
	}
	return refusal.Code == ErrOverloaded || refusal.Code == ErrIdempotencyInProgress ||
		refusal.StatusCode == http.StatusTooManyRequests || refusal.StatusCode == http.StatusServiceUnavailable && t.toNodes
}

// mayHelp reports whether another attempt is safe and could succeed.
func (t *transport) mayHelp(r *request, err error) bool {
	if lost, is := errors.AsType[*TransportError](err); is {
		if len(t.servers) == 1 && (isTLSMismatch(err) || isUnknownHost(err)) {
			return false
		}
		return lost.NeverSent || r.isRepeatable()
	}
	if foreign, is := errors.AsType[*UnexpectedResponseError](err); is {
		switch foreign.StatusCode {
		case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
			return r.isRepeatable()
		}
	}
	refusal, is := errors.AsType[*APIError](err)
	if !is {
		return false
	}
	status := refusal.StatusCode
	isTemporary := refusal.Code == ErrLimitReached || status == http.StatusRequestTimeout || status >= http.StatusInternalServerError
	return t.isSurelyNotDone(err) || isTemporary && r.isRepeatable()
}

func isTLSMismatch(err error) bool {
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return isUntrusted || errors.Is(err, http.ErrSchemeMismatch)
}

func isUnknownHost(err error) bool {
	lookup, is := errors.AsType[*net.DNSError](err)
	return is && lookup.IsNotFound
}

// isServerFailure reports whether another server could have done better.
func isServerFailure(err error) bool {
	if refusal, is := errors.AsType[*APIError](err); is {
		return refusal.StatusCode >= http.StatusInternalServerError && refusal.Code != ErrNoResponse
	}
	return !errors.Is(err, context.Canceled) && !errors.Is(err, ErrInvalidArgument)
}

// sleep returns an error if the context ends first.
func sleep(ctx context.Context, pause time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(pause):
		return nil
	}
}
