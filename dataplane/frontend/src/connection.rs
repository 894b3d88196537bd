//! One device's connection: the task that reads and writes its packets.
//!
//! ```text
//! connecting ──CONNECT accepted──> serving ──DISCONNECT, error, ended by the server──> closing
//!      └──refused, timeout, invalid packet─────────────────────────────────────────────^
//! ```
//! While the connection serves, the task repeats these steps: take the messages for the client, write them, wait,
//! read once, handle every packet that was read. Handling a packet never waits. What has to wait, such as a
//! SUBSCRIBE, becomes a [step](steps::Step). A step runs in a boxed future, so that the task of an idle connection stays
//! small. An idle connection has no buffers.

mod admit;
mod attach;
mod broken;
mod close;
mod completions;
mod connect;
mod connect_rate;
mod delivery_recorder;
mod earlier_wills;
mod events;
mod fairness;
mod forward;
mod full_queue;
mod inbox_delivery;
mod inbox_session;
mod integration;
mod interleave;
mod large_packets;
mod look_ahead;
mod mailbox;
mod presence;
mod preview;
mod publish;
mod qos2;
mod rate;
mod rate_wait;
mod read;
mod read_ahead;
mod reading;
mod replay;
mod response_lock;
mod retained;
mod rights;
mod scram;
mod session;
mod shared_memberships;
mod shared_subscriptions;
mod skipping;
mod steps;
mod storing;
mod subscribe;
mod subscription_error;
mod subscription_state;
mod subscriptions;
mod traced;
mod turn;
mod waiting_packets;
mod writer;

use std::fmt;
use std::future::poll_fn;
use std::io;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures_util::FutureExt as _;
use tessera_login::Peer;
use tessera_mqtt::{DecodeError, Decoder, ReasonCode};
use tessera_session::{ClientDisconnect, Inbound, Refusal, Violation};
use tokio::io::{AsyncReadExt as _, Interest};

use self::completions::Completion;
use self::forward::Served;
use self::session::Session;
use self::steps::Step;
use self::turn::Turn;
use crate::fairness::turns::TurnPermit;
use crate::outbox::buffers;
use crate::outbox::{EndReason, Woken};
use crate::state::FrontendState;
use crate::stream::DeviceStream;

/// Bytes that may wait to be written to the client. Above this, nothing more is read from it.
const UNWRITTEN_BYTES_MAX: usize = 256 * 1024;
/// QoS 0 messages of the client that may wait to be stored. Above this, nothing more is read from it.
const PENDING_QOS0_MAX: u32 = 4_096;
/// A connection is closed if the client takes no bytes for this long.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// Why a connection ends.
#[derive(Debug)]
pub(crate) enum End {
    /// The client sent DISCONNECT.
    Client(ClientDisconnect),
    /// The client closed the connection without DISCONNECT, or the network failed.
    Lost,
    /// The client broke the protocol, or the server could not do what was asked. The client is told the reason.
    ///
    /// Boxed, because each connection's task has room for its end.
    Error(Box<Refusal>),
    /// The server ends it.
    Server(EndReason),
    /// CONNECT was refused. The answer is in the write buffer.
    Refused,
    /// The client took no bytes for [`WRITE_TIMEOUT`].
    WriteTimeout,
}

impl End {
    /// Nobody knows whether a request of the client took effect. The client has to connect again and repeat it, so it is
    /// told a reason that passes.
    fn unknown_outcome(error: &impl fmt::Display) -> Self {
        Refusal::new(ReasonCode::ServerBusy, error.to_string()).into()
    }
}

impl From<Refusal> for End {
    fn from(refusal: Refusal) -> Self {
        Self::Error(Box::new(refusal))
    }
}

impl From<Violation> for End {
    fn from(violation: Violation) -> Self {
        Refusal::from(&violation).into()
    }
}

impl From<DecodeError> for End {
    fn from(error: DecodeError) -> Self {
        Refusal::from(&error).into()
    }
}

impl From<io::Error> for End {
    fn from(error: io::Error) -> Self {
        tracing::debug!(%error, "connection lost");
        Self::Lost
    }
}

/// Why a waiting connection goes on.
#[derive(Debug)]
enum WakeCause {
    /// There is something to take from the outbox, or the network takes bytes again.
    Signal,
    /// Work that the connection waited for is done.
    Completed(Completion),
    /// There are bytes to read, or the client closed the connection.
    Readable,
}

/// What was written to the client since its CONNECT was accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum WritePosition {
    /// Nothing: the CONNACK is still to be written.
    BeforeConnack,
    /// Complete packets.
    BetweenPackets,
    /// The last packet is written in part.
    WithinPacket,
    /// The same for a large packet, whose rest is in the outbox. Everything else waits for it.
    WithinLargePacket,
}

/// One connection and the state of its task.
#[derive(Debug)]
pub(crate) struct Connection {
    state: Arc<FrontendState>,
    /// Not a type parameter: that would compile all of this once for each protocol, and outside of this crate.
    stream: Box<dyn DeviceStream>,
    peer: Peer,
    decoder: Decoder,
    inbound: Inbound,
    /// Bytes that were read and not handled yet. It allocates nothing while it is empty.
    unread: BytesMut,
    /// Bytes that are to be written. It allocates nothing while it is empty.
    unwritten: BytesMut,
    write_position: WritePosition,
    turn: Turn,
    /// Held by a busy connection during its turn.
    turn_permit: Option<TurnPermit>,
    /// The time for all packets that are handled without a pause: reading the clock for each would cost a tenth of what
    /// a message costs.
    now: Duration,
    session: Option<Box<Session>>,
}

impl Connection {
    pub(crate) fn new(
        state: Arc<FrontendState>,
        stream: Box<dyn DeviceStream>,
        peer: Peer,
    ) -> Self {
        Self {
            decoder: Decoder::server(state.decode_limits),
            inbound: Inbound::new(
                Arc::clone(&state.session_limits),
                Arc::clone(&state.methods),
            ),
            state,
            stream,
            peer,
            unread: BytesMut::new(),
            unwritten: BytesMut::new(),
            write_position: WritePosition::BeforeConnack,
            turn: Turn::default(),
            turn_permit: None,
            now: Duration::ZERO,
            session: None,
        }
    }

    /// Serves the device until the connection ends, then closes it and cleans up.
    #[allow(
        clippy::manual_async_fn,
        reason = "the future of an async function would have room for two connections"
    )]
    pub(crate) fn run(mut self) -> impl Future<Output = ()> + Send {
        async move {
            let Err(end) = self.serve().await else { return };
            // Closing can take seconds.
            self.turn_permit = None;
            Box::pin(self.close(end)).await;
        }
    }

    /// `Ok`: another node has served the connection to its end.
    async fn serve(&mut self) -> Result<(), End> {
        if Box::pin(self.connect()).await? != Served::Here {
            return Ok(());
        }
        Box::pin(self.load_subscriptions()).await?;
        if self.may_have_earlier_wills() {
            Box::pin(self.publish_earlier_wills()).await?;
        }
        // Another connection may have taken the session over meanwhile.
        self.take_messages()?;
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
            if self.count_cost() && (has_read || self.is_large_packet_due()) {
                Box::pin(self.rest()).await;
                self.exchange()?;
            }
            if self.must_take_in_turns() {
                Box::pin(self.exchange_in_turns()).await?;
                continue;
            }
            if self.must_store_shared_subscriptions() {
                // Messages may wait in the inbox already.
                Box::pin(self.store_shared_subscriptions()).await?;
                continue;
            }
            if self.has_mailbox_requests() {
                Box::pin(self.handle_mailbox_requests()).await?;
                // A request may have handled the completions for which packets were left unread.
                may_have_packets = true;
                continue;
            }
            let wake = match self.turn.end() {
                true => Box::pin(self.wait_for_turn()).await?,
                false => self.wait().await?,
            };
            may_have_packets = self.take_up(wake)?;
        }
    }

    /// Does what the connection was woken for. `true`: packets may have to be handled.
    fn take_up(&mut self, wake: WakeCause) -> Result<bool, End> {
        match wake {
            WakeCause::Signal => return Ok(false),
            // Packets may have been left unread because too many were not acknowledged.
            WakeCause::Completed(completion) => self.complete(completion)?,
            WakeCause::Readable => self.read()?,
        }
        Ok(true)
    }

    /// Runs a step, then handles the packets after it, and waits where one of them needs it.
    async fn run_steps(&mut self, first: Box<Step>) -> Result<(), End> {
        let mut next = Some(first);
        while let Some(step) = next {
            self.pause_keep_alive();
            self.run_step(step).await?;
            self.complete_ready()?;
            next = self.handle_and_submit()?;
            if next.is_none() && self.is_behind() {
                next = Some(Box::new(Step::CatchUp));
            }
        }
        Ok(())
    }

    /// Handles packets, then gives their messages to the stores.
    fn handle_and_submit(&mut self) -> Result<Option<Box<Step>>, End> {
        let step = self.handle_packets();
        match step {
            Ok(None) => self.submit_batches_soon(),
            Ok(Some(_)) | Err(_) => self.submit_batches(),
        }
        let goes_on = matches!(&step, Ok(Some(step)) if step.is_next_turn());
        if !goes_on
            && self.turn.take_burst()
            && let Some(session) = &self.session
        {
            session.tenant.deferred_wakeups.end_burst();
        }
        step
    }

    /// Takes the messages for the client and writes them, as far as the network takes them now.
    fn exchange(&mut self) -> Result<(), End> {
        loop {
            self.take_messages()?;
            let was_full = self.unwritten.len() >= UNWRITTEN_BYTES_MAX;
            self.write()?;
            // Messages that found no room are still in the outbox, and no signal will tell of them again.
            if !was_full || self.unwritten.len() >= UNWRITTEN_BYTES_MAX {
                return Ok(());
            }
        }
    }

    /// Takes messages from the outbox and from the inbox.
    fn take_messages(&mut self) -> Result<(), End> {
        let Some(session) = &mut self.session else {
            return Ok(());
        };
        loop {
            let end = if self.unwritten.len() < UNWRITTEN_BYTES_MAX {
                session.take(&self.state, &mut self.unwritten)
            } else {
                session.outbox.end_reason()
            };
            if let Some(reason) = end {
                return Err(End::Server(reason));
            }
            // What `fill_outbox` adds is taken in the next round.
            if self.unwritten.len() >= UNWRITTEN_BYTES_MAX || !session.fill_outbox(&self.state) {
                return Ok(());
            }
        }
    }

    /// Nothing is read for now, so the client's keep alive time must not run.
    fn pause_keep_alive(&self) {
        if let Some(session) = &self.session {
            session.run_keep_alive(&self.state, false);
        }
    }

    /// Whether this node holds its lease. Without it, another node may have the session.
    fn holds_lease(&self) -> bool {
        let session = self.session.as_deref();
        session.is_none_or(|session| session.write_permit().holds_lease(&self.state))
    }

    /// Waits for something to do.
    async fn wait(&mut self) -> Result<WakeCause, End> {
        let (holds_lease, is_blocked) = (self.holds_lease(), self.is_blocked());
        let Some(session) = &mut self.session else {
            return Ok(WakeCause::Signal);
        };
        if !is_blocked && session.can_send_retained() {
            session.run_keep_alive(&self.state, false);
            tokio::task::yield_now().await;
            return Ok(WakeCause::Signal);
        }
        let may_read = self.inbound.wants_packets()
            && !session.has_too_much_waiting()
            && self.unwritten.len() < UNWRITTEN_BYTES_MAX
            && session.pending_qos0 < PENDING_QOS0_MAX;
        let needs_lease = is_blocked && !holds_lease;
        session.run_keep_alive(&self.state, may_read && !needs_lease);
        if needs_lease {
            return Box::pin(wait_for_lease(&self.state, session)).await;
        }
        if is_blocked {
            return Box::pin(self.wait_until_unblocked(may_read)).await;
        }
        // `select!` would need more memory, which each idle connection has to keep.
        poll_fn(move |cx| self.poll_wake(cx, may_read)).await
    }

    /// Waits while the network takes no more bytes. To be boxed: it has a timer.
    async fn wait_until_unblocked(&mut self, may_read: bool) -> Result<WakeCause, End> {
        let Some(session) = &mut self.session else {
            return Ok(WakeCause::Signal);
        };
        let interest = if may_read {
            Interest::READABLE | Interest::WRITABLE
        } else {
            Interest::WRITABLE
        };
        let wake = tokio::select! {
            biased;
            () = session.outbox.woken() => WakeCause::Signal,
            completion = session.completions.next() => WakeCause::Completed(completion),
            ready = self.stream.ready(interest) => {
                if ready?.is_readable() { WakeCause::Readable } else { WakeCause::Signal }
            }
            () = tokio::time::sleep(WRITE_TIMEOUT) => return Err(End::WriteTimeout),
        };
        if matches!(wake, WakeCause::Signal) && self.is_large_packet_due() {
            self.acquire_turn_permit().await;
        }
        Ok(wake)
    }

    /// Ready when there is something to do. `may_read`: more of the client's packets may be handled.
    fn poll_wake(&mut self, cx: &mut Context<'_>, may_read: bool) -> Poll<Result<WakeCause, End>> {
        let Some(session) = &mut self.session else {
            return Poll::Ready(Ok(WakeCause::Signal));
        };
        match session.outbox.poll_woken(cx) {
            Woken::No => {}
            // Packets must wait too: the signal may say that the client's policy has changed.
            Woken::Soon => return Poll::Pending,
            Woken::Now => return Poll::Ready(Ok(WakeCause::Signal)),
        }
        if let Poll::Ready(completion) = session.completions.poll_next(cx) {
            return Poll::Ready(Ok(WakeCause::Completed(completion)));
        }
        if !may_read {
            return Poll::Pending;
        }
        let ready = self.stream.poll_ready(cx, Interest::READABLE);
        ready.map(|ready| ready.map(|_| WakeCause::Readable).map_err(End::from))
    }

    /// Reads once, without waiting.
    fn read(&mut self) -> Result<(), End> {
        if self.unread.capacity() == 0 {
            self.unread = buffers::take_large();
        }
        self.unread.reserve(buffers::READ_BYTES_MIN);
        let mut room = (&mut self.unread).limit(buffers::READ_BYTES_MAX);
        let Some(read) = self.stream.read_buf(&mut room).now_or_never() else {
            // There was nothing to read after all.
            return Ok(());
        };
        let read = read?;
        if read == 0 {
            return Err(End::Lost);
        }
        self.turn.note_read(read);
        if let Some(session) = &self.session {
            session.note_read(&self.state, read);
        }
        Ok(())
    }

    /// Gives the read buffer back if it is empty.
    fn release_unread(&mut self) {
        if self.unread.is_empty() && self.unread.capacity() > 0 {
            buffers::give_back(std::mem::take(&mut self.unread));
        }
    }

    /// Whether this is the node's own connection for HTTP requests.
    fn is_inner(&self) -> bool {
        match &self.session {
            Some(session) => session.is_inner(),
            None => self.peer.http().is_some(),
        }
    }

    fn is_v5(&self) -> bool {
        let version = self.inbound.version();
        version.is_some_and(tessera_mqtt::ProtocolVersion::is_v5)
    }
}

/// Waits until this node holds its lease again, or its connections are ended.
async fn wait_for_lease(state: &FrontendState, session: &mut Session) -> Result<WakeCause, End> {
    tokio::select! {
        biased;
        () = session.outbox.woken() => Ok(WakeCause::Signal),
        completion = session.completions.next() => Ok(WakeCause::Completed(completion)),
        () = state.dist.renewed() => Ok(WakeCause::Signal),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outbox::Outbox;

    fn future_bytes<A, F: Future>(_of: impl FnOnce(A) -> F) -> usize {
        size_of::<F>()
    }

    #[test]
    fn an_idle_connection_takes_little_memory() {
        // With what is around it, each fills a block of the allocator. One byte more would cost the next larger block.
        for (part, bytes, bytes_max) in [
            ("task", future_bytes(Connection::run), 376),
            ("session", size_of::<Session>(), 320),
            ("outbox", size_of::<Outbox>(), 304),
        ] {
            assert!(bytes <= bytes_max, "{part}: {bytes}");
        }
    }
}
