package tessera

import (
	"fmt"
	"io"
	"log/slog"
)

const redacted = "[secret]"

// Secret is a key, a password or a token. The package fmt does not show it, nor does slog as the value of an attribute.
// string(secret) has its text, and so has the JSON of a struct that holds it.
type Secret string

// Format implements [fmt.Formatter].
func (Secret) Format(out fmt.State, _ rune) { _, _ = io.WriteString(out, redacted) }

// LogValue implements [slog.LogValuer].
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// Versioned is a part of each resource that a write can name with [IfMatch].
type Versioned struct {
	// ETag is from the header of the response. It is empty in the items of a list.
	ETag string `json:"-"`
}

func (v *Versioned) setETag(etag string) { v.ETag = etag }

// Nullable is a member of a request that is absent, null, or has a value. The zero value is absent. In a patch, what is
// absent stays, and null removes.
type Nullable[T any] struct {
	isPresent bool
	value     *T
}

// Set returns a [Nullable] with a value.
func Set[T any](value T) Nullable[T] { return SetOrNull(&value) }

// Null returns a [Nullable] that is null.
func Null[T any]() Nullable[T] { return SetOrNull[T](nil) }

// SetOrNull returns a [Nullable] that is null if value is nil.
func SetOrNull[T any](value *T) Nullable[T] { return Nullable[T]{isPresent: true, value: value} }

// IsZero reports whether the member is absent.
func (n Nullable[T]) IsZero() bool { return !n.isPresent }

// Get returns the value, and false if the member is absent or null.
func (n Nullable[T]) Get() (value T, ok bool) {
	if n.value == nil {
		return value, false
	}
	return *n.value, true
}

// MarshalJSON implements [encoding/json.Marshaler].
func (n Nullable[T]) MarshalJSON() ([]byte, error) { return marshal(n.value) }

// UnmarshalJSON implements [encoding/json.Unmarshaler].
func (n *Nullable[T]) UnmarshalJSON(data []byte) error {
	*n = Null[T]()
	return unmarshal(data, &n.value)
}
