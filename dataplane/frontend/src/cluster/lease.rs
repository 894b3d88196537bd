//! Opens this front end's node session in each shard of dist, and renews it with the leader. If a leader has ended
//! one, the connections of that shard are closed and a new session is opened (protocols/cluster.md, Node sessions).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tessera_dist::{Renewal, RenewalOutcome};
use tessera_shard::{GoneReports, RangeStatus, ShardId};
use tessera_tenancy::NodeId;
use tokio::runtime::Handle;
use tokio::time::{Instant, sleep, timeout};

use crate::outbox::EndReason;
use crate::peers::{Peers, Request, Response};
use crate::state::FrontendState;

/// How long a request for renewals may take. A later grant would leave little even of a long lease.
const RENEWAL_MAX: Duration = Duration::from_secs(2);
/// How often the front end looks for sessions that it or another node has lost.
const LOSS_CHECK_EVERY: Duration = Duration::from_millis(500);
/// How long a front end that stops tries to end its sessions. Enough for a change of leader on a busy machine.
const END_MAX: Duration = Duration::from_secs(2);
/// Pause between two checks whether all connections of an ended session are closed.
const CLOSE_PAUSE: Duration = Duration::from_millis(20);
/// Pause before the front end looks again for shards in which it has no session.
const ENTER_PAUSE: Duration = Duration::from_millis(100);

/// Starts the tasks that keep this front end's sessions, and end those of other nodes.
pub(crate) fn keep_sessions(state: &Arc<FrontendState>, peers: &Peers) {
    let (tasks, own) = (&state.tasks, || Arc::clone(state));
    tasks.spawn(enter_shards(own()));
    tasks.spawn(keep_routes_current(own()));
    tasks.spawn(keep_lease_lengths(own()));
    tasks.spawn(follow_losses(own()));
    // A lease is short, so nothing that it depends on may wait behind devices.
    let urgent = state.environment.cluster_threads.clone();
    let urgent = urgent.unwrap_or_else(Handle::current);
    tasks.spawn_on(renew(own(), peers.clone()), &urgent);
    tasks.spawn_on(end_overdue(own()), &urgent);
    if let Some(reports) = peers.gone_reports() {
        tasks.spawn_on(note_gone_nodes(own(), reports), &urgent);
    }
}

/// Renews this front end's sessions until shutdown. No request waits for another one, because a leader may have died.
async fn renew(state: Arc<FrontendState>, peers: Peers) {
    let mut asking = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            Some(()) = asking.next() => continue,
            () = state.dist.renewal_due() => {}
        }
        let (sent, requests) = (Instant::now(), state.dist.begin_renewals());
        if !state.is_quarantined.load(Ordering::Relaxed) {
            let ask = |(leader, renewals)| renew_with(&state, &peers, leader, renewals, sent);
            asking.extend(requests.into_iter().map(ask));
        }
    }
}

/// Acts on node sessions that have ended, here or elsewhere, until shutdown.
async fn follow_losses(state: Arc<FrontendState>) {
    let mut generation = 0;
    let pause = || state.shutdown.run_until_cancelled(sleep(LOSS_CHECK_EVERY));
    while pause().await.is_some() {
        end_cut_off(&state);
        let present = state.dist.sessions_generation();
        if std::mem::replace(&mut generation, present) != present {
            // A node may have crashed: the sessions of its clients must be set offline.
            state.inbox.upkeep().request_full_scan();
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

/// Keeps the routes in use current, until shutdown.
async fn keep_routes_current(state: Arc<FrontendState>) {
    let keeping = state.dist.keep_routes_current();
    state.shutdown.run_until_cancelled(keeping).await;
}

/// Takes long leases while renewals are slow, until shutdown.
async fn keep_lease_lengths(state: Arc<FrontendState>) {
    let keeping = state.dist.keep_lease_lengths();
    state.shutdown.run_until_cancelled(keeping).await;
}

/// Tells dist of the nodes whose process seems to have ended, until shutdown.
async fn note_gone_nodes(state: Arc<FrontendState>, mut reports: GoneReports) {
    while let Some(Some(gone)) = state.shutdown.run_until_cancelled(reports.next()).await {
        gone.into_iter().for_each(|node| state.dist.note_gone(node));
    }
}

/// Ends the sessions of crashed nodes in the shards that this node leads, until shutdown.
async fn end_overdue(state: Arc<FrontendState>) {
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

async fn renew_with(
    state: &FrontendState,
    peers: &Peers,
    leader: NodeId,
    renewals: Vec<Renewal>,
    sent: Instant,
) {
    let outcomes = timeout(
        RENEWAL_MAX,
        request_renewals(state, peers, leader, &renewals),
    )
    .await;
    let outcomes = outcomes.ok().flatten().unwrap_or_default();
    let outcomes = outcomes
        .into_iter()
        .chain(std::iter::repeat(RenewalOutcome::NotGranted));
    for (renewal, outcome) in renewals.into_iter().zip(outcomes) {
        if state.dist.note_renewal(renewal, outcome, sent) {
            state.metrics.leases_lapsed.add(1);
        }
    }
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
        | Response::Gap
        | Response::Leftovers(_)
        | Response::LastChange(_)
        | Response::Gone
        | Response::Unavailable => None,
    }
}

/// Opens a session in each shard that has none of this node, until shutdown. No shard waits for another one.
async fn enter_shards(state: Arc<FrontendState>) {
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
