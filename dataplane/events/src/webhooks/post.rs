//! One request to a webhook, and what became of it.

use std::borrow::Borrow;
use std::sync::atomic::Ordering;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use tessera_egress::{BACKGROUND_REQUEST_TIME_MAX, RequestError, SigningKey};
use tessera_tenancy::event_request::{BodyExcerpt, WebhookAttempt, WebhookExchange};
use tessera_tenancy::findings::Finding;
use tessera_tenancy::object::{EventWebhook, WebhookFormat};
use tokio::time::Instant;

use super::bounds::REQUESTED_PAUSE_MAX;
use super::excerpt::{self, REDACTED};
use super::history::RequestedPause;
use super::{Shared, WebhookKey};
use crate::event::short_text;

/// The status with which a receiver says that it wants no more requests.
const GONE: u16 = 410;

/// What is the same in each attempt, so that the receiver notices what it has already.
pub(super) struct Request {
    id: String,
    events: u32,
    content_type: &'static str,
    body: Bytes,
    time_max: Duration,
}

/// What a receiver has responded.
struct Reply {
    status: u16,
    retry_after: Option<Duration>,
    body: Option<BodyExcerpt>,
}

/// Why a request was not accepted.
struct Failure {
    status: Option<u16>,
    /// For how long the receiver wants no request.
    pause: Option<Duration>,
    for_operator: String,
    for_tenant: String,
}

/// How many of the events that wait go into the next request.
pub(super) fn events_per_request(format: WebhookFormat, waiting: usize) -> usize {
    match format {
        WebhookFormat::Batch => waiting,
        WebhookFormat::Single => waiting.min(1),
    }
}

impl Request {
    /// Takes as many events as [`events_per_request`] says.
    pub(super) fn new(id: String, format: WebhookFormat, events: &[impl Borrow<str>]) -> Self {
        debug_assert_eq!(events.len(), events_per_request(format, events.len()));
        let (content_type, body) = match format {
            WebhookFormat::Batch => (
                "application/cloudevents-batch+json",
                format!("[{}]", events.join(",")),
            ),
            WebhookFormat::Single => ("application/json", events.concat()),
        };
        Self {
            id,
            events: u32::try_from(events.len()).unwrap_or(u32::MAX),
            content_type,
            body: body.into(),
            time_max: BACKGROUND_REQUEST_TIME_MAX,
        }
    }

    /// The same request with a shorter timeout.
    pub(super) fn within(self, time_max: Duration) -> Self {
        Self { time_max, ..self }
    }

    /// What is remembered of it. With the signature, a reader could send the request again.
    fn exchange(
        &self,
        webhook: &EventWebhook,
        seconds: u64,
        response: Option<BodyExcerpt>,
    ) -> WebhookExchange {
        let timestamp = seconds.to_string();
        let own = [
            ("content-type", self.content_type),
            ("webhook-id", self.id.as_str()),
            ("webhook-timestamp", timestamp.as_str()),
            ("webhook-signature", REDACTED),
        ];
        let headers = webhook
            .headers
            .names()
            .map(|name| (name, REDACTED))
            .chain(own);
        WebhookExchange {
            headers: headers
                .map(|(name, value)| (name.to_ascii_lowercase(), value.to_owned()))
                .collect(),
            request: excerpt::of_request(&self.body),
            response,
        }
    }
}

impl Reply {
    /// Returns the status with which the request was accepted.
    fn accepted(self) -> Result<u16, Failure> {
        match self.status {
            200..300 => Ok(self.status),
            _ => Err(Failure::of_response(self.status, self.retry_after)),
        }
    }
}

impl Shared {
    /// Sends a request once, and notes the outcome in the metrics, in the node's log and in the webhook's history.
    pub(super) async fn attempt(
        &self,
        key: WebhookKey,
        webhook: &EventWebhook,
        request: &Request,
    ) -> WebhookAttempt {
        let (tenant, name, at_ms) = (key.0, &webhook.name, date_ms());
        let (began, seconds) = (Instant::now(), at_ms / 1_000);
        let mut reply = self.post(webhook, request, seconds).await;
        let duration_ms = u32::try_from(began.elapsed().as_millis()).ok();
        let response = reply.as_mut().ok().and_then(|reply| reply.body.take());
        let (status, error) = match reply.and_then(Reply::accepted) {
            Ok(status) => {
                self.accepted.fetch_add(1, Ordering::Relaxed);
                if let Some(lasted) = self
                    .histories
                    .with(key, |history| history.outage.note_success())
                {
                    tracing::warn!(%tenant, webhook = %name, ?lasted, "a webhook takes events again");
                }
                (Some(status), None)
            }
            Err(failure) => {
                self.failed.fetch_add(1, Ordering::Relaxed);
                if self
                    .histories
                    .with(key, |history| history.outage.note_failure())
                {
                    tracing::warn!(%tenant, webhook = %name, error = failure.for_operator, "a webhook takes no events");
                }
                if let Some(pause) = failure.pause {
                    let (until, webhook) = (Instant::now() + pause, webhook.clone());
                    self.histories.with(key, |history| {
                        history.requested_pause = Some(RequestedPause { until, webhook });
                    });
                }
                (failure.status, Some(failure.for_tenant))
            }
        };
        self.note_outcome(key, webhook, error.is_some());
        let attempt = WebhookAttempt {
            at_ms,
            events: request.events,
            status,
            error,
            duration_ms,
            exchange: Some(Box::new(request.exchange(webhook, seconds, response))),
        };
        self.histories.add(key, attempt.clone());
        attempt
    }

    /// Each failure is a finding, and so is the first success after one or after a start.
    fn note_outcome(
        &self,
        key @ (tenant, id): WebhookKey,
        webhook: &EventWebhook,
        is_failing: bool,
    ) {
        let was_working = self.histories.with(key, |history| {
            std::mem::replace(&mut history.is_reported_working, !is_failing)
        });
        if is_failing || !was_working {
            let name = webhook.name.to_string();
            self.findings.add(
                tenant,
                Finding::Webhook {
                    id,
                    name,
                    is_failing,
                },
            );
        }
    }

    async fn post(
        &self,
        webhook: &EventWebhook,
        request: &Request,
        seconds: u64,
    ) -> Result<Reply, Failure> {
        let to = self.client.check_url(&webhook.url);
        let to = to.map_err(|error| Failure::new(None, error.to_string()))?;
        let keys = SigningKey::parse_all(webhook.secret.signing_keys(seconds));
        let keys = keys.map_err(|error| Failure::new(None, error.to_string()))?;
        let mut headers = vec![("content-type", request.content_type)];
        headers.extend(webhook.headers.expose());
        let client = self.client.clone().with_time(request.time_max);
        let sending = client.post_signed(
            &to,
            &keys,
            (&request.id, seconds),
            &headers,
            request.body.clone(),
        );
        match sending.await {
            Ok(response) => Ok(Reply {
                status: response.status,
                retry_after: response.retry_after,
                body: excerpt::of_response(&response, webhook, seconds),
            }),
            // Only the status decides whether the events were accepted.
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
            ) => Ok(Reply {
                status,
                retry_after,
                body: None,
            }),
            Err(error) => Err(error.into()),
        }
    }
}

impl Failure {
    fn of_response(status: u16, retry_after: Option<Duration>) -> Self {
        let (pause, cause) = match (status, retry_after) {
            (GONE, _) => (REQUESTED_PAUSE_MAX, "(Gone)"),
            (_, Some(pause)) => (pause.min(REQUESTED_PAUSE_MAX), "with Retry-After"),
            (_, None) => return Self::new(Some(status), format!("status {status}")),
        };
        let seconds = pause.as_secs();
        let text = format!(
            "status {status} {cause}: nothing is sent for {seconds} seconds, unless the webhook is changed"
        );
        Self {
            pause: Some(pause),
            ..Self::new(Some(status), text)
        }
    }

    fn new(status: Option<u16>, text: String) -> Self {
        Self {
            status,
            pause: None,
            for_operator: text.clone(),
            for_tenant: text,
        }
    }
}

impl From<RequestError> for Failure {
    /// A tenant must not learn which names the operator's network has, nor their addresses.
    fn from(error: RequestError) -> Self {
        let for_tenant = match &error {
            RequestError::LeadsInside { name, .. }
            | RequestError::LeadsOutside { name, .. }
            | RequestError::NoAddress(name) => {
                format!("{name} has no address that a webhook may have")
            }
            RequestError::NoClient(_) => "this server cannot send HTTPS requests".to_owned(),
            RequestError::NoConnection { .. }
            | RequestError::TimedOut { .. }
            | RequestError::ResponseTooLong { .. }
            | RequestError::ResponseIncomplete { .. }
            | RequestError::Response { .. } => short_text(&error.to_string()),
        };
        Self {
            status: None,
            pause: None,
            for_operator: error.to_string(),
            for_tenant,
        }
    }
}

/// Receivers compare the time of a request with their own clock, so it must be the system's.
pub(super) fn date_ms() -> u64 {
    let since_1970 = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_cannot_tell_a_private_name_from_one_that_does_not_exist() {
        let (name, address) = ("db.example.com".to_owned(), [10, 0, 0, 7].into());
        let unknown = Failure::from(RequestError::NoAddress(name.clone()));
        let private = Failure::from(RequestError::LeadsInside { name, address });
        assert_eq!(private.for_tenant, unknown.for_tenant);
        assert!(private.for_operator.contains("10.0.0.7"));
    }
}
