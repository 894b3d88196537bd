//! `/internal/v1/check-in`: a node asks whether it belongs to the installation. Signed by the frame key both ways, and
//! not part of the API document. So is `/internal/v1/knows-nodes`, which an empty node asks before it begins a cluster.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tessera_api_types::headers::SIGNATURE;
use tessera_store::CheckedIn;
use tessera_tenancy::{CheckIn, CheckInResponse};

use crate::app::App;
use crate::error::ApiError;
use crate::routing::node_channel::read_from_node;

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new()
        .route("/internal/v1/check-in", post(take_check_in))
        .route("/internal/v1/knows-nodes", post(tell_if_nodes_are_known))
}

#[derive(Deserialize)]
struct Question {
    nonce: String,
}

async fn tell_if_nodes_are_known(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<Response, ApiError> {
    let Question { nonce } = read_from_node(&app, request, CheckIn::BYTES_MAX).await?;
    let knows_nodes = app.store.knows_nodes().await?;
    let response = json!({ "nonce": nonce, "knows_nodes": knows_nodes });
    Ok(signed(&app, &response))
}

async fn take_check_in(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<Response, ApiError> {
    let check_in: CheckIn = read_from_node(&app, request, CheckIn::BYTES_MAX).await?;
    let outcome = app.store.check_in(&check_in).await;
    app.note_attempt(
        &app.check_in_outage,
        "recording check-ins of nodes",
        &outcome,
    );
    let checked_in = outcome.map_err(|_logged| ApiError::unavailable())?;
    log_news(&check_in, &checked_in);
    let roster = checked_in.decision.roster;
    if roster != checked_in.former_roster {
        // A node that has just been accepted must count before it is ready.
        app.read_gone_nodes().await?;
    }
    let response = CheckInResponse {
        nonce: check_in.nonce,
        accepted: roster.map(|roster| roster.accepted),
        refusal: checked_in.decision.refusal,
        server_keys: app.server_key.short_fingerprints(),
    };
    Ok(signed(&app, &response))
}

fn signed(app: &App, response: &impl Serialize) -> Response {
    // Serialising these types cannot fail: no map has keys that are not text.
    let body = serde_json::to_vec(response).unwrap_or_default();
    let signature = app.push_key.sign(&body);
    let headers = [
        (header::CONTENT_TYPE.as_str(), "application/json"),
        (SIGNATURE, &signature),
    ];
    (headers, body).into_response()
}

/// Each change is logged by the one control plane that has recorded it.
fn log_news(check_in: &CheckIn, checked_in: &CheckedIn) {
    let [former, present] = [&checked_in.former_roster, &checked_in.decision.roster]
        .map(|roster| roster.as_ref().map(|roster| roster.accepted.cluster));
    match (former, present) {
        (None, Some(cluster)) => tracing::info!(%cluster, "the first cluster is accepted"),
        (Some(former), Some(cluster)) if former != cluster => {
            tracing::warn!(%cluster, %former, "another cluster is accepted, and the nodes of the former one are refused");
        }
        (Some(_) | None, _) => {}
    }
    let (node, problem) = (check_in.node, &check_in.profile.problem);
    match problem {
        _ if *problem == checked_in.former_problem => {}
        Some(problem) => tracing::warn!(%node, problem, "a node reports a problem"),
        None => tracing::warn!(%node, "the problem of a node has ended"),
    }
}
