//! Reads bodies, parameters and paths strictly, and names what is wrong in them.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, header};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tessera_api_types::ErrorCode;
use tessera_api_types::headers::MERGE_PATCH_JSON;
use tessera_domain::Violation;
use tessera_domain::text::member;

use crate::app::App;
use crate::contract::query_fault;
use crate::error::ApiError;
use crate::input::json::read_json;
use crate::quote::shortened;

/// Longest body, in bytes, of most requests. The largest that one needs is a tenant with 32 labels.
pub(crate) const BODY_LEN_MAX: usize = 64 * 1024;
/// How long a body may take to arrive.
const BODY_LIMIT: Duration = Duration::from_secs(10);

/// A JSON body of at most `LEN_MAX` bytes, and the bytes that it came as.
pub(crate) struct Body<T, const LEN_MAX: usize = BODY_LEN_MAX> {
    pub(crate) value: T,
    pub(crate) bytes: Bytes,
}

/// No body, or an empty object: for actions that take no arguments.
pub(crate) struct NoBody {
    pub(crate) bytes: Bytes,
}

/// The variable parts of the path.
pub(crate) struct At<T>(pub(crate) T);

/// The query's parameters.
pub(crate) struct Params<T>(pub(crate) T);

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Empty {}

impl<T: DeserializeOwned, const LEN_MAX: usize> FromRequest<Arc<App>> for Body<T, LEN_MAX> {
    type Rejection = ApiError;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, ApiError> {
        check_content_type(request.headers())?;
        let contract = app.contract;
        let operation = contract.operation(request.extensions(), request.method());
        let bytes = read_body(request, LEN_MAX).await?;
        let value = read_json(&bytes, |body| contract.check_body(operation, body))?;
        Ok(Self { value, bytes })
    }
}

impl FromRequest<Arc<App>> for NoBody {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &Arc<App>) -> Result<Self, ApiError> {
        let typed = check_content_type(request.headers());
        let bytes = read_body(request, BODY_LEN_MAX).await?;
        if !bytes.is_empty() {
            typed?;
            let Empty {} = read_json(&bytes, refuse_members)?;
        }
        Ok(Self { bytes })
    }
}

fn refuse_members(body: &Value) -> Vec<Violation> {
    let name = body.as_object().and_then(|members| members.keys().next());
    let fault = |name: &String| {
        let at = member("", &shortened(name));
        Violation::new(
            at,
            "unknown_field",
            "is not a known field; this request has no fields",
        )
    };
    name.map(fault).into_iter().collect()
}

impl<T: DeserializeOwned + Send> FromRequestParts<Arc<App>> for At<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        match Path::from_request_parts(parts, app).await {
            Ok(Path(names)) => Ok(Self(names)),
            Err(_) => Err(ApiError::malformed(
                "a `%` in the path does not begin a character in UTF-8, such as %C3%A9 for é",
            )),
        }
    }
}

impl<T: DeserializeOwned + Send> FromRequestParts<Arc<App>> for Params<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let read = Query::try_from_uri(&parts.uri).map(|Query(params)| Self(params));
        std::future::ready(read).await.map_err(|error| {
            let detail = explained(parts, app).unwrap_or_else(|| shortened(&error.body_text()));
            ApiError::new(ErrorCode::InvalidParameter, detail)
        })
    }
}

/// What is wrong with a query, by what the API document says of its parameters.
fn explained(parts: &Parts, app: &App) -> Option<String> {
    let operation = app.contract.operation(&parts.extensions, &parts.method)?;
    let Query(given) = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri).ok()?;
    query_fault(operation, &given)
}

/// Reads a body of at most `len_max` bytes.
pub(crate) async fn read_body(request: Request, len_max: usize) -> Result<Bytes, ApiError> {
    let announced = request
        .headers()
        .get(header::CONTENT_LENGTH)
        .and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    let too_large = || {
        let detail = format!("the body is too large: at most {len_max} bytes are accepted");
        ApiError::new(ErrorCode::BodyTooLarge, detail)
    };
    if announced.is_some_and(|len| usize::try_from(len).map_or(true, |len| len > len_max)) {
        return Err(too_large());
    }
    let reading = axum::body::to_bytes(request.into_body(), len_max + 1);
    let bytes = tokio::time::timeout(BODY_LIMIT, reading)
        .await
        .map_err(|_| {
            ApiError::new(
                ErrorCode::RequestTimeout,
                "the body did not arrive within 10 seconds",
            )
        })?;
    match bytes {
        Ok(bytes) if bytes.len() <= len_max => Ok(bytes),
        Ok(_) => Err(too_large()),
        Err(error) if is_over_limit(&error) => Err(too_large()),
        Err(_) => Err(ApiError::malformed("the body ended before it was complete")),
    }
}

/// axum names this error only as the source of another.
fn is_over_limit(error: &axum::Error) -> bool {
    std::error::Error::source(error)
        .is_some_and(|source| source.to_string().contains("length limit"))
}

/// The value of a header that may be there once.
pub(crate) fn single<'a>(parts: &'a Parts, name: &HeaderName) -> Result<Option<&'a str>, ApiError> {
    let mut values = parts.headers.get_all(name).iter();
    let (first, second) = (values.next(), values.next());
    if second.is_some() {
        return Err(ApiError::malformed(format!(
            "the header `{name}` was sent more than once"
        )));
    }
    first.map(|value| value.to_str()).transpose().map_err(|_| {
        ApiError::malformed(format!(
            "the header `{name}` must contain only visible ASCII characters"
        ))
    })
}

fn check_content_type(headers: &HeaderMap) -> Result<(), ApiError> {
    let refused = |what: &str| {
        let detail = format!("{what}; send `Content-Type: application/json`");
        Err(ApiError::new(ErrorCode::UnsupportedMediaType, detail))
    };
    let mut types = headers.get_all(header::CONTENT_TYPE).iter();
    let given = match (types.next(), types.next()) {
        (None, _) => return refused("the request does not say that its body is JSON"),
        (Some(_), Some(_)) => return refused("`Content-Type` was sent more than once"),
        (Some(given), None) => given.to_str().unwrap_or_default().to_ascii_lowercase(),
    };
    let mut parts = given.split(';').map(str::trim);
    let media_type = parts.next().unwrap_or_default();
    if media_type != "application/json" && media_type != MERGE_PATCH_JSON {
        let media_type = shortened(media_type);
        return refused(&format!(
            "the body is {media_type:?}, and only JSON is accepted"
        ));
    }
    if parts.any(|part| !matches!(part, "" | "charset=utf-8" | "charset=\"utf-8\"")) {
        return refused("the body is not in UTF-8");
    }
    Ok(())
}
