//! Opens this front end's node session in each shard that it has, and renews it with the leader. If a leader has ended
//! one, the connections of that shard are closed and a new session is opened (protocols/cluster.md, Node sessions).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use tessera_dist::{Renewal, RenewalOutcome};
use tessera_shard::{RangeStatus, ShardId};
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep, timeout};

use crate::outbox::EndReason;
use crate::peers::{Peers, Request, Response};
use crate::state::FrontendState;

/// How long one round of renewals may take: a leader that does not answer must not delay the others.
const ROUND_MAX: Duration = Duration::from_millis(700);
/// How long a front end that stops tries to end its sessions. Enough for a change of leader on a busy machine.
const END_MAX: Duration = Duration::from_secs(2);
/// Pause between two checks whether all connections of an ended session are closed.
const CLOSE_PAUSE: Duration = Duration::from_millis(20);
/// Pause before the front end looks again for shards in which it has no session.
const ENTER_PAUSE: Duration = Duration::from_millis(100);

/// Renews this front end's sessions until shutdown.
pub(crate) async fn renew(state: Arc<FrontendState>, peers: Peers) {
    let mut generation = 0;
    loop {
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            () = state.dist.renewal_due() => {}
        }
        tokio::select! {
                    biased;
                    () = renew_once(&state, &peers) => {}
                    // The leader before may have died, and answers nothing.
                    () = state.dist.has_new_leader() => continue,
        }
        end_cut_off(&state);
        let present = state.dist.sessions_generation();
        if std::mem::replace(&mut generation, present) != present {
            // A node may have crashed: the sessions of its clients must be set offline.
            state.inbox.request_full_scan();
        }
    }
}

/// Disconnects devices that this node cannot serve any more, so that they connect to another one.
fn end_cut_off(state: &FrontendState) {
    for tenant in state.tenants.ids() {
        if state.dist.is_cut_off(tenant) {
            state.connections.end_tenant(tenant, EndReason::LeaseLost);
        }
    }
}

/// Keeps the routes of a node without a replica current, until shutdown.
pub(crate) async fn keep_routes_current(state: Arc<FrontendState>) {
    let keeping = state.dist.keep_routes_current();
    state.shutdown.run_until_cancelled(keeping).await;
}

/// Ends the sessions of crashed nodes in the shards that this node leads, until shutdown.
pub(crate) async fn end_overdue(state: Arc<FrontendState>) {
    loop {
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            () = state.dist.overdue_check_due() => {}
        }
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            ended = state.dist.end_overdue() => if let Err(error) = ended {
                tracing::warn!(%error, "a node session is not ended yet");
            },
        }
    }
}

/// For a front end that stops. If this fails, the sessions end with their leases.
pub(crate) async fn end_own_sessions(state: &FrontendState) {
    let ended = timeout(END_MAX, state.dist.end_own_sessions()).await;
    if !matches!(ended, Ok(Ok(()))) {
        tracing::info!("the other nodes wait until the leases of this one are over");
    }
}

/// Asks every leader once.
async fn renew_once(state: &FrontendState, peers: &Peers) {
    let sent = Instant::now();
    let due = state.dist.begin_renewals();
    if state.is_quarantined.load(Ordering::Relaxed) {
        return;
    }
    let asked = due.into_iter().map(async |(leader, renewals)| {
        let outcomes = timeout(ROUND_MAX, request_renewals(state, peers, leader, &renewals)).await;
        let outcomes = outcomes.ok().flatten().unwrap_or_default();
        for (renewal, outcome) in renewals.into_iter().zip(outcomes) {
            state.dist.note_renewal(renewal, outcome, sent);
        }
    });
    join_all(asked).await;
}

async fn request_renewals(
    state: &FrontendState,
    peers: &Peers,
    leader: NodeId,
    renewals: &[Renewal],
) -> Option<Vec<RenewalOutcome>> {
    let own = renewals.first()?.session.node;
    if leader == own {
        return Some(state.dist.grant_renewals(renewals).await);
    }
    let on_wire = |renewal: &Renewal| (renewal.shard.as_u64(), renewal.session.number);
    let request = Request::Renew {
        node: own.0,
        sessions: renewals.iter().map(on_wire).collect(),
    };
    match peers.call(leader, &request).await? {
        Response::Renewed(outcomes) => Some(outcomes.into_iter().map(Into::into).collect()),
        Response::Done
        | Response::Delivered(_)
        | Response::Holding(..)
        | Response::Delivering
        | Response::Figures(_)
        | Response::UnstoredDrops(_)
        | Response::Gap
        | Response::LastChange(_)
        | Response::Gone
        | Response::Unavailable => None,
    }
}

/// Opens a session in each shard that has none of this node, until shutdown. No shard waits for another one.
pub(crate) async fn enter_shards(state: Arc<FrontendState>) {
    let (mut begun, mut entering) = (BTreeSet::new(), FuturesUnordered::new());
    loop {
        for shard in state.dist.shards_to_enter() {
            if !state.is_quarantined.load(Ordering::Relaxed) && begun.insert(shard.id) {
                entering.push(enter(&state, shard));
            }
        }
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            Some(shard) = entering.next() => { begun.remove(&shard); }
            () = sleep(ENTER_PAUSE) => {}
        }
    }
}

/// Closes the connections of the former session, then tries once to open a new one.
async fn enter(state: &FrontendState, shard: RangeStatus) -> ShardId {
    while end_connections(state, &shard) {
        sleep(CLOSE_PAUSE).await;
    }
    match state.dist.enter_shard(shard.id).await {
        Ok(()) => tracing::info!(shard = %shard.id, "node session opened"),
        Err(error) => {
            tracing::info!(shard = %shard.id, %error, "the node session is not open yet");
            sleep(ENTER_PAUSE).await;
        }
    }
    shard.id
}

/// Ends the connections of the tenants in a shard that have no session. Returns whether there were any.
fn end_connections(state: &FrontendState, shard: &RangeStatus) -> bool {
    let mut tenants = state.tenants.ids();
    // After a split, the new shard may have a session already.
    tenants.retain(|tenant| shard.has(*tenant) && state.dist.is_cut_off(*tenant));
    for tenant in &tenants {
        state.connections.end_tenant(*tenant, EndReason::LeaseLost);
    }
    !tenants.is_empty()
}
