//! The operations with the tag `retained`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists a tenant's retained messages, each with the first 1 KiB of its payload.
    ///
    /// Topics are sorted level by level, shorter levels first, so all topics below a level follow each other. A page ends
    /// early at 512 KiB, and after about 20,000 topics were examined: it may be empty and yet have a `next_cursor`.
    ///
    /// `GET /v1/tenants/{tenant}/retained`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_retained_messages(
        self,
        tenant: &str,
    ) -> Listing<types::StoredMessage, ListRetainedMessages> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained"]);
        Listing::new(self.client, path)
    }

    /// Lists the levels that follow a prefix in the topics of a tenant's retained messages.
    ///
    /// Shorter levels come first, and those that begin with `$` are among them. The number of topics below a level does not
    /// slow the list down. A page may be empty and yet have a `next_cursor`.
    ///
    /// `GET /v1/tenants/{tenant}/retained/levels`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_retained_levels(
        self,
        tenant: &str,
    ) -> Listing<types::RetainedLevel, ListRetainedLevels> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained", "levels"]);
        Listing::new(self.client, path)
    }

    /// Removes the retained message of a topic.
    ///
    /// An empty message is published with RETAIN, so subscribers learn of it. 404 if the topic has no retained message.
    ///
    /// `DELETE /v1/tenants/{tenant}/retained/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `topic`: The topic name, without wildcards.
    pub fn delete_retained_message(
        self,
        tenant: &str,
        topic: &str,
    ) -> Call<(), DeleteRetainedMessage> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained", "message"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(()))
            .at_most_once()
            .with("topic", topic)
    }

    /// Gets the retained message of a topic, with up to 256 KiB of its payload.
    ///
    /// 404 if the topic has none. Get the rest of a longer payload with `offset`.
    ///
    /// `GET /v1/tenants/{tenant}/retained/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `topic`: The topic name, without wildcards.
    pub fn get_retained_message(
        self,
        tenant: &str,
        topic: &str,
    ) -> Call<Versioned<types::StoredMessage>, GetRetainedMessage> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained", "message"]);
        Call::new(self.client, Method::GET, path, Response::versioned).with("topic", topic)
    }

    /// Merges a JSON object into the retained message of a topic.
    ///
    /// Writers of different members lose no update. The result is published with RETAIN and QoS 1, and may have 256 KiB. It
    /// keeps the properties of the former message, and its expiry begins anew. A topic without a message gets one. 422 if
    /// its message is no JSON object.
    ///
    /// `PATCH /v1/tenants/{tenant}/retained/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `topic`: The topic name, without wildcards.
    pub fn merge_retained_message(
        self,
        tenant: &str,
        topic: &str,
        body: &types::RetainedPatch,
    ) -> Call<(), MergeRetainedMessage> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained", "message"]);
        Call::new(self.client, Method::PATCH, path, |_| Ok(()))
            .body(body)
            .with("topic", topic)
    }

    /// Sets the retained message of a topic.
    ///
    /// The message is published with RETAIN, so subscribers get it, and the tenant's limits apply. The body may have 256
    /// KiB. A write that its condition refuses reaches no subscriber.
    ///
    /// `PUT /v1/tenants/{tenant}/retained/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `topic`: The topic name, without wildcards.
    pub fn put_retained_message(
        self,
        tenant: &str,
        topic: &str,
        body: &types::RetainedMessagePut,
    ) -> Call<(), PutRetainedMessage> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained", "message"]);
        Call::new(self.client, Method::PUT, path, |_| Ok(()))
            .body(body)
            .with("topic", topic)
    }

    /// Removes up to 1,000 retained messages that a filter matches, and tells no subscriber.
    ///
    /// While `more` is true, call again with `next_cursor`. A call may remove fewer, or none, and yet have `more`.
    ///
    /// `POST /v1/tenants/{tenant}/retained/purge`
    ///
    /// - `tenant`: Its id or slug.
    pub fn purge_retained_messages(
        self,
        tenant: &str,
        body: &types::RetainedPurge,
    ) -> Call<types::PurgeResult, PurgeRetainedMessages> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "retained", "purge"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }
}

/// The operation [`Api::list_retained_messages`].
#[derive(Debug)]
pub enum ListRetainedMessages {}

impl Listing<types::StoredMessage, ListRetainedMessages> {
    /// Only those whose topic matches this filter; `#` unless given, which leaves out topics that begin with `$`.
    pub fn filter(self, filter: &str) -> Self {
        self.with("filter", filter)
    }
}

/// The operation [`Api::list_retained_levels`].
#[derive(Debug)]
pub enum ListRetainedLevels {}

impl Listing<types::RetainedLevel, ListRetainedLevels> {
    /// The levels before them, each with its `/`, such as `v1/sensor-7/`. Without it, the first levels are listed.
    pub fn topic_prefix(self, topic_prefix: &str) -> Self {
        self.with("topic_prefix", topic_prefix)
    }
}

/// The operation [`Api::delete_retained_message`].
#[derive(Debug)]
pub enum DeleteRetainedMessage {}

impl TakesIfMatch for DeleteRetainedMessage {}

/// The operation [`Api::get_retained_message`].
#[derive(Debug)]
pub enum GetRetainedMessage {}

impl Call<Versioned<types::StoredMessage>, GetRetainedMessage> {
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    pub fn offset(self, offset: u64) -> Self {
        self.with("offset", &query_text(offset))
    }
}

/// The operation [`Api::merge_retained_message`].
#[derive(Debug)]
pub enum MergeRetainedMessage {}

impl TakesIfMatch for MergeRetainedMessage {}
impl TakesIfNoneMatch for MergeRetainedMessage {}

/// The operation [`Api::put_retained_message`].
#[derive(Debug)]
pub enum PutRetainedMessage {}

impl TakesIfMatch for PutRetainedMessage {}
impl TakesIfNoneMatch for PutRetainedMessage {}

/// The operation [`Api::purge_retained_messages`].
#[derive(Debug)]
pub enum PurgeRetainedMessages {}

impl TakesIdempotencyKey for PurgeRetainedMessages {}
