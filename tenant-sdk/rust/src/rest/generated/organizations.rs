//! The operations with the tag `organizations`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the organizations that the caller may see, by slug.
    ///
    /// `GET /v1/organizations`
    pub fn list_organizations(self) -> Listing<types::OrganizationDetails, ListOrganizations> {
        let path = PathAndQuery::new(&["v1", "organizations"]);
        Listing::new(self.client, path)
    }

    /// Creates an organization.
    ///
    /// It may have 3 tenants on the plan `free`, and 10 members, until its limits are set.
    ///
    /// `POST /v1/organizations`
    pub fn create_organization(
        self,
        body: &types::OrganizationCreate,
    ) -> Call<Versioned<types::OrganizationDetails>, CreateOrganization> {
        let path = PathAndQuery::new(&["v1", "organizations"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Deletes an organization with its API keys, memberships and invitations.
    ///
    /// 409 `organization_not_empty` while it has tenants. A customer gets 403 `suspended` while it is suspended. Only the
    /// platform deletes one that has a credit limit.
    ///
    /// `DELETE /v1/organizations/{organization}`
    ///
    /// - `organization`: Its id or slug.
    pub fn delete_organization(self, organization: &str) -> Call<(), DeleteOrganization> {
        let path = PathAndQuery::new(&["v1", "organizations", organization]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an organization.
    ///
    /// `GET /v1/organizations/{organization}`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_organization(
        self,
        organization: &str,
    ) -> Call<Versioned<types::OrganizationDetails>, GetOrganization> {
        let path = PathAndQuery::new(&["v1", "organizations", organization]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Changes an organization's name or its address for bills.
    ///
    /// `PATCH /v1/organizations/{organization}`
    ///
    /// - `organization`: Its id or slug.
    pub fn patch_organization(
        self,
        organization: &str,
        body: &types::OrganizationPatch,
    ) -> Call<Versioned<types::OrganizationDetails>, PatchOrganization> {
        let path = PathAndQuery::new(&["v1", "organizations", organization]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Gets how many tenants and members an organization may have, and which plans it may choose.
    ///
    /// `GET /v1/organizations/{organization}/limits`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_organization_limits(
        self,
        organization: &str,
    ) -> Call<Versioned<types::OrganizationLimits>, GetOrganizationLimits> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "limits"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Gets whether an organization requires a second factor of its members.
    ///
    /// `GET /v1/organizations/{organization}/second-factor`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_second_factor_requirement(
        self,
        organization: &str,
    ) -> Call<Versioned<types::SecondFactorRequirement>, GetSecondFactorRequirement> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "second-factor"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets whether an organization requires a second factor of its members.
    ///
    /// Members without one lack their role at once, until they set one up. It binds neither API keys, nor sessions that
    /// have come through the organization's own identity provider.
    ///
    /// `PUT /v1/organizations/{organization}/second-factor`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_second_factor_requirement(
        self,
        organization: &str,
        body: &types::SecondFactorRequirementPut,
    ) -> Call<Versioned<types::SecondFactorRequirement>, PutSecondFactorRequirement> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "second-factor"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets the identity providers of an organization, and whether it requires them.
    ///
    /// `GET /v1/organizations/{organization}/single-sign-on`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_single_sign_on(
        self,
        organization: &str,
    ) -> Call<Versioned<types::SingleSignOn>, GetSingleSignOn> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "single-sign-on"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets whether an organization requires its identity provider.
    ///
    /// It applies at once to the sessions that exist, and not to API keys or roles of the platform. An owner can switch it
    /// on only in a session that came through the provider. Other sessions then get 403 `sign_in_requirement_unmet`.
    ///
    /// `PUT /v1/organizations/{organization}/single-sign-on`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_single_sign_on(
        self,
        organization: &str,
        body: &types::SingleSignOnPut,
    ) -> Call<Versioned<types::SingleSignOn>, PutSingleSignOn> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "single-sign-on"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Lists the health of an organization's tenants, problems first.
    ///
    /// The order is `failing`, `warning` and `healthy`, each by slug. A tenant whose state changes between two pages may be
    /// listed twice, or not at all. With over 10,000 tenants, a page may be short or empty and yet have a `next_cursor`. It
    /// needs the scopes `tenants:read` and `quotas:read`.
    ///
    /// `GET /v1/organizations/{organization}/tenant-health`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_tenant_health(
        self,
        organization: &str,
    ) -> Listing<types::TenantHealth, ListTenantHealth> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "tenant-health"]);
        Listing::new(self.client, path)
    }

    /// Changes some limits of an organization, and keeps the others.
    ///
    /// A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.
    ///
    /// `PATCH /v1/platform/organizations/{organization}/limits`
    ///
    /// - `organization`: Its id or slug.
    pub fn patch_organization_limits(
        self,
        organization: &str,
        body: &types::OrganizationLimitsPatch,
    ) -> Call<Versioned<types::OrganizationLimits>, PatchOrganizationLimits> {
        let path = PathAndQuery::new(&["v1", "platform", "organizations", organization, "limits"]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Replaces all limits of an organization.
    ///
    /// A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.
    ///
    /// `PUT /v1/platform/organizations/{organization}/limits`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_organization_limits(
        self,
        organization: &str,
        body: &types::OrganizationLimitsPut,
    ) -> Call<Versioned<types::OrganizationLimits>, PutOrganizationLimits> {
        let path = PathAndQuery::new(&["v1", "platform", "organizations", organization, "limits"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Resumes a suspended organization.
    ///
    /// A tenant that was suspended by itself, or that a limit stops, stays suspended.
    ///
    /// `POST /v1/platform/organizations/{organization}/resume`
    ///
    /// - `organization`: Its id or slug.
    pub fn resume_organization(
        self,
        organization: &str,
    ) -> Call<Versioned<types::OrganizationDetails>, ResumeOrganization> {
        let path = PathAndQuery::new(&["v1", "platform", "organizations", organization, "resume"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Suspends an organization with all its tenants.
    ///
    /// Their devices are refused and disconnected, and their data is kept. Members and keys can still read. They get 403
    /// `suspended` if they create or delete a tenant, change a plan, or delete the organization. Up to 32 tenants stop with
    /// this request, and the others soon after it. A second request replaces the reason.
    ///
    /// `POST /v1/platform/organizations/{organization}/suspend`
    ///
    /// - `organization`: Its id or slug.
    pub fn suspend_organization(
        self,
        organization: &str,
        body: &types::OrganizationSuspend,
    ) -> Call<Versioned<types::OrganizationDetails>, SuspendOrganization> {
        let path = PathAndQuery::new(&["v1", "platform", "organizations", organization, "suspend"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::list_organizations`].
#[derive(Debug)]
pub enum ListOrganizations {}

impl Listing<types::OrganizationDetails, ListOrganizations> {
    /// Only those that have this text, in upper or lower case, in their name or in their slug or email address.
    pub fn q(self, q: &str) -> Self {
        self.with("q", q)
    }
}

/// The operation [`Api::create_organization`].
#[derive(Debug)]
pub enum CreateOrganization {}

impl TakesWait for CreateOrganization {}
impl TakesIdempotencyKey for CreateOrganization {}

/// The operation [`Api::delete_organization`].
#[derive(Debug)]
pub enum DeleteOrganization {}

impl TakesWait for DeleteOrganization {}
impl TakesIfMatch for DeleteOrganization {}

/// The operation [`Api::get_organization`].
#[derive(Debug)]
pub enum GetOrganization {}

/// The operation [`Api::patch_organization`].
#[derive(Debug)]
pub enum PatchOrganization {}

impl TakesWait for PatchOrganization {}
impl TakesIfMatch for PatchOrganization {}

/// The operation [`Api::get_organization_limits`].
#[derive(Debug)]
pub enum GetOrganizationLimits {}

/// The operation [`Api::get_second_factor_requirement`].
#[derive(Debug)]
pub enum GetSecondFactorRequirement {}

/// The operation [`Api::put_second_factor_requirement`].
#[derive(Debug)]
pub enum PutSecondFactorRequirement {}

impl TakesWait for PutSecondFactorRequirement {}
impl TakesIfMatch for PutSecondFactorRequirement {}

/// The operation [`Api::get_single_sign_on`].
#[derive(Debug)]
pub enum GetSingleSignOn {}

/// The operation [`Api::put_single_sign_on`].
#[derive(Debug)]
pub enum PutSingleSignOn {}

impl TakesWait for PutSingleSignOn {}
impl TakesIfMatch for PutSingleSignOn {}

/// The operation [`Api::list_tenant_health`].
#[derive(Debug)]
pub enum ListTenantHealth {}

impl Listing<types::TenantHealth, ListTenantHealth> {
    /// Only those that have a problem, or only those that have none.
    pub fn problem(self, problem: bool) -> Self {
        self.with("problem", &query_text(problem))
    }
}

/// The operation [`Api::patch_organization_limits`].
#[derive(Debug)]
pub enum PatchOrganizationLimits {}

impl TakesWait for PatchOrganizationLimits {}
impl TakesIfMatch for PatchOrganizationLimits {}

/// The operation [`Api::put_organization_limits`].
#[derive(Debug)]
pub enum PutOrganizationLimits {}

impl TakesWait for PutOrganizationLimits {}
impl TakesIfMatch for PutOrganizationLimits {}

/// The operation [`Api::resume_organization`].
#[derive(Debug)]
pub enum ResumeOrganization {}

impl TakesWait for ResumeOrganization {}
impl TakesIfMatch for ResumeOrganization {}
impl TakesIdempotencyKey for ResumeOrganization {}

/// The operation [`Api::suspend_organization`].
#[derive(Debug)]
pub enum SuspendOrganization {}

impl TakesWait for SuspendOrganization {}
impl TakesIfMatch for SuspendOrganization {}
impl TakesIdempotencyKey for SuspendOrganization {}
