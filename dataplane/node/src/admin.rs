//! The operator's port: `/healthz`, `/readyz`, `/metrics`, `/tenants/{id}`.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use tessera_cluster::Link;
use tessera_config::Config;
use tessera_http_server::{HttpPort, LogMessages};
use tessera_shard::FenceCause;
use tessera_tenancy::IdParseError;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::acceptance::Acceptance;
use crate::cluster::{CatchUp, ClusterView, Ports, Quorums};
use crate::config_gate::ConfigGate;
use crate::control_plane::PushProblem;
use crate::figures::{FiguresError, TenantFigures};
use crate::metrics::NodeMetrics;

/// Connections at once. More wait to be accepted.
const CONNECTIONS_MAX: usize = 256;
/// How long requests may take to end when the node stops.
const STOP_LIMIT: Duration = Duration::from_secs(1);

/// What the pages show.
#[derive(Debug, Clone)]
pub(crate) struct Admin {
    pub(crate) config: Config,
    pub(crate) problem: PushProblem,
    pub(crate) acceptance: Acceptance,
    pub(crate) gate: ConfigGate,
    /// `None`: the node is alone.
    pub(crate) link: Option<Link>,
    /// `None`: the node is alone.
    pub(crate) quorums: Option<Quorums>,
    pub(crate) metrics: Arc<NodeMetrics>,
    pub(crate) tenants: TenantFigures,
    pub(crate) life: Life,
}

/// Whether the node still serves.
#[derive(Debug, Clone)]
pub(crate) struct Life {
    pub(crate) fenced: watch::Receiver<Option<FenceCause>>,
    /// The ports for devices are open.
    pub(crate) opened: CancellationToken,
    /// `None`: the node is alone.
    pub(crate) cluster: Option<ClusterView>,
    /// `None`: the node is alone.
    pub(crate) catch_up: Option<CatchUp>,
    /// The node has begun to stop.
    pub(crate) stopping: CancellationToken,
}

impl Life {
    /// Why it does not serve devices.
    fn obstacle(&self) -> Option<String> {
        if let Some(cause) = &*self.fenced.borrow() {
            return Some(format!("the node has failed and ends: {cause}"));
        }
        if self.stopping.is_cancelled() {
            return Some("the node stops".to_owned());
        }
        let ports = if self.opened.is_cancelled() {
            Ports::Open
        } else {
            Ports::Closed
        };
        if let Some(why) = self.catch_up.as_ref().and_then(|node| node.obstacle(ports)) {
            return Some(why);
        }
        if ports == Ports::Closed {
            return Some("the node starts".to_owned());
        }
        self.cluster.as_ref()?.obstacle().map(str::to_owned)
    }
}

/// Serves until `stop`, then answers the requests that have arrived completely. Returns within [`STOP_LIMIT`].
pub(crate) async fn serve(listener: TcpListener, admin: Admin, stop: CancellationToken) {
    let port = HttpPort {
        listener,
        tls: None,
        connections_max: CONNECTIONS_MAX,
        messages: LogMessages {
            accept_failed: "a connection to the operator's port was not accepted",
            connection_failed: "a connection to the operator's port failed",
        },
    };
    let left = port.serve_and_close(router(admin), &stop, STOP_LIMIT).await;
    if left > 0 {
        tracing::debug!(left, "requests to the operator's port were cut off");
    }
}

/// The routes.
fn router(admin: Admin) -> Router {
    Router::new()
        .route("/healthz", get(healthz))
        .route("/readyz", get(readyz))
        .route("/metrics", get(metrics))
        .route("/tenants/{tenant}", get(tenant))
        .with_state(admin)
}

/// Answers as long as the process runs.
async fn healthz() -> &'static str {
    "ok\n"
}

/// The node serves devices: its replicas have caught up, the port is open, and it has a configuration. The answer
/// also says why the node refuses a newer configuration, if it does.
async fn readyz(State(admin): State<Admin>) -> impl IntoResponse {
    let verdict = admin.acceptance.verdict();
    let obstacle = verdict.obstacle().or_else(|| admin.gate.obstacle());
    let address_problem = admin.link.as_ref().and_then(Link::address_problem);
    let quorum_problem = admin.quorums.as_ref().and_then(Quorums::problem);
    if let Some(why) = obstacle.or_else(|| admin.life.obstacle()) {
        let reasons = [Some(why), quorum_problem, address_problem];
        let why = Vec::from_iter(reasons.into_iter().flatten()).join("; ");
        return (StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"));
    }
    match admin.config.position() {
        (Some(_timeline), revision) => {
            let (damage, at_risk) = (
                admin.metrics.engine.damage().found(),
                admin.metrics.ranges_at_risk(),
            );
            let problems = [
                admin.problem.get(),
                quorum_problem,
                address_problem,
                verdict.problem().map(str::to_owned),
                admin.metrics.clock.status().problem(),
                damage.map(|what| format!("its data is damaged: {what}")),
                (admin.metrics.repair_wait.obstacle())
                    .map(|why| format!("it is not repaired, because {why}")),
                (at_risk > 0)
                    .then(|| format!("{at_risk} ranges would stop if one more node failed")),
            ];
            let problems: String = problems
                .into_iter()
                .flatten()
                .map(|problem| format!("; {problem}"))
                .collect();
            let text = format!("ready at revision {revision}{problems}\n");
            (StatusCode::OK, text)
        }
        (None, _) => (
            StatusCode::SERVICE_UNAVAILABLE,
            "no configuration yet\n".to_owned(),
        ),
    }
}

async fn metrics(State(admin): State<Admin>) -> impl IntoResponse {
    let kind = [(header::CONTENT_TYPE, "text/plain; version=0.0.4")];
    match admin.metrics.render() {
        Ok(page) => (StatusCode::OK, kind, page),
        Err(error) => (
            StatusCode::INTERNAL_SERVER_ERROR,
            kind,
            format!("{error}\n"),
        ),
    }
}

/// What one tenant has on this node.
async fn tenant(State(admin): State<Admin>, Path(tenant): Path<String>) -> Response {
    let tenant = match tenant.parse() {
        Ok(tenant) => tenant,
        Err(error) => {
            let error: IdParseError = error;
            return (StatusCode::BAD_REQUEST, format!("{error}\n")).into_response();
        }
    };
    match admin.tenants.read(tenant).await {
        Ok(figures) => Json(figures).into_response(),
        Err(error @ FiguresError::Unknown) => {
            (StatusCode::NOT_FOUND, format!("{error}\n")).into_response()
        }
        Err(error @ FiguresError::Store(_)) => {
            (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")).into_response()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_does_not_serve_says_why() {
        let (fence, fenced) = watch::channel(None);
        let stopping = CancellationToken::new();
        let opened = CancellationToken::new();
        let life = Life {
            fenced,
            opened,
            cluster: None,
            catch_up: None,
            stopping,
        };
        assert_eq!(life.obstacle().unwrap(), "the node starts");
        life.opened.cancel();
        assert_eq!(life.obstacle(), None);
        life.stopping.cancel();
        assert_eq!(life.obstacle().unwrap(), "the node stops");
        fence.send_replace(Some(FenceCause {
            during: "running Raft",
            error: "shard 7 has stopped: a panic".into(),
        }));
        let why = life.obstacle().unwrap();
        assert!(
            why.ends_with("running Raft: shard 7 has stopped: a panic"),
            "{why}"
        );
    }
}
