//! The work of a node that no client waits for: it removes what has expired or ended, and frees memory that is
//! not used. All of it runs in bounded steps.
//!
//! `remove_ended` removes the routes and rows of ended sessions. `ended` builds the event that reports such an end.
//! `remove_purged` removes the retained messages of purged credentials, and `remove_integrations` the sessions of deleted integrations.
//! `resume` takes up what a restart has interrupted. `store_drops` stores how many messages for integrations this node has dropped.

pub(crate) mod ended;
mod remove_ended;
pub(crate) mod remove_integrations;
pub(crate) mod remove_purged;
pub(crate) mod resume;
pub(crate) mod store_drops;
mod tenant_facts;

use std::sync::Weak;
use std::time::Duration;

use tessera_dist::Dist;
use tessera_events::Events;
use tessera_inbox::{Inbox, SessionEnd};
use tessera_retain::Retain;
use tessera_tenancy::is_http_client;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::active_limits::ActiveLimits;
use crate::background::ended::session_ended;
use crate::clock::Environment;

/// Pause between rounds.
const ROUND_PAUSE: Duration = Duration::from_secs(1);

/// Runs the periodic work of a node: it expires sessions and retained messages, and removes what ended sessions left.
#[derive(Debug, Clone)]
pub struct Background {
    /// Routes of ended sessions are removed here.
    pub(crate) dist: Dist,
    /// Sessions that expire.
    pub(crate) inbox: Inbox,
    /// Retained messages that expire.
    pub(crate) retain: Retain,
    /// Weak, because this may outlive the front end, and must not keep the configuration's file open.
    pub(crate) limits: Weak<ActiveLimits>,
    /// Tenants are told whose sessions have expired.
    pub(crate) events: Events,
    pub(crate) environment: Environment,
}

impl Background {
    /// Works until `shutdown`.
    pub async fn run(self, shutdown: CancellationToken) {
        tokio::join!(self.run_rounds(&shutdown), self.remove_left(&shutdown));
    }

    async fn run_rounds(&self, shutdown: &CancellationToken) {
        let mut rounds = tokio::time::interval(ROUND_PAUSE);
        rounds.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                () = shutdown.cancelled() => return,
                _ = rounds.tick() => self.round(shutdown).await,
            }
        }
    }

    async fn round(&self, shutdown: &CancellationToken) {
        while !shutdown.is_cancelled() && self.expire_sessions().await {
            // A step of a full scan may wait for nothing.
            tokio::task::yield_now().await;
        }
        while !shutdown.is_cancelled() && self.expire_retained().await {}
        self.dist.evict_idle().await;
    }

    /// Runs one step. `true`: there is more to do.
    async fn expire_sessions(&self) -> bool {
        match self
            .inbox
            .upkeep()
            .expire(self.environment.now_ms(), self)
            .await
        {
            Ok(expired) => {
                let devices = expired.clients.iter();
                for (tenant, client) in devices.filter(|(_, id)| !is_http_client(id.as_bytes())) {
                    // An open log has the event from the command which ended the session.
                    if self.inbox.event_log().is_open(*tenant) {
                        continue;
                    }
                    let event = session_ended(client.as_bytes(), SessionEnd::Expired);
                    self.events
                        .report(tenant.whole(), self.environment.date_ms(), event);
                }
                expired.more
            }
            Err(error) => {
                warn!(%error, "sessions not expired");
                false
            }
        }
    }

    async fn expire_retained(&self) -> bool {
        match self.retain.expire(self.environment.now_ms()).await {
            Ok(expired) => expired.more,
            Err(error) => {
                warn!(%error, "retained messages not expired");
                false
            }
        }
    }
}
