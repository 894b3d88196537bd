//! The whole data plane in the simulation: clients use MQTT, and the contract is checked from what they saw.
//!
//! ```text
//! seed ─> plan ─> nodes: front end, dist, inbox, retain, engine
//!                   │ └─ SimDisk, and a SimNet each between engines and between front ends
//!        devices ──pipe──┘
//!           └──> recorder ──> contract (C1 to C10) ──> outcome
//! ```
//!
//! A run has phases. The nodes start. Clients of two tenants, which use the same names, work while faults happen. The
//! faults end, and within a limited time every client is connected, subscribed and waits for nothing. Then all nodes
//! lose power at the same moment; the clients connect again and receive what is left for them. Some more messages are
//! counted by nodes and clients. At the end the history is checked.
//!
//! # Contents
//! - `plan`: what a seed chooses. `faults`: makes faults happen. `run`: the phases.
//! - `world`, `node`: the nodes; their processes end and start again. `environment`: what they share. `tenants`: their configuration.
//! - `pipe`: a connection, in bytes. What clients do with it is in [`devices`](crate::devices).
//! - `counted`: the figures that nodes and clients must agree on.
//!
//! # Decisions
//! - *The rules are the same as for real processes*: they allow only that a QoS 2 message that was sent again comes
//!   again to sessions that end with their connection, or is retained again.
//! - *A will may be half a minute late*, because faults can delay it for that long.
//! - *Connections of clients have no delay.* Disks, messages between nodes and the pauses of clients vary the order of
//!   events enough. So after a takeover's CONNACK the old connection must receive nothing at all.
//! - *A killed process loses disk, network and clients at the same moment.* Its tasks get errors, and end. They are also
//!   told to end, so that this happens soon.

mod counted;
mod environment;
mod faults;
pub(crate) mod node;
mod outcome;
pub(crate) mod pipe;
pub(crate) mod plan;
mod run;
pub(crate) mod tenants;
pub(crate) mod world;

pub use outcome::{ServiceOutcome, ServiceTally, run_service_seed};
pub use run::Counts;
