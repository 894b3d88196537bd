//! Reports what tenants use of their limits, and the findings about them, to the control plane.

use std::time::Duration;

use tessera_events::Findings;
use tessera_frontend::UsageMeter;
use tessera_tenancy::Report;
use tokio::sync::Notify;
use tracing::debug;

use crate::control_plane::Reporter;
use crate::findings;

/// Never returns. Measuring goes on while the control plane does not answer, because tenants get events from it.
pub(crate) async fn report(
    mut meter: UsageMeter,
    found: [Findings; 2],
    reporter: Reporter,
    measure_every: Duration,
) {
    let (reports, measured) = (meter.reports(), Notify::new());
    let measuring = async {
        loop {
            tokio::time::sleep(measure_every).await;
            meter.measure().await;
            measured.notify_one();
        }
    };
    let reporting = async {
        loop {
            let tenants = reports.take(Report::USAGES_MAX);
            if tenants.is_empty() {
                measured.notified().await;
            } else if let Err(error) = reporter.deliver(Report::Usage { tenants }).await {
                debug!(%error, "usage not reported");
            }
        }
    };
    let [one, other] = found.map(|pending| findings::report(pending, reporter.clone()));
    tokio::join!(measuring, reporting, one, other);
}
