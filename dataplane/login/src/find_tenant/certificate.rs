//! Finds the tenants that accept a device's certificate, at an address that names none.

use std::collections::BTreeSet;

use tessera_config::{Config, LoginHint, TenantObjects};
use tessera_login_methods::certificate::{CHAIN_LEN_MAX, CertificateError, DeviceCertificate};
use tessera_tenancy::{Precedence, TenantId, TenantObject};

use crate::issued::{CANDIDATES_MAX, authority_of};
use crate::provider::Attempt;
use crate::refused::RefusedCause;
use crate::registered::{Exactness, Registered, tenants_of};
use crate::signatures::SignatureChecks;
use crate::work::{Busy, Work};

/// Tenants whose authorities are tried for one device: those that were first with the name, and those that have the key.
const AUTHORITIES_MAX: usize = 2 * CANDIDATES_MAX;

/// One device's search for its tenant.
pub(super) struct Search<'a> {
    pub(super) config: &'a Config,
    pub(super) attempt: &'a Attempt<'a>,
    /// The tenant before the first dot of its user name.
    pub(super) by_username: Option<TenantId>,
    /// Without it, the search never waits.
    pub(super) work: Option<&'a Work>,
}

/// The certificates that a device shows, as far as they can be read. Its own is the first.
pub(super) fn chain_of(attempt: &Attempt<'_>) -> Vec<DeviceCertificate> {
    let chain = attempt.peer.certificates().iter().take(CHAIN_LEN_MAX);
    Vec::from_iter(chain.map_while(|der| DeviceCertificate::read(der).ok()))
}

/// What the authorities are known by that may have issued a chain.
pub(super) fn authority_hints(chain: &[DeviceCertificate]) -> impl Iterator<Item = LoginHint> {
    chain.iter().flat_map(|one| {
        let by_key = one.issuer_key.as_ref().map(LoginHint::of_authority_key);
        by_key
            .into_iter()
            .chain([LoginHint::of_certificate_issuer(&one.issuer)])
    })
}

impl Search<'_> {
    /// The tenants that may have a device which logs in with its certificate.
    pub(super) async fn tenants(&self) -> Result<Vec<TenantId>, Busy> {
        let chain = chain_of(self.attempt);
        let Some(own) = chain.first() else {
            return Ok(Vec::new());
        };
        let hint = LoginHint::of_certificate(&own.fingerprint);
        let exact = self.config.tenants_by_hints([hint], CANDIDATES_MAX);
        let issuers = self.issuers(&chain);
        let all = BTreeSet::from_iter(exact.iter().chain(&issuers).copied());
        if all.len() < 2 {
            // The login itself checks the signature.
            return Ok(Vec::from_iter(all));
        }
        let exact = exact.into_iter().chain(self.by_username);
        let accepted = exact.filter_map(|tenant| self.by_fingerprint(tenant, own));
        let accepted = accepted.collect();
        Box::pin(self.with_authorities(accepted, issuers)).await
    }

    /// The same for a device that logs in with a password. Anybody can register a fingerprint, so only an authority counts.
    pub(super) async fn issuing_tenants(&self) -> Result<Vec<TenantId>, Busy> {
        let issuers = self.issuers(&chain_of(self.attempt));
        if issuers.is_empty() {
            return Ok(issuers);
        }
        Box::pin(self.with_authorities(Vec::new(), issuers)).await
    }

    /// The earliest first.
    fn issuers(&self, chain: &[DeviceCertificate]) -> Vec<TenantId> {
        self.config
            .tenants_by_hints(authority_hints(chain), AUTHORITIES_MAX)
    }

    fn by_fingerprint(&self, tenant: TenantId, own: &DeviceCertificate) -> Option<Registered> {
        let found = self
            .config
            .credential_by_certificate(tenant, &own.fingerprint);
        let (_, record) = found?;
        let precedence = record.precedences.get(&own.fingerprint);
        Some(Registered {
            tenant,
            precedence: precedence.copied().unwrap_or_default(),
            exactness: Exactness::Certificate,
            has_sent_name: self.attempt.username == Some(record.username.as_str()),
        })
    }

    /// Adds the tenants whose authority has really issued the certificate, and decides.
    async fn with_authorities(
        &self,
        mut accepted: Vec<Registered>,
        mut issuers: Vec<TenantId>,
    ) -> Result<Vec<TenantId>, Busy> {
        issuers.extend(self.by_username.filter(|named| !issuers.contains(named)));
        // Those whose authority refuses the certificate for a reason of its own, such as its dates. They are to be told.
        let mut refusing = Vec::new();
        for (at, tenant) in issuers.into_iter().enumerate() {
            let objects = self.config.objects(tenant);
            if Some(tenant) != self.by_username && is_too_late(tenant, &objects, &accepted) {
                continue;
            }
            if at > 0 && self.work.is_some() {
                tokio::task::yield_now().await;
            }
            let checks = SignatureChecks::new(self.work, None);
            match authority_of(&objects, self.attempt, checks).await {
                Ok((_, authority, username)) => accepted.push(Registered {
                    tenant,
                    precedence: authority.precedence.unwrap_or_default(),
                    exactness: Exactness::Issuer,
                    has_sent_name: self.attempt.username == Some(username.as_str()),
                }),
                Err(RefusedCause::Busy) => return Err(Busy),
                Err(RefusedCause::Certificate(CertificateError::Issuer)) => {}
                Err(_) => refusing.push(tenant),
            }
        }
        if accepted.is_empty() && self.by_username.is_none() {
            refusing.truncate(1);
            return Ok(refusing);
        }
        Ok(tenants_of(&accepted, self.by_username))
    }
}

/// Whether another organization accepts the device, and was earlier than all authorities of this tenant. Then they need no check.
fn is_too_late(tenant: TenantId, objects: &TenantObjects, accepted: &[Registered]) -> bool {
    let own = || -> Vec<Precedence> {
        let authorities = objects.iter().filter_map(|(_, object)| {
            let TenantObject::CertificateAuthority(authority) = object else {
                return None;
            };
            Some(authority.precedence.unwrap_or_default())
        });
        authorities.collect()
    };
    let since = accepted.iter().map(|one| one.precedence.since).min();
    let mut earliest = accepted
        .iter()
        .filter(|one| Some(one.precedence.since) == since);
    since.is_some()
        && earliest.all(|first| {
            first.tenant != tenant && !own().iter().any(|own| own.counts_beside(first.precedence))
        })
}
