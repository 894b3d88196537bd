use std::collections::VecDeque;
use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::routing::post;
use parking_lot::Mutex;
use tessera_tenancy::{FrameKey, Revision, TenantId};
use tokio::net::TcpListener;

use super::*;
use crate::control_plane::{Endpoint, posted};

const KEY: [u8; 32] = [7; 32];

/// A control plane that responds with these statuses, then takes everything.
#[derive(Clone, Default)]
struct Control {
    statuses: Arc<Mutex<VecDeque<StatusCode>>>,
    batches: Arc<Mutex<Vec<ReportBatch>>>,
}

async fn take(State(control): State<Control>, headers: HeaderMap, body: Bytes) -> StatusCode {
    let batch = posted("/internal/v1/reports", &headers, &body);
    control.batches.lock().push(batch);
    let status = control.statuses.lock().pop_front();
    status.unwrap_or(StatusCode::NO_CONTENT)
}

async fn start(statuses: &[StatusCode]) -> (Control, Reporter, CancellationToken) {
    let control = Control::default();
    control.statuses.lock().extend(statuses);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let route = Router::new().route("/internal/v1/reports", post(take));
    let router = route.with_state(control.clone());
    let stop = CancellationToken::new();
    let stopped = stop.clone().cancelled_owned();
    let server = axum::serve(listener, router).with_graceful_shutdown(stopped);
    tokio::spawn(async move { server.await.unwrap() });
    let key = FrameKey::from_bytes(KEY);
    let control_plane = ControlPlane::new(Endpoint::new(&url, None).unwrap(), key).unwrap();
    let acceptance = Acceptance::new(Verdict::Accepted { warning: None });
    let (reporter, sender) =
        ReportSender::new(control_plane, acceptance, NodeId(4), Incarnation(2));
    tokio::spawn(sender.run(stop.clone()));
    (control, reporter, stop)
}

/// A line without a control plane at its end.
pub(crate) fn channel() -> (Reporter, Reports) {
    let (sender, waiting) = mpsc::channel(WAITING_MAX);
    (Reporter(sender), Reports(waiting))
}

/// What was reported.
pub(crate) struct Reports(mpsc::Receiver<QueuedReport>);

impl Reports {
    /// Takes the next report.
    pub(crate) async fn take(&mut self) -> Report {
        let QueuedReport { report, outcome } = self.0.recv().await.unwrap();
        outcome.send(Ok(())).unwrap();
        report
    }
}

fn report(number: u64) -> Report {
    Report::UnknownTenants {
        applied: Revision(number),
        tenants: Vec::new(),
    }
}

#[tokio::test]
async fn a_report_is_sent_under_its_number_until_it_is_taken() {
    let away = [StatusCode::SERVICE_UNAVAILABLE, StatusCode::NOT_FOUND];
    let (control, reporter, stop) = start(&away).await;
    assert_eq!(reporter.deliver(report(1)).await, Ok(()));
    assert_eq!(reporter.deliver(report(2)).await, Ok(()));
    let batches = control.batches.lock().clone();
    let numbers = batches.iter().map(|batch| batch.reports[0].number);
    assert_eq!(numbers.collect::<Vec<_>>(), [1, 1, 1, 2]);
    assert_eq!(
        (batches[0].node, batches[0].incarnation),
        (NodeId(4), Incarnation(2))
    );
    stop.cancel();
    let tenant = TenantId::from_bytes([1; 16]);
    let late = Report::TenantErasure {
        tenant,
        rows_removed: 0,
        finished: true,
    };
    assert_eq!(reporter.deliver(late).await, Err(ReportError::Stopping));
}

#[tokio::test]
async fn a_refused_report_does_not_hold_up_the_next() {
    let (control, reporter, _stop) = start(&[StatusCode::UNPROCESSABLE_ENTITY]).await;
    assert_eq!(reporter.deliver(report(1)).await, Err(ReportError::Refused));
    assert_eq!(reporter.deliver(report(2)).await, Ok(()));
    assert_eq!(control.batches.lock()[1].reports[0].number, 2);
}
