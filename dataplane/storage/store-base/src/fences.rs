//! Fences: a shard refuses the late commands of a node session that has ended.
//!
//! A node that is cut off keeps its commands, and sends them when it is back. By then their clients may have sent newer
//! ones through other nodes. So such a command carries a [`SessionStamp`], and a [`Fence`] in the shard says which stamps
//! are refused. Only numbers are compared, so it does not matter how long a command was under way.
//!
//! - `apply` has the encodings, and [`admit`], which each store calls before it decodes a command.
//! - `service` has [`Fences`], through which a store submits such commands.
//!
//! The rules are in `dataplane/protocols/cluster.md, Late commands`.

mod apply;
mod service;

pub use apply::{Fence, SessionStamp, admit, forget_node};
pub use service::{Fences, StampedProposal};
