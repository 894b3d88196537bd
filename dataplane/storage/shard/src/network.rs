//! Sends requests to other nodes.
//!
//! - `link` calls a node, or another replica of a group. `peer` carries Raft's messages over it.
//! - `snapshot` brings the whole state to a replica that is far behind.
//! - `remote_range` calls the leader of a range, and needs no replica of it.

pub(crate) mod link;
pub(crate) mod peer;
pub(crate) mod remote_range;
pub(crate) mod slowness;
pub(crate) mod snapshot;
