//! Subscribes an integration without its worker, and removes one that a restored database lacks.

use std::sync::Arc;

use tessera_config::MessageWriter;
use tessera_dist::{Receiver, RouteOptions};
use tessera_inbox::{
    AttachLog, AttachRequest, EXPIRY_NEVER, NewSubscription, SessionKind, SessionRef, WillEnd,
};
use tessera_mqtt::{ClientId, FilterSpec, Qos, RetainHandling, SubscriptionOptions};
use tessera_tenancy::integration::{ConsumerFilters, consumer_client_id, share_group};
use tessera_tenancy::{NodeResponse, ObjectId, TenantId};

use super::error::RequestError;
use super::sessions::NoConnection;
use crate::background::remove_integrations::{Standing, standing};
use crate::frontend::Frontend;

impl Frontend {
    /// Does what the worker of a paused integration does. One consumer is enough, because a group's messages wait in its own queue.
    pub(super) async fn subscribe_integration(
        &self,
        tenant: TenantId,
        wanted: &ConsumerFilters,
    ) -> Result<NodeResponse, RequestError> {
        if !self.state.dist.is_in_contact(tenant) {
            return Err(RequestError::NoLease);
        }
        // The integration may not have reached this node yet, or be deleted by now.
        let credential = self.state.config.message_writer(tenant, wanted.credential);
        if !matches!(credential, Some(MessageWriter::Present(_))) {
            return Ok(NodeResponse::Absent);
        }
        let subscriptions = subscriptions_of(wanted)?;
        let client = ClientId::try_from(consumer_client_id(wanted.integration, 0).as_str())?;
        let request = AttachRequest {
            tenant,
            client: Arc::new(client),
            principal: wanted.credential.into(),
            arrived_ms: self.state.environment.now_ms(),
            clean_start: false,
            kind: SessionKind::Persistent {
                expiry_seconds: EXPIRY_NEVER,
            },
            owner: Arc::new(NoConnection),
            will: None,
            log: AttachLog::Nothing,
        };
        let inbox = &self.state.inbox;
        let attached = inbox.attach(request).await?;
        let stored = self
            .store_subscriptions(&attached.session, &subscriptions)
            .await;
        inbox
            .detach(&attached.session, None, WillEnd::Dropped)
            .await?;
        stored.map(|()| NodeResponse::Done)
    }

    /// Ends all sessions and queues of an integration, unless the configuration has it.
    pub(super) async fn remove_unknown_integration(
        &self,
        tenant: TenantId,
        integration: ObjectId,
    ) -> Result<NodeResponse, RequestError> {
        if self
            .state
            .inbox
            .integrations()
            .get(tenant, integration)
            .await?
            .principals
            .is_empty()
        {
            return Ok(NodeResponse::Absent);
        }
        match standing(&self.state, tenant, integration).await {
            Ok(Standing::Deleted | Standing::Unknown) => {}
            Ok(Standing::Kept) => return Ok(belongs_to_integration()),
            Err(_) => return Ok(NodeResponse::Unavailable),
        }
        for partition in tenant.partitions() {
            if !self
                .state
                .inbox
                .integrations()
                .remove(partition, integration)
                .await?
            {
                return Ok(NodeResponse::Unavailable);
            }
        }
        Ok(NodeResponse::Done)
    }

    async fn store_subscriptions(
        &self,
        session: &SessionRef,
        subscriptions: &[NewSubscription],
    ) -> Result<(), RequestError> {
        let (inbox, dist) = (&self.state.inbox, &self.state.dist);
        inbox.subscribe_granted(session, subscriptions).await?;
        let receiver = Receiver::Persistent {
            client: ClientId::clone(&session.client),
            incarnation: session.incarnation,
        };
        let routes = Vec::from_iter(subscriptions.iter().map(|new| {
            let options = RouteOptions {
                qos: new.options.qos,
                no_local: new.options.no_local,
                retain_as_published: new.options.retain_as_published,
                subscription_id: None,
            };
            (&new.filter, options)
        }));
        dist.add_routes(session.tenant, &receiver, &routes, session.epoch)
            .await?;
        let filters = Vec::from_iter(subscriptions.iter().map(|new| new.filter.clone()));
        Ok(inbox.confirm(session, &filters).await?)
    }
}

pub(super) fn belongs_to_integration() -> NodeResponse {
    let reason = "the session belongs to an integration".to_owned();
    NodeResponse::Refused { reason }
}

/// The same filters and options that a worker asks for.
fn subscriptions_of(wanted: &ConsumerFilters) -> Result<Vec<NewSubscription>, RequestError> {
    let (prefix, qos) = match wanted.is_shared {
        true => (
            format!("$share/{}/", share_group(wanted.integration)),
            Qos::AtLeastOnce,
        ),
        false => (String::new(), Qos::ExactlyOnce),
    };
    let options = SubscriptionOptions {
        qos,
        no_local: false,
        retain_as_published: true,
        retain_handling: RetainHandling::DoNotSend,
    };
    let subscription = |filter| {
        Ok(NewSubscription {
            filter: FilterSpec::try_from(format!("{prefix}{filter}").as_str())?,
            options,
            subscription_id: None,
        })
    };
    wanted.filters.iter().map(subscription).collect()
}
