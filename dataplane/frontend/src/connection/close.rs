//! The end of a connection: the last packets to the client, the will, and what becomes of the session.

mod detach;
mod hand_over;
mod report;
mod waiting;

use std::pin::pin;
use std::time::Duration;

use tessera_session::Loan;
use tokio::io::{AsyncWriteExt as _, Interest};
use tokio::time::{sleep, timeout};

use self::detach::Detaching;
use self::report::{discard_queue, record_end, trace_closed};
use super::deliver::writer::WritePosition;
use super::link::LAST_WRITE_MAX;
use super::session::completions::Completions;
use super::{End, Serving, Session};
use crate::outbox::EndReason;

/// How long the connection waits for the client's last publishes to be stored.
const STORE_WAIT_MAX: Duration = Duration::from_secs(3);
/// How long the close may wait until the session is detached, if the client did not ask for the close.
const DETACH_WAIT_MAX: Duration = Duration::from_millis(500);
/// How long the stream of an MQTT 3 client stays open after a PUBLISH has ended its connection. The client is not told why, so it
/// connects again at once and repeats the message.
const REPEAT_PAUSE: Duration = Duration::from_secs(2);

/// A connection that handles no more packets.
#[derive(Debug)]
pub(super) struct Closing {
    serving: Serving,
    end: End,
}

impl Closing {
    pub(super) fn new(mut serving: Serving, end: End) -> Self {
        // Closing can take seconds.
        serving.turn_permit = None;
        Self { serving, end }
    }

    /// Tells the client why, closes the stream, and cleans up.
    pub(super) async fn run(mut self) {
        tracing::debug!(peer = %self.serving.link.address, end = ?self.end, "connection ended");
        // The flush and the will must come after the last messages.
        self.finish_publishes().await;
        self.note_if_broken();
        let pending_disconnect = self.report_ended();
        let (acknowledged_below, loans) = self.close_outbox();
        let is_told = self.write_last_packets().await;
        self.unregister();
        let has_disconnected = matches!(self.end, End::Client(_));
        let will_repeat = !self.serving.link.is_v5() && self.refused_publish().is_some();
        let pause = will_repeat.then(|| self.serving.state.shutdown.clone());
        let mut link = self.serving.link;
        let detaching = Detaching {
            state: self.serving.state,
            session: self.serving.session,
            end: self.end,
            acknowledged_below,
            loans,
            pending_disconnect,
        };
        let mut detaching = pin!(detaching.run());
        // A client that sent DISCONNECT and connects again at once must find its session as it left it. Other clients
        // should not wait long for the close: they may want to connect to another node.
        let is_detached = if has_disconnected || will_repeat {
            detaching.as_mut().await;
            true
        } else {
            timeout(DETACH_WAIT_MAX, detaching.as_mut()).await.is_ok()
        };
        if let Some(shutdown) = pause {
            Box::pin(shutdown.run_until_cancelled(sleep(REPEAT_PAUSE))).await;
        }
        // A shutdown is a system call, and a client that has sent DISCONNECT sends no more.
        if is_told && !(has_disconnected && link.is_closed_by_drop()) {
            link.close_stream().await;
        }
        link.release_unread();
        drop(link);
        if !is_detached {
            detaching.await;
        }
    }

    /// Stores the accepted publishes, and hands over or gives up those that wait for a rate. A DISCONNECT behind these may change the end.
    ///
    /// It waits until they are stored, so that they can be acknowledged. Otherwise the client would send all of them again when
    /// it is back, perhaps each time.
    async fn finish_publishes(&mut self) {
        self.serving.submit_batches();
        if self.serving.session.is_behind() {
            Box::pin(self.hand_over_waiting()).await;
            Box::pin(self.discard_waiting()).await;
        }
        if !matches!(self.end, End::Client(_)) {
            self.serving.session.outbox.note_settled();
        }
        match self.end {
            End::Client(_) | End::Lost | End::WriteTimeout => return,
            End::Error(_) | End::Server(_) => {}
        }
        let stored = timeout(STORE_WAIT_MAX, self.complete_publishes()).await;
        if stored.is_err() {
            tracing::debug!(peer = %self.serving.link.address, "some publishes were not stored before the close");
        }
    }

    async fn complete_publishes(&mut self) {
        loop {
            let Serving { link, session, .. } = &mut self.serving;
            link.write_acknowledgements();
            let may_complete = session.outbox.fenced().is_none() && !session.completions.is_empty();
            if !may_complete || !link.inbound.owes_acknowledgements() {
                return;
            }
            self.write_meanwhile();
            let completion = tokio::select! {
                biased;
                () = self.serving.session.outbox.woken() => continue,
                completion = self.serving.session.completions.next() => completion,
            };
            if let Err(end) = self.serving.complete_one(completion) {
                tracing::debug!(peer = %self.serving.link.address, ?end, "a publish was not stored before the close");
            }
        }
    }

    /// Writes the messages that are encoded, because they could expire while the close waits. A large packet is not
    /// begun: no acknowledgement could follow an unfinished one.
    fn write_meanwhile(&mut self) {
        let Serving { link, session, .. } = &mut self.serving;
        if !link.is_full() {
            session.outbox.take_written(&mut link.unwritten);
        }
        if !session.outbox.is_large_packet_due()
            && let Err(end) = self.serving.write()
        {
            tracing::debug!(peer = %self.serving.link.address, ?end, "messages not written before the close");
        }
    }

    /// Lets the client's next connection go on. Returns how far the client has acknowledged its queue, and the messages that go
    /// to other members of their shared subscriptions.
    fn close_outbox(&mut self) -> (u64, Vec<Loan>) {
        let (state, link) = (&self.serving.state, &mut self.serving.link);
        let session = &mut *self.serving.session;
        // Messages that are in the outbox now are still written. No more are accepted.
        session.take(state, &mut link.unwritten);
        let acknowledged_below = session.acknowledged_below();
        let loans = discard_queue(session);
        record_end(session, &self.end);
        session.outbox.close();
        session.needs_flush |= matches!(self.end, End::Error(_))
            || link.inbound.has_unanswered_publishes()
            || session.pending_qos0 > 0;
        let stored = &session.inbox.session;
        if acknowledged_below > session.inbox.acknowledged_below {
            // The read that has ended the connection had these acknowledgements too.
            state.inbox.note_unstored_ack(stored, acknowledged_below);
        }
        // Another node attaches the session once this connection is flushed. Then its acknowledgements would be refused.
        if !session.needs_flush && !state.inbox.has_unstored_acks(stored) {
            session.outbox.note_flushed();
        }
        // Nothing polls them any more. An acknowledgement among them would block the last one, which follows.
        session.completions = Completions::default();
        (acknowledged_below, loans)
    }

    /// Writes what is left, and DISCONNECT if there is a reason to tell. `true`: the network took all of it.
    async fn write_last_packets(&mut self) -> bool {
        // The rest of a large packet is given up, so the client could not read another one.
        let is_within_large_packet =
            self.serving.write_position == WritePosition::WithinLargePacket;
        if is_within_large_packet || matches!(self.end, End::Lost | End::WriteTimeout) {
            return false;
        }
        if let Some(reason) = self.serving.session.outbox.fenced() {
            return self.write_disconnect_only(reason).await;
        }
        self.serving.link.add_last_packet(&self.end);
        if !self.serving.is_blocked() {
            return true;
        }
        let written = timeout(LAST_WRITE_MAX, self.write_all()).await;
        let is_written = matches!(written, Ok(Ok(())));
        if !is_written {
            tracing::debug!(peer = %self.serving.link.address, "the last packets were not written");
        }
        is_written
    }

    /// Waits until everything is written and flushed. Fails if this connection may not write any more.
    async fn write_all(&mut self) -> Result<(), End> {
        loop {
            self.serving.write()?;
            if !self.serving.is_blocked() {
                return Ok(());
            }
            if !self.serving.holds_lease() {
                return Err(End::Server(EndReason::LeaseLost));
            }
            self.serving.link.stream.ready(Interest::WRITABLE).await?;
        }
    }

    /// Another connection has the session now, and sends its messages. So this one writes only a DISCONNECT. Before the
    /// CONNACK or within a packet the client could not read that either: then nothing is written.
    async fn write_disconnect_only(&mut self, reason: EndReason) -> bool {
        let link = &mut self.serving.link;
        link.unwritten.clear();
        let is_between_packets = self.serving.write_position == WritePosition::BetweenPackets;
        if !is_between_packets || link.stream.has_buffered_output() {
            return false;
        }
        link.add_last_packet(&End::Server(reason));
        let written = async {
            link.stream.write_all_buf(&mut link.unwritten).await?;
            link.stream.flush().await
        };
        matches!(timeout(LAST_WRITE_MAX, written).await, Ok(Ok(())))
    }

    /// The connection writes nothing more. Takes it out of the figures and indexes of this node.
    fn unregister(&self) {
        let Serving { state, session, .. } = &self.serving;
        let Session { tenant, outbox, .. } = &**session;
        state.metrics.connections.add(-1);
        outbox.count_unwritten_qos0();
        trace_closed(outbox, &self.end);
        if session.is_inner() {
            tenant.response_locks.unlock_all(outbox.id());
        }
        session.count_disconnected();
        state.connections.remove(tenant.id, outbox);
        state.expiring.remove(&session.device.identity, outbox.id());
    }
}
