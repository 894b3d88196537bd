//! The session as the inbox knows it, and how far its queue was sent and acknowledged.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::{Attached, Inbox, LoggedConnection, SessionError, SessionKind, SessionRef};
use tessera_mqtt::{Message, PacketId, Qos};
use tessera_session::InboundPublish;
use tokio::task::JoinSet;

use crate::state::FrontendState;

/// How long a connection waits before it repeats a request that the inbox did not take. A shard without a leader
/// answers at once, so without this pause the connection would ask all the time.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// A connection's handle on its session in the inbox, with how far the queue was fetched and acknowledged.
#[derive(Debug)]
pub(crate) struct InboxSession {
    pub(crate) session: SessionRef,
    /// See [`Attached::logged`].
    pub(crate) logged: Option<LoggedConnection>,
    /// The collectors of events were told of this connection, so they get its end too.
    pub(crate) is_reported: bool,
    /// The session is transient, and has a queue only for shared subscriptions. The connection numbers all messages
    /// to the client itself.
    pub(crate) has_shared_queue: bool,
    /// The sequence number of the next message to fetch.
    pub(crate) next_fetch: u64,
    /// The session existed before this connection and may have subscriptions.
    is_resumed: bool,
    /// See [`Attached::may_have_earlier_wills`].
    pub(crate) may_have_earlier_wills: bool,
    /// Messages below this number may have been sent by an earlier connection.
    pub(crate) resumed_below: u64,
    /// The queue may have more messages.
    pub(crate) available: bool,
    /// The next fetch waits for a completion: of a fetch on another node, of a large payload, of a confirmation of denials, or
    /// of a pause.
    pub(crate) is_fetch_suspended: bool,
    /// The client has got all messages of the queue, and has room for more. Only then the time of a delivery is measured.
    pub(crate) is_caught_up: bool,
    /// The inbox knows, or is being told, that all messages below this number are acknowledged.
    pub(crate) acknowledged_below: u64,
    /// The inbox is being told of an urgent acknowledgement now.
    pub(crate) acknowledging: bool,
}

/// What a session keeps once it has skipped messages of its queue. Few sessions do.
#[derive(Debug, Default)]
pub(crate) struct Skipping {
    /// Marks that the inbox has to store before the session may have another owner.
    pub(crate) marks: JoinSet<()>,
    /// This node has the configuration under which the messages below this number were stored, or a later one.
    pub(crate) denials_final_below: u64,
    /// Messages that were skipped since the last pause.
    pub(crate) since_pause: u64,
}

impl InboxSession {
    pub(crate) fn new(attached: &Attached) -> Self {
        Self {
            session: attached.session.clone(),
            logged: attached.logged,
            is_reported: false,
            has_shared_queue: false,
            next_fetch: attached.cursor,
            is_resumed: attached.session_present,
            may_have_earlier_wills: attached.may_have_earlier_wills,
            resumed_below: attached.sent_below,
            available: true,
            is_fetch_suspended: false,
            is_caught_up: false,
            acknowledged_below: attached.cursor,
            acknowledging: false,
        }
    }

    pub(crate) const fn is_resumed(&self) -> bool {
        self.is_resumed
    }

    pub(crate) const fn is_persistent(&self) -> bool {
        self.has_queue() && !self.has_shared_queue
    }

    pub(crate) const fn has_queue(&self) -> bool {
        match self.session.kind {
            SessionKind::Transient => false,
            SessionKind::Persistent { .. } => true,
        }
    }

    /// Gives a transient session a queue for its shared subscriptions, if it has none.
    pub(crate) async fn ensure_queue(&mut self, inbox: &Inbox) -> Result<(), SessionError> {
        if !self.has_queue() {
            self.session = inbox.shares().store_session(&self.session).await?;
            self.has_shared_queue = true;
        }
        Ok(())
    }

    /// Whether the client has acknowledged everything that was in the queue.
    pub(crate) const fn is_drained(&self) -> bool {
        !self.may_have_more() && self.acknowledged_below >= self.next_fetch
    }

    /// Whether the queue may have messages that are not in the outbox yet.
    pub(crate) const fn may_have_more(&self) -> bool {
        self.available || self.is_fetch_suspended
    }

    /// The queue got messages.
    pub(crate) const fn note_available(&mut self) {
        self.available = true;
    }

    /// The inbox answered an acknowledgement.
    pub(crate) const fn note_acknowledged(&mut self, is_stored: bool) {
        self.acknowledging = false;
        if !is_stored {
            // The next acknowledgement covers this one too.
            self.acknowledged_below = 0;
        }
    }

    /// Stores that a QoS 2 message of the client is refused. The refusal leaves after this.
    pub(crate) fn qos2_refused(
        &self,
        state: &Arc<FrontendState>,
        id: PacketId,
        message: &Message,
    ) -> impl Future<Output = Result<(), SessionError>> + Send + use<> {
        let (inbox, session, message) =
            (state.inbox.clone(), self.session.clone(), message.clone());
        async move { inbox.qos2_refused(&session, id, &message).await }
    }

    /// The packet identifier of a QoS 2 message that an earlier connection of this persistent session has begun to publish.
    #[inline]
    pub(crate) fn repeated_qos2(
        &self,
        state: &FrontendState,
        publish: &InboundPublish,
    ) -> Option<PacketId> {
        let may_be = publish.dup && publish.message.qos == Qos::ExactlyOnce && self.is_persistent();
        let id = publish.packet_id.filter(|_| may_be)?;
        let has_begun = state
            .inbox
            .qos2_has_begun(&self.session, id, &publish.message);
        has_begun.unwrap_or(true).then_some(id)
    }
}
