//! A range as a node knows it that has no replica: its keys, its leader, and how far the node has seen its log.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::{Watch as _, WatchReceiver as _, WatchSender as _};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tessera_tenancy::NodeId;
use tokio::sync::Notify;

use crate::commands::batch::EncodedBatch;
use crate::disk::space::DiskRoom;
use crate::machine::interests::FilterInUse;
use crate::network::link::{CallError, NodeLink};
use crate::range::{KeyRange, ShardId, StoreKind};
use crate::runtime::watched::{self, Watched};
use crate::state::Extent;
use crate::wire::{BatchTiming, ForwardOutcome, Proposed, RangeReport, RemoteRequest};

/// Sends requests about one store to the nodes that have its replicas. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct StoreLink {
    pub(crate) node_link: Arc<NodeLink>,
    pub(crate) kind: StoreKind,
    /// Notified when the map of ranges seems to be out of date.
    pub(crate) map_outdated: Arc<Notify>,
}

impl StoreLink {
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        to: NodeId,
        shard: ShardId,
        request: RemoteRequest,
        within: Duration,
    ) -> Result<T, CallError> {
        self.node_link
            .call_remote(to, (self.kind, shard), request, within)
            .await
    }
}

/// One range as a gateway knows it. All of this is a hint: if it is wrong, a request is refused and sent again.
#[derive(Debug)]
pub(crate) struct RemoteRange {
    pub(crate) link: StoreLink,
    known: Mutex<Known>,
    leader: watched::Sender<Option<NodeId>>,
    /// The largest log index that an answer has named. The range's log goes on from that of the range from which it was
    /// split, so every replica of it shows what this node has seen there.
    seen: AtomicU64,
    pub(crate) filter_in_use: FilterInUse,
}

#[derive(Debug)]
struct Known {
    extent: Extent,
    term: u64,
    /// That of the leader.
    disk: DiskRoom,
}

impl RemoteRange {
    /// A range whose keys are not known yet.
    pub(crate) fn new(link: StoreLink, shard: ShardId) -> Self {
        let known = Known {
            extent: without_keys(shard, 0),
            term: 0,
            disk: DiskRoom::default(),
        };
        Self {
            link,
            known: Mutex::new(known),
            leader: Watched::channel(None).0,
            seen: AtomicU64::new(0),
            filter_in_use: FilterInUse::default(),
        }
    }

    pub(crate) fn extent(&self) -> Extent {
        self.known.lock().extent.clone()
    }

    pub(crate) fn set_extent(&self, extent: Extent) {
        self.known.lock().extent = extent;
    }

    /// The range was split, and its remaining keys are not known yet. A guess could give it a command for a key that it
    /// does not have. So it has no keys, and the next epoch, which marks its commands in flight as outdated.
    pub(crate) fn note_split(&self) {
        let extent = &mut self.known.lock().extent;
        *extent = without_keys(extent.shard, extent.epoch + 1);
    }

    /// Takes over what a node reports of the leader and the log.
    pub(crate) fn note_report(&self, from: NodeId, report: &RangeReport, disk: DiskRoom) {
        self.note_seen(report.applied);
        let (mut known, leader) = (self.known.lock(), report.leader.map(NodeId));
        if report.term > known.term || (report.term == known.term && leader.is_some()) {
            known.term = report.term;
            self.leader
                .send_if_modified(|known| std::mem::replace(known, leader) != leader);
            if leader == Some(from) {
                known.disk = disk;
            }
        }
    }

    pub(crate) fn term(&self) -> u64 {
        self.known.lock().term
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        *self.leader.borrow_watched()
    }

    pub(crate) fn is_led_here(&self) -> bool {
        self.leader() == Some(self.link.node_link.node)
    }

    pub(crate) fn leaders(&self) -> watched::Receiver<Option<NodeId>> {
        self.leader.subscribe()
    }

    pub(crate) fn disk(&self) -> DiskRoom {
        self.known.lock().disk
    }

    pub(crate) fn seen(&self) -> u64 {
        self.seen.load(Ordering::Acquire)
    }

    pub(crate) fn note_seen(&self, index: u64) {
        self.seen.fetch_max(index, Ordering::AcqRel);
    }

    /// Gives batches to a node that seems to lead. Returns an outcome for each, or none if it has not answered.
    pub(crate) async fn propose(
        &self,
        to: NodeId,
        batches: &[EncodedBatch],
        timing: BatchTiming,
        within: Duration,
    ) -> Vec<ForwardOutcome> {
        let request = RemoteRequest::propose(batches, timing);
        let called = self.link.call(to, self.extent().shard, request, within);
        let Ok(proposed): Result<Proposed, _> = called.await else {
            self.link.map_outdated.notify_one();
            return Vec::new();
        };
        self.note_seen(proposed.index);
        self.known.lock().disk = proposed.disk;
        let is_refused = |outcome: &ForwardOutcome| !matches!(outcome, ForwardOutcome::Reply(_));
        if proposed.disk != DiskRoom::All || proposed.outcomes.iter().any(is_refused) {
            self.link.map_outdated.notify_one();
        }
        proposed.outcomes
    }

    /// Sends a request to the leader. `None`: there is none, it has not answered, or another node leads meanwhile.
    pub(crate) async fn call_leader<T: DeserializeOwned>(
        &self,
        request: RemoteRequest,
        within: Duration,
    ) -> Option<T> {
        let mut leaders = self.leaders();
        let leader = (*leaders.borrow_and_update())?;
        let replaced = async {
            while leaders.changed().await.is_ok() {
                if leaders.borrow_and_update().is_some_and(|now| now != leader) {
                    return true;
                }
            }
            false
        };
        tokio::select! {
            biased;
            answer = self.link.call(leader, self.extent().shard, request, within) => {
                answer.inspect_err(|_failed| self.link.map_outdated.notify_one()).ok()
            }
            true = replaced => None,
        }
    }
}

fn without_keys(shard: ShardId, epoch: u64) -> Extent {
    Extent {
        shard,
        range: Arc::new(KeyRange::EMPTY),
        epoch,
    }
}
