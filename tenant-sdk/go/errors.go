package tessera

import (
	"errors"
	"fmt"
	"time"
)

var (
	// ErrInvalidArgument means that nothing was sent, because an argument or an option is wrong.
	ErrInvalidArgument = errors.New("tessera: invalid argument")
	// ErrInvalidSignature means that a request to a webhook does not come from Tessera, or is too old.
	ErrInvalidSignature = errors.New("tessera: invalid webhook signature")
)

func invalidArgument(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalidArgument, fmt.Sprintf(format, args...))
}

// ErrorCode is the fixed code of a refusal. [errors.Is] matches it with an [*APIError] that has this code.
type ErrorCode string

func (c ErrorCode) Error() string { return string(c) }

// APIError is a refusal by Tessera. The error page of a proxy is an [*UnexpectedResponseError] instead.
type APIError struct {
	Problem
	// StatusCode is the HTTP status.
	StatusCode int
	// RetryAfter is how long the server asks to wait before the next attempt, or nil.
	RetryAfter *time.Duration
}

func (e *APIError) Error() string {
	return fmt.Sprintf("tessera: %s (%s, request %s)", e.Detail, e.Code, e.RequestID)
}

// Is reports whether target is the code of the refusal.
func (e *APIError) Is(target error) bool { return target == e.Code }

// TransportError means that no whole response has arrived.
type TransportError struct {
	// Request is the method and the address, without the query.
	Request string
	// NeverSent is true if no connection was made, so that the request was surely not done.
	NeverSent bool
	Err       error
}

func (e *TransportError) Error() string { return fmt.Sprintf("tessera: %s: %v", e.Request, e.Err) }

func (e *TransportError) Unwrap() error { return e.Err }

// UnexpectedResponseError is a response that is not of this API, such as a redirect or the error page of a proxy. It does
// not hold the body, in which such a server may repeat the secrets of the request.
type UnexpectedResponseError struct {
	// Request is the method and the address, without the query.
	Request    string
	StatusCode int
	Err        error
}

func (e *UnexpectedResponseError) Error() string {
	return fmt.Sprintf("tessera: %s: the response with status %d is not from Tessera: %v", e.Request, e.StatusCode, e.Err)
}

func (e *UnexpectedResponseError) Unwrap() error { return e.Err }

// RetryError wraps the last error of a request that was sent more than once. An earlier attempt may have been done, if
// the request is one that [RetryPolicy] repeats after a lost response.
type RetryError struct {
	Attempts int
	Err      error
}

func (e *RetryError) Error() string { return fmt.Sprintf("%v, after %d attempts", e.Err, e.Attempts) }

func (e *RetryError) Unwrap() error { return e.Err }

func afterAttempts(attempts int, err error) error {
	if attempts == 1 {
		return err
	}
	return &RetryError{Attempts: attempts, Err: err}
}
