//! The operations with the tag `bans`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the bans of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/bans`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_bans(self, tenant: &str) -> Listing<types::Ban, ListBans> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "bans"]);
        Listing::new(self.client, path)
    }

    /// Deletes one of the bans.
    ///
    /// `DELETE /v1/tenants/{tenant}/bans/{ban}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `ban`: Its name.
    pub fn delete_ban(
        self,
        tenant: &str,
        ban: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteBan> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "bans", ban]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the bans.
    ///
    /// `GET /v1/tenants/{tenant}/bans/{ban}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `ban`: Its name.
    pub fn get_ban(self, tenant: &str, ban: &str) -> Call<Versioned<types::Ban>, GetBan> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "bans", ban]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the bans, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/bans/{ban}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `ban`: Its name.
    pub fn put_ban(
        self,
        tenant: &str,
        ban: &str,
        body: &types::BanPut,
    ) -> Call<Versioned<types::Ban>, PutBan> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "bans", ban]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::list_bans`].
#[derive(Debug)]
pub enum ListBans {}

/// The operation [`Api::delete_ban`].
#[derive(Debug)]
pub enum DeleteBan {}

impl TakesWait for DeleteBan {}
impl TakesIfMatch for DeleteBan {}

/// The operation [`Api::get_ban`].
#[derive(Debug)]
pub enum GetBan {}

/// The operation [`Api::put_ban`].
#[derive(Debug)]
pub enum PutBan {}

impl TakesWait for PutBan {}
impl TakesIfMatch for PutBan {}
impl TakesIfNoneMatch for PutBan {}
