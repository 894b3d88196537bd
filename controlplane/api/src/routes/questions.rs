//! `/internal/v1/questions` and `/internal/v1/answers`: nodes fetch questions about devices, and answer them. Signed by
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

use crate::app::App;
use crate::error::ApiError;
use crate::extract::read_body;
use crate::json::read_json;
use crate::routes::push::check_signature;
use crate::slot::Slot;

/// Longest call for questions, in bytes.
const CALL_LEN_MAX: usize = 1_024;
/// How long a call waits for a question. Then the node calls again.
const CALL_LIMIT: Duration = Duration::from_secs(20);

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new()
        .route("/internal/v1/questions", post(give_questions))
        .route("/internal/v1/answers", post(take_answer))
}

/// Answers when there is a question for the node, or none for some time.
async fn give_questions(
    State(app): State<Arc<App>>,
    Extension(slot): Extension<Slot>,
    request: Request,
) -> Result<Response, ApiError> {
    let headers = request.headers().clone();
    let bytes = read_body(request, CALL_LEN_MAX).await?;
    check_signature(&app, &headers, &bytes)?;
    let call: RequestPoll = read_json(&bytes, |_| Vec::new())?;
    slot.give_up();
    let waiting = app.questions.next(call.node, CALL_LIMIT);
    let questions = app.stopping.run_until_cancelled(waiting).await;
    let batch = RequestBatch {
        nonce: call.nonce,
        questions: questions.unwrap_or_default(),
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

async fn take_answer(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<StatusCode, ApiError> {
    let headers = request.headers().clone();
    let bytes = read_body(request, ResponseEnvelope::BYTES_MAX).await?;
    check_signature(&app, &headers, &bytes)?;
    let answer: ResponseEnvelope = read_json(&bytes, |_| Vec::new())?;
    app.questions.take_answer(answer);
    Ok(StatusCode::NO_CONTENT)
}
