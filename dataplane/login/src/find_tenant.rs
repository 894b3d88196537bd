//! Finds the tenant that a device names, in the configuration.

mod certificate;
mod copy;

use std::borrow::Cow;
use std::sync::Arc;

use tessera_config::{Config, LoginHint};
use tessera_tenancy::{
    CredentialId, CredentialRecord, DeviceUsername, GeneratedSecret, TenantId, TenantRecord,
    TenantSlug,
};

use self::certificate::Search;
pub use self::copy::TenantCopier;
use crate::identity::{Identity, Proof, has_key};
use crate::issued::{NamedTenants, TokenTenants};
use crate::password_fit::password_fit;
use crate::provider::{Attempt, LoginRequest, Shown};
use crate::refused::RefusedCause;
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
        by_token: TokenTenants,
        work: Option<&Work>,
    ) -> Result<FoundTenant<'a>, TenantNotFound<'a>> {
        let username = attempt.username.unwrap_or_default();
        let by_server_name = self.slugs_in_server_names(attempt);
        let mut names = TenantNames {
            server_names: by_server_name.iter().map(Cow::as_ref).collect(),
            username,
            ..TenantNames::default()
        };
        let mut tenants = match (&*shown, by_token) {
            (Shown::Secret(secret), _) => {
                if let Some(found) = self.named_owner(&names, secret) {
                    return Ok(found);
                }
                let owner = self.config.credential_by_key_id(secret.key_id());
                if owner.is_none() && secret.is_short() {
                    *shown = Shown::Password(attempt.password.unwrap_or_default());
                }
                Vec::from_iter(owner.map(|(tenant, ..)| tenant))
            }
            (Shown::Token { .. }, TokenTenants::Known(tenants)) => tenants,
            (Shown::Token { .. }, TokenTenants::Unknown) => {
                *shown = Shown::Password(attempt.password.unwrap_or_default());
                Vec::new()
            }
            (Shown::Nothing | Shown::Password(_), _) => Vec::new(),
        };
        let (mut owner, mut is_complete) = (self.only(&tenants), true);
        // Behind a server name, what other tenants have registered does not count.
        if owner.is_none()
            && names.server_names.is_empty()
            && !attempt.peer.certificates().is_empty()
        {
            let search = self.search(attempt, work);
            if matches!(shown, Shown::Nothing) {
                let found = search.tenants().await;
                (is_complete, tenants) = (found.is_ok(), found.unwrap_or_default());
                owner = self.only(&tenants);
            } else {
                let found = search.issuing_tenants().await;
                is_complete = found.is_ok();
                let issuing = self.only(&found.unwrap_or_default());
                owner = issuing.filter(|one| !self.is_user_elsewhere(&names, one));
            }
        }
        names.proof = owner.as_deref().map(slug_of);
        self.look_up(&names).map_err(|mut not_found| {
            if tenants.len() > 1 {
                not_found.cause = RefusedCause::SeveralTenants(tenants);
            }
            not_found.or_busy(is_complete)
        })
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
        let owners = self
            .config
            .tenants_by_hints([LoginHint::of_server_name(name)], 2);
        Some(self.only(&owners)?.slug.to_string().into())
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

    /// Whether a password is more likely meant for the tenant before the dot of the user name than for the one that has issued the
    /// device's certificate.
    fn is_user_elsewhere(&self, names: &TenantNames<'_, '_>, issuing: &TenantRecord) -> bool {
        let fit = |names: &TenantNames<'_, '_>| {
            let named = names.tenant().ok()?;
            let (tenant, _) = self.tenant(named.tenant)?;
            Some(password_fit(&self.config, tenant, named.username))
        };
        let with_certificate = TenantNames {
            proof: Some(slug_of(issuing)),
            ..names.clone()
        };
        fit(names) > fit(&with_certificate)
    }

    fn search<'a>(&'a self, attempt: &'a Attempt<'a>, work: Option<&'a Work>) -> Search<'a> {
        Search {
            config: &self.config,
            attempt,
            by_username: self.named_tenants(attempt).by_username,
            work,
        }
    }

    fn only(&self, tenants: &[TenantId]) -> Option<Arc<TenantRecord>> {
        match tenants {
            [tenant] => self.config.tenant(*tenant),
            [] | [_, _, ..] => None,
        }
    }
}

fn slug_of(record: &TenantRecord) -> &str {
    record.slug.as_str()
}
