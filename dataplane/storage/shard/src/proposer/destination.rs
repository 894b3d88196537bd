//! The group that a proposer sends its batches to: through this node's replica, or without one.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use parking_lot::Mutex;
use tessera_tenancy::NodeId;

use crate::commands::batch::EncodedBatch;
use crate::commands::submission::DiskUse;
use crate::disk::space::SharedDiskGauge;
use crate::log::{GroupLog, WrittenBatches};
use crate::network::link::GroupLink;
use crate::network::remote_range::RemoteRange;
use crate::raft::{NewLeaders, Raft};
use crate::runtime::watched;
use crate::state::Extent;
use crate::wire::{BatchTiming, ForwardOutcome, Proposed, RemoteRequest, Request};

/// How a proposer reaches its group, and what it knows of it.
pub(super) enum Destination {
    Replica {
        raft: Raft,
        link: GroupLink,
        written: Arc<WrittenBatches>,
        gauge: SharedDiskGauge,
    },
    /// That of a gateway.
    Remote {
        range: Arc<RemoteRange>,
        /// Set while this node has a replica.
        raft: Mutex<Option<Raft>>,
        written: Arc<WrittenBatches>,
        gauge: SharedDiskGauge,
    },
}

/// Tells of the leaders of a group.
pub(super) enum Leaders {
    Replica(NewLeaders),
    Remote(watched::Receiver<Option<NodeId>>),
}

impl Destination {
    pub(super) fn extent(&self) -> Extent {
        match self {
            Self::Replica { link, .. } => link.group.extent(),
            Self::Remote { range, .. } => range.extent(),
        }
    }

    /// Whether the disk has room for a command. If so, its bytes are counted.
    pub(super) fn take_disk(&self, disk_use: DiskUse, bytes: usize) -> bool {
        match self {
            Self::Replica { gauge, .. } => gauge.take(disk_use, bytes),
            Self::Remote { range, gauge, .. } if range.is_led_here() => gauge.take(disk_use, bytes),
            Self::Remote { range, .. } => range.disk().allows(disk_use),
        }
    }

    /// Whether this node's log is still writing the batch with this number.
    pub(super) fn is_writing(&self, number: u64) -> bool {
        match self {
            Self::Replica { written, .. } | Self::Remote { written, .. } => {
                written.is_behind(number)
            }
        }
    }

    /// This node's Raft of the group, if it has a replica.
    pub(super) fn raft(&self) -> Option<Raft> {
        match self {
            Self::Replica { raft, .. } => Some(raft.clone()),
            Self::Remote { raft, .. } => raft.lock().clone(),
        }
    }

    pub(super) const fn is_replica(&self) -> bool {
        matches!(self, Self::Replica { .. })
    }

    pub(super) fn set_own_replica(&self, replica: Option<(&Raft, &GroupLog)>) {
        if let Self::Remote { raft, written, .. } = self {
            replica.inspect(|(_, log)| log.set_proposer(Arc::clone(written)));
            *raft.lock() = replica.map(|(raft, _)| raft.clone());
        }
    }

    /// This node's Raft has applied a batch at this log index. Later reads must show it.
    pub(super) fn note_applied(&self, index: u64) {
        if let Self::Remote { range, .. } = self {
            range.note_seen(index);
        }
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        match self {
            Self::Replica { raft, .. } => raft.leader(),
            Self::Remote { range, .. } => range.leader(),
        }
    }

    pub(super) fn leaders(&self) -> Leaders {
        match self {
            Self::Replica { raft, .. } => Leaders::Replica(raft.new_leaders()),
            Self::Remote { range, .. } => Leaders::Remote(range.leaders()),
        }
    }

    /// Gives batches to another node. Returns an outcome for each, or none if it has not answered.
    pub(super) async fn forward(
        &self,
        to: NodeId,
        batches: Vec<EncodedBatch>,
        timing: BatchTiming,
        within: Duration,
    ) -> Vec<ForwardOutcome> {
        match (self, timing) {
            (Self::Replica { link, .. }, BatchTiming::AtOnce) => {
                let request = Request::Forward(batches);
                link.call(to, &request, within).await.unwrap_or_default()
            }
            (Self::Replica { link, .. }, BatchTiming::Paced) => {
                let request = Request::Remote(RemoteRequest::propose(&batches, timing));
                let proposed = link.call::<Proposed>(to, &request, within).await;
                proposed.map_or_default(|proposed| proposed.outcomes)
            }
            (Self::Remote { range, .. }, _) => range.propose(to, &batches, timing, within).await,
        }
    }

    /// The group has refused a batch because its range was split. A replica learns of that from its log.
    pub(super) fn note_moved(&self) {
        if let Self::Remote { range, .. } = self {
            range.link.map_outdated.notify_one();
        }
    }
}

impl Leaders {
    /// The present leader. Waits if there is none.
    pub(super) async fn first(&mut self) -> NodeId {
        match self {
            Self::Replica(leaders) => leaders.first().await,
            Self::Remote(leaders) => {
                let present = *leaders.borrow_and_update();
                match present {
                    Some(leader) => leader,
                    None => next_where(leaders, |_| true).await,
                }
            }
        }
    }

    /// Waits until this node learns of another leader than this one.
    pub(super) async fn next_but(&mut self, known: NodeId) -> NodeId {
        match self {
            Self::Replica(leaders) => leaders.next_but(known).await,
            Self::Remote(leaders) => next_where(leaders, |leader| *leader != known).await,
        }
    }
}

async fn next_where(
    leaders: &mut watched::Receiver<Option<NodeId>>,
    is_wanted: impl Fn(&NodeId) -> bool,
) -> NodeId {
    while leaders.changed().await.is_ok() {
        let leader = *leaders.borrow_and_update();
        if let Some(leader) = leader.filter(&is_wanted) {
            return leader;
        }
    }
    std::future::pending().await
}
