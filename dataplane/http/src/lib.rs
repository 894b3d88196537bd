//! Publishing and requests over HTTP, on the ports for devices (docs/messages-over-http.md).
//!
//! ```text
//! listener ─> HttpPort ─> routes ─> Publisher ─> Client ═ MQTT 5, in memory ═> Frontend::serve
//!                        control plane ─^
//! ```
//! Each request is carried out by an MQTT client inside the node, on an **inner connection**. So logins, policies, limits,
//! durability, metering and delivery to other nodes are those of the front end.
//!
//! # Contents
//! - [`HttpPort`]: the HTTP connections of one port. Start reading at `routes`.
//! - `routes`: what each request does. `head`, `body` and `json` read it, and `response` writes the answer.
//! - `message`: checks what a customer has written, and makes MQTT messages of it.
//! - [`Publisher`]: what all ports of a node share. `exactly_once` publishes with an idempotency key, and `request` waits
//!   for the response of a device. `subscribed` keeps its subscription.
//! - `retained`: writes that depend on the former retained message, such as a `merge`. `topic_lock` makes requests take turns.
//! - `pool`: the inner connections that requests with the same login share.
//! - `client`: one inner connection. `protocol` is its MQTT without I/O, and `subscriptions` its response topics.
//! - `refusal`: turns reason codes into errors.
//!
//! # Invariants
//! - `accepted` leaves after PUBACK or PUBREC. An error with 503 means that the front end has not seen the message.
//! - A connection is used again only while its login would get the same rights and limits.
//! - No request can end a connection that others use: what would be a violation of MQTT is refused before it is sent.
//! - No body is read before its login is accepted. Each tenant has a bound on its requests and on their memory.
//!
//! # Decisions
//! - An inner connection has no task for its packets. Requests add to its queue, and the front end's task reads from there
//!   and completes them.
//! - Requests with QoS 2 log in on a shared connection too. The name of their session needs the principal, so that two
//!   logins with the same key do not meet.

#![warn(missing_docs)]

mod body;
mod client;
mod exactly_once;
mod head;
mod json;
mod merge;
mod message;
mod pool;
mod port;
mod protocol;
mod publisher;
mod refusal;
mod request;
mod response;
mod retained;
mod routes;
mod subscribed;
mod subscriptions;
#[cfg(test)]
mod tests;
mod topic_lock;

pub use port::HttpPort;
pub use publisher::Publisher;
