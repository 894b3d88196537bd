//! What nodes report to the control plane.
//!
//! A node numbers its reports 1, 2, 3, … from each start of its process. It sends one batch again and again until the
//! control plane has taken it. The control plane stores the last number together with what the reports say, so that
//! a repeated one counts once.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::findings::TenantFinding;
use crate::history::Revision;
use crate::ids::{CredentialId, Incarnation, NodeId, TenantId};

/// Reports that are sent together: taken all, or none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportBatch {
    /// Who reports.
    pub node: NodeId,
    /// The start of the process that the numbers belong to.
    pub incarnation: Incarnation,
    /// In ascending numbers, at most [`ReportBatch::REPORTS_MAX`].
    pub reports: Vec<NumberedReport>,
}

impl ReportBatch {
    /// Reports in one batch.
    pub const REPORTS_MAX: usize = 64;
    /// Bytes of one batch as JSON.
    pub const BYTES_MAX: usize = 1 << 20;
}

/// A report with its number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberedReport {
    /// 1, 2, 3, … since the node's process started.
    pub number: u64,
    /// What it says.
    pub report: Report,
}

/// What a node reports. Kinds may be added: an older version reads a new one as [`Report::Unknown`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Report {
    /// The node removes the data of a deleted tenant.
    TenantErasure {
        /// Which one.
        tenant: TenantId,
        /// Rows that were removed since the last report of this tenant.
        rows_removed: u64,
        /// Nothing is left on the node.
        finished: bool,
    },
    /// The node has data of tenants that its configuration does not know.
    UnknownTenants {
        /// What it had applied when it looked.
        applied: Revision,
        /// At most [`Report::UNKNOWN_TENANTS_MAX`]; more come in further reports.
        tenants: Vec<UnknownTenant>,
    },
    /// The configuration has a tenant under the id that it had before it became spread. So the database is older than that.
    LostConversion {
        /// The id in the database.
        from: TenantId,
        /// The id under which the nodes have its data.
        to: TenantId,
    },
    /// Devices could not connect.
    RefusedConnections {
        /// At most [`Report::REFUSALS_MAX`].
        refusals: Vec<ReportedRefusal>,
    },
    /// What tenants use of their limits.
    Usage {
        /// At most [`Report::USAGES_MAX`].
        tenants: Vec<TenantUsage>,
    },
    /// Devices have used their credentials.
    CredentialUses {
        /// At most [`Report::CREDENTIAL_USES_MAX`], each credential once.
        uses: Vec<CredentialUse>,
    },
    /// What the owners of tenants must know.
    Findings {
        /// At most [`Report::FINDINGS_MAX`].
        findings: Vec<TenantFinding>,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

impl Report {
    /// Tenants in one report.
    pub const UNKNOWN_TENANTS_MAX: usize = 64;
    /// Refused connections in one report.
    pub const REFUSALS_MAX: usize = 64;
    /// Tenants in one report of usage.
    pub const USAGES_MAX: usize = 64;
    /// Findings in one report.
    pub const FINDINGS_MAX: usize = 32;
    /// Credentials in one report of their uses.
    pub const CREDENTIAL_USES_MAX: usize = 500;
}

/// When a device last logged in with a credential, or was still connected with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialUse {
    /// Whose credential it is.
    pub tenant: TenantId,
    /// Which one.
    pub credential: CredentialId,
    /// When, in Unix milliseconds.
    pub at_ms: u64,
}

/// What one tenant uses. Limits are named, because the control plane may be of another version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantUsage {
    /// Which one.
    pub tenant: TenantId,
    /// Over all nodes; nothing is used of a limit that is missing. `None`: another node reports this.
    pub used: Option<BTreeMap<String, LimitUsage>>,
    /// How often each limit was exceeded on this node since its last report.
    pub exceeded: BTreeMap<String, u64>,
    /// How many messages this node has dropped since its last report, by reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub dropped: BTreeMap<String, u64>,
}

/// What is used of one limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LimitUsage {
    /// In the unit of the limit.
    pub usage: u64,
    /// How much of the limit that is; 0 if there is none.
    pub percent: u16,
}

/// Equal refusals of connections to one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedRefusal {
    /// Whose they are.
    pub tenant: TenantId,
    /// The same in each report of them.
    pub id: String,
    /// When the first was refused, in Unix milliseconds.
    pub first_ms: u64,
    /// When the last was refused.
    pub last_ms: u64,
    /// How many since the last report of them.
    pub count: u64,
    /// The client identifier that the device sent.
    pub client_id: String,
    /// The user name that it sent.
    pub username: String,
    /// Its IP address.
    pub address: String,
    /// A name for the cause, for programs.
    pub cause: String,
    /// What was wrong, what was expected, and what to do.
    pub explanation: String,
}

/// What a node has of a tenant that its configuration does not know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnknownTenant {
    /// Which one.
    pub tenant: TenantId,
    /// Stored sessions.
    pub sessions: u64,
    /// Messages in their queues.
    pub queued_messages: u64,
    /// Retained messages.
    pub retained_messages: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wire_form_is_golden() {
        let tenant = TenantId::from_bytes([1; 16]);
        let unknown = UnknownTenant {
            tenant,
            sessions: 1,
            queued_messages: 2,
            retained_messages: 3,
        };
        let refusal = ReportedRefusal {
            tenant,
            id: "4-2-1".into(),
            first_ms: 5,
            last_ms: 6,
            count: 7,
            client_id: "c".into(),
            username: "u".into(),
            address: "192.0.2.7".into(),
            cause: "wrong_password".into(),
            explanation: "It is wrong.".into(),
        };
        let reports = [
            Report::TenantErasure {
                tenant,
                rows_removed: 500,
                finished: true,
            },
            Report::UnknownTenants {
                applied: Revision(7),
                tenants: vec![unknown],
            },
            Report::RefusedConnections {
                refusals: vec![refusal],
            },
        ];
        let batch = ReportBatch {
            node: NodeId(4),
            incarnation: Incarnation(2),
            reports: (1..)
                .zip(reports)
                .map(|(number, report)| NumberedReport { number, report })
                .collect(),
        };
        let golden = concat!(
            r#"{"node":4,"incarnation":2,"reports":["#,
            r#"{"number":1,"report":{"kind":"tenant_erasure","tenant":"TENANT","rows_removed":500,"finished":true}},"#,
            r#"{"number":2,"report":{"kind":"unknown_tenants","applied":7,"tenants":["#,
            r#"{"tenant":"TENANT","sessions":1,"queued_messages":2,"retained_messages":3}]}},"#,
            r#"{"number":3,"report":{"kind":"refused_connections","refusals":["#,
            r#"{"tenant":"TENANT","id":"4-2-1","first_ms":5,"last_ms":6,"count":7,"client_id":"c","username":"u","#,
            r#""address":"192.0.2.7","cause":"wrong_password","explanation":"It is wrong."}]}}]}"#
        )
        .replace("TENANT", &tenant.to_string());
        assert_eq!(serde_json::to_string(&batch).unwrap(), golden);
        assert_eq!(serde_json::from_str::<ReportBatch>(&golden).unwrap(), batch);
    }

    #[test]
    fn the_wire_form_of_usage_is_golden() {
        let golden = concat!(
            r#"{"kind":"usage","tenants":[{"tenant":"TENANT","#,
            r#""used":{"sessions":{"usage":8,"percent":80}},"exceeded":{"connections":2}}]}"#
        )
        .replace("TENANT", &TenantId::from_bytes([1; 16]).to_string());
        let read: Report = serde_json::from_str(&golden).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), golden);
    }

    #[test]
    fn the_wire_form_of_credential_uses_is_golden() {
        let used = CredentialUse {
            tenant: TenantId::from_bytes([1; 16]),
            credential: CredentialId::from_bytes([2; 16]),
            at_ms: 5,
        };
        let golden = format!(
            r#"{{"kind":"credential_uses","uses":[{{"tenant":"{}","credential":"{}","at_ms":5}}]}}"#,
            used.tenant, used.credential
        );
        let report = Report::CredentialUses { uses: vec![used] };
        assert_eq!(serde_json::to_string(&report).unwrap(), golden);
        assert_eq!(serde_json::from_str::<Report>(&golden).unwrap(), report);
    }

    #[test]
    fn the_wire_form_of_a_lost_conversion_is_golden() {
        let from = TenantId::from_bytes([1; 16]);
        let to = from.spread_successor([2; 16]);
        let golden = format!(r#"{{"kind":"lost_conversion","from":"{from}","to":"{to}"}}"#);
        let report = Report::LostConversion { from, to };
        assert_eq!(serde_json::to_string(&report).unwrap(), golden);
        assert_eq!(serde_json::from_str::<Report>(&golden).unwrap(), report);
    }

    #[test]
    fn a_kind_of_a_later_version_is_read_as_unknown() {
        let later = r#"{"number":9,"report":{"kind":"weather","degrees":21,"of":{"a":[1]}}}"#;
        let read: NumberedReport = serde_json::from_str(later).unwrap();
        assert_eq!((read.number, read.report), (9, Report::Unknown));
    }
}
