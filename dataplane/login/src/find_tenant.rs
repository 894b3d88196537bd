//! Finds the tenant that a device names, in the configuration.

mod copy;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use tessera_config::{Config, HintedTenant, LoginHint};
use tessera_login_methods::certificate::{CHAIN_LEN_MAX, DeviceCertificate};
use tessera_tenancy::{
    CredentialId, CredentialRecord, DeviceUsername, GeneratedSecret, TenantId, TenantRecord,
    TenantSlug,
};

pub use self::copy::TenantCopier;
use crate::identity::{Identity, Proof, has_key};
use crate::issued::{CANDIDATES_MAX, NamedTenants, authority_of};
use crate::provider::{Attempt, LoginRequest, Shown};
use crate::refused::RefusedCause;
use crate::signatures::SignatureChecks;
use crate::tenant_names::{Named, TenantNames, slug_in_server_name};
use crate::work::Work;

/// Finds the tenant of a device from its server name, certificate, token, secret or user name.
#[derive(Debug)]
pub(crate) struct TenantFinder {
    config: Config,
    device_domain: Option<String>,
}

/// A tenant that a device named, and its user name there.
pub(crate) struct FoundTenant<'a> {
    pub(crate) tenant: TenantId,
    /// It is empty if the device sent none.
    pub(crate) username: &'a str,
    /// The credential of that user name, if it was read on the way. Nothing is proved yet.
    pub(crate) credential: Option<(CredentialId, Arc<CredentialRecord>)>,
}

/// A device whose tenant was not found.
pub(crate) struct TenantNotFound<'a> {
    pub(crate) cause: RefusedCause,
    /// The tenant that it named. It is empty if the device named no tenant, or several.
    pub(crate) slug: String,
    pub(crate) username: &'a str,
}

impl<'a> FoundTenant<'a> {
    pub(crate) const fn request(
        &self,
        shown: Shown<'a>,
        attempt: &'a Attempt<'a>,
    ) -> LoginRequest<'a> {
        LoginRequest {
            tenant: self.tenant,
            username: self.username,
            shown,
            attempt,
        }
    }
}

impl TenantNotFound<'_> {
    /// If not all signatures could be checked, the device's tenant may well exist.
    pub(crate) fn or_busy(mut self, is_complete: bool) -> Self {
        if !is_complete {
            self.cause = RefusedCause::Busy;
        }
        self
    }
}

impl TenantFinder {
    pub(crate) const fn new(config: Config, device_domain: Option<String>) -> Self {
        Self {
            config,
            device_domain,
        }
    }

    /// Finds the tenant that the device names. `by_token` is the tenant that its token names. If no tenant knows its
    /// secret or token, `shown` becomes a password, because a password may look like either.
    ///
    /// Without `work` it never waits, and leaves out the authorities of tenants that need many checks of signatures.
    pub(crate) async fn find<'a>(
        &self,
        attempt: &Attempt<'a>,
        shown: &mut Shown<'a>,
        by_token: HintedTenant,
        work: Option<&Work>,
    ) -> Result<FoundTenant<'a>, TenantNotFound<'a>> {
        let username = attempt.username.unwrap_or_default();
        let by_server_name = self.slugs_in_server_names(attempt);
        let mut names = TenantNames {
            server_names: by_server_name.iter().map(Cow::as_ref).collect(),
            username,
            ..TenantNames::default()
        };
        let by_password = match &*shown {
            Shown::Nothing | Shown::Password(_) => None,
            Shown::Secret(secret) => {
                if let Some(found) = self.named_owner(&names, secret) {
                    return Ok(found);
                }
                let owner = self.config.credential_by_key_id(secret.key_id());
                let owner = owner.and_then(|(tenant, ..)| self.config.tenant(tenant));
                if owner.is_none() && secret.is_short() {
                    *shown = Shown::Password(attempt.password.unwrap_or_default());
                }
                owner
            }
            Shown::Token { .. } => {
                if by_token == HintedTenant::None {
                    *shown = Shown::Password(attempt.password.unwrap_or_default());
                }
                self.only(by_token)
            }
        };
        let by_password = by_password.as_deref().map(slug_of);
        match shown {
            Shown::Token { .. } => names.token_issuer = by_password,
            Shown::Nothing | Shown::Password(_) | Shown::Secret(_) => names.key_id = by_password,
        }
        let (by_certificate, is_complete) = match shown {
            // Behind a server name, what other tenants have registered does not count.
            _ if !names.server_names.is_empty() => (None, true),
            Shown::Nothing => self.tenant_of_certificate(attempt, shown, work).await,
            // A certificate must not keep a right password from its tenant.
            _ if by_password.is_some() => (None, true),
            Shown::Password(_) | Shown::Secret(_) | Shown::Token { .. } => {
                let (issuing, is_complete) = self.tenant_of_certificate(attempt, shown, work).await;
                (
                    issuing.filter(|one| !self.is_user_elsewhere(&names, one)),
                    is_complete,
                )
            }
        };
        names.certificate = by_certificate.as_deref().map(slug_of);
        let found = self.look_up(&names);
        found.map_err(|not_found| not_found.or_busy(is_complete))
    }

    fn look_up<'a>(
        &self,
        names: &TenantNames<'_, 'a>,
    ) -> Result<FoundTenant<'a>, TenantNotFound<'a>> {
        let named = names.tenant().map_err(|cause| TenantNotFound {
            cause: cause.into(),
            slug: String::new(),
            username: names.username,
        })?;
        let Named {
            tenant: slug,
            username,
        } = named;
        match self.tenant(slug) {
            Some((tenant, _)) if !self.config.is_being_erased(tenant) => Ok(FoundTenant {
                tenant,
                username,
                credential: None,
            }),
            Some(_) | None => Err(TenantNotFound {
                cause: RefusedCause::UnknownTenant,
                slug: slug.to_owned(),
                username,
            }),
        }
    }

    /// Whether a device got to its tenant only by a fingerprint or a token issuer, while its user name begins with another
    /// tenant. Anybody can register those, so that name is not taken for a placeholder.
    pub(crate) fn is_meant_for_another(&self, attempt: &Attempt<'_>, identity: &Identity) -> bool {
        let sent = attempt.username.unwrap_or_default();
        let is_unproved =
            identity.token.is_some() || matches!(identity.proof, Proof::Certificate(_));
        let named = || self.tenant(sent.split_once('.')?.0);
        is_unproved
            && sent != identity.username.as_str()
            && self.slugs_in_server_names(attempt).is_empty()
            && named().is_some_and(|(tenant, _)| tenant != identity.tenant)
    }

    /// The tenants that a device names besides its token.
    pub(crate) fn named_tenants(&self, attempt: &Attempt<'_>) -> NamedTenants {
        let id_of = |slug: &str| Some(self.tenant(slug)?.0);
        let prefix = attempt.username.and_then(|name| name.split_once('.'));
        NamedTenants {
            by_server_name: self
                .slugs_in_server_names(attempt)
                .into_iter()
                .find_map(|slug| id_of(&slug)),
            by_username: prefix.and_then(|(slug, _)| id_of(slug)),
        }
    }

    /// See [`Login::addressed_tenant`](crate::Login::addressed_tenant).
    pub(crate) fn addressed_tenant(&self, attempt: &Attempt<'_>) -> Option<TenantId> {
        let named = self.named_tenants(attempt);
        // Behind a server name, a dot in the user name says nothing of a tenant.
        let tenant = match self.slugs_in_server_names(attempt).is_empty() {
            true => named.by_username,
            false => named.by_server_name,
        };
        tenant.filter(|tenant| !self.config.is_being_erased(*tenant))
    }

    fn slugs_in_server_names<'a>(&self, attempt: &Attempt<'a>) -> Vec<Cow<'a, str>> {
        let server_names = attempt.peer.server_names().iter();
        server_names
            .filter_map(|name| self.slug_of_server_name(name))
            .collect()
    }

    /// Only a name outside the device domain can be a custom domain, so that none takes the devices of other tenants.
    fn slug_of_server_name<'a>(&self, name: &'a str) -> Option<Cow<'a, str>> {
        let domain = self.device_domain.as_deref();
        if domain == Some(name) {
            return None;
        }
        if let Some(slug) = domain.and_then(|domain| slug_in_server_name(name, domain)) {
            return Some(slug.into());
        }
        let owner = self.config.tenant_by_hint(LoginHint::of_server_name(name));
        Some(self.only(owner)?.slug.to_string().into())
    }

    fn tenant(&self, slug: &str) -> Option<(TenantId, Arc<TenantRecord>)> {
        let slug: TenantSlug = slug.parse().ok()?;
        self.config.tenant_by_slug(&slug)
    }

    /// The tenant that `names` lead to, if their user name has a credential there.
    fn with_credential<'a>(&self, names: &TenantNames<'_, 'a>) -> Option<FoundTenant<'a>> {
        let named = names.tenant().ok()?;
        let username: DeviceUsername = named.username.parse().ok()?;
        let (tenant, _) = self.tenant(named.tenant)?;
        Some(FoundTenant {
            tenant,
            username: named.username,
            credential: Some(self.config.credential(tenant, &username)?),
        })
    }

    /// The same if that credential has the key id of this secret. It spares most devices two reads of the disk.
    fn named_owner<'a>(
        &self,
        names: &TenantNames<'_, 'a>,
        secret: &GeneratedSecret,
    ) -> Option<FoundTenant<'a>> {
        let found = self.with_credential(names)?;
        let (_, record) = found.credential.as_ref()?;
        let is_owner = has_key(record, secret.key_id());
        (is_owner && !self.config.is_being_erased(found.tenant)).then_some(found)
    }

    /// Whether the user name alone names a credential, and none of the tenant that has issued the device's certificate.
    fn is_user_elsewhere(&self, names: &TenantNames<'_, '_>, issuing: &TenantRecord) -> bool {
        let with_certificate = TenantNames {
            certificate: Some(slug_of(issuing)),
            ..names.clone()
        };
        self.with_credential(&with_certificate).is_none() && self.with_credential(names).is_some()
    }

    /// The only tenant that knows the device's certificate or who issued it.
    ///
    /// Any tenant may register any certificate, and an authority with any name. That must not keep a device from its own
    /// tenant. So if several tenants know the certificate, or the device logs in with a password, an authority counts only
    /// if it has really issued the certificate. `false`: some authorities could not be tried now.
    async fn tenant_of_certificate(
        &self,
        attempt: &Attempt<'_>,
        shown: &Shown<'_>,
        work: Option<&Work>,
    ) -> (Option<Arc<TenantRecord>>, bool) {
        let chain = attempt.peer.certificates().iter().take(CHAIN_LEN_MAX);
        let chain = Vec::from_iter(chain.map_while(|der| DeviceCertificate::read(der).ok()));
        let Some(own) = chain.first() else {
            return (None, true);
        };
        let own = LoginHint::of_certificate(&own.fingerprint);
        let has_password = !matches!(shown, Shown::Nothing);
        let own = (!has_password).then_some(own);
        let issuers = chain
            .iter()
            .map(|one| LoginHint::of_certificate_issuer(&one.issuer));
        let issuers: Vec<_> = issuers.collect();
        let of_own = own.map_or(HintedTenant::None, |hint| self.config.tenant_by_hint(hint));
        let of_issuers = issuers.iter().map(|hint| self.config.tenant_by_hint(*hint));
        let owner = of_issuers.fold(of_own, both);
        if !has_password && owner != HintedTenant::Several {
            return (self.only(owner), true);
        }
        let (issued, is_complete) =
            Box::pin(self.tenant_of_authority(&issuers, attempt, work)).await;
        // A tenant that was not tried may have issued it too. Then only the user name decides, unless a password proves the tenant.
        let found = self.only(both(of_own, issued));
        (found.filter(|_| is_complete || has_password), is_complete)
    }

    /// The only tenant with an authority that has issued a certificate, and whether all of them could be tried.
    async fn tenant_of_authority(
        &self,
        issuers: &[LoginHint],
        attempt: &Attempt<'_>,
        work: Option<&Work>,
    ) -> (HintedTenant, bool) {
        let named = |hint: &LoginHint| self.config.tenants_by_hint(*hint, CANDIDATES_MAX + 1);
        let candidates: BTreeSet<TenantId> = issuers.iter().flat_map(named).collect();
        if candidates.len() > CANDIDATES_MAX {
            return (HintedTenant::Several, true);
        }
        let (mut signer, mut is_complete) = (HintedTenant::None, true);
        for (at, tenant) in candidates.into_iter().enumerate() {
            if at > 0 && work.is_some() {
                tokio::task::yield_now().await;
            }
            let objects = self.config.objects(tenant);
            match authority_of(&objects, attempt, SignatureChecks::new(work, None)).await {
                Ok(_) => signer = both(signer, HintedTenant::One(tenant)),
                Err(cause) => is_complete &= cause != RefusedCause::Busy,
            }
        }
        (signer, is_complete)
    }

    fn only(&self, owner: HintedTenant) -> Option<Arc<TenantRecord>> {
        match owner {
            HintedTenant::One(tenant) => self.config.tenant(tenant),
            HintedTenant::None | HintedTenant::Several => None,
        }
    }
}

/// Who is named by two hints.
fn both(one: HintedTenant, other: HintedTenant) -> HintedTenant {
    if one == HintedTenant::None {
        other
    } else if other == HintedTenant::None || one == other {
        one
    } else {
        HintedTenant::Several
    }
}

fn slug_of(record: &TenantRecord) -> &str {
    record.slug.as_str()
}
