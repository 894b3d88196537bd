//! The operations with the tag `events`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey};
use crate::rest::client::Response;
use crate::rest::event_stream::{EventStream, Resumable};
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::types;

impl Api<'_> {
    /// Follows the event logs of all tenants of an organization, as server-sent events.
    ///
    /// It is resumed like the stream of a tenant, but has cursors of its own, which grow by 19 characters with each tenant.
    /// The `source` of an event names its tenant. Tenants without a log are left out, and one that gets a log later is
    /// followed from its oldest event. 403 `quota_exceeded`: more than 1,000 tenants have a log. 429: the organization has
    /// 10 such streams already, or its share of all streams.
    ///
    /// Send a long cursor as `Last-Event-ID`, and not as `after`. There is no order between tenants. A tenant that leaves
    /// or switches its log off is left out without a notice. A log that cannot be read is caught up later.
    ///
    /// `GET /v1/organizations/{organization}/events/stream`
    ///
    /// - `organization`: Its id or slug.
    pub fn stream_organization_events(
        self,
        organization: &str,
    ) -> EventStream<types::Event, StreamOrganizationEvents> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "events", "stream"]);
        EventStream::new(self.client, path).resumable()
    }

    /// Tells whether a client is connected, and when it was last seen.
    ///
    /// The same as `get_presence`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/client/presence`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn get_presence_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::ClientPresence, GetPresenceByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "presence"]);
        Call::new(self.client, Method::GET, path, Response::json).with("client_id", client_id)
    }

    /// Makes an event webhook go on at another position of the event log: an earlier one, or a later one.
    ///
    /// Events that it gets again have their former `id`. A pause after failures ends at once. 409 `event_log_off`: the
    /// tenant has no log. 410 `events_gone`: the position is outside the log.
    ///
    /// `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/resend`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn resend_events(
        self,
        tenant: &str,
        event_webhook: &str,
        body: &types::EventResend,
    ) -> Call<(), ResendEvents> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "event-webhooks",
            event_webhook,
            "resend",
        ]);
        Call::new(self.client, Method::POST, path, |_| Ok(())).body(body)
    }

    /// Tells how far an event webhook has got in the event log, and how its last requests went.
    ///
    /// `GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}/status`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn get_event_webhook_status(
        self,
        tenant: &str,
        event_webhook: &str,
    ) -> Call<types::EventWebhookStatus, GetEventWebhookStatus> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "event-webhooks",
            event_webhook,
            "status",
        ]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Sends one event of the type `tessera.webhook.test.v1` to an event webhook, and tells what became of it.
    ///
    /// The status is 200 also if the webhook has failed: see `accepted`. 429: another test of the tenant is running.
    ///
    /// `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/test`
    ///
    /// - `tenant`: Its id or slug.
    /// - `event_webhook`: Its name.
    pub fn test_event_webhook(
        self,
        tenant: &str,
        event_webhook: &str,
    ) -> Call<types::WebhookAttempt, TestEventWebhook> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "event-webhooks",
            event_webhook,
            "test",
        ]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Lists the events that a tenant's log has.
    ///
    /// The events of each client are in their true order. A node examines 5,000 events for one page, so a page may be empty
    /// and yet have a `next_cursor`. If events after `after` have left the log, the list of the oldest begins with one of
    /// the type `tessera.events.dropped.v1`, whatever the filters are. 409 `event_log_off`: the tenant has no log.
    ///
    /// `GET /v1/tenants/{tenant}/events`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_events(self, tenant: &str) -> Listing<types::Event, ListEvents> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "events"]);
        Listing::new(self.client, path)
    }

    /// Follows a tenant's event log, as server-sent events.
    ///
    /// The `id` of each is its `cursor`. A reader that connects again with the last one misses nothing; if events have left
    /// the log meanwhile, it gets one of the type `tessera.events.dropped.v1`. A stream that must end says why in an event
    /// named `problem`. 409 `event_log_off`: the tenant has no log. 429: it has 10 streams already, or its organization has
    /// its share.
    ///
    /// The first block has only an `id`: the position of the stream. After 15 seconds without an event comes the comment
    /// `heartbeat`. A reader that takes nothing for 30 seconds is disconnected.
    ///
    /// `GET /v1/tenants/{tenant}/events/stream`
    ///
    /// - `tenant`: Its id or slug.
    pub fn stream_events(self, tenant: &str) -> EventStream<types::Event, StreamEvents> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "events", "stream"]);
        EventStream::new(self.client, path).resumable()
    }

    /// Lists the clients that have connected since the event log began, and when each was last seen.
    ///
    /// Shorter identifiers come first. A node examines 5,000 clients for one page, so a page may be empty and yet have a
    /// `next_cursor`. 409 `event_log_off`: the tenant has no log.
    ///
    /// `GET /v1/tenants/{tenant}/presence`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_presence(self, tenant: &str) -> Listing<types::ClientPresence, ListPresence> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "presence"]);
        Listing::new(self.client, path)
    }

    /// Tells whether a client is connected, and when it was last seen.
    ///
    /// It needs no stored session. 404 if it has not connected since the event log began, or was forgotten because of the
    /// limit `clients_remembered`. 409 `event_log_off`: the tenant has no log.
    ///
    /// `GET /v1/tenants/{tenant}/presence/{client_id}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn get_presence(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::ClientPresence, GetPresence> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "presence", client_id]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::stream_organization_events`].
#[derive(Debug)]
pub enum StreamOrganizationEvents {}

impl Resumable for StreamOrganizationEvents {}

impl EventStream<types::Event, StreamOrganizationEvents> {
    /// Begins after the event with this `cursor`. Without it, the stream begins now.
    pub fn after(self, after: &str) -> Self {
        self.with("after", after)
    }

    /// Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
    /// `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`, `tessera.session.expired.v1`,
    /// `tessera.limit.usage.v1`, `tessera.spend.reached.v1`, `tessera.integration.failing.v1`,
    /// `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
    pub fn r#type(self, r#type: &str) -> Self {
        self.with("type", r#type)
    }

    /// Only those about this client.
    pub fn client_id(self, client_id: &str) -> Self {
        self.with("client_id", client_id)
    }
}

/// The operation [`Api::get_presence_by_query`].
#[derive(Debug)]
pub enum GetPresenceByQuery {}

/// The operation [`Api::resend_events`].
#[derive(Debug)]
pub enum ResendEvents {}

impl TakesIdempotencyKey for ResendEvents {}

/// The operation [`Api::get_event_webhook_status`].
#[derive(Debug)]
pub enum GetEventWebhookStatus {}

/// The operation [`Api::test_event_webhook`].
#[derive(Debug)]
pub enum TestEventWebhook {}

impl TakesIdempotencyKey for TestEventWebhook {}

/// The operation [`Api::list_events`].
#[derive(Debug)]
pub enum ListEvents {}

impl Listing<types::Event, ListEvents> {
    /// Only those that came after the event with this `cursor`.
    pub fn after(self, after: &str) -> Self {
        self.with("after", after)
    }

    /// Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
    /// `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`, `tessera.session.expired.v1`,
    /// `tessera.limit.usage.v1`, `tessera.spend.reached.v1`, `tessera.integration.failing.v1`,
    /// `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
    pub fn r#type(self, r#type: &str) -> Self {
        self.with("type", r#type)
    }

    /// Only those about this client.
    pub fn client_id(self, client_id: &str) -> Self {
        self.with("client_id", client_id)
    }

    /// Which come first; the oldest unless given. One of `oldest`, `newest`.
    pub fn order(self, order: &str) -> Self {
        self.with("order", order)
    }
}

/// The operation [`Api::stream_events`].
#[derive(Debug)]
pub enum StreamEvents {}

impl Resumable for StreamEvents {}

impl EventStream<types::Event, StreamEvents> {
    /// Begins after the event with this `cursor`. Without it, the stream begins now.
    pub fn after(self, after: &str) -> Self {
        self.with("after", after)
    }

    /// Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
    /// `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`, `tessera.session.expired.v1`,
    /// `tessera.limit.usage.v1`, `tessera.spend.reached.v1`, `tessera.integration.failing.v1`,
    /// `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
    pub fn r#type(self, r#type: &str) -> Self {
        self.with("type", r#type)
    }

    /// Only those about this client.
    pub fn client_id(self, client_id: &str) -> Self {
        self.with("client_id", client_id)
    }
}

/// The operation [`Api::list_presence`].
#[derive(Debug)]
pub enum ListPresence {}

impl Listing<types::ClientPresence, ListPresence> {
    /// Only those that are connected, or only those that are not.
    pub fn online(self, online: bool) -> Self {
        self.with("online", &query_text(online))
    }
}

/// The operation [`Api::get_presence`].
#[derive(Debug)]
pub enum GetPresence {}
