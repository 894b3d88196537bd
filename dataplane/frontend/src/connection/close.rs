//! The end of a connection: the last packets to the client, the will, and what becomes of the session.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_inbox::WillEnd;
use tessera_mqtt::ReasonCode;
use tessera_session::{Loan, Refusal};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, Interest};

use super::completions::Completions;
use super::inbox_session::Skipping;
use super::session::Session;
use super::{Connection, End, UNWRITTEN_BYTES_MAX, WritePosition};
use crate::cluster::FlushOutcome;
use crate::outbox::EndReason;
use crate::outbox::buffers;
use crate::publish::route::return_loan;
use crate::state::FrontendState;

/// How long the connection waits for the client's last publishes to be stored.
const STORE_WAIT_MAX: Duration = Duration::from_secs(3);
/// How long the last packets may take to be written.
const LAST_WRITE_MAX: Duration = Duration::from_secs(1);
/// How long bytes of the client are still read after the server closed its side.
const READ_AFTER_CLOSE_MAX: Duration = Duration::from_secs(1);
/// Pause between two of these reads: no limit counts their bytes.
const READ_AFTER_CLOSE_PAUSE: Duration = Duration::from_millis(1);
/// How long the close may wait until the session is detached, if the client did not ask for the close.
const DETACH_WAIT_MAX: Duration = Duration::from_millis(500);

impl Connection {
    /// Tells the client why, closes the stream, and cleans up.
    pub(super) async fn close(mut self, end: End) {
        tracing::debug!(peer = %self.peer, ?end, "connection ended");
        // The flush and the will must come after the last messages.
        let end = self.finish_publishes(end).await;
        self.note_if_broken(&end);
        let pending_disconnect = self.report_ended(&end);
        let Some(session) = &mut self.session else {
            self.state.metrics.connects_refused.add(1);
            if self.write_last_packets(&end).await {
                self.close_stream().await;
            }
            return;
        };
        // Messages that are in the outbox now are still written. No more are accepted.
        session.take(&self.state, &mut self.unwritten);
        let acknowledged_below = session.acknowledged_below();
        let loans = session.discard_queue();
        session.record_end(&end);
        session.outbox.close();
        session.needs_flush |= matches!(end, End::Error(_))
            || self.inbound.has_unanswered_publishes()
            || session.pending_qos0 > 0;
        if acknowledged_below > session.inbox.acknowledged_below {
            // The read that has ended the connection had these acknowledgements too.
            let inbox = &self.state.inbox;
            inbox.note_unstored_ack(&session.inbox.session, acknowledged_below);
        }
        // Another node attaches the session once this connection is flushed. Then its acknowledgements would be refused.
        if !session.needs_flush && !self.state.inbox.has_unstored_acks(&session.inbox.session) {
            session.outbox.note_flushed();
        }
        // Nothing polls them any more. An acknowledgement among them would block the last one, which follows below.
        session.completions = Completions::default();
        let is_told = self.write_last_packets(&end).await;
        let Some(mut session) = self.session.take() else {
            return;
        };
        self.state.metrics.connections.add(-1);
        session.outbox.count_unwritten_qos0();
        session.trace_closed(&end);
        if session.is_inner() {
            session
                .tenant
                .response_locks
                .unlock_all(session.outbox.id());
        }
        session.count_disconnected();
        let connections = &self.state.connections;
        connections.remove(session.tenant.id, &session.outbox);
        let identity = &session.device.identity;
        self.state.expiring.remove(identity, session.outbox.id());
        let state = Arc::clone(&self.state);
        let detaching = async {
            session
                .store_last_acknowledgement(&state, acknowledged_below)
                .await;
            if !session.needs_flush {
                session.outbox.note_flushed();
            }
            session.detach(&state, &end, loans).await;
            if let Some(pending) = pending_disconnect {
                state.inbox.finish_disconnect(*pending).await;
            }
        };
        tokio::pin!(detaching);
        // A client that sent DISCONNECT and connects again at once must find its session as it left it. Other clients
        // should not wait long for the close: they may want to connect to another node.
        let is_detached = match &end {
            End::Client(_) => {
                detaching.as_mut().await;
                true
            }
            End::Lost | End::Error(_) | End::Server(_) | End::Refused | End::WriteTimeout => {
                let detached = tokio::time::timeout(DETACH_WAIT_MAX, detaching.as_mut());
                detached.await.is_ok()
            }
        };
        if is_told {
            self.close_stream().await;
        }
        drop(self);
        if !is_detached {
            detaching.await;
        }
    }

    /// Stores the accepted publishes, and gives up those that wait for a rate. A DISCONNECT behind these may change the end.
    async fn finish_publishes(&mut self, mut end: End) -> End {
        self.submit_batches();
        if self.is_behind() {
            end = Box::pin(self.discard_waiting(end)).await;
        }
        self.store_last_publishes(&end).await;
        end
    }

    /// Waits until the client's publishes are stored, so that they can be acknowledged. Otherwise the client would send
    /// all of them again when it is back, perhaps each time.
    async fn store_last_publishes(&mut self, end: &End) {
        match end {
            End::Client(_) | End::Lost | End::Refused | End::WriteTimeout => return,
            End::Error(_) | End::Server(_) => {}
        }
        let stored = tokio::time::timeout(STORE_WAIT_MAX, self.complete_publishes()).await;
        if stored.is_err() {
            tracing::debug!(peer = %self.peer, "some publishes were not stored before the close");
        }
    }

    async fn complete_publishes(&mut self) {
        loop {
            self.inbound.write_acknowledgements(&mut self.unwritten);
            let may_complete = self.session.as_ref().is_some_and(|session| {
                session.outbox.fenced().is_none() && !session.completions.is_empty()
            });
            if !may_complete || !self.inbound.owes_acknowledgements() {
                return;
            }
            self.write_meanwhile();
            let Some(session) = &mut self.session else {
                return;
            };
            let completion = tokio::select! {
                biased;
                () = session.outbox.woken() => continue,
                completion = session.completions.next() => completion,
            };
            if let Err(end) = self.complete_one(completion) {
                tracing::debug!(peer = %self.peer, ?end, "a publish was not stored before the close");
            }
        }
    }

    /// Writes the messages that are encoded, because they could expire while the close waits. A large packet is not
    /// begun: no acknowledgement could follow an unfinished one.
    fn write_meanwhile(&mut self) {
        if let Some(session) = &self.session
            && self.unwritten.len() < UNWRITTEN_BYTES_MAX
        {
            session.outbox.take_written(&mut self.unwritten);
        }
        if !self.is_large_packet_due()
            && let Err(end) = self.write()
        {
            tracing::debug!(peer = %self.peer, ?end, "messages not written before the close");
        }
    }

    /// Writes what is left, and DISCONNECT if there is a reason to tell. `true`: the network took all of it.
    async fn write_last_packets(&mut self, end: &End) -> bool {
        // The rest of a large packet is given up, so the client could not read another one.
        let is_within_large_packet = self.write_position == WritePosition::WithinLargePacket;
        if is_within_large_packet || matches!(end, End::Lost | End::WriteTimeout) {
            return false;
        }
        let session = self.session.as_ref();
        if let Some(reason) = session.and_then(|session| session.outbox.fenced()) {
            return self.write_disconnect_only(reason).await;
        }
        self.add_disconnect(end);
        let written = tokio::time::timeout(LAST_WRITE_MAX, self.write_all()).await;
        let is_written = matches!(written, Ok(Ok(())));
        if !is_written {
            tracing::debug!(peer = %self.peer, "the last packets were not written");
        }
        is_written
    }

    /// Another connection has the session now, and sends its messages. So this one writes only a DISCONNECT. Before the
    /// CONNACK or within a packet the client could not read that either: then nothing is written.
    async fn write_disconnect_only(&mut self, reason: EndReason) -> bool {
        self.unwritten.clear();
        let is_between_packets = self.write_position == WritePosition::BetweenPackets;
        if !is_between_packets || self.stream.has_buffered_output() {
            return false;
        }
        self.add_disconnect(&End::Server(reason));
        let written = async {
            self.stream.write_all_buf(&mut self.unwritten).await?;
            self.stream.flush().await
        };
        let written = tokio::time::timeout(LAST_WRITE_MAX, written).await;
        matches!(written, Ok(Ok(())))
    }

    fn add_disconnect(&mut self, end: &End) {
        match end {
            End::Error(refusal) => self.inbound.close(refusal, &mut self.unwritten),
            End::Server(reason) => {
                let refusal = Refusal::new(reason.code(), reason.text());
                self.inbound.close(&refusal, &mut self.unwritten);
            }
            End::Refused | End::Client(_) | End::Lost | End::WriteTimeout => {}
        }
    }

    /// Whether the client has sent more than was handled.
    fn has_more_to_read(&self) -> bool {
        let ready = self.stream.ready(Interest::READABLE).now_or_never();
        !self.unread.is_empty() || matches!(ready, Some(Ok(ready)) if ready.is_readable())
    }

    /// Closes this side of the stream. If the client is still sending, its bytes are read for a moment: otherwise the
    /// system would reset the connection, and many clients could not read the last packets.
    async fn close_stream(&mut self) {
        let closed = tokio::time::timeout(LAST_WRITE_MAX, self.stream.shutdown()).await;
        if !matches!(closed, Ok(Ok(()))) || !self.has_more_to_read() {
            return;
        }
        let read_rest = async {
            let mut ignored = buffers::take_large();
            while matches!(self.stream.read_buf(&mut ignored).await, Ok(1..)) {
                ignored.clear();
                tokio::time::sleep(READ_AFTER_CLOSE_PAUSE).await;
            }
            buffers::give_back(ignored);
        };
        tokio::time::timeout(READ_AFTER_CLOSE_MAX, read_rest)
            .await
            .unwrap_or_default();
    }
}

impl Session {
    /// Tells the inbox that the client is offline once the connection is flushed, and removes what ends with the connection.
    async fn detach(mut self: Box<Self>, state: &Arc<FrontendState>, end: &End, loans: Vec<Loan>) {
        let expiry = match end {
            End::Client(disconnect) => disconnect.session_expiry_seconds,
            End::Lost | End::Error(_) | End::Server(_) | End::Refused | End::WriteTimeout => None,
        };
        if let Some(Skipping { marks, .. }) = self.skipping.take().as_deref_mut() {
            while marks.join_next().await.is_some() {}
        }
        let session = self.inbox.session.clone();
        // At the same time: the will must not wait until the routes are removed.
        let (tenant, outbox) = (Arc::clone(&self.tenant), Arc::clone(&self.outbox));
        let (needs_flush, will) = (self.needs_flush, will_end(end));
        let detaching = async {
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
            state.inbox.detach(&session, expiry, will).await
        };
        let removing = async {
            self.remove_node_subscriptions(state).await;
            self.return_loans(state, loans);
        };
        let (detached, ()) = tokio::join!(detaching, removing);
        match detached {
            Ok(ended) => self.report_session_ended(state, ended),
            Err(error) => {
                tracing::debug!(tenant = %self.tenant.id, %error, "session not detached");
            }
        }
        drop(self);
        state.tenants.release(tenant);
    }

    /// Messages of shared subscriptions that this client did not acknowledge go to other members. By now it is no
    /// member itself.
    fn return_loans(&self, state: &Arc<FrontendState>, loans: Vec<Loan>) {
        if loans.is_empty() {
            return;
        }
        let (task_state, tenant) = (Arc::clone(state), Arc::clone(&self.tenant));
        let client = self.outbox.client().clone();
        state.detach(async move {
            for loan in loans {
                return_loan(&task_state, &tenant, client.clone(), loan).await;
                // There may be thousands, and each needs a match.
                tokio::task::yield_now().await;
            }
            task_state.tenants.release(tenant);
        });
    }

    /// The subscriptions of a transient session end with its connection.
    async fn remove_node_subscriptions(&mut self, state: &Arc<FrontendState>) {
        if self.inbox.is_persistent() {
            return;
        }
        let filters = self.subscriptions.of_node().collect();
        if let Err(error) = self.remove_transient(state, filters).await {
            tracing::debug!(tenant = %self.tenant.id, %error, "routes of a closed session are removed later");
        }
    }

    /// The client must not get messages again that it has acknowledged.
    async fn store_last_acknowledgement(&mut self, state: &Arc<FrontendState>, below: u64) {
        if !self.inbox.has_queue() {
            return;
        }
        let acknowledged = state.inbox.acknowledge(&self.inbox.session, below);
        if let Err(error) = acknowledged.await {
            tracing::debug!(tenant = %self.tenant.id, %error, "last acknowledgement not stored");
        }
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
        End::Client(_)
        | End::Lost
        | End::Error(_)
        | End::Server(_)
        | End::Refused
        | End::WriteTimeout => WillEnd::Published,
    }
}
