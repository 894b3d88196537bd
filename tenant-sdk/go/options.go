package tessera

import "net/http"

// An Option changes one call. Besides those that the functions below return, an operation with optional parameters has
// a struct of them, such as [ListTenantsParams]. A call fails with [ErrInvalidArgument] if it cannot obey an option.
type Option interface {
	apply(*request) error
}

type optionFunc func(*request) error

func (f optionFunc) apply(r *request) error { return f(r) }

// WaitApplied makes a write wait until all live nodes have the change. After five seconds the call succeeds anyway,
// with the status 202: see [Applied] and [Response.IsPending]. Calls that change no configuration ignore it.
func WaitApplied() Option {
	return optionFunc(func(r *request) error {
		if r.has(takesWait) {
			r.query.Set("wait", "applied")
		}
		return nil
	})
}

// IfMatch makes a write fail with [ErrStaleRevision] unless the resource still has this ETag. "*" matches every ETag.
// Such a write is not sent again after a lost response, because it may itself have changed the ETag.
func IfMatch(etag string) Option { return headerOption(takesIfMatch, "If-Match", etag) }

// IfNoneMatch with "*" makes a PUT fail with [ErrAlreadyExists] if the resource exists.
// Such a write is not sent again after a lost response, because it may itself have created the resource.
func IfNoneMatch(etag string) Option { return headerOption(takesIfNoneMatch, "If-None-Match", etag) }

// IdempotencyKey replaces the random key of a POST, so that it has one effect also if the program makes the call again.
func IdempotencyKey(key string) Option {
	return headerOption(takesIdempotencyKey, "Idempotency-Key", key)
}

// LastEventID begins a stream after a position that [Stream.LastEventID] has returned. An empty id does nothing.
func LastEventID(id string) Option {
	if id == "" {
		return optionFunc(func(*request) error { return nil })
	}
	return headerOption(resumable, "Last-Event-ID", id)
}

func headerOption(needed trait, name, value string) Option {
	return optionFunc(func(r *request) error {
		if !r.has(needed) {
			return invalidArgument("%s takes no %s", r.operation, name)
		}
		if value == "" || !isHeaderValue(value) {
			return invalidArgument("%s is empty or has a control character", name)
		}
		r.header.Set(name, value)
		return nil
	})
}

// Repeatable sends the request again after a lost response, whatever it is. Give it if a second sending does no harm to
// your program, which may then get [ErrNotFound] for its own DELETE, or [ErrStaleRevision] for its own change.
func Repeatable() Option {
	return optionFunc(func(r *request) error {
		r.isAlwaysRepeated = true
		return nil
	})
}

// Response is the status and the headers of a successful response.
type Response struct {
	StatusCode int
	Header     http.Header
}

// IsPending reports whether the status is 202: a write with [WaitApplied] is stored, but a node does not have it yet.
func (r Response) IsPending() bool { return r.StatusCode == http.StatusAccepted }

// CaptureResponse stores the status and the headers in into when the call succeeds.
func CaptureResponse(into *Response) Option {
	return optionFunc(func(r *request) error {
		r.capture = into
		return nil
	})
}
