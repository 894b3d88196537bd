//! The operations with the tag `sign-in`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey};
use crate::rest::client::Response;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Signs a user in with a password, and sets the cookie of the new session.
    ///
    /// It needs the header `Origin` with the public URL of the installation. After 10 wrong passwords in 10 minutes for an
    /// account, or 50 from a network address, the response is 429. A user with a second factor also needs
    /// `second_factor_code`: without it, the right password gets 401 `second_factor_needed`.
    ///
    /// After 5 wrong codes in 10 minutes, or 20 in 24 hours, the response is 429. Wrong recovery codes are counted apart. A
    /// code is accepted once. A user has at most 20 sessions: a further one ends the one that was idle longest. 503
    /// `overloaded`: too many passwords wait to be checked.
    ///
    /// `POST /v1/login`
    pub fn sign_in(self, body: &types::SignIn) -> Call<Versioned<types::Me>, SignIn> {
        let path = PathAndQuery::new(&["v1", "login"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Begins the sign-in of a program, which its user approves in a browser.
    ///
    /// It needs the header `Origin` with the public URL of the installation. A network address can begin 60 in ten minutes.
    /// While 10,000 sign-ins wait in the whole installation, the response is 503.
    ///
    /// `POST /v1/login/browser`
    pub fn begin_browser_sign_in(self) -> Call<types::BrowserSignInCodes, BeginBrowserSignIn> {
        let path = PathAndQuery::new(&["v1", "login", "browser"]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Finishes the sign-in of a program, and sets the cookie of the new session.
    ///
    /// It needs the header `Origin`. The response is 409 `approval_pending` until the user approves, and 410 if the sign-in
    /// was denied, is finished or is too old. The session has the rights and the age of the one that approved it. A sign-in
    /// lasts ten minutes. More than 60 calls for it in a minute get 429.
    ///
    /// `POST /v1/login/browser/finish`
    pub fn finish_browser_sign_in(
        self,
        body: &types::BrowserSignInFinish,
    ) -> Call<Versioned<types::Me>, FinishBrowserSignIn> {
        let path = PathAndQuery::new(&["v1", "login", "browser", "finish"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Uses the link of an invitation, a password reset, a sign-up, a sign-in or a new address, and signs its user in.
    ///
    /// It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn or is too
    /// old gets 410. A request that is refused does not use the link up. A user with a second factor also needs
    /// `second_factor_code`, unless the link accepts the account's cookie: without it, the response is 401
    /// `second_factor_needed`.
    ///
    /// An invitation lasts seven days, the link of a sign-up one day, and all others one hour.
    ///
    /// `POST /v1/login/link`
    pub fn use_link(self, body: &types::LinkUse) -> Call<Versioned<types::Me>, UseLink> {
        let path = PathAndQuery::new(&["v1", "login", "link"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Tells what a link is for and what its use needs, without using it up.
    ///
    /// It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn or is too
    /// old gets 410.
    ///
    /// `POST /v1/login/link/describe`
    pub fn describe_link(
        self,
        body: &types::LinkToken,
    ) -> Call<types::LinkDescription, DescribeLink> {
        let path = PathAndQuery::new(&["v1", "login", "link", "describe"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Begins a sign-in at an identity provider.
    ///
    /// It needs the header `Origin` with the public URL of the installation. It sets a cookie, with which the sign-in must
    /// be finished within ten minutes. If a user is signed in already, the account at the provider is joined to that user.
    ///
    /// `POST /v1/login/oidc`
    pub fn begin_oidc_sign_in(
        self,
        body: &types::OidcBegin,
    ) -> Call<types::OidcRedirect, BeginOidcSignIn> {
        let path = PathAndQuery::new(&["v1", "login", "oidc"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Finishes a sign-in at an identity provider, and sets the cookie of the new session.
    ///
    /// It needs the header `Origin`, and the cookie from the beginning. A newcomer signs up by it, if sign-up is open, the
    /// newcomer is invited, or the provider is bound to an organization. If another user has the newcomer's address, the
    /// response is 409: that user can sign in first, and then join the two. Every fault of the sign-in itself is 401.
    ///
    /// `POST /v1/login/oidc/finish`
    pub fn finish_oidc_sign_in(
        self,
        body: &types::OidcFinish,
    ) -> Call<Versioned<types::Me>, FinishOidcSignIn> {
        let path = PathAndQuery::new(&["v1", "login", "oidc", "finish"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Gives the second factor for a sign-in at an identity provider, and sets the cookie of the new session.
    ///
    /// Call it within ten minutes after `/v1/login/oidc/finish` has responded with `second_factor_needed`. It needs the
    /// header `Origin`, and the cookie of that response.
    ///
    /// `POST /v1/login/oidc/second-factor`
    pub fn confirm_oidc_sign_in(
        self,
        body: &types::SecondFactorProof,
    ) -> Call<Versioned<types::Me>, ConfirmOidcSignIn> {
        let path = PathAndQuery::new(&["v1", "login", "oidc", "second-factor"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Gets what a page for signing in can offer: identity providers, sign-up and mail.
    ///
    /// A provider that is bound to an organization is left out, because its name would tell who is a customer.
    ///
    /// `GET /v1/login/options`
    pub fn get_sign_in_options(self) -> Call<types::SignInOptions, GetSignInOptions> {
        let path = PathAndQuery::new(&["v1", "login", "options"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Mails a link with which a user sets a new password.
    ///
    /// It needs the header `Origin` with the public URL of the installation. An account gets at most three such mails in an
    /// hour. The response is the same whether a mail is sent or not, so it does not tell who has an account.
    ///
    /// `POST /v1/login/reset`
    pub fn request_password_reset(
        self,
        body: &types::PasswordResetRequest,
    ) -> Call<(), RequestPasswordReset> {
        let path = PathAndQuery::new(&["v1", "login", "reset"]);
        Call::new(self.client, Method::POST, path, |_| Ok(())).body(body)
    }

    /// Ends the session whose cookie is sent, and removes the cookie.
    ///
    /// It needs the header `Origin` with the public URL of the installation.
    ///
    /// `POST /v1/logout`
    pub fn sign_out(self) -> Call<(), SignOut> {
        let path = PathAndQuery::new(&["v1", "logout"]);
        Call::new(self.client, Method::POST, path, |_| Ok(()))
    }

    /// Mails a link with which a newcomer creates an account and an organization.
    ///
    /// It needs the header `Origin` with the public URL of the installation. The response does not tell whether the address
    /// has an account: only the mail does. A mailbox gets at most three such mails in a day. After 20 requests in a day
    /// from a network address, or as many in all as the operator allows, the response is 429. An account without any role
    /// can sign up too.
    ///
    /// `POST /v1/sign-up`
    pub fn sign_up(self, body: &types::SignUp) -> Call<(), SignUp> {
        let path = PathAndQuery::new(&["v1", "sign-up"]);
        Call::new(self.client, Method::POST, path, |_| Ok(())).body(body)
    }
}

/// The operation [`Api::sign_in`].
#[derive(Debug)]
pub enum SignIn {}

impl TakesIdempotencyKey for SignIn {}

/// The operation [`Api::begin_browser_sign_in`].
#[derive(Debug)]
pub enum BeginBrowserSignIn {}

impl TakesIdempotencyKey for BeginBrowserSignIn {}

/// The operation [`Api::finish_browser_sign_in`].
#[derive(Debug)]
pub enum FinishBrowserSignIn {}

impl TakesIdempotencyKey for FinishBrowserSignIn {}

/// The operation [`Api::use_link`].
#[derive(Debug)]
pub enum UseLink {}

impl TakesIdempotencyKey for UseLink {}

/// The operation [`Api::describe_link`].
#[derive(Debug)]
pub enum DescribeLink {}

impl TakesIdempotencyKey for DescribeLink {}

/// The operation [`Api::begin_oidc_sign_in`].
#[derive(Debug)]
pub enum BeginOidcSignIn {}

impl TakesIdempotencyKey for BeginOidcSignIn {}

/// The operation [`Api::finish_oidc_sign_in`].
#[derive(Debug)]
pub enum FinishOidcSignIn {}

impl TakesIdempotencyKey for FinishOidcSignIn {}

/// The operation [`Api::confirm_oidc_sign_in`].
#[derive(Debug)]
pub enum ConfirmOidcSignIn {}

impl TakesIdempotencyKey for ConfirmOidcSignIn {}

/// The operation [`Api::get_sign_in_options`].
#[derive(Debug)]
pub enum GetSignInOptions {}

/// The operation [`Api::request_password_reset`].
#[derive(Debug)]
pub enum RequestPasswordReset {}

impl TakesIdempotencyKey for RequestPasswordReset {}

/// The operation [`Api::sign_out`].
#[derive(Debug)]
pub enum SignOut {}

impl TakesIdempotencyKey for SignOut {}

/// The operation [`Api::sign_up`].
#[derive(Debug)]
pub enum SignUp {}

impl TakesIdempotencyKey for SignUp {}
