//! The operations with the tag `account`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Deletes the account of the user who is calling. The last owner of an organization gets 409.
    ///
    /// `DELETE /v1/me`
    pub fn delete_me(self) -> Call<(), DeleteMe> {
        let path = PathAndQuery::new(&["v1", "me"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets the user who is calling, with the memberships and scopes of this session. An API key gets 403.
    ///
    /// `GET /v1/me`
    pub fn get_me(self) -> Call<Versioned<types::Me>, GetMe> {
        let path = PathAndQuery::new(&["v1", "me"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Changes the name or the password of the user who is calling. A new password ends the user's other sessions.
    ///
    /// `PATCH /v1/me`
    pub fn update_me(self, body: &types::MePatch) -> Call<Versioned<types::Me>, UpdateMe> {
        let path = PathAndQuery::new(&["v1", "me"]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Lists the identity providers through which the calling user can sign in, by name.
    ///
    /// `GET /v1/me/identities`
    pub fn list_identities(self) -> Listing<types::Identity, ListIdentities> {
        let path = PathAndQuery::new(&["v1", "me", "identities"]);
        Listing::new(self.client, path)
    }

    /// Removes the calling user's identity at a provider.
    ///
    /// A user who has no other way to sign in then needs a password reset.
    ///
    /// `DELETE /v1/me/identities/{identity_provider}`
    ///
    /// - `identity_provider`: The name of the provider.
    pub fn delete_identity(self, identity_provider: &str) -> Call<(), DeleteIdentity> {
        let path = PathAndQuery::new(&["v1", "me", "identities", identity_provider]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Lists the sessions of the user who is calling, by id. There are at most 20.
    ///
    /// `GET /v1/me/sessions`
    pub fn list_user_sessions(self) -> Listing<types::UserSession, ListUserSessions> {
        let path = PathAndQuery::new(&["v1", "me", "sessions"]);
        Listing::new(self.client, path)
    }

    /// Ends a session of the user who is calling.
    ///
    /// `DELETE /v1/me/sessions/{user_session}`
    ///
    /// - `user_session`: Its id.
    pub fn delete_user_session(self, user_session: &str) -> Call<(), DeleteUserSession> {
        let path = PathAndQuery::new(&["v1", "me", "sessions", user_session]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }
}

/// The operation [`Api::delete_me`].
#[derive(Debug)]
pub enum DeleteMe {}

impl TakesWait for DeleteMe {}
impl TakesIfMatch for DeleteMe {}

/// The operation [`Api::get_me`].
#[derive(Debug)]
pub enum GetMe {}

/// The operation [`Api::update_me`].
#[derive(Debug)]
pub enum UpdateMe {}

impl TakesWait for UpdateMe {}
impl TakesIfMatch for UpdateMe {}

/// The operation [`Api::list_identities`].
#[derive(Debug)]
pub enum ListIdentities {}

/// The operation [`Api::delete_identity`].
#[derive(Debug)]
pub enum DeleteIdentity {}

impl TakesWait for DeleteIdentity {}

/// The operation [`Api::list_user_sessions`].
#[derive(Debug)]
pub enum ListUserSessions {}

/// The operation [`Api::delete_user_session`].
#[derive(Debug)]
pub enum DeleteUserSession {}

impl TakesWait for DeleteUserSession {}
