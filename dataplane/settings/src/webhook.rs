//! Limits and settings from a web service of the operator.
//!
//! The operator names the service in the node's own configuration, so it may be in a private network. Addresses that
//! customers enter never come here.

use std::error::Error;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use moka::sync::Cache;
use parking_lot::Mutex;
use reqwest::{Certificate, Client, Url, redirect};
use serde::Serialize;
use tessera_config::ProvidedValues;
use tessera_egress::{CircuitBreaker, REQUEST_TIME_MAX, SigningKey};
use tessera_tenancy::TenantId;
use tokio::time::Instant;

use crate::provider::{SettingsFuture, SettingsProvider, SettingsQuestion};

/// The longest answer.
const ANSWER_BYTES_MAX: usize = 64 * 1_024;

/// Tenants whose answers are remembered. Each takes some 500 bytes.
const TENANTS_MAX: u64 = 65_536;

/// Where the service is, and how it is asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookOptions {
    /// `https://…`, or `http://…` on this machine.
    pub url: String,
    /// A file with the secret that requests are signed with: `whsec_` and Base64.
    pub secret_file: PathBuf,
    /// The authorities that the service's certificate must come from (PEM). `None`: those of the system.
    pub ca_file: Option<PathBuf>,
    /// How long an answer is used before the service is asked again.
    pub remembered_for: Duration,
}

/// Why the service cannot be asked.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// It is no URL, or of another kind.
    #[error("the address of tenant settings must be https://…, or http://… on this machine")]
    Address,
    /// A file cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    Read {
        /// Which one.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// It has no secret of a webhook.
    #[error("{}: expected `whsec_` and Base64", .0.display())]
    Secret(PathBuf),
    /// It has no certificate.
    #[error("{} {}", .0.display(), .1)]
    Authorities(PathBuf, tessera_pem::PemError),
    /// This machine cannot send requests.
    #[error("requests for tenant settings cannot be sent: {0}")]
    Client(String),
}

/// The settings provider that asks a web service of the operator.
pub struct WebhookSettings {
    client: Client,
    url: Url,
    key: SigningKey,
    remembered_for: Duration,
    tenants: Cache<TenantId, Arc<Mutex<Known>>>,
}

/// What is known of one tenant. A service that fails for it is left alone for it only.
#[derive(Debug, Default)]
struct Known {
    breaker: CircuitBreaker,
    answer: Option<Remembered>,
}

#[derive(Debug)]
struct Remembered {
    question: String,
    until: Instant,
    values: ProvidedValues,
}

/// The body of a request to the service.
#[derive(Serialize)]
struct WebhookRequest<'a> {
    tenant: TenantId,
    slug: &'a str,
    plan: &'a str,
}

impl WebhookSettings {
    /// Reads the files, which blocks. The service need not answer yet.
    ///
    /// # Errors
    /// The address or a file cannot be used.
    pub fn open(options: &WebhookOptions) -> Result<Self, WebhookError> {
        let url = Url::parse(&options.url).map_err(|_not_a_url| WebhookError::Address)?;
        let is_allowed = url.scheme() == "https" || url.scheme() == "http" && is_this_machine(&url);
        if !is_allowed {
            return Err(WebhookError::Address);
        }
        let secret = read(&options.secret_file)?;
        let secret = std::str::from_utf8(&secret).unwrap_or_default().trim();
        let key = SigningKey::parse(secret)
            .map_err(|_other| WebhookError::Secret(options.secret_file.clone()))?;
        let mut client = Client::builder()
            .no_proxy()
            .http1_only()
            .redirect(redirect::Policy::none())
            .timeout(REQUEST_TIME_MAX);
        if url.scheme() == "http" {
            // Nothing is verified, so the system's authorities need not be there.
            client = client.tls_certs_only([]);
        } else if let Some(path) = &options.ca_file {
            client = client.tls_certs_only(authorities(path)?);
        }
        Ok(Self {
            client: client
                .build()
                .map_err(|error| WebhookError::Client(last_cause(&error)))?,
            url,
            key,
            remembered_for: options.remembered_for,
            tenants: Cache::new(TENANTS_MAX),
        })
    }

    async fn ask(&self, of: &SettingsQuestion) -> Result<ProvidedValues, String> {
        let question = WebhookRequest {
            tenant: of.tenant,
            slug: of.record.slug.as_str(),
            plan: of.record.plan.as_str(),
        };
        let question = serde_json::to_string(&question).map_err(|error| error.to_string())?;
        let known = self.tenants.get_with(of.tenant, Arc::default);
        if let Some(values) = known.lock().remembered(&question)? {
            return Ok(values);
        }
        let answer = self.send(&question).await;
        let mut known = known.lock();
        match &answer {
            Ok(values) => {
                known.breaker.succeeded();
                known.answer = Some(Remembered {
                    question,
                    until: Instant::now() + self.remembered_for,
                    values: values.clone(),
                });
            }
            Err(_) => known.breaker.failed(Instant::now().into_std()),
        }
        answer
    }

    async fn send(&self, question: &str) -> Result<ProvidedValues, String> {
        let mut id = [0; 16];
        getrandom::fill(&mut id).map_err(|error| error.to_string())?;
        let id = format!("settings-{:032x}", u128::from_ne_bytes(id));
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let seconds = now.unwrap_or_default().as_secs();
        let request = self
            .client
            .post(self.url.clone())
            .header("content-type", "application/json")
            .header("webhook-id", &id)
            .header("webhook-timestamp", seconds.to_string())
            .header(
                "webhook-signature",
                self.key.sign(&id, seconds, question.as_bytes()),
            )
            .body(question.to_owned());
        let mut response = request.send().await.map_err(|error| last_cause(&error))?;
        if !response.status().is_success() {
            return Err(format!("it answered with status {}", response.status()));
        }
        let mut body = Vec::new();
        while let Some(part) = response.chunk().await.map_err(|error| last_cause(&error))? {
            if body.len() + part.len() > ANSWER_BYTES_MAX {
                return Err(format!(
                    "its answer is longer than {ANSWER_BYTES_MAX} bytes"
                ));
            }
            body.extend_from_slice(&part);
        }
        ProvidedValues::read(&body).map_err(|error| error.to_string())
    }
}

impl Known {
    /// The answer, if it still holds. `None`: the service may be asked.
    fn remembered(&mut self, question: &str) -> Result<Option<ProvidedValues>, String> {
        let now = Instant::now();
        let answer = self.answer.as_ref();
        let answer = answer.filter(|answer| answer.until > now && answer.question == question);
        if let Some(answer) = answer {
            return Ok(Some(answer.values.clone()));
        }
        let may_ask = self.breaker.ask(now.into_std());
        may_ask.map(|()| None).map_err(|rest| {
            let seconds = rest.as_secs() + 1;
            format!("it failed several times, and is asked again in {seconds} s")
        })
    }
}

impl SettingsProvider for WebhookSettings {
    fn values<'a>(&'a self, of: &'a SettingsQuestion) -> SettingsFuture<'a> {
        Box::pin(self.ask(of))
    }
}

/// Without the address: there may be a secret in it.
impl fmt::Debug for WebhookSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookSettings")
            .field("host", &self.url.host_str())
            .finish_non_exhaustive()
    }
}

fn is_this_machine(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<std::net::IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

fn read(path: &Path) -> Result<Vec<u8>, WebhookError> {
    std::fs::read(path).map_err(|source| WebhookError::Read {
        path: path.to_owned(),
        source,
    })
}

fn authorities(path: &Path) -> Result<Vec<Certificate>, WebhookError> {
    let found = tessera_pem::certificates(&read(path)?);
    let found = found.map_err(|fault| WebhookError::Authorities(path.to_owned(), fault))?;
    // With rustls, this only copies the bytes.
    Ok(found
        .iter()
        .flat_map(|der| Certificate::from_der(der))
        .collect())
}

/// Says what went wrong. The errors above it name the address with all its secrets.
fn last_cause(error: &reqwest::Error) -> String {
    let mut cause: &dyn Error = error;
    while let Some(next) = cause.source() {
        cause = next;
    }
    if std::ptr::eq(cause, error) {
        return if error.is_timeout() {
            "it took too long".into()
        } else {
            "it cannot be asked".into()
        };
    }
    cause.to_string()
}
