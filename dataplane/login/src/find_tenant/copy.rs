//! A node that has only some tenants first copies all those that a login may look at.

use std::fmt;

use futures_util::future::BoxFuture;
use tessera_config::{LoginHint, TenantName};
use tessera_login_methods::token::UnverifiedToken;

use super::TenantFinder;
use super::certificate::{authority_hints, chain_of};
use crate::issued::{for_each_addressee, tenants_with_issuer};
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
            && copier.copy(self.claimed_names(attempt, &shown)).await
    }

    /// The tenants that a token names in the tenant claims of the issuers that were copied before.
    fn claimed_names(&self, attempt: &Attempt<'_>, shown: &Shown<'_>) -> Vec<TenantName> {
        let mut names = Vec::new();
        if let Shown::Token { text, issuer } = shown
            && self.slugs_in_server_names(attempt).is_empty()
            && let Some(token) = UnverifiedToken::read(text)
        {
            let tenants = tenants_with_issuer(&self.config, issuer);
            for_each_addressee(&self.config, &tenants, &token, |own, slug| {
                let name = own.tenant_claim.as_ref().and_then(|_| slug_name(slug));
                names.extend(name.filter(|name| !names.contains(name)));
            });
        }
        names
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
            Shown::Token { text, .. } => audience_of(text).and_then(|slug| slug_name(&slug)),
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
            && !issuer.is_empty()
            && audience_of(text)
                .and_then(|slug| self.tenant(&slug))
                .is_none()
        {
            hints.push(LoginHint::of_token_issuer(issuer));
        }
        let chain = chain_of(attempt);
        let own = chain.first().map(|own| &own.fingerprint);
        hints.extend(own.map(LoginHint::of_certificate));
        hints.extend(authority_hints(&chain));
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

/// The slug in a token's audience.
fn audience_of(token: &str) -> Option<String> {
    UnverifiedToken::read(token)?.tenant().map(str::to_owned)
}

fn slug_name(text: &str) -> Option<TenantName> {
    text.parse().ok().map(TenantName::Slug)
}
