//! Lets a cluster that has lost most of its nodes for ever go on with one of them.
//!
//! This works on the files of a closed engine. It adds an entry to the log of each group that makes
//! this node the only member, in a new term. At its next start the node elects itself, which commits
//! everything that is in its logs.
//!
//! A split that is in a log but not yet in the state will create a shard with the members from
//! before. So the log of that shard is written here too.

mod missing;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use openraft::EntryPayload;
use tessera_tenancy::NodeId;
use tokio::sync::Notify;

pub use self::missing::Missing;
use crate::disk::Storage;
use crate::disk::folder::{ARCHIVE_FILE, stripe_path};
use crate::engine::open_folder;
use crate::error::fence::Fence;
use crate::error::{OpenError, RowError};
use crate::log::raft_types::Membership;
use crate::log::{
    GroupLog, LogEnd, LogOptions, NodeLog, read_owner, read_ranges, read_removal, write_alone,
};
use crate::machine::{ApplyContext, RowsMut, Scope, StateMachine};
use crate::range::{RangeRecord, ShardId, StoreKind, is_partition};
use crate::replica::check_log_reaches_state;
use crate::running::open_store::{stripes_in, unrecorded};
use crate::runtime::workers::Workers;
use crate::state::{
    CheckpointPolicy, Extent, SplitCommand, StateHandle, Stripe, first_position_after,
};

/// The stores of a node.
const STORES: [StoreKind; StoreKind::COUNT] =
    [StoreKind::Dist, StoreKind::Inbox, StoreKind::Retain];
/// Size of the cache of each file.
const CACHE_BYTES: usize = 16 * 1024 * 1024;

/// Which nodes are lost for ever.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lost<'a> {
    /// All but this one. It must have every range.
    AllOthers,
    /// These. Each range that has no majority without them goes on with one of its other voters.
    Nodes(&'a [NodeId]),
}

impl Lost<'_> {
    /// Whether `node` has to go on alone with a range that has these members.
    fn leaves_alone(self, node: NodeId, members: &Membership) -> bool {
        let Self::Nodes(lost) = self else { return true };
        let is_left = |voter: &u64| !lost.contains(&NodeId(*voter));
        let has_majority = |voters: &BTreeSet<u64>| {
            voters.iter().copied().filter(is_left).count() * 2 > voters.len()
        };
        !members.get_joint_config().iter().all(has_majority)
            && members.voter_ids().filter(is_left).min() == Some(node.0)
    }
}

/// What [`recover_alone`] has done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recovered {
    /// The node that goes on.
    pub node: NodeId,
    /// The ranges that it goes on with.
    pub ranges: Vec<RecoveredRange>,
}

/// A range that goes on with one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoveredRange {
    /// Its store.
    pub kind: StoreKind,
    /// Its shard.
    pub shard: ShardId,
    /// Which acknowledged commands it may lack.
    pub missing: Missing,
}

/// Why a node cannot go on alone. Nothing has changed.
#[derive(Debug, thiserror::Error)]
pub enum RecoverError {
    /// There is no data in the folder.
    #[error("{} has no data of a node", folder.display())]
    Empty {
        /// The folder.
        folder: PathBuf,
    },
    /// The node has only a part of the data.
    #[error(
        "this node has only a part of the store {kind}: it was still copying it, or its cluster has more than three nodes"
    )]
    Incomplete {
        /// The store.
        kind: StoreKind,
    },
    /// The files cannot be used. A running node has them open.
    #[error(transparent)]
    Open(#[from] OpenError),
}

impl From<RowError> for RecoverError {
    fn from(error: RowError) -> Self {
        Self::Open(error.into())
    }
}

/// Makes the node of this folder the only member of the ranges that cannot go on otherwise. Its engine
/// must be closed. What only other nodes had is lost.
///
/// Use it only if nodes are lost for ever, and make sure that none of them can reach this node
/// again: together they could still elect a leader, which would replace what this node has.
///
/// Everything is durable when this returns. It can be repeated. Blocks for file I/O. Must be called
/// within a runtime.
pub async fn recover_alone(folder: &Path, lost: Lost<'_>) -> Result<Recovered, RecoverError> {
    let log = folder.join(ARCHIVE_FILE);
    let exists = log.try_exists();
    if !exists.map_err(|source| OpenError::io(log, source))? {
        let folder = folder.to_owned();
        return Err(RecoverError::Empty { folder });
    }
    let _locked = open_folder(folder)?;
    let closed = ClosedEngine {
        folder: folder.to_owned(),
        storage: Storage::files(),
        workers: Workers::Threads,
        fence: Fence::new(),
    };
    closed.recover_alone(&STORES, lost).await
}

/// The files of an engine that is closed.
pub(crate) struct ClosedEngine {
    pub(crate) folder: PathBuf,
    pub(crate) storage: Storage,
    pub(crate) workers: Workers,
    pub(crate) fence: Fence,
}

/// A range as it is on the disk.
struct StoredRange {
    extent: Extent,
    missing: Missing,
    members: Membership,
    /// Where its log ends, and the logs of the shards that splits in it will create.
    ends: Vec<LogEnd>,
}

impl ClosedEngine {
    pub(crate) async fn recover_alone(
        &self,
        kinds: &[StoreKind],
        lost: Lost<'_>,
    ) -> Result<Recovered, RecoverError> {
        let (options, fence) = (LogOptions::with_bytes(CACHE_BYTES), self.fence.clone());
        let log = NodeLog::open(&self.storage, &self.folder, options, self.workers, fence)?;
        let recovered = self.recover_with(&log, kinds, lost).await;
        log.close().await;
        log.database().close();
        recovered
    }

    async fn recover_with(
        &self,
        log: &NodeLog,
        kinds: &[StoreKind],
        lost: Lost<'_>,
    ) -> Result<Recovered, RecoverError> {
        let database = log.database().get_open()?;
        let Some((node, ..)) = read_owner(&database)? else {
            let folder = self.folder.clone();
            return Err(RecoverError::Empty { folder });
        };
        let (mut ranges, mut ends) = (Vec::new(), Vec::new());
        for kind in kinds.iter().copied() {
            let all = self.read_store(log, node, kind).await?;
            if lost == Lost::AllOthers && !has_every_key(&all) {
                return Err(RecoverError::Incomplete { kind });
            }
            for stored in all
                .into_iter()
                .filter(|range| lost.leaves_alone(node, &range.members))
            {
                ranges.push(RecoveredRange {
                    kind,
                    shard: stored.extent.shard,
                    missing: stored.missing,
                });
                ends.extend(stored.ends);
            }
        }
        if self.fence.is_tripped() {
            return Err(OpenError::Fenced.into());
        }
        write_alone(&database, node, &ends)?;
        Ok(Recovered { node, ranges })
    }

    /// The ranges of a store that have received data.
    async fn read_store(
        &self,
        log: &NodeLog,
        node: NodeId,
        kind: StoreKind,
    ) -> Result<Vec<StoredRange>, RecoverError> {
        let records = read_ranges(&*log.database().get_open()?, kind)?;
        let stripes = stripes_in(&self.storage, &self.folder, kind, &records)?;
        let mut ranges = Vec::new();
        for id in stripes {
            let stripe = self.open_stripe(kind, id)?;
            let read = read_stripe(log, node, &stripe, id, &records);
            stripe.close().await;
            ranges.extend(read?);
        }
        Ok(ranges)
    }

    fn open_stripe(&self, kind: StoreKind, id: u8) -> Result<Stripe, OpenError> {
        let path = stripe_path(&self.folder, kind, id);
        // Nothing is applied here.
        let policy = CheckpointPolicy::default();
        Stripe::open(
            &self.storage,
            &path,
            CACHE_BYTES,
            policy,
            self.workers,
            self.fence.clone(),
            Arc::new(Notify::new()),
        )
    }
}

fn has_every_key(ranges: &[StoredRange]) -> bool {
    let mut records: Vec<_> = ranges
        .iter()
        .map(|range| range.extent.to_record(0))
        .collect();
    records.sort_by(|a, b| a.range.start().cmp(b.range.start()));
    is_partition(&records)
}

/// The ranges in a state file that have received data.
fn read_stripe(
    log: &NodeLog,
    node: NodeId,
    stripe: &Stripe,
    id: u8,
    records: &[RangeRecord],
) -> Result<Vec<StoredRange>, OpenError> {
    let mut own: Vec<_> = records
        .iter()
        .filter(|record| record.stripe == id)
        .cloned()
        .collect();
    own.extend(unrecorded(&stripe.stored_extents()?, id, records, log)?);
    let ranges = own
        .iter()
        .filter_map(|record| read_range(log, node, stripe, record).transpose());
    ranges.collect()
}

fn read_range(
    log: &NodeLog,
    node: NodeId,
    stripe: &Stripe,
    record: &RangeRecord,
) -> Result<Option<StoredRange>, OpenError> {
    let shard = record.shard;
    let state = StateHandle {
        log: GroupLog::load(log, shard)?,
        group: stripe.add_group(Extent::from_record(record), Arc::new(NoMachine))?,
        stripe: stripe.clone(),
    };
    check_log_reaches_state(&state, shard)?;
    let (applied, members) = state.group.applied();
    let end = state.log.end(applied);
    let Some(end) = end.filter(|_| !state.group.needs_snapshot()) else {
        return Ok(None);
    };
    let (mut members, mut ends) = (vec![members.membership().clone()], vec![end]);
    state
        .log
        .visit_after(applied, |entry| match entry.payload {
            EntryPayload::Membership(changed) => members.push(changed),
            EntryPayload::Normal(batch) if SplitCommand::decode(&batch).is_some() => {
                let index = entry.log_id.index;
                let child = ShardId::child(shard, index);
                ends.push(LogEnd::of_child(child, first_position_after(index)));
            }
            EntryPayload::Normal(_) | EntryPayload::Blank => {}
        })?;
    let removed_at = read_removal(&*log.database().get_open()?, shard)?;
    let missing = if Some(end.last) < removed_at {
        Missing::Unknown
    } else {
        Missing::after(node, &members)
    };
    let extent = state.group.extent();
    Ok(Some(StoredRange {
        extent,
        missing,
        members: members.pop().unwrap_or_default(),
        ends,
    }))
}

/// Nothing is applied while the engine is closed.
struct NoMachine;

impl StateMachine for NoMachine {
    fn apply(
        &self,
        _cx: &ApplyContext,
        _rows: &mut dyn RowsMut,
        _scope: Scope,
        _command: &[u8],
    ) -> Result<Bytes, RowError> {
        Err(RowError::Storage("the engine is closed".into()))
    }
}
