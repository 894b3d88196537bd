//! Who sees a target's own words. They can quote a payload, so they need the scope that payloads need.

use serde::{Deserialize, Serialize};
use tessera_api_types::worker::ConsumerError;
use tessera_api_types::{IntegrationError, IntegrationTest};
use tessera_domain::Scope;
use tessera_store::TenantRow;

use crate::caller::Caller;
use crate::event_requests::time_of;

/// Stands for a text of which no summary is known.
const HIDDEN: &str =
    "The details need the scope `messages:read`, because they can quote a message.";

/// Whether a reader gets the target's own words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Quotes {
    Shown,
    Hidden,
}

/// The result of a test for both kinds of reader. Its JSON is stored, and an older control plane reads it as the result alone.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TestOutcome {
    #[serde(flatten)]
    pub(crate) result: IntegrationTest,
    #[serde(default)]
    pub(crate) summary: Option<String>,
}

impl Quotes {
    pub(crate) fn for_caller(caller: &Caller, tenant: &TenantRow) -> Self {
        match caller.require_in_tenant(tenant, Scope::MessagesRead.into()) {
            Ok(()) => Self::Shown,
            Err(_) => Self::Hidden,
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
