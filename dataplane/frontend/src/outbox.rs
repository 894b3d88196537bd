//! The messages that wait to be written to one client.
//!
//! A publisher's task locks the outbox, has [`Outbound`] encode the message into the buffer, and wakes the connection's
//! task. That task takes the whole buffer and writes it.
//!
//! Once the connection ends, the outbox accepts no more messages. Once another connection has taken the session over,
//! nothing more is written to this client, not even what was taken from the outbox before: [`Outbox::write_if_owner`]
//! refuses it.
//!
//! - `deliver` has the calls of publishers, `take` and `own_task` those of the connection's task, and `owner` those of the inbox.
//! - `phase` opens, ends and closes a connection, and `end_reason` lists why the server ends one. `ids` names connections.
//! - `successor` lets the client's next connection wait for the last packets of this one.
//! - `wake` wakes the task, and `burst` defers that while a publisher has more messages. `signs` can be read without the lock.
//! - `bounds` says how much may wait, and `held` keeps the messages that do not fit. `memory` counts what waits for the
//!   tenant's limit, and `pace` limits how fast it is sent. `full` names the bound that has refused a message.
//! - `filter` withholds messages that the client's policy does not allow.
//! - `replay` and `live_topics` keep a retained message from following a newer live one. `wills` keeps a will from coming
//!   twice.
//! - `large` sends large payloads in parts, and `buffers` lends buffers for reading and writing.
//! - `keep_alive` ends connections whose clients are silent for too long. `traffic` counts their messages.
//! - `integration` counts the messages of QoS 0 that an integration loses here.

pub(crate) mod bounds;
pub(crate) mod buffers;
mod burst;
mod deliver;
mod end_reason;
mod filter;
pub(crate) mod full;
mod held;
mod ids;
mod integration;
pub(crate) mod keep_alive;
mod large;
mod live_topics;
mod memory;
mod own_task;
mod owner;
mod pace;
mod phase;
mod replay;
mod signs;
mod successor;
mod take;
mod traffic;
mod wake;
mod wills;

use std::future::{Future, poll_fn};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::Context;

use bytes::BytesMut;
use parking_lot::{Mutex, MutexGuard};
use tessera_limits::PermitRef;
use tessera_login::Identity;
use tessera_mqtt::ClientId;
use tessera_session::Outbound;
use tokio::sync::Notify;

use self::filter::PolicyFilter;
use self::held::HeldPublishers;
use self::integration::Unwritten;
use self::live_topics::LiveTopics;
use self::memory::Memory;
use self::pace::Pace;
use self::phase::Phase;
use self::signs::{Sign, Signs};
use self::traffic::Traffic;
use self::wake::Wake;
use self::wills::RecentWills;
use crate::counts::TenantCounts;
use crate::diagnostics::{Affected, Trace};
use crate::metrics::DropReason;
use crate::outbox::keep_alive::{KeepAlive, Watched};

pub(crate) use burst::DeferredWakeups;
pub(crate) use end_reason::EndReason;
pub(crate) use held::{HeldCopies, HeldCopy, HeldMessage, HeldOutcome, join_held};
pub(crate) use ids::{ConnectionId, ConnectionKey, ListedClient};
pub(crate) use live_topics::Position;
pub(crate) use wake::Woken;
pub(crate) use wills::WillPath;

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
    traffic: Traffic,
    extras: Option<Box<Extras>>,
}

/// What most connections do not need most of the time.
#[derive(Debug, Default)]
struct Extras {
    memory: Memory,
    /// Set if the tenant limits what is sent to a connection.
    pace: Option<Pace>,
    /// Told when the [`Phase`] changes, or a successor may go on. Set while somebody waits for that.
    closed: Option<Arc<Notify>>,
    /// Set while subscriptions may match more than the policy allows.
    filter: Option<Box<PolicyFilter>>,
    /// Set while retained messages are still to be sent.
    live_topics: Option<Box<LiveTopics>>,
    /// Set once a persistent session has got a will.
    wills: Option<Box<RecentWills>>,
    unwritten_to_integration: Option<Box<Unwritten>>,
}

impl Extras {
    const fn are_unused(&self) -> bool {
        self.memory.is_empty()
            && self.pace.is_none()
            && self.closed.is_none()
            && self.filter.is_none()
            && self.live_topics.is_none()
            && self.wills.is_none()
            && self.unwritten_to_integration.is_none()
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
    signs: Signs,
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
            traffic: Traffic::default(),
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
            signs: Signs::default(),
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

    /// The network has taken `written` of these bytes, which follow those that it took before.
    #[inline]
    pub(crate) fn note_written(&self, bytes: &[u8], written: usize) {
        let metered = match self.is_integration() {
            true => self.note_written_to_integration(bytes, written),
            false => written,
        };
        self.counts.meter_bytes_sent(metered as u64);
    }

    /// Bytes that had to wait for the client were written, so it is still reading.
    pub(crate) fn note_reading(&self) {
        self.signs.set(Sign::Reads);
    }

    /// Counts messages that were dropped, and whose topics are not known any more.
    #[inline]
    pub(crate) fn note_dropped(&self, reason: DropReason, messages: u64) {
        let affected = Affected::client(self.client());
        self.counts.add_dropped(reason, messages, affected);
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

    /// Whether the client can be sent a message of QoS 1 or 2 at once, and is not busy.
    pub(crate) fn has_credit(&self) -> bool {
        // While all members of a shared subscription are busy, each of them is asked for each message.
        if self.signs.has(Sign::Busy) {
            return false;
        }
        let state = self.state.lock();
        if state.outbound.is_busy_until_ack() {
            self.signs.set(Sign::Busy);
        }
        let has_room = state.buffer.len() < state.outbound.bounds().buffer_bytes_max;
        !state.ended && state.outbound.room_until_busy() > 0 && has_room
    }

    /// Asks the connection to become a stored member of its shared subscriptions, because others are.
    pub(crate) fn ask_to_join(&self) {
        let mut state = self.state.lock();
        state.signals.store_shared = true;
        self.wake_once(state);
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
