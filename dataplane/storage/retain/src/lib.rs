//! Stores retained messages: one message for each topic.
//!
//! # Where to find what
//! - [`Retain`]: the service. [`Retain::submit_put`] sets or clears the message of a topic.
//!   [`Retain::matching`] reads the messages that a filter matches. [`Retain::browse`] reads them for
//!   the REST API, and [`Retain::levels`] lists their topics as a tree. [`Retain::expire`] is a step of background work.
//! - `keys`, `path`: keys of rows, and how a topic becomes one, with tables. `body`: a stored
//!   message. `publisher`: which QoS 2 publishes were applied.
//! - `command`: what the log carries. `apply`: what each command does.
//! - `seek`: which topics a filter can match, in sorted order. `search`: reads them in steps.
//!   `query`: short reads.
//!
//! # Invariants
//! - `apply` is deterministic and never panics. It reads only rows, the command and the group's
//!   time.
//! - Readers see the last command for a topic, in the order of the log.
//! - Each key starts with the tenant. No read for one tenant sees a topic of another.
//! - A QoS 2 publish is applied once, even if it is sent again.
//! - One page of matches is bounded in messages and bytes, and read in steps of
//!   [`tessera_shard::Store::walk`].
//!
//! # Decisions
//! - **In a key, each level of a topic has its length in front.** So all topics below a level have
//!   the same beginning, whatever characters they have. The price: shorter levels sort first.
//! - **A message that expires has a second row, with its time in the key.** Memory keeps one time
//!   for each tenant. It learns it from commits and, after a start, from one full scan. A tenant
//!   with nothing to expire costs nothing.
//! - **Publishers are remembered for at least 7 days** after their last retained message with QoS
//!   2. Their sessions end in another store. Keeping a row for some days is simpler than a message
//!   between the stores. A tenant with more publishers than it may have retained messages keeps the further ones for 15 minutes.
//! - **Readers skip messages that have expired** by their own clock. The rows are removed later, by
//!   the group's time.
//! - **The figures count stored bytes**: keys and values, so that limits match the use of the disk.
//! - If a limit is lowered, no message is removed. Messages that would need more than before are
//!   refused.
//! - All topics of a tenant are in one shard. A spread tenant has each topic in the partition that its hash names, so a filter
//!   with a wildcard reads all partitions (`service/partitions.rs`).

mod apply;
mod body;
mod browse;
mod command;
mod error;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod keys;
mod levels;
mod lookup;
mod message;
mod path;
mod publisher;
mod query;
mod search;
mod seek;
mod service;

pub use browse::{BrowseRequest, BrowsedPage};
pub use error::{ExpireError, PutError};
pub use levels::LevelPage;
pub use message::{
    Current, Expired, MatchCursor, Matches, PUTS_MAX, PutOutcome, PutRequest, RetainBounds,
    RetainedMessage, TenantFigures, Version,
};
pub use service::{Retain, RetainedPage, RetainedPages, with_times_shifted};
pub use tessera_store_base::{PublishOrigin, SessionIncarnation};
