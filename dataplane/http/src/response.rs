//! Writes responses: results, the response of a device, problem documents, and the headers for browsers.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http_body_util::Full;
use hyper::StatusCode;
use hyper::header::{self, HeaderName, HeaderValue};
use serde::Serialize;
use serde_json::json;
use tessera_mqtt::{ForwardedProperty, Message};
use tessera_tenancy::{MessageError, MessageErrorCode, PublishOutcome, PublishResult, encode_hex};

use crate::client::random;
use crate::json::{code_of, shortened};

pub(crate) type Response = hyper::Response<Full<Bytes>>;

/// What has become of one message.
#[derive(Debug, Serialize)]
struct Shown<'a> {
    outcome: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ShownError<'a>>,
}

#[derive(Debug, Serialize)]
struct ShownError<'a> {
    status: u16,
    code: MessageErrorCode,
    detail: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    retry_after_seconds: Option<u32>,
}

/// A success with this JSON.
pub(crate) fn ok(json: Bytes) -> Response {
    let mut response = new(StatusCode::OK, json);
    set(&mut response, header::CONTENT_TYPE, "application/json");
    response
}

/// The JSON for a single message.
pub(crate) const fn outcome(outcome: PublishOutcome) -> Bytes {
    Bytes::from_static(match outcome {
        PublishOutcome::Accepted => br#"{"outcome":"accepted"}"#,
        PublishOutcome::NoReceivers => br#"{"outcome":"no_receivers"}"#,
    })
}

/// The JSON for a batch.
pub(crate) fn results(results: &[PublishResult]) -> Bytes {
    #[derive(Serialize)]
    struct BatchResults<'a> {
        results: Vec<Shown<'a>>,
    }
    let results = results.iter().map(shown).collect();
    to_json(&BatchResults { results })
}

fn shown(result: &PublishResult) -> Shown<'_> {
    let outcome = match result {
        Ok(PublishOutcome::Accepted) => "accepted",
        Ok(PublishOutcome::NoReceivers) => "no_receivers",
        Err(error) if error.code == MessageErrorCode::OutcomeUnknown => "unknown",
        Err(_) => "refused",
    };
    let error = result.as_ref().err().map(|error| ShownError {
        status: error.code.status(),
        code: error.code,
        detail: &error.detail,
        limit: error.limit.as_deref(),
        retry_after_seconds: error.retry_after_seconds,
    });
    Shown { outcome, error }
}

/// The JSON for the response of a device.
pub(crate) fn received(message: &Message) -> Bytes {
    let mut shown = json!({"topic": message.topic.as_str()});
    match str::from_utf8(&message.payload) {
        Ok(text) => shown["payload"] = text.into(),
        Err(_) => shown["payload_base64"] = STANDARD.encode(&message.payload).into(),
    }
    let mut pairs = Vec::new();
    for property in &message.properties {
        match property {
            ForwardedProperty::ContentType(text) => shown["content_type"] = text.into(),
            ForwardedProperty::User(name, value) => {
                pairs.push(json!({"name": name, "value": value}));
            }
            ForwardedProperty::PayloadFormat(_)
            | ForwardedProperty::ResponseTopic(_)
            | ForwardedProperty::CorrelationData(_) => {}
        }
    }
    if !pairs.is_empty() {
        shown["user_properties"] = pairs.into();
    }
    to_json(&shown)
}

/// A problem document (RFC 9457) with the members that the REST API has.
pub(crate) fn problem(error: &MessageError, path: &str) -> Response {
    let (code, status) = (error.code.as_str(), error.code.status());
    let request_id = format!("req_{}", encode_hex(&random().unwrap_or_default()[..8]));
    tracing::debug!(request_id, code, detail = ?error.detail, "an HTTP request has failed");
    let mut problem = json!({
        "type": format!("/errors/{code}"), "title": error.code.title(), "status": status, "detail": error.detail,
        "instance": shortened(path), "code": code, "request_id": request_id,
    });
    if let Some(pointer) = &error.pointer {
        let member = pointer
            .strip_prefix('/')
            .unwrap_or("the body")
            .replace('/', ".");
        problem["detail"] = format!("{member}: {}", error.detail).into();
        problem["errors"] =
            json!([{"pointer": pointer, "code": code_of(&error.detail), "detail": error.detail}]);
    }
    if let Some(limit) = &error.limit {
        problem["limit"] = limit.as_str().into();
    }
    let mut response = new(
        StatusCode::from_u16(status).unwrap_or_default(),
        to_json(&problem),
    );
    set(
        &mut response,
        header::CONTENT_TYPE,
        "application/problem+json",
    );
    set(
        &mut response,
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        "Retry-After, X-Request-Id",
    );
    if let Ok(id) = HeaderValue::try_from(request_id) {
        response.headers_mut().insert("x-request-id", id);
    }
    match status {
        401 => set(
            &mut response,
            header::WWW_AUTHENTICATE,
            r#"Basic realm="tessera", Bearer realm="tessera""#,
        ),
        429 | 503 => {
            let seconds = error.retry_after_seconds.unwrap_or(1).max(1);
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, seconds.into());
        }
        _ => {}
    }
    response
}

/// The answer to a browser that asks whether a page of another origin may send a request.
pub(crate) fn preflight(methods: &'static str) -> Response {
    let mut response = new(StatusCode::NO_CONTENT, Bytes::new());
    set(&mut response, header::ACCESS_CONTROL_ALLOW_METHODS, methods);
    set(
        &mut response,
        header::ACCESS_CONTROL_ALLOW_HEADERS,
        "Authorization, Content-Type, Idempotency-Key, *",
    );
    set(&mut response, header::ACCESS_CONTROL_MAX_AGE, "7200");
    response
}

/// The same response, with the methods that its path takes.
pub(crate) fn allowing(methods: &'static str, mut response: Response) -> Response {
    set(&mut response, header::ALLOW, methods);
    response
}

/// The same response, after which the connection is closed.
pub(crate) fn last(mut response: Response) -> Response {
    set(&mut response, header::CONNECTION, "close");
    response
}

/// Every origin may read it: a request has only the rights of the login that it carries itself.
fn new(status: StatusCode, body: Bytes) -> Response {
    let mut response = Response::new(Full::new(body));
    *response.status_mut() = status;
    set(&mut response, header::ACCESS_CONTROL_ALLOW_ORIGIN, "*");
    response
}

fn set(response: &mut Response, name: HeaderName, value: &'static str) {
    response
        .headers_mut()
        .insert(name, HeaderValue::from_static(value));
}

/// It cannot fail: no map has keys that are not text.
fn to_json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).unwrap_or_default().into()
}
