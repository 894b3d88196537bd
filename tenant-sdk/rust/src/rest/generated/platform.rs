//! The operations with the tag `platform`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;
use time::OffsetDateTime;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_time};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Gets the product's name and links.
    ///
    /// Anybody may read them, because the console shows them before sign-in.
    ///
    /// `GET /v1/branding`
    pub fn get_branding(self) -> Call<Versioned<types::Branding>, GetBranding> {
        let path = PathAndQuery::new(&["v1", "branding"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets the product's name and links.
    ///
    /// The console and all further mail use them.
    ///
    /// `PUT /v1/platform/branding`
    pub fn put_branding(
        self,
        body: &types::BrandingPut,
    ) -> Call<Versioned<types::Branding>, PutBranding> {
        let path = PathAndQuery::new(&["v1", "platform", "branding"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets the head of the configuration, which nodes follow.
    ///
    /// `GET /v1/platform/config-revisions`
    pub fn get_config_head(self) -> Call<types::ConfigStatus, GetConfigHead> {
        let path = PathAndQuery::new(&["v1", "platform", "config-revisions"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Lets nodes take the configuration although it has none of their tenants.
    ///
    /// Nodes that serve tenants refuse an empty database, or that of another installation, and go on with what they have:
    /// its address may be wrong. This says that it is the right one. All tenants are refused then; their data stays. It
    /// holds until the configuration changes.
    ///
    /// `POST /v1/platform/config-revisions/allow-empty`
    pub fn allow_empty_config(self) -> Call<types::ConfigStatus, AllowEmptyConfig> {
        let path = PathAndQuery::new(&["v1", "platform", "config-revisions", "allow-empty"]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Lists the workers that run integrations.
    ///
    /// A worker that has been silent for five seconds leaves the list, and the others take over its consumers.
    ///
    /// `GET /v1/platform/integration-workers`
    pub fn list_integration_workers(
        self,
    ) -> Listing<types::IntegrationWorker, ListIntegrationWorkers> {
        let path = PathAndQuery::new(&["v1", "platform", "integration-workers"]);
        Listing::new(self.client, path)
    }

    /// Lists the data nodes that were heard from, by id.
    ///
    /// An ephemeral node is listed until a day after its end.
    ///
    /// `GET /v1/platform/nodes`
    pub fn list_nodes(self) -> Listing<types::NodeStatus, ListNodes> {
        let path = PathAndQuery::new(&["v1", "platform", "nodes"]);
        Listing::new(self.client, path)
    }

    /// Counts the secrets that were created before a moment.
    ///
    /// Secrets are stored under the first key of the file `server.key`. After the file got a new first key, name a moment
    /// at which every control plane had read it: the secrets from before may need a former key. Once there are none, the
    /// former keys can be removed from the file. To replace a secret, rotate the credential or create another API key.
    ///
    /// `GET /v1/platform/older-secrets`
    pub fn count_older_secrets(self) -> Call<types::OlderSecrets, CountOlderSecrets> {
        let path = PathAndQuery::new(&["v1", "platform", "older-secrets"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Lists the slugs of deleted tenants that are reserved for their owners.
    ///
    /// `GET /v1/platform/reserved-slugs`
    pub fn list_reserved_slugs(self) -> Listing<types::ReservedSlug, ListReservedSlugs> {
        let path = PathAndQuery::new(&["v1", "platform", "reserved-slugs"]);
        Listing::new(self.client, path)
    }

    /// Releases the slug of a deleted tenant, so that anybody can take it.
    ///
    /// Its next owner can get the passwords and messages of all devices that still use it.
    ///
    /// `DELETE /v1/platform/reserved-slugs/{slug}`
    ///
    /// - `slug`: The reserved slug.
    pub fn release_slug(self, slug: &str) -> Call<(), ReleaseSlug> {
        let path = PathAndQuery::new(&["v1", "platform", "reserved-slugs", slug]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Lists the tenants that nodes have data of and that the control plane does not know, by id.
    ///
    /// That happens after the database was restored from a copy that is older than the tenant. Its devices are refused. Its
    /// data stays until the tenant is deleted or adopted.
    ///
    /// `GET /v1/platform/unknown-tenants`
    pub fn list_unknown_tenants(self) -> Listing<types::UnknownTenant, ListUnknownTenants> {
        let path = PathAndQuery::new(&["v1", "platform", "unknown-tenants"]);
        Listing::new(self.client, path)
    }

    /// Removes the data of an unknown tenant from all nodes, for good.
    ///
    /// `DELETE /v1/platform/unknown-tenants/{tenant}`
    ///
    /// - `tenant`: Its id.
    pub fn delete_unknown_tenant(
        self,
        tenant: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteUnknownTenant> {
        let path = PathAndQuery::new(&["v1", "platform", "unknown-tenants", tenant]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Makes an unknown tenant known again, with the id and the data that it had.
    ///
    /// Its credentials are gone with the database that knew them: create new ones.
    ///
    /// `POST /v1/platform/unknown-tenants/{tenant}/adopt`
    ///
    /// - `tenant`: Its id.
    pub fn adopt_unknown_tenant(
        self,
        tenant: &str,
        body: &types::UnknownTenantAdopt,
    ) -> Call<Versioned<types::TenantDetails>, AdoptUnknownTenant> {
        let path = PathAndQuery::new(&["v1", "platform", "unknown-tenants", tenant, "adopt"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::get_branding`].
#[derive(Debug)]
pub enum GetBranding {}

/// The operation [`Api::put_branding`].
#[derive(Debug)]
pub enum PutBranding {}

impl TakesWait for PutBranding {}
impl TakesIfMatch for PutBranding {}

/// The operation [`Api::get_config_head`].
#[derive(Debug)]
pub enum GetConfigHead {}

/// The operation [`Api::allow_empty_config`].
#[derive(Debug)]
pub enum AllowEmptyConfig {}

impl TakesIdempotencyKey for AllowEmptyConfig {}

/// The operation [`Api::list_integration_workers`].
#[derive(Debug)]
pub enum ListIntegrationWorkers {}

/// The operation [`Api::list_nodes`].
#[derive(Debug)]
pub enum ListNodes {}

/// The operation [`Api::count_older_secrets`].
#[derive(Debug)]
pub enum CountOlderSecrets {}

impl Call<types::OlderSecrets, CountOlderSecrets> {
    /// Those that were created before this moment, such as `2027-01-01T00:00:00Z`; all if it is absent.
    pub fn created_before(self, created_before: OffsetDateTime) -> Self {
        self.with("created_before", &query_time(created_before))
    }
}

/// The operation [`Api::list_reserved_slugs`].
#[derive(Debug)]
pub enum ListReservedSlugs {}

/// The operation [`Api::release_slug`].
#[derive(Debug)]
pub enum ReleaseSlug {}

/// The operation [`Api::list_unknown_tenants`].
#[derive(Debug)]
pub enum ListUnknownTenants {}

/// The operation [`Api::delete_unknown_tenant`].
#[derive(Debug)]
pub enum DeleteUnknownTenant {}

impl TakesWait for DeleteUnknownTenant {}

/// The operation [`Api::adopt_unknown_tenant`].
#[derive(Debug)]
pub enum AdoptUnknownTenant {}

impl TakesWait for AdoptUnknownTenant {}
impl TakesIdempotencyKey for AdoptUnknownTenant {}
