//! The operations with the tag `clients`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::Call;
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::types;

impl Api<'_> {
    /// Ends a client's connection and its session: subscriptions, waiting messages, everything.
    ///
    /// The same as `delete_client`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `DELETE /v1/tenants/{tenant}/client`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn delete_client_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<(), DeleteClientByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(()))
            .at_most_once()
            .with("client_id", client_id)
    }

    /// Tells whether a client is connected, and what is stored for it.
    ///
    /// The same as `get_client`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/client`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn get_client_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::ClientStatus, GetClientByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client"]);
        Call::new(self.client, Method::GET, path, Response::json).with("client_id", client_id)
    }

    /// Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.
    ///
    /// The same as `get_client_activity`, with the names in the query. Use it for names that others chose: HTTP libraries
    /// and proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/client/activity`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client ID.
    pub fn get_client_activity_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::ClientActivity, GetClientActivityByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "activity"]);
        Call::new(self.client, Method::GET, path, Response::json).with("client_id", client_id)
    }

    /// Ends a client's connection. Its stored session stays.
    ///
    /// The same as `disconnect_client`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `DELETE /v1/tenants/{tenant}/client/connection`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn disconnect_client_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<(), DisconnectClientByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "connection"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(()))
            .at_most_once()
            .with("client_id", client_id)
    }

    /// Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.
    ///
    /// The same as `drop_queued_messages`, with the names in the query. Use it for names that others chose: HTTP libraries
    /// and proxies change a path that has `.` or `..` in it.
    ///
    /// `DELETE /v1/tenants/{tenant}/client/queue`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn drop_queued_messages_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::DroppedMessages, DropQueuedMessagesByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "queue"]);
        Call::new(self.client, Method::DELETE, path, Response::json)
            .at_most_once()
            .with("client_id", client_id)
    }

    /// Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.
    ///
    /// The same as `list_queued_messages`, with the names in the query. Use it for names that others chose: HTTP libraries
    /// and proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/client/queue`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn list_queued_messages_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Listing<types::QueuedMessage, ListQueuedMessagesByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "queue"]);
        Listing::new(self.client, path).with("client_id", client_id)
    }

    /// Gets a message in a client's queue, with up to 256 KiB of its payload.
    ///
    /// The same as `get_queued_message`, with the names in the query. Use it for names that others chose: HTTP libraries
    /// and proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/client/queue/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    /// - `sequence`: The `sequence` of the message.
    pub fn get_queued_message_by_query(
        self,
        tenant: &str,
        client_id: &str,
        sequence: u64,
    ) -> Call<types::QueuedMessage, GetQueuedMessageByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "queue", "message"]);
        Call::new(self.client, Method::GET, path, Response::json)
            .with("client_id", client_id)
            .with("sequence", &query_text(sequence))
    }

    /// Ends a subscription of a client, as if the device had asked for it. The client must be connected.
    ///
    /// The same as `delete_subscription`, with the names in the query. Use it for names that others chose: HTTP libraries
    /// and proxies change a path that has `.` or `..` in it.
    ///
    /// `DELETE /v1/tenants/{tenant}/client/subscription`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    /// - `filter`: The topic filter.
    pub fn delete_subscription_by_query(
        self,
        tenant: &str,
        client_id: &str,
        filter: &str,
    ) -> Call<(), DeleteSubscriptionByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "subscription"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(()))
            .at_most_once()
            .with("client_id", client_id)
            .with("filter", filter)
    }

    /// Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.
    ///
    /// The same as `put_subscription`, with the names in the query. Use it for names that others chose: HTTP libraries and
    /// proxies change a path that has `.` or `..` in it.
    ///
    /// `PUT /v1/tenants/{tenant}/client/subscription`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    /// - `filter`: The topic filter.
    pub fn put_subscription_by_query(
        self,
        tenant: &str,
        client_id: &str,
        filter: &str,
        body: &types::SubscriptionPut,
    ) -> Call<(), PutSubscriptionByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "subscription"]);
        Call::new(self.client, Method::PUT, path, |_| Ok(()))
            .body(body)
            .with("client_id", client_id)
            .with("filter", filter)
    }

    /// Lists a client's subscriptions, the shorter topic filters first.
    ///
    /// The same as `list_subscriptions`, with the names in the query. Use it for names that others chose: HTTP libraries
    /// and proxies change a path that has `.` or `..` in it.
    ///
    /// `GET /v1/tenants/{tenant}/client/subscriptions`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn list_subscriptions_by_query(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Listing<types::ClientSubscription, ListSubscriptionsByQuery> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "client", "subscriptions"]);
        Listing::new(self.client, path).with("client_id", client_id)
    }

    /// Lists a tenant's clients: those that are connected, and those with a stored session.
    ///
    /// The nodes are asked. 503 `nodes_unavailable`: none has answered. With a filter, a node examines about 5,000 clients
    /// for one page, so a page may be empty and yet have a `next_cursor`.
    ///
    /// With `sort` or `q`, all clients are examined, and the page has a `total`. 409 `too_many_clients`: there are over
    /// 200,000. 503 `list_not_ready`: they are still being read.
    ///
    /// Such a list of more than 1,000 clients can be up to 45 seconds old.
    ///
    /// `GET /v1/tenants/{tenant}/clients`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_clients(self, tenant: &str) -> Listing<types::ClientStatus, ListClients> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "clients"]);
        Listing::new(self.client, path)
    }

    /// Ends a client's connection and its session: subscriptions, waiting messages, everything.
    ///
    /// The device may connect again, and then begins anew. To keep it out, delete its credential.
    ///
    /// `DELETE /v1/tenants/{tenant}/clients/{client_id}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn delete_client(self, tenant: &str, client_id: &str) -> Call<(), DeleteClient> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "clients", client_id]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Tells whether a client is connected, and what is stored for it.
    ///
    /// 404 if it is not connected and has no stored session.
    ///
    /// `GET /v1/tenants/{tenant}/clients/{client_id}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn get_client(self, tenant: &str, client_id: &str) -> Call<types::ClientStatus, GetClient> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "clients", client_id]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.
    ///
    /// It needs no event log, and also works after the session has ended. Nodes keep these records in memory until they
    /// restart. The response is empty for a client without any.
    ///
    /// A node remembers about twice as many clients as the tenant has had connections there, at least 1,024 and at most
    /// 131,072.
    ///
    /// `GET /v1/tenants/{tenant}/clients/{client_id}/activity`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client ID.
    pub fn get_client_activity(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::ClientActivity, GetClientActivity> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "clients", client_id, "activity"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Ends a client's connection. Its stored session stays.
    ///
    /// Devices usually connect again at once. Nothing is done if it is not connected.
    ///
    /// `DELETE /v1/tenants/{tenant}/clients/{client_id}/connection`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn disconnect_client(self, tenant: &str, client_id: &str) -> Call<(), DisconnectClient> {
        let path =
            PathAndQuery::new(&["v1", "tenants", tenant, "clients", client_id, "connection"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.
    ///
    /// A message that is already on its way may still arrive. While `more` is true, call again. 404 if the client has no
    /// stored session.
    ///
    /// `DELETE /v1/tenants/{tenant}/clients/{client_id}/queue`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn drop_queued_messages(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Call<types::DroppedMessages, DropQueuedMessages> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "clients", client_id, "queue"]);
        Call::new(self.client, Method::DELETE, path, Response::json).at_most_once()
    }

    /// Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.
    ///
    /// These are the messages of QoS 1 and 2 that the client has not acknowledged. Listing them changes nothing. A page
    /// ends early at 512 KiB, and may be empty and yet have a `next_cursor`. 404 if the client has no stored session.
    /// `get_queued_message` has the rest of a longer payload.
    ///
    /// `GET /v1/tenants/{tenant}/clients/{client_id}/queue`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn list_queued_messages(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Listing<types::QueuedMessage, ListQueuedMessages> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "clients", client_id, "queue"]);
        Listing::new(self.client, path)
    }

    /// Gets a message in a client's queue, with up to 256 KiB of its payload.
    ///
    /// Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409 `upgrade_needed`: the
    /// cluster's upgrade is not finished.
    ///
    /// `GET /v1/tenants/{tenant}/clients/{client_id}/queue/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    /// - `sequence`: The `sequence` of the message.
    pub fn get_queued_message(
        self,
        tenant: &str,
        client_id: &str,
        sequence: u64,
    ) -> Call<types::QueuedMessage, GetQueuedMessage> {
        let path = PathAndQuery::new(&[
            "v1", "tenants", tenant, "clients", client_id, "queue", "message",
        ]);
        Call::new(self.client, Method::GET, path, Response::json)
            .with("sequence", &query_text(sequence))
    }

    /// Lists a client's subscriptions, the shorter topic filters first.
    ///
    /// `GET /v1/tenants/{tenant}/clients/{client_id}/subscriptions`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    pub fn list_subscriptions(
        self,
        tenant: &str,
        client_id: &str,
    ) -> Listing<types::ClientSubscription, ListSubscriptions> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "clients",
            client_id,
            "subscriptions",
        ]);
        Listing::new(self.client, path)
    }

    /// Ends a subscription of a client, as if the device had asked for it. The client must be connected.
    ///
    /// `DELETE /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    /// - `filter`: The topic filter.
    pub fn delete_subscription(
        self,
        tenant: &str,
        client_id: &str,
        filter: &str,
    ) -> Call<(), DeleteSubscription> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "clients",
            client_id,
            "subscriptions",
            filter,
        ]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.
    ///
    /// Its credential's policy decides. Retained messages are sent to it. Encode the filter: `sensors%2F%23` is
    /// `sensors/#`.
    ///
    /// `PUT /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `client_id`: Its client identifier.
    /// - `filter`: The topic filter.
    pub fn put_subscription(
        self,
        tenant: &str,
        client_id: &str,
        filter: &str,
        body: &types::SubscriptionPut,
    ) -> Call<(), PutSubscription> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "clients",
            client_id,
            "subscriptions",
            filter,
        ]);
        Call::new(self.client, Method::PUT, path, |_| Ok(())).body(body)
    }

    /// Lists the queues of a tenant in which messages wait.
    ///
    /// They belong to sessions, to shared subscriptions, and to integrations. A node examines 5,000 sessions for one page,
    /// so a page may be empty and yet have a `next_cursor`. 409 `upgrade_needed`: the cluster's upgrade is not finished.
    ///
    /// `GET /v1/tenants/{tenant}/queues`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_queues(self, tenant: &str) -> Listing<types::Queue, ListQueues> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "queues"]);
        Listing::new(self.client, path)
    }

    /// Gets a message in any queue, with up to 256 KiB of its payload.
    ///
    /// Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409 `upgrade_needed`: the
    /// cluster's upgrade is not finished.
    ///
    /// `GET /v1/tenants/{tenant}/queues/{queue}/message`
    ///
    /// - `tenant`: Its id or slug.
    /// - `queue`: Its `id` in the list of queues.
    /// - `sequence`: The `sequence` of the message.
    pub fn get_message_in_queue(
        self,
        tenant: &str,
        queue: &str,
        sequence: u64,
    ) -> Call<types::QueuedMessage, GetMessageInQueue> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "queues", queue, "message"]);
        Call::new(self.client, Method::GET, path, Response::json)
            .with("sequence", &query_text(sequence))
    }

    /// Lists the messages in any queue, the oldest first, each with up to 256 KiB of its payload.
    ///
    /// Listing them changes nothing. A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. 404 if
    /// the queue has ended. 409 `upgrade_needed`: the cluster's upgrade is not finished.
    ///
    /// `GET /v1/tenants/{tenant}/queues/{queue}/messages`
    ///
    /// - `tenant`: Its id or slug.
    /// - `queue`: Its `id` in the list of queues.
    pub fn list_messages_in_queue(
        self,
        tenant: &str,
        queue: &str,
    ) -> Listing<types::QueuedMessage, ListMessagesInQueue> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "queues", queue, "messages"]);
        Listing::new(self.client, path)
    }

    /// Tells which clients have a subscription that matches a topic, connected or not.
    ///
    /// It counts all of them, and names the first 100. Nothing is published, and policies are not considered.
    ///
    /// `GET /v1/tenants/{tenant}/receivers`
    ///
    /// - `tenant`: Its id or slug.
    /// - `topic`: The topic name, without wildcards.
    pub fn get_receivers(self, tenant: &str, topic: &str) -> Call<types::Receivers, GetReceivers> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "receivers"]);
        Call::new(self.client, Method::GET, path, Response::json).with("topic", topic)
    }
}

/// The operation [`Api::delete_client_by_query`].
#[derive(Debug)]
pub enum DeleteClientByQuery {}

/// The operation [`Api::get_client_by_query`].
#[derive(Debug)]
pub enum GetClientByQuery {}

/// The operation [`Api::get_client_activity_by_query`].
#[derive(Debug)]
pub enum GetClientActivityByQuery {}

impl Call<types::ClientActivity, GetClientActivityByQuery> {
    /// Includes the payload of the will. This requires the scope `messages:read`, and is recorded in the audit log.
    pub fn will_payload(self, will_payload: bool) -> Self {
        self.with("will_payload", &query_text(will_payload))
    }
}

/// The operation [`Api::disconnect_client_by_query`].
#[derive(Debug)]
pub enum DisconnectClientByQuery {}

/// The operation [`Api::drop_queued_messages_by_query`].
#[derive(Debug)]
pub enum DropQueuedMessagesByQuery {}

impl Call<types::DroppedMessages, DropQueuedMessagesByQuery> {
    /// The `sequence` of the last message to drop; that of the newest one unless given.
    pub fn through(self, through: u64) -> Self {
        self.with("through", &query_text(through))
    }
}

/// The operation [`Api::list_queued_messages_by_query`].
#[derive(Debug)]
pub enum ListQueuedMessagesByQuery {}

/// The operation [`Api::get_queued_message_by_query`].
#[derive(Debug)]
pub enum GetQueuedMessageByQuery {}

impl Call<types::QueuedMessage, GetQueuedMessageByQuery> {
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    pub fn offset(self, offset: u64) -> Self {
        self.with("offset", &query_text(offset))
    }
}

/// The operation [`Api::delete_subscription_by_query`].
#[derive(Debug)]
pub enum DeleteSubscriptionByQuery {}

/// The operation [`Api::put_subscription_by_query`].
#[derive(Debug)]
pub enum PutSubscriptionByQuery {}

/// The operation [`Api::list_subscriptions_by_query`].
#[derive(Debug)]
pub enum ListSubscriptionsByQuery {}

/// The operation [`Api::list_clients`].
#[derive(Debug)]
pub enum ListClients {}

impl Listing<types::ClientStatus, ListClients> {
    /// Only those that are connected, or only those that are not.
    pub fn online(self, online: bool) -> Self {
        self.with("online", &query_text(online))
    }

    /// Only those with this user name, without the tenant.
    pub fn username(self, username: &str) -> Self {
        self.with("username", username)
    }

    /// Only those whose client identifier begins with this.
    pub fn prefix(self, prefix: &str) -> Self {
        self.with("prefix", prefix)
    }

    /// Only those whose client ID or username contains this text, in upper or lower case.
    pub fn q(self, q: &str) -> Self {
        self.with("q", q)
    }

    /// `natural` sorts by client ID, with `pump-2` before `pump-10`. `longest_queue` puts the most queued messages first.
    /// Default: shorter client IDs first.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}

/// The operation [`Api::delete_client`].
#[derive(Debug)]
pub enum DeleteClient {}

/// The operation [`Api::get_client`].
#[derive(Debug)]
pub enum GetClient {}

/// The operation [`Api::get_client_activity`].
#[derive(Debug)]
pub enum GetClientActivity {}

impl Call<types::ClientActivity, GetClientActivity> {
    /// Includes the payload of the will. This requires the scope `messages:read`, and is recorded in the audit log.
    pub fn will_payload(self, will_payload: bool) -> Self {
        self.with("will_payload", &query_text(will_payload))
    }
}

/// The operation [`Api::disconnect_client`].
#[derive(Debug)]
pub enum DisconnectClient {}

/// The operation [`Api::drop_queued_messages`].
#[derive(Debug)]
pub enum DropQueuedMessages {}

impl Call<types::DroppedMessages, DropQueuedMessages> {
    /// The `sequence` of the last message to drop; that of the newest one unless given.
    pub fn through(self, through: u64) -> Self {
        self.with("through", &query_text(through))
    }
}

/// The operation [`Api::list_queued_messages`].
#[derive(Debug)]
pub enum ListQueuedMessages {}

/// The operation [`Api::get_queued_message`].
#[derive(Debug)]
pub enum GetQueuedMessage {}

impl Call<types::QueuedMessage, GetQueuedMessage> {
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    pub fn offset(self, offset: u64) -> Self {
        self.with("offset", &query_text(offset))
    }
}

/// The operation [`Api::list_subscriptions`].
#[derive(Debug)]
pub enum ListSubscriptions {}

/// The operation [`Api::delete_subscription`].
#[derive(Debug)]
pub enum DeleteSubscription {}

/// The operation [`Api::put_subscription`].
#[derive(Debug)]
pub enum PutSubscription {}

/// The operation [`Api::list_queues`].
#[derive(Debug)]
pub enum ListQueues {}

/// The operation [`Api::get_message_in_queue`].
#[derive(Debug)]
pub enum GetMessageInQueue {}

impl Call<types::QueuedMessage, GetMessageInQueue> {
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    pub fn offset(self, offset: u64) -> Self {
        self.with("offset", &query_text(offset))
    }
}

/// The operation [`Api::list_messages_in_queue`].
#[derive(Debug)]
pub enum ListMessagesInQueue {}

/// The operation [`Api::get_receivers`].
#[derive(Debug)]
pub enum GetReceivers {}
