//! What an object gets for the fields that its body leaves out.

use tessera_api_types::PolicyRules;
use tessera_domain::{Violation, secret_url};
use tessera_tenancy::{Policy, TenantId, TenantObject};

use crate::app::App;
use crate::tenants::logins::{PolicyChoice, SharedPolicies, check_url, unnamed_policy};

/// Where an object is written.
pub(crate) struct WriteContext<'a> {
    pub(crate) app: &'a App,
    pub(crate) tenant: TenantId,
    pub(crate) policies: &'a SharedPolicies,
    /// Whether a new login must name its policy.
    pub(crate) has_policy: bool,
    /// What it is so far, if it exists.
    pub(crate) former: Option<&'a TenantObject>,
}

impl WriteContext<'_> {
    /// The policy of a login: the one that its body names, or else the one that it has.
    pub(super) fn policy(
        &self,
        rules: Option<PolicyRules>,
        name: Option<String>,
        everything: bool,
    ) -> Result<Policy, Violation> {
        let known = self.named_or_kept_policy(rules, name, everything)?;
        known.map_or_else(|| unnamed_policy(self.has_policy), Ok)
    }

    /// `None`: the login is new, and its body names no policy.
    pub(super) fn named_or_kept_policy(
        &self,
        rules: Option<PolicyRules>,
        name: Option<String>,
        everything: bool,
    ) -> Result<Option<Policy>, Violation> {
        if let Some(choice) = PolicyChoice::read(rules, name, everything)? {
            return self.policies.find(choice).map(Some);
        }
        match self.former.and_then(TenantObject::policy_of_devices) {
            // The same write of a template can remove it.
            Some(Policy::Shared(id)) if self.policies.get(*id).is_none() => {
                let detail = "is required, because the policy that it had is removed";
                Err(Violation::new("/policy_name", "policy_needed", detail))
            }
            kept => Ok(kept.cloned()),
        }
    }

    /// The checked member `url` of a webhook.
    pub(super) fn webhook_url(&self, given: String) -> Result<String, Violation> {
        let stored = match self.former {
            Some(TenantObject::EventWebhook(former)) => Some(former.url.as_str()),
            Some(TenantObject::LoginWebhook(former)) => Some(former.url.as_str()),
            Some(_) | None => None,
        };
        let url = secret_url::given_or_kept("/url", given, stored)?;
        check_url(self.app, "/url", &url)?;
        Ok(url)
    }
}
