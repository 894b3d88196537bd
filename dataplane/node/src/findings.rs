//! Reports to the control plane what this node has found in tenants.

use std::time::Duration;

use tessera_events::Findings;
use tessera_tenancy::Report;
use tracing::debug;

use crate::control_plane::Reporter;

/// The pause when nothing is left to report.
const REPORT_EVERY: Duration = Duration::from_secs(1);

/// Never returns.
pub(crate) async fn report(pending: Findings, reporter: Reporter) {
    loop {
        let findings = pending.take(Report::FINDINGS_MAX);
        if findings.is_empty() {
            tokio::time::sleep(REPORT_EVERY).await;
        } else if let Err(error) = reporter.deliver(Report::Findings { findings }).await {
            debug!(%error, "findings not reported");
        }
    }
}
