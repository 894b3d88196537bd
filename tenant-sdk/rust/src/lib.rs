//! Rust SDK: the REST client and a small MQTT client.
//!
//! # Contents
//! - [`rest`]: [`rest::Client`] over the `/v1` API: typed errors by code, retries that are safe to
//!   repeat, `ETag`s carried by what was read, lists page by page. [`rest::Api`] has every operation.
//!   [`rest::NodeClient`] publishes to the nodes, and asks devices.
//! - [`webhook`]: verifies the requests that Tessera sends to webhooks.
//! - [`mqtt`]: [`mqtt::connect`] for MQTT 5 and 3.1.1 over TCP, TLS and WebSocket: publish, subscribe, receive.
//! - [`types`]: the shapes of the REST API.
//!
//! # Invariants
//! - A secret never shows in `Debug`.
//! - A request is repeated only if that cannot do it twice: see [`rest::RetryPolicy`].
//! - Every queue is bounded, and every wait ends by a deadline or with the connection.
//!
//! # Decisions
//! - `tenant-sdk/generate` writes the methods of [`rest::Api`] for all operations. A generated method can take a new parameter,
//!   and one that was written by hand cannot.
//! - What all SDKs must do alike is in `tenant-sdk/scenarios`, which the test `scenarios` runs.
//! - The MQTT client does not reconnect by itself: who lost what in between is the caller's to say.
//! - TLS is the feature `tls`, which is on by default. The system's authorities are trusted, or only those that
//!   the program names.

#![warn(missing_docs)]

#[cfg(feature = "tls")]
mod authorities;
mod json;
pub mod mqtt;
pub mod rest;
pub mod webhook;

pub use tessera_api_types as types;

/// Makes the programs of the README doc tests.
#[cfg(all(doctest, feature = "tls"))]
#[doc = include_str!("../README.md")]
struct Page;
