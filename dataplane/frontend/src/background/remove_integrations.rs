//! Ends the sessions and queues of integrations that were deleted. They would never expire.
//!
//! The leader of a tenant or partition compares its rows with the configuration: after a credential was deleted, after a start
//! and after a restore. So the work needs no stored state, and survives the loss of a node.
//!
//! Only the record of a deletion counts. A restored database may lack an integration, and a newer one may bring it back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tessera_config::MessageWriter;
use tessera_limits::TenantStanding;
use tessera_tenancy::integration::consumer_client_id;
use tessera_tenancy::{CredentialId, ObjectId, PrincipalId, TenantId};
use tokio::task::yield_now;
use tokio::time::timeout;

use crate::state::FrontendState;

/// Pause before unfinished work is tried again.
const RETRY_PAUSE_MS: u64 = 1_000;
/// How long other tenants wait for one.
const TURN_MAX: Duration = Duration::from_secs(10);
/// Unknown integrations that are logged, each once.
const LOGGED_MAX: usize = 1_024;

type StepError = Box<dyn std::error::Error + Send + Sync>;

/// What the configuration says of an integration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// It was deleted.
    Deleted,
    /// Nothing.
    Unknown,
    /// It exists, or that cannot be told now.
    Kept,
}

/// Works until shutdown.
pub(crate) async fn run(state: Arc<FrontendState>) {
    state
        .shutdown
        .run_until_cancelled(Box::pin(remove_in_turns(&state)))
        .await;
}

async fn remove_in_turns(state: &FrontendState) {
    let mut logged = BTreeSet::new();
    loop {
        for partition in state.inbox.integrations().until_due().await {
            let outcome = timeout(TURN_MAX, remove_deleted(state, partition, &mut logged)).await;
            if !matches!(outcome, Ok(Ok(true))) {
                tracing::debug!(tenant = %partition, ?outcome, "deleted integrations are removed later");
                let later_ms = state.environment.now_ms().saturating_add(RETRY_PAUSE_MS);
                state.inbox.integrations().recheck(partition, later_ms);
            }
        }
    }
}

/// `false`: something is left for later.
async fn remove_deleted(
    state: &FrontendState,
    partition: TenantId,
    logged: &mut BTreeSet<ObjectId>,
) -> Result<bool, StepError> {
    let (tenant, mut after, mut is_done) = (partition.whole(), None, true);
    while let Some((integration, principal)) =
        state.inbox.integrations().next_after(partition, after)?
    {
        let is_settled =
            principal.is_some_and(|principal| match standing_here(state, tenant, principal) {
                Standing::Deleted => false,
                Standing::Unknown => logged.contains(&integration) || logged.len() >= LOGGED_MAX,
                Standing::Kept => true,
            });
        if !is_settled {
            match standing(state, tenant, integration).await? {
                Standing::Deleted => {
                    is_done &= state
                        .inbox
                        .integrations()
                        .remove(partition, integration)
                        .await?;
                }
                Standing::Unknown => log_once(logged, tenant, integration),
                Standing::Kept => {}
            }
        }
        after = Some(integration);
        yield_now().await;
    }
    Ok(is_done)
}

/// Another partition may know the integration's credential, and another node may have it before this one. If no partition
/// knows it, the removal has begun.
pub(crate) async fn standing(
    state: &FrontendState,
    tenant: TenantId,
    integration: ObjectId,
) -> Result<Standing, StepError> {
    let integrations = state.inbox.integrations();
    let principals = integrations.get(tenant, integration).await?.principals;
    state.check_config(tenant).await?;
    let each = principals.iter();
    let safest = each.map(|principal| standing_here(state, tenant, *principal));
    Ok(match is_active(state, tenant) {
        true => safest.max().unwrap_or(Standing::Deleted),
        false => Standing::Kept,
    })
}

fn standing_here(state: &FrontendState, tenant: TenantId, principal: PrincipalId) -> Standing {
    let credential = CredentialId::from_bytes(*principal.as_bytes());
    let writer = state.config.message_writer(tenant, credential);
    match writer.filter(|_| is_active(state, tenant)) {
        Some(MessageWriter::Deleted(Some(_))) => Standing::Deleted,
        Some(MessageWriter::Deleted(None)) => Standing::Unknown,
        Some(MessageWriter::Present(_)) | None => Standing::Kept,
    }
}

/// A suspended tenant may be in the middle of a restore. It is checked again when it is resumed.
fn is_active(state: &FrontendState, tenant: TenantId) -> bool {
    let limits = state.limits.peek(tenant);
    limits.is_some_and(|limits| limits.status() == TenantStanding::Active)
}

fn log_once(logged: &mut BTreeSet<ObjectId>, tenant: TenantId, integration: ObjectId) {
    if logged.len() < LOGGED_MAX && logged.insert(integration) {
        tracing::warn!(
            %tenant,
            %integration,
            "the database lacks an integration, whose backlog stays. If it will not return, remove that with \
             `tessera client delete {tenant} '{}'`",
            consumer_client_id(integration, 0)
        );
    }
}
