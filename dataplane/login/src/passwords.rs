//! Checks passwords that were chosen or imported. Their hashes are slow on purpose, so this is the expensive part of a
//! login: it has bounds for the process, for each tenant, and for addresses that send wrong ones.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tessera_login_methods::password::password_matches;
use tessera_tenancy::{CredentialId, PasswordHash, TenantId};
use tokio::time::Instant;

use crate::failures::{Failures, Guesser};
use crate::refused::RefusedCause;
use crate::remembered::Remembered;
use crate::work::Work;

/// Hashed for users that do not exist, so that their answer takes as much work. No password is known to fit.
const NOBODY: &str = "$argon2id$v=19$m=19456,t=2,p=1$bm9ib2R5bm9ib2R5bm8$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// Verifies passwords against their hashes, within bounds for the process, each tenant and each address.
#[derive(Debug)]
pub(crate) struct Passwords {
    work: Work,
    remembered: Remembered,
    failures: Arc<Failures>,
    nobody: Option<PasswordHash>,
    /// Hashes that were computed since the start.
    computed: Arc<AtomicU64>,
    started: Instant,
}

/// The passwords of a credential.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Known<'a> {
    pub(crate) tenant: TenantId,
    pub(crate) credential: CredentialId,
    pub(crate) username: &'a str,
    pub(crate) hashes: &'a [PasswordHash],
}

impl Passwords {
    pub(crate) fn new() -> Self {
        Self {
            work: Work::for_this_machine(),
            remembered: Remembered::new(),
            failures: Arc::new(Failures::new()),
            nobody: NOBODY.parse().ok(),
            computed: Arc::default(),
            started: Instant::now(),
        }
    }

    /// Hashes that were computed since the start.
    pub(crate) fn computed(&self) -> u64 {
        self.computed.load(Ordering::Relaxed)
    }

    /// Which of a credential's hashes the password fits.
    pub(crate) async fn check(
        &self,
        known: Known<'_>,
        password: &[u8],
        address: IpAddr,
    ) -> Result<PasswordHash, RefusedCause> {
        let entry = |hash| {
            let Known {
                tenant, credential, ..
            } = known;
            self.remembered.entry(tenant, credential, hash, password)
        };
        let mut hashes = known.hashes.iter();
        if let Some(hash) =
            hashes.find(|hash| entry(hash).is_some_and(|entry| self.remembered.contains(&entry)))
        {
            return Ok(hash.clone());
        }
        let hashes = match known.hashes {
            [] => self.nobody.iter().cloned().collect(),
            hashes => hashes.to_vec(),
        };
        let guesser = self
            .failures
            .in_tenant(address, known.tenant, known.username);
        let hash = self
            .compute(Some(known.tenant), hashes, password, guesser)
            .await?;
        if let Some(entry) = entry(&hash) {
            self.remembered.add(entry);
        }
        Ok(hash)
    }

    /// Does the work of a check for a user who does not exist.
    pub(crate) async fn check_nobody(
        &self,
        (tenant, username): (TenantId, &str),
        password: &[u8],
        address: IpAddr,
    ) -> RefusedCause {
        let guesser = self.failures.in_tenant(address, tenant, username);
        self.compute_in_vain(Some(tenant), password, guesser).await
    }

    /// The same if the tenant does not exist either. Anybody can make up more slugs, so an address has few such hashes
    /// computed. Its answers do not show that.
    pub(crate) async fn check_stranger(
        &self,
        (slug, username): (&str, &str),
        password: &[u8],
        address: IpAddr,
    ) -> RefusedCause {
        let guesser = self.failures.in_unknown_tenant(address, slug, username);
        if self.failures.is_over(guesser, self.started.elapsed()) {
            return RefusedCause::TooManyFailures;
        }
        let all = self.failures.in_all_unknown_tenants(address);
        if self.compute_in_vain(None, password, all).await == RefusedCause::Busy {
            return RefusedCause::Busy;
        }
        // Others may have failed while this one waited.
        if self.failures.is_over(guesser, self.started.elapsed()) {
            return RefusedCause::TooManyFailures;
        }
        self.failures.add(guesser, self.started.elapsed());
        RefusedCause::WrongPassword
    }

    async fn compute_in_vain(
        &self,
        tenant: Option<TenantId>,
        password: &[u8],
        guesser: Guesser,
    ) -> RefusedCause {
        let hashes = self.nobody.iter().cloned().collect();
        let outcome = self.compute(tenant, hashes, password, guesser).await;
        outcome.err().unwrap_or(RefusedCause::WrongPassword)
    }

    /// Computes hashes until one fits.
    async fn compute(
        &self,
        tenant: Option<TenantId>,
        hashes: Vec<PasswordHash>,
        password: &[u8],
        guesser: Guesser,
    ) -> Result<PasswordHash, RefusedCause> {
        let (failures, started) = (Arc::clone(&self.failures), self.started);
        if failures.is_over(guesser, started.elapsed()) {
            return Err(RefusedCause::TooManyFailures);
        }
        let (computed, password) = (Arc::clone(&self.computed), password.to_vec());
        let work = move || {
            // Others from this address may have failed while this one waited.
            if failures.is_over(guesser, started.elapsed()) {
                return Err(RefusedCause::TooManyFailures);
            }
            let fits = |hash: &PasswordHash| {
                computed.fetch_add(1, Ordering::Relaxed);
                password_matches(hash, &password)
            };
            let found = hashes.into_iter().find(fits);
            if found.is_none() {
                failures.add(guesser, started.elapsed());
            }
            found.ok_or(RefusedCause::WrongPassword)
        };
        self.work.run(tenant, work).await?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_has_a_hash_of_the_usual_cost() {
        let hash: PasswordHash = NOBODY.parse().unwrap();
        assert_eq!(tessera_login_methods::password::check_hash(&hash), Ok(()));
        let new = tessera_login_methods::password::hash_password(b"secret", [7; 16]);
        let method = |hash: &PasswordHash| hash.as_str().split('$').take(4).collect::<String>();
        assert_eq!(method(&hash), method(&new));
    }
}
