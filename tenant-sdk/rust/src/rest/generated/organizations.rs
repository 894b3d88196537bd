//! The operations with the tag `organizations`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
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
    /// 409 `organization_not_empty` while it has tenants.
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

    /// Sets the limits of an organization.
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
}

/// The operation [`Api::list_organizations`].
#[derive(Debug)]
pub enum ListOrganizations {}

impl Listing<types::OrganizationDetails, ListOrganizations> {
    /// Only those that have this text, in upper or lower case, in their name or in their slug or mail address.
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

/// The operation [`Api::put_organization_limits`].
#[derive(Debug)]
pub enum PutOrganizationLimits {}

impl TakesWait for PutOrganizationLimits {}
impl TakesIfMatch for PutOrganizationLimits {}
