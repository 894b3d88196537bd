//! Logins that a web service of the tenant decides: those of devices without a credential.
//!
//! The service is asked with a signed request. What it allows is remembered for as long as the tenant says; what it
//! refuses is asked again. If it fails, the device is refused.

mod health;

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::{Duration, Instant};

use moka::sync::Cache;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tessera_config::Config;
use tessera_egress::{HttpsClient, RequestError, SigningKey};
use tessera_tenancy::encoding::to_utf8;
use tessera_tenancy::object::LoginWebhook;
use tessera_tenancy::{DeviceUsername, ObjectId, ServerKey, TenantId, TenantObject};
use tokio::sync::Semaphore;

use self::health::{Failure, HashedLogin, Health};
use crate::failures::Failures;
use crate::identity::LoggedIn;
use crate::namesake;
use crate::provider::{LoginFuture, LoginProvider, LoginRequest, Shown};
use crate::refused::RefusedCause;

/// Requests to one service at the same time.
const REQUESTS_MAX: usize = 16;

/// Logins that may wait for one service. More are refused.
const WAITING_MAX: usize = 1_024;

/// Services of one tenant that are asked, one after the other.
const SERVICES_MAX: usize = 4;

/// Answers that are remembered. Each takes some 150 bytes.
const ANSWERS_MAX: u64 = 131_072;

/// The longest time that an answer is remembered, whatever the tenant says.
const REMEMBERED_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Services that were asked lately. Each takes some 300 bytes, and up to 3 KB while logins fail.
const KNOWN_SERVICES_MAX: u64 = 16_384;

/// Names an answer: its tenant, and a digest of all that was asked.
type Entry = (TenantId, [u8; 32]);

/// The login provider that asks a tenant's web service about devices that have no credential.
#[derive(Debug)]
pub(crate) struct Webhooks {
    config: Config,
    client: HttpsClient,
    /// Hides what is remembered. `None`: the system gave no random key, so nothing is.
    key: Option<ServerKey>,
    /// Until when the answer holds.
    allowed: Cache<Entry, Instant>,
    services: Cache<(TenantId, ObjectId), Arc<Service>>,
    /// The passwords that the services have refused. Their times count from `started`.
    failures: Failures,
    /// The same for unclear answers. They are limited too, because a service may answer so to every wrong password. But it may
    /// also be down, so its devices must not be told of wrong passwords, which would make them give up.
    unclear_answers: Failures,
    started: Instant,
    hasher: RandomState,
}

/// What is known of a web service.
#[derive(Debug)]
struct Service {
    health: Mutex<Health>,
    requests: Semaphore,
    waiting: Semaphore,
}

/// The body of a request to the service.
#[derive(Serialize)]
struct WebhookRequest<'a> {
    username: &'a str,
    /// Characters that are not UTF-8 are replaced.
    password: &'a str,
    client_id: &'a str,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    server_name: Option<&'a str>,
}

/// The body of the service's response.
#[derive(Deserialize)]
struct WebhookResponse {
    allow: bool,
}

impl Webhooks {
    pub(crate) fn new(config: Config, client: HttpsClient) -> Self {
        let mut key = [0; 32];
        let is_random = getrandom::fill(&mut key).is_ok();
        Self {
            config,
            client,
            key: is_random.then(|| ServerKey::from_bytes(key)),
            allowed: Cache::new(ANSWERS_MAX),
            services: Cache::new(KNOWN_SERVICES_MAX),
            failures: Failures::new(),
            unclear_answers: Failures::new(),
            started: Instant::now(),
            hasher: RandomState::new(),
        }
    }

    /// Whether a service of the tenant decides about this login: the device shows a password, and its user name has no
    /// credential, or one that only gives it its rights.
    pub(crate) fn decide_about(&self, request: &LoginRequest<'_>) -> bool {
        let shows_password = match request.shown {
            Shown::Password(_) | Shown::Secret(_) => true,
            Shown::Nothing | Shown::Token { .. } => false,
        };
        shows_password && is_asked_about(&self.config, request.tenant, request.username)
    }

    async fn ask_all(&self, request: &LoginRequest<'_>) -> Result<LoggedIn, RefusedCause> {
        let objects = self.config.objects(request.tenant);
        let body = request_body(request);
        let (mut cause, mut counted) = (RefusedCause::UnknownUser, None);
        let address = request.attempt.peer.address.ip();
        let guesser = self
            .failures
            .in_tenant(address, request.tenant, request.username);
        let is_over = |failures: &Failures| failures.is_over(guesser, self.started.elapsed());
        for (id, webhook) in objects.iter().filter_map(as_webhook).take(SERVICES_MAX) {
            let entry = self.entry(request.tenant, webhook, &body);
            let is_allowed = if self.is_remembered(entry) {
                Ok(Ok(true))
            } else if is_over(&self.failures) {
                Err(RefusedCause::TooManyFailures)
            } else if is_over(&self.unclear_answers) {
                Err(RefusedCause::WebhookFailed(
                    "it failed too often for this IP address, and will be retried later".into(),
                ))
            } else {
                self.ask(request, (id, webhook), &body).await
            };
            match is_allowed {
                Ok(Ok(true)) => {
                    self.remember(entry, webhook);
                    return self.logged_in(request, id);
                }
                Ok(Ok(false)) => {
                    (cause, counted) = (RefusedCause::WebhookRefused, Some(&self.failures));
                }
                Ok(Err(Failure::Unclear(text))) => {
                    cause = RefusedCause::WebhookFailed(text);
                    counted = counted.or(Some(&self.unclear_answers));
                }
                Ok(Err(Failure::Unavailable(text))) => cause = RefusedCause::WebhookFailed(text),
                Err(error) => cause = error,
            }
        }
        if let Some(failures) = counted {
            failures.add(guesser, self.started.elapsed());
        }
        Err(cause)
    }

    /// Whether the service allows the login. The outer error: it was not asked.
    async fn ask(
        &self,
        request: &LoginRequest<'_>,
        (id, webhook): (ObjectId, &LoginWebhook),
        body: &str,
    ) -> Result<Result<bool, Failure>, RefusedCause> {
        let service = self.services.get_with((request.tenant, id), Arc::default);
        let _waiting = service
            .waiting
            .try_acquire()
            .map_err(|_full| RefusedCause::Busy)?;
        let _turn = service
            .requests
            .acquire()
            .await
            .map_err(|_closed| RefusedCause::Busy)?;
        let login = HashedLogin {
            username: self.hasher.hash_one(request.username),
            password: self.hasher.hash_one(request.attempt.password),
        };
        let asked = service.health.lock().ask(login, Instant::now());
        asked.map_err(|rest| {
            RefusedCause::WebhookFailed(format!(
                "it failed several times, and will be retried in {} s",
                rest.as_secs() + 1
            ))
        })?;
        let answer = self.send(webhook, body).await.map_err(Failure::Unavailable);
        let decision = answer.and_then(|(status, body)| decision_in(status, &body));
        service
            .health
            .lock()
            .note(login, decision.as_ref().err(), Instant::now());
        Ok(decision)
    }

    /// Returns the status and the body of the answer.
    async fn send(&self, webhook: &LoginWebhook, body: &str) -> Result<(u16, Vec<u8>), String> {
        let to = self
            .client
            .check_url(&webhook.url)
            .map_err(|error| error.to_string())?;
        let mut id = [0; 16];
        getrandom::fill(&mut id).map_err(|error| error.to_string())?;
        let id = format!("login-{:032x}", u128::from_ne_bytes(id));
        let now = std::time::SystemTime::now()
            .duration_since(std::time::UNIX_EPOCH)
            .unwrap_or_default();
        let keys = SigningKey::parse_all(webhook.secret.signing_keys(now.as_secs()))
            .map_err(|error| error.to_string())?;
        let named = (&*id, now.as_secs());
        let body = body.to_owned().into();
        let response = self
            .client
            .post_signed(
                &to,
                &keys,
                named,
                &[("content-type", "application/json")],
                body,
            )
            .await;
        match response {
            Ok(response) => Ok((response.status, response.body.into())),
            // A refusal may come with a long error page.
            Err(RequestError::ResponseTooLong { status, .. }) => Ok((status, Vec::new())),
            Err(error) => Err(error.to_string()),
        }
    }

    fn logged_in(
        &self,
        request: &LoginRequest<'_>,
        id: ObjectId,
    ) -> Result<LoggedIn, RefusedCause> {
        let username: DeviceUsername = request
            .username
            .parse()
            .map_err(|_invalid| RefusedCause::UnknownUser)?;
        namesake::log_in(&self.config, (request.tenant, id), username, None)
    }

    fn is_remembered(&self, entry: Option<Entry>) -> bool {
        let until = entry.and_then(|entry| self.allowed.get(&entry));
        until.is_some_and(|until| until > Instant::now())
    }

    /// From its first answer on: devices that connect again and again do not make it hold longer.
    fn remember(&self, entry: Option<Entry>, webhook: &LoginWebhook) {
        let time = Duration::from_secs(webhook.cache_seconds.into()).min(REMEMBERED_MAX);
        if let Some(entry) = entry.filter(|entry| !self.is_remembered(Some(*entry))) {
            self.allowed.insert(entry, Instant::now() + time);
        }
    }

    /// What names an answer: the service with its secret, and all that it was asked.
    fn entry(&self, tenant: TenantId, webhook: &LoginWebhook, body: &str) -> Option<Entry> {
        let text = [&*webhook.url, webhook.secret.expose(), body].join("\n");
        Some((
            tenant,
            *self.key.as_ref()?.digest(text.as_bytes()).as_bytes(),
        ))
    }
}

/// Whether a login webhook of the tenant decides about passwords for this user name.
pub(crate) fn is_asked_about(config: &Config, tenant: TenantId, username: &str) -> bool {
    let objects = config.objects(tenant);
    let Some((_, webhook)) = objects.iter().find(|object| as_webhook(*object).is_some()) else {
        return false;
    };
    username.parse().is_ok_and(|username| {
        let found = config.credential(tenant, &username);
        found.is_none_or(|(_, record)| record.decides_for(webhook))
    })
}

impl LoginProvider for Webhooks {
    fn log_in<'a>(&'a self, request: &'a LoginRequest<'a>) -> LoginFuture<'a> {
        Box::pin(self.ask_all(request))
    }
}

impl Default for Service {
    fn default() -> Self {
        Self {
            health: Mutex::default(),
            requests: Semaphore::new(REQUESTS_MAX),
            waiting: Semaphore::new(WAITING_MAX),
        }
    }
}

/// Whether an answer of the service allows the login.
fn decision_in(status: u16, body: &[u8]) -> Result<bool, Failure> {
    let with_status = || format!("it answered with status {status}");
    match (status, serde_json::from_slice(&to_utf8(body))) {
        (200..=299, Ok(WebhookResponse { allow })) => Ok(allow),
        (200..=299, Err(_)) => Err(Failure::Unclear(
            r#"its answer is not {"allow": true} or {"allow": false}"#.into(),
        )),
        (429 | 502..=504, _) => Err(Failure::Unavailable(with_status())),
        (401 | 403, _) | (400..=499, Ok(WebhookResponse { allow: false })) => Ok(false),
        _ => Err(Failure::Unclear(with_status())),
    }
}

fn request_body(request: &LoginRequest<'_>) -> String {
    let text =
        |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or_default()).into_owned();
    let attempt = request.attempt;
    let names = attempt
        .peer
        .details
        .as_ref()
        .map(|details| &details.server_names);
    let body = WebhookRequest {
        username: request.username,
        password: &text(attempt.password),
        client_id: &text(attempt.client_id),
        address: attempt.peer.address.ip().to_string(),
        server_name: names.and_then(|names| names.first()).map(String::as_str),
    };
    // Serialising this cannot fail: there is no map.
    serde_json::to_string(&body).unwrap_or_default()
}

const fn as_webhook((id, object): (ObjectId, &TenantObject)) -> Option<(ObjectId, &LoginWebhook)> {
    match object {
        TenantObject::LoginWebhook(webhook) => Some((id, webhook)),
        TenantObject::Policy(_)
        | TenantObject::TokenIssuer(_)
        | TenantObject::CertificateAuthority(_)
        | TenantObject::EventWebhook(_)
        | TenantObject::Ban(_)
        | TenantObject::CustomDomain(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_may_have_a_byte_order_mark() {
        assert!(matches!(
            decision_in(200, b"\xef\xbb\xbf{\"allow\": true}"),
            Ok(true)
        ));
    }
}
