//! The operations with the tag `integrations`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the integrations of a tenant by name, each with its state.
    ///
    /// `GET /v1/tenants/{tenant}/integrations`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_integrations(self, tenant: &str) -> Listing<types::Integration, ListIntegrations> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "integrations"]);
        Listing::new(self.client, path)
    }

    /// Deletes an integration with its backlog and its dead letters.
    ///
    /// `DELETE /v1/tenants/{tenant}/integrations/{integration}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn delete_integration(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteIntegration> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "integrations", integration]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets an integration, without its secrets.
    ///
    /// `GET /v1/tenants/{tenant}/integrations/{integration}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn get_integration(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<Versioned<types::Integration>, GetIntegration> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "integrations", integration]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates an integration, or replaces its settings.
    ///
    /// It needs the scopes `tenants:write` and `messages:read`, and for the direction `in` also `messages:write`. An
    /// integration gets the messages that are published after it has subscribed. That needs no worker, and `wait=applied`
    /// waits up to eight more seconds for it. 409 `integration_conflict`: the type of target, the direction, or the choice
    /// between one and several consumers would change.
    ///
    /// `PUT /v1/tenants/{tenant}/integrations/{integration}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn put_integration(
        self,
        tenant: &str,
        integration: &str,
        body: &types::IntegrationPut,
    ) -> Call<Versioned<types::Integration>, PutIntegration> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "integrations", integration]);
        Call::new(self.client, Method::PUT, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Deletes up to 1,000 of the oldest dead letters of an integration.
    ///
    /// While `more` is true, call again. It needs the scopes `messages:read` and `messages:write`.
    ///
    /// `DELETE /v1/tenants/{tenant}/integrations/{integration}/dead-letters`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn delete_dead_letters(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<types::DroppedMessages, DeleteDeadLetters> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "dead-letters",
        ]);
        Call::new(self.client, Method::DELETE, path, Response::json).at_most_once()
    }

    /// Lists the messages that the target of an integration has rejected, the oldest first.
    ///
    /// A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. Each letter has the first 1 KiB of its
    /// payload, and `get_dead_letter` has all of it.
    ///
    /// `GET /v1/tenants/{tenant}/integrations/{integration}/dead-letters`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn list_dead_letters(
        self,
        tenant: &str,
        integration: &str,
    ) -> Listing<types::DeadLetter, ListDeadLetters> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "dead-letters",
        ]);
        Listing::new(self.client, path)
    }

    /// Gets a dead letter with its properties, and up to 256 KiB of its payload.
    ///
    /// Get the rest of a longer payload with `offset`. 409 `upgrade_needed`: the cluster's upgrade is not finished.
    ///
    /// `GET /v1/tenants/{tenant}/integrations/{integration}/dead-letters/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    /// - `sequence`: The `sequence` of the message.
    pub fn get_dead_letter(
        self,
        tenant: &str,
        integration: &str,
        sequence: u64,
    ) -> Call<types::QueuedMessage, GetDeadLetter> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "dead-letters",
            "message",
        ]);
        Call::new(self.client, Method::GET, path, Response::json)
            .with("sequence", &query_text(sequence))
    }

    /// Sends the dead letters of an integration to its target again, with their former ids.
    ///
    /// That happens in the background, once the integration runs. It needs the scopes `messages:read` and `tenants:write`.
    ///
    /// `POST /v1/tenants/{tenant}/integrations/{integration}/dead-letters/resend`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn resend_dead_letters(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<types::DeadLetterResend, ResendDeadLetters> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "dead-letters",
            "resend",
        ]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Pauses an integration, whose messages then wait in its backlog.
    ///
    /// Its worker learns of it within about a second.
    ///
    /// `POST /v1/tenants/{tenant}/integrations/{integration}/pause`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn pause_integration(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<Versioned<types::Integration>, PauseIntegration> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "pause",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Resumes an integration, which then delivers its backlog.
    ///
    /// 409 `integration_conflict`: its secrets are missing after a restore.
    ///
    /// `POST /v1/tenants/{tenant}/integrations/{integration}/resume`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn resume_integration(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<Versioned<types::Integration>, ResumeIntegration> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "resume",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Gives an HTTP integration a new signing secret, which is shown here only.
    ///
    /// Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with either.
    /// 409 `integration_conflict`: it has another type of target.
    ///
    /// `POST /v1/tenants/{tenant}/integrations/{integration}/rotate`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn rotate_integration_secret(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<Versioned<types::Integration>, RotateIntegrationSecret> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "rotate",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Gets the state of an integration, with its backlog, its rate and its last error.
    ///
    /// What was delivered is counted a few seconds later. Errors have the target's own words only with the scope
    /// `messages:read`.
    ///
    /// `GET /v1/tenants/{tenant}/integrations/{integration}/status`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn get_integration_status(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<types::IntegrationStatus, GetIntegrationStatus> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "integrations",
            integration,
            "status",
        ]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Tests the target of an integration, without delivering a message.
    ///
    /// The status is 200 also if the test has failed: see `ok`. After a successful test the integration has subscribed, so
    /// it gets every message that is published from then on. 429: too many tests are running. 503 `no_worker`: no worker is
    /// running.
    ///
    /// `POST /v1/tenants/{tenant}/integrations/{integration}/test`
    ///
    /// - `tenant`: Its id or slug.
    /// - `integration`: Its name.
    pub fn test_integration(
        self,
        tenant: &str,
        integration: &str,
    ) -> Call<types::IntegrationTest, TestIntegration> {
        let path =
            PathAndQuery::new(&["v1", "tenants", tenant, "integrations", integration, "test"]);
        Call::new(self.client, Method::POST, path, Response::json)
    }
}

/// The operation [`Api::list_integrations`].
#[derive(Debug)]
pub enum ListIntegrations {}

/// The operation [`Api::delete_integration`].
#[derive(Debug)]
pub enum DeleteIntegration {}

impl TakesWait for DeleteIntegration {}
impl TakesIfMatch for DeleteIntegration {}

/// The operation [`Api::get_integration`].
#[derive(Debug)]
pub enum GetIntegration {}

/// The operation [`Api::put_integration`].
#[derive(Debug)]
pub enum PutIntegration {}

impl TakesWait for PutIntegration {}
impl TakesIfMatch for PutIntegration {}
impl TakesIfNoneMatch for PutIntegration {}

/// The operation [`Api::delete_dead_letters`].
#[derive(Debug)]
pub enum DeleteDeadLetters {}

impl Call<types::DroppedMessages, DeleteDeadLetters> {
    /// The `sequence` of the last message to drop; that of the newest one unless given.
    pub fn through(self, through: u64) -> Self {
        self.with("through", &query_text(through))
    }
}

/// The operation [`Api::list_dead_letters`].
#[derive(Debug)]
pub enum ListDeadLetters {}

/// The operation [`Api::get_dead_letter`].
#[derive(Debug)]
pub enum GetDeadLetter {}

impl Call<types::QueuedMessage, GetDeadLetter> {
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    pub fn offset(self, offset: u64) -> Self {
        self.with("offset", &query_text(offset))
    }
}

/// The operation [`Api::resend_dead_letters`].
#[derive(Debug)]
pub enum ResendDeadLetters {}

impl TakesIdempotencyKey for ResendDeadLetters {}

/// The operation [`Api::pause_integration`].
#[derive(Debug)]
pub enum PauseIntegration {}

impl TakesWait for PauseIntegration {}
impl TakesIfMatch for PauseIntegration {}
impl TakesIdempotencyKey for PauseIntegration {}

/// The operation [`Api::resume_integration`].
#[derive(Debug)]
pub enum ResumeIntegration {}

impl TakesWait for ResumeIntegration {}
impl TakesIfMatch for ResumeIntegration {}
impl TakesIdempotencyKey for ResumeIntegration {}

/// The operation [`Api::rotate_integration_secret`].
#[derive(Debug)]
pub enum RotateIntegrationSecret {}

impl TakesWait for RotateIntegrationSecret {}
impl TakesIfMatch for RotateIntegrationSecret {}
impl TakesIdempotencyKey for RotateIntegrationSecret {}

impl Call<Versioned<types::Integration>, RotateIntegrationSecret> {
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day.
    pub fn overlap_seconds(self, overlap_seconds: u64) -> Self {
        self.with("overlap_seconds", &query_text(overlap_seconds))
    }
}

/// The operation [`Api::get_integration_status`].
#[derive(Debug)]
pub enum GetIntegrationStatus {}

/// The operation [`Api::test_integration`].
#[derive(Debug)]
pub enum TestIntegration {}

impl TakesIdempotencyKey for TestIntegration {}
