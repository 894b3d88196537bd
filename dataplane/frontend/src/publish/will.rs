//! Publishes the wills of clients whose connections ended without DISCONNECT (MQTT 5, 3.1.2.5).
//!
//! The inbox stores wills and says when one is due, also after a crash. This task publishes them, tenant by
//! tenant. The inbox forgets a will only after all receivers have it. If the process dies before that, the will
//! is published again with the same number, and receivers that have it skip it (PROTOCOLS.md, Wills).

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tessera_inbox::{DueWill, SessionRef};
use tessera_tenancy::{TenantId, TenantStatus};

use crate::clock::expiry_of;
use crate::publish::route::{DeliveryError, Publication, Routed, route};
use crate::publish::targets::{Origin, Targets};
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::retained_in_flight::RetainedPublish;

/// Wills of one tenant that are published before the next tenant's turn.
const WILLS_PER_TURN: usize = 32;
/// Pause before a will that was not stored is published again.
const RETRY_PAUSE_MS: u64 = 1_000;
/// The longest time between two checks for due wills.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// Publishes due wills until the front end shuts down.
pub(crate) async fn publish_due(state: Arc<FrontendState>) {
    loop {
        let wait = state.inbox.next_will_due().map_or(WAIT_MAX, |due_ms| {
            Duration::from_millis(due_ms.saturating_sub(state.environment.now_ms())).min(WAIT_MAX)
        });
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            () = tokio::time::sleep(wait) => {}
            () = state.inbox.next_will_due_changed() => continue,
        }
        let mut tenants = VecDeque::from(
            state
                .inbox
                .take_tenants_with_wills(state.environment.now_ms()),
        );
        while let Some(tenant) = tenants.pop_front() {
            if state.shutdown.is_cancelled() {
                return;
            }
            match turn(&state, tenant).await {
                TurnOutcome::More => tenants.push_back(tenant),
                TurnOutcome::Done => {}
            }
        }
    }
}

/// Whether a tenant may have more due wills.
enum TurnOutcome {
    More,
    Done,
}

async fn turn(state: &Arc<FrontendState>, tenant: TenantId) -> TurnOutcome {
    let now_ms = state.environment.now_ms();
    let wills = state.inbox.due_wills(tenant, now_ms, WILLS_PER_TURN).await;
    let wills = match wills {
        Ok(wills) => wills,
        Err(error) => {
            tracing::warn!(%tenant, %error, "wills not read");
            check_again(state, tenant, now_ms.saturating_add(RETRY_PAUSE_MS));
            return TurnOutcome::Done;
        }
    };
    let is_full = wills.len() >= WILLS_PER_TURN;
    let published: FuturesUnordered<_> =
        wills.into_iter().map(|will| publish(state, will)).collect();
    let failed = published.filter(|outcome| std::future::ready(outcome.is_err()));
    let failed = failed.count().await;
    if is_full && failed == 0 {
        return TurnOutcome::More;
    }
    let earliest_ms = if failed > 0 {
        now_ms.saturating_add(RETRY_PAUSE_MS)
    } else {
        0
    };
    check_again(state, tenant, earliest_ms);
    TurnOutcome::Done
}

fn check_again(state: &FrontendState, tenant: TenantId, earliest_ms: u64) {
    if let Err(error) = state.inbox.note_next_will(tenant, earliest_ms) {
        tracing::warn!(%tenant, %error, "due wills are published after the next start");
    }
}

/// Publishes one will, then has the inbox forget it. An error: it must be published again.
async fn publish(state: &Arc<FrontendState>, will: DueWill) -> Result<(), ()> {
    let tenant = will.tenant;
    if is_allowed(state, &will)
        && let Err(error) = deliver(state, &will).await
    {
        tracing::warn!(%tenant, %error, "will not stored yet");
        return Err(());
    }
    state.inbox.forget_will(&will).await.map_err(|error| {
        tracing::warn!(%tenant, %error, "a published will could not be removed yet");
    })
}

/// Whether the tenant is active and the credential may publish the will now.
fn is_allowed(state: &FrontendState, will: &DueWill) -> bool {
    let serves = state
        .config
        .tenant(will.tenant)
        .is_some_and(|tenant| tenant.status == TenantStatus::Active);
    let topic = &will.message.topic;
    // An older version may have stored such a topic.
    let is_fit = !will.message.has_disallowed_characters();
    serves
        && is_fit
        && state
            .publisher_rights
            .may_publish_will(will.tenant, will.writer, &will.client, topic)
}

async fn deliver(state: &Arc<FrontendState>, will: &DueWill) -> Result<(), DeliveryError> {
    let unavailable = |error: &dyn std::fmt::Display| DeliveryError::Store(error.to_string());
    // The tenant was deleted: its wills have no receivers.
    let Some(limits) = state.limits.tenant(will.tenant) else {
        return Ok(());
    };
    let tenant = state
        .tenant(will.tenant, limits)
        .await
        .map_err(|error| unavailable(&error))?;
    let routed = publish_to_receivers(state, &tenant, will);
    state.tenants.release(tenant);
    let mut outcome = Ok(());
    for pending in routed.store_futures {
        // Waits for all of them, also if one fails.
        outcome = pending.await.and(outcome);
    }
    match outcome {
        // The tenant has too many retained messages. Nobody can be told, so the will is dropped.
        Err(DeliveryError::RetainedFull(_)) => Ok(()),
        other => other,
    }
}

/// Publishes the wills of a client's earlier connections before its new messages. Each is published again when it
/// is due, and forgotten then. Receivers take it only once.
pub(crate) fn publish_earlier(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    session: &SessionRef,
) {
    let wills = match state.inbox.earlier_wills(session) {
        Ok(wills) => wills,
        Err(error) => {
            tracing::warn!(tenant = %tenant.id, %error, "wills not read: they may be published late");
            return;
        }
    };
    for will in wills.iter().filter(|will| is_allowed(state, will)) {
        let routed = publish_to_receivers(state, tenant, will);
        state.detach(async move {
            for pending in routed.store_futures {
                if let Err(error) = pending.await {
                    tracing::debug!(%error, "will not stored yet");
                }
            }
        });
    }
}

/// Hands the will to its receivers. Stores get it in the order of the calls.
fn publish_to_receivers(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    will: &DueWill,
) -> Routed {
    let origin = Origin {
        client: &will.client,
        principal: will.writer,
    };
    let retained = RetainedPublish::begin(&tenant.retained_in_flight, &will.message);
    let targets = Targets::resolve(tenant, &will.message.topic, origin);
    let publication = Publication {
        message: will.message.clone(),
        expires_at: expiry_of(&will.message, state.clock.now()),
        writer: will.writer,
        origin: Some(will.origin()),
        refusable: false,
    };
    route(state, tenant, &publication, &targets, retained)
}
