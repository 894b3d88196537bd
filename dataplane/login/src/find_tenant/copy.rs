//! A node that has only some tenants first copies all those that a login may look at.

use std::fmt;

use futures_util::future::BoxFuture;
use tessera_config::{LoginHint, TenantName};
use tessera_login_methods::certificate::{CHAIN_LEN_MAX, DeviceCertificate};
use tessera_login_methods::token::tenant_of;

use super::TenantFinder;
use crate::peer::HttpCaller;
use crate::provider::{Attempt, Shown};
use crate::tenant_names::slug_in_server_name;

/// Copies tenants into a partial configuration.
pub trait TenantCopier: Send + Sync + fmt::Debug {
    /// Returns whether the configuration now has all tenants that the names find. There may be none.
    fn copy(&self, names: Vec<TenantName>) -> BoxFuture<'_, bool>;
}

impl TenantFinder {
    /// Returns whether lookups for this device now find what they would find in the whole configuration.
    pub(crate) async fn copy_tenants(
        &self,
        copier: &dyn TenantCopier,
        attempt: &Attempt<'_>,
    ) -> bool {
        if let Some(HttpCaller::Api(tenant)) = attempt.peer.http() {
            return copier.copy(vec![TenantName::Id(tenant)]).await;
        }
        let shown = Shown::read(attempt.password);
        copier.copy(self.first_names(attempt, &shown)).await
            && copier.copy(self.further_names(attempt, &shown)).await
    }

    /// The names that always count: server names, the secret and the token's audience.
    fn first_names(&self, attempt: &Attempt<'_>, shown: &Shown<'_>) -> Vec<TenantName> {
        let domain = self.device_domain.as_deref();
        let mut names = Vec::new();
        for name in attempt.peer.server_names() {
            match domain.and_then(|domain| slug_in_server_name(name, domain)) {
                Some(slug) => names.extend(slug_name(slug)),
                None if domain == Some(name.as_str()) => {}
                None => names.push(TenantName::Hint(LoginHint::of_server_name(name))),
            }
        }
        names.extend(match shown {
            Shown::Secret(secret) => Some(TenantName::KeyId(secret.key_id())),
            Shown::Token { text, .. } => tenant_of(text).and_then(|slug| slug_name(&slug)),
            Shown::Nothing | Shown::Password(_) => None,
        });
        names
    }

    /// The names that count only if the first ones leave the tenant open. Anybody can register an issuer, and that must not
    /// delay a device that names its own tenant.
    fn further_names(&self, attempt: &Attempt<'_>, shown: &Shown<'_>) -> Vec<TenantName> {
        if !self.slugs_in_server_names(attempt).is_empty() {
            return Vec::new();
        }
        let mut hints = Vec::new();
        if let Shown::Token { text, issuer } = shown
            && tenant_of(text)
                .and_then(|slug| self.tenant(&slug))
                .is_none()
        {
            hints.push(LoginHint::of_token_issuer(issuer));
        }
        let chain = attempt.peer.certificates().iter().take(CHAIN_LEN_MAX);
        let chain = Vec::from_iter(chain.map_while(|der| DeviceCertificate::read(der).ok()));
        hints.extend(
            chain
                .first()
                .map(|own| LoginHint::of_certificate(&own.fingerprint)),
        );
        hints.extend(
            chain
                .iter()
                .map(|one| LoginHint::of_certificate_issuer(&one.issuer)),
        );
        let slug = attempt
            .username
            .and_then(|name| slug_name(name.split_once('.')?.0));
        hints
            .into_iter()
            .map(TenantName::Hint)
            .chain(slug)
            .collect()
    }
}

fn slug_name(text: &str) -> Option<TenantName> {
    text.parse().ok().map(TenantName::Slug)
}
