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
use crate::publish::route::{DurableError, Publication, Routed, route};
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
pub(crate) async fn publish_due(shared: Arc<FrontendState>) {
    loop {
        let wait = shared.inbox.next_will_due().map_or(WAIT_MAX, |due_ms| {
            Duration::from_millis(due_ms.saturating_sub(shared.environment.now_ms())).min(WAIT_MAX)
        });
        tokio::select! {
            biased;
            () = shared.shutdown.cancelled() => return,
            () = tokio::time::sleep(wait) => {}
            () = shared.inbox.next_will_due_changed() => continue,
        }
        let mut tenants = VecDeque::from(
            shared
                .inbox
                .take_tenants_with_wills(shared.environment.now_ms()),
        );
        while let Some(tenant) = tenants.pop_front() {
            if shared.shutdown.is_cancelled() {
                return;
            }
            match turn(&shared, tenant).await {
                Turn::More => tenants.push_back(tenant),
                Turn::Done => {}
            }
        }
    }
}

/// Whether a tenant may have more due wills.
enum Turn {
    More,
    Done,
}

async fn turn(shared: &Arc<FrontendState>, tenant: TenantId) -> Turn {
    let now_ms = shared.environment.now_ms();
    let wills = shared.inbox.due_wills(tenant, now_ms, WILLS_PER_TURN).await;
    let wills = match wills {
        Ok(wills) => wills,
        Err(error) => {
            tracing::warn!(%tenant, %error, "wills not read");
            check_again(shared, tenant, now_ms.saturating_add(RETRY_PAUSE_MS));
            return Turn::Done;
        }
    };
    let is_full = wills.len() >= WILLS_PER_TURN;
    let published: FuturesUnordered<_> = wills
        .into_iter()
        .map(|will| publish(shared, will))
        .collect();
    let failed = published.filter(|outcome| std::future::ready(outcome.is_err()));
    let failed = failed.count().await;
    if is_full && failed == 0 {
        return Turn::More;
    }
    let earliest_ms = if failed > 0 {
        now_ms.saturating_add(RETRY_PAUSE_MS)
    } else {
        0
    };
    check_again(shared, tenant, earliest_ms);
    Turn::Done
}

fn check_again(shared: &FrontendState, tenant: TenantId, earliest_ms: u64) {
    if let Err(error) = shared.inbox.note_next_will(tenant, earliest_ms) {
        tracing::warn!(%tenant, %error, "due wills are published after the next start");
    }
}

/// Publishes one will, then has the inbox forget it. An error: it must be published again.
async fn publish(shared: &Arc<FrontendState>, will: DueWill) -> Result<(), ()> {
    let tenant = will.tenant;
    if is_allowed(shared, &will)
        && let Err(error) = deliver(shared, &will).await
    {
        tracing::warn!(%tenant, %error, "will not stored yet");
        return Err(());
    }
    shared.inbox.forget_will(&will).await.map_err(|error| {
        tracing::warn!(%tenant, %error, "a published will could not be removed yet");
    })
}

/// Whether the tenant is active and the credential may publish the will now.
fn is_allowed(shared: &FrontendState, will: &DueWill) -> bool {
    let serves = shared
        .config
        .tenant(will.tenant)
        .is_some_and(|tenant| tenant.status == TenantStatus::Active);
    let topic = &will.message.topic;
    // An older version may have stored such a topic.
    let is_fit = !will.message.has_disallowed_characters();
    serves
        && is_fit
        && shared
            .writers
            .may_publish_will(will.tenant, will.writer, &will.client, topic)
}

async fn deliver(shared: &Arc<FrontendState>, will: &DueWill) -> Result<(), DurableError> {
    let unavailable = |error: &dyn std::fmt::Display| DurableError::Store(error.to_string());
    // The tenant was deleted: its wills have no receivers.
    let Some(limits) = shared.limits.tenant(will.tenant) else {
        return Ok(());
    };
    let tenant = shared
        .tenant(will.tenant, limits)
        .await
        .map_err(|error| unavailable(&error))?;
    let routed = publish_to_receivers(shared, &tenant, will);
    shared.tenants.release(tenant);
    let mut outcome = Ok(());
    for pending in routed.durable {
        // Waits for all of them, also if one fails.
        outcome = pending.await.and(outcome);
    }
    match outcome {
        // The tenant has too many retained messages. Nobody can be told, so the will is dropped.
        Err(DurableError::RetainedFull(_)) => Ok(()),
        other => other,
    }
}

/// Publishes the wills of a client's earlier connections before its new messages. Each is published again when it
/// is due, and forgotten then. Receivers take it only once.
pub(crate) fn publish_earlier(
    shared: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    session: &SessionRef,
) {
    let wills = match shared.inbox.earlier_wills(session) {
        Ok(wills) => wills,
        Err(error) => {
            tracing::warn!(tenant = %tenant.id, %error, "wills not read: they may be published late");
            return;
        }
    };
    for will in wills.iter().filter(|will| is_allowed(shared, will)) {
        let routed = publish_to_receivers(shared, tenant, will);
        shared.detach(async move {
            for pending in routed.durable {
                if let Err(error) = pending.await {
                    tracing::debug!(%error, "will not stored yet");
                }
            }
        });
    }
}

/// Hands the will to its receivers. Stores get it in the order of the calls.
fn publish_to_receivers(
    shared: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    will: &DueWill,
) -> Routed {
    let origin = Origin {
        client: &will.client,
        principal: will.writer,
    };
    let retained = RetainedPublish::begin(&tenant.retaining, &will.message);
    let targets = Targets::resolve(tenant, &will.message.topic, origin);
    let publication = Publication {
        message: will.message.clone(),
        expires_at: expiry_of(&will.message, shared.clock.now()),
        writer: will.writer,
        origin: Some(will.origin()),
        refusable: false,
    };
    route(shared, tenant, &publication, &targets, retained)
}
