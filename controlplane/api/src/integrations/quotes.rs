//! Who sees a target's own words. They can quote a payload, so they need the scope that payloads need.

use serde::{Deserialize, Serialize};
use tessera_api_types::worker::ConsumerError;
use tessera_api_types::{IntegrationError, IntegrationTest};
use tessera_domain::Scope;
use tessera_store::{IntegrationRow, TenantRow};
use tessera_tenancy::OrganizationId;

use crate::access::caller::Caller;
use crate::events::event_requests::time_of;

/// Stands for a text of which no summary is known.
const HIDDEN: &str =
    "The details need the scope `messages:read`, because they can quote a message.";

/// Stands for a text about the target of a copy. Even a summary may name its address.
pub(crate) const WITHHELD_DETAILS: &str =
    "Only the organization sees the details, because its template manages this.";

/// Whether a reader gets the target's own words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Quotes {
    Shown,
    Hidden,
    /// The reader gets no summary either.
    Withheld,
}

/// The result of a test for both kinds of reader. Its JSON is stored.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TestOutcome {
    #[serde(flatten)]
    pub(crate) result: IntegrationTest,
    #[serde(default)]
    pub(crate) summary: Option<String>,
}

impl Quotes {
    pub(crate) fn for_caller(caller: &Caller, tenant: &TenantRow, row: &IntegrationRow) -> Self {
        if row.template.is_some() && caller.is_tenant_key() {
            return Self::Withheld;
        }
        match caller.require_in_tenant(tenant, Scope::MessagesRead.into()) {
            Ok(()) => Self::Shown,
            Err(_) => Self::Hidden,
        }
    }

    /// For an integration of one of this organization's templates.
    pub(crate) fn in_organization(caller: &Caller, organization: OrganizationId) -> Self {
        match caller.require_in_organization(organization, Scope::MessagesRead.into()) {
            Ok(()) => Self::Shown,
            Err(_) => Self::Hidden,
        }
    }

    /// A notice quotes nobody.
    pub(crate) fn notice(self, notice: String) -> String {
        match self {
            Self::Shown | Self::Hidden => notice,
            Self::Withheld => WITHHELD_DETAILS.to_owned(),
        }
    }

    pub(crate) fn error(self, error: &ConsumerError) -> IntegrationError {
        let message = self.choose(&error.message, error.summary.as_deref());
        IntegrationError::new(time_of(error.at_ms), message)
    }

    pub(crate) fn test(self, outcome: &TestOutcome) -> IntegrationTest {
        let TestOutcome { result, summary } = outcome;
        let message = self.choose(&result.message, summary.as_deref());
        IntegrationTest::new(result.ok, message, result.duration_ms)
    }

    fn choose(self, message: &str, summary: Option<&str>) -> String {
        match self {
            Self::Shown => message,
            Self::Hidden => summary.unwrap_or(HIDDEN),
            Self::Withheld => WITHHELD_DETAILS,
        }
        .to_owned()
    }
}

impl TestOutcome {
    /// A failure that the control plane has found, and that therefore quotes nobody.
    pub(crate) fn failed(message: String, duration_ms: u64) -> Self {
        Self {
            summary: Some(message.clone()),
            result: IntegrationTest::new(false, message, duration_ms),
        }
    }
}
