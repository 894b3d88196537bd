//! Posts messages as JSON, signed as Standard Webhooks says.

mod batch_size;
#[cfg(test)]
mod tests;

use std::time::{Duration, Instant, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tessera_api_types::worker::Assignment;
use tessera_api_types::{self as api, HttpFormat, IntegrationBatch, IntegrationMessage};
use tessera_egress::{ConnectError, Destination, RequestError, Response, SigningKey};
use tessera_tenancy::TenantId;
use tessera_tenancy::object::WebhookSecret;
use time::OffsetDateTime;

use self::batch_size::BatchSize;
use super::TargetError;
use super::properties::Properties;
use super::quote::quote;
use crate::egress::Egress;
use crate::egress::pace::Paced;
use crate::record::Record;

/// What a tenant may send through one worker to a host that has not confirmed that it wants the requests.
const UNCONFIRMED_REQUESTS_PER_SECOND: u32 = 5;
const UNCONFIRMED_BYTES_PER_SECOND: u32 = 1_000_000;

/// The longest `Retry-After` that is passed on.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(3_600);

pub(crate) struct HttpTarget {
    settings: api::HttpTarget,
    tenant: TenantId,
    tenant_slug: String,
    integration: String,
    signing_secret: Option<WebhookSecret>,
    egress: Egress,
    batch_size: BatchSize,
    /// What the response to the last request has said, if there was one.
    is_confirmed: Option<bool>,
}

impl HttpTarget {
    pub(crate) fn new(
        settings: &api::HttpTarget,
        assignment: &Assignment,
        egress: &Egress,
    ) -> Self {
        Self {
            settings: settings.clone(),
            tenant: assignment.tenant,
            tenant_slug: assignment.tenant_slug.clone(),
            integration: assignment.name.to_string(),
            signing_secret: assignment.signing_secret.clone(),
            egress: egress.clone(),
            batch_size: BatchSize::default(),
            is_confirmed: None,
        }
    }

    pub(crate) fn batch_messages_max(&self) -> usize {
        if self.is_single() {
            1
        } else {
            self.batch_size.get()
        }
    }

    pub(crate) async fn write(&mut self, batch: &[Record]) -> Result<(), TargetError> {
        let id = match batch {
            [only] => only.id.clone(),
            several => batch_id(several),
        };
        self.post(&id, batch).await.map(drop)
    }

    /// Sends an empty batch in either format, so that the receiver has nothing to store.
    pub(crate) async fn test(&mut self) -> Result<String, TargetError> {
        let id = format!("test_{}", since_1970().as_nanos());
        let status = self.post(&id, &[]).await?;
        let worked =
            format!("The endpoint accepted a signed request without messages (status {status}).");
        Ok(match self.notice() {
            Some(notice) => format!("{worked} {notice}"),
            None => worked,
        })
    }

    pub(crate) fn notice(&self) -> Option<String> {
        (self.is_confirmed == Some(false)).then(unconfirmed_notice)
    }

    fn is_single(&self) -> bool {
        self.settings.format == Some(HttpFormat::Single)
    }

    fn body(&self, batch: &[Record]) -> Result<Bytes, TargetError> {
        let json = match batch {
            [only] if self.is_single() => serde_json::to_vec(&json_message(only)),
            _ => serde_json::to_vec(&IntegrationBatch::new(
                self.tenant_slug.clone(),
                self.integration.clone(),
                batch.iter().map(json_message).collect(),
            )),
        };
        json.map(Bytes::from).map_err(unavailable)
    }

    /// Returns the status with which the request was accepted.
    async fn post(&mut self, id: &str, batch: &[Record]) -> Result<u16, TargetError> {
        let body = self.body(batch)?;
        let to = self
            .egress
            .https
            .check_url(&self.settings.url)
            .map_err(unavailable)?;
        if self.is_confirmed.take() != Some(true) && !to.is_private() {
            self.wait_for_turn(&to, body.len()).await?;
        }
        let seconds = since_1970().as_secs();
        let (keys, headers) = (self.signing_keys(seconds)?, self.headers());
        let sending = self
            .egress
            .https
            .post_signed(&to, &keys, (id, seconds), &headers, body);
        let began = Instant::now();
        let sent = sending.await;
        let is_accepted = sent.as_ref().is_ok_and(Response::is_success);
        self.batch_size
            .note_request(batch.len(), began.elapsed(), is_accepted);
        let (status, retry_after, is_confirmed) = match sent {
            Ok(response) => (response.status, response.retry_after, response.is_confirmed),
            Err(RequestError::ResponseTooLong {
                status,
                retry_after,
                ..
            }) => (status, retry_after, to.is_private()),
            Err(error) => return Err(TargetError::unavailable(explain(error))),
        };
        self.is_confirmed = Some(is_confirmed);
        check_status(status, retry_after)
    }

    async fn wait_for_turn(&self, to: &Destination, bytes: usize) -> Result<(), TargetError> {
        let second = Duration::from_secs(1);
        let for_bytes =
            second * u32::try_from(bytes).unwrap_or(u32::MAX) / UNCONFIRMED_BYTES_PER_SECOND;
        let length = for_bytes.max(second / UNCONFIRMED_REQUESTS_PER_SECOND);
        let host = Paced::RequestsTo(to.host().trim_end_matches('.').into());
        if self.egress.pace.take_turn(self.tenant, host, length).await {
            return Ok(());
        }
        Err(TargetError::unavailable(unconfirmed_notice()))
    }

    fn signing_keys(&self, seconds: u64) -> Result<Vec<SigningKey>, TargetError> {
        let secret = self.signing_secret.as_ref();
        let secret =
            secret.ok_or_else(|| unavailable("the signing secret is missing; rotate it"))?;
        SigningKey::parse_all(secret.signing_keys(seconds)).map_err(unavailable)
    }

    fn headers(&self) -> Vec<(&str, &str)> {
        let own = self.settings.headers.iter().flatten();
        own.map(|(name, value)| (name.as_str(), value.expose()))
            .chain([("content-type", "application/json")])
            .collect()
    }
}

/// Receivers skip an id that they know. So two batches have the same one only if they have the same messages.
fn batch_id(batch: &[Record]) -> String {
    let mut hash = Sha256::new();
    for record in batch {
        hash.update(&record.id);
        hash.update([0_u8]);
    }
    format!("batch_{}", BASE64_URL_SAFE_NO_PAD.encode(hash.finalize()))
}

fn json_message(record: &Record) -> IntegrationMessage {
    let (message, properties) = (&record.message, Properties::of(&record.message));
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(record.time_ms) * 1_000_000);
    let time = time.unwrap_or(OffsetDateTime::UNIX_EPOCH);
    let mut json = IntegrationMessage::new(record.id.clone(), time, message.topic.as_str().into());
    json.qos = message.qos.as_u8();
    json.retain = message.retain;
    json.client_id.clone_from(&record.client_id);
    json.username.clone_from(&record.username);
    match str::from_utf8(&message.payload) {
        Ok(text) => json.payload = Some(text.into()),
        Err(_) => json.payload_base64 = Some(BASE64_STANDARD.encode(&message.payload)),
    }
    json.content_type = properties.content_type;
    json.response_topic = properties.response_topic;
    json.correlation_data_base64 = properties.correlation_data_base64;
    json.user_properties = properties.user_properties;
    json
}

/// The body of a response is never shown: it may repeat the secret headers.
fn check_status(status: u16, retry_after: Option<Duration>) -> Result<u16, TargetError> {
    let answered = |advice: &str| format!("the endpoint answered with status {status}{advice}");
    let advice = match status {
        200..300 => return Ok(status),
        400 | 422 => return Err(TargetError::Refused(answered(": it rejects the content"))),
        413 => return Err(TargetError::Refused(answered(": the request is too large"))),
        300..400 => "; redirects are not followed, so enter the final URL",
        401 | 403 => "; check the authentication headers and the signing secret",
        404 | 405 | 410 => "; check the URL, and that it accepts POST",
        429 => ": too many requests",
        _ => "",
    };
    Err(TargetError::Unavailable {
        message: answered(advice),
        retry_after: retry_after.map(|pause| pause.min(RETRY_AFTER_MAX)),
    })
}

/// A tenant must not learn which names the operator's network has, nor their addresses.
fn explain(error: RequestError) -> String {
    match error {
        RequestError::LeadsInside { name, .. }
        | RequestError::LeadsOutside { name, .. }
        | RequestError::NoAddress(name) => ConnectError::NoAddress(name).to_string(),
        RequestError::NoClient(_) => "this worker cannot send HTTPS requests".into(),
        RequestError::NoConnection { .. }
        | RequestError::TimedOut { .. }
        | RequestError::ResponseTooLong { .. }
        | RequestError::Response { .. } => quote(&error.to_string(), None),
    }
}

fn unconfirmed_notice() -> String {
    format!(
        "Delivery to this host is limited to {UNCONFIRMED_REQUESTS_PER_SECOND} requests and 1 MB per second. \
         To lift the limit, add the header \"WebHook-Allowed-Origin: *\" to the endpoint's responses."
    )
}

fn unavailable(error: impl ToString) -> TargetError {
    TargetError::unavailable(error.to_string())
}

fn since_1970() -> Duration {
    UNIX_EPOCH.elapsed().unwrap_or_default()
}
