//! The audit log: who changed what.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tessera_tenancy::{OrganizationId, TenantId};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// One write, order to the nodes, or login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "id": "aud_000665ef1a9c40002f4e8b1c7d305a96", "time": "2027-01-01T00:00:00Z",
    "actor": {"type": "api_key", "id": "key_01jd4m8x2k9v7c3n5q6r0t1w2y", "name": "terraform"},
    "address": "192.0.2.7", "request_id": "req_0f8c", "operation": "patch_tenant", "resource": "tenants/acme",
    "tenant": "ten_01jd4m8x2k9v7c3n5q6r0t1w2y", "tenant_slug": "acme", "organization": null,
    "before": {"labels": {}}, "after": {"labels": {"stage": "live"}},
})))]
pub struct AuditEntry {
    /// Its id. Newer entries have ids that sort later.
    pub id: String,
    /// When it was written.
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    /// Who did it.
    pub actor: AuditActor,
    /// The IP address from which the request came. Null for a job, and where the actor is `platform`.
    pub address: Option<String>,
    /// The `X-Request-Id` of the request. Null for a job.
    pub request_id: Option<String>,
    /// The `operationId` of the request, or the name of what a job, a backup or a restore did.
    pub operation: String,
    /// What was changed: its collection and its name, such as `credentials/sensor-7`.
    pub resource: String,
    /// The id of the tenant in which it happened, which may have been deleted since.
    #[schema(value_type = Option<String>)]
    pub tenant: Option<TenantId>,
    /// The slug of that tenant.
    pub tenant_slug: Option<String>,
    /// The id of the organization in which it happened, or that owned the tenant at that time.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// The resource before, without secrets and with 16 KiB at most. Null if it did not exist, or has no state.
    #[schema(value_type = Option<Object>)]
    pub before: Option<Value>,
    /// The resource afterwards, in the same way.
    #[schema(value_type = Option<Object>)]
    pub after: Option<Value>,
}

impl AuditEntry {
    /// An entry that says only who did what.
    #[must_use]
    pub const fn new(
        id: String,
        time: OffsetDateTime,
        actor: AuditActor,
        operation: String,
        resource: String,
    ) -> Self {
        Self {
            id,
            time,
            actor,
            address: None,
            request_id: None,
            operation,
            resource,
            tenant: None,
            tenant_slug: None,
            organization: None,
            before: None,
            after: None,
        }
    }
}

/// Who did what an entry tells.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AuditActor {
    /// `api_key`, `user`, or `system` for a job. Customers see the keys and users of the platform as `platform`. More may
    /// be added.
    #[serde(rename = "type")]
    pub kind: String,
    /// The id of the key or the user.
    pub id: Option<String>,
    /// The name that the key had, or the email address that the user had.
    pub name: Option<String>,
}

impl AuditActor {
    /// An actor without an id and a name.
    #[must_use]
    pub fn new(kind: impl Into<String>) -> Self {
        Self {
            kind: kind.into(),
            id: None,
            name: None,
        }
    }
}
