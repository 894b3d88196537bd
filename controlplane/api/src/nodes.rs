//! What the control plane asks of nodes.
//!
//! - `node_requests` sends requests, and `forwarding` takes them through other control planes if they must.
//! - `publish`, `stored`, `diagnosis_requests`: requests about messages and clients.

pub(crate) mod diagnosis_requests;
pub(crate) mod forwarding;
pub(crate) mod node_requests;
pub(crate) mod publish;
pub(crate) mod stored;
