//! The keys of token issuers. Those at an address are read in the background, and the last good ones stay in force, also
//! over a restart of the node.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use moka::sync::Cache;
use parking_lot::Mutex;
use tessera_config::Config;
use tessera_login_methods::token::{TokenError, TokenVerifier, VerifiedToken};
use tessera_outage::Outage;
use tessera_tenancy::object::{TokenIssuer, TokenKeys};
use tessera_tenancy::{ObjectId, TenantId};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::refused::RefusedCause;
use crate::signatures::SignatureChecks;

/// Keys are read again when they are this old and a device shows a token.
const FRESH_FOR: Duration = Duration::from_secs(600);
/// Between two reads of the same address passes at least this, whatever tokens devices show.
pub(crate) const BETWEEN_READS: Duration = Duration::from_secs(60);
/// How long a device waits for keys that are not there yet.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// Issuers whose keys are in memory. Each takes some kilobytes, at most some 100.
const ISSUERS_MAX: u64 = 4_096;

/// Reads key sets at addresses that customers entered.
pub trait KeySource: Send + Sync + fmt::Debug {
    /// The text at an address: a JSON Web Key Set. It bounds its size and its own time.
    fn read(&self, url: &str) -> KeysFuture;
}

/// The answer of a [`KeySource`], or why there is none.
pub type KeysFuture = Pin<Box<dyn Future<Output = Result<String, String>> + Send>>;

/// Reads nothing: only keys that were entered can be used.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoKeySource;

impl KeySource for NoKeySource {
    fn read(&self, _url: &str) -> KeysFuture {
        let error = "this node reads no keys from addresses";
        Box::pin(std::future::ready(Err(error.to_owned())))
    }
}

/// Keeps the keys of all token issuers, and fetches those that are published at an address.
#[derive(Debug)]
pub(crate) struct IssuerKeys {
    /// Keeps the last good keys on disk.
    config: Config,
    source: Arc<dyn KeySource>,
    known: Cache<(TenantId, ObjectId), Arc<Issuer>>,
}

/// An issuer as it was configured when its keys were read.
#[derive(Debug)]
struct Issuer {
    config: TokenIssuer,
    keys: watch::Sender<Keys>,
    begun: Mutex<Begun>,
    outage: Outage,
}

/// The last good keys. None if there were never any.
#[derive(Debug, Clone, Default)]
struct Keys {
    verifier: Option<Arc<TokenVerifier>>,
    text: Option<Arc<str>>,
    /// They are from before the node's restart. They count only if the address does not answer: the issuer may have
    /// withdrawn them.
    is_kept: bool,
    /// How often the address was read, with or without success.
    reads_ended: u64,
}

/// How often the address was begun to be read, and when last.
#[derive(Debug, Clone, Copy, Default)]
struct Begun {
    reads: u64,
    last: Option<Instant>,
}

impl IssuerKeys {
    pub(crate) fn new(config: Config, source: Arc<dyn KeySource>) -> Self {
        Self {
            config,
            source,
            known: Cache::new(ISSUERS_MAX),
        }
    }

    /// What a token says, if this issuer of the tenant signed it.
    pub(crate) async fn verify(
        &self,
        tenant: TenantId,
        (id, config): (ObjectId, &TokenIssuer),
        (token, now_seconds): (&str, u64),
        checks: &mut SignatureChecks<'_>,
    ) -> Result<VerifiedToken, RefusedCause> {
        let issuer = self.issuer(tenant, id, config);
        self.read((tenant, id), &issuer, FRESH_FOR);
        if issuer.keys.borrow().must_wait() {
            issuer.until_read().await;
        }
        let verifier = issuer.verifier().ok_or(RefusedCause::NoKeys)?;
        let record = self
            .config
            .tenant(tenant)
            .ok_or(RefusedCause::UnknownTenant)?;
        let with_keys = |verifier: Arc<TokenVerifier>| {
            let (record, token) = (Arc::clone(&record), token.to_owned());
            move || verifier.verify(&token, record.slug.as_str(), now_seconds)
        };
        let count = verifier.keys_to_try(token);
        let verified = checks.run(count, with_keys(Arc::clone(&verifier))).await?;
        if verified.is_err() {
            // The caller may try many more issuers of this name, in several tenants.
            tokio::task::yield_now().await;
        }
        if verified != Err(TokenError::UnknownKey) {
            return Ok(verified?);
        }
        // The issuer may have new keys.
        self.read((tenant, id), &issuer, BETWEEN_READS);
        issuer.until_read().await;
        let verifier = issuer.verifier().unwrap_or(verifier);
        let count = verifier.keys_to_try(token);
        Ok(checks.run(count, with_keys(verifier)).await??)
    }

    /// The issuer as it is configured now. If only other things than its keys have changed, these stay.
    fn issuer(&self, tenant: TenantId, id: ObjectId, config: &TokenIssuer) -> Arc<Issuer> {
        let known = self.known.get(&(tenant, id));
        if let Some(known) = known.as_ref().filter(|known| known.config == *config) {
            return Arc::clone(known);
        }
        let (text, is_kept) = match &config.keys {
            TokenKeys::Inline(text) => (Some(Arc::from(text.as_str())), false),
            TokenKeys::Url(url) => match known.filter(|known| known.config.keys == config.keys) {
                Some(known) => {
                    let keys = known.keys.borrow();
                    (keys.text.clone(), keys.is_kept)
                }
                None => {
                    let kept = self.config.kept_keys(tenant, id, url);
                    (kept.map(Arc::from), true)
                }
            },
        };
        let issuer = Arc::new(Issuer {
            config: config.clone(),
            keys: watch::Sender::new(Keys::default()),
            begun: Mutex::default(),
            outage: Outage::default(),
        });
        if let Some(text) = text {
            issuer.take(text, is_kept);
        }
        self.known.insert((tenant, id), Arc::clone(&issuer));
        issuer
    }

    /// Begins to read the issuer's address, if it has one that was not read for this long.
    fn read(&self, of: (TenantId, ObjectId), issuer: &Arc<Issuer>, after: Duration) {
        let TokenKeys::Url(url) = &issuer.config.keys else {
            return;
        };
        let now = Instant::now();
        // Without keys of this life of the node, the least pause is enough.
        let after = if issuer.keys.borrow().are_read() {
            after
        } else {
            BETWEEN_READS
        };
        {
            let mut begun = issuer.begun.lock();
            if begun.last.is_some_and(|last| now < last + after) {
                return;
            }
            begun.last = Some(now);
            begun.reads += 1;
        }
        let (reading, issuer) = (self.source.read(url), Arc::clone(issuer));
        let (config, url) = (self.config.clone(), url.clone());
        tokio::spawn(async move {
            match reading.await {
                Ok(text) => {
                    if let Some(lasted) = issuer.outage.note_success() {
                        tracing::warn!(tenant = %of.0, issuer = %of.1, ?lasted, "the keys of a token issuer can be read again");
                    }
                    let text: Arc<str> = text.into();
                    if issuer.take(Arc::clone(&text), false) {
                        keep(config, of, url, text).await;
                    }
                }
                Err(error) if issuer.outage.note_failure() => {
                    tracing::warn!(tenant = %of.0, issuer = %of.1, %error, "the keys of a token issuer cannot be read");
                }
                Err(_logged) => {}
            }
            issuer.keys.send_modify(|keys| keys.reads_ended += 1);
        });
    }
}

impl Keys {
    /// Whether the address has given them since the node started.
    const fn are_read(&self) -> bool {
        self.verifier.is_some() && !self.is_kept
    }

    /// Whether a device should wait for the address.
    const fn must_wait(&self) -> bool {
        self.verifier.is_none() || (self.is_kept && self.reads_ended == 0)
    }
}

/// Writing blocks, so it has a thread of its own.
async fn keep(config: Config, (tenant, id): (TenantId, ObjectId), url: String, text: Arc<str>) {
    let keeping = tokio::task::spawn_blocking(move || config.keep_keys(tenant, id, &url, &text));
    match keeping.await {
        Ok(Ok(true)) => {}
        Ok(Ok(false)) => tracing::info!(%tenant, "no room to keep the keys of a token issuer"),
        Ok(Err(error)) => tracing::warn!(%error, "keys of a token issuer not kept"),
        Err(error) => tracing::warn!(%error, "keys of a token issuer not kept"),
    }
}

impl Issuer {
    fn verifier(&self) -> Option<Arc<TokenVerifier>> {
        self.keys.borrow().verifier.clone()
    }

    /// Returns when its address is not being read any more, or after [`WAIT_MAX`].
    async fn until_read(&self) {
        let begun = self.begun.lock().reads;
        let mut keys = self.keys.subscribe();
        let ended = keys.wait_for(|keys| keys.reads_ended >= begun);
        if tokio::time::timeout(WAIT_MAX, ended).await.is_err() {
            tracing::debug!("the keys of a token issuer are still being read");
        }
    }

    /// Takes these keys over. `false`: they cannot be used.
    fn take(&self, text: Arc<str>, is_kept: bool) -> bool {
        let verifier = match TokenVerifier::new(&self.config, &text) {
            Ok(verifier) => Arc::new(verifier),
            Err(error) => {
                tracing::info!(%error, "keys of a token issuer not used");
                return false;
            }
        };
        self.keys.send_modify(|keys| {
            keys.verifier = Some(verifier);
            keys.text = Some(text);
            keys.is_kept = is_kept;
        });
        true
    }
}
