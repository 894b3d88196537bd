//! The operations with the tag `tenants`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Gives a tenant to an organization, or takes it from one.
    ///
    /// The limits of the organization do not apply. The tenant keeps its own API keys and credentials. 409
    /// `template_conflict` while it has a template.
    ///
    /// `PUT /v1/platform/tenants/{tenant}/organization`
    ///
    /// - `tenant`: Its id or slug.
    pub fn put_tenant_organization(
        self,
        tenant: &str,
        body: &types::TenantOrganizationPut,
    ) -> Call<Versioned<types::TenantDetails>, PutTenantOrganization> {
        let path = PathAndQuery::new(&["v1", "platform", "tenants", tenant, "organization"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Lists the tenants that the caller may see, by slug.
    ///
    /// `GET /v1/tenants`
    pub fn list_tenants(self) -> Listing<types::TenantDetails, ListTenants> {
        let path = PathAndQuery::new(&["v1", "tenants"]);
        Listing::new(self.client, path)
    }

    /// Creates a tenant.
    ///
    /// With a `template`, it works at once: the call waits up to eight seconds until its integrations have subscribed. Only
    /// then does it accept tokens. If the template does not fit the plan's limits, no tenant is created.
    ///
    /// A customer names a plan that its organization may choose. 403 `quota_exceeded` if the organization has as many
    /// tenants or reserved slugs as it may have. 409 `slug_taken` also if the slug is reserved for another owner. 403
    /// `suspended` while the organization is suspended.
    ///
    /// `POST /v1/tenants`
    pub fn create_tenant(
        self,
        body: &types::NewTenant,
    ) -> Call<Versioned<types::TenantDetails>, CreateTenant> {
        let path = PathAndQuery::new(&["v1", "tenants"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Deletes a tenant and everything in it.
    ///
    /// At once and for good: its credentials, keys and quotas. Undelivered messages are discarded, unless `if_drained` is
    /// set. The nodes refuse its devices at once, and then remove its sessions, queues, retained messages and routes;
    /// `Location` names the operation that tells when nothing is left. 409 `deletion_protected` while the tenant has
    /// `deletion_protection`. A customer gets 403 `suspended` while the operator has suspended the tenant or its
    /// organization. If devices could ever log in, its slug stays reserved for its organization.
    ///
    /// `DELETE /v1/tenants/{tenant}`
    ///
    /// - `tenant`: Its id or slug.
    pub fn delete_tenant(self, tenant: &str) -> Call<Option<types::WriteAccepted>, DeleteTenant> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets a tenant.
    ///
    /// `GET /v1/tenants/{tenant}`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant(self, tenant: &str) -> Call<Versioned<types::TenantDetails>, GetTenant> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Changes a tenant's plan, labels, settings, template or protection against deletion.
    ///
    /// A merge patch: what is absent stays, a label that is null is removed, a setting that is null follows its default.
    /// Changing the plan needs the scope `plans:assign`. Overrides of quotas stay. A customer chooses among the plans of
    /// its organization, at most 10 times in 24 hours. A changed setting applies to the next message of connected devices.
    ///
    /// A `template` is applied at once, and needs the scopes for what the former and the new one contain. A tenant that
    /// leaves a template keeps its policies and settings, and loses its caps and the other copies. 409 `template_conflict`:
    /// a name is taken, or an integration would be deleted without `force`. 409 `managed_by_template`: the template has
    /// another value for a setting.
    ///
    /// `PATCH /v1/tenants/{tenant}`
    ///
    /// - `tenant`: Its id or slug.
    pub fn patch_tenant(
        self,
        tenant: &str,
        body: &types::TenantChange,
    ) -> Call<Versioned<types::TenantDetails>, PatchTenant> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Creates a tenant, or returns the one that has the slug, unchanged.
    ///
    /// `PUT /v1/tenants/{tenant}`
    ///
    /// - `tenant`: Its slug; its id, if it exists.
    pub fn ensure_tenant(
        self,
        tenant: &str,
        body: &types::TenantDefinition,
    ) -> Call<Versioned<types::TenantDetails>, EnsureTenant> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Lists the custom domains of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/domains`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_custom_domains(
        self,
        tenant: &str,
    ) -> Listing<types::CustomDomain, ListCustomDomains> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "domains"]);
        Listing::new(self.client, path)
    }

    /// Deletes one of the custom domains.
    ///
    /// `DELETE /v1/tenants/{tenant}/domains/{domain}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `domain`: Its name.
    pub fn delete_custom_domain(
        self,
        tenant: &str,
        domain: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteCustomDomain> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "domains", domain]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the custom domains.
    ///
    /// `GET /v1/tenants/{tenant}/domains/{domain}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `domain`: Its name.
    pub fn get_custom_domain(
        self,
        tenant: &str,
        domain: &str,
    ) -> Call<Versioned<types::CustomDomain>, GetCustomDomain> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "domains", domain]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the custom domains, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/domains/{domain}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `domain`: Its name.
    pub fn put_custom_domain(
        self,
        tenant: &str,
        domain: &str,
        body: &types::CustomDomainPut,
    ) -> Call<Versioned<types::CustomDomain>, PutCustomDomain> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "domains", domain]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets the addresses at which a tenant's devices connect, and its backends publish over HTTP.
    ///
    /// `GET /v1/tenants/{tenant}/endpoints`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_endpoints(self, tenant: &str) -> Call<types::Endpoints, GetEndpoints> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "endpoints"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Tells whether a tenant's messages arrive, and what is wrong if they do not.
    ///
    /// It needs the scopes `tenants:read` and `quotas:read`.
    ///
    /// `GET /v1/tenants/{tenant}/health`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant_health(self, tenant: &str) -> Call<types::TenantHealth, GetTenantHealth> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "health"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Lifts the organization's own suspension of a tenant.
    ///
    /// The tenant stays suspended if the operator or a spend limit has stopped it too: see `suspended_for` in the response.
    ///
    /// `DELETE /v1/tenants/{tenant}/owner-suspension`
    ///
    /// - `tenant`: Its id or slug.
    pub fn delete_owner_suspension(
        self,
        tenant: &str,
    ) -> Call<Versioned<types::TenantDetails>, DeleteOwnerSuspension> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "owner-suspension"]);
        Call::new(self.client, Method::DELETE, path, Response::versioned).at_most_once()
    }

    /// Suspends a tenant on behalf of its organization.
    ///
    /// Its devices are refused and disconnected, and its integrations stop. What it has stored is kept, and its base price
    /// is still charged. It needs the scope `tenants:control`, which no key of a tenant has.
    ///
    /// `PUT /v1/tenants/{tenant}/owner-suspension`
    ///
    /// - `tenant`: Its id or slug.
    pub fn put_owner_suspension(
        self,
        tenant: &str,
    ) -> Call<Versioned<types::TenantDetails>, PutOwnerSuspension> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "owner-suspension"]);
        Call::new(self.client, Method::PUT, path, Response::versioned)
    }

    /// Resumes a suspended tenant.
    ///
    /// It lifts only the operator's suspension. An organization uses `delete_owner_suspension`.
    ///
    /// `POST /v1/tenants/{tenant}/resume`
    ///
    /// - `tenant`: Its id or slug.
    pub fn resume_tenant(
        self,
        tenant: &str,
    ) -> Call<Versioned<types::TenantDetails>, ResumeTenant> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "resume"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Suspends a tenant: its devices are refused and disconnected; what it stored is kept.
    ///
    /// Only the operator may. An organization uses `put_owner_suspension`.
    ///
    /// `POST /v1/tenants/{tenant}/suspend`
    ///
    /// - `tenant`: Its id or slug.
    pub fn suspend_tenant(
        self,
        tenant: &str,
    ) -> Call<Versioned<types::TenantDetails>, SuspendTenant> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "suspend"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Counts the messages that a deletion of the tenant would discard.
    ///
    /// A node is asked, and the count includes all that was acknowledged before the request. 503 `nodes_unavailable`: none
    /// has responded.
    ///
    /// `GET /v1/tenants/{tenant}/undelivered`
    ///
    /// - `tenant`: Its id or slug.
    pub fn count_undelivered_messages(
        self,
        tenant: &str,
    ) -> Call<types::UndeliveredMessages, CountUndeliveredMessages> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "undelivered"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::put_tenant_organization`].
#[derive(Debug)]
pub enum PutTenantOrganization {}

impl TakesWait for PutTenantOrganization {}
impl TakesIfMatch for PutTenantOrganization {}

/// The operation [`Api::list_tenants`].
#[derive(Debug)]
pub enum ListTenants {}

impl Listing<types::TenantDetails, ListTenants> {
    /// Only those with this status. One of `active`, `suspended`.
    pub fn status(self, status: &str) -> Self {
        self.with("status", status)
    }

    /// Only those whose slug contains this text, in upper or lower case.
    pub fn q(self, q: &str) -> Self {
        self.with("q", q)
    }

    /// Only those with this label: `NAME`, or `NAME=VALUE`.
    pub fn label(self, label: &str) -> Self {
        self.with("label", label)
    }

    /// Only those of this organization: its id or slug.
    pub fn organization(self, organization: &str) -> Self {
        self.with("organization", organization)
    }

    /// Adds the `health` of each tenant.
    pub fn health(self, health: bool) -> Self {
        self.with("health", &query_text(health))
    }
}

/// The operation [`Api::create_tenant`].
#[derive(Debug)]
pub enum CreateTenant {}

impl TakesWait for CreateTenant {}
impl TakesIdempotencyKey for CreateTenant {}

/// The operation [`Api::delete_tenant`].
#[derive(Debug)]
pub enum DeleteTenant {}

impl TakesWait for DeleteTenant {}
impl TakesIfMatch for DeleteTenant {}

impl Call<Option<types::WriteAccepted>, DeleteTenant> {
    /// Refuses with 409 `not_drained` while the tenant has undelivered messages, and with 503 `nodes_unavailable` while
    /// they cannot be counted. Suspend the tenant first, so that none arrives between the count and the deletion.
    pub fn if_drained(self, if_drained: bool) -> Self {
        self.with("if_drained", &query_text(if_drained))
    }
}

/// The operation [`Api::get_tenant`].
#[derive(Debug)]
pub enum GetTenant {}

/// The operation [`Api::patch_tenant`].
#[derive(Debug)]
pub enum PatchTenant {}

impl TakesWait for PatchTenant {}
impl TakesIfMatch for PatchTenant {}

impl Call<Versioned<types::TenantDetails>, PatchTenant> {
    /// With `true`, the write may delete copies of a template's integrations, with their backlogs and dead letters.
    pub fn force(self, force: bool) -> Self {
        self.with("force", &query_text(force))
    }
}

/// The operation [`Api::ensure_tenant`].
#[derive(Debug)]
pub enum EnsureTenant {}

impl TakesWait for EnsureTenant {}
impl TakesIfMatch for EnsureTenant {}
impl TakesIfNoneMatch for EnsureTenant {}

/// The operation [`Api::list_custom_domains`].
#[derive(Debug)]
pub enum ListCustomDomains {}

/// The operation [`Api::delete_custom_domain`].
#[derive(Debug)]
pub enum DeleteCustomDomain {}

impl TakesWait for DeleteCustomDomain {}
impl TakesIfMatch for DeleteCustomDomain {}

/// The operation [`Api::get_custom_domain`].
#[derive(Debug)]
pub enum GetCustomDomain {}

/// The operation [`Api::put_custom_domain`].
#[derive(Debug)]
pub enum PutCustomDomain {}

impl TakesWait for PutCustomDomain {}
impl TakesIfMatch for PutCustomDomain {}
impl TakesIfNoneMatch for PutCustomDomain {}

/// The operation [`Api::get_endpoints`].
#[derive(Debug)]
pub enum GetEndpoints {}

/// The operation [`Api::get_tenant_health`].
#[derive(Debug)]
pub enum GetTenantHealth {}

/// The operation [`Api::delete_owner_suspension`].
#[derive(Debug)]
pub enum DeleteOwnerSuspension {}

impl TakesWait for DeleteOwnerSuspension {}
impl TakesIfMatch for DeleteOwnerSuspension {}

/// The operation [`Api::put_owner_suspension`].
#[derive(Debug)]
pub enum PutOwnerSuspension {}

impl TakesWait for PutOwnerSuspension {}
impl TakesIfMatch for PutOwnerSuspension {}

/// The operation [`Api::resume_tenant`].
#[derive(Debug)]
pub enum ResumeTenant {}

impl TakesWait for ResumeTenant {}
impl TakesIfMatch for ResumeTenant {}
impl TakesIdempotencyKey for ResumeTenant {}

/// The operation [`Api::suspend_tenant`].
#[derive(Debug)]
pub enum SuspendTenant {}

impl TakesWait for SuspendTenant {}
impl TakesIfMatch for SuspendTenant {}
impl TakesIdempotencyKey for SuspendTenant {}

/// The operation [`Api::count_undelivered_messages`].
#[derive(Debug)]
pub enum CountUndeliveredMessages {}
