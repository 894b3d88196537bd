//! What the tests of several crates share. The product does not use it.
//!
//! # Contents
//! - [`client`]: an MQTT client over any stream. It sends exactly what it is given, and acknowledges nothing.
//! - [`refusal`]: what a server says when it refuses something.
//! - [`frontend`]: starts a front end, without a node around it.
//! - [`push`]: gives it tenants and credentials, in place of a control plane.
//!
//! # Decisions
//! - The client returns errors, because the simulation and the load tests report them. The set-up panics.
//! - The client has the product's codec. Tests that need an independent witness use rumqttc.

pub mod client;
pub mod frontend;
pub mod push;
pub mod refusal;
