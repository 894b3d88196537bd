//! The state of one group: applies entries to its rows, and records its progress.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use openraft::EntryPayload;
use parking_lot::{Mutex, RwLock};
use tessera_tenancy::NodeId;
use tokio::time::Instant;

use crate::commands::batch::{Commands, EncodedBatch};
use crate::commands::dedupe::{BatchCheck, ForgetNode, PastOutcome};
use crate::error::{ReadError, RowError};
use crate::figures::work::WorkCounters;
use crate::log::payload_bytes;
use crate::log::raft_types::{BatchReply, Entry, LogId, StoredMembership};
use crate::machine::notices::Notices;
use crate::machine::{ApplyContext, Scope, StateMachine};
use crate::range::slots::Slot;
use crate::range::{FIRST_EPOCH, ShardId};
use crate::state::extent::Extent;
use crate::state::followers::Followers;
use crate::state::meta::GroupMeta;
use crate::state::pinned::{PIN_COMMAND, PinnedView};
use crate::state::rows::{Tables, View};
use crate::state::split_command::SplitCommand;
use crate::state::table::Version;

/// The state of this node's replica of a group.
pub(crate) struct Group {
    shard: ShardId,
    /// The extent that readers and proposers see. Changed after the commit that contains the
    /// change.
    extent: RwLock<Extent>,
    pub(crate) machine: Arc<dyn StateMachine>,
    /// Changed together with the rows.
    meta: Mutex<GroupMeta>,
    /// The index in `meta`, for those who must not wait while entries are applied.
    applied_index: AtomicU64,
    /// The learners in `meta`, for the same reason.
    learners: RwLock<BTreeSet<NodeId>>,
    pub(crate) notices: Notices,
    pub(crate) followers: Followers,
    pub(crate) work: WorkCounters,
    pub(crate) pinned: PinnedView,
    last_apply_time: Mutex<Duration>,
    /// The last checkpoint. It keeps a read transaction open, which can be used as a snapshot.
    pub(super) checkpoint: Mutex<Option<Checkpoint>>,
    /// Increased when a snapshot starts to replace the rows, and again when it has finished. So it
    /// is odd while the rows cannot be read.
    replacements: AtomicU64,
    /// The replica was removed from its group, and its rows are being deleted.
    is_removed: AtomicBool,
}

/// How far a group has applied its log.
#[derive(Clone)]
pub(super) struct Progress {
    pub(super) applied: Option<LogId>,
    pub(super) membership: StoredMembership,
    pub(super) extent: Extent,
    pub(super) time_ms: u64,
}

impl Progress {
    fn of(meta: &GroupMeta) -> Self {
        Self {
            applied: meta.applied,
            membership: meta.membership.clone(),
            extent: meta.extent.clone(),
            time_ms: meta.time_ms,
        }
    }
}

/// The state of a group at a checkpoint.
#[derive(Clone)]
pub(super) struct Checkpoint {
    pub(super) progress: Progress,
    pub(super) version: Arc<Version>,
}

impl std::fmt::Debug for Group {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Group")
            .field("shard", &self.shard)
            .finish_non_exhaustive()
    }
}

impl Group {
    /// Loads a group's state. Its rows in the view must be durable.
    pub(super) fn load(view: &View, machine: Arc<dyn StateMachine>) -> Result<Self, RowError> {
        let meta = GroupMeta::load(view)?;
        let checkpoint = Checkpoint {
            progress: Progress::of(&meta),
            version: Arc::clone(&view.version),
        };
        Ok(Self {
            shard: view.extent().shard,
            extent: RwLock::new(meta.extent.clone()),
            machine,
            applied_index: AtomicU64::new(index_of(meta.applied)),
            learners: RwLock::new(learners_of(&meta)),
            notices: Notices::new(index_of(meta.applied)),
            followers: Followers::default(),
            work: WorkCounters::new(),
            pinned: PinnedView::default(),
            meta: Mutex::new(meta),
            last_apply_time: Mutex::default(),
            checkpoint: Mutex::new(Some(checkpoint)),
            replacements: AtomicU64::new(0),
            is_removed: AtomicBool::new(false),
        })
    }

    /// How long it took to apply the last entries.
    pub(super) fn last_apply_time(&self) -> Duration {
        *self.last_apply_time.lock()
    }

    /// Group time: the largest time of any batch.
    pub(crate) fn time_ms(&self) -> u64 {
        self.meta.lock().time_ms
    }

    pub(crate) fn is_installing(&self) -> bool {
        self.replacements.load(Ordering::Acquire) % 2 == 1
    }

    /// Must be called only by the stripe's writer.
    pub(crate) fn set_installing(&self, is_installing: bool) {
        if self.is_installing() != is_installing {
            self.replacements.fetch_add(1, Ordering::AcqRel);
        }
    }

    pub(crate) fn is_removed(&self) -> bool {
        self.is_removed.load(Ordering::Acquire)
    }

    pub(crate) fn set_removed(&self) {
        self.is_removed.store(true, Ordering::Release);
        self.pinned.release();
    }

    /// Checks that the rows are complete. Call it before and after reading: if the results differ,
    /// the rows have changed in between.
    pub(super) fn check_readable(&self) -> Result<u64, ReadError> {
        if self.is_removed() {
            return Err(ReadError::NotLeader { leader: None });
        }
        let replacements = self.replacements.load(Ordering::Acquire);
        // An empty replica would show tenants without sessions or routes.
        if replacements % 2 == 1 || (self.applied_index() == 0 && self.needs_snapshot()) {
            return Err(ReadError::Installing);
        }
        Ok(replacements)
    }

    /// Whether the replica has applied nothing and cannot apply the log from its beginning, because
    /// the log may contain entries from before a split.
    pub(crate) fn needs_snapshot(&self) -> bool {
        self.extent.read().epoch > FIRST_EPOCH && self.meta.lock().applied.is_none()
    }

    pub(crate) const fn shard(&self) -> ShardId {
        self.shard
    }

    /// The group's range, as of the last commit.
    pub(crate) fn extent(&self) -> Extent {
        self.extent.read().clone()
    }

    /// Makes the committed extent visible to readers and proposers. Returns `true` if it has
    /// changed.
    pub(super) fn publish(&self) -> bool {
        let meta = self.meta.lock();
        let is_changed = self.extent.read().epoch != meta.extent.epoch;
        if is_changed {
            *self.extent.write() = meta.extent.clone();
        }
        is_changed
    }

    pub(crate) fn applied(&self) -> (Option<LogId>, StoredMembership) {
        let meta = self.meta.lock();
        (meta.applied, meta.membership.clone())
    }

    /// No reader sees an entry after this log index. They may not see this one yet.
    pub(crate) fn applied_index(&self) -> u64 {
        self.applied_index.load(Ordering::Acquire)
    }

    /// Whether a node is a member without a vote, as far as this replica has applied the log.
    pub(crate) fn is_learner(&self, node: NodeId) -> bool {
        self.learners.read().contains(&node)
    }

    /// The nodes whose batches the group remembers.
    pub(crate) fn proposing_nodes(&self) -> Vec<NodeId> {
        self.meta.lock().proposers.nodes()
    }

    /// Bytes of all keys and values of tenants. `None` after a split, until they are counted.
    pub(crate) fn live_bytes(&self) -> Option<u64> {
        self.meta.lock().live_bytes
    }

    /// Sets the counted bytes, unless the range has changed since `epoch`.
    pub(crate) fn set_live_bytes(&self, epoch: u64, bytes: u64) {
        let mut meta = self.meta.lock();
        if meta.extent.epoch == epoch {
            meta.live_bytes = Some(bytes);
        }
    }

    /// The last log index that is durable in the state.
    pub(crate) fn durable_index(&self) -> Option<u64> {
        let applied = self.checkpoint.lock().as_ref()?.progress.applied;
        applied.map(|id| id.index)
    }

    /// Applies committed entries in order, and returns a reply for each. An error fences the node,
    /// and this value must not be used any more.
    pub(super) fn apply<'e>(
        &self,
        tables: &mut Tables,
        entries: impl Iterator<Item = &'e Entry>,
    ) -> Result<Vec<BatchReply>, RowError> {
        let mut meta = self.meta.lock();
        let (began, mut replies) = (Instant::now(), Vec::new());
        for entry in entries {
            if meta
                .applied
                .is_some_and(|applied| applied.index >= entry.log_id.index)
            {
                return Err(RowError::Storage("an entry was applied twice".into()));
            }
            replies.push(self.apply_entry(&mut meta, tables, entry)?);
            tables.log_bytes += payload_bytes(entry);
            let growth = std::mem::take(&mut tables.growth);
            meta.live_bytes = meta.live_bytes.map(|bytes| growth.of(bytes));
            meta.applied = Some(entry.log_id);
        }
        meta.save_applied(tables)?;
        self.applied_index
            .store(index_of(meta.applied), Ordering::Release);
        *self.last_apply_time.lock() = began.elapsed();
        Ok(replies)
    }

    /// Sets the state that an installed snapshot contains.
    pub(super) fn replace_meta(&self, meta: GroupMeta) {
        *self.learners.write() = learners_of(&meta);
        self.applied_index
            .store(index_of(meta.applied), Ordering::Release);
        *self.meta.lock() = meta;
    }

    /// `None` while a snapshot is replacing the rows.
    pub(super) fn progress(&self) -> Option<Progress> {
        (!self.is_installing()).then(|| Progress::of(&self.meta.lock()))
    }

    /// Remembers a checkpoint, which has the rows at this progress.
    pub(super) fn set_checkpoint(&self, progress: Option<Progress>, version: &Arc<Version>) {
        *self.checkpoint.lock() = progress.map(|progress| Checkpoint {
            progress,
            version: Arc::clone(version),
        });
    }

    fn apply_entry(
        &self,
        meta: &mut GroupMeta,
        tables: &mut Tables,
        entry: &Entry,
    ) -> Result<BatchReply, RowError> {
        match &entry.payload {
            EntryPayload::Blank => Ok(BatchReply::Nothing),
            EntryPayload::Membership(members) => {
                meta.membership = StoredMembership::new(Some(entry.log_id), members.clone());
                *self.learners.write() = learners_of(meta);
                meta.save_membership(tables)?;
                Ok(BatchReply::Nothing)
            }
            EntryPayload::Normal(batch) => match SplitCommand::decode(batch) {
                Some(split) => meta.split(tables, entry.log_id, &split),
                None => self.apply_batch(meta, tables, entry.log_id, batch),
            },
        }
    }

    fn apply_batch(
        &self,
        meta: &mut GroupMeta,
        tables: &mut Tables,
        id: LogId,
        batch: &EncodedBatch,
    ) -> Result<BatchReply, RowError> {
        let (header, commands) = batch
            .decode()
            .ok_or(RowError::undecodable("batch of a newer form"))?;
        match meta.proposers.check(&header) {
            BatchCheck::Next => {}
            BatchCheck::Repeat(PastOutcome::Answers(answers)) => {
                return Ok(BatchReply::Answers(answers));
            }
            BatchCheck::Repeat(PastOutcome::Forgotten) => return Ok(BatchReply::Forgotten),
            BatchCheck::Repeat(PastOutcome::Moved) => return Ok(BatchReply::Moved),
            BatchCheck::Gap { expected } => return Ok(BatchReply::Gap { expected }),
            BatchCheck::Stale => return Ok(BatchReply::Stale),
        }
        if header.epoch != meta.extent.epoch {
            let row = meta.proposers.record_moved(&header);
            meta.save_row(tables, &row)?;
            return Ok(BatchReply::Moved);
        }
        meta.time_ms = meta.time_ms.max(header.time_ms);
        let answers = self.apply_commands(meta, tables, id, commands)?;
        meta.save_answers(tables, &header, &answers)?;
        Ok(BatchReply::Answers(answers))
    }

    fn apply_commands(
        &self,
        meta: &mut GroupMeta,
        tables: &mut Tables,
        id: LogId,
        commands: Commands<'_>,
    ) -> Result<Vec<Bytes>, RowError> {
        let apply = |(ordinal, command): (u32, Option<_>)| {
            let (scope, command) = command.ok_or(RowError::undecodable("batch"))?;
            if scope == Scope::Group
                && let Some(ForgetNode(node)) = ForgetNode::decode(command)
            {
                return self.forget_node(meta, tables, node).map(|()| Bytes::new());
            }
            if scope == Scope::Group && command == PIN_COMMAND {
                let view = View::new(Arc::new(tables.version.clone()), meta.extent.clone());
                self.pinned.pin(view, id.index);
                return Ok(Bytes::copy_from_slice(&id.index.to_le_bytes()));
            }
            if let Scope::Tenant(tenant) = scope {
                self.work.note_command(Slot::of(tenant), command);
            }
            let cx = ApplyContext {
                shard: self.shard,
                term: id.leader_id.term,
                index: id.index,
                ordinal,
                time_ms: meta.time_ms,
            };
            self.machine
                .apply(&cx, &mut tables.of(&meta.extent, scope), scope, command)
        };
        (0..).zip(commands).map(apply).collect()
    }

    /// The node's batches are forgotten last, because they show that this is still to be done.
    fn forget_node(
        &self,
        meta: &mut GroupMeta,
        tables: &mut Tables,
        node: NodeId,
    ) -> Result<(), RowError> {
        let is_forgotten = {
            let rows = &mut tables.of(&meta.extent, Scope::Group);
            self.machine.forget_node(rows, node)?
        };
        if is_forgotten {
            meta.forget_batches(tables, node)?;
        }
        Ok(())
    }
}

fn index_of(applied: Option<LogId>) -> u64 {
    applied.map_or(0, |id| id.index)
}

fn learners_of(meta: &GroupMeta) -> BTreeSet<NodeId> {
    meta.membership
        .membership()
        .non_write_voter_ids()
        .map(NodeId)
        .collect()
}
