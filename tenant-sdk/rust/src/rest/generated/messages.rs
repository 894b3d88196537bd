//! The operations with the tag `messages`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey};
use crate::rest::client::Response;
use crate::rest::path::PathAndQuery;
use crate::types;

impl Api<'_> {
    /// Publishes a message.
    ///
    /// It is for scripts: a body has at most 256 KiB, and a tenant may send 100 a second. Backends send the same to the
    /// nodes. QoS 2 needs an `Idempotency-Key`, and no other QoS may have one. Such a request can be repeated for 60
    /// seconds.
    ///
    /// `POST /v1/tenants/{tenant}/messages`
    ///
    /// - `tenant`: Its id or slug.
    pub fn publish_message(
        self,
        tenant: &str,
        body: &types::NewMessage,
    ) -> Call<types::PublishResult, PublishMessage> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "messages"]);
        Call::new(self.client, Method::POST, path, Response::json)
            .body(body)
            .at_most_once()
    }

    /// Publishes up to 100 messages in their order.
    ///
    /// They are no transaction: each has its own result. If one is malformed, none is sent. With an `Idempotency-Key`, all
    /// must have QoS 2.
    ///
    /// `POST /v1/tenants/{tenant}/messages/batch`
    ///
    /// - `tenant`: Its id or slug.
    pub fn publish_batch(
        self,
        tenant: &str,
        body: &types::MessageBatch,
    ) -> Call<types::BatchResults, PublishBatch> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "messages", "batch"]);
        Call::new(self.client, Method::POST, path, Response::json)
            .body(body)
            .at_most_once()
    }
}

/// The operation [`Api::publish_message`].
#[derive(Debug)]
pub enum PublishMessage {}

impl TakesIdempotencyKey for PublishMessage {}

/// The operation [`Api::publish_batch`].
#[derive(Debug)]
pub enum PublishBatch {}

impl TakesIdempotencyKey for PublishBatch {}
