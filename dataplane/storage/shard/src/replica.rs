//! This node's replica of one shard: Raft, its log and its state.

pub(crate) mod divergence;
pub(crate) mod growth;
pub(crate) mod lag;
pub(crate) mod members;
pub(crate) mod purge;
pub(crate) mod split;
pub(crate) mod status;
mod succession;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use openraft::error::{InitializeError, LinearizableReadError, RaftError};
use openraft::impls::EmptyNode;
use openraft::raft::linearizable_read::ReadLogId;
use openraft::{Config, RaftState, ReadPolicy, SnapshotPolicy};
use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::time::Instant;

use self::lag::LagTracker;
use crate::commands::batch::{EncodedBatch, ProposerId};
use crate::commands::payers::Payers;
use crate::commands::rerouting::Rerouting;
use crate::disk::Storage;
use crate::disk::space::SharedDiskGauge;
use crate::error::fence::Fence;
use crate::error::{OpenError, ReadError, RowError};
use crate::figures::Figures;
use crate::layout::Layouts;
use crate::log::raft_types::Types;
use crate::log::{GroupLog, LogHandle, NodeLog, read_removal};
use crate::machine::{Rows, StateMachine};
use crate::network::link::{CallError, GroupLink, NodeLink};
use crate::network::snapshot::Receiver;
use crate::options::{EngineOptions, RaftTiming};
use crate::proposer::pace::Pace;
use crate::proposer::{Proposer, ProposerSetup};
use crate::raft::{Inner, Raft};
use crate::range::{RangeRecord, ShardId, StoreKind};
use crate::runtime::with_random;
use crate::runtime::workers::Workers;
use crate::state::digest::{StateDigest, digest};
use crate::state::{Extent, StateHandle, Stripe, View};
use crate::wire::{BatchTiming, ForwardOutcome, Request};

/// How long opening a store waits until this node leads a shard that has no other members.
const LEADER_WAIT: Duration = Duration::from_secs(30);
/// What all replicas of an engine share.
#[derive(Debug, Clone)]
pub(crate) struct ReplicaSetup {
    pub(crate) options: EngineOptions,
    pub(crate) storage: Storage,
    pub(crate) fence: Fence,
    pub(crate) log: NodeLog,
    pub(crate) link: Arc<NodeLink>,
    pub(crate) gauge: SharedDiskGauge,
    pub(crate) figures: Figures,
    /// The generation of the next replica that is created in this run of the process.
    pub(crate) generations: Arc<AtomicU64>,
    /// The engine changes the members of groups by itself.
    pub(crate) is_placed: Arc<AtomicBool>,
    /// Set when the node has begun to follow the members of its cluster.
    pub(crate) layouts: Arc<OnceLock<Layouts>>,
    pub(crate) payers: Payers,
    pub(crate) pace: Arc<Pace>,
    /// Of all stores.
    pub(crate) applied_log_bytes: Arc<AtomicU64>,
}

impl ReplicaSetup {
    pub(crate) const fn workers(&self) -> Workers {
        self.options.environment.workers
    }

    /// What a new proposer needs. Its id is unique, because each run of the process has its own
    /// incarnation, and each proposer created in that run its own generation.
    pub(crate) fn next_proposer(
        &self,
        kind: StoreKind,
        rerouting: Arc<Rerouting>,
        sender: NodeId,
    ) -> ProposerSetup<'_> {
        let id = ProposerId {
            node: sender,
            incarnation: self.options.incarnation,
            generation: self.generations.fetch_add(1, Ordering::Relaxed),
        };
        ProposerSetup {
            id,
            options: &self.options,
            fence: self.fence.clone(),
            figures: Arc::clone(self.figures.of(kind)),
            rerouting,
            payers: self.payers.clone(),
            pace: Arc::clone(&self.pace),
        }
    }
}

/// This node's replica of one shard.
#[derive(Debug)]
pub(crate) struct Replica {
    pub(crate) proposer: Arc<Proposer>,
    pub(crate) raft: Raft,
    pub(crate) state: StateHandle,
    /// The number of the state file that has its rows.
    pub(crate) stripe_number: u8,
    pub(crate) receiver: Receiver,
    pub(crate) lag: Mutex<LagTracker>,
    pub(crate) link: GroupLink,
    pub(crate) timing: RaftTiming,
    pub(crate) laggard_log_bytes_max: u64,
    pub(crate) checkpoint_bytes: u64,
    pub(crate) fence: Fence,
    /// Locked while members are changed or the range is split.
    pub(crate) change_lock: tokio::sync::Mutex<()>,
    /// The range could not be split when it had this many bytes. It is not tried again before the
    /// range is larger.
    pub(crate) unsplittable_bytes: AtomicU64,
    /// An operator wants this node to lead the shard, however many others it leads.
    pub(crate) is_chosen_leader: AtomicBool,
    /// This node has just created the group, so Raft starts an election by itself.
    is_new_group: bool,
    /// Somebody called [`stop`](Self::stop).
    is_stopped: AtomicBool,
}

impl Replica {
    pub(crate) async fn start(
        setup: &ReplicaSetup,
        kind: StoreKind,
        stripe: Stripe,
        record: &RangeRecord,
        machine: Arc<dyn StateMachine>,
        (rerouting, sender): (Arc<Rerouting>, NodeId),
    ) -> Result<Self, OpenError> {
        let options = &setup.options;
        let shard = record.shard;
        let state = load_state(setup, stripe, Extent::from_record(record), machine).await?;
        check_log_reaches_state(&state, shard)?;
        if options.transport.is_some() {
            state.group.notices.keep(options.notice_bytes_max);
        }
        let link = GroupLink {
            node_link: Arc::clone(&setup.link),
            kind,
            group: Arc::clone(&state.group),
            log: Arc::clone(&state.log),
            removed_at: read_removal(&*setup.log.database().get_open()?, shard)?,
        };
        let config = raft_config(shard, &options.timing, link.removed_at.is_none())?;
        let log = LogHandle(Arc::clone(&state.log));
        let starting = Inner::new(options.node.0, config, link.clone(), log, state.clone());
        let raft = with_random(options.environment.random.as_ref(), starting)
            .await
            .map_err(|error| raft_error(shard, &error))?;
        let raft = Raft::new(raft);
        let proposer = Proposer::of_replica(
            setup.next_proposer(kind, rerouting, sender),
            (raft.clone(), link.clone()),
            &state.log,
            Arc::clone(&setup.gauge),
        );
        let mut replica = Self {
            proposer: Arc::new(proposer),
            raft,
            receiver: Receiver::new(state.clone(), Arc::clone(&setup.link.receive_permits)),
            state,
            lag: Mutex::new(LagTracker::new(Instant::now())),
            link,
            timing: options.timing,
            laggard_log_bytes_max: options.laggard_log_bytes_max,
            checkpoint_bytes: options.checkpoint_bytes as u64,
            change_lock: tokio::sync::Mutex::default(),
            fence: setup.fence.clone(),
            unsplittable_bytes: AtomicU64::new(0),
            is_chosen_leader: AtomicBool::new(false),
            stripe_number: record.stripe,
            is_new_group: false,
            is_stopped: AtomicBool::new(false),
        };
        replica.is_new_group = replica.initialize(&record.initial_members).await?;
        Ok(replica)
    }

    pub(crate) fn shard(&self) -> ShardId {
        self.state.group.shard()
    }

    /// Initializes an empty group with its first members, if this node has to do that.
    async fn initialize(&self, initial_members: &[NodeId]) -> Result<bool, OpenError> {
        if initial_members.is_empty() {
            return Ok(false);
        }
        let members: BTreeMap<_, _> = initial_members
            .iter()
            .map(|node| (node.0, EmptyNode {}))
            .collect();
        match self
            .raft
            .call(|raft| async move { raft.initialize(members).await })
            .await
        {
            Ok(()) => Ok(true),
            // It was initialized in an earlier run of the process.
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(false),
            Err(error) => Err(self.failed(&error)),
        }
    }

    /// Makes this node the leader, if it is the only member of the group.
    pub(crate) async fn lead_if_alone(&self) -> Result<(), OpenError> {
        if self.is_alone().await? {
            self.lead().await?;
        }
        Ok(())
    }

    /// Whether this node is the only member of the group.
    async fn is_alone(&self) -> Result<bool, OpenError> {
        let node = self.link.node_link.node.0;
        let is_alone = move |state: &RaftState<Types>| {
            let members = state.membership_state.effective();
            members.voter_ids().eq(std::iter::once(node))
        };
        let asked = self
            .raft
            .call(|raft| async move { raft.with_raft_state(is_alone).await });
        asked.await.map_err(|error| self.failed(&error))
    }

    /// Makes this node the leader of a group without other members, and waits until everything that
    /// was committed earlier is applied.
    async fn lead(&self) -> Result<(), OpenError> {
        let node = self.link.node_link.node;
        if !self.is_new_group {
            let elected = self
                .raft
                .call(|raft| async move { raft.trigger().elect(false).await })
                .await;
            elected.map_err(|error| self.failed(&error))?;
        }
        let wait = self.raft.wait(LEADER_WAIT);
        wait.current_leader(node.0, "to lead")
            .await
            .map_err(|error| self.failed(&error))?;
        let ready = self.raft.call(await_committed).await;
        ready.map(drop).map_err(|error| self.failed(&error))
    }

    fn failed(&self, error: &dyn std::fmt::Display) -> OpenError {
        if self.fence.is_tripped() {
            OpenError::Fenced
        } else {
            raft_error(self.shard(), error)
        }
    }

    /// Proposes batches that another node has forwarded.
    pub(crate) async fn forward(
        &self,
        batches: Vec<EncodedBatch>,
        timing: BatchTiming,
    ) -> Vec<ForwardOutcome> {
        self.proposer
            .write_for_other_node(&self.raft, batches, timing)
            .await
    }

    /// Reads what this node has applied.
    pub(crate) fn read<R>(
        &self,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        if self.fence.is_tripped() {
            return Err(ReadError::Fenced);
        }
        Ok(read(&self.state.view(View::reading)?)?)
    }

    /// Computes a digest of what this node has applied. Reads all rows.
    pub(crate) async fn digest(&self) -> Result<Option<StateDigest>, ReadError> {
        if self.fence.is_tripped() {
            return Err(ReadError::Fenced);
        }
        if self.state.group.needs_snapshot() {
            return Ok(None);
        }
        let state = self.state.clone();
        let read = move || Ok(digest(&state.view(View::verifying)?)?);
        let read = self.link.node_link.workers.run(read).await;
        read.ok_or(ReadError::Closed)?
    }

    /// Returns when this node has applied everything that was committed before the call. The
    /// leader, on this or another node, confirms up to where that is.
    pub(crate) async fn confirm(&self) -> Result<(), ReadError> {
        match self.raft.call(await_committed).await {
            Ok(_applied) => Ok(()),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                self.confirm_there(forward.leader_id.map(NodeId)).await
            }
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => {
                Err(ReadError::NotLeader { leader: None })
            }
            Err(RaftError::Fatal(_)) => Err(self.ended()),
        }
    }

    async fn confirm_there(&self, leader: Option<NodeId>) -> Result<(), ReadError> {
        let not_led = ReadError::NotLeader { leader };
        let Some(leader) = leader else {
            return Err(not_led);
        };
        let within = self.timing.confirmation_max();
        let asked: Result<u64, CallError> =
            self.link.call(leader, &Request::ReadIndex, within).await;
        let Ok(index) = asked else {
            return Err(not_led);
        };
        let wait = self.raft.wait(within);
        let applied = wait
            .applied_index_at_least(Some(index), "a read index")
            .await;
        applied.map(drop).map_err(|_late| not_led)
    }

    /// The log index that a linearizable read on another node must wait for; `None` if this node is
    /// not the leader.
    pub(crate) async fn read_index(&self) -> Option<u64> {
        let asked = self
            .raft
            .call(|raft| async move { raft.get_read_log_id(ReadPolicy::ReadIndex).await })
            .await;
        asked.ok().map(|(read, _applied)| read.log_id().index)
    }

    fn ended(&self) -> ReadError {
        if self.fence.is_tripped() {
            ReadError::Fenced
        } else {
            ReadError::Closed
        }
    }

    /// Why Raft has stopped, if nobody called [`stop`](Self::stop).
    pub(crate) fn ended_by_itself(&self) -> Option<String> {
        let why = self.raft.ended()?;
        (!self.is_stopped.load(Ordering::Acquire)).then_some(why)
    }

    pub(crate) async fn stop(&self) {
        self.is_stopped.store(true, Ordering::Release);
        let shutdown = |raft: Inner| async move { raft.shutdown().await };
        if let Err(error) = self.raft.call(shutdown).await {
            tracing::error!(shard = %self.shard(), %error, "Raft stopped with a panic");
        }
        self.receiver.stop().await;
    }
}

/// Confirms leadership, and waits until everything that was committed before is applied.
async fn await_committed(
    raft: Inner,
) -> Result<ReadLogId<Types>, RaftError<Types, LinearizableReadError<Types>>> {
    raft.ensure_linearizable(ReadPolicy::ReadIndex).await
}

async fn load_state(
    setup: &ReplicaSetup,
    stripe: Stripe,
    extent: Extent,
    machine: Arc<dyn StateMachine>,
) -> Result<StateHandle, OpenError> {
    let node_log = setup.log.clone();
    let load = move || {
        let log = GroupLog::load(&node_log, extent.shard)?;
        let group = stripe.add_group(extent, machine)?;
        Ok(StateHandle { group, stripe, log })
    };
    let loaded = setup.workers().run(load).await;
    loaded.ok_or(OpenError::Fenced)?
}

/// Checks that no entries are missing between the state and the beginning of the log.
pub(crate) fn check_log_reaches_state(
    state: &StateHandle,
    shard: ShardId,
) -> Result<(), OpenError> {
    let (applied, _) = state.group.applied();
    let applied = applied.map(|id| id.index);
    match state.log.purged() {
        Some(purged) if applied < Some(purged) => Err(OpenError::StateBehindLog {
            shard,
            applied: applied.unwrap_or(0),
            purged,
        }),
        Some(_) | None => Ok(()),
    }
}

fn raft_config(
    shard: ShardId,
    timing: &RaftTiming,
    can_elect: bool,
) -> Result<Arc<Config>, OpenError> {
    let (heartbeat, election_min) = (millis(timing.heartbeat), millis(timing.election_min));
    let config = Config {
        cluster_name: shard.to_string(),
        heartbeat_interval: heartbeat,
        election_timeout_min: election_min,
        election_timeout_max: millis(timing.election_max),
        // The engine creates snapshots and purges logs itself.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        enable_pre_vote: Some(true),
        enable_elect: can_elect,
        // A leader without a majority stops its heartbeats for this time, so that the nodes that
        // still hear it can elect another one.
        quorum_loss_probe_interval: Some(2 * millis(timing.election_max)),
        // A restarted leader must be elected again, so that a term belongs to one run of its
        // leader.
        enable_leader_restore: Some(false),
        // A follower whose disk has lost entries gets them again. Without this, its intact leader would end.
        allow_log_reversion: Some(true),
        ..Config::default()
    };
    config
        .validate()
        .map(Arc::new)
        .map_err(|error| raft_error(shard, &error))
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

fn raft_error(shard: ShardId, error: &dyn std::fmt::Display) -> OpenError {
    OpenError::Raft {
        shard,
        text: error.to_string(),
    }
}
