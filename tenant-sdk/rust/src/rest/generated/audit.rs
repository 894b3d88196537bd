//! The operations with the tag `audit`.

// Written by tenant-sdk/generate. Do not edit.

use time::OffsetDateTime;

use crate::rest::api::Api;
use crate::rest::download::Download;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_time};
use crate::types;

impl Api<'_> {
    /// Lists who changed what in an organization and its tenants, the newest first.
    ///
    /// It has the entries of tenants that were deleted or given away since. A page may have fewer entries than `limit`, or
    /// none, and still have a `next_cursor`.
    ///
    /// `GET /v1/organizations/{organization}/audit-log`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_organization_audit_log(
        self,
        organization: &str,
    ) -> Listing<types::AuditEntry, ListOrganizationAuditLog> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "audit-log"]);
        Listing::new(self.client, path)
    }

    /// Exports the audit log of an organization as CSV.
    ///
    /// 400 if more than 100,000 entries would have to be read.
    ///
    /// `GET /v1/organizations/{organization}/audit-log.csv`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_organization_audit_log_csv(
        self,
        organization: &str,
    ) -> Download<ListOrganizationAuditLogCsv> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "audit-log.csv"]);
        Download::new(self.client, path)
    }

    /// Lists who changed what in the whole installation, the newest first.
    ///
    /// A page may have fewer entries than `limit`, or none, and still have a `next_cursor`.
    ///
    /// `GET /v1/platform/audit-log`
    pub fn list_platform_audit_log(self) -> Listing<types::AuditEntry, ListPlatformAuditLog> {
        let path = PathAndQuery::new(&["v1", "platform", "audit-log"]);
        Listing::new(self.client, path)
    }

    /// Exports the audit log of the whole installation as CSV.
    ///
    /// 400 if more than 100,000 entries would have to be read.
    ///
    /// `GET /v1/platform/audit-log.csv`
    pub fn list_platform_audit_log_csv(self) -> Download<ListPlatformAuditLogCsv> {
        let path = PathAndQuery::new(&["v1", "platform", "audit-log.csv"]);
        Download::new(self.client, path)
    }

    /// Lists who changed what in a tenant, the newest first.
    ///
    /// Customers see the entries since the tenant has its present organization. A page may have fewer entries than `limit`,
    /// or none, and still have a `next_cursor`.
    ///
    /// `GET /v1/tenants/{tenant}/audit-log`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_tenant_audit_log(
        self,
        tenant: &str,
    ) -> Listing<types::AuditEntry, ListTenantAuditLog> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "audit-log"]);
        Listing::new(self.client, path)
    }

    /// Exports the audit log of a tenant as CSV.
    ///
    /// 400 if more than 100,000 entries would have to be read.
    ///
    /// `GET /v1/tenants/{tenant}/audit-log.csv`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_tenant_audit_log_csv(self, tenant: &str) -> Download<ListTenantAuditLogCsv> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "audit-log.csv"]);
        Download::new(self.client, path)
    }
}

/// The operation [`Api::list_organization_audit_log`].
#[derive(Debug)]
pub enum ListOrganizationAuditLog {}

impl Listing<types::AuditEntry, ListOrganizationAuditLog> {
    /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and `system`
    /// all jobs.
    pub fn actor(self, actor: &str) -> Self {
        self.with("actor", actor)
    }

    /// Only entries of this operation, such as `delete_credential`.
    pub fn operation(self, operation: &str) -> Self {
        self.with("operation", operation)
    }

    /// Only entries about this resource, such as `credentials/sensor-7`.
    pub fn resource(self, resource: &str) -> Self {
        self.with("resource", resource)
    }

    /// Only entries from this time on.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// Only entries before this time.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }
}

/// The operation [`Api::list_organization_audit_log_csv`].
#[derive(Debug)]
pub enum ListOrganizationAuditLogCsv {}

impl Download<ListOrganizationAuditLogCsv> {
    /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and `system`
    /// all jobs.
    pub fn actor(self, actor: &str) -> Self {
        self.with("actor", actor)
    }

    /// Only entries of this operation, such as `delete_credential`.
    pub fn operation(self, operation: &str) -> Self {
        self.with("operation", operation)
    }

    /// Only entries about this resource, such as `credentials/sensor-7`.
    pub fn resource(self, resource: &str) -> Self {
        self.with("resource", resource)
    }

    /// Only entries from this time on.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// Only entries before this time.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }
}

/// The operation [`Api::list_platform_audit_log`].
#[derive(Debug)]
pub enum ListPlatformAuditLog {}

impl Listing<types::AuditEntry, ListPlatformAuditLog> {
    /// Only entries of the tenant with this id or slug. A deleted tenant has only its id.
    pub fn tenant(self, tenant: &str) -> Self {
        self.with("tenant", tenant)
    }

    /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and `system`
    /// all jobs.
    pub fn actor(self, actor: &str) -> Self {
        self.with("actor", actor)
    }

    /// Only entries of this operation, such as `delete_credential`.
    pub fn operation(self, operation: &str) -> Self {
        self.with("operation", operation)
    }

    /// Only entries about this resource, such as `credentials/sensor-7`.
    pub fn resource(self, resource: &str) -> Self {
        self.with("resource", resource)
    }

    /// Only entries from this time on.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// Only entries before this time.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }
}

/// The operation [`Api::list_platform_audit_log_csv`].
#[derive(Debug)]
pub enum ListPlatformAuditLogCsv {}

impl Download<ListPlatformAuditLogCsv> {
    /// Only entries of the tenant with this id or slug. A deleted tenant has only its id.
    pub fn tenant(self, tenant: &str) -> Self {
        self.with("tenant", tenant)
    }

    /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and `system`
    /// all jobs.
    pub fn actor(self, actor: &str) -> Self {
        self.with("actor", actor)
    }

    /// Only entries of this operation, such as `delete_credential`.
    pub fn operation(self, operation: &str) -> Self {
        self.with("operation", operation)
    }

    /// Only entries about this resource, such as `credentials/sensor-7`.
    pub fn resource(self, resource: &str) -> Self {
        self.with("resource", resource)
    }

    /// Only entries from this time on.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// Only entries before this time.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }
}

/// The operation [`Api::list_tenant_audit_log`].
#[derive(Debug)]
pub enum ListTenantAuditLog {}

impl Listing<types::AuditEntry, ListTenantAuditLog> {
    /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and `system`
    /// all jobs.
    pub fn actor(self, actor: &str) -> Self {
        self.with("actor", actor)
    }

    /// Only entries of this operation, such as `delete_credential`.
    pub fn operation(self, operation: &str) -> Self {
        self.with("operation", operation)
    }

    /// Only entries about this resource, such as `credentials/sensor-7`.
    pub fn resource(self, resource: &str) -> Self {
        self.with("resource", resource)
    }

    /// Only entries from this time on.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// Only entries before this time.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }
}

/// The operation [`Api::list_tenant_audit_log_csv`].
#[derive(Debug)]
pub enum ListTenantAuditLogCsv {}

impl Download<ListTenantAuditLogCsv> {
    /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and `system`
    /// all jobs.
    pub fn actor(self, actor: &str) -> Self {
        self.with("actor", actor)
    }

    /// Only entries of this operation, such as `delete_credential`.
    pub fn operation(self, operation: &str) -> Self {
        self.with("operation", operation)
    }

    /// Only entries about this resource, such as `credentials/sensor-7`.
    pub fn resource(self, resource: &str) -> Self {
        self.with("resource", resource)
    }

    /// Only entries from this time on.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// Only entries before this time.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }
}
