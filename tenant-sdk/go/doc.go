// Package tessera is the SDK of Tessera, a multi-tenant MQTT cloud. It needs only the standard library.
//
// A [Client] calls the REST API with an API key, and has a method for each operation. A [NodeClient] publishes to the
// nodes over HTTP with the login of a device, and needs no running control plane. [ReadWebhookEvents] receives events.
// The module tessera.internal/tessera/tesserapaho has the settings for an MQTT client.
//
// # Optional values
//
// In a request, an optional member is left out while it has its zero value. Where zero, false or the empty text would
// mean something, the member is a pointer: write new("text") or new(true). Where null differs from absent, as in a
// patch, it is a [Nullable]. In a result, an absent text or time has its zero value.
//
// # Errors
//
// A refusal is an [*APIError], and [errors.Is] matches its code, such as [ErrNotFound]. Other failures are a
// [*TransportError], an [*UnexpectedResponseError], or [ErrInvalidArgument]. [RetryPolicy] says which are retried.
package tessera
