//! The ports for devices: TCP, TLS, WebSocket, and WebSocket over TLS.
//!
//! ```text
//! accept ─> PROXY header ─> first bytes ─> TLS handshake ─> WebSocket handshake ─> DeviceServer::serve
//!          (from proxies)                   (mqtts, wss)       (ws; after TLS, if HTTP follows)
//! ```
//!
//! # Contents
//! - [`Listener`]: an open port. Start reading at [`Listener::serve`].
//! - [`ListenerOptions`]: what a port is to do. [`ListenOn`]: where it is, written as a URL: `mqtts://0.0.0.0:8883`.
//! - `arrival`: what a connection goes through before MQTT, and how long each part may take.
//! - `first_bytes`: which protocol a client speaks. `proxy`: the header of the PROXY protocol.
//! - `tls`: certificates and handshakes. `websocket`: the same for WebSocket.
//! - [`TlsFailures`]: how many TLS handshakes failed, and why.
//! - [`DeviceServer`]: who gets the connections. [`HttpConnection`]: one with other requests than for a WebSocket.
//!
//! # Invariants
//! - Each phase has a time limit, and there is a limit for how many connections are on their way to MQTT. If it is
//!   reached, those that have said nothing yet, or are slow in their TLS handshake, are closed.
//!   A client that says nothing holds up nobody.
//! - A connection has no buffer before its first byte arrives.
//! - What a stream keeps in memory is told to the front end (`tessera_frontend::DeviceStream`), so that no
//!   byte waits for the network in vain.

mod arrival;
mod first_bytes;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod http;
mod listen_on;
mod listener;
mod options;
mod peer;
mod proxy;
mod server;
mod tls;
mod tls_failures;
mod websocket;

pub use http::{HttpConnection, HttpPeer, HttpStream};
pub use ipnet::IpNet;
pub use listen_on::{Carrier, InvalidListenOn, ListenOn};
pub use listener::{Listener, OpenError};
pub use options::{CertificateIssuer, ClientCertificates, ListenerOptions};
pub use server::DeviceServer;
pub use tessera_http_server::CertificateFiles;
pub use tls::{CertificateError, TlsDevice};
pub use tls_failures::{TlsFailure, TlsFailures};
