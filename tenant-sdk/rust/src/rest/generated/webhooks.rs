//! The operations with the tag `webhooks`.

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
    /// Lists the event webhooks of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/event-webhooks`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_event_webhooks(
        self,
        tenant: &str,
    ) -> Listing<types::EventWebhook, ListEventWebhooks> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "event-webhooks"]);
        Listing::new(self.client, path)
    }

    /// Deletes one of the event webhooks.
    ///
    /// `DELETE /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn delete_event_webhook(
        self,
        tenant: &str,
        event_webhook: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteEventWebhook> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "event-webhooks", event_webhook]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the event webhooks.
    ///
    /// `GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn get_event_webhook(
        self,
        tenant: &str,
        event_webhook: &str,
    ) -> Call<Versioned<types::EventWebhook>, GetEventWebhook> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "event-webhooks", event_webhook]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the event webhooks, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn put_event_webhook(
        self,
        tenant: &str,
        event_webhook: &str,
        body: &types::EventWebhookPut,
    ) -> Call<Versioned<types::EventWebhook>, PutEventWebhook> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "event-webhooks", event_webhook]);
        Call::new(self.client, Method::PUT, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Gives an event webhook a new secret, which is shown here only.
    ///
    /// Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with either.
    /// The next rotation ends the former secret at once.
    ///
    /// `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/rotate`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn rotate_event_webhook(
        self,
        tenant: &str,
        event_webhook: &str,
    ) -> Call<Versioned<types::EventWebhook>, RotateEventWebhook> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "event-webhooks",
            event_webhook,
            "rotate",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Lists the login webhooks of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/login-webhooks`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_login_webhooks(
        self,
        tenant: &str,
    ) -> Listing<types::LoginWebhook, ListLoginWebhooks> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "login-webhooks"]);
        Listing::new(self.client, path)
    }

    /// Deletes one of the login webhooks.
    ///
    /// `DELETE /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `login_webhook`: Its name.
    pub fn delete_login_webhook(
        self,
        tenant: &str,
        login_webhook: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteLoginWebhook> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "login-webhooks", login_webhook]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the login webhooks.
    ///
    /// `GET /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `login_webhook`: Its name.
    pub fn get_login_webhook(
        self,
        tenant: &str,
        login_webhook: &str,
    ) -> Call<Versioned<types::LoginWebhook>, GetLoginWebhook> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "login-webhooks", login_webhook]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the login webhooks, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `login_webhook`: Its name.
    pub fn put_login_webhook(
        self,
        tenant: &str,
        login_webhook: &str,
        body: &types::LoginWebhookPut,
    ) -> Call<Versioned<types::LoginWebhook>, PutLoginWebhook> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "login-webhooks", login_webhook]);
        Call::new(self.client, Method::PUT, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Gives a login webhook a new secret, which is shown here only.
    ///
    /// Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with either.
    /// The next rotation ends the former secret at once.
    ///
    /// `POST /v1/tenants/{tenant}/login-webhooks/{login_webhook}/rotate`
    ///
    /// - `tenant`: Its id or slug.
    /// - `login_webhook`: Its name.
    pub fn rotate_login_webhook(
        self,
        tenant: &str,
        login_webhook: &str,
    ) -> Call<Versioned<types::LoginWebhook>, RotateLoginWebhook> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "login-webhooks",
            login_webhook,
            "rotate",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }
}

/// The operation [`Api::list_event_webhooks`].
#[derive(Debug)]
pub enum ListEventWebhooks {}

/// The operation [`Api::delete_event_webhook`].
#[derive(Debug)]
pub enum DeleteEventWebhook {}

impl TakesWait for DeleteEventWebhook {}
impl TakesIfMatch for DeleteEventWebhook {}

/// The operation [`Api::get_event_webhook`].
#[derive(Debug)]
pub enum GetEventWebhook {}

/// The operation [`Api::put_event_webhook`].
#[derive(Debug)]
pub enum PutEventWebhook {}

impl TakesWait for PutEventWebhook {}
impl TakesIfMatch for PutEventWebhook {}
impl TakesIfNoneMatch for PutEventWebhook {}

/// The operation [`Api::rotate_event_webhook`].
#[derive(Debug)]
pub enum RotateEventWebhook {}

impl TakesWait for RotateEventWebhook {}
impl TakesIfMatch for RotateEventWebhook {}
impl TakesIdempotencyKey for RotateEventWebhook {}

impl Call<Versioned<types::EventWebhook>, RotateEventWebhook> {
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day.
    pub fn overlap_seconds(self, overlap_seconds: u64) -> Self {
        self.with("overlap_seconds", &query_text(overlap_seconds))
    }
}

/// The operation [`Api::list_login_webhooks`].
#[derive(Debug)]
pub enum ListLoginWebhooks {}

/// The operation [`Api::delete_login_webhook`].
#[derive(Debug)]
pub enum DeleteLoginWebhook {}

impl TakesWait for DeleteLoginWebhook {}
impl TakesIfMatch for DeleteLoginWebhook {}

/// The operation [`Api::get_login_webhook`].
#[derive(Debug)]
pub enum GetLoginWebhook {}

/// The operation [`Api::put_login_webhook`].
#[derive(Debug)]
pub enum PutLoginWebhook {}

impl TakesWait for PutLoginWebhook {}
impl TakesIfMatch for PutLoginWebhook {}
impl TakesIfNoneMatch for PutLoginWebhook {}

/// The operation [`Api::rotate_login_webhook`].
#[derive(Debug)]
pub enum RotateLoginWebhook {}

impl TakesWait for RotateLoginWebhook {}
impl TakesIfMatch for RotateLoginWebhook {}
impl TakesIdempotencyKey for RotateLoginWebhook {}

impl Call<Versioned<types::LoginWebhook>, RotateLoginWebhook> {
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day.
    pub fn overlap_seconds(self, overlap_seconds: u64) -> Self {
        self.with("overlap_seconds", &query_text(overlap_seconds))
    }
}
