//! The messages that wait to be written to one client.
//!
//! A publisher's task locks the outbox, has [`Outbound`] encode the message into the buffer, and wakes the connection's
//! task. That task takes the whole buffer and writes it.
//!
//! Once the connection ends, the outbox accepts no more messages. Once another connection has taken the session over,
//! nothing more is written to this client, not even what was taken from the outbox before: [`Outbox::write_if_owner`]
//! refuses it.
//!
//! - `take` and `own_task` are the calls of the connection's task, and `owner` those of the inbox. `end_reason` lists why
//!   the server ends a connection.
//! - `wake` wakes the task, and `burst` defers that while a publisher has more messages.
//! - `bounds` says how much may wait, and `held` keeps the messages that do not fit. `memory` counts what waits for the
//!   tenant's limit, and `pace` limits how fast it is sent.
//! - `filter` withholds messages that the client's policy does not allow.
//! - `replay` and `live_topics` keep a retained message from following a newer live one. `wills` keeps a will from coming
//!   twice.
//! - `large` sends large payloads in parts, and `buffers` lends buffers for reading and writing.
//! - `keep_alive` ends connections whose clients are silent for too long.

pub(crate) mod bounds;
pub(crate) mod buffers;
mod burst;
mod end_reason;
mod filter;
mod held;
pub(crate) mod keep_alive;
mod large;
mod live_topics;
mod memory;
mod own_task;
mod owner;
mod pace;
mod replay;
mod take;
mod wake;
mod wills;

use std::future::{Future, poll_fn};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Context;
use std::time::Duration;

use bytes::BytesMut;
use parking_lot::{Mutex, MutexGuard};
use tessera_limits::PermitRef;
use tessera_login::Identity;
use tessera_mqtt::{ClientId, Message};
use tessera_session::{Delivery, Grant, Loan, LoanTerms, Outbound};
use tessera_tenancy::PrincipalId;
use tokio::sync::Notify;

use self::filter::PolicyFilter;
use self::held::HeldPublishers;
use self::live_topics::LiveTopics;
use self::memory::Memory;
use self::pace::Pace;
use self::wake::Wake;
use self::wills::RecentWills;
use crate::counts::TenantCounts;
use crate::diagnostics::{Affected, Loss, Trace};
use crate::metrics::DropReason;
use crate::outbox::keep_alive::{KeepAlive, Watched};

pub(crate) use burst::DeferredWakeups;
pub(crate) use end_reason::EndReason;
pub(crate) use held::{HeldCopies, HeldMessage, HeldOutcome, STALL_MAX, join_held};
pub(crate) use live_topics::Position;
pub(crate) use wake::Woken;
pub(crate) use wills::WillPath;

/// The number of a connection. A process uses each number once. Its first half is the time of CONNECT, so that this takes
/// no further memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ConnectionId(pub(crate) u64);

impl ConnectionId {
    /// `count`: how many connections the process had before.
    pub(crate) const fn new(unix_seconds: u64, count: u64) -> Self {
        Self(unix_seconds << 32 | count & 0xFFFF_FFFF)
    }

    /// When CONNECT was accepted.
    pub(crate) const fn unix_seconds(self) -> u64 {
        self.0 >> 32
    }
}

/// A client identifier in the order of lists: shorter ones first, as the stores have them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListedClient(Arc<ClientId>);

impl Ord for ListedClient {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        let (own, other) = (self.0.as_bytes(), other.0.as_bytes());
        (own.len(), own).cmp(&(other.len(), other))
    }
}

impl PartialOrd for ListedClient {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl From<ClientId> for ListedClient {
    fn from(client: ClientId) -> Self {
        Self(Arc::new(client))
    }
}

/// A connection and its principal, whose connections stand together in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ConnectionKey {
    pub(crate) principal: PrincipalId,
    pub(crate) connection: ConnectionId,
}

/// The client that an outbox is for.
#[derive(Debug)]
pub(crate) struct Recipient {
    pub(crate) connection: ConnectionId,
    pub(crate) client: Arc<ClientId>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) permit: PermitRef,
    pub(crate) keep_alive: KeepAlive,
    pub(crate) address: IpAddr,
}

/// Why the connection's task was woken.
#[derive(Debug, Default)]
pub(crate) struct Signals {
    /// The connection must end.
    pub(crate) end: Option<EndReason>,
    /// The session's queue in the inbox has new messages.
    pub(crate) available: bool,
    /// The client's credential has changed.
    pub(crate) credential_changed: bool,
    /// Messages wait for any member of one of the client's shared subscriptions.
    pub(crate) shared_available: bool,
    /// One of the client's shared subscriptions has a stored member now, so the client must become one too.
    pub(crate) store_shared: bool,
}

#[derive(Debug)]
struct State {
    /// Who the client has proved to be. The principal stays the same.
    identity: Arc<Identity>,
    outbound: Outbound,
    buffer: BytesMut,
    /// The task was woken and has not called [`Outbox::take`] yet.
    signalled: bool,
    signals: Signals,
    held: HeldPublishers,
    /// The connection ends: no more messages are accepted.
    ended: bool,
    phase: Phase,
    /// Messages that were encoded at once and are not counted in the metrics yet.
    delivered: u32,
    /// How many subscriptions the client has.
    subscriptions: u32,
    extras: Option<Box<Extras>>,
}

/// How far the connection's task has come, from CONNECT to its end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// CONNACK is not ready, which can take seconds. A message that was encoded now could expire before it is written.
    Connecting,
    Open,
    /// It handles no more packets of the client.
    Closed,
    /// Also, none of its commands and messages can take effect later.
    Flushed,
}

/// What most connections do not need most of the time.
#[derive(Debug, Default)]
struct Extras {
    memory: Memory,
    /// Set if the tenant limits what is sent to a connection.
    pace: Option<Pace>,
    /// Told when the [`Phase`] changes. Set while somebody waits for that.
    closed: Option<Arc<Notify>>,
    /// Set while subscriptions may match more than the policy allows.
    filter: Option<Box<PolicyFilter>>,
    /// Set while retained messages are still to be sent.
    live_topics: Option<Box<LiveTopics>>,
    /// Set once a persistent session has got a will.
    wills: Option<Box<RecentWills>>,
}

impl Extras {
    const fn are_unused(&self) -> bool {
        self.memory.is_empty()
            && self.pace.is_none()
            && self.closed.is_none()
            && self.filter.is_none()
            && self.live_topics.is_none()
            && self.wills.is_none()
    }
}

impl State {
    /// Tells publishers whose messages have room now.
    fn settle_held(&mut self) {
        if !self.held.is_empty() {
            self.held.settle(&self.outbound);
        }
    }
}

/// The encoded and queued messages for one client, which publishers add and the connection's task takes. It also holds
/// what other tasks need to know of the connection, which saves a second allocation.
#[derive(Debug)]
pub(crate) struct Outbox {
    key: ConnectionKey,
    client: ListedClient,
    permit: PermitRef,
    keep_alive: KeepAlive,
    address: IpAddr,
    counts: Arc<TenantCounts>,
    state: Mutex<State>,
    /// Locked during each write to the client. Once it has a reason, no more is written.
    fence: Mutex<Option<EndReason>>,
    wake: Wake,
    /// The client took bytes that had to wait for it: it is still reading.
    reads: AtomicBool,
}

impl Outbox {
    pub(crate) fn new(recipient: Recipient, outbound: Outbound, counts: Arc<TenantCounts>) -> Self {
        let key = ConnectionKey {
            principal: recipient.identity.principal,
            connection: recipient.connection,
        };
        let state = State {
            identity: recipient.identity,
            outbound,
            buffer: BytesMut::new(),
            signalled: false,
            signals: Signals::default(),
            held: HeldPublishers::default(),
            ended: false,
            phase: Phase::Connecting,
            delivered: 0,
            subscriptions: 0,
            extras: None,
        };
        Self {
            key,
            client: ListedClient(recipient.client),
            permit: recipient.permit,
            keep_alive: recipient.keep_alive,
            address: recipient.address,
            counts,
            state: Mutex::new(state),
            fence: Mutex::default(),
            wake: Wake::default(),
            reads: AtomicBool::new(false),
        }
    }

    /// Where the client is.
    pub(crate) const fn address(&self) -> IpAddr {
        self.address
    }

    pub(crate) const fn id(&self) -> ConnectionId {
        self.key.connection
    }

    pub(crate) const fn key(&self) -> &ConnectionKey {
        &self.key
    }

    pub(crate) fn client(&self) -> &ClientId {
        &self.client.0
    }

    pub(crate) const fn listed_client(&self) -> &ListedClient {
        &self.client
    }

    /// How many subscriptions the client has.
    pub(crate) fn subscriptions(&self) -> u32 {
        self.state.lock().subscriptions
    }

    pub(crate) fn note_subscriptions(&self, count: usize) {
        self.state.lock().subscriptions = u32::try_from(count).unwrap_or(u32::MAX);
    }

    /// Finds the permit by which the connection counts for the tenant's limit.
    pub(crate) const fn permit(&self) -> &PermitRef {
        &self.permit
    }

    pub(crate) fn identity(&self) -> Arc<Identity> {
        Arc::clone(&self.state.lock().identity)
    }

    /// The connection relies on another proof from now on.
    pub(crate) fn set_identity(&self, identity: Arc<Identity>) {
        debug_assert_eq!(identity.principal, self.key.principal);
        self.state.lock().identity = identity;
    }

    /// Encodes a message for the client, or queues it. After [`Delivery::WouldOverflow`] the caller must call
    /// [`hold`](Self::hold).
    pub(crate) fn deliver(
        &self,
        message: &Message,
        grant: &Grant<'_>,
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        self.deliver_locked(self.state.lock(), (message, grant), loan, now)
    }

    #[inline]
    fn deliver_locked(
        &self,
        mut state: MutexGuard<'_, State>,
        (message, grant): (&Message, &Grant<'_>),
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        let delivery = self.encode_live(&mut state, (message, grant), loan, now);
        if delivery == Delivery::Written {
            self.wake_once(state);
        }
        delivery
    }

    #[inline]
    fn encode_live(
        &self,
        state: &mut State,
        (message, grant): (&Message, &Grant<'_>),
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        // A loan belongs to a shared subscription, which is never filtered and gets no retained messages.
        let is_checked = state.extras.is_some() && loan.is_none();
        if is_checked && !self.passes_filter(state, &message.topic) {
            let affected = Affected::new(self.client(), &message.topic);
            self.counts
                .diagnostics
                .trace_loss(Loss::Filtered, 1, affected);
            // The publisher has nothing to do about it.
            return Delivery::Known;
        }
        let delivery = self.encode(state, (message, grant), loan, now);
        if is_checked
            && matches!(
                delivery,
                Delivery::Written | Delivery::Queued | Delivery::WouldOverflow
            )
        {
            self.record(state, message, None);
        }
        delivery
    }

    #[inline]
    fn encode(
        &self,
        state: &mut State,
        (message, grant): (&Message, &Grant<'_>),
        loan: Option<&Arc<LoanTerms>>,
        now: Duration,
    ) -> Delivery {
        if state.ended {
            return Delivery::Closed;
        }
        self.check_memory(state);
        let State {
            outbound, buffer, ..
        } = state;
        if buffer.capacity() == 0 {
            *buffer = buffers::take_small();
        }
        let delivery = match loan {
            None => outbound.deliver(message, grant, now, buffer),
            Some(terms) => outbound.lend(message, grant, terms, now, buffer),
        };
        self.count_memory(state);
        match delivery {
            Delivery::Written => {
                if state.delivered == 0 {
                    self.wake.note_cause(now);
                }
                state.delivered += 1;
            }
            Delivery::DroppedTooLarge => self.note_dropped_message(DropReason::TooLarge, message),
            Delivery::DroppedFull => {
                self.note_dropped_message(DropReason::OutboxFull, message);
                self.note_no_room(state);
            }
            Delivery::WouldOverflow => self.note_no_room(state),
            Delivery::Expired => self.note_dropped_message(DropReason::Expired, message),
            // Counted when it leaves the queue.
            Delivery::Queued | Delivery::Known | Delivery::Closed => {}
        }
        delivery
    }

    /// Bytes were written to the client. If they had to wait for it, the client is still reading.
    pub(crate) fn note_sent(&self, bytes: u64, had_to_wait: bool) {
        self.counts.add_bytes_sent(bytes);
        if had_to_wait {
            self.reads.store(true, Ordering::Relaxed);
        }
    }

    /// Counts messages that the connection's own task delivered.
    pub(crate) fn note_delivered(&self, messages: u64) {
        self.counts.add_delivered(messages);
    }

    /// Counts messages that were dropped, and whose topics are not known any more.
    #[inline]
    pub(crate) fn note_dropped(&self, reason: DropReason, messages: u64) {
        let affected = Affected::client(self.client());
        self.counts.add_dropped(reason, messages, affected);
    }

    #[cold]
    fn note_dropped_message(&self, reason: DropReason, message: &Message) {
        let affected = Affected::new(self.client(), &message.topic);
        self.counts.add_dropped(reason, 1, affected);
    }

    /// Whether the tenant has a trace.
    #[inline]
    pub(crate) fn is_tracing(&self) -> bool {
        self.counts.diagnostics.is_tracing()
    }

    /// The tenant's traces that may want this client's packets.
    #[inline]
    pub(crate) fn traces(&self) -> Vec<Arc<Trace>> {
        match self.is_tracing() {
            true => self.counts.diagnostics.traces_of(self.client().as_bytes()),
            false => Vec::new(),
        }
    }

    /// Wakes the connection's task, because a request waits in its mailbox.
    pub(crate) fn note_mail(&self) {
        self.wake.has_mail.store(true, Ordering::Release);
        self.wake.set();
    }

    pub(crate) fn has_mail(&self) -> bool {
        self.wake.has_mail.load(Ordering::Acquire)
    }

    pub(crate) fn clear_mail(&self) {
        self.wake.has_mail.store(false, Ordering::Release);
    }

    /// Reads from [`Outbound`], and the number of bytes in the buffer.
    pub(crate) fn inspect<R>(&self, inspect: impl FnOnce(&Outbound, usize) -> R) -> R {
        let state = self.state.lock();
        inspect(&state.outbound, state.buffer.len())
    }

    /// Whether the client can be sent a message of QoS 1 or 2 at once.
    pub(crate) fn has_credit(&self) -> bool {
        let state = self.state.lock();
        let has_room = state.buffer.len() < state.outbound.bounds().buffer_bytes_max;
        !state.ended && state.outbound.window_room() > 0 && has_room
    }

    /// Asks the connection to become a stored member of its shared subscriptions, because others are.
    pub(crate) fn ask_to_join(&self) {
        let mut state = self.state.lock();
        state.signals.store_shared = true;
        self.wake_once(state);
    }

    /// Ends the connection. The outbox accepts no more messages. The first reason counts. If the session was taken over,
    /// nothing is written to this client either after this returns.
    pub(crate) fn end(&self, reason: EndReason) {
        if reason.fences() {
            self.fence.lock().get_or_insert(reason);
        }
        let mut state = self.state.lock();
        if state.ended {
            return;
        }
        state.ended = true;
        state.signals.end = Some(reason);
        if reason.fences() || reason == EndReason::SubscriptionDenied {
            // The client must not get the messages that are still here: another connection has the session, or the
            // policy does not allow them any more.
            buffers::give_back(std::mem::take(&mut state.buffer));
        }
        state.held.release();
        drop(state);
        // Also if the task was woken before: it may be waiting for the network.
        self.wake.set();
    }

    /// Runs `write`, which writes to the client without waiting. Refuses if another connection has, or may have, the
    /// session.
    pub(crate) fn write_if_owner<R>(&self, write: impl FnOnce() -> R) -> Result<R, EndReason> {
        let fence = self.fence.lock();
        match *fence {
            None => Ok(write()),
            Some(reason) => Err(reason),
        }
    }

    /// Why [`write_if_owner`](Self::write_if_owner) refuses, or `None` if it does not.
    pub(crate) fn fenced(&self) -> Option<EndReason> {
        *self.fence.lock()
    }

    /// Messages of shared subscriptions that the client did not acknowledge. The outbox accepts no more messages.
    pub(crate) fn take_loans(&self) -> Vec<Loan> {
        let mut state = self.state.lock();
        state.ended = true;
        state.outbound.take_loans()
    }

    /// CONNACK is about to be written. From now on, a stored session gets messages of QoS 0.
    pub(crate) fn open(&self) {
        self.state.lock().phase = Phase::Open;
    }

    /// The connection's task handles no more packets. The outbox accepts no more messages.
    pub(crate) fn close(&self) {
        let mut state = self.state.lock();
        state.ended = true;
        state.outbound.close();
        state.held.release();
        buffers::give_back(std::mem::take(&mut state.buffer));
        self.enter(state, Phase::Closed);
    }

    /// After [`close`](Self::close): none of the connection's commands and messages can take effect later.
    pub(crate) fn note_flushed(&self) {
        self.enter(self.state.lock(), Phase::Flushed);
    }

    fn enter(&self, mut state: MutexGuard<'_, State>, phase: Phase) {
        state.phase = phase;
        let extras = self.free_memory(&mut state);
        drop(state);
        if let Some(closed) = extras.and_then(|extras| extras.closed) {
            closed.notify_waiters();
        }
    }

    /// Waits until the connection's task has come so far. Cancel safe.
    async fn wait_for(&self, phase: Phase) {
        loop {
            let changed = {
                let mut state = self.state.lock();
                if state.phase >= phase {
                    return;
                }
                // Made under the lock, so that no change is missed.
                let closed = &mut state.extras.get_or_insert_default().closed;
                Arc::clone(closed.get_or_insert_default()).notified_owned()
            };
            changed.await;
        }
    }

    /// The client's credential has changed. The connection's task checks the new policy before it writes more.
    pub(crate) fn credential_changed(&self) {
        let mut state = self.state.lock();
        if !state.ended {
            state.signals.credential_changed = true;
            state.invalidate_filter();
            self.wake_once(state);
        }
    }

    /// The reason if the connection must end. Changes nothing.
    pub(crate) fn end_reason(&self) -> Option<EndReason> {
        self.state.lock().signals.end
    }

    /// Waits for a signal. Cancel safe.
    pub(crate) fn woken(&self) -> impl Future<Output = ()> + Send {
        poll_fn(|cx| self.wake.poll_wait(cx))
    }

    /// The same, but the tasks that are ready run first. It is a poll, because a task that waits for other things too
    /// needs less memory with it.
    pub(crate) fn poll_woken(&self, cx: &mut Context<'_>) -> Woken {
        self.wake.poll_behind_others(cx)
    }

    fn wake_once(&self, mut state: MutexGuard<'_, State>) {
        let first = !std::mem::replace(&mut state.signalled, true);
        drop(state);
        if first {
            self.wake.set();
        }
    }
}

impl Watched for Outbox {
    fn keep_alive(&self) -> &KeepAlive {
        &self.keep_alive
    }

    fn expire(&self) {
        self.end(EndReason::KeepAliveTimeout);
    }

    fn has_ended(&self) -> bool {
        self.state.lock().ended
    }
}
