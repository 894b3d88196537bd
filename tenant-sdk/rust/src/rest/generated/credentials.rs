//! The operations with the tag `credentials`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the devices that could not connect in the last 24 hours, and why. The newest first.
    ///
    /// The last 200 are kept. The device itself is told less, so that nobody can find out which user names exist.
    ///
    /// `GET /v1/tenants/{tenant}/connect-attempts`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_connect_attempts(
        self,
        tenant: &str,
    ) -> Listing<types::ConnectAttempt, ListConnectAttempts> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "connect-attempts"]);
        Listing::new(self.client, path)
    }

    /// Deletes a credential: devices that use it are disconnected.
    ///
    /// The same as `delete_credential`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `DELETE /v1/tenants/{tenant}/credential`
    ///
    /// - `tenant`: Its id or slug.
    /// - `username`: Its id or user name.
    pub fn delete_credential_by_query(
        self,
        tenant: &str,
        username: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteCredentialByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credential"]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json)
            .at_most_once()
            .with("username", username)
    }

    /// Gets a credential.
    ///
    /// The same as `get_credential`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/credential`
    ///
    /// - `tenant`: Its id or slug.
    /// - `username`: Its id or user name.
    pub fn get_credential_by_query(
        self,
        tenant: &str,
        username: &str,
    ) -> Call<Versioned<types::CredentialDetails>, GetCredentialByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credential"]);
        Call::new(self.client, Method::GET, path, Response::versioned).with("username", username)
    }

    /// Changes how the devices of a credential log in, what they may do, and its labels.
    ///
    /// The same as `patch_credential`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `PATCH /v1/tenants/{tenant}/credential`
    ///
    /// - `tenant`: Its id or slug.
    /// - `username`: Its id or user name.
    pub fn patch_credential_by_query(
        self,
        tenant: &str,
        username: &str,
        body: &types::CredentialChange,
    ) -> Call<Versioned<types::CredentialDetails>, PatchCredentialByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credential"]);
        Call::new(self.client, Method::PATCH, path, Response::versioned)
            .body(body)
            .with("username", username)
    }

    /// Gives a credential a new secret, which is shown here only.
    ///
    /// The same as `rotate_credential`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `POST /v1/tenants/{tenant}/credential/rotate`
    ///
    /// - `tenant`: Its id or slug.
    /// - `username`: Its id or user name.
    pub fn rotate_credential_by_query(
        self,
        tenant: &str,
        username: &str,
    ) -> Call<Versioned<types::CreatedCredential>, RotateCredentialByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credential", "rotate"]);
        Call::new(self.client, Method::POST, path, Response::versioned).with("username", username)
    }

    /// Revokes one generated secret of a credential.
    ///
    /// The same as `revoke_credential_secret`, with the names in the query. Use it for names that others chose: HTTP
    /// libraries and proxies change a path that has `.` or `..` in it.
    ///
    /// `DELETE /v1/tenants/{tenant}/credential/secret`
    ///
    /// - `tenant`: Its id or slug.
    /// - `username`: Its id or user name.
    /// - `key_id`: The `key_id` of one of its `secrets`.
    pub fn revoke_credential_secret_by_query(
        self,
        tenant: &str,
        username: &str,
        key_id: &str,
    ) -> Call<Option<types::WriteAccepted>, RevokeCredentialSecretByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credential", "secret"]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json)
            .at_most_once()
            .with("username", username)
            .with("key_id", key_id)
    }

    /// Lists the credentials of a tenant, by user name.
    ///
    /// One page examines 5,000 credentials for `label`, and 400 for `online`. So it may be empty and yet have a
    /// `next_cursor`. For `online`, all live nodes must answer (503 `nodes_unavailable`).
    ///
    /// `GET /v1/tenants/{tenant}/credentials`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_credentials(
        self,
        tenant: &str,
    ) -> Listing<types::CredentialDetails, ListCredentials> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credentials"]);
        Listing::new(self.client, path)
    }

    /// Creates a credential. A generated secret is shown here only.
    ///
    /// `POST /v1/tenants/{tenant}/credentials`
    ///
    /// - `tenant`: Its id or slug.
    pub fn create_credential(
        self,
        tenant: &str,
        body: &types::NewCredential,
    ) -> Call<Versioned<types::CreatedCredential>, CreateCredential> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credentials"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Creates up to 1,000 credentials with the hashes of their passwords, their certificates, or neither.
    ///
    /// One that is refused does not hinder the others: `results` says what became of each. So an import that was
    /// interrupted may be started again: those that exist are refused with `taken`.
    ///
    /// `POST /v1/tenants/{tenant}/credentials/import`
    ///
    /// - `tenant`: Its id or slug.
    pub fn import_credentials(
        self,
        tenant: &str,
        body: &types::CredentialImport,
    ) -> Call<types::ImportedCredentials, ImportCredentials> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credentials", "import"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Deletes a credential: devices that use it are disconnected.
    ///
    /// Messages that they published stay: retained ones, and those in the queues of others. With `purge=messages` they are
    /// no longer delivered. Nor are they listed. Retained ones are removed in the background, and queued ones when their
    /// receivers reach them.
    ///
    /// `DELETE /v1/tenants/{tenant}/credentials/{credential}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `credential`: Its id or user name.
    pub fn delete_credential(
        self,
        tenant: &str,
        credential: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteCredential> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credentials", credential]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets a credential.
    ///
    /// `GET /v1/tenants/{tenant}/credentials/{credential}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `credential`: Its id or user name.
    pub fn get_credential(
        self,
        tenant: &str,
        credential: &str,
    ) -> Call<Versioned<types::CredentialDetails>, GetCredential> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credentials", credential]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Changes how the devices of a credential log in, what they may do, and its labels.
    ///
    /// This applies at once, also to connected devices. A device with a subscription that is denied now is disconnected,
    /// and its session loses that subscription. Queued and retained messages and wills are delivered only if their writer
    /// may publish them at that time, and their reader may subscribe to their topic. That also holds after a change of a
    /// label that the policy uses.
    ///
    /// A new password ends the former one, and its connections. For an overlap, rotate a generated secret.
    ///
    /// `PATCH /v1/tenants/{tenant}/credentials/{credential}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `credential`: Its id or user name.
    pub fn patch_credential(
        self,
        tenant: &str,
        credential: &str,
        body: &types::CredentialChange,
    ) -> Call<Versioned<types::CredentialDetails>, PatchCredential> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "credentials", credential]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Gives a credential a new secret, which is shown here only.
    ///
    /// The former secret stays valid until it is revoked or until the next rotation, so that no device is cut off.
    ///
    /// `POST /v1/tenants/{tenant}/credentials/{credential}/rotate`
    ///
    /// - `tenant`: Its id or slug.
    /// - `credential`: Its id or user name.
    pub fn rotate_credential(
        self,
        tenant: &str,
        credential: &str,
    ) -> Call<Versioned<types::CreatedCredential>, RotateCredential> {
        let path =
            PathAndQuery::new(&["v1", "tenants", tenant, "credentials", credential, "rotate"]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Revokes one generated secret of a credential.
    ///
    /// Devices that logged in with it are disconnected. Its other secret, its passwords and its certificates stay valid.
    ///
    /// `DELETE /v1/tenants/{tenant}/credentials/{credential}/secrets/{key_id}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `credential`: Its id or user name.
    /// - `key_id`: The `key_id` of one of its `secrets`.
    pub fn revoke_credential_secret(
        self,
        tenant: &str,
        credential: &str,
        key_id: &str,
    ) -> Call<Option<types::WriteAccepted>, RevokeCredentialSecret> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "credentials",
            credential,
            "secrets",
            key_id,
        ]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }
}

/// The operation [`Api::list_connect_attempts`].
#[derive(Debug)]
pub enum ListConnectAttempts {}

/// The operation [`Api::delete_credential_by_query`].
#[derive(Debug)]
pub enum DeleteCredentialByQuery {}

impl TakesWait for DeleteCredentialByQuery {}
impl TakesIfMatch for DeleteCredentialByQuery {}

impl Call<Option<types::WriteAccepted>, DeleteCredentialByQuery> {
    /// With `messages`, what its devices published is no longer delivered: retained messages, and messages in the queues of
    /// others.
    pub fn purge(self, purge: &str) -> Self {
        self.with("purge", purge)
    }
}

/// The operation [`Api::get_credential_by_query`].
#[derive(Debug)]
pub enum GetCredentialByQuery {}

/// The operation [`Api::patch_credential_by_query`].
#[derive(Debug)]
pub enum PatchCredentialByQuery {}

impl TakesWait for PatchCredentialByQuery {}
impl TakesIfMatch for PatchCredentialByQuery {}

/// The operation [`Api::rotate_credential_by_query`].
#[derive(Debug)]
pub enum RotateCredentialByQuery {}

impl TakesWait for RotateCredentialByQuery {}
impl TakesIfMatch for RotateCredentialByQuery {}
impl TakesIdempotencyKey for RotateCredentialByQuery {}

impl Call<Versioned<types::CreatedCredential>, RotateCredentialByQuery> {
    /// `short` for a secret of 32 characters, for small devices. One of `long`, `short`.
    pub fn secret_form(self, secret_form: &str) -> Self {
        self.with("secret_form", secret_form)
    }
}

/// The operation [`Api::revoke_credential_secret_by_query`].
#[derive(Debug)]
pub enum RevokeCredentialSecretByQuery {}

impl TakesWait for RevokeCredentialSecretByQuery {}
impl TakesIfMatch for RevokeCredentialSecretByQuery {}

/// The operation [`Api::list_credentials`].
#[derive(Debug)]
pub enum ListCredentials {}

impl Listing<types::CredentialDetails, ListCredentials> {
    /// Only the one with this user name.
    pub fn username(self, username: &str) -> Self {
        self.with("username", username)
    }

    /// Only those whose user name begins with this.
    pub fn prefix(self, prefix: &str) -> Self {
        self.with("prefix", prefix)
    }

    /// Only those with this label: `NAME`, or `NAME=VALUE`.
    pub fn label(self, label: &str) -> Self {
        self.with("label", label)
    }

    /// Only those with which a device is connected, or only those with which none is.
    pub fn online(self, online: bool) -> Self {
        self.with("online", &query_text(online))
    }
}

/// The operation [`Api::create_credential`].
#[derive(Debug)]
pub enum CreateCredential {}

impl TakesWait for CreateCredential {}
impl TakesIdempotencyKey for CreateCredential {}

/// The operation [`Api::import_credentials`].
#[derive(Debug)]
pub enum ImportCredentials {}

impl TakesWait for ImportCredentials {}
impl TakesIdempotencyKey for ImportCredentials {}

/// The operation [`Api::delete_credential`].
#[derive(Debug)]
pub enum DeleteCredential {}

impl TakesWait for DeleteCredential {}
impl TakesIfMatch for DeleteCredential {}

impl Call<Option<types::WriteAccepted>, DeleteCredential> {
    /// With `messages`, what its devices published is no longer delivered: retained messages, and messages in the queues of
    /// others.
    pub fn purge(self, purge: &str) -> Self {
        self.with("purge", purge)
    }
}

/// The operation [`Api::get_credential`].
#[derive(Debug)]
pub enum GetCredential {}

/// The operation [`Api::patch_credential`].
#[derive(Debug)]
pub enum PatchCredential {}

impl TakesWait for PatchCredential {}
impl TakesIfMatch for PatchCredential {}

/// The operation [`Api::rotate_credential`].
#[derive(Debug)]
pub enum RotateCredential {}

impl TakesWait for RotateCredential {}
impl TakesIfMatch for RotateCredential {}
impl TakesIdempotencyKey for RotateCredential {}

impl Call<Versioned<types::CreatedCredential>, RotateCredential> {
    /// `short` for a secret of 32 characters, for small devices. One of `long`, `short`.
    pub fn secret_form(self, secret_form: &str) -> Self {
        self.with("secret_form", secret_form)
    }
}

/// The operation [`Api::revoke_credential_secret`].
#[derive(Debug)]
pub enum RevokeCredentialSecret {}

impl TakesWait for RevokeCredentialSecret {}
impl TakesIfMatch for RevokeCredentialSecret {}
