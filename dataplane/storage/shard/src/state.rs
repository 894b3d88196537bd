//! The state of the groups: the result of the applied entries, in a few files per store.
//!
//! The groups of a state file, called a stripe, apply their committed entries in memory, because the
//! log is durable. Every few seconds or megabytes, a checkpoint writes the changed rows to the file.
//! Only after that may the log be purged. A restart replays the log from the last checkpoint.

mod applier;
mod changes;
mod checkpoint;
pub(crate) mod digest;
mod extent;
mod extents;
mod file;
pub(crate) mod followers;
pub(crate) mod frozen_views;
mod group;
mod install;
mod jobs;
mod machine;
mod meta;
mod pinned;
mod position;
mod rows;
mod salvage;
mod snapshot_file;
mod split_command;
mod stripe;
mod table;

pub(crate) use extent::{Area, Extent, SplitChild};
pub(crate) use file::CheckpointPolicy;
pub(crate) use group::Group;
pub(crate) use machine::{SnapshotData, StateHandle};
pub(crate) use pinned::PIN_COMMAND;
pub(crate) use rows::View;
pub use salvage::{DamagedFile, LostRoutes, LostTenants, StateSalvage};
pub(crate) use snapshot_file::{CHUNK_BYTES, SnapshotFile, SnapshotWriter};
pub(crate) use split_command::{SplitCommand, first_position_after};
pub(crate) use stripe::Stripe;
