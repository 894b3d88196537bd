//! The operations with the tag `token issuers`.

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
    /// Lists the token issuers of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/token-issuers`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_token_issuers(self, tenant: &str) -> Listing<types::TokenIssuer, ListTokenIssuers> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "token-issuers"]);
        Listing::new(self.client, path)
    }

    /// Deletes one of the token issuers.
    ///
    /// `DELETE /v1/tenants/{tenant}/token-issuers/{token_issuer}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `token_issuer`: Its name.
    pub fn delete_token_issuer(
        self,
        tenant: &str,
        token_issuer: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteTokenIssuer> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "token-issuers", token_issuer]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the token issuers.
    ///
    /// `GET /v1/tenants/{tenant}/token-issuers/{token_issuer}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `token_issuer`: Its name.
    pub fn get_token_issuer(
        self,
        tenant: &str,
        token_issuer: &str,
    ) -> Call<Versioned<types::TokenIssuer>, GetTokenIssuer> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "token-issuers", token_issuer]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the token issuers, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `token_issuer`: Its name.
    pub fn put_token_issuer(
        self,
        tenant: &str,
        token_issuer: &str,
        body: &types::TokenIssuerPut,
    ) -> Call<Versioned<types::TokenIssuer>, PutTokenIssuer> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "token-issuers", token_issuer]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Signs a short-lived token, with which a browser or app connects.
    ///
    /// The token allows what both its statements and the policy of its token issuer allow. The first call creates that
    /// issuer, named `tessera`. Each call waits up to five seconds until every live node has it. Nothing else is stored, so
    /// a repeated request gets a new token, whatever its `Idempotency-Key`.
    ///
    /// An issuer signs these tokens if it is named `tessera`, or that with a number such as `tessera-2`, has a shared key
    /// for HS256, the audience `tessera:TENANT`, a `policy_claim` and no `client_id_claim`, and is the only one with its
    /// `issuer`. If none fits, one is created under the first free name, with a copy of the policy of `tessera`.
    ///
    /// Deleting that issuer revokes all its tokens. If it has a policy, an issuer with that policy and a new key takes its
    /// place.
    ///
    /// `POST /v1/tenants/{tenant}/tokens`
    ///
    /// - `tenant`: Its id or slug.
    pub fn create_token(
        self,
        tenant: &str,
        body: &types::NewToken,
    ) -> Call<types::Token, CreateToken> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "tokens"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }
}

/// The operation [`Api::list_token_issuers`].
#[derive(Debug)]
pub enum ListTokenIssuers {}

/// The operation [`Api::delete_token_issuer`].
#[derive(Debug)]
pub enum DeleteTokenIssuer {}

impl TakesWait for DeleteTokenIssuer {}
impl TakesIfMatch for DeleteTokenIssuer {}

/// The operation [`Api::get_token_issuer`].
#[derive(Debug)]
pub enum GetTokenIssuer {}

/// The operation [`Api::put_token_issuer`].
#[derive(Debug)]
pub enum PutTokenIssuer {}

impl TakesWait for PutTokenIssuer {}
impl TakesIfMatch for PutTokenIssuer {}
impl TakesIfNoneMatch for PutTokenIssuer {}

/// The operation [`Api::create_token`].
#[derive(Debug)]
pub enum CreateToken {}

impl TakesIdempotencyKey for CreateToken {}
