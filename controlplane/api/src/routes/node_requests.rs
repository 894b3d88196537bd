//! `/internal/v1/questions` and `/internal/v1/answers`: nodes poll for requests, and send their responses. Signed by
//! the frame key both ways, and not part of the API document.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Extension, Router};
use tessera_api_types::headers::SIGNATURE;
use tessera_tenancy::{RequestBatch, RequestPoll, ResponseEnvelope};

use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::nodes::forwarding::forward_response;
use crate::routing::node_channel::read_from_node;

/// Longest poll, in bytes.
const POLL_LEN_MAX: usize = 1_024;
/// How long a poll waits for a request. Then the node polls again. It is short, so that a node can soon tell a frozen control
/// plane from one that has no request for it.
const POLL_LIMIT: Duration = Duration::from_secs(2);

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new()
        .route("/internal/v1/questions", post(give_requests))
        .route("/internal/v1/answers", post(take_response))
}

/// Answers when there is a request for the node, or none for some time.
async fn give_requests(
    State(app): State<Arc<App>>,
    Extension(permits): Extension<RequestPermits>,
    request: Request,
) -> Result<Response, ApiError> {
    let poll: RequestPoll = read_from_node(&app, request, POLL_LEN_MAX).await?;
    permits.release();
    let waiting = app.node_requests.next(poll.node, POLL_LIMIT);
    let requests = app.stopping.run_until_cancelled(waiting).await;
    let batch = RequestBatch {
        nonce: poll.nonce,
        requests: requests.unwrap_or_default(),
    };
    // Serialising these types cannot fail: no map has keys that are not text.
    let body = serde_json::to_vec(&batch).unwrap_or_default();
    let signature = app.push_key.sign(&body);
    let headers = [
        (header::CONTENT_TYPE.as_str(), "application/json"),
        (SIGNATURE, &signature),
    ];
    Ok((headers, body).into_response())
}

async fn take_response(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<StatusCode, ApiError> {
    let envelope: ResponseEnvelope =
        read_from_node(&app, request, ResponseEnvelope::BYTES_MAX).await?;
    if let Some(foreign) = app.node_requests.take_response(envelope) {
        let forwarding = tokio::time::timeout(app.database_limit, forward_response(&app, &foreign));
        forwarding
            .await
            .map_err(|_elapsed| ApiError::unavailable())??;
    }
    Ok(StatusCode::NO_CONTENT)
}
