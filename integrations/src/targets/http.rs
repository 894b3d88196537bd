//! Posts messages as JSON, signed as Standard Webhooks says.

#[cfg(test)]
mod tests;

use std::time::{Duration, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tessera_api_types::worker::Assignment;
use tessera_api_types::{self as api, HttpFormat, IntegrationBatch, IntegrationMessage};
use tessera_egress::{ConnectError, Destination, RequestError, Response, SigningKey};
use tessera_tenancy::object::WebhookSecret;
use time::OffsetDateTime;

use super::properties::Properties;
use crate::egress::Egress;
use crate::egress::pace::{Paced, Sender};
use crate::failure::{Cause, Failure};
use crate::quote::quote;
use crate::record::Record;

const BATCH_MESSAGES_MAX: usize = 256;

/// What a tenant may send through one worker to a host that has not confirmed that it wants the requests.
const UNCONFIRMED_REQUESTS_PER_SECOND: u32 = 5;
const UNCONFIRMED_BYTES_PER_SECOND: u32 = 1_000_000;

/// The longest `Retry-After` that is passed on.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(3_600);

/// A shorter value of a header, or part of a URL, is more likely an ordinary word than a secret.
const HEADER_SECRET_BYTES_MIN: usize = 4;
const URL_SECRET_BYTES_MIN: usize = 12;

pub(crate) struct HttpTarget {
    settings: api::HttpTarget,
    sender: Sender,
    /// Empty for the copies of a template, whose batches have several tenants.
    tenant_slug: String,
    integration: String,
    signing_secret: Option<WebhookSecret>,
    egress: Egress,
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
            sender: Sender::of(assignment),
            tenant_slug: match assignment.is_copy() {
                true => String::new(),
                false => assignment.tenant_slug.clone(),
            },
            integration: assignment.name.to_string(),
            signing_secret: assignment.signing_secret.clone(),
            egress: egress.clone(),
            is_confirmed: None,
        }
    }

    pub(crate) fn batch_messages_max(&self) -> usize {
        if self.is_single() {
            1
        } else {
            BATCH_MESSAGES_MAX
        }
    }

    pub(crate) async fn write(&mut self, batch: &[&Record]) -> Result<(), Failure> {
        let id = match batch {
            [only] => only.id.clone(),
            several => batch_id(several),
        };
        self.post(&id, batch).await.map(drop)
    }

    pub(super) async fn probe(&mut self) -> Result<(), Failure> {
        self.test().await.map(drop)
    }

    /// Sends an empty batch in either format, so that the receiver has nothing to store.
    pub(crate) async fn test(&mut self) -> Result<String, Failure> {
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

    fn body(&self, batch: &[&Record]) -> Result<Bytes, Failure> {
        let json = match batch {
            [only] if self.is_single() => serde_json::to_vec(&json_message(only)),
            _ => serde_json::to_vec(&IntegrationBatch::new(
                self.tenant_slug.clone(),
                self.integration.clone(),
                batch.iter().copied().map(json_message).collect(),
            )),
        };
        json.map(Bytes::from).map_err(Failure::unreached)
    }

    /// Returns the status with which the request was accepted.
    async fn post(&mut self, id: &str, batch: &[&Record]) -> Result<u16, Failure> {
        let body = self.body(batch)?;
        let to = self
            .egress
            .https
            .check_url(&self.settings.url)
            .map_err(Failure::unreached)?;
        if self.is_confirmed.take() != Some(true) && !to.is_private() {
            self.wait_for_turn(&to, body.len()).await?;
        }
        let seconds = since_1970().as_secs();
        let (keys, headers) = (self.signing_keys(seconds)?, self.headers());
        let sending = self
            .egress
            .https
            .post_signed(&to, &keys, (id, seconds), &headers, body);
        let response = match sending.await {
            Ok(response) => response,
            Err(
                RequestError::ResponseTooLong {
                    status,
                    retry_after,
                    ..
                }
                | RequestError::ResponseIncomplete {
                    status,
                    retry_after,
                    ..
                },
            ) => {
                self.is_confirmed = Some(to.is_private());
                return check_status(status, retry_after);
            }
            Err(error) => return Err(explain(error)),
        };
        self.is_confirmed = Some(response.is_confirmed);
        check_status(response.status, response.retry_after)
            .map_err(|failure| failure.with_response(self.quote(&response, seconds)))
    }

    /// The beginning of a response's body, without the secrets of the request.
    fn quote(&self, response: &Response, seconds: u64) -> Option<String> {
        if response.is_from_private_network {
            return None;
        }
        let values = self.settings.headers.iter().flat_map(|all| all.values());
        let words = values.flat_map(|value| value.expose().split([' ', ',', ';']));
        let words: Vec<&str> = words.filter(|word| !is_scheme(word)).collect();
        let logins: Vec<String> = words.iter().copied().filter_map(basic_password).collect();
        let in_headers = words.into_iter().chain(logins.iter().map(String::as_str));
        let in_url = self.settings.url.split(['/', '?', '&', '=']).skip(3);
        let signing = self.signing_secret.iter();
        let secrets = (in_headers.filter(|word| word.len() >= HEADER_SECRET_BYTES_MIN))
            .chain(in_url.filter(|part| part.len() >= URL_SECRET_BYTES_MIN))
            .chain(signing.flat_map(|secret| secret.signing_keys(seconds)));
        Some(quote(&String::from_utf8_lossy(&response.body), secrets))
    }

    async fn wait_for_turn(&self, to: &Destination, bytes: usize) -> Result<(), Failure> {
        let second = Duration::from_secs(1);
        let for_bytes =
            second * u32::try_from(bytes).unwrap_or(u32::MAX) / UNCONFIRMED_BYTES_PER_SECOND;
        let length = for_bytes.max(second / UNCONFIRMED_REQUESTS_PER_SECOND);
        let host = Paced::RequestsTo(to.host().trim_end_matches('.').into());
        if self.egress.pace.take_turn(self.sender, host, length).await {
            return Ok(());
        }
        Err(Failure::unreached(unconfirmed_notice()))
    }

    fn signing_keys(&self, seconds: u64) -> Result<Vec<SigningKey>, Failure> {
        let secret = self.signing_secret.as_ref();
        let secret =
            secret.ok_or_else(|| Failure::unreached("the signing secret is missing; rotate it"))?;
        SigningKey::parse_all(secret.signing_keys(seconds)).map_err(Failure::unreached)
    }

    fn headers(&self) -> Vec<(&str, &str)> {
        let own = self.settings.headers.iter().flatten();
        own.map(|(name, value)| (name.as_str(), value.expose()))
            .chain([("content-type", "application/json")])
            .collect()
    }
}

/// Receivers skip an id that they know. So two batches have the same one only if they have the same messages.
fn batch_id(batch: &[&Record]) -> String {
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
    json.tenant = Some(record.origin.tenant_slug.clone());
    json.tenant_id = Some(record.origin.tenant_id.clone());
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

fn is_scheme(word: &str) -> bool {
    word.eq_ignore_ascii_case("bearer") || word.eq_ignore_ascii_case("basic")
}

/// The password in the credentials of Basic authentication.
fn basic_password(word: &str) -> Option<String> {
    let login = String::from_utf8(BASE64_STANDARD.decode(word).ok()?).ok()?;
    Some(login.split_once(':')?.1.to_owned())
}

fn check_status(status: u16, retry_after: Option<Duration>) -> Result<u16, Failure> {
    let (cause, advice) = match status {
        200..300 => return Ok(status),
        400 => (Cause::Content, ": it rejects the content or the signature"),
        422 => (Cause::Content, ": it rejects the content"),
        413 => (Cause::Content, ": the request is too large"),
        401 => (
            Cause::Unreached,
            "; check the authentication headers and the signing secret",
        ),
        403 => (
            Cause::Unknown,
            "; check the authentication headers, the signing secret and the firewall",
        ),
        300..400 => (
            Cause::Unknown,
            "; redirects are not followed, so enter the final URL",
        ),
        404 | 405 | 410 => (Cause::Unknown, "; check the URL, and that it accepts POST"),
        429 => (Cause::Busy, ": too many requests"),
        503 => (Cause::Busy, ""),
        408 | 504 => (Cause::Slow, ""),
        _ if retry_after.is_some() => (Cause::Busy, ""),
        _ => (Cause::Unknown, ""),
    };
    Err(Failure {
        retry_after: retry_after.map(|pause| pause.min(RETRY_AFTER_MAX)),
        ..Failure::new(
            cause,
            format!("the endpoint answered with status {status}{advice}"),
        )
    })
}

/// A tenant must not learn which names the operator's network has, nor their addresses.
fn explain(error: RequestError) -> Failure {
    let cause = match error {
        RequestError::LeadsInside { name, .. }
        | RequestError::LeadsOutside { name, .. }
        | RequestError::NoAddress(name) => {
            return Failure::unreached(ConnectError::NoAddress(name));
        }
        RequestError::NoClient(_) => {
            return Failure::unreached("this worker cannot send HTTPS requests");
        }
        RequestError::NoConnection { .. } => Cause::Unreached,
        RequestError::TimedOut { .. } => Cause::Slow,
        RequestError::ResponseTooLong { .. }
        | RequestError::ResponseIncomplete { .. }
        | RequestError::Response { .. } => Cause::Unknown,
    };
    Failure::new(cause, quote(&error.to_string(), None))
}

fn unconfirmed_notice() -> String {
    format!(
        "Delivery to this host is limited to {UNCONFIRMED_REQUESTS_PER_SECOND} requests and 1 MB per second. \
         To lift the limit, add the header \"WebHook-Allowed-Origin: *\" to the endpoint's responses."
    )
}

fn since_1970() -> Duration {
    UNIX_EPOCH.elapsed().unwrap_or_default()
}
