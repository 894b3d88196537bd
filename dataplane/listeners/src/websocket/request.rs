//! The request with which a client begins a WebSocket, and the answer.

use std::io;
use std::time::Duration;

use ipnet::IpNet;
use tessera_frontend::Peer;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio_tungstenite::tungstenite::Error;
use tokio_tungstenite::tungstenite::handshake::machine::TryParse as _;
use tokio_tungstenite::tungstenite::handshake::server::{
    ErrorResponse, Request, Response, create_response, write_response,
};
use tokio_tungstenite::tungstenite::http::uri::Authority;
use tokio_tungstenite::tungstenite::http::{HeaderValue, StatusCode, header};

use super::forwarded;
use crate::peer;

/// Subprotocols that are taken: the standard's, and the one of clients from before MQTT 3.1.1.
const SUBPROTOCOLS: [&str; 2] = ["mqtt", "mqttv3.1"];
/// Bytes of a request. Browsers send their cookies with it.
const REQUEST_BYTES_MAX: usize = 16 * 1024;

/// How long a refused client may go on sending.
const REST_MAX: Duration = Duration::from_secs(1);

/// Why a request did not lead to a WebSocket.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WebSocketError {
    #[error(transparent)]
    Network(#[from] io::Error),
    #[error("answered with {status}: {text}")]
    Refused { status: StatusCode, text: String },
    #[error(transparent)]
    Response(Error),
}

impl WebSocketError {
    fn refused(status: StatusCode, text: impl Into<String>) -> Self {
        Self::Refused {
            status,
            text: text.into(),
        }
    }
}

/// Reads the request and answers it. Returns the bytes that came after it. Notes in `peer` which host it names
/// and, unless `proxies` is empty, for whom the proxy sends it.
pub(super) async fn answer(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    peer: &mut Peer,
    proxies: &[IpNet],
) -> Result<Vec<u8>, WebSocketError> {
    let judged = read(stream).await.and_then(|(request, rest)| {
        let response = judge(&request)?;
        if !proxies.is_empty() {
            peer.address = forwarded::client(request.headers(), proxies).ok_or_else(|| {
                bad_request("a proxy must name the client's address in the header X-Forwarded-For")
            })?;
        }
        Ok((request, response, rest))
    });
    let mut bytes = Vec::new();
    let (request, response, rest) = match judged {
        Ok(judged) => judged,
        Err(WebSocketError::Refused { status, text }) => {
            write_refusal(status, &text, &mut bytes).map_err(WebSocketError::Response)?;
            stream.write_all(&bytes).await?;
            stream.shutdown().await?;
            read_rest(stream).await;
            return Err(WebSocketError::Refused { status, text });
        }
        Err(error) => return Err(error),
    };
    write_response(&mut bytes, &response).map_err(WebSocketError::Response)?;
    stream.write_all(&bytes).await?;
    stream.flush().await?;
    if let Some(host) = host(&request) {
        peer::add_server_name(peer, host.host());
    }
    Ok(rest)
}

/// Reads what the client still sends. Otherwise the system would reset the connection, and the client could not read why
/// it was refused.
async fn read_rest(stream: &mut (impl AsyncRead + Unpin)) {
    let mut nowhere = tokio::io::sink();
    let reading = tokio::io::copy(stream, &mut nowhere);
    // It does not matter how the connection ends.
    drop(tokio::time::timeout(REST_MAX, reading).await);
}

async fn read(stream: &mut (impl AsyncRead + Unpin)) -> Result<(Request, Vec<u8>), WebSocketError> {
    let mut bytes = Vec::new();
    let mut searched = 0;
    loop {
        if stream.read_buf(&mut bytes).await? == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        // The request ends with an empty line. It is parsed only once, also if it comes byte by byte.
        let is_complete = bytes[searched..].windows(4).any(|four| four == b"\r\n\r\n");
        if is_complete {
            break;
        }
        searched = bytes.len().saturating_sub(3);
        if bytes.len() >= REQUEST_BYTES_MAX {
            let text = format!("a request may have {REQUEST_BYTES_MAX} bytes");
            let status = StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE;
            return Err(WebSocketError::refused(status, text));
        }
    }
    match Request::try_parse(&bytes) {
        Ok(Some((length, request))) => Ok((request, bytes.split_off(length))),
        Ok(None) => Err(bad_request("the request is not complete")),
        Err(error) => Err(bad_request(error.to_string())),
    }
}

fn bad_request(text: impl Into<String>) -> WebSocketError {
    WebSocketError::refused(StatusCode::BAD_REQUEST, text)
}

/// Accepts a request for MQTT, and tells every other one what is wrong. The path does not matter: clients differ in their
/// defaults.
fn judge(request: &Request) -> Result<Response, WebSocketError> {
    if request.headers().get_all(header::HOST).iter().count() > 1 {
        return Err(bad_request("there must be one header Host"));
    }
    let response = create_response(request);
    let mut response = response.map_err(|error| bad_request(error.to_string()))?;
    let offered = request.headers().get_all(header::SEC_WEBSOCKET_PROTOCOL);
    let offered = offered.iter().filter_map(|value| value.to_str().ok());
    let mut offered = offered.flat_map(|value| value.split(',')).map(str::trim);
    let chosen = offered.find_map(|name| SUBPROTOCOLS.into_iter().find(|known| *known == name));
    let Some(chosen) = chosen else {
        let text = "the header Sec-WebSocket-Protocol must offer \"mqtt\"";
        return Err(bad_request(text));
    };
    let chosen = HeaderValue::from_static(chosen);
    response
        .headers_mut()
        .insert(header::SEC_WEBSOCKET_PROTOCOL, chosen);
    Ok(response)
}

fn host(request: &Request) -> Option<Authority> {
    let host = request.headers().get(header::HOST)?;
    Authority::try_from(host.as_bytes()).ok()
}

fn write_refusal(status: StatusCode, text: &str, bytes: &mut Vec<u8>) -> Result<(), Error> {
    let mut response = ErrorResponse::new(None);
    *response.status_mut() = status;
    let headers = response.headers_mut();
    let plain = HeaderValue::from_static("text/plain; charset=utf-8");
    headers.insert(header::CONTENT_TYPE, plain);
    headers.insert(header::CONTENT_LENGTH, (text.len() + 1).into());
    headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    write_response(&mut *bytes, &response)?;
    bytes.extend_from_slice(text.as_bytes());
    bytes.push(b'\n');
    Ok(())
}
