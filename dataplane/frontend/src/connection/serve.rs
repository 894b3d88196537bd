//! The loop of a connection that has a session, and how it waits.

mod completed;
mod fairness;
mod mailbox;
mod packets;
mod read_ahead;
mod steps;

use std::convert::Infallible;
use std::future::poll_fn;
use std::task::{Context, Poll};

use tokio::io::Interest;

use super::Serving;
use super::end::{End, WRITE_TIMEOUT};
use super::session::completions::Completion;
use crate::outbox::Woken;

/// QoS 0 messages of the client that may wait to be stored. Above this, nothing more is read from it.
const PENDING_QOS0_MAX: u32 = 4_096;

/// Why a waiting connection goes on.
#[derive(Debug)]
pub(super) enum WakeCause {
    /// There is something to take from the outbox, or the network takes bytes again.
    Signal,
    /// Work that the connection waited for is done.
    Completed(Completion),
    /// There are bytes to read, or the client closed the connection.
    Readable,
}

impl Serving {
    /// Serves the client until the connection has to end.
    pub(super) async fn run(&mut self) -> Result<Infallible, End> {
        Box::pin(self.load_subscriptions()).await?;
        if self.session.inbox.may_have_earlier_wills {
            Box::pin(self.publish_earlier_wills()).await?;
        }
        // Another connection may have taken the session over meanwhile.
        self.take_messages()?;
        if self.session.is_behind() {
            Box::pin(self.publish_inherited()).await?;
        }
        // A client may send packets before it has the CONNACK (MQTT 5, 3.1.4).
        let mut may_have_packets = true;
        loop {
            if may_have_packets && let Some(step) = self.handle_and_submit()? {
                Box::pin(self.run_steps(step)).await?;
            }
            self.exchange()?;
            self.turn_permit = None;
            // A connection that has only written does not rest: its publishers do. But one large packet for several
            // receivers is more work than the longest rest of its publisher makes up for.
            let has_read = std::mem::take(&mut may_have_packets);
            if self.count_cost() && (has_read || self.session.outbox.is_large_packet_due()) {
                Box::pin(self.rest()).await;
                self.exchange()?;
            }
            if self.session.must_take_in_turns() {
                Box::pin(self.exchange_in_turns()).await?;
                continue;
            }
            // Not while the client's next connection waits: that would end this one before it has handled what has arrived.
            if self.session.shared_memberships.must_store() && !self.session.outbox.has_successor()
            {
                // Messages may wait in the inbox already.
                Box::pin(self.store_shared_subscriptions()).await?;
                continue;
            }
            if self.session.outbox.has_mail() {
                Box::pin(self.handle_mailbox_requests()).await?;
                // A request may have handled the completions for which packets were left unread.
                may_have_packets = true;
                continue;
            }
            let wake = match self.turn.end() || self.session.completions.is_between_turns() {
                true => Box::pin(self.wait_for_turn()).await?,
                false => self.wait().await?,
            };
            may_have_packets = self.take_up(wake)?;
        }
    }

    /// Does what the connection was woken for. `true`: packets may have to be handled.
    pub(super) fn take_up(&mut self, wake: WakeCause) -> Result<bool, End> {
        match wake {
            WakeCause::Signal => return Ok(false),
            // Packets may have been left unread because too many were not acknowledged.
            WakeCause::Completed(completion) => self.complete(completion)?,
            WakeCause::Readable => {
                if let Some(bytes) = self.link.read()? {
                    self.turn.note_read(bytes);
                    self.session.note_read(&self.state, bytes);
                }
            }
        }
        Ok(true)
    }

    /// Waits for something to do.
    async fn wait(&mut self) -> Result<WakeCause, End> {
        if self.session.outbox.has_successor() && !self.has_packets_to_handle() {
            self.session.outbox.note_arrived_handled();
        }
        let is_blocked = self.is_blocked();
        if !is_blocked && self.session.can_send_retained() {
            self.pause_keep_alive();
            tokio::task::yield_now().await;
            return Ok(WakeCause::Signal);
        }
        let may_read = self.may_handle_more();
        let needs_lease = is_blocked && !self.holds_lease();
        self.session
            .run_keep_alive(&self.state, may_read && !needs_lease);
        if needs_lease {
            return Ok(Box::pin(self.wait_for_lease()).await);
        }
        if is_blocked {
            return Box::pin(self.wait_until_unblocked(may_read)).await;
        }
        // `select!` would need more memory, which each idle connection has to keep.
        poll_fn(move |cx| self.poll_wake(cx, may_read)).await
    }

    /// Waits until this node holds its lease again, or its connections are ended.
    async fn wait_for_lease(&mut self) -> WakeCause {
        tokio::select! {
            biased;
            () = self.session.outbox.woken() => WakeCause::Signal,
            completion = self.session.completions.next() => WakeCause::Completed(completion),
            () = self.state.dist.renewed() => WakeCause::Signal,
        }
    }

    /// Waits while the network takes no more bytes. To be boxed: it has a timer.
    async fn wait_until_unblocked(&mut self, may_read: bool) -> Result<WakeCause, End> {
        let interest = if may_read {
            Interest::READABLE | Interest::WRITABLE
        } else {
            Interest::WRITABLE
        };
        let wake = tokio::select! {
            biased;
            () = self.session.outbox.woken() => WakeCause::Signal,
            completion = self.session.completions.next() => WakeCause::Completed(completion),
            ready = self.link.stream.ready(interest) => {
                if ready?.is_readable() { WakeCause::Readable } else { WakeCause::Signal }
            }
            () = tokio::time::sleep(WRITE_TIMEOUT) => return Err(End::WriteTimeout),
        };
        if matches!(wake, WakeCause::Signal) && self.session.outbox.is_large_packet_due() {
            self.acquire_turn_permit().await;
        }
        Ok(wake)
    }

    /// Ready when there is something to do. `may_read`: more of the client's packets may be handled.
    fn poll_wake(&mut self, cx: &mut Context<'_>, may_read: bool) -> Poll<Result<WakeCause, End>> {
        match self.session.outbox.poll_woken(cx) {
            Woken::No => {}
            // Packets must wait too: the signal may say that the client's policy has changed.
            Woken::Soon => return Poll::Pending,
            Woken::Now => return Poll::Ready(Ok(WakeCause::Signal)),
        }
        if let Poll::Ready(completion) = self.session.completions.poll_next(cx) {
            return Poll::Ready(Ok(WakeCause::Completed(completion)));
        }
        if !may_read {
            return Poll::Pending;
        }
        let ready = self.link.stream.poll_ready(cx, Interest::READABLE);
        ready.map(|ready| ready.map(|_| WakeCause::Readable).map_err(End::from))
    }

    /// Whether more of the client's bytes may be taken, from the stream or from what was read ahead.
    #[inline]
    fn may_handle_more(&self) -> bool {
        self.link.inbound.wants_packets()
            && !self.session.has_too_much_waiting()
            && !self.link.is_full()
            && self.session.pending_qos0 < PENDING_QOS0_MAX
    }

    /// Whether packets may have arrived that will be handled soon. Those of a client that takes no bytes will not.
    #[cold]
    fn has_packets_to_handle(&self) -> bool {
        let are_left_unread = !self.may_handle_more() && !self.link.unread.is_empty();
        !self.link.is_full() && (are_left_unread || self.link.is_readable())
    }

    /// Nothing is read for now, so the client's keep alive time must not run.
    pub(super) fn pause_keep_alive(&self) {
        self.session.run_keep_alive(&self.state, false);
    }
}
