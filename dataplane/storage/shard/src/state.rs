//! The state of the groups: the result of the applied entries, in a few files per store.
//!
//! Each state file, called a stripe, has one writer. It applies the committed entries of all groups
//! in the file, many in one transaction. These transactions are not durable, because the log is.
//! Every few seconds or megabytes, the writer commits durably (a checkpoint, with quick-repair, so
//! that the file opens quickly after a crash). Only after that may the log be purged. A restart
//! replays the log from the last checkpoint.

mod applier;
mod checkpoint;
mod extent;
mod extents;
mod group;
mod install;
mod jobs;
mod machine;
mod meta;
mod position;
mod rows;
mod snapshot_file;
mod split_command;
mod stripe;

pub(crate) use extent::{Area, Extent, SplitChild};
pub(crate) use group::Group;
pub(crate) use jobs::CheckpointPolicy;
pub(crate) use machine::{SnapshotData, StateHandle};
pub(crate) use rows::View;
pub(crate) use snapshot_file::{CHUNK_BYTES, SnapshotFile, SnapshotWriter};
pub(crate) use split_command::{SplitCommand, first_position_after};
pub(crate) use stripe::Stripe;
