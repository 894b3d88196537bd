//! Ports on loopback, with clients that do what devices do, and with clients that do what they should not.
//!
//! - `harness`: a port whose server sends back what it gets. `client`, `authority`: devices with TLS.
//! - `broker`: all kinds of ports before a front end. `line`: connections to them, byte by byte.

#![expect(
    clippy::unwrap_used,
    reason = "a test ends at what it did not expect; this lint knows test functions only"
)]

mod authority;
mod broker;
mod client;
mod client_certificates;
mod crowd;
mod failures;
mod harness;
mod hostile;
mod line;
mod names;
mod one_port;
mod renewal;
mod resumption;
mod slow;
mod small_stacks;
mod strangers;
mod websocket;
