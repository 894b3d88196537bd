//! Reads on behind a packet that waits for a rate, so that the client's pings are answered and its acknowledgements are taken
//! (protocols/load.md, Waiting for a rate).
//!
//! ```text
//! keeping up ──a packet waits──> behind ──for a second──> reading ahead
//!      ^                           │  ^                        │
//!      └──nothing more to read─────┘  └──all of it is handled──┘
//! ```
//! A connection stays within its [steps](super::steps) while it is behind, so one that keeps up pays nothing for this.

use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures_util::FutureExt as _;
use tessera_inbox::WillEnd;
use tessera_mqtt::{Packet, ReasonCode};
use tessera_session::Event;
use tessera_tenancy::LimitCode;
use tokio::io::{AsyncReadExt as _, Interest};
use tokio::time::{Instant, sleep, sleep_until};

use super::qos2::Qos2Steps;
use super::waiting_packets::{Behind, CONNECTION_BYTES_MAX, WaitingPackets, count_qos0_messages};
use super::{Connection, End, PENDING_QOS0_MAX, UNWRITTEN_BYTES_MAX, WakeCause, wait_for_lease};
use crate::diagnostics::Affected;
use crate::outbox::buffers;

/// A connection reads ahead once it has been behind for this long. A shorter wait costs no memory, and keeps all answers in order.
const READ_AHEAD_AFTER: Duration = Duration::from_secs(1);
/// What the connections of one tenant may read ahead on one node, unless its limit `memory_bytes` is lower.
const TENANT_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The most that one read takes. Each packet in it is looked at before other tasks run.
const READ_BYTES: usize = 16 * 1024;

impl Connection {
    /// Serves the client until `work` is done. It must be called between two of the client's packets.
    pub(super) async fn serve_until<T>(&mut self, work: impl Future<Output = T>) -> Result<T, End> {
        let mut work = pin!(work);
        loop {
            let begins_at = self.note_waiting();
            if begins_at.is_some_and(|at| at <= Instant::now()) {
                self.begin_reading_ahead().await?;
                continue;
            }
            let wake = tokio::select! {
                biased;
                done = &mut work => {
                    self.note_waiting();
                    return Ok(done);
                }
                () = sleep_until_some(begins_at) => continue,
                wake = self.wait_behind() => wake?,
            };
            self.take_up_behind(wake).await?;
            self.exchange_in_turns().await?;
            self.turn_permit = None;
        }
    }

    #[inline]
    pub(super) fn is_behind(&self) -> bool {
        let session = self.session.as_deref();
        session.is_some_and(|session| session.rate_limit.behind().is_some())
    }

    /// All unread packets that may be handled now are handled. Gets more, or finds that the connection has caught up.
    pub(super) async fn catch_up(&mut self) -> Result<(), End> {
        if self.must_store_shared_subscriptions() {
            return Box::pin(self.store_shared_subscriptions()).await;
        }
        if self.has_mailbox_requests() {
            return Box::pin(self.handle_mailbox_requests()).await;
        }
        if self.may_handle_more() {
            if self.take_read_ahead() || self.read_while_behind()? {
                return Ok(());
            }
        } else if self.waiting_packets().is_some() {
            let wake = self.wait_behind().await?;
            return self.take_up_behind(wake).await;
        }
        if let Some(session) = &mut self.session {
            session.rate_limit.take_behind();
        }
        Ok(())
    }

    /// Adds some of what was read ahead to the unread bytes. `false`: the next ones have to come from the stream.
    pub(super) fn take_read_ahead(&mut self) -> bool {
        let session = self.session.as_deref_mut();
        let Some(behind) = session.and_then(|session| session.rate_limit.behind_mut()) else {
            return false;
        };
        if let Some(bytes) = behind.packets.as_mut().and_then(WaitingPackets::pop) {
            self.unread.extend_from_slice(&bytes);
            self.turn.note_work(1);
            return true;
        }
        if let Some(packets) = behind.packets.take() {
            self.unread.extend_from_slice(packets.unsorted());
        }
        false
    }

    /// Whether the client has closed the connection. Its last packets may still wait.
    pub(super) fn is_client_gone(&self) -> bool {
        self.behind().is_some_and(|behind| behind.has_stream_ended) || self.is_closed_by_client()
    }

    /// The connection ends while packets wait. Counts the messages of QoS 0 among them, since the client takes those as sent.
    /// Returns the client's own DISCONNECT instead of a lost connection, if it has sent one.
    pub(super) async fn discard_waiting(&mut self, end: End) -> End {
        if matches!(end, End::Client(_)) {
            return end;
        }
        let (count, disconnect) = self.count_waiting().await;
        if let Some(session) = &self.session {
            let affected = Affected::client(session.outbox.client());
            session.tenant.counts.add_left_waiting(count, affected);
        }
        let disconnect = disconnect.filter(|_| matches!(end, End::Lost));
        match disconnect.map(|packet| self.handle_packet(packet, &self.traces())) {
            Some(Ok(Event::Disconnect(disconnect))) => End::Client(disconnect),
            Some(_) | None => end,
        }
    }

    /// Returns the waiting messages of QoS 0, with those that the network has ready, and the DISCONNECT behind them.
    async fn count_waiting(&mut self) -> (u64, Option<Packet>) {
        let session = self.session.as_deref_mut();
        let Some(mut behind) = session.and_then(|session| session.rate_limit.take_behind()) else {
            return (0, None);
        };
        let (mut count, mut packets) = match behind.packets.take() {
            Some(packets) => (count_qos0_messages(&self.unread), packets),
            None => {
                let mut packets = WaitingPackets::new(self.decoder.clone(), true, Arc::default());
                packets.push(self.unread.clone());
                (0, packets)
            }
        };
        for _ in 0..CONNECTION_BYTES_MAX / READ_BYTES {
            while let Some(packet) = packets.sort() {
                if matches!(packet, Packet::Disconnect(_)) {
                    behind.disconnect = Some(packet);
                }
            }
            count += packets.discard();
            tokio::task::yield_now().await;
            match self.read_ready() {
                Some(bytes) if !bytes.is_empty() => packets.push(bytes),
                Some(_) | None => break,
            }
        }
        (count, behind.disconnect)
    }

    /// A packet waits. Returns when reading ahead is to begin, unless it has.
    fn note_waiting(&mut self) -> Option<Instant> {
        let (session, now) = (self.session.as_deref_mut()?, Instant::now());
        // HTTP requests have no keep alive, and their own time is bounded.
        if session.is_inner() {
            return None;
        }
        let behind = session.rate_limit.ensure_behind(|| Behind {
            since: now,
            waited_at: now,
            answered_at: now,
            packets: None,
            has_stream_ended: false,
            disconnect: None,
        });
        behind.waited_at = now;
        let begins_at = behind.since + READ_AHEAD_AFTER;
        behind.packets.is_none().then_some(begins_at)
    }

    async fn begin_reading_ahead(&mut self) -> Result<(), End> {
        let session = self.session.as_deref_mut().ok_or(End::Lost)?;
        // Without a keep alive, a client pings to learn that its earlier packets were handled.
        let may_pings_overtake = self.inbound.keep_alive().is_some();
        let tenant_bytes = Arc::clone(&session.tenant.read_ahead_bytes);
        let mut packets =
            WaitingPackets::new(self.decoder.clone(), may_pings_overtake, tenant_bytes);
        packets.push(std::mem::take(&mut self.unread));
        session.rate_limit.behind_mut().ok_or(End::Lost)?.packets = Some(packets);
        self.sort_in_turns().await
    }

    /// Waits for something to do. `None`: it is time for a PINGRESP, in case a PINGREQ is among what cannot be read.
    async fn wait_behind(&mut self) -> Result<Option<WakeCause>, End> {
        let may_read = self.may_read_ahead();
        let wake = if !self.is_blocked() {
            let answer_at = self.blind_answer_at().filter(|_| !may_read);
            tokio::select! {
                biased;
                () = sleep_until_some(answer_at) => return Ok(None),
                wake = poll_fn(|cx| self.poll_wake(cx, may_read)) => wake,
            }
        } else if self.holds_lease() {
            self.wait_until_unblocked(may_read).await
        } else {
            wait_for_lease(&self.state, self.session.as_mut().ok_or(End::Lost)?).await
        };
        wake.map(Some)
    }

    async fn take_up_behind(&mut self, wake: Option<WakeCause>) -> Result<(), End> {
        match wake {
            None => self.answer_blindly(),
            Some(WakeCause::Signal) => Ok(()),
            Some(WakeCause::Completed(completion)) => self.complete(completion),
            Some(WakeCause::Readable) => self.read_ahead().await,
        }
    }

    fn may_read_ahead(&self) -> bool {
        let Some((packets, session)) = self.open_packets().zip(self.session.as_deref()) else {
            return false;
        };
        let limit = session.tenant.limits.limit(LimitCode::MemoryBytes);
        let limit = limit.and_then(|bytes| usize::try_from(bytes).ok());
        self.unwritten.len() < UNWRITTEN_BYTES_MAX
            && packets.has_room(limit.unwrap_or(usize::MAX).min(TENANT_BYTES_MAX))
    }

    /// Half of the keep alive after the last answer. Common clients wait at least that long for a PINGRESP, or do not ping
    /// while they get packets.
    fn blind_answer_at(&self) -> Option<Instant> {
        self.open_packets()?;
        // The timeout is one and a half times the keep alive.
        Some(self.behind()?.answered_at + self.inbound.keep_alive()? / 3)
    }

    fn answer_blindly(&mut self) -> Result<(), End> {
        let has_unread = self.stream.ready(Interest::READABLE).now_or_never();
        if has_unread.is_some() && !self.is_client_gone() {
            self.handle_packet(Packet::PingReq, &[])?;
        }
        self.behind_mut()?.answered_at = Instant::now();
        Ok(())
    }

    async fn read_ahead(&mut self) -> Result<(), End> {
        // The tenant's other connections may have taken the room during the wait.
        if !self.may_read_ahead() {
            return Ok(());
        }
        let Some(bytes) = self.read_ready() else {
            return Ok(());
        };
        let behind = self.behind_mut()?;
        behind.has_stream_ended = bytes.is_empty();
        behind.packets.as_mut().ok_or(End::Lost)?.push(bytes);
        self.sort_in_turns().await
    }

    /// What the stream has now. No bytes: it has ended or failed, which the waiting packets outlast.
    fn read_ready(&mut self) -> Option<BytesMut> {
        let mut bytes = buffers::take_large();
        let mut room = (&mut bytes).limit(READ_BYTES);
        if self.stream.read_buf(&mut room).now_or_never().is_none() {
            buffers::give_back(bytes);
            return None;
        }
        self.turn.note_read(bytes.len());
        if let Some(session) = &self.session {
            // A read within a pause would give the client the time of that pause twice.
            session.run_keep_alive(&self.state, true);
            session.note_read(&self.state, bytes.len());
            session.run_keep_alive(&self.state, false);
        }
        Some(bytes)
    }

    /// Reads as usual, if packets still have to wait. The connection stays behind then, however little one read brings.
    fn read_while_behind(&mut self) -> Result<bool, End> {
        if self.behind_mut()?.waited_at.elapsed() >= READ_AHEAD_AFTER {
            return Ok(false);
        }
        let Some(bytes) = self.read_ready() else {
            return Ok(false);
        };
        let has_read = !bytes.is_empty();
        self.unread.extend_from_slice(&bytes);
        buffers::give_back(bytes);
        if !has_read {
            return Err(End::Lost);
        }
        Ok(true)
    }

    /// Handles the overtaking packets among the new bytes, with the same turns and rests as other packets.
    async fn sort_in_turns(&mut self) -> Result<(), End> {
        let had_disconnect = self.behind_mut()?.disconnect.is_some();
        let mut is_sorted = false;
        while !is_sorted {
            self.next_turn().await;
            let mut qos2 = Qos2Steps::default();
            let sorted = self.handle_overtaking(&mut qos2);
            self.store_qos2_steps(&qos2);
            is_sorted = sorted?;
            self.pass_on_acknowledgements();
            self.exchange_in_turns().await?;
            self.turn_permit = None;
            if let Some(rest) = self.turn.take_rest() {
                self.write_during(sleep(rest)).await;
            }
        }
        if !had_disconnect {
            self.drop_will_if_disconnected().await;
        }
        Ok(())
    }

    /// `false`: the turn was too short for all of them.
    fn handle_overtaking(&mut self, qos2: &mut Qos2Steps) -> Result<bool, End> {
        self.now = self.state.clock.now();
        let (traces, is_gone) = (self.traces(), self.is_client_gone());
        while !self.turn.is_over() {
            let behind = self.behind_mut()?;
            let Some(packet) = behind.packets.as_mut().and_then(WaitingPackets::sort) else {
                return Ok(true);
            };
            if matches!(packet, Packet::Disconnect(_)) {
                behind.disconnect = Some(packet);
                continue;
            }
            let is_ping = matches!(packet, Packet::PingReq);
            if is_ping {
                behind.answered_at = Instant::now();
                self.turn.note_ping();
            }
            self.turn.note_work(1);
            // A write to a client that has gone would fail, and end the connection before its messages have passed.
            if !(is_ping && is_gone) {
                let event = self.handle_packet(packet, &traces)?;
                self.handle_event(event, qos2)?;
            }
        }
        Ok(false)
    }

    /// The client has left in good order. If it returns before its DISCONNECT has its turn, that must not publish its will.
    async fn drop_will_if_disconnected(&mut self) {
        let disconnect = self.behind().and_then(|behind| behind.disconnect.as_ref());
        if let (Some(Packet::Disconnect(disconnect)), Some(session)) = (disconnect, &self.session)
            && disconnect.reason == ReasonCode::Success
        {
            let (inbox, stored) = (self.state.inbox.clone(), session.inbox.session.clone());
            let dropping = inbox.end_will(&stored, WillEnd::Dropped);
            if let Err(error) = self.write_during(dropping).await {
                tracing::debug!(tenant = %stored.tenant, %error, "a will is dropped only with its connection");
            }
        }
    }

    /// The bounds of [`Connection::wait`] on reading hold for what was read ahead too.
    fn may_handle_more(&self) -> bool {
        self.session.as_deref().is_some_and(|session| {
            self.inbound.wants_packets()
                && !session.has_too_much_waiting()
                && self.unwritten.len() < UNWRITTEN_BYTES_MAX
                && session.pending_qos0 < PENDING_QOS0_MAX
        })
    }

    /// The waiting packets, if more of them can come.
    fn open_packets(&self) -> Option<&WaitingPackets> {
        let behind = self.behind().filter(|behind| !behind.has_stream_ended)?;
        let packets = behind.packets.as_ref();
        packets.filter(|packets| !packets.is_complete())
    }

    fn waiting_packets(&self) -> Option<&WaitingPackets> {
        self.behind()?.packets.as_ref()
    }

    fn behind(&self) -> Option<&Behind> {
        self.session.as_deref()?.rate_limit.behind()
    }

    fn behind_mut(&mut self) -> Result<&mut Behind, End> {
        let session = self.session.as_deref_mut().ok_or(End::Lost)?;
        session.rate_limit.behind_mut().ok_or(End::Lost)
    }
}

async fn sleep_until_some(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => pending().await,
    }
}
