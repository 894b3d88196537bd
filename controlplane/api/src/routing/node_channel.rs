//! Lets only nodes use their paths, and encrypts what they get ([`tessera_channel`]).
//!
//! Nodes of 0.5.0 only sign their requests, and get plain text. Delete that after the next release.

use std::sync::{Arc, Once};

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use futures_util::StreamExt as _;
use serde::de::DeserializeOwned;
use tessera_channel::{Channel, Decryptor, Encryptor, encrypted_len};
use tessera_tenancy::FrameKey;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::read_body;
use crate::input::json::read_json;

/// The extension of a request whose body is encrypted.
#[derive(Debug, Clone)]
struct EncryptedBody(Arc<Decryptor>);

/// Refuses a request whose head is not that of a node. Returns what encrypts its response.
pub(super) fn accept(app: &App, request: &mut Request) -> Result<Option<Encryptor>, ApiError> {
    let method = request.method().as_str();
    let target = request.uri().path_and_query();
    let target = target.map_or("", |target| target.as_str());
    let other_key =
        || ApiError::unauthenticated("the node's key is not in the push.key of this control plane");
    if let Some(given) = header_of(request, tessera_channel::HEADER) {
        let channel = Channel::accept(&app.push_key, method, target, given);
        let channel = channel.ok_or_else(other_key)?;
        let body = EncryptedBody(Arc::new(channel.decryptor));
        request.extensions_mut().insert(body);
        return Ok(Some(channel.encryptor));
    }
    let given = header_of(request, FrameKey::HEAD_SIGNATURE_HEADER).ok_or_else(unsigned)?;
    let is_signed = app.push_key.verifies_head(method, target, given);
    is_signed.then_some(None).ok_or_else(other_key)
}

/// Reads the JSON body of a node, of at most `len_max` bytes.
pub(crate) async fn read_from_node<T: DeserializeOwned>(
    app: &App,
    mut request: Request,
    len_max: usize,
) -> Result<T, ApiError> {
    let encrypted = request.extensions_mut().remove::<EncryptedBody>();
    let text = if let Some(mut decryptor) = encrypted.and_then(|body| Arc::into_inner(body.0)) {
        let text = decryptor.decrypt(&read_body(request, encrypted_len(len_max)).await?);
        text.ok().map(Bytes::from)
    } else {
        let signature = header_of(&request, FrameKey::SIGNATURE_HEADER).map(str::to_owned);
        let text = read_body(request, len_max).await?;
        let is_signed = signature.is_some_and(|given| app.push_key.verifies(&text, &given));
        is_signed.then_some(text)
    };
    let text =
        text.ok_or_else(|| ApiError::unauthenticated("the signature of a node is needed"))?;
    read_json(&text, |_| Vec::new())
}

/// Encrypts the body as it is written. A node reads that of no other status.
pub(super) fn encrypt(response: Response, mut encryptor: Encryptor) -> Response {
    if response.status() != StatusCode::OK {
        return response;
    }
    let (mut head, body) = response.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);
    head.headers.remove(FrameKey::SIGNATURE_HEADER);
    let binary = HeaderValue::from_static("application/octet-stream");
    head.headers.insert(header::CONTENT_TYPE, binary);
    let records = (body.into_data_stream())
        .map(move |text| encryptor.encrypt(&text?).map_err(axum::Error::new));
    Response::from_parts(head, Body::from_stream(records))
}

fn header_of<'a>(request: &'a Request, name: &str) -> Option<&'a str> {
    let value = request.headers().get(name)?;
    Some(value.to_str().unwrap_or_default())
}

fn unsigned() -> ApiError {
    const DETAIL: &str = "the signature of a node is needed; a node that sends none is too old for this control plane, so upgrade it";
    // A node logs only the status. Anybody can send such requests, so they must not fill the log.
    static LOGGED: Once = Once::new();
    LOGGED.call_once(|| tracing::warn!("a request to a path of nodes is refused: {DETAIL}"));
    ApiError::unauthenticated(DETAIL)
}
