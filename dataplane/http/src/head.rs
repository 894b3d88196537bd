//! Reads the head of a request: its login, its headers and its query.

use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::HeaderMap;
use hyper::header::{
    AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE, HOST, HeaderName, IF_MATCH, IF_NONE_MATCH,
};
use percent_encoding::percent_decode_str;
use sha2::{Digest as _, Sha256};
use tessera_frontend::HttpCaller;
use tessera_listeners::HttpPeer;
use tessera_mqtt::{MqttString, Password};
use tessera_tenancy::{GeneratedSecret, MessageError, MessageErrorCode, NewMessage};

use crate::client::Login;
use crate::json::shortened;
use crate::refusal::unauthenticated;

/// Bytes of an `Idempotency-Key`.
pub(crate) const IDEMPOTENCY_KEY_LEN_MAX: usize = 255;
const JSON_TYPES: [&[u8]; 2] = [b"application/json", b"application/merge-patch+json"];

static IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// The other end of an HTTP connection.
#[derive(Debug)]
pub(crate) struct Origin {
    peer: HttpPeer,
    /// A hash of the server name and the certificates of its TLS handshake.
    handshake: [u8; 32],
}

/// Who sends a request, as the request says.
pub(crate) struct Caller<'a> {
    origin: &'a Origin,
    address: SocketAddr,
    host: &'a [u8],
    authorization: &'a [u8],
    /// The same for all requests that may share an inner connection.
    pub(crate) pool_key: Vec<u8>,
}

impl Origin {
    pub(crate) fn new(peer: HttpPeer) -> Self {
        let mut hash = Sha256::new();
        if let Some(details) = peer.handshake() {
            let names = details
                .server_names
                .iter()
                .map(|name| (0_u8, name.as_bytes()));
            for (kind, part) in names.chain(details.certificates.iter().map(|der| (1, &der[..]))) {
                hash.update([kind]);
                hash.update(part.len().to_be_bytes());
                hash.update(part);
            }
        }
        Self {
            peer,
            handshake: hash.finalize().into(),
        }
    }

    pub(crate) fn caller<'a>(&'a self, headers: &'a HeaderMap) -> Result<Caller<'a>, MessageError> {
        let address = self.peer.address(headers).ok_or_else(|| {
            malformed(
                "a proxy must name the client's address in the header X-Forwarded-For".to_owned(),
            )
        })?;
        let host = single(headers, &HOST)?.unwrap_or_default();
        let authorization = single(headers, &AUTHORIZATION)?.unwrap_or_default();
        let ip = match address.ip() {
            IpAddr::V4(ip) => ip.to_ipv6_mapped(),
            IpAddr::V6(ip) => ip,
        };
        // No header contains a line feed.
        let parts: [&[u8]; 5] = [&self.handshake, &ip.octets(), host, b"\n", authorization];
        Ok(Caller {
            origin: self,
            address,
            host,
            authorization,
            pool_key: parts.concat(),
        })
    }
}

impl Caller<'_> {
    /// What its CONNECT has. Without `Authorization`, a client certificate may still say who it is.
    pub(crate) fn login(&self) -> Result<Login, MessageError> {
        let (username, password) = match self.authorization {
            [] => (None, None),
            header => credentials(header).ok_or_else(unauthenticated)?,
        };
        let mut peer = self.origin.peer.of_request(self.address, self.host);
        peer.details.get_or_insert_default().http = Some(HttpCaller::Device);
        Ok(Login {
            username,
            password,
            peer,
        })
    }
}

fn credentials(header: &[u8]) -> Option<(Option<MqttString>, Option<Password>)> {
    let (scheme, value) = str::from_utf8(header).ok()?.split_once(' ')?;
    if scheme.eq_ignore_ascii_case("bearer") {
        return Some((None, Some(Password::new(value.trim().to_owned()))));
    }
    let pair = STANDARD
        .decode(value.trim())
        .ok()
        .filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    let (username, password) = pair.split_at(colon_in(&pair)?);
    let username = str::from_utf8(username).ok()?;
    let username = Some(MqttString::try_from(username).ok()?).filter(|name| !name.is_empty());
    Some((username, Some(Password::new(password[1..].to_vec()))))
}

/// Where the user name ends: at the first colon, as RFC 7617 says. But the names of devices may contain colons, so a
/// generated secret at the end is recognized.
fn colon_in(pair: &[u8]) -> Option<usize> {
    let last = pair.iter().rposition(|byte| *byte == b':')?;
    let is_secret = str::from_utf8(&pair[last + 1..])
        .is_ok_and(|text| GeneratedSecret::parse_device(text).is_ok());
    match is_secret {
        true => Some(last),
        false => pair.iter().position(|byte| *byte == b':'),
    }
}

pub(crate) fn idempotency_key(headers: &HeaderMap) -> Result<Option<&str>, MessageError> {
    let Some(key) = single(headers, &IDEMPOTENCY_KEY)? else {
        return Ok(None);
    };
    let is_valid =
        (1..=IDEMPOTENCY_KEY_LEN_MAX).contains(&key.len()) && key.iter().all(u8::is_ascii_graphic);
    let key = str::from_utf8(key).ok().filter(|_| is_valid);
    key.map(Some).ok_or_else(|| {
        malformed(format!(
            "`Idempotency-Key` must have 1 to {IDEMPOTENCY_KEY_LEN_MAX} visible ASCII characters"
        ))
    })
}

/// Refuses a body that is compressed, and one that should be JSON and does not say so.
pub(crate) fn check_media_type(headers: &HeaderMap, is_json: bool) -> Result<(), MessageError> {
    let media_type = single(headers, &CONTENT_TYPE)?.unwrap_or_default();
    let media_type = media_type
        .split(|byte| *byte == b';')
        .next()
        .unwrap_or_default();
    let detail = if headers
        .get(CONTENT_ENCODING)
        .is_some_and(|encoding| encoding != "identity")
    {
        "the body may not be compressed"
    } else if is_json
        && !JSON_TYPES
            .iter()
            .any(|json| media_type.trim_ascii().eq_ignore_ascii_case(json))
    {
        "send `Content-Type: application/json`, or use `/v1/messages?topic=` if the body is the payload"
    } else {
        return Ok(());
    };
    Err(MessageError::new(
        MessageErrorCode::UnsupportedMediaType,
        detail,
    ))
}

/// Nothing on this port has an `ETag`. A write that ignored its condition would replace what the caller wants to keep.
pub(crate) fn refuse_conditions(headers: &HeaderMap) -> Result<(), MessageError> {
    match [IF_MATCH, IF_NONE_MATCH]
        .iter()
        .find(|name| headers.contains_key(*name))
    {
        Some(name) => Err(malformed(format!(
            "this port does not support the header `{name}`: the REST API has conditional writes of retained messages"
        ))),
        None => Ok(()),
    }
}

/// The same as [`message_in_query`], where only the topic may be given.
pub(crate) fn topic_in_query(query: &str) -> Result<NewMessage, MessageError> {
    let mut pairs = query.split('&').filter(|pair| !pair.is_empty());
    match pairs.all(|pair| pair.starts_with("topic=")) {
        true => message_in_query(query),
        false => Err(invalid_parameter(
            "this path has only the parameter `topic`".to_owned(),
        )),
    }
}

/// The message that a query describes, without its payload.
pub(crate) fn message_in_query(query: &str) -> Result<NewMessage, MessageError> {
    let (mut topic, mut new) = (None, NewMessage::default());
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        match name {
            "topic" => set(&mut topic, (name, value), "a string")?,
            "qos" => set(&mut new.qos, (name, value), "0, 1 or 2")?,
            "retain" => set(&mut new.retain, (name, value), "true or false")?,
            "expiry_seconds" => set(
                &mut new.expiry_seconds,
                (name, value),
                "a whole number of seconds",
            )?,
            "content_type" => set(&mut new.content_type, (name, value), "a string")?,
            _ => {
                let known = "topic, qos, retain, expiry_seconds and content_type";
                return Err(invalid_parameter(format!(
                    "{:?} is no parameter; there are {known}",
                    shortened(name)
                )));
            }
        }
    }
    new.topic =
        topic.ok_or_else(|| invalid_parameter("a query needs the parameter `topic`".to_owned()))?;
    Ok(new)
}

fn set<T: FromStr>(
    member: &mut Option<T>,
    (name, value): (&str, &str),
    expected: &str,
) -> Result<(), MessageError> {
    let value = value.replace('+', " ");
    let value = percent_decode_str(&value)
        .decode_utf8()
        .ok()
        .and_then(|text| text.parse().ok());
    let value = value.ok_or_else(|| invalid_parameter(format!("`{name}` must be {expected}")))?;
    match member.replace(value) {
        None => Ok(()),
        Some(_) => Err(invalid_parameter(format!(
            "`{name}` was sent more than once"
        ))),
    }
}

pub(crate) fn invalid_parameter(detail: String) -> MessageError {
    MessageError::new(MessageErrorCode::InvalidParameter, detail)
}

fn malformed(detail: String) -> MessageError {
    MessageError::new(MessageErrorCode::MalformedRequest, detail)
}

/// The value of a header that may be there once.
fn single<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Result<Option<&'a [u8]>, MessageError> {
    let mut values = headers.get_all(name).iter();
    match (values.next(), values.next()) {
        (first, None) => Ok(first.map(|value| value.as_bytes())),
        (_, Some(_)) => Err(malformed(format!(
            "the header `{name}` was sent more than once"
        ))),
    }
}
