//! What happens to every request, before and after its route.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;

use axum::extract::rejection::RawPathParamsRejection;
use axum::extract::{RawPathParams, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures_util::FutureExt as _;
use tessera_api_types::ErrorCode;
use tessera_api_types::headers::{PROBLEM_JSON, REQUEST_ID};
use tessera_api_types::worker::POLL_PATH;
use tessera_channel::Encryptor;
use tessera_http_server::Peer;
use tessera_tenancy::encode_hex;
use tokio::time::Instant;
use tracing::Instrument as _;

use crate::access::client_address::ClientAddress;
use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::input::precondition::check_conditions;
use crate::quote::shortened;
use crate::random::random_bytes;
use crate::routing::node_channel;
use crate::routing::query_routes::OriginalUri;
use crate::telemetry::request_log::{RequestLog, RequestOrigin, RequestSubject};
use crate::time_limits::DatabaseDeadline;

/// Longest request id that a caller may bring.
const REQUEST_ID_LEN_MAX: usize = 128;
/// Longest path that a problem repeats.
const INSTANCE_LEN_MAX: usize = 256;
/// The one path below `/internal/` that is not for nodes or workers. It checks an API key before it reads the body.
pub(crate) const BACKUPS_PATH: &str = "/internal/v1/backups";

/// Gives the request an id, limits its time, and writes its refusal.
pub(crate) async fn edge(
    State(app): State<Arc<App>>,
    parts: Result<RawPathParams, RawPathParamsRejection>,
    mut request: Request,
    next: Next,
) -> Response {
    let id = request_id(request.headers());
    let original = request.extensions().get::<OriginalUri>();
    let path: String = original
        .map_or_else(|| request.uri(), |original| &original.0)
        .path()
        .chars()
        .take(INSTANCE_LEN_MAX)
        .collect();
    if path.starts_with("/v1/") || path == BACKUPS_PATH {
        app.returning_nodes.wait().await;
    }
    let started = Instant::now();
    let operation = app
        .contract
        .operation(request.extensions(), request.method());
    let condition = operation.map_or(Ok(()), |operation| {
        check_conditions(request.method(), request.headers(), operation)
    });
    let operation = operation.and_then(|operation| operation["operationId"].as_str());
    let peer = request.extensions().get::<Peer>();
    let address =
        peer.map(|peer| ClientAddress::find(*peer, request.headers(), &app.trusted_proxies));
    let about = RequestSubject::new(RequestOrigin {
        id: id.clone(),
        operation: operation.unwrap_or_default().to_owned(),
        address: address.map(|address| address.0),
    });
    if let Ok(parts) = &parts {
        about.path(parts);
    }
    let log = RequestLog::begin(&id, &request, about.clone(), started);
    request
        .extensions_mut()
        .insert(DatabaseDeadline(started + app.database_limit));
    request.extensions_mut().insert(about.clone());
    if let Some(address) = address {
        request.extensions_mut().insert(address);
    }
    let answer = match check_head(request.headers()).and(condition) {
        Ok(()) => {
            // So other log lines have the id, too.
            let span = tracing::info_span!("request", id);
            bounded(&app, &about, request, next).instrument(span).await
        }
        Err(refused) => refused.into_response(),
    };
    let mut response = written_out(answer, &path, &id);
    if let Ok(value) = HeaderValue::from_str(&id) {
        response.headers_mut().insert(REQUEST_ID, value);
    }
    // Answers hold secrets and rights: no cache in between may keep any.
    response
        .headers_mut()
        .insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    log.answered(response.status().as_u16());
    response
}

/// Answers a path that does not exist.
pub(crate) async fn no_route(uri: Uri) -> ApiError {
    let path = shortened(uri.path());
    let advice = if path.ends_with('/') {
        "remove the trailing slash"
    } else {
        "GET /openapi.json lists those that do"
    };
    let detail = format!("the path {path} does not exist; {advice}");
    std::future::ready(ApiError::new(ErrorCode::NotFound, detail)).await
}

/// Answers a method that the path does not support.
pub(crate) async fn no_method(State(app): State<Arc<App>>, request: Request) -> ApiError {
    let mut detail = format!("this path does not support {}", request.method());
    if let Some(methods) = app.contract.methods(request.extensions()) {
        detail = format!("{detail}, only {}", methods.join(", "));
    }
    std::future::ready(ApiError::new(ErrorCode::MethodNotAllowed, detail)).await
}

async fn bounded(app: &App, about: &RequestSubject, mut request: Request, next: Next) -> Response {
    let (permits, encryptor) = match admit(app, &mut request) {
        Ok(admitted) => admitted,
        Err(refused) => return refused.into_response(),
    };
    request.extensions_mut().insert(permits.clone());
    let reads = matches!(*request.method(), Method::GET | Method::HEAD);
    let route = pin!(AssertUnwindSafe(next.run(request)).catch_unwind());
    let outcome = if reads {
        let deadline = Instant::now() + app.database_limit;
        match app.long_requests.within_limit(about, deadline, route).await {
            Some(outcome) => outcome,
            None => return ApiError::unavailable().into_response(),
        }
    } else {
        route.await
    };
    permits.release();
    // The panic hook has logged it.
    let response = outcome.unwrap_or_else(|_| ApiError::internal().into_response());
    match encryptor {
        Some(encryptor) => node_channel::encrypt(response, encryptor),
        None => response,
    }
}

/// Strangers who never send their bodies must not keep nodes out. So nodes have their own permits, and prove themselves in the head.
///
/// Also returns what encrypts the response to a node.
fn admit(
    app: &App,
    request: &mut Request,
) -> Result<(RequestPermits, Option<Encryptor>), ApiError> {
    let path = request.uri().path();
    let (permits, encryptor) = if !path.starts_with("/internal/") || path == BACKUPS_PATH {
        (&app.requests, None)
    } else if path == POLL_PATH {
        require_worker(app, request.headers())?;
        (&app.signed_node_requests, None)
    } else {
        (
            &app.signed_node_requests,
            node_channel::accept(app, request)?,
        )
    };
    Ok((RequestPermits::try_acquire(permits)?, encryptor))
}

/// Refuses a request that lacks the token of the workers of integrations.
fn require_worker(app: &App, headers: &HeaderMap) -> Result<(), ApiError> {
    let token = headers
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let detail = match &app.integration_key {
        Some(key) if token.is_some_and(|token| key.accepts(token)) => return Ok(()),
        Some(_) => "the worker's key is not in the integration.key of this control plane",
        None => "this control plane accepts no workers: start it with --integration-key-file",
    };
    Err(ApiError::unauthenticated(detail))
}

/// Refuses headers that no route accepts.
fn check_head(headers: &HeaderMap) -> Result<(), ApiError> {
    if headers
        .get_all(header::AUTHORIZATION)
        .iter()
        .nth(1)
        .is_some()
    {
        return Err(ApiError::malformed(
            "the header `Authorization` was sent more than once",
        ));
    }
    let plain = |value: &HeaderValue| value.as_bytes().eq_ignore_ascii_case(b"identity");
    if !headers.get_all(header::CONTENT_ENCODING).iter().all(plain) {
        let detail = "the body is compressed; send it without `Content-Encoding`";
        return Err(ApiError::new(ErrorCode::UnsupportedMediaType, detail));
    }
    Ok(())
}

/// The caller's own id if all its characters are harmless, otherwise a new one.
fn request_id(headers: &HeaderMap) -> String {
    let harmless = |text: &&str| {
        (1..=REQUEST_ID_LEN_MAX).contains(&text.len())
            && text
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
    };
    let given = headers
        .get(REQUEST_ID)
        .and_then(|value| value.to_str().ok())
        .filter(harmless);
    given.map_or_else(
        || {
            format!(
                "req_{}",
                encode_hex(&random_bytes::<16>().unwrap_or_default())
            )
        },
        ToOwned::to_owned,
    )
}

/// A response that carries a refusal gets its body.
fn written_out(mut response: Response, path: &str, id: &str) -> Response {
    let Some(error) = response.extensions_mut().remove::<ApiError>() else {
        return response;
    };
    let refusal = error.refusal();
    let problem = refusal.problem(path, id);
    // Serialising it cannot fail: no map has keys that are not text.
    let body = serde_json::to_string(&problem).unwrap_or_default();
    let mut written = (refusal.status(), body).into_response();
    let headers = written.headers_mut();
    // What the route added, such as `Allow`, stays; the length is the new body's.
    for (name, value) in response.headers() {
        if *name != header::CONTENT_LENGTH && *name != header::CONTENT_TYPE {
            headers.insert(name, value.clone());
        }
    }
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(PROBLEM_JSON));
    if matches!(
        refusal.code,
        ErrorCode::Unauthenticated | ErrorCode::SecondFactorNeeded
    ) {
        headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    if let Some(seconds) = refusal.retry_after() {
        headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
    }
    written
}
