//! Who gets the events of this node: its log, the webhooks of tenants, and the control plane, which lists refused
//! connections.

use std::sync::Arc;
use std::time::Duration;

use tessera_config::Config;
use tessera_egress::HttpsClient;
use tessera_events::{EventCollector, LogCollector, RefusedConnections, Webhooks};
use tessera_frontend::Events;
use tessera_shard::{Clock, NodeIdentity};
use tessera_tenancy::Report;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use crate::control_plane::Reporter;

/// How often refused connections are reported. So devices that try again and again cause one report in this time.
const REPORT_EVERY: Duration = Duration::from_secs(1);

/// The collectors that get the events of this node.
#[derive(Debug)]
pub(crate) struct Collectors {
    webhooks: Webhooks,
    refused: Arc<RefusedConnections>,
}

impl Collectors {
    /// Sends events until `stop`, with tasks on the current runtime.
    pub(crate) fn start(
        config: &Config,
        identity: &NodeIdentity,
        client: HttpsClient,
        stop: &CancellationToken,
    ) -> Self {
        let process = format!("{}-{}", identity.node, identity.incarnation);
        Self {
            webhooks: Webhooks::new(config.clone(), client, process.clone(), stop.clone()),
            refused: Arc::new(RefusedConnections::new(process)),
        }
    }

    /// What the front end reports to, and who reads the event logs of tenants.
    pub(crate) fn events(&self) -> Events {
        let webhooks = Arc::new(self.webhooks.clone());
        let collectors: Vec<Arc<dyn EventCollector>> = vec![
            Arc::new(LogCollector),
            Arc::<Webhooks>::clone(&webhooks),
            Arc::<RefusedConnections>::clone(&self.refused),
        ];
        Events::with_log_readers(collectors, webhooks)
    }

    /// Tells how the requests to webhooks went.
    pub(crate) fn webhooks(&self) -> Webhooks {
        self.webhooks.clone()
    }

    /// Reports refused connections to the control plane until `shutdown`.
    pub(crate) async fn report_refused(
        self,
        reporter: Reporter,
        clock: Clock,
        shutdown: CancellationToken,
    ) {
        shutdown
            .run_until_cancelled(report_refused(&self.refused, reporter, clock))
            .await;
    }
}

/// While the control plane does not answer, refusals are only counted.
async fn report_refused(refused: &RefusedConnections, reporter: Reporter, clock: Clock) {
    loop {
        tokio::time::sleep(REPORT_EVERY).await;
        let refusals = refused.take(clock(), Report::REFUSALS_MAX);
        if refusals.is_empty() {
            continue;
        }
        let reported = reporter
            .deliver(Report::RefusedConnections { refusals })
            .await;
        if let Err(error) = reported {
            debug!(%error, "refused connections not reported");
        }
    }
}

#[cfg(test)]
mod tests {
    use tessera_events::{Event, RefusedConnection};
    use tessera_tenancy::TenantId;

    use super::*;
    use crate::control_plane::report_channel;

    #[tokio::test(start_paused = true)]
    async fn a_thousand_wrong_logins_become_one_report() {
        let refused = Arc::new(RefusedConnections::new("1-1".into()));
        let events = Events::new(vec![Arc::<RefusedConnections>::clone(&refused)]);
        let (reporter, mut reports) = report_channel();
        let task =
            tokio::spawn(async move { report_refused(&refused, reporter, Arc::new(|| 5)).await });
        for _ in 0..1_000 {
            let wrong = RefusedConnection {
                client_id: "c".into(),
                username: "sensor-7".into(),
                address: [192, 0, 2, 7].into(),
                cause: "wrong_password",
                explanation: "wrong".into(),
            };
            events.report(
                TenantId::from_bytes([1; 16]),
                5,
                Event::ConnectionRefused(wrong),
            );
        }
        let Report::RefusedConnections { refusals } = reports.take().await else {
            panic!("refused connections are reported")
        };
        assert_eq!((refusals.len(), refusals[0].count), (1, 1_000));
        task.abort();
    }
}
