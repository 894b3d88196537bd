//! Ends the sessions and queues of integrations whose credential is gone. They would never expire.
//!
//! The leader of a tenant or partition compares its rows with the configuration: after a credential was deleted, after a start
//! and after a restore. So the work needs no stored state, and survives the loss of a node.

use std::sync::Arc;
use std::time::Duration;

use tessera_limits::TenantStanding;
use tessera_tenancy::{ObjectId, PrincipalId, TenantId};
use tokio::task::yield_now;
use tokio::time::timeout;

use crate::state::FrontendState;

/// Pause before unfinished work is tried again.
const RETRY_PAUSE_MS: u64 = 1_000;
/// How long other tenants wait for one.
const TURN_MAX: Duration = Duration::from_secs(10);

type StepError = Box<dyn std::error::Error + Send + Sync>;

/// Works until shutdown.
pub(crate) async fn run(state: Arc<FrontendState>) {
    state
        .shutdown
        .run_until_cancelled(Box::pin(remove_in_turns(&state)))
        .await;
}

async fn remove_in_turns(state: &FrontendState) {
    loop {
        for partition in state.inbox.until_integrations_due().await {
            let outcome = timeout(TURN_MAX, remove_deleted(state, partition)).await;
            if !matches!(outcome, Ok(Ok(true))) {
                tracing::debug!(tenant = %partition, ?outcome, "deleted integrations are removed later");
                let later_ms = state.environment.now_ms().saturating_add(RETRY_PAUSE_MS);
                state.inbox.recheck_integrations(partition, later_ms);
            }
        }
    }
}

/// `false`: something is left for later.
async fn remove_deleted(state: &FrontendState, partition: TenantId) -> Result<bool, StepError> {
    let (tenant, mut after, mut is_done) = (partition.whole(), None, true);
    while let Some((integration, principal)) = state.inbox.next_integration(partition, after)? {
        if principal.is_none_or(|principal| is_gone(state, tenant, principal))
            && is_deleted(state, tenant, integration).await?
        {
            is_done &= state
                .inbox
                .remove_integration(partition, integration)
                .await?;
        }
        after = Some(integration);
        yield_now().await;
    }
    Ok(is_done)
}

/// Another partition may know the integration's credential, and another node may have it before this one.
async fn is_deleted(
    state: &FrontendState,
    tenant: TenantId,
    integration: ObjectId,
) -> Result<bool, StepError> {
    let principals = state
        .inbox
        .integration(tenant, integration)
        .await?
        .principals;
    state.check_config(tenant).await?;
    let are_gone = principals
        .iter()
        .all(|principal| is_gone(state, tenant, *principal));
    Ok(are_gone && is_active(state, tenant))
}

fn is_gone(state: &FrontendState, tenant: TenantId, principal: PrincipalId) -> bool {
    is_active(state, tenant) && state.publisher_rights.of(tenant).is_deleted(principal)
}

/// A suspended tenant may be in the middle of a restore. It is checked again when it is resumed.
fn is_active(state: &FrontendState, tenant: TenantId) -> bool {
    let limits = state.limits.peek(tenant);
    limits.is_some_and(|limits| limits.status() == TenantStanding::Active)
}
