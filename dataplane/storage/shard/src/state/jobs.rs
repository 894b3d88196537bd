//! The jobs of a stripe's writer, and what it shares with the stripe's handle.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use openraft::storage::EntryResponder;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::disk::Storage;
use crate::error::RowError;
use crate::log::raft_types::{SnapshotMeta, Types};
use crate::range::{KeyRange, ShardId};
use crate::runtime::workers::Workers;
use crate::state::extent::{Extent, SplitChild};
use crate::state::file::StateFile;
use crate::state::group::Group;
use crate::state::snapshot_file::SnapshotFile;

/// Sends the result of a job back to its caller.
pub(super) type ResultSender = oneshot::Sender<io::Result<()>>;

/// A job for the stripe's writer. Jobs are done in order.
pub(super) enum Job {
    Apply {
        group: Arc<Group>,
        entries: Vec<EntryResponder<Types>>,
        done: ResultSender,
    },
    /// Makes everything durable that was applied.
    Checkpoint { done: ResultSender },
    Install {
        group: Arc<Group>,
        meta: SnapshotMeta,
        snapshot_file: SnapshotFile,
        done: ResultSender,
    },
    /// Deletes all rows of a group that is not in this file, or no longer.
    Clear { extent: Extent, done: ResultSender },
}

/// What a stripe and its writer both use.
pub(super) struct StripeState {
    pub(super) file: Arc<StateFile>,
    pub(super) storage: Storage,
    /// The folder for the files of received snapshots.
    pub(super) folder: PathBuf,
    pub(super) workers: Workers,
    /// Groups that were created by splits and are not started yet.
    pub(super) children: Mutex<Vec<SplitChild>>,
}

impl StripeState {
    pub(super) fn snapshot_path(&self, shard: ShardId) -> PathBuf {
        self.folder.join(format!("spool-{shard}"))
    }

    /// The ranges of the other groups in this file, also of those that are not started yet.
    pub(super) fn other_ranges(&self, shard: ShardId) -> Vec<Arc<KeyRange>> {
        // In this order, because a child is among the groups before it leaves the children.
        let children = self.children.lock().clone();
        let groups = self.file.groups.lock();
        let all = children.into_iter().map(|child| child.extent);
        let all = all.chain(groups.iter().map(|group| group.extent()));
        let others = all.filter(|extent| extent.shard != shard);
        others.map(|extent| extent.range).collect()
    }
}

impl Job {
    pub(super) fn fail(self, text: &str) {
        let error = RowError::Storage(text.into());
        match self {
            Self::Apply { done, .. }
            | Self::Checkpoint { done }
            | Self::Install { done, .. }
            | Self::Clear { done, .. } => send_result(done, Err(error)),
        }
    }
}

/// Sends the result. Nobody waits for it any more if that fails.
pub(super) fn send_result(done: ResultSender, result: Result<(), RowError>) {
    drop(done.send(result.map_err(io::Error::other)));
}
