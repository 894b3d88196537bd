//! The operations with the tag `diagnosis`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey};
use crate::rest::client::Response;
use crate::rest::event_stream::EventStream;
use crate::rest::path::{PathAndQuery, query_text};
use crate::types;

impl Api<'_> {
    /// Counts a tenant's denied publishes, denied subscriptions and dropped messages, by reason.
    ///
    /// Every occurrence is counted. Nodes keep the counts in memory until they restart.
    ///
    /// `GET /v1/tenants/{tenant}/drops`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_drops(self, tenant: &str) -> Call<types::DropReport, GetDrops> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "drops"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Explains whether a client would get a message now, and if not, why.
    ///
    /// Nothing is published. The checks follow the way of a message, and judge the state of now. 404 if `publisher` is no
    /// credential; a client that nobody knows is explained too. 503 `nodes_unavailable`: no node has answered.
    ///
    /// The size and the expiry of the message are not judged, nor more than 10,000 stored subscriptions of the client. For
    /// drops and reconnect loops, each node remembers the last 64 of the tenant until it restarts.
    ///
    /// `POST /v1/tenants/{tenant}/explain`
    ///
    /// - `tenant`: Its id or slug.
    pub fn explain_delivery(
        self,
        tenant: &str,
        body: &types::DeliveryQuestion,
    ) -> Call<types::DeliveryExplanation, ExplainDelivery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "explain"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Tells what other statements of a shared policy would do to connected devices and to queued messages.
    ///
    /// Nothing is changed. Each connection that uses the policy judges its subscriptions and the topic to which it
    /// published last. The queues of all sessions are judged, but no wills. A tenant has one preview at a time; another one
    /// gets 429.
    ///
    /// `POST /v1/tenants/{tenant}/policies/{policy}/preview`
    ///
    /// - `tenant`: Its id or slug.
    /// - `policy`: Its name.
    pub fn preview_policy(
        self,
        tenant: &str,
        policy: &str,
        body: &types::PolicyPut,
    ) -> Call<types::PolicyPreview, PreviewPolicy> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "policies", policy, "preview"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Streams what happens to one client, or to the messages of a topic filter, as server-sent events.
    ///
    /// It shows packets in both directions, refused logins, and refused and dropped messages with their reasons, but never
    /// a password or a token. It is running on the nodes when the response begins, ends by itself, and cannot be resumed. A
    /// node sends 100 records a second, and counts the rest. A tenant has two traces at a time; another one gets 429.
    ///
    /// `GET /v1/tenants/{tenant}/trace`
    ///
    /// - `tenant`: Its id or slug.
    pub fn stream_trace(self, tenant: &str) -> EventStream<types::TraceRecord, StreamTrace> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "trace"]);
        EventStream::new(self.client, path)
    }
}

/// The operation [`Api::get_drops`].
#[derive(Debug)]
pub enum GetDrops {}

impl Call<types::DropReport, GetDrops> {
    /// Returns a count for each client and reason. Default: one for each reason.
    pub fn by_client(self, by_client: bool) -> Self {
        self.with("by_client", &query_text(by_client))
    }
}

/// The operation [`Api::explain_delivery`].
#[derive(Debug)]
pub enum ExplainDelivery {}

impl TakesIdempotencyKey for ExplainDelivery {}

/// The operation [`Api::preview_policy`].
#[derive(Debug)]
pub enum PreviewPolicy {}

impl TakesIdempotencyKey for PreviewPolicy {}

/// The operation [`Api::stream_trace`].
#[derive(Debug)]
pub enum StreamTrace {}

impl EventStream<types::TraceRecord, StreamTrace> {
    /// Everything about the client with this identifier. Give either this or `filter`.
    pub fn client_id(self, client_id: &str) -> Self {
        self.with("client_id", client_id)
    }

    /// The messages whose topics match this topic filter.
    pub fn filter(self, filter: &str) -> Self {
        self.with("filter", filter)
    }

    /// After how many seconds the trace ends: 1 to 600, 600 unless given.
    pub fn seconds(self, seconds: u64) -> Self {
        self.with("seconds", &query_text(seconds))
    }
}
