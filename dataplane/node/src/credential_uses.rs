//! Reports to the control plane when credentials were last used.
//!
//! A node sends at most one report in [`REPORT_PAUSE`], whatever its devices do. So a fleet that reconnects costs the
//! database no more than 100 rows a second, and only its own uses arrive late.

use std::time::Duration;

use tessera_frontend::Frontend;
use tessera_tenancy::{CredentialUse, Report};
use tokio::time::sleep;
use tracing::debug;

use crate::control_plane::Reporter;

/// The shortest pause between two reports.
const REPORT_PAUSE: Duration = Duration::from_secs(5);
/// How often the node looks for uses while there are none.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// How often an open connection counts as a use.
const CONNECTED_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

/// Never returns.
pub(crate) async fn report(frontend: Frontend, reporter: Reporter) {
    let noting = async {
        loop {
            sleep(CONNECTED_EVERY).await;
            frontend.note_connected_credentials().await;
        }
    };
    let take = |max| frontend.take_credential_uses(max);
    tokio::join!(noting, report_taken(take, reporter));
}

async fn report_taken(take: impl Fn(usize) -> Vec<CredentialUse>, reporter: Reporter) {
    loop {
        let uses = take(Report::CREDENTIAL_USES_MAX);
        if uses.is_empty() {
            sleep(LOOK_EVERY).await;
            continue;
        }
        if let Err(error) = reporter.deliver(Report::CredentialUses { uses }).await {
            debug!(%error, "uses of credentials not reported");
        }
        sleep(REPORT_PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::{CredentialId, TenantId};
    use tokio::time::Instant;

    use super::*;
    use crate::control_plane::report_channel;

    #[tokio::test(start_paused = true)]
    async fn a_fleet_that_never_stops_reconnecting_is_reported_at_a_fixed_pace() {
        let used = CredentialUse {
            tenant: TenantId::from_bytes([1; 16]),
            credential: CredentialId::from_bytes([2; 16]),
            at_ms: 5,
        };
        let (reporter, mut reports) = report_channel();
        let began = Instant::now();
        let task = tokio::spawn(report_taken(move |max| vec![used; max], reporter));
        for number in 0..3 {
            let Report::CredentialUses { uses } = reports.take().await else {
                panic!("uses of credentials are reported")
            };
            assert_eq!(uses.len(), Report::CREDENTIAL_USES_MAX);
            assert!(began.elapsed() >= REPORT_PAUSE * number);
        }
        task.abort();
    }
}
