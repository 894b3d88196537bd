//! What one tenant has on this node, for an operator who asks.

use std::collections::BTreeMap;

use serde::Serialize;
use tessera_frontend::{Frontend, Stores};
use tessera_tenancy::TenantId;

/// Where the figures are read.
#[derive(Debug, Clone)]
pub(crate) struct TenantFigures {
    pub(crate) frontend: Frontend,
    pub(crate) stores: Stores,
}

/// One tenant's figures. Those of the stores are exact as of the last applied command.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Figures {
    /// Devices connected.
    connections: u64,
    /// Subscriptions of all sessions. If there are several nodes, each node counts once for a filter of sessions that end
    /// with their connections.
    routes: usize,
    /// Stored sessions, online or not.
    sessions: u64,
    /// Subscriptions of these sessions.
    subscriptions: u64,
    /// Messages in the queues of these sessions. A message in two queues counts twice.
    queued_messages: u64,
    queued_bytes: u64,
    retained_messages: u64,
    retained_bytes: u64,
    /// Messages of its devices since the process started.
    messages_received: u64,
    /// Messages sent to its devices since the process started.
    messages_delivered: u64,
    /// Messages that did not reach a session since the process started, by reason.
    dropped: BTreeMap<&'static str, u64>,
}

/// Why there are no figures.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FiguresError {
    #[error("there is no such tenant")]
    Unknown,
    #[error("a store does not answer: {0}")]
    Store(String),
}

impl TenantFigures {
    /// Reads all figures. O(the tenant's routes) if none of its devices is connected. A deleted tenant has
    /// figures until its data is removed.
    pub(crate) async fn read(&self, tenant: TenantId) -> Result<Figures, FiguresError> {
        let live = self.frontend.tenant_live(tenant);
        if live.is_none() && !self.has_data(tenant)? {
            return Err(FiguresError::Unknown);
        }
        let routes = self.stores.dist.tenant(tenant).await.map_err(unanswered)?;
        self.stores.inbox.refresh_figures(tenant).await;
        self.stores.retain.refresh_figures(tenant).await;
        let inbox = self.stores.inbox.figures(tenant).map_err(unanswered)?;
        let retain = self.stores.retain.figures(tenant).map_err(unanswered)?;
        let dropped = live.map(|live| live.dropped).into_iter().flatten();
        Ok(Figures {
            connections: live.map_or(0, |live| live.connections),
            routes: routes.snapshot().len() + live.map_or(0, |live| live.subscriptions),
            sessions: inbox.sessions,
            subscriptions: inbox.subscriptions,
            queued_messages: inbox.queue_messages,
            queued_bytes: inbox.queue_bytes,
            retained_messages: retain.messages,
            retained_bytes: retain.bytes,
            messages_received: live.map_or(0, |live| live.received),
            messages_delivered: live.map_or(0, |live| live.delivered),
            dropped: dropped
                .map(|(reason, count)| (reason.name(), count))
                .collect(),
        })
    }

    /// Whether any store has data of the tenant.
    fn has_data(&self, tenant: TenantId) -> Result<bool, FiguresError> {
        Ok(self.stores.dist.has_data(tenant).map_err(unanswered)?
            || self.stores.inbox.has_data(tenant).map_err(unanswered)?
            || self.stores.retain.has_data(tenant).map_err(unanswered)?)
    }
}

fn unanswered(error: impl std::fmt::Display) -> FiguresError {
    FiguresError::Store(error.to_string())
}
