//! The keys of token issuers. Those at an address are read in the background, and the last good ones stay in force, also
//! over a restart of the node.

mod address;

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use moka::sync::Cache;
use parking_lot::Mutex;
use tessera_config::Config;
use tessera_login_methods::token::{TokenError, TokenVerifier, VerifiedToken};
use tessera_tenancy::object::{TokenIssuer, TokenKeys};
use tessera_tenancy::{ObjectId, TenantId};

use self::address::KeyAddress;
use crate::refused::RefusedCause;
use crate::signatures::SignatureChecks;

/// Keys are read again when they are this old and a device shows a token.
const FRESH_FOR: Duration = Duration::from_secs(600);
/// Between two reads of an address that has given keys passes at least this, whatever tokens devices show.
pub(crate) const BETWEEN_READS: Duration = Duration::from_secs(60);
/// Issuers whose keys are in memory, and also addresses. Each takes some kilobytes, at most some 100.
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

/// Keeps the keys of all token issuers.
#[derive(Debug)]
pub(crate) struct IssuerKeys {
    /// Keeps the last good keys on disk.
    config: Config,
    source: Arc<dyn KeySource>,
    known: Cache<(TenantId, ObjectId), Arc<Issuer>>,
    /// By URL. What is there is public, and a provider limits its requests, so all tenants share each read.
    addresses: Cache<String, Arc<KeyAddress>>,
}

/// An issuer as it was configured when its keys were parsed.
#[derive(Debug)]
struct Issuer {
    of: (TenantId, ObjectId),
    config: TokenIssuer,
    keys: Mutex<Keys>,
}

/// The last good keys. None if there were never any.
#[derive(Debug, Clone, Default)]
struct Keys {
    verifier: Option<Arc<TokenVerifier>>,
    /// The last text that was tried.
    text: Option<Arc<str>>,
}

impl IssuerKeys {
    pub(crate) fn new(config: Config, source: Arc<dyn KeySource>) -> Self {
        Self {
            config,
            source,
            known: Cache::new(ISSUERS_MAX),
            addresses: Cache::new(ISSUERS_MAX),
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
        let issuer = self.issuer((tenant, id), config);
        let address = self.address(config);
        if let Some(address) = &address {
            self.read(address, &issuer, FRESH_FOR);
            // Keys from before a restart count only if the address does not answer: the issuer may have withdrawn them.
            if !address.was_tried() || (address.text().is_none() && issuer.verifier().is_none()) {
                address.until_read().await;
            }
            issuer.follow(address, &self.config).await;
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
        let Some(address) = address.filter(|_| verified == Err(TokenError::UnknownKey)) else {
            return Ok(verified?);
        };
        // The issuer may have new keys.
        self.read(&address, &issuer, BETWEEN_READS);
        address.until_read().await;
        issuer.follow(&address, &self.config).await;
        let verifier = issuer.verifier().unwrap_or(verifier);
        let count = verifier.keys_to_try(token);
        Ok(checks.run(count, with_keys(verifier)).await??)
    }

    /// The issuer as it is configured now.
    fn issuer(&self, of: (TenantId, ObjectId), config: &TokenIssuer) -> Arc<Issuer> {
        if let Some(known) = self.known.get(&of).filter(|known| known.config == *config) {
            return known;
        }
        let text = match &config.keys {
            TokenKeys::Inline(text) => Some(text.clone()),
            TokenKeys::Url(url) => self.config.kept_keys(of.0, of.1, url),
        };
        let issuer = Arc::new(Issuer {
            of,
            config: config.clone(),
            keys: Mutex::default(),
        });
        if let Some(text) = text {
            issuer.take(&text.into());
        }
        self.known.insert(of, Arc::clone(&issuer));
        issuer
    }

    fn address(&self, config: &TokenIssuer) -> Option<Arc<KeyAddress>> {
        match &config.keys {
            TokenKeys::Inline(_) => None,
            TokenKeys::Url(url) => Some(self.addresses.get_with_by_ref(url, Arc::default)),
        }
    }

    /// Begins to read an issuer's address, unless it was read less than `after` ago.
    fn read(&self, address: &Arc<KeyAddress>, issuer: &Arc<Issuer>, after: Duration) {
        let TokenKeys::Url(url) = &issuer.config.keys else {
            return;
        };
        if !address.begin_read(after) {
            return;
        }
        let (reading, config) = (self.source.read(url), self.config.clone());
        let (address, issuer) = (Arc::clone(address), Arc::clone(issuer));
        tokio::spawn(async move {
            address.take(reading.await, issuer.of);
            issuer.follow(&address, &config).await;
            address.end_read();
        });
    }
}

impl Issuer {
    fn verifier(&self) -> Option<Arc<TokenVerifier>> {
        self.keys.lock().verifier.clone()
    }

    /// Takes the keys over that its address gave last, and keeps new ones on disk.
    async fn follow(&self, address: &KeyAddress, config: &Config) {
        if let TokenKeys::Url(url) = &self.config.keys
            && let Some(text) = address.text()
            && self.take(&text)
        {
            keep(config.clone(), self.of, url.clone(), text).await;
        }
    }

    /// `false`: it has these keys already, or cannot use them.
    fn take(&self, text: &Arc<str>) -> bool {
        let mut keys = self.keys.lock();
        // Texts that share their memory are compared by address alone.
        if keys.text.replace(Arc::clone(text)).as_ref() == Some(text) {
            return false;
        }
        match TokenVerifier::new(&self.config, text) {
            Ok(verifier) => {
                keys.verifier = Some(Arc::new(verifier));
                true
            }
            Err(error) => {
                tracing::info!(%error, "keys of a token issuer not used");
                false
            }
        }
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
