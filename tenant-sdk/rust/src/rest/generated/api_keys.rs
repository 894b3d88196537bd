//! The operations with the tag `api keys`.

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
    /// Lists the API keys of an organization, by id.
    ///
    /// `GET /v1/organizations/{organization}/api-keys`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_organization_api_keys(
        self,
        organization: &str,
    ) -> Listing<types::ApiKeyDetails, ListOrganizationApiKeys> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "api-keys"]);
        Listing::new(self.client, path)
    }

    /// Creates an API key of an organization. Its secret is shown here only.
    ///
    /// The key has its role in all tenants of the organization. It creates and deletes tenants only with the role
    /// `backend`, or if its `scopes` say so.
    ///
    /// `POST /v1/organizations/{organization}/api-keys`
    ///
    /// - `organization`: Its id or slug.
    pub fn create_organization_api_key(
        self,
        organization: &str,
        body: &types::NewApiKey,
    ) -> Call<Versioned<types::CreatedApiKey>, CreateOrganizationApiKey> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "api-keys"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Deletes an API key of an organization: requests with it are refused from then on.
    ///
    /// `DELETE /v1/organizations/{organization}/api-keys/{api_key}`
    ///
    /// - `organization`: Its id or slug.
    /// - `api_key`: Its id.
    pub fn delete_organization_api_key(
        self,
        organization: &str,
        api_key: &str,
    ) -> Call<(), DeleteOrganizationApiKey> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "api-keys", api_key]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an API key of an organization.
    ///
    /// `GET /v1/organizations/{organization}/api-keys/{api_key}`
    ///
    /// - `organization`: Its id or slug.
    /// - `api_key`: Its id.
    pub fn get_organization_api_key(
        self,
        organization: &str,
        api_key: &str,
    ) -> Call<Versioned<types::ApiKeyDetails>, GetOrganizationApiKey> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "api-keys", api_key]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Lists the API keys of the platform, by id.
    ///
    /// `GET /v1/platform/api-keys`
    pub fn list_platform_api_keys(self) -> Listing<types::ApiKeyDetails, ListPlatformApiKeys> {
        let path = PathAndQuery::new(&["v1", "platform", "api-keys"]);
        Listing::new(self.client, path)
    }

    /// Creates an API key of the platform. Its secret is shown here only.
    ///
    /// `POST /v1/platform/api-keys`
    pub fn create_platform_api_key(
        self,
        body: &types::NewApiKey,
    ) -> Call<Versioned<types::CreatedApiKey>, CreatePlatformApiKey> {
        let path = PathAndQuery::new(&["v1", "platform", "api-keys"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Deletes an API key of the platform: requests with it are refused from then on.
    ///
    /// Its open links end too, and so do the sessions of its sign-in links. Keys, credentials and integrations that it has
    /// created stay. The last `platform-admin` without `scopes` and `expires_at` cannot be deleted.
    ///
    /// `DELETE /v1/platform/api-keys/{api_key}`
    ///
    /// - `api_key`: Its id.
    pub fn delete_platform_api_key(self, api_key: &str) -> Call<(), DeletePlatformApiKey> {
        let path = PathAndQuery::new(&["v1", "platform", "api-keys", api_key]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an API key of the platform.
    ///
    /// `GET /v1/platform/api-keys/{api_key}`
    ///
    /// - `api_key`: Its id.
    pub fn get_platform_api_key(
        self,
        api_key: &str,
    ) -> Call<Versioned<types::ApiKeyDetails>, GetPlatformApiKey> {
        let path = PathAndQuery::new(&["v1", "platform", "api-keys", api_key]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Lists the API keys of a tenant, by id.
    ///
    /// `GET /v1/tenants/{tenant}/api-keys`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_api_keys(self, tenant: &str) -> Listing<types::ApiKeyDetails, ListApiKeys> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "api-keys"]);
        Listing::new(self.client, path)
    }

    /// Creates an API key of a tenant. Its secret is shown here only.
    ///
    /// `POST /v1/tenants/{tenant}/api-keys`
    ///
    /// - `tenant`: Its id or slug.
    pub fn create_api_key(
        self,
        tenant: &str,
        body: &types::NewApiKey,
    ) -> Call<Versioned<types::CreatedApiKey>, CreateApiKey> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "api-keys"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Deletes an API key of a tenant: requests with it are refused from then on.
    ///
    /// `DELETE /v1/tenants/{tenant}/api-keys/{api_key}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `api_key`: Its id.
    pub fn delete_api_key(self, tenant: &str, api_key: &str) -> Call<(), DeleteApiKey> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "api-keys", api_key]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an API key of a tenant.
    ///
    /// `GET /v1/tenants/{tenant}/api-keys/{api_key}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `api_key`: Its id.
    pub fn get_api_key(
        self,
        tenant: &str,
        api_key: &str,
    ) -> Call<Versioned<types::ApiKeyDetails>, GetApiKey> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "api-keys", api_key]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }
}

/// The operation [`Api::list_organization_api_keys`].
#[derive(Debug)]
pub enum ListOrganizationApiKeys {}

/// The operation [`Api::create_organization_api_key`].
#[derive(Debug)]
pub enum CreateOrganizationApiKey {}

impl TakesWait for CreateOrganizationApiKey {}
impl TakesIdempotencyKey for CreateOrganizationApiKey {}

/// The operation [`Api::delete_organization_api_key`].
#[derive(Debug)]
pub enum DeleteOrganizationApiKey {}

impl TakesWait for DeleteOrganizationApiKey {}
impl TakesIfMatch for DeleteOrganizationApiKey {}

/// The operation [`Api::get_organization_api_key`].
#[derive(Debug)]
pub enum GetOrganizationApiKey {}

/// The operation [`Api::list_platform_api_keys`].
#[derive(Debug)]
pub enum ListPlatformApiKeys {}

/// The operation [`Api::create_platform_api_key`].
#[derive(Debug)]
pub enum CreatePlatformApiKey {}

impl TakesWait for CreatePlatformApiKey {}
impl TakesIdempotencyKey for CreatePlatformApiKey {}

/// The operation [`Api::delete_platform_api_key`].
#[derive(Debug)]
pub enum DeletePlatformApiKey {}

impl TakesWait for DeletePlatformApiKey {}
impl TakesIfMatch for DeletePlatformApiKey {}

/// The operation [`Api::get_platform_api_key`].
#[derive(Debug)]
pub enum GetPlatformApiKey {}

/// The operation [`Api::list_api_keys`].
#[derive(Debug)]
pub enum ListApiKeys {}

/// The operation [`Api::create_api_key`].
#[derive(Debug)]
pub enum CreateApiKey {}

impl TakesWait for CreateApiKey {}
impl TakesIdempotencyKey for CreateApiKey {}

/// The operation [`Api::delete_api_key`].
#[derive(Debug)]
pub enum DeleteApiKey {}

impl TakesWait for DeleteApiKey {}
impl TakesIfMatch for DeleteApiKey {}

/// The operation [`Api::get_api_key`].
#[derive(Debug)]
pub enum GetApiKey {}
