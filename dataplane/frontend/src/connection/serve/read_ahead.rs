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
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures_util::FutureExt as _;
use tessera_inbox::WillEnd;
use tessera_mqtt::{Packet, ReasonCode};
use tokio::io::{AsyncReadExt as _, Interest};
use tokio::time::{Instant, sleep, sleep_until};

use super::WakeCause;
use crate::connection::publish::qos2::Qos2Steps;
use crate::connection::session::waiting_packets::{Behind, READ_BYTES, WaitingPackets};
use crate::connection::{End, Serving, Session, Step};
use crate::outbox::buffers;

/// A connection reads ahead once it has been behind for this long. A shorter wait costs no memory, and keeps all answers in order.
const READ_AHEAD_AFTER: Duration = Duration::from_secs(1);

impl Serving {
    /// Serves the client until `work` is done. It must be called between two of the client's packets.
    pub(crate) async fn serve_until<T>(&mut self, work: impl Future<Output = T>) -> Result<T, End> {
        let mut work = pin!(work);
        loop {
            let begins_at = self.session.note_waiting();
            // A DISCONNECT behind the waiting packet has to be found before a takeover.
            if begins_at
                .is_some_and(|at| at <= Instant::now() || self.session.outbox.has_successor())
            {
                self.begin_reading_ahead().await?;
                continue;
            }
            let wake = tokio::select! {
                biased;
                done = &mut work => {
                    self.session.note_waiting();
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

    /// Handles the messages that the client's former connection has left, and what arrives behind them meanwhile.
    pub(super) async fn publish_inherited(&mut self) -> Result<(), End> {
        self.sort_in_turns().await?;
        self.run_steps(Box::new(Step::CatchUp)).await
    }

    /// All unread packets that may be handled now are handled. Gets more, or finds that the connection has caught up.
    pub(super) async fn catch_up(&mut self) -> Result<(), End> {
        if self.session.shared_memberships.must_store() {
            return Box::pin(self.store_shared_subscriptions()).await;
        }
        if self.session.outbox.has_mail() {
            return Box::pin(self.handle_mailbox_requests()).await;
        }
        if self.may_handle_more() {
            if self.take_read_ahead() || self.read_while_behind()? {
                return Ok(());
            }
        } else if self.session.behind().is_some_and(Behind::reads_ahead) {
            let wake = self.wait_behind().await?;
            return self.take_up_behind(wake).await;
        }
        self.session.rate_limit.take_behind();
        Ok(())
    }

    /// Adds some of what was read ahead to the unread bytes. `false`: the next ones have to come from the stream.
    pub(crate) fn take_read_ahead(&mut self) -> bool {
        let Some(behind) = self.session.rate_limit.behind_mut() else {
            return false;
        };
        if let Some(bytes) = behind.packets.as_mut().and_then(WaitingPackets::pop) {
            self.link.unread.extend_from_slice(&bytes);
            self.turn.note_work(1);
            return true;
        }
        if let Some(packets) = behind.packets.take() {
            self.link.unread.extend_from_slice(packets.unsorted());
        }
        false
    }

    /// Whether the client has closed the connection. Its last packets may still wait.
    pub(crate) fn is_client_gone(&self) -> bool {
        let behind = self.session.behind();
        behind.is_some_and(|behind| behind.has_stream_ended) || self.link.is_closed_by_client()
    }

    async fn begin_reading_ahead(&mut self) -> Result<(), End> {
        let mut packets = WaitingPackets::of(&self.link, &self.session.tenant);
        packets.push(std::mem::take(&mut self.link.unread));
        self.link.inbound.forget_waiting_repeats();
        self.session.behind_mut()?.packets = Some(packets);
        self.sort_in_turns().await
    }

    /// Waits for something to do. `None`: it is time for a PINGRESP, in case a PINGREQ is among what cannot be read.
    async fn wait_behind(&mut self) -> Result<Option<WakeCause>, End> {
        let may_read = self.may_read_ahead();
        if self.session.outbox.has_successor() && !(may_read && self.link.is_readable()) {
            self.session.outbox.note_arrived_handled();
        }
        let wake = if !self.is_blocked() {
            let (behind, keep_alive) = (self.session.behind(), self.link.inbound.keep_alive());
            let answer_at = behind.and_then(|behind| behind.blind_answer_at(keep_alive?));
            tokio::select! {
                biased;
                () = sleep_until_some(answer_at), if !may_read => return Ok(None),
                wake = poll_fn(|cx| self.poll_wake(cx, may_read)) => wake,
            }
        } else if self.holds_lease() {
            self.wait_until_unblocked(may_read).await
        } else {
            Ok(self.wait_for_lease().await)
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

    pub(crate) fn may_read_ahead(&self) -> bool {
        let Some(packets) = self.session.behind().and_then(Behind::open_packets) else {
            return false;
        };
        !self.link.is_full() && packets.has_room(self.session.tenant.read_ahead_bytes_max())
    }

    fn answer_blindly(&mut self) -> Result<(), End> {
        let has_unread = self.link.stream.ready(Interest::READABLE).now_or_never();
        if has_unread.is_some() && !self.is_client_gone() {
            self.handle_packet(Packet::PingReq, &[])?;
        }
        self.session.behind_mut()?.answered_at = Instant::now();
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
        let behind = self.session.behind_mut()?;
        behind.has_stream_ended = bytes.is_empty();
        behind.packets.as_mut().ok_or(End::Lost)?.push(bytes);
        self.sort_in_turns().await
    }

    /// What the stream has now. No bytes: it has ended or failed, which the waiting packets outlast.
    pub(crate) fn read_ready(&mut self) -> Option<BytesMut> {
        let mut bytes = buffers::take_large();
        let mut room = (&mut bytes).limit(READ_BYTES);
        let read = self.link.stream.read_buf(&mut room);
        if read.now_or_never().is_none() {
            buffers::give_back(bytes);
            return None;
        }
        self.turn.note_read(bytes.len());
        // A read within a pause would give the client the time of that pause twice.
        self.session.run_keep_alive(&self.state, true);
        self.session.note_read(&self.state, bytes.len());
        self.session.run_keep_alive(&self.state, false);
        Some(bytes)
    }

    /// Reads as usual, if packets still have to wait. The connection stays behind then, however little one read brings.
    fn read_while_behind(&mut self) -> Result<bool, End> {
        if self.session.behind_mut()?.waited_at.elapsed() >= READ_AHEAD_AFTER {
            return Ok(false);
        }
        let Some(bytes) = self.read_ready() else {
            return Ok(false);
        };
        let has_read = !bytes.is_empty();
        self.link.unread.extend_from_slice(&bytes);
        buffers::give_back(bytes);
        if !has_read {
            return Err(End::Lost);
        }
        Ok(true)
    }

    /// Handles the overtaking packets among the new bytes, with the same turns and rests as other packets.
    async fn sort_in_turns(&mut self) -> Result<(), End> {
        let had_disconnect = self.session.behind_mut()?.disconnect.is_some();
        let mut is_sorted = false;
        while !is_sorted {
            self.next_turn().await;
            let mut qos2 = Qos2Steps::default();
            let sorted = self.handle_overtaking(&mut qos2);
            qos2.store(&self.state, &mut self.session);
            is_sorted = sorted?;
            if let Some(packets) = &mut self.session.behind_mut()?.packets {
                self.link
                    .inbound
                    .note_waiting_repeats(packets.take_repeats());
            }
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
        let (traces, is_gone) = (self.session.outbox.traces(), self.is_client_gone());
        while !self.turn.is_over() {
            let behind = self.session.behind_mut()?;
            let Some(packet) = behind.sort() else {
                return Ok(true);
            };
            if matches!(packet, Packet::Disconnect(_)) {
                behind.disconnect = Some(packet);
                continue;
            }
            if let (Packet::Subscribe(_), Some(subscribes)) = (&packet, &mut behind.subscribes) {
                subscribes.push_back(packet);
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
        let behind = self.session.behind();
        let disconnect = behind.and_then(|behind| behind.disconnect.as_ref());
        if let Some(Packet::Disconnect(disconnect)) = disconnect
            && disconnect.reason == ReasonCode::Success
        {
            let (inbox, stored) = (self.state.inbox.clone(), self.session.inbox.session.clone());
            let dropping = inbox.end_will(&stored, WillEnd::Dropped);
            if let Err(error) = self.write_during(dropping).await {
                tracing::debug!(tenant = %stored.tenant, %error, "a will is dropped only with its connection");
            }
        }
    }
}

impl Session {
    /// A packet waits. Returns when reading ahead is to begin, unless it has.
    fn note_waiting(&mut self) -> Option<Instant> {
        // HTTP requests have no keep alive, and their own time is bounded.
        if self.is_inner() {
            return None;
        }
        let now = Instant::now();
        let behind = self.rate_limit.ensure_behind(|| Behind::new(now));
        behind.waited_at = now;
        let begins_at = behind.since + READ_AHEAD_AFTER;
        behind.packets.is_none().then_some(begins_at)
    }

    fn behind(&self) -> Option<&Behind> {
        self.rate_limit.behind()
    }

    fn behind_mut(&mut self) -> Result<&mut Behind, End> {
        self.rate_limit.behind_mut().ok_or(End::Lost)
    }
}

async fn sleep_until_some(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => pending().await,
    }
}
