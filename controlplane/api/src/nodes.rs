//! What the control plane asks of nodes, and what it may give them.
//!
//! - `node_requests` sends requests, and `forwarding` takes them through other control planes if they must.
//! - `publish`, `stored`, `diagnosis_requests`: requests about messages and clients.
//! - `upgrade`, `variables`: refuse configuration that a node could not use yet.

pub(crate) mod diagnosis_requests;
pub(crate) mod forwarding;
pub(crate) mod node_requests;
pub(crate) mod publish;
pub(crate) mod stored;
pub(crate) mod upgrade;
pub(crate) mod variables;
