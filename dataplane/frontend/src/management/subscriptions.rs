//! Lists and changes subscriptions of clients, on behalf of the REST API.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_inbox::SubscriptionState;
use tessera_mqtt::{
    ClientId, FilterSpec, MqttString, Qos, ReasonCode, SubscribeFilter, SubscriptionOptions,
};
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::{
    LISTED_FILTER_LEN_MAX, ListedSubscription, NodeResponse, SubscriptionPage, TenantId,
};

use crate::connected::mailboxes::MailboxRequest;
use crate::frontend::Frontend;
use crate::management::error::RequestError;
use crate::outbox::{ListedClient, Outbox};

/// Subscriptions in the order of lists: shorter filters first, as the inbox has them.
type Found = BTreeMap<(usize, String), Qos>;

fn key_of(filter: &str) -> (usize, String) {
    (filter.len(), filter.to_owned())
}

impl Frontend {
    /// The next subscriptions of a client after the filter `after`, at most `max`. `None`: this node does not know the
    /// client.
    pub(crate) async fn subscriptions(
        &self,
        tenant: TenantId,
        client: ClientId,
        after: Option<String>,
        max: usize,
    ) -> Result<Option<SubscriptionPage>, RequestError> {
        let inbox = &self.state.inbox;
        let clients = inbox.clients();
        let stored = clients.subscriptions(tenant, &client, after.as_deref(), max);
        let stored = stored.await?;
        let connection = self.connection(tenant, client);
        let is_connected = connection.is_some();
        if stored.is_none() && !is_connected {
            return Ok(None);
        }
        let mut more = stored.as_ref().is_some_and(|stored| stored.len() >= max);
        let stored = stored.into_iter().flatten();
        let stored = stored.filter(|stored| stored.state != SubscriptionState::Leaving);
        let mut found: Found = stored
            .map(|stored| (key_of(&stored.filter.to_string()), stored.options.qos))
            .collect();
        if let Some(outbox) = connection {
            let own = self.transient_subscriptions(tenant, &outbox, after, max);
            let own = own.await?;
            more |= own.len() >= max;
            found.extend(own);
        }
        let subscriptions = found
            .into_iter()
            .take(max)
            .take_while(|((len, _), _)| *len <= LISTED_FILTER_LEN_MAX)
            .map(|((_, filter), qos)| ListedSubscription {
                filter,
                qos: qos.as_u8(),
            });
        let page = SubscriptionPage {
            is_connected,
            subscriptions: subscriptions.collect(),
            more,
        };
        Ok(Some(page.shortened()))
    }

    /// Adds a subscription to a connected client, if its policy allows it.
    pub(crate) async fn subscribe(
        &self,
        tenant: TenantId,
        client: ClientId,
        filter: &str,
        qos: u8,
    ) -> NodeResponse {
        let (Ok(text), Ok(qos)) = (MqttString::try_from(filter), Qos::try_from(qos)) else {
            return refused(ReasonCode::TopicFilterInvalid);
        };
        let Some(outbox) = self.connection(tenant, client) else {
            return NodeResponse::Absent;
        };
        let options = SubscriptionOptions {
            qos,
            ..SubscriptionOptions::default()
        };
        let filter = SubscribeFilter::new(text, options);
        let request = |reply| MailboxRequest::Subscribe(filter, reply);
        match self.state.mailboxes.request(&outbox, request).await {
            None => NodeResponse::Unavailable,
            Some(Ok(_granted)) => NodeResponse::Done,
            Some(Err(reason)) => refused(reason),
        }
    }

    /// Removes a subscription of a connected client.
    pub(crate) async fn unsubscribe(
        &self,
        tenant: TenantId,
        client: ClientId,
        filter: &str,
    ) -> NodeResponse {
        let Ok(filter) = FilterSpec::try_from(filter) else {
            return refused(ReasonCode::TopicFilterInvalid);
        };
        let Some(outbox) = self.connection(tenant, client) else {
            return NodeResponse::Absent;
        };
        let request = |reply| MailboxRequest::Unsubscribe(filter, reply);
        match self.state.mailboxes.request(&outbox, request).await {
            None => NodeResponse::Unavailable,
            Some(ReasonCode::Success) => NodeResponse::Done,
            Some(reason) => refused(reason),
        }
    }

    fn connection(&self, tenant: TenantId, client: ClientId) -> Option<Arc<Outbox>> {
        self.state
            .connections
            .client(tenant, &ListedClient::from(client))
    }

    /// Those that are only in the memory of this node. They are sorted on a thread that serves no sockets.
    async fn transient_subscriptions(
        &self,
        tenant: TenantId,
        outbox: &Arc<Outbox>,
        after: Option<String>,
        max: usize,
    ) -> Result<Found, RequestError> {
        let filters = self
            .state
            .mailboxes
            .request(outbox, MailboxRequest::Filters)
            .await;
        let mut filters = filters.unwrap_or_default();
        let Some(memory) = self
            .state
            .tenants
            .known(tenant)
            .filter(|_| !filters.is_empty())
        else {
            return Ok(Found::new());
        };
        let (after, connection) = (after.as_deref().map(key_of), outbox.id());
        let (mut found, known) = (Found::new(), Arc::clone(&memory));
        let step = move |budget: &mut StepBudget| {
            while budget.take_row() {
                let Some(filter) = filters.pop() else {
                    return ControlFlow::Break(std::mem::take(&mut found));
                };
                let key = key_of(&filter.to_string());
                let member = known.local.member(&filter, connection);
                if let Some(member) = member.filter(|_| Some(&key) > after.as_ref()) {
                    found.insert(key, member.options.qos);
                }
                if found.len() > max {
                    found.pop_last();
                }
            }
            ControlFlow::Continue(())
        };
        let found = memory.walks().run(tenant, step).await;
        self.state.tenants.release(memory);
        Ok(found.ok_or(ReadError::Closed)?)
    }
}

fn refused(reason: ReasonCode) -> NodeResponse {
    NodeResponse::Refused {
        reason: reason.name().to_owned(),
    }
}
