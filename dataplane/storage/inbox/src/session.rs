//! Types of this crate's API that are about sessions: who owns one, and what it has.

use std::fmt;
use std::future::Future;
use std::ops::Add;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::{ClientId, FilterSpec, Message, SubscriptionId, SubscriptionOptions, Will};
use tessera_store_base::{OwnerEpoch, SessionIncarnation};
use tessera_tenancy::{PrincipalId, TenantId};

use crate::event_log::AttachLog;
use crate::keys::read_filter;
use crate::will::WillNumber;

/// A Session Expiry Interval that never ends (MQTT 5, 3.1.2.11.2).
pub const EXPIRY_NEVER: u32 = u32::MAX;

/// How long a session lives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionKind {
    /// It ends with its connection, and is only in memory.
    Transient,
    /// It is stored, and outlives its connection.
    Persistent {
        /// How long it lasts without a connection. [`EXPIRY_NEVER`] is for ever. 0: a stored
        /// session ends with its connection.
        expiry_seconds: u32,
    },
}

/// Identifies one attach to one session. The epoch alone is not enough: transient and stored
/// sessions count their epochs separately.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ownership {
    pub(crate) incarnation: SessionIncarnation,
    pub(crate) epoch: OwnerEpoch,
}

/// What happens to a will when its connection ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WillEnd {
    /// It is removed: the client sent DISCONNECT (MQTT-3.14.4-3), or there is no will.
    Dropped,
    /// It is published after its delay, or when the session ends if that is earlier (MQTT-3.1.2-8).
    Published,
    /// The same, but the client has some seconds to come back first: the server failed, not the
    /// client.
    PublishedUnlessBack,
}

/// The connection that owns a session. Other tasks call it, also the thread that applies commands.
/// So each method returns quickly: it sets a flag, writes to an outbox or wakes a task.
pub trait Owner: Send + Sync {
    /// The client is connecting again. Returns when this connection has handled the packets that have arrived, or after a
    /// short time. A DISCONNECT among them must have dropped the will by then. Cancel safe.
    fn handle_arrived(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(std::future::ready(()))
    }

    /// Another connection has the session now. Close this one with reason 0x8E. It must not write
    /// or acknowledge anything of the session any more.
    fn taken_over(&self);

    /// `false`: the node owns the session for the moment in which it changes it.
    fn is_connection(&self) -> bool {
        true
    }

    /// The node is about to change the session. Close this connection as for [`taken_over`](Self::taken_over), but with
    /// another reason: after 0x8E, a client stays away for the sake of a successor.
    fn interrupt(&self) {}

    /// To be called after [`taken_over`](Self::taken_over). Returns when this connection starts no
    /// more work for packets that its client sent.
    fn closed(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(std::future::ready(()))
    }

    /// Returns when the connection is [`closed`](Self::closed), and none of its commands and messages
    /// can take effect later.
    fn flushed(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        self.closed()
    }

    /// The queue has new messages: read them with [`Inbox::fetch`](crate::Inbox::fetch). It may
    /// also be called when there is nothing new.
    fn available(&self);

    /// How many messages of QoS 1 and 2 can be sent to the client now.
    fn room(&self) -> usize;

    /// The queue of a shared subscription has messages: take some with
    /// [`Shares::take`](crate::Shares::take) when there is room. Returns whether there
    /// is room now. It may also be called when there is nothing new.
    fn notify_shared(&self) -> bool;

    /// Delivers a QoS 0 message to a connected client with a persistent session. Such messages are
    /// not queued. `false`: the connection has ended.
    fn deliver_live(&self, message: &Message, grant: &LiveGrant<'_>) -> bool;
}

/// How a message that is not queued is delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LiveGrant<'a> {
    /// The RETAIN flag of the packet to the client.
    pub retain: bool,
    /// The identifiers of all matching subscriptions.
    pub subscription_ids: &'a [SubscriptionId],
    /// When the message expires, on the connection's clock.
    pub expires_at: Option<Duration>,
    /// Set if it is a will for the client's own subscriptions: see [`Queued::will`](crate::Queued::will).
    pub will: Option<WillNumber>,
}

/// A connection asks for a client's session.
#[derive(Clone)]
pub struct AttachRequest {
    /// The tenant.
    pub tenant: TenantId,
    /// The client. The connection and the inbox share this.
    pub client: Arc<ClientId>,
    /// Who the client has logged in as. A client identifier belongs to the principal that opened
    /// its session.
    pub principal: PrincipalId,
    /// When CONNECT arrived, in Unix milliseconds. A session that had not expired by then is
    /// resumed, even if this command takes long. A will that was not due by then is not published.
    pub arrived_ms: u64,
    /// End the stored session, and start a new one.
    pub clean_start: bool,
    /// The kind of session that the client asks for.
    pub kind: SessionKind,
    /// The connection.
    pub owner: Arc<dyn Owner>,
    /// The client's will. It is on disk before the attach is answered.
    pub will: Option<Box<Will>>,
    /// What the attach adds to the event log.
    pub log: AttachLog,
}

impl AttachRequest {
    /// The id under which the client's rows are stored.
    pub(crate) fn partition(&self) -> TenantId {
        self.tenant.partition_of(self.client.as_bytes())
    }
}

impl fmt::Debug for AttachRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AttachRequest")
            .field("tenant", &self.tenant)
            .field("clean_start", &self.clean_start)
            .field("kind", &self.kind)
            .finish_non_exhaustive()
    }
}

/// The connection that owned the session before.
#[derive(Clone)]
pub struct FormerOwner(pub(crate) Arc<dyn Owner>);

impl FormerOwner {
    /// Waits until that connection starts no more work for packets that its client sent. Cancel
    /// safe.
    pub async fn closed(&self) {
        self.0.closed().await;
    }

    /// Waits until nothing of that connection can take effect any more. This may never return if a
    /// later connection on this node has replaced it: that one flushes for both. Cancel safe.
    pub async fn flushed(&self) {
        self.0.flushed().await;
    }
}

impl fmt::Debug for FormerOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FormerOwner")
    }
}

/// Some of what an ended session has left. First remove its routes in dist, then call
/// [`EndedSessions::remove`](crate::EndedSessions::remove).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedSession {
    /// The tenant, or the partition that has the rows.
    pub tenant: TenantId,
    /// A client identifier, or the name of a shared queue.
    pub(crate) name: Vec<u8>,
    /// Which of the client's sessions.
    pub incarnation: SessionIncarnation,
    /// Filters of its subscriptions, in the order of their keys.
    pub(crate) filters: Vec<Vec<u8>>,
}

impl EndedSession {
    /// The client whose routes may still exist. `None`: it was a shared queue, which has no routes.
    pub fn client(&self) -> Option<ClientId> {
        ClientId::try_from(Bytes::copy_from_slice(&self.name)).ok()
    }

    /// The filters of routes that may still exist.
    pub fn filters(&self) -> impl Iterator<Item = FilterSpec> + '_ {
        self.filters.iter().filter_map(|filter| read_filter(filter))
    }
}

/// A subscription that a client asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewSubscription {
    /// The filter.
    pub filter: FilterSpec,
    /// The subscription options.
    pub options: SubscriptionOptions,
    /// The Subscription Identifier.
    pub subscription_id: Option<SubscriptionId>,
}

/// The result of recording a subscription. This is done before its route is added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Intent {
    /// Recorded. The client did not have this subscription.
    New,
    /// Recorded. The client had this subscription already.
    Known,
    /// Not recorded: the session has the maximum number of subscriptions.
    Full,
    /// Not recorded: the tenant has as many subscriptions as it may have.
    TenantFull,
    /// Not recorded: the shared subscription has as many members as it may have.
    ShareFull,
}

/// A subscription of a persistent session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredSubscription {
    /// The filter.
    pub filter: FilterSpec,
    /// The subscription options.
    pub options: SubscriptionOptions,
    /// The Subscription Identifier.
    pub subscription_id: Option<SubscriptionId>,
    /// Whether its route exists.
    pub state: SubscriptionState,
}

/// The state of a subscription and of its route in dist.
///
/// ```text
/// subscribe ─> Intended ── route added, confirm ──> Confirmed
///                 ^─────────── subscribe ──────────────┤
///                                                      └─ unsubscribe ─> Leaving ── route removed, confirm ─> (removed)
/// ```
/// A subscription can go from every state to `Intended` and to `Leaving`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SubscriptionState {
    /// Its route may not exist yet: add the route, then confirm.
    Intended,
    /// Its route exists.
    Confirmed,
    /// Its route may still exist: remove the route, then confirm.
    Leaving,
}

/// What one tenant has in this store, after the last applied command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TenantFigures {
    /// Clients that are connected to any node. 0 if this node is alone.
    pub connections: u64,
    /// How many of them are inner connections, which carry HTTP requests.
    pub http_connections: u64,
    /// Sessions that remember an HTTP request with an idempotency key.
    pub http_sessions: u64,
    /// Stored sessions of devices, online or not.
    pub sessions: u64,
    /// Subscriptions of these sessions.
    pub subscriptions: u64,
    /// Messages in their queues. A message in two queues counts twice.
    pub queue_messages: u64,
    /// Bytes of these messages.
    pub queue_bytes: u64,
}

impl TenantFigures {
    /// What counts against the tenant's limits when a device connects: nothing of HTTP requests.
    pub(crate) const fn for_devices(self) -> Self {
        Self {
            connections: self.connections.saturating_sub(self.http_connections),
            ..self
        }
    }

    /// The same for an inner connection: all connections, and the sessions of HTTP requests.
    pub(crate) const fn for_http(self) -> Self {
        Self {
            sessions: self.http_sessions,
            ..self
        }
    }
}

impl Add for TenantFigures {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            connections: self.connections + other.connections,
            http_connections: self.http_connections + other.http_connections,
            http_sessions: self.http_sessions + other.http_sessions,
            sessions: self.sessions + other.sessions,
            subscriptions: self.subscriptions + other.subscriptions,
            queue_messages: self.queue_messages + other.queue_messages,
            queue_bytes: self.queue_bytes + other.queue_bytes,
        }
    }
}

/// The result of one step of expiry.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Expired {
    /// Sessions that have ended. [`EndedSessions::sessions`](crate::EndedSessions::sessions) finds what
    /// they have left.
    pub sessions: usize,
    /// Whose sessions have expired, each with its tenant or partition. One step ends only a few hundred.
    pub clients: Vec<(TenantId, ClientId)>,
    /// The round over all tenants is not complete: call again.
    pub more: bool,
}
