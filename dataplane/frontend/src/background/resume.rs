//! Takes up what a restart may have interrupted: purges, pauses of expiry for suspended tenants, and the list of tenants
//! that are being restored.
//!
//! None is urgent. A purged message is never delivered, and the configuration is asked again before a session expires.

use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::{TenantId, TenantStatus};
use tokio::task::yield_now;
use tokio::time::sleep;

use crate::state::FrontendState;
use crate::state::sweep::Sweep;

/// Pause between two pages of tenants.
const PAUSE: Duration = Duration::from_secs(10);

/// Goes once through the tenants that store something here.
pub(crate) async fn run(state: Arc<FrontendState>) {
    let mut sweep = Sweep::default();
    loop {
        match sweep.next_storing(&state) {
            Ok(tenants) => {
                for tenant in tenants {
                    resume(&state, tenant);
                    yield_now().await;
                }
                if sweep.is_at_start() {
                    return;
                }
            }
            Err(error) => tracing::debug!(%error, "interrupted work is taken up later"),
        }
        if state
            .shutdown
            .run_until_cancelled(sleep(PAUSE))
            .await
            .is_none()
        {
            return;
        }
    }
}

fn resume(state: &FrontendState, tenant: TenantId) {
    state.due_purges.add(tenant);
    let record = || state.config.tenant(tenant);
    if record().is_some_and(|record| record.is_converting) {
        state.interruptions.begin(tenant);
        // It may have ended just before that.
        if record().is_none_or(|record| !record.is_converting) {
            state.interruptions.end(tenant, state.environment.now_ms());
        }
    }
    if record().is_some_and(|record| record.status == TenantStatus::Suspended) {
        state.note_lock_out_changed(tenant);
    }
}
