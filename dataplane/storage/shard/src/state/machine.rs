//! The state of a group, as openraft uses it.

use std::fmt;
use std::io;
use std::sync::Arc;

use futures_util::{Stream, TryStreamExt as _};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine, Snapshot};
use openraft::{OptionalSend, alias};

use crate::error::ReadError;
use crate::log::GroupLog;
use crate::log::raft_types::{LogId, SnapshotMeta, StoredMembership, Types};
use crate::state::extent::Extent;
use crate::state::group::{Checkpoint, Group};
use crate::state::jobs::Job;
use crate::state::rows::View;
use crate::state::snapshot_file::{SnapshotFile, SnapshotRecords};
use crate::state::stripe::Stripe;
use crate::state::table::Version;

/// The state of a group. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct StateHandle {
    pub(crate) group: Arc<Group>,
    pub(crate) stripe: Stripe,
    pub(crate) log: Arc<GroupLog>,
}

/// A snapshot: either a view of this node's rows, or a file that was received.
#[derive(Clone)]
pub(crate) enum SnapshotData {
    View(SnapshotView),
    File(SnapshotFile),
}

/// The rows of a group at a checkpoint. Creating it costs O(1), but the pages of the checkpoint
/// stay in use while it exists, so it must not be kept for long.
#[derive(Clone)]
pub(crate) struct SnapshotView {
    extent: Extent,
    time_ms: u64,
    version: Arc<Version>,
}

impl SnapshotView {
    pub(crate) fn records(&self) -> SnapshotRecords {
        let view = View::verifying(Arc::clone(&self.version), self.extent.clone());
        SnapshotRecords::new(view, self.time_ms)
    }
}

impl fmt::Debug for SnapshotData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::View(view) => write!(f, "snapshot of shard {}", view.extent.shard),
            Self::File(file) => file.fmt(f),
        }
    }
}

type SnapshotOf = alias::SnapshotOf<Types, SnapshotData>;

impl StateHandle {
    /// Takes a view of the rows. Fails while a snapshot replaces them.
    pub(crate) fn view(
        &self,
        take: impl FnOnce(Arc<Version>, Extent) -> View,
    ) -> Result<View, ReadError> {
        let before = self.group.check_readable()?;
        let extent = self.group.extent();
        let view = take(self.stripe.current().ok_or(ReadError::Closed)?, extent);
        // The rows were replaced or deleted while the view was taken.
        if self.group.check_readable()? != before {
            return Err(ReadError::Installing);
        }
        Ok(view)
    }

    /// The last checkpoint. If `is_fresh`, it has everything that was applied.
    async fn snapshot(&self, is_fresh: bool) -> io::Result<Option<SnapshotOf>> {
        if is_fresh {
            self.stripe.ask(|done| Job::Checkpoint { done }).await?;
        }
        Ok(self.group.checkpoint.lock().clone().map(handle))
    }

    /// Writes a view to a file, as if the snapshot had been received.
    async fn write_file(&self, view: SnapshotView) -> io::Result<SnapshotFile> {
        let stripe = self.stripe.clone();
        let shard = self.group.shard();
        let written = self.stripe.workers().run(move || {
            let mut writer = stripe.begin_snapshot_file(shard)?;
            let mut records = view.records();
            loop {
                let block = records.next_block().map_err(io::Error::other)?;
                if block.is_empty() {
                    return stripe.finish_snapshot_file(writer);
                }
                writer.append(&block)?;
            }
        });
        let written = written.await;
        written.unwrap_or_else(|| Err(io::Error::other("reading a snapshot panicked")))
    }
}

fn handle(Checkpoint { progress, version }: Checkpoint) -> SnapshotOf {
    Snapshot {
        meta: SnapshotMeta {
            last_log_id: progress.applied,
            last_membership: progress.membership,
        },
        snapshot: SnapshotData::View(SnapshotView {
            extent: progress.extent,
            time_ms: progress.time_ms,
            version,
        }),
    }
}

impl RaftStateMachine<Types> for StateHandle {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok(self.group.applied())
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let entries: Vec<_> = entries.try_collect().await?;
        let Some((last, _)) = entries.last() else {
            return Ok(());
        };
        let last = last.log_id.index;
        self.stripe.apply(&self.group, entries).await?;
        self.log.release(last);
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Builder> {
        Some(Builder {
            state: self.clone(),
            is_fresh: force,
        })
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder {
            state: self.clone(),
            is_fresh: true,
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> io::Result<()> {
        let snapshot_file = match snapshot {
            SnapshotData::File(snapshot_file) => snapshot_file,
            SnapshotData::View(view) => self.write_file(view).await?,
        };
        let (group, meta) = (Arc::clone(&self.group), meta.clone());
        self.stripe
            .ask(|done| Job::Install {
                group,
                meta,
                snapshot_file,
                done,
            })
            .await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf>> {
        let snapshot = self.snapshot(false).await?;
        Ok(snapshot.filter(|snapshot| snapshot.meta.last_log_id.is_some()))
    }
}

/// Creates a snapshot from the last checkpoint, or first makes a new checkpoint.
#[derive(Debug)]
pub(crate) struct Builder {
    state: StateHandle,
    is_fresh: bool,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf> {
        let snapshot = self.state.snapshot(self.is_fresh).await?;
        snapshot.ok_or_else(|| io::Error::other("the state is closed"))
    }
}
