//! Reports what tenants use of their limits to the control plane.

use std::time::Duration;

use tessera_frontend::UsageMeter;
use tessera_tenancy::Report;
use tokio::sync::Notify;
use tracing::debug;

use crate::control_plane::Reporter;

/// How often usage is measured. A rate is the average over this time.
const MEASURE_EVERY: Duration = Duration::from_secs(5);

/// Never returns. Measuring goes on while the control plane does not answer, because tenants get events from it.
pub(crate) async fn report(mut meter: UsageMeter, reporter: Reporter) {
    let (reports, measured) = (meter.reports(), Notify::new());
    let measuring = async {
        loop {
            tokio::time::sleep(MEASURE_EVERY).await;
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
    tokio::join!(measuring, reporting);
}
