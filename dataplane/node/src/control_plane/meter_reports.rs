//! Sends reports of metered usage. They have a route of their own, because a control plane that is too old for them must not
//! accept them: it answers 404, and the usage waits until it is upgraded.

use reqwest::StatusCode;
use tessera_shard::Clock;
use tessera_tenancy::MeterReport;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::pauses_up_to;
use super::reports::{NotTaken, RESPONSE_TIMEOUT, RETRY_MAX, ReportError};
use super::{Attempts, ControlPlane};
use crate::acceptance::{Acceptance, Verdict};

const PATH: &str = "/internal/v1/usage";

/// Sends one report at a time.
#[derive(Debug)]
pub(crate) struct MeterReportSender {
    control_plane: ControlPlane,
    acceptance: Acceptance,
    attempts: Attempts,
}

impl MeterReportSender {
    pub(crate) fn new(control_plane: ControlPlane, acceptance: Acceptance) -> Self {
        Self {
            attempts: control_plane.attempts("reporting usage"),
            control_plane,
            acceptance,
        }
    }

    /// Sends the report until the control plane has accepted it. After `stop`, it gives up at the first failure.
    pub(crate) async fn send(
        &self,
        mut report: MeterReport,
        date: &Clock,
        stop: &CancellationToken,
    ) -> Result<(), ReportError> {
        let mut pauses = pauses_up_to(RETRY_MAX);
        loop {
            // The tenants of another cluster are not billed for what happens in this one.
            tokio::select! {
                biased;
                () = self.acceptance.until(Verdict::is_member) => {}
                () = stop.cancelled() => return Err(ReportError::Stopping),
            }
            report.sent_at = date() / 1_000;
            let sent = self.control_plane.post(PATH, &report, RESPONSE_TIMEOUT);
            match sent.await.map(|response| response.status()) {
                Ok(StatusCode::NO_CONTENT) => {
                    self.attempts.note_success();
                    return Ok(());
                }
                // Only this status is about the report itself. Any other may come from a proxy that is set up wrongly.
                Ok(StatusCode::UNPROCESSABLE_ENTITY) => return Err(ReportError::Refused),
                Ok(status) => self.attempts.note_failure(&NotTaken(status)),
                Err(error) => self.attempts.note_failure(&error),
            }
            let waited = stop.run_until_cancelled(sleep(pauses.next_pause())).await;
            waited.ok_or(ReportError::Stopping)?;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};

    use axum::Router;
    use axum::body::Bytes;
    use axum::http::HeaderMap;
    use axum::routing::post;
    use parking_lot::Mutex;
    use tessera_tenancy::{FrameKey, MeterSourceId};
    use tokio::net::TcpListener;

    use super::*;
    use crate::control_plane::{Endpoint, posted};

    #[tokio::test]
    async fn a_report_is_repeated_with_the_present_date_until_it_is_accepted_or_refused() {
        let seen = Arc::new(Mutex::new(Vec::new()));
        let seen_by_route = Arc::clone(&seen);
        let respond = async move |headers: HeaderMap, body: Bytes| {
            let report: MeterReport = posted(PATH, &headers, &body);
            let mut seen = seen_by_route.lock();
            seen.push((report.number, report.sent_at));
            StatusCode::from_u16([404, 400, 204, 422, 503, 204][seen.len() - 1]).unwrap()
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let router = Router::new().route(PATH, post(respond));
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });

        let (endpoint, key) = (
            Endpoint::new(&url, None).unwrap(),
            FrameKey::from_bytes([7; 32]),
        );
        let acceptance = Acceptance::new(Verdict::Accepted { warning: None });
        let sender = MeterReportSender::new(ControlPlane::new(endpoint, key).unwrap(), acceptance);
        let now_ms = AtomicU64::new(0);
        let date: Clock = Arc::new(move || now_ms.fetch_add(1_000, Ordering::Relaxed));
        let stop = CancellationToken::new();
        let send = |number| {
            let report = MeterReport {
                source: MeterSourceId::from_bytes([1; 16]),
                number,
                start: 0,
                sent_at: 0,
                tenants: Vec::new(),
            };
            sender.send(report, &date, &stop)
        };
        assert_eq!(send(1).await, Ok(()));
        assert_eq!(send(2).await, Err(ReportError::Refused));
        stop.cancel();
        assert_eq!(send(3).await, Err(ReportError::Stopping));
        assert_eq!(send(3).await, Ok(()), "a node that stops still tries once");
        assert_eq!(
            *seen.lock(),
            [(1, 0), (1, 1), (1, 2), (2, 3), (3, 4), (3, 5)]
        );
    }
}
