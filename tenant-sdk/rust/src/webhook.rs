//! Verifies the requests that Tessera sends to your webhooks and HTTP integrations, as [Standard Webhooks](https://www.standardwebhooks.com) says.
//!
//! ```
//! use tessera_sdk::webhook::{HeaderMap, InvalidRequest, Verifier};
//!
//! fn receive(verifier: &Verifier, headers: &HeaderMap, body: &[u8]) -> Result<(), InvalidRequest> {
//!     for event in verifier.events(headers, body)? {
//!         println!("{} {:?}", event.kind, event.data.client_id);
//!     }
//!     Ok(())
//! }
//! ```

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
/// The headers of a request, as the crate `http` has them.
pub use reqwest::header::HeaderMap;
use sha2::Sha256;
use tessera_api_types::{Event, IntegrationBatch, IntegrationMessage};
use time::OffsetDateTime;

/// How far a request's time may be from ours. This bounds how long a recorded request can be replayed.
const TOLERANCE_SECONDS: u64 = 300;

/// Verifies requests with the secret of one webhook.
#[derive(Clone)]
pub struct Verifier(Hmac<Sha256>);

/// The text is no secret of a webhook.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a webhook's secret is `whsec_` and Base64")]
#[non_exhaustive]
pub struct InvalidSecret;

/// Why a request must be refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InvalidRequest {
    /// The request lacks this header, or it cannot be read.
    #[error("the header {0} is missing or malformed")]
    Header(&'static str),
    /// It may be a replay, or a clock is wrong.
    #[error("the request's time is more than {TOLERANCE_SECONDS} seconds away")]
    Time,
    /// It was not signed with this secret, or was changed since.
    #[error("no signature of the request is right")]
    Signature,
    /// Its signature is right, but it has no events.
    #[error("the body is neither an event nor a list of events: {0}")]
    Body(String),
    /// Its signature is right, but it is not from an integration.
    #[error("the body is neither a message nor a batch of messages: {0}")]
    Messages(String),
}

impl Verifier {
    /// Takes the secret that creating or rotating the webhook has shown: `whsec_…`.
    pub fn new(secret: &str) -> Result<Self, InvalidSecret> {
        let key = secret
            .strip_prefix("whsec_")
            .and_then(|text| STANDARD.decode(text).ok());
        let key = key.filter(|key| !key.is_empty()).ok_or(InvalidSecret)?;
        Hmac::new_from_slice(&key)
            .map(Self)
            .map_err(|_length| InvalidSecret)
    }

    /// Verifies the request to an event webhook, and returns its events. One that comes again has the same `id`.
    pub fn events(&self, headers: &HeaderMap, body: &[u8]) -> Result<Vec<Event>, InvalidRequest> {
        self.verify(headers, body)?;
        // A webhook with the format `single` gets an event without a list around it.
        let events = if body.trim_ascii_start().starts_with(b"{") {
            crate::json::read(body).map(|event| vec![event])
        } else {
            crate::json::read(body)
        };
        events.map_err(|error| InvalidRequest::Body(error.to_string()))
    }

    /// Verifies the request of an HTTP integration, and returns its messages. One that comes again has the same `id`.
    pub fn messages(
        &self,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<Vec<IntegrationMessage>, InvalidRequest> {
        self.verify(headers, body)?;
        let batch = serde_json::from_slice(body).map(|batch: IntegrationBatch| batch.messages);
        // An integration with the format `single` sends a message without a batch around it.
        batch.or_else(|error| match serde_json::from_slice(body) {
            Ok(message) => Ok(vec![message]),
            Err(_) => Err(InvalidRequest::Messages(error.to_string())),
        })
    }

    /// Verifies the request to any webhook. `body` must be the bytes as they arrived.
    pub fn verify(&self, headers: &HeaderMap, body: &[u8]) -> Result<(), InvalidRequest> {
        let header = |name: &'static str| {
            let text = headers.get(name).and_then(|value| value.to_str().ok());
            text.ok_or(InvalidRequest::Header(name))
        };
        let (id, timestamp) = (header("webhook-id")?, header("webhook-timestamp")?);
        let seconds: i64 = timestamp
            .parse()
            .map_err(|_| InvalidRequest::Header("webhook-timestamp"))?;
        if seconds.abs_diff(OffsetDateTime::now_utc().unix_timestamp()) > TOLERANCE_SECONDS {
            return Err(InvalidRequest::Time);
        }
        let mut mac = self.0.clone();
        mac.update(format!("{id}.{timestamp}.").as_bytes());
        mac.update(body);
        let is_signed = header("webhook-signature")?
            .split(' ')
            .filter_map(|signature| STANDARD.decode(signature.strip_prefix("v1,")?).ok())
            // This compares in constant time.
            .any(|signature| mac.clone().verify_slice(&signature).is_ok());
        is_signed.then_some(()).ok_or(InvalidRequest::Signature)
    }
}

/// Leaves out the secret.
impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verifier").finish_non_exhaustive()
    }
}
