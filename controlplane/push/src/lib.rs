//! Sends the configuration to the nodes, and knows how much of it each has applied.
//!
//! # Contents
//! - [`plan`]: what a node that asks gets: the changes after its last one, or a snapshot.
//! - [`nodes`]: what each node has applied according to its last report, and which nodes are live or gone.
//! - [`sealing`]: numbers and signs the frames of one stream.
//! - [`source`]: a trait for reading changes and snapshots, which the store implements.
//! - [`hub`]: the shared state of one control plane: the newest change, the nodes, and waiting for `applied`.
//!   `propagation`: how long nodes take to apply a change.
//! - [`stream`]: writes one node's stream.
//! - [`requests`]: sends requests to nodes, and collects their responses, also through other control planes.
//!
//! # Invariants
//! - A stream sends every revision once, in order, without a gap. If it cannot, it ends; the node connects again
//!   and gets a snapshot.
//! - Changes follow only the change that the node has last, found in the database by its id. Where the
//!   database was restored or another server took its place, the node gets a snapshot.
//! - A node counts as having applied a change only if that is true in the database as it is now.
//! - Streams stay open while the database does not answer: heartbeats go on with the newest known revision.
//! - Everything is bounded: frames by [`Frame::CHANGES_MAX`](tessera_tenancy::Frame::CHANGES_MAX),
//!   lines that wait for a slow node by [`stream::LINES_WAITING_MAX`], nodes by
//!   [`nodes::NODES_MAX`].
//!
//! # Decisions
//! - A node is live for [`nodes::LIVE_FOR`] after its last sign of life. If a node was killed, `?wait=applied`
//!   waits that long: the node may only have lost its connection, and serve devices with its old configuration.
//! - A batch of changes has a random id rather than a digest of all before it: it is copied with the batch, so it
//!   proves the same, and committing one computes and locks nothing more.
//! - `plan`, `nodes` and `sealing` are pure; the time is an argument.

pub mod hub;
pub mod nodes;
pub mod plan;
mod propagation;
pub mod requests;
pub mod sealing;
pub mod source;
pub mod stream;

#[cfg(test)]
mod testing;

pub use hub::Hub;
pub use nodes::{AppliedCount, KnownNodes, NodeView};
pub use plan::{Position, Start, start_for};
pub use requests::{Delivery, Forwarding, NodeRequests, NodeResponses, SendError};
pub use sealing::StreamSealer;
pub use source::{Head, PushSource, SnapshotSource};
pub use stream::{StreamEnd, StreamRequest, serve_stream};
