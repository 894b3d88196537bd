//! The operations with the tag `account`.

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

    /// Denies the sign-in of a program.
    ///
    /// `DELETE /v1/me/browser-sign-ins/{user_code}`
    ///
    /// - `user_code`: The code that the program shows.
    pub fn deny_browser_sign_in(self, user_code: &str) -> Call<(), DenyBrowserSignIn> {
        let path = PathAndQuery::new(&["v1", "me", "browser-sign-ins", user_code]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets the sign-in of a program that waits for an approval.
    ///
    /// After 20 unknown codes in ten minutes, a user gets 429.
    ///
    /// `GET /v1/me/browser-sign-ins/{user_code}`
    ///
    /// - `user_code`: The code that the program shows.
    pub fn get_browser_sign_in(
        self,
        user_code: &str,
    ) -> Call<types::BrowserSignIn, GetBrowserSignIn> {
        let path = PathAndQuery::new(&["v1", "me", "browser-sign-ins", user_code]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Approves the sign-in of a program, which gets a session like the calling one.
    ///
    /// `POST /v1/me/browser-sign-ins/{user_code}/approve`
    ///
    /// - `user_code`: The code that the program shows.
    pub fn approve_browser_sign_in(
        self,
        user_code: &str,
    ) -> Call<types::BrowserSignIn, ApproveBrowserSignIn> {
        let path = PathAndQuery::new(&["v1", "me", "browser-sign-ins", user_code, "approve"]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Mails a link with which the user who is calling confirms a new address.
    ///
    /// Nothing changes until the link is used. It replaces the user's other links that open or change the account. The
    /// response does not tell whether another account has the address. A user can ask three times in an hour.
    ///
    /// Using the link needs the account's cookie or password. The former address is told, and all links that were sent to
    /// it end. 409 `mail_needed`: the installation sends no email.
    ///
    /// `POST /v1/me/email`
    pub fn request_email_change(
        self,
        body: &types::EmailChangeRequest,
    ) -> Call<types::EmailChange, RequestEmailChange> {
        let path = PathAndQuery::new(&["v1", "me", "email"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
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

    /// Gets whether the user who is calling has a second factor, and how many recovery codes are left.
    ///
    /// `GET /v1/me/second-factor`
    pub fn get_second_factor(self) -> Call<types::SecondFactor, GetSecondFactor> {
        let path = PathAndQuery::new(&["v1", "me", "second-factor"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Removes the second factor of the user who is calling.
    ///
    /// The user lacks the roles that require one until another is set up.
    ///
    /// `POST /v1/me/second-factor/disable`
    pub fn disable_second_factor(
        self,
        body: &types::SecondFactorProof,
    ) -> Call<types::SecondFactor, DisableSecondFactor> {
        let path = PathAndQuery::new(&["v1", "me", "second-factor", "disable"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Finishes the setup of a second factor with its first code, and shows the recovery codes here only.
    ///
    /// It ends the user's other sessions.
    ///
    /// `POST /v1/me/second-factor/enable`
    pub fn enable_second_factor(
        self,
        body: &types::SecondFactorProof,
    ) -> Call<types::RecoveryCodes, EnableSecondFactor> {
        let path = PathAndQuery::new(&["v1", "me", "second-factor", "enable"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Replaces all recovery codes of the user who is calling, and shows the new ones here only.
    ///
    /// `POST /v1/me/second-factor/recovery-codes`
    pub fn replace_recovery_codes(
        self,
        body: &types::SecondFactorProof,
    ) -> Call<types::RecoveryCodes, ReplaceRecoveryCodes> {
        let path = PathAndQuery::new(&["v1", "me", "second-factor", "recovery-codes"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Creates a key for an authenticator app, and shows it here only.
    ///
    /// It has no effect until the same session enables it. It replaces a setup that was not finished.
    ///
    /// `POST /v1/me/second-factor/setup`
    pub fn begin_second_factor_setup(
        self,
        body: &types::SecondFactorBegin,
    ) -> Call<types::SecondFactorSetup, BeginSecondFactorSetup> {
        let path = PathAndQuery::new(&["v1", "me", "second-factor", "setup"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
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

/// The operation [`Api::deny_browser_sign_in`].
#[derive(Debug)]
pub enum DenyBrowserSignIn {}

impl TakesWait for DenyBrowserSignIn {}

/// The operation [`Api::get_browser_sign_in`].
#[derive(Debug)]
pub enum GetBrowserSignIn {}

/// The operation [`Api::approve_browser_sign_in`].
#[derive(Debug)]
pub enum ApproveBrowserSignIn {}

impl TakesWait for ApproveBrowserSignIn {}
impl TakesIdempotencyKey for ApproveBrowserSignIn {}

/// The operation [`Api::request_email_change`].
#[derive(Debug)]
pub enum RequestEmailChange {}

impl TakesWait for RequestEmailChange {}
impl TakesIdempotencyKey for RequestEmailChange {}

/// The operation [`Api::list_identities`].
#[derive(Debug)]
pub enum ListIdentities {}

/// The operation [`Api::delete_identity`].
#[derive(Debug)]
pub enum DeleteIdentity {}

impl TakesWait for DeleteIdentity {}

/// The operation [`Api::get_second_factor`].
#[derive(Debug)]
pub enum GetSecondFactor {}

/// The operation [`Api::disable_second_factor`].
#[derive(Debug)]
pub enum DisableSecondFactor {}

impl TakesWait for DisableSecondFactor {}
impl TakesIdempotencyKey for DisableSecondFactor {}

/// The operation [`Api::enable_second_factor`].
#[derive(Debug)]
pub enum EnableSecondFactor {}

impl TakesWait for EnableSecondFactor {}
impl TakesIdempotencyKey for EnableSecondFactor {}

/// The operation [`Api::replace_recovery_codes`].
#[derive(Debug)]
pub enum ReplaceRecoveryCodes {}

impl TakesWait for ReplaceRecoveryCodes {}
impl TakesIdempotencyKey for ReplaceRecoveryCodes {}

/// The operation [`Api::begin_second_factor_setup`].
#[derive(Debug)]
pub enum BeginSecondFactorSetup {}

impl TakesWait for BeginSecondFactorSetup {}
impl TakesIdempotencyKey for BeginSecondFactorSetup {}

/// The operation [`Api::list_user_sessions`].
#[derive(Debug)]
pub enum ListUserSessions {}

/// The operation [`Api::delete_user_session`].
#[derive(Debug)]
pub enum DeleteUserSession {}

impl TakesWait for DeleteUserSession {}
