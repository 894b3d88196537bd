//! Renews this front end's node session with the leaders of the shards. If they have ended it, all connections are
//! closed and a new session is opened (PROTOCOLS.md, Node sessions).

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_dist::{NodeSession, RENEW_EVERY, Renewal};
use tessera_tenancy::NodeId;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};

use crate::outbox::EndReason;
use crate::peers::{Peers, Request, Response};
use crate::shared::Shared;

/// How long one round of renewals may take: a leader that does not answer must not delay the others.
const ROUND_MAX: Duration = Duration::from_millis(700);
/// Pause between two checks whether all connections of an ended session are closed.
const CLOSE_PAUSE: Duration = Duration::from_millis(20);

/// Renews this front end's session until shutdown. Opens a new one when it was ended.
pub(crate) async fn renew(shared: Arc<Shared>, peers: Peers) {
    let mut generation = 0;
    loop {
        tokio::select! {
            biased;
            () = shared.shutdown.cancelled() => return,
            () = shared.dist.renewal_due() => {}
        }
        let has_ended = tokio::select! {
            biased;
            has_ended = renew_once(&shared, &peers) => has_ended,
            // The leader before may have died, and answers nothing.
            () = shared.dist.has_new_leader() => continue,
        };
        if has_ended {
            tokio::select! {
                biased;
                () = shared.shutdown.cancelled() => return,
                () = open_new_session(&shared) => {}
            }
        }
        if !shared.dist.holds_all_leases() {
            end_cut_off(&shared);
        }
        let present = shared.dist.sessions_generation();
        if std::mem::replace(&mut generation, present) != present {
            // A node may have crashed: the sessions of its clients must be set offline.
            shared.inbox.request_full_scan();
        }
    }
}

/// Disconnects devices that this node cannot serve any more, so that they connect to another one.
fn end_cut_off(shared: &Shared) {
    for tenant in shared.tenants.ids() {
        if shared.dist.is_cut_off(tenant) {
            shared.registry.end_tenant(tenant, EndReason::LeaseLost);
        }
    }
}

/// Ends the sessions of crashed nodes in the shards that this node leads, until shutdown.
pub(crate) async fn end_overdue(shared: Arc<Shared>) {
    let mut ticks = interval(RENEW_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            () = shared.shutdown.cancelled() => return,
            _ = ticks.tick() => {}
        }
        tokio::select! {
            biased;
            () = shared.shutdown.cancelled() => return,
            ended = shared.dist.end_overdue() => if let Err(error) = ended {
                tracing::warn!(%error, "a node session is not ended yet");
            },
        }
    }
}

/// Asks every leader once. `true`: the session has ended.
async fn renew_once(shared: &Arc<Shared>, peers: &Peers) -> bool {
    let session = shared.dist.node_session();
    let sent = Instant::now();
    let leaders = shared.dist.begin_renewals();
    let asked = leaders.into_iter().map(async |leader| {
        let renewal = timeout(ROUND_MAX, ask(shared, peers, leader, session)).await;
        let renewal = renewal.ok().flatten().unwrap_or_default();
        shared.dist.note_renewal(&renewal, sent);
        renewal.has_ended
    });
    join_all(asked).await.contains(&true)
}

async fn ask(
    shared: &Shared,
    peers: &Peers,
    leader: NodeId,
    session: NodeSession,
) -> Option<Renewal> {
    if leader == session.node {
        return Some(shared.dist.grant_renewal(session).await);
    }
    let request = Request::Renew {
        node: session.node.0,
        number: session.number,
    };
    match peers.call(leader, &request).await? {
        Response::Renewed(renewed) => Some(renewed.into()),
        Response::Done | Response::Delivered(_) | Response::Gone | Response::Unavailable => None,
    }
}

/// Closes all connections of the ended session, then opens a new one.
async fn open_new_session(shared: &Arc<Shared>) {
    tracing::warn!("the node session has ended: all connections are closed");
    shared.dist.note_lost();
    shared.registry.end_all(EndReason::LeaseLost);
    while !shared.tenants.is_empty() {
        shared.registry.end_all(EndReason::LeaseLost);
        sleep(CLOSE_PAUSE).await;
    }
    while let Err(error) = shared.dist.enter().await {
        tracing::warn!(%error, "the new node session is not open yet");
        sleep(RENEW_EVERY).await;
    }
}
