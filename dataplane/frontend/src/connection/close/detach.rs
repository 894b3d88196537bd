//! What becomes of a session after its connection. This may outlast the stream.

use std::sync::Arc;

use tessera_inbox::{PendingDisconnect, SessionEnd, SessionError, WillEnd};
use tessera_mqtt::ReasonCode;
use tessera_session::Loan;

use crate::cluster::FlushOutcome;
use crate::connection::reporter::Reporter;
use crate::connection::session::inbox::Skipping;
use crate::connection::subscribe::Subscriber;
use crate::connection::{End, Session};
use crate::outbox::EndReason;
use crate::publish::route::return_loan;
use crate::state::FrontendState;

/// A session whose connection writes nothing more.
pub(super) struct Detaching {
    pub(super) state: Arc<FrontendState>,
    pub(super) session: Box<Session>,
    pub(super) end: End,
    /// The first message in its queue that the client has not acknowledged.
    pub(super) acknowledged_below: u64,
    /// Messages of shared subscriptions that the client has not acknowledged.
    pub(super) loans: Vec<Loan>,
    /// The end of the connection, on its way into the event log.
    pub(super) pending_disconnect: Option<Box<PendingDisconnect>>,
}

impl Detaching {
    /// Tells the inbox that the client is offline once the connection is flushed, and removes what ends with the connection.
    pub(super) async fn run(mut self) {
        self.store_last_acknowledgement().await;
        if !self.session.needs_flush {
            self.session.outbox.note_flushed();
        }
        if let Some(Skipping { marks, .. }) = self.session.skipping.take().as_deref_mut() {
            while marks.join_next().await.is_some() {}
        }
        let tenant = Arc::clone(&self.session.tenant);
        // At the same time: the will must not wait until the routes are removed.
        let (detached, ()) = tokio::join!(self.detach(), self.leave_subscriptions());
        match detached {
            Ok(ended) => Reporter::new(&self.state, &self.session).report_session_ended(ended),
            Err(error) => tracing::debug!(tenant = %tenant.id, %error, "session not detached"),
        }
        drop(self.session);
        self.state.tenants.release(tenant);
        if let Some(pending) = self.pending_disconnect {
            let logs = self.state.inbox.event_log();
            logs.finish_disconnect(*pending).await;
        }
    }

    /// The client must not get messages again that it has acknowledged.
    async fn store_last_acknowledgement(&mut self) {
        if !self.session.inbox.has_queue() {
            return;
        }
        let (stored, below) = (&self.session.inbox.session, self.acknowledged_below);
        if let Err(error) = self.state.inbox.acknowledge(stored, below).await {
            tracing::debug!(tenant = %stored.tenant, %error, "last acknowledgement not stored");
        }
    }

    fn detach(&self) -> impl Future<Output = Result<Option<SessionEnd>, SessionError>> + use<> {
        let expiry = match &self.end {
            End::Client(disconnect) => disconnect.session_expiry_seconds,
            End::Lost | End::Error(_) | End::Server(_) | End::WriteTimeout => None,
        };
        let (state, session) = (Arc::clone(&self.state), self.session.inbox.session.clone());
        let Session { tenant, outbox, .. } = &*self.session;
        let (tenant, outbox) = (Arc::clone(tenant), Arc::clone(outbox));
        let (needs_flush, will) = (self.session.needs_flush, will_end(&self.end));
        async move {
            if needs_flush {
                // The flush can take long. A takeover or the end of this node must not change the fate of the will meanwhile.
                let recorded = match will {
                    WillEnd::Dropped => state.inbox.end_will(&session, will).await,
                    WillEnd::Published => state.inbox.hold_will(&session).await,
                    WillEnd::PublishedUnlessBack => Ok(()),
                };
                if let Err(error) = recorded {
                    tracing::debug!(tenant = %tenant.id, %error, "the end of a will is not stored before the flush");
                }
                match state
                    .flush(&tenant, outbox.client(), || state.inbox.is_owner(&session))
                    .await
                {
                    FlushOutcome::Flushed => outbox.note_flushed(),
                    FlushOutcome::Replaced => {}
                    // The client counts as online until this node's session ends.
                    FlushOutcome::ShuttingDown => return Ok(None),
                }
            }
            let detached = state.inbox.detach(&session, expiry, will).await;
            outbox.note_settled();
            detached
        }
    }

    /// The subscriptions of a transient session end with its connection. Then its loans go to other members.
    async fn leave_subscriptions(&mut self) {
        let (state, session) = (&self.state, &mut *self.session);
        if !session.inbox.is_persistent() {
            let filters = session.subscriptions.of_node().collect();
            let mut subscriber = Subscriber::new(state, session);
            if let Err(error) = subscriber.remove_transient(filters).await {
                tracing::debug!(tenant = %session.tenant.id, %error, "routes of a closed session are removed later");
            }
        }
        let loans = std::mem::take(&mut self.loans);
        if loans.is_empty() {
            return;
        }
        let (task_state, tenant) = (Arc::clone(state), Arc::clone(&session.tenant));
        let client = session.outbox.client().clone();
        state.detach(async move {
            for loan in loans {
                return_loan(&task_state, &tenant, client.clone(), loan).await;
                // There may be thousands, and each needs a match.
                tokio::task::yield_now().await;
            }
            task_state.tenants.release(tenant);
        });
    }
}

/// DISCONNECT with reason 0x00 drops the will; every other end publishes it (MQTT-3.1.2-8, -10). When the server shuts
/// down or is overloaded, the client gets some time to connect again first.
fn will_end(end: &End) -> WillEnd {
    match end {
        End::Client(disconnect) if disconnect.reason == ReasonCode::Success => WillEnd::Dropped,
        End::Server(EndReason::ShuttingDown | EndReason::Overloaded) => {
            WillEnd::PublishedUnlessBack
        }
        End::Client(_) | End::Lost | End::Error(_) | End::Server(_) | End::WriteTimeout => {
            WillEnd::Published
        }
    }
}
