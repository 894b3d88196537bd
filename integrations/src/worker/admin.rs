//! The operator's port: health, readiness and metrics.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use axum::routing::get;
use tessera_http_server::{HttpPort, LogMessages};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::consumer::Shared;

const CONNECTIONS_MAX: usize = 64;
const STOP_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) async fn serve(
    listener: TcpListener,
    shared: Arc<Shared>,
    stopping: &CancellationToken,
) {
    let router = Router::new()
        .route("/healthz", get(|| async { "ok\n" }))
        .route("/readyz", get(readiness))
        .route("/metrics", get(metrics))
        .with_state(shared);
    let port = HttpPort {
        listener,
        tls: None,
        connections_max: CONNECTIONS_MAX,
        messages: LogMessages {
            accept_failed: "the operator's port cannot accept a connection",
            connection_failed: "a connection to the operator's port failed",
        },
    };
    port.serve_and_close(router, stopping, STOP_TIMEOUT).await;
}

/// A worker that has its assignments works without the control plane, so it stays ready.
async fn readiness(State(shared): State<Arc<Shared>>) -> impl IntoResponse {
    let has_assignments = shared.confirmed.borrow().is_some();
    match has_assignments {
        true => (StatusCode::OK, "ready\n"),
        false => (
            StatusCode::SERVICE_UNAVAILABLE,
            "no assignments from the control plane yet\n",
        ),
    }
}

async fn metrics(State(shared): State<Arc<Shared>>) -> impl IntoResponse {
    (
        [(CONTENT_TYPE, prometheus::TEXT_FORMAT)],
        shared.metrics.text(),
    )
}
