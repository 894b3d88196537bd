//! The jobs of a stripe's writer, and what it shares with the stripe's handle.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::EntryResponder;
use parking_lot::Mutex;
use redb::{ReadTransaction, ReadableDatabase as _};
use tokio::sync::{Notify, oneshot};

use crate::database::SharedDatabase;
use crate::disk::Storage;
use crate::error::RowError;
use crate::fence::Fence;
use crate::raft_types::{SnapshotMeta, Types};
use crate::range::{KeyRange, ShardId};
use crate::state::extent::{Extent, SplitChild};
use crate::state::group::{Checkpoint, Group};
use crate::state::snapshot_file::SnapshotFile;
use crate::workers::Workers;

/// When to make a checkpoint.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CheckpointPolicy {
    pub(crate) interval: Duration,
    pub(crate) bytes: usize,
}

/// Sends the result of a job back to its caller.
pub(super) type ResultSender<T> = oneshot::Sender<io::Result<T>>;

/// A job for the stripe's writer. Jobs are done in order.
pub(super) enum Job {
    Apply {
        group: Arc<Group>,
        entries: Vec<EntryResponder<Types>>,
        done: ResultSender<()>,
    },
    /// Returns the last checkpoint. If `is_fresh`, first makes a new one.
    Snapshot {
        group: Arc<Group>,
        is_fresh: bool,
        done: ResultSender<Option<Checkpoint>>,
    },
    Install {
        group: Arc<Group>,
        meta: SnapshotMeta,
        snapshot_file: SnapshotFile,
        done: ResultSender<()>,
    },
    /// Deletes all rows of a group that is not in this file, or no longer.
    Clear {
        extent: Extent,
        done: ResultSender<()>,
    },
}

/// What a stripe and its writer both use.
pub(super) struct StripeState {
    pub(super) database: SharedDatabase,
    pub(super) storage: Storage,
    /// The folder for the files of received snapshots.
    pub(super) folder: PathBuf,
    pub(super) workers: Workers,
    pub(super) fence: Fence,
    pub(super) groups: Mutex<Vec<Arc<Group>>>,
    /// Groups that were created by splits and are not started yet.
    pub(super) children: Mutex<Vec<SplitChild>>,
    /// Notified after each checkpoint, because logs may then be purged.
    pub(super) checkpointed: Arc<Notify>,
}

impl StripeState {
    pub(super) fn snapshot_path(&self, shard: ShardId) -> PathBuf {
        self.folder.join(format!("spool-{shard}"))
    }

    /// The ranges of the other groups in this file.
    pub(super) fn other_ranges(&self, shard: ShardId) -> Vec<Arc<KeyRange>> {
        let groups = self.groups.lock();
        let others = groups.iter().filter(|group| group.shard() != shard);
        others.map(|group| group.extent().range).collect()
    }

    pub(super) fn begin_read(&self) -> Result<Arc<ReadTransaction>, RowError> {
        let database = self.database.get_open()?;
        Ok(Arc::new(database.begin_read().map_err(RowError::storage)?))
    }
}

impl Job {
    pub(super) fn fail(self, text: &str) {
        let error = RowError::Storage(text.into());
        match self {
            Self::Apply { done, .. } | Self::Install { done, .. } | Self::Clear { done, .. } => {
                send_result(done, Err(error));
            }
            Self::Snapshot { done, .. } => send_result(done, Err(error)),
        }
    }
}

/// Sends the result. Nobody waits for it any more if that fails.
pub(super) fn send_result<T>(done: ResultSender<T>, result: Result<T, RowError>) {
    drop(done.send(result.map_err(io::Error::other)));
}
