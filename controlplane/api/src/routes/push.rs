//! `/internal/v1/push`: the nodes' streams, and what they applied. Signed by the frame key rather
//! than by an API key, and not part of the API document.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use futures_util::stream;
use serde::Deserialize;
use tessera_api_types::ErrorCode;
use tessera_push::stream::LINES_WAITING_MAX;
use tessera_push::{Position, PushSource as _, StreamRequest, serve_stream, start_for};
use tessera_tenancy::{
    ChangeId, ConfigReport, HistoryPoint, Incarnation, NodeId, Revision, TimelineId, decode_hex,
};
use tokio::sync::mpsc;

use crate::app::App;
use crate::app::push_source::head_of;
use crate::error::ApiError;
use crate::input::extract::Params;
use crate::routing::node_channel::read_from_node;

/// Longest report of a node, in bytes.
const REPORT_LEN_MAX: usize = 4 * 1024;
/// Characters of a nonce: 128 bits.
const NONCE_LEN: usize = 32;

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new()
        .route("/internal/v1/push", get(open_stream))
        .route("/internal/v1/push/applied", post(take_report))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StreamParams {
    node: u64,
    incarnation: u64,
    nonce: String,
    timeline: String,
    after: u64,
    /// The id of the change `after`, empty if it is not known.
    change: String,
}

async fn open_stream(
    State(app): State<Arc<App>>,
    Params(params): Params<StreamParams>,
) -> Result<Response, ApiError> {
    let position = position_of(&params)?;
    let source = app.push_source();
    let head = head_of(app.store.config_head().await?);
    let revision = position.applied.revision;
    let found = source.changes_at(&[revision]).await?;
    let found = found.first().and_then(|point| point.change);
    let request = StreamRequest {
        node: NodeId(params.node),
        incarnation: Incarnation(params.incarnation),
        nonce: params.nonce,
        timeline: head.timeline,
        start: start_for(&position, &head, found),
    };
    let Ok(permit) = app.streams.clone().try_acquire_owned() else {
        return Err(ApiError::new(
            ErrorCode::Overloaded,
            "too many streams at once",
        ));
    };
    let (sender, receiver) = mpsc::channel(LINES_WAITING_MAX);
    let serving = app.clone();
    app.tasks.spawn(async move {
        let _permit = permit;
        let node = request.node;
        tracing::info!(%node, %revision, start = ?request.start, "a node opened its stream");
        let key = serving.push_key.clone();
        let stream = serve_stream(&source, &serving.hub, key, request, sender);
        match serving.stopping.run_until_cancelled(stream).await {
            Some(end) => tracing::info!(%node, ?end, "the stream of a node ended"),
            None => tracing::debug!(%node, "the stream of a node ends with this process"),
        }
    });
    let lines = stream::unfold(receiver, |mut receiver| async move {
        let line = receiver.recv().await?;
        Some((Ok::<_, std::convert::Infallible>(line), receiver))
    });
    let form = [(header::CONTENT_TYPE, "application/x-ndjson")];
    Ok((form, Body::from_stream(lines)).into_response())
}

async fn take_report(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<StatusCode, ApiError> {
    let report: ConfigReport = read_from_node(&app, request, REPORT_LEN_MAX).await?;
    app.returning_nodes.note(&app.store, &report).await;
    app.hub.take_report(report);
    app.propagation.take_from(&app.hub);
    Ok(StatusCode::NO_CONTENT)
}

fn position_of(params: &StreamParams) -> Result<Position, ApiError> {
    let invalid = |detail| ApiError::new(ErrorCode::InvalidParameter, detail);
    if params.nonce.len() != NONCE_LEN || decode_hex(&params.nonce).is_none() {
        return Err(invalid("`nonce` is 32 hexadecimal digits"));
    }
    let timeline = match params.timeline.as_str() {
        "" => None,
        text => {
            let known = TimelineId::from_hex(text);
            Some(known.ok_or_else(|| invalid("`timeline` is 32 hexadecimal digits, or empty"))?)
        }
    };
    let change = match params.change.as_str() {
        "" => None,
        text => {
            let known = ChangeId::from_hex(text);
            Some(known.ok_or_else(|| invalid("`change` is 32 hexadecimal digits, or empty"))?)
        }
    };
    Ok(Position {
        timeline,
        applied: HistoryPoint {
            revision: Revision(params.after),
            change,
        },
    })
}
