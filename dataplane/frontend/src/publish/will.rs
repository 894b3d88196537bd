//! Publishes the wills of clients whose connections ended without DISCONNECT (MQTT 5, 3.1.2.5).
//!
//! The inbox stores wills and says when one is due, also after a crash. This task publishes them, for several
//! tenants at a time. The inbox forgets a will only after all receivers have it. If the process dies before that, the will
//! is published again with the same number, and receivers that have it skip it (protocols/messages.md, Wills).

mod rush;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tessera_config::MessageWriter;
use tessera_inbox::{DueWill, SessionError, SessionRef};
use tessera_mqtt::Qos;
use tessera_shard::ReadError;
use tessera_tenancy::{CredentialId, TenantId, TenantStatus};

use self::rush::{Rush, Rushes};
use crate::clock::expiry_of;
use crate::publish::room::holds_up_own_messages;
use crate::publish::route::{
    DeliveryError, Publication, RECEIVERS_PER_TURN, Refused, Routed, Transient, locate, route,
    until_located,
};
use crate::publish::targets::{InboxTarget, Origin, Targets};
use crate::state::FrontendState;
use crate::state::config_lag::ConfigLag;
use crate::state::stamps::PublisherNames;
use crate::tenant::Tenant;
use crate::tenant::allowance::Total;
use crate::tenant::publisher_rights::RightsUnreadable;
use crate::tenant::retained_in_flight::RetainedPublish;

/// Wills of one tenant that are published before the next tenant's turn.
const WILLS_PER_TURN: usize = 32;
/// Tenants whose turns run at the same time. A turn can wait for seconds, if a store or another node does not answer.
const TENANTS_AT_ONCE: usize = 16;
/// Pause before a will that was not stored is published again.
const RETRY_PAUSE_MS: u64 = 1_000;
/// The same for a will that waits for its credential during a suspension, which may last for years.
const SUSPENDED_PAUSE_MS: u64 = 300_000;
/// The same for a will whose tenant the configuration lacks.
const UNKNOWN_TENANT_PAUSE_MS: u64 = 10_000;
/// The longest time between two checks for due wills. The time of the stores steps forward when its clock is set.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// Why a will has to be published again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WillError {
    #[error("wills not read: {0}")]
    Read(#[from] ReadError),
    #[error("a will was not claimed: {0}")]
    Claim(SessionError),
    #[error("a will was not published: {0}")]
    Rights(#[from] RightsUnreadable),
    #[error("a will waits, because its denial may be outdated: {0}")]
    Config(#[from] ConfigLag),
    #[error("a will waits, because its credential may still be moving to the spread tenant")]
    CredentialMoving,
    #[error("a will waits, because the configuration lacks its tenant")]
    UnknownTenant,
    #[error("a will has not reached all receivers: {0}")]
    Deliver(#[from] DeliveryError),
    #[error("a will was not removed: {0}")]
    Forget(#[from] SessionError),
}

/// Publishes due wills until the front end shuts down.
pub(crate) async fn publish_due(state: Arc<FrontendState>) {
    let (mut waiting, mut turns) = (VecDeque::new(), FuturesUnordered::new());
    // The tenants that wait or have their turn. At the end of its last turn, a tenant looks for further wills itself.
    let mut taken = BTreeSet::new();
    let mut rushes = Rushes::default();
    loop {
        let now_ms = state.environment.now_ms();
        rushes.sweep(now_ms);
        let due = state.inbox.wills().take_tenants(now_ms);
        waiting.extend(due.into_iter().filter(|tenant| taken.insert(*tenant)));
        while turns.len() < TENANTS_AT_ONCE
            && let Some(tenant) = waiting.pop_front()
        {
            let (state, mut rush) = (&state, rushes.take(&state, tenant, now_ms));
            turns.push(async move { (tenant, turn(state, tenant, rush.as_mut()).await, rush) });
        }
        let wait = state.inbox.wills().next_due().map_or(WAIT_MAX, |due_ms| {
            Duration::from_millis(due_ms.saturating_sub(now_ms)).min(WAIT_MAX)
        });
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            Some((tenant, outcome, rush)) = turns.next() => {
                rushes.keep(tenant, rush);
                match outcome {
                    TurnOutcome::More => waiting.push_back(tenant),
                    TurnOutcome::Done => { taken.remove(&tenant); }
                }
            }
            () = tokio::time::sleep(wait) => {}
            () = state.inbox.wills().next_due_changed() => {}
        }
    }
}

/// Whether a tenant may have more due wills.
enum TurnOutcome {
    More,
    Done,
}

async fn turn(
    state: &Arc<FrontendState>,
    tenant: TenantId,
    mut rush: Option<&mut Rush>,
) -> TurnOutcome {
    let now_ms = state.environment.now_ms();
    let wills = state.inbox.wills();
    let from = rush.as_deref().map(Rush::position).unwrap_or_default();
    let wills = wills.due_from(tenant, &from, now_ms, WILLS_PER_TURN).await;
    let mut wills = match wills {
        Ok(wills) => wills,
        Err(error) => {
            tracing::warn!(%tenant, %error, "wills not read");
            check_again(state, tenant, now_ms.saturating_add(RETRY_PAUSE_MS));
            return TurnOutcome::Done;
        }
    };
    let is_full = wills.len() >= WILLS_PER_TURN;
    let next = wills.last().filter(|_| is_full).map(DueWill::next_position);
    if let Some(rush) = &mut rush {
        wills.retain(|will| !rush.postpones(will, now_ms));
    }
    let published: FuturesUnordered<_> =
        wills.into_iter().map(|will| publish(state, will)).collect();
    let errors = published.filter_map(|outcome| std::future::ready(outcome.err()));
    let errors: Vec<_> = errors.collect().await;
    if let Some(rush) = rush.as_mut().filter(|_| errors.is_empty()) {
        rush.note_searched(next, now_ms);
    }
    if is_full && errors.is_empty() {
        // A turn that only postpones has waited for nothing.
        tokio::task::yield_now().await;
        return TurnOutcome::More;
    }
    for error in &errors {
        if !matches!(
            error,
            WillError::CredentialMoving
                | WillError::UnknownTenant
                | WillError::Deliver(DeliveryError::Refused(Refused::QueueFull(..)))
        ) {
            tracing::warn!(%tenant, %error, "a will is published again");
        }
    }
    // No wait may follow, or a resumption could go unnoticed.
    let pause_ms = errors
        .iter()
        .map(|error| pause_ms_after(state, tenant, error))
        .chain(
            rush.filter(|rush| rush.has_postponed())
                .map(|_| RETRY_PAUSE_MS),
        )
        .min();
    check_again(
        state,
        tenant,
        pause_ms.map_or(0, |pause_ms| now_ms.saturating_add(pause_ms)),
    );
    TurnOutcome::Done
}

fn pause_ms_after(state: &FrontendState, tenant: TenantId, error: &WillError) -> u64 {
    let Ok(Some(record)) = state.config.try_tenant(tenant.whole()) else {
        return UNKNOWN_TENANT_PAUSE_MS;
    };
    let stays_suspended = record.status == TenantStatus::Suspended && !record.is_converting;
    match stays_suspended && matches!(error, WillError::CredentialMoving) {
        true => SUSPENDED_PAUSE_MS,
        false => RETRY_PAUSE_MS,
    }
}

/// Ends the pause of wills that wait for their credentials.
pub(crate) fn note_status_changed(state: &FrontendState, tenant: TenantId) {
    if tenant.is_spread() {
        for partition in tenant.partitions().filter(|id| state.inbox.has(*id)) {
            check_again(state, partition, 0);
        }
    }
}

fn check_again(state: &FrontendState, tenant: TenantId, earliest_ms: u64) {
    if let Err(error) = state.inbox.wills().note_next(tenant, earliest_ms) {
        tracing::debug!(%tenant, %error, "due wills are left to the next leader of the range");
    }
}

/// Publishes the wills of a client's earlier connections, the oldest first. When this succeeds, all receivers have them,
/// and the inbox has forgotten them. The node that publishes due wills may do the same meanwhile.
pub(crate) async fn publish_earlier(
    state: &Arc<FrontendState>,
    session: &SessionRef,
) -> Result<(), WillError> {
    for will in state.inbox.wills().earlier(session).await? {
        // The attach cancels such a will only before it is due, but a rush may have postponed it.
        if will.is_in_grace {
            state.inbox.wills().cancel(&will).await?;
        }
        publish(state, will).await?;
    }
    Ok(())
}

/// Publishes one will, then has the inbox forget it. It does nothing if the client has cancelled the will since it was read.
async fn publish(state: &Arc<FrontendState>, will: DueWill) -> Result<(), WillError> {
    // A restored database may lack the tenant, and a conversion loads wills before nodes know its new id. A deletion erases them.
    if matches!(state.config.try_tenant(will.tenant), Ok(None)) {
        return Err(WillError::UnknownTenant);
    }
    if !is_allowed(state, &will)? {
        if may_credential_be_moving(state, &will) {
            return Err(WillError::CredentialMoving);
        }
        // It does not wait for a missing change, because other tenants wait for this turn.
        state.check_config(will.tenant).await?;
    }
    if !state
        .inbox
        .wills()
        .claim(&will)
        .await
        .map_err(WillError::Claim)?
    {
        return Ok(());
    }
    if is_allowed(state, &will)? {
        deliver(state, &will).await?;
    }
    Ok(state.inbox.wills().forget(&will).await?)
}

/// Whether the credential may publish the will now. A suspension does not hold it back, or a retained
/// `online` would stay.
fn is_allowed(state: &FrontendState, will: &DueWill) -> Result<bool, RightsUnreadable> {
    let topic = &will.message.topic;
    // An older version may have stored such a topic.
    let is_fit = !will.message.has_disallowed_characters();
    let mut rights = state.publisher_rights.of(will.tenant);
    Ok(is_fit && rights.may_publish_will(will.writer, &will.client, topic)?)
}

/// A conversion loads wills first, and then moves the credentials while the tenant is suspended.
/// Nodes are not told of the conversion of a tenant that was suspended before, so any suspension counts.
fn may_credential_be_moving(state: &FrontendState, will: &DueWill) -> bool {
    let (config, tenant) = (&state.config, will.tenant);
    let credential = CredentialId::from_bytes(*will.writer.as_bytes());
    tenant.is_spread()
        && config.tenant(tenant).map(|record| record.status) != Some(TenantStatus::Active)
        && matches!(
            config.message_writer(tenant, credential),
            None | Some(MessageWriter::Deleted(None))
        )
}

async fn deliver(state: &Arc<FrontendState>, will: &DueWill) -> Result<(), DeliveryError> {
    let unavailable = |error: &dyn std::fmt::Display| DeliveryError::store(&error);
    // The tenant is just being deleted, or cannot be read. The next attempt finds out which.
    let limits = state.limits.tenant(will.tenant);
    let limits = limits.ok_or_else(|| unavailable(&"the limits of the tenant are not known"))?;
    Box::pin(renew_outdated_figures(state, will)).await;
    let tenant = state
        .tenant(will.tenant, limits)
        .await
        .map_err(|error| unavailable(&error))?;
    let routed = publish_to_receivers(state, &tenant, will).await;
    state.tenants.release(tenant);
    let routed = routed?;
    let mut outcome = Ok(());
    for pending in routed.store_futures {
        // Waits for all of them, also if one fails.
        match pending.await {
            // Another attempt would not help and nobody can be told, so this copy is dropped.
            Ok(())
            | Err(DeliveryError::Refused(Refused::RetainedFull(_) | Refused::Unstorable(_))) => {}
            Err(error) => outcome = outcome.and(Err(error)),
        }
    }
    outcome
}

/// The limits of a spread tenant follow from the figures of its partitions.
async fn renew_outdated_figures(state: &FrontendState, will: &DueWill) {
    if will.message.qos > Qos::AtMostOnce {
        state.inbox.renew_outdated_figures(will.tenant).await;
    }
    if will.message.retain {
        state.retain.renew_outdated_figures(will.tenant).await;
    }
}

/// Receivers are searched again after a wait for their locations, because they may have changed meanwhile.
async fn publish_to_receivers(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    will: &DueWill,
) -> Result<Routed, Transient> {
    let totals = Total::of_message(will.message.retain, will.message.qos > Qos::AtMostOnce);
    loop {
        tenant.allowances.until_renewed(totals).await;
        match publish_if_located(state, tenant, will).await? {
            Some(routed) => return Ok(routed),
            None => Box::pin(until_located(tenant)).await?,
        }
    }
}

/// Hands the will to all its receivers at once, because a second attempt must not find it half delivered. If they are many, that
/// happens on a thread that serves no sockets. `None`: none has got it, because some are not located yet.
async fn publish_if_located(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    will: &DueWill,
) -> Result<Option<Routed>, Transient> {
    let topic = &will.message.topic;
    let origin = Origin {
        client: &will.client,
        principal: will.writer,
        username: None,
    };
    let retained = RetainedPublish::begin(&tenant.retained_in_flight, &will.message);
    if let Some(targets) = Targets::resolve(tenant, topic, origin, RECEIVERS_PER_TURN) {
        return Ok(route_will(state, tenant, will, targets, retained));
    }
    let owned = (Arc::clone(state), Arc::clone(tenant), will.clone());
    let route = move |targets| {
        let (state, tenant, will) = &owned;
        route_will(state, tenant, will, targets, retained)
    };
    let searched = Box::pin(Targets::search(tenant, topic, origin, route)).await;
    searched.ok_or(Transient::ShuttingDown)
}

/// A will is stored without its user name, so only a credential can tell that.
fn names_of(state: &FrontendState, tenant: &Tenant, will: &DueWill) -> PublisherNames {
    let credential = CredentialId::from_bytes(*will.writer.as_bytes());
    match state.config.message_writer(tenant.id, credential) {
        Some(MessageWriter::Present(record)) => {
            PublisherNames::new(Some(&record.username), &will.client)
        }
        Some(MessageWriter::Deleted(_)) | None => PublisherNames::new(None, &will.client),
    }
}

fn route_will(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    will: &DueWill,
    mut targets: Targets,
    retained: Option<RetainedPublish>,
) -> Option<Routed> {
    if !locate(tenant, will.message.qos, &targets, 0..targets.len()) {
        return None;
    }
    if will.message.qos > Qos::AtMostOnce && holds_up_own_messages(state, tenant, &targets) {
        return Some(Routed::without_room(tenant));
    }
    // No queue remembers which member got a copy of QoS 0. So each attempt must choose the same member.
    let gets_qos0 =
        |member: &InboxTarget| member.terms.qos.min(will.message.qos) == Qos::AtMostOnce;
    for group in &mut targets.groups {
        if group.stored.iter().any(gets_qos0) {
            group.spread_by_publisher(&will.client);
        }
    }
    if let Some(names) = &mut targets.stamped_as {
        **names = names_of(state, tenant, will);
    }
    let publication = Publication {
        message: will.message.clone(),
        expires_at: expiry_of(&will.message, state.clock.now()),
        writer: will.writer,
        origin: Some(will.origin()),
        refusable: false,
    };
    Some(route(state, tenant, &publication, &targets, retained))
}
