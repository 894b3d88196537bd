//! The MQTT clients of a tenant.

use tessera_api_types::{ClientStatus, ClientSubscription, SubscriptionPut};

use super::resources::TenantClient;
use crate::rest::client::Request;
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, is_safe_segment};

impl TenantClient {
    /// `GET …/clients`: the clients that are connected or have a stored session. Ask
    /// [`Listing::nodes_missing`] at the end whether it is complete.
    pub fn clients(&self) -> Listing<ClientStatus> {
        self.api().list_clients(&self.name).without_operation()
    }

    /// `GET …/clients/{client_id}`: whether a client is connected, and what is stored for it.
    pub async fn client(&self, client_id: &str) -> Result<ClientStatus, Error> {
        let path = self.client_path(client_id, &[]);
        self.client.send(Request::get(path)).await?.json()
    }

    /// `GET …/clients/{client_id}/subscriptions`
    pub fn client_subscriptions(&self, client_id: &str) -> Listing<ClientSubscription> {
        let path = self.client_path(client_id, &["subscriptions"]);
        Listing::new(&self.client, path)
    }

    /// `PUT …/clients/{client_id}/subscriptions/{filter}`: subscribes a connected client, if its policy allows it.
    pub async fn subscribe_client(
        &self,
        client_id: &str,
        filter: &str,
        to: &SubscriptionPut,
    ) -> Result<(), Error> {
        let path = self.subscription_path(client_id, filter);
        let request = Request::put(path).json(to)?;
        self.client.send(request).await.map(|_| ())
    }

    /// `DELETE …/clients/{client_id}/subscriptions/{filter}`: ends a subscription of a connected client.
    pub async fn unsubscribe_client(&self, client_id: &str, filter: &str) -> Result<(), Error> {
        let path = self.subscription_path(client_id, filter);
        self.client.send(Request::delete(path)).await.map(|_| ())
    }

    /// `DELETE …/clients/{client_id}/connection`: ends a client's connection. Its stored session stays.
    pub async fn disconnect_client(&self, client_id: &str) -> Result<(), Error> {
        let path = self.client_path(client_id, &["connection"]);
        self.client.send(Request::delete(path)).await.map(|_| ())
    }

    /// `DELETE …/clients/{client_id}`: ends a client's connection and its session, with subscriptions and waiting
    /// messages.
    pub async fn delete_client(&self, client_id: &str) -> Result<(), Error> {
        let path = self.client_path(client_id, &[]);
        self.client.send(Request::delete(path)).await.map(|_| ())
    }

    /// The identifier goes into the query only if it must: older servers know only the path.
    fn client_path(&self, client_id: &str, below: &[&str]) -> PathAndQuery {
        if is_safe_segment(client_id) {
            return self.path(&[&["clients", client_id], below].concat());
        }
        self.path(&[&["client"], below].concat())
            .with("client_id", client_id)
    }

    fn subscription_path(&self, client_id: &str, filter: &str) -> PathAndQuery {
        if is_safe_segment(client_id) && is_safe_segment(filter) {
            return self.path(&["clients", client_id, "subscriptions", filter]);
        }
        let path = self.path(&["client", "subscription"]);
        path.with("client_id", client_id).with("filter", filter)
    }
}
