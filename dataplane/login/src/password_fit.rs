//! Tells which of two tenants a password is more likely meant for.

use tessera_config::Config;
use tessera_tenancy::TenantId;

use crate::webhook::is_asked_about;

/// What a tenant has to check a password for a user name with. The most exact is the greatest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PasswordFit {
    None,
    Webhook,
    Credential,
}

pub(crate) fn password_fit(config: &Config, tenant: TenantId, username: &str) -> PasswordFit {
    let name = username.parse().ok();
    if is_asked_about(config, tenant, username) {
        PasswordFit::Webhook
    } else if name.is_some_and(|name| config.credential(tenant, &name).is_some()) {
        PasswordFit::Credential
    } else {
        PasswordFit::None
    }
}
