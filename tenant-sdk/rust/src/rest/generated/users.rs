//! The operations with the tag `users`.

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
    /// Lists the identity providers, by name.
    ///
    /// `GET /v1/platform/identity-providers`
    pub fn list_identity_providers(
        self,
    ) -> Listing<types::IdentityProvider, ListIdentityProviders> {
        let path = PathAndQuery::new(&["v1", "platform", "identity-providers"]);
        Listing::new(self.client, path)
    }

    /// Deletes an identity provider.
    ///
    /// Nobody can sign in through it any more. Its users stay, and so do the sessions that they have.
    ///
    /// `DELETE /v1/platform/identity-providers/{identity_provider}`
    ///
    /// - `identity_provider`: Its name.
    pub fn delete_identity_provider(
        self,
        identity_provider: &str,
    ) -> Call<(), DeleteIdentityProvider> {
        let path = PathAndQuery::new(&["v1", "platform", "identity-providers", identity_provider]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an identity provider.
    ///
    /// `GET /v1/platform/identity-providers/{identity_provider}`
    ///
    /// - `identity_provider`: Its name.
    pub fn get_identity_provider(
        self,
        identity_provider: &str,
    ) -> Call<Versioned<types::IdentityProvider>, GetIdentityProvider> {
        let path = PathAndQuery::new(&["v1", "platform", "identity-providers", identity_provider]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates or replaces an identity provider, at which people sign in by OIDC.
    ///
    /// The provider is not contacted until somebody signs in. Users are known by its issuer, so another name, client or
    /// secret loses none of them.
    ///
    /// `PUT /v1/platform/identity-providers/{identity_provider}`
    ///
    /// - `identity_provider`: Its name.
    pub fn put_identity_provider(
        self,
        identity_provider: &str,
        body: &types::IdentityProviderPut,
    ) -> Call<Versioned<types::IdentityProvider>, PutIdentityProvider> {
        let path = PathAndQuery::new(&["v1", "platform", "identity-providers", identity_provider]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Lists the open invitations to roles of the platform, by email address.
    ///
    /// `GET /v1/platform/invitations`
    pub fn list_platform_invitations(self) -> Listing<types::Invitation, ListPlatformInvitations> {
        let path = PathAndQuery::new(&["v1", "platform", "invitations"]);
        Listing::new(self.client, path)
    }

    /// Invites a person to a role of the platform.
    ///
    /// Links and bounds are those of the invitations of an organization.
    ///
    /// `POST /v1/platform/invitations`
    pub fn create_platform_invitation(
        self,
        body: &types::PlatformInvitationCreate,
    ) -> Call<Versioned<types::Invitation>, CreatePlatformInvitation> {
        let path = PathAndQuery::new(&["v1", "platform", "invitations"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Withdraws an invitation to a role of the platform.
    ///
    /// `DELETE /v1/platform/invitations/{invitation}`
    ///
    /// - `invitation`: Its id.
    pub fn delete_platform_invitation(
        self,
        invitation: &str,
    ) -> Call<(), DeletePlatformInvitation> {
        let path = PathAndQuery::new(&["v1", "platform", "invitations", invitation]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an open invitation to a role of the platform.
    ///
    /// `GET /v1/platform/invitations/{invitation}`
    ///
    /// - `invitation`: Its id.
    pub fn get_platform_invitation(
        self,
        invitation: &str,
    ) -> Call<Versioned<types::Invitation>, GetPlatformInvitation> {
        let path = PathAndQuery::new(&["v1", "platform", "invitations", invitation]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Gets of whom the platform requires a second factor.
    ///
    /// `GET /v1/platform/second-factor`
    pub fn get_second_factor_settings(
        self,
    ) -> Call<Versioned<types::SecondFactorSettings>, GetSecondFactorSettings> {
        let path = PathAndQuery::new(&["v1", "platform", "second-factor"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets of whom the platform requires a second factor.
    ///
    /// Users without one lack those roles at once, until they set one up. It does not bind API keys.
    ///
    /// `PUT /v1/platform/second-factor`
    pub fn put_second_factor_settings(
        self,
        body: &types::SecondFactorSettingsPut,
    ) -> Call<Versioned<types::SecondFactorSettings>, PutSecondFactorSettings> {
        let path = PathAndQuery::new(&["v1", "platform", "second-factor"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets who may sign up, and what they get.
    ///
    /// `GET /v1/platform/sign-up`
    pub fn get_sign_up_settings(self) -> Call<Versioned<types::SignUpSettings>, GetSignUpSettings> {
        let path = PathAndQuery::new(&["v1", "platform", "sign-up"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Opens or closes sign-up.
    ///
    /// The settings also hold for links that were mailed before. They change no organization that exists.
    ///
    /// `PUT /v1/platform/sign-up`
    pub fn put_sign_up_settings(
        self,
        body: &types::SignUpSettingsPut,
    ) -> Call<Versioned<types::SignUpSettings>, PutSignUpSettings> {
        let path = PathAndQuery::new(&["v1", "platform", "sign-up"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Lists all users, by email address.
    ///
    /// `GET /v1/platform/users`
    pub fn list_users(self) -> Listing<types::User, ListUsers> {
        let path = PathAndQuery::new(&["v1", "platform", "users"]);
        Listing::new(self.client, path)
    }

    /// Deletes a user with the user's memberships, sessions and links.
    ///
    /// The last owner of an organization gets 409: give it another owner first, or delete it. Entries of the audit log
    /// stay.
    ///
    /// `DELETE /v1/platform/users/{user}`
    ///
    /// - `user`: The user's id or email address.
    pub fn delete_user(self, user: &str) -> Call<(), DeleteUser> {
        let path = PathAndQuery::new(&["v1", "platform", "users", user]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets a user.
    ///
    /// `GET /v1/platform/users/{user}`
    ///
    /// - `user`: The user's id or email address.
    pub fn get_user(self, user: &str) -> Call<Versioned<types::User>, GetUser> {
        let path = PathAndQuery::new(&["v1", "platform", "users", user]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Blocks or unblocks a user, or changes the user's role in the platform.
    ///
    /// A user who loses a role also loses the links that they have made with it, and the sessions that their sign-in links
    /// have opened.
    ///
    /// A key gives or takes a role of the platform only if it has all scopes of that role, and does not expire.
    ///
    /// `PATCH /v1/platform/users/{user}`
    ///
    /// - `user`: The user's id or email address.
    pub fn update_user(
        self,
        user: &str,
        body: &types::UserPatch,
    ) -> Call<Versioned<types::User>, UpdateUser> {
        let path = PathAndQuery::new(&["v1", "platform", "users", user]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Creates a link with which a user sets a new password, and shows it here only.
    ///
    /// Whoever has the link can take the account over for an hour. It replaces the user's other links of this kind, and
    /// those that sign in.
    ///
    /// If the address is not verified, using the link also removes the user's identities, except those at an organization's
    /// own provider. The caller needs all scopes of `platform-admin`, and a key must not expire.
    ///
    /// `POST /v1/platform/users/{user}/reset-link`
    ///
    /// - `user`: The user's id or email address.
    pub fn create_password_reset_link(
        self,
        user: &str,
    ) -> Call<types::Link, CreatePasswordResetLink> {
        let path = PathAndQuery::new(&["v1", "platform", "users", user, "reset-link"]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Removes the second factor of a user who has lost it.
    ///
    /// It ends the user's sessions and the links that open the account. The user gets a mail, and each of the user's
    /// organizations an entry in its audit log.
    ///
    /// The caller needs all scopes of `platform-admin`, and a key must not expire.
    ///
    /// `DELETE /v1/platform/users/{user}/second-factor`
    ///
    /// - `user`: The user's id or email address.
    pub fn reset_second_factor(self, user: &str) -> Call<(), ResetSecondFactor> {
        let path = PathAndQuery::new(&["v1", "platform", "users", user, "second-factor"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Creates a link that signs a user in without a password, and shows it here only.
    ///
    /// Whoever has the link can sign in as the user once, within an hour. A user has at most 20 such links: a further one
    /// replaces the oldest. The audit log shows what the session does as done by the caller, and the session ends with the
    /// caller's key or role.
    ///
    /// `POST /v1/platform/users/{user}/sign-in-link`
    ///
    /// - `user`: The user's id or email address.
    pub fn create_sign_in_link(self, user: &str) -> Call<types::Link, CreateSignInLink> {
        let path = PathAndQuery::new(&["v1", "platform", "users", user, "sign-in-link"]);
        Call::new(self.client, Method::POST, path, Response::json)
    }
}

/// The operation [`Api::list_identity_providers`].
#[derive(Debug)]
pub enum ListIdentityProviders {}

/// The operation [`Api::delete_identity_provider`].
#[derive(Debug)]
pub enum DeleteIdentityProvider {}

impl TakesWait for DeleteIdentityProvider {}
impl TakesIfMatch for DeleteIdentityProvider {}

/// The operation [`Api::get_identity_provider`].
#[derive(Debug)]
pub enum GetIdentityProvider {}

/// The operation [`Api::put_identity_provider`].
#[derive(Debug)]
pub enum PutIdentityProvider {}

impl TakesWait for PutIdentityProvider {}
impl TakesIfMatch for PutIdentityProvider {}
impl TakesIfNoneMatch for PutIdentityProvider {}

/// The operation [`Api::list_platform_invitations`].
#[derive(Debug)]
pub enum ListPlatformInvitations {}

/// The operation [`Api::create_platform_invitation`].
#[derive(Debug)]
pub enum CreatePlatformInvitation {}

impl TakesWait for CreatePlatformInvitation {}
impl TakesIdempotencyKey for CreatePlatformInvitation {}

/// The operation [`Api::delete_platform_invitation`].
#[derive(Debug)]
pub enum DeletePlatformInvitation {}

impl TakesWait for DeletePlatformInvitation {}
impl TakesIfMatch for DeletePlatformInvitation {}

/// The operation [`Api::get_platform_invitation`].
#[derive(Debug)]
pub enum GetPlatformInvitation {}

/// The operation [`Api::get_second_factor_settings`].
#[derive(Debug)]
pub enum GetSecondFactorSettings {}

/// The operation [`Api::put_second_factor_settings`].
#[derive(Debug)]
pub enum PutSecondFactorSettings {}

impl TakesWait for PutSecondFactorSettings {}
impl TakesIfMatch for PutSecondFactorSettings {}

/// The operation [`Api::get_sign_up_settings`].
#[derive(Debug)]
pub enum GetSignUpSettings {}

/// The operation [`Api::put_sign_up_settings`].
#[derive(Debug)]
pub enum PutSignUpSettings {}

impl TakesWait for PutSignUpSettings {}
impl TakesIfMatch for PutSignUpSettings {}

/// The operation [`Api::list_users`].
#[derive(Debug)]
pub enum ListUsers {}

impl Listing<types::User, ListUsers> {
    /// Only those that have this text, in upper or lower case, in their name or in their slug or email address.
    pub fn q(self, q: &str) -> Self {
        self.with("q", q)
    }
}

/// The operation [`Api::delete_user`].
#[derive(Debug)]
pub enum DeleteUser {}

impl TakesWait for DeleteUser {}
impl TakesIfMatch for DeleteUser {}

/// The operation [`Api::get_user`].
#[derive(Debug)]
pub enum GetUser {}

/// The operation [`Api::update_user`].
#[derive(Debug)]
pub enum UpdateUser {}

impl TakesWait for UpdateUser {}
impl TakesIfMatch for UpdateUser {}

/// The operation [`Api::create_password_reset_link`].
#[derive(Debug)]
pub enum CreatePasswordResetLink {}

impl TakesWait for CreatePasswordResetLink {}
impl TakesIdempotencyKey for CreatePasswordResetLink {}

/// The operation [`Api::reset_second_factor`].
#[derive(Debug)]
pub enum ResetSecondFactor {}

impl TakesWait for ResetSecondFactor {}
impl TakesIfMatch for ResetSecondFactor {}

/// The operation [`Api::create_sign_in_link`].
#[derive(Debug)]
pub enum CreateSignInLink {}

impl TakesWait for CreateSignInLink {}
impl TakesIdempotencyKey for CreateSignInLink {}
