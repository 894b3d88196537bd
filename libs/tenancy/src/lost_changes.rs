//! How a node gives a restored database back the changes that it has lost (protocols/control-plane.md, A restored database).

use serde::{Deserialize, Serialize};

use crate::change::{ChangeBody, TenantStatus};
use crate::history::{ChangeId, Revision};
use crate::ids::TenantId;

/// The last change of those that a node has applied in one write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedWrite {
    /// Its number.
    pub revision: Revision,
    /// Its id.
    pub change: ChangeId,
}

/// What a change was about, without its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogEntry {
    /// Whose it is.
    pub tenant: TenantId,
    /// What has happened.
    pub event: LogEvent,
    /// The id of a credential or object, or the tenant's again.
    pub subject: [u8; 16],
}

/// What has happened to a subject. Nodes store its number, so append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the names say it")]
pub enum LogEvent {
    TenantSuspended = 1,
    TenantRemoved = 2,
    CredentialCreated = 3,
    CredentialChanged = 4,
    CredentialRemoved = 5,
    ObjectCreated = 6,
    ObjectChanged = 7,
    ObjectRemoved = 8,
}

impl LogEntry {
    /// A change does not tell whether it has created its subject. `None`: losing it lets nobody in.
    pub fn of(tenant: TenantId, body: &ChangeBody) -> Option<Self> {
        let (event, subject) = match body {
            ChangeBody::Tenant(record) if record.status == TenantStatus::Active => return None,
            ChangeBody::Tenant(_) => (LogEvent::TenantSuspended, tenant.as_bytes()),
            ChangeBody::TenantRemoved => (LogEvent::TenantRemoved, tenant.as_bytes()),
            ChangeBody::Credential { id, .. } => (LogEvent::CredentialChanged, id.as_bytes()),
            ChangeBody::CredentialRemoved { id, .. } => {
                (LogEvent::CredentialRemoved, id.as_bytes())
            }
            ChangeBody::Object { id, .. } => (LogEvent::ObjectChanged, id.as_bytes()),
            ChangeBody::ObjectRemoved { id } => (LogEvent::ObjectRemoved, id.as_bytes()),
        };
        let subject = *subject;
        Some(Self {
            tenant,
            event,
            subject,
        })
    }
}

impl LogEvent {
    /// All of them.
    pub const ALL: [Self; 8] = [
        Self::TenantSuspended,
        Self::TenantRemoved,
        Self::CredentialCreated,
        Self::CredentialChanged,
        Self::CredentialRemoved,
        Self::ObjectCreated,
        Self::ObjectChanged,
        Self::ObjectRemoved,
    ];
}

/// A change that a node has applied, with what the node now knows of its subject.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostChange {
    /// Whose it is.
    pub tenant: TenantId,
    /// When the database had recorded it, in Unix milliseconds. What the database has written later wins over it.
    pub recorded_at_ms: u64,
    /// It has created its credential or object. No other change may bring back one that is missing.
    pub is_creation: bool,
    /// What it says.
    pub body: ChangeBody,
}

/// What a node asks. The response is a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LostChangesRequest {
    /// The next writes that the database has kept, each with its [`LogEntry`]s. A snapshot does not tell what was deleted.
    History(Option<AppliedWrite>),
    /// Which of these writes the database lacks.
    Compare(Vec<AppliedWrite>),
    /// Makes these changes again, in their order. It may be repeated. The response is empty.
    Repeat(Vec<LostChange>),
}

impl LostChangesRequest {
    /// Writes in one request.
    pub const WRITES_MAX: usize = 1_000;
    /// Changes in one request.
    pub const CHANGES_MAX: usize = 32;
    /// Bytes of a request or its response, as JSON.
    pub const BYTES_MAX: usize = 1 << 20;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_id_of_version_7_tells_its_time() {
        let time = |hex| ChangeId::from_hex(hex).unwrap().recorded_at_ms();
        assert_eq!(
            time("017f22e279b07cc398c4dc0c0c07398f"),
            Some(1_645_557_742_000)
        );
        assert_eq!(time("017f22e279b04cc398c4dc0c0c07398f"), None);
    }
}
