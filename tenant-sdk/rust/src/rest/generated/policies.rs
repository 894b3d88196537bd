//! The operations with the tag `policies`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the shared policies of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/policies`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_policies(self, tenant: &str) -> Listing<types::SharedPolicy, ListPolicies> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies"]);
        Listing::new(self.client, path)
    }

    /// Tells whether a device may do something, and by which statement.
    ///
    /// Nothing is changed, and no device is needed. Nodes decide by the same code.
    ///
    /// `POST /v1/tenants/{tenant}/policies/test`
    ///
    /// - `tenant`: Its id or slug.
    pub fn test_policy(
        self,
        tenant: &str,
        body: &types::PolicyTest,
    ) -> Call<types::PolicyDecision, TestPolicy> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies", "test"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Deletes one of the shared policies.
    ///
    /// `DELETE /v1/tenants/{tenant}/policies/{policy}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `policy`: Its name.
    pub fn delete_policy(
        self,
        tenant: &str,
        policy: &str,
    ) -> Call<Option<types::WriteAccepted>, DeletePolicy> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies", policy]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the shared policies.
    ///
    /// `GET /v1/tenants/{tenant}/policies/{policy}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `policy`: Its name.
    pub fn get_policy(
        self,
        tenant: &str,
        policy: &str,
    ) -> Call<Versioned<types::SharedPolicy>, GetPolicy> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies", policy]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the shared policies, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/policies/{policy}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `policy`: Its name.
    pub fn put_policy(
        self,
        tenant: &str,
        policy: &str,
        body: &types::PolicyPut,
    ) -> Call<Versioned<types::SharedPolicy>, PutPolicy> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies", policy]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gives a shared policy another name.
    ///
    /// Credentials, token issuers, certificate authorities and login webhooks go on using it, and show the new name.
    ///
    /// `POST /v1/tenants/{tenant}/policies/{policy}/rename`
    ///
    /// - `tenant`: Its id or slug.
    /// - `policy`: Its name.
    pub fn rename_policy(
        self,
        tenant: &str,
        policy: &str,
        body: &types::PolicyRename,
    ) -> Call<Versioned<types::SharedPolicy>, RenamePolicy> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies", policy, "rename"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::list_policies`].
#[derive(Debug)]
pub enum ListPolicies {}

/// The operation [`Api::test_policy`].
#[derive(Debug)]
pub enum TestPolicy {}

impl TakesWait for TestPolicy {}
impl TakesIdempotencyKey for TestPolicy {}

/// The operation [`Api::delete_policy`].
#[derive(Debug)]
pub enum DeletePolicy {}

impl TakesWait for DeletePolicy {}
impl TakesIfMatch for DeletePolicy {}

/// The operation [`Api::get_policy`].
#[derive(Debug)]
pub enum GetPolicy {}

/// The operation [`Api::put_policy`].
#[derive(Debug)]
pub enum PutPolicy {}

impl TakesWait for PutPolicy {}
impl TakesIfMatch for PutPolicy {}
impl TakesIfNoneMatch for PutPolicy {}

/// The operation [`Api::rename_policy`].
#[derive(Debug)]
pub enum RenamePolicy {}

impl TakesWait for RenamePolicy {}
impl TakesIfMatch for RenamePolicy {}
impl TakesIdempotencyKey for RenamePolicy {}
