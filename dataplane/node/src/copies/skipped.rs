//! Tells the control plane of deletions that a copy from a peer has skipped. Each waits for a report of this node.
//!
//! An absence erases nothing. The control plane knows which tenants were deleted, and records that again.

use std::sync::atomic::{AtomicBool, Ordering};

use tessera_config::{Config, ConfigChange, Listener};
use tessera_tenancy::{Report, TenantId, UnknownTenant};
use tokio::sync::mpsc;
use tracing::{debug, warn};

use crate::control_plane::Reporter;

/// Tenants that wait for their report.
const WAITING_MAX: usize = 65_536;

/// Collects the tenants that a copy lacks.
#[derive(Debug)]
pub(super) struct SkippedDeletions {
    is_collecting: AtomicBool,
    waiting: mpsc::Sender<TenantId>,
}

impl SkippedDeletions {
    /// The future sends the reports, until it is dropped.
    pub(super) fn new(config: Config, reporter: Reporter) -> (Self, impl Future<Output = ()>) {
        let (waiting, mut collected) = mpsc::channel(WAITING_MAX);
        let reporting = async move {
            let mut ids = Vec::new();
            while collected
                .recv_many(&mut ids, Report::UNKNOWN_TENANTS_MAX)
                .await
                > 0
            {
                let tenants = ids.drain(..).map(without_data).collect();
                let applied = config.position().1;
                let report = Report::UnknownTenants { applied, tenants };
                if let Err(error) = reporter.deliver(report).await {
                    debug!(%error, "skipped deletions not reported");
                }
            }
        };
        let this = Self {
            is_collecting: AtomicBool::new(false),
            waiting,
        };
        (this, reporting)
    }

    pub(super) fn set_collecting(&self, is_collecting: bool) {
        self.is_collecting.store(is_collecting, Ordering::Relaxed);
    }
}

impl Listener for SkippedDeletions {
    fn applied(&self, change: ConfigChange<'_>) {
        if let ConfigChange::TenantUnknown { tenant } = change
            && self.is_collecting.load(Ordering::Relaxed)
            && self.waiting.try_send(tenant).is_err()
        {
            warn!(%tenant, "the deletion of a tenant may go on waiting for this node");
        }
    }
}

const fn without_data(tenant: TenantId) -> UnknownTenant {
    UnknownTenant {
        tenant,
        sessions: 0,
        queued_messages: 0,
        retained_messages: 0,
    }
}
