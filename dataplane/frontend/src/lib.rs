//! Device connections: authentication, the connection loop, and the delivery of messages.
//!
//! # Contents
//! - [`Stores`]: how a node is put together. Start reading here.
//! - [`Frontend`]: serves devices; [`Services`] is what it uses.
//! - `connection`: one task per device. Start reading at `Connection::run`.
//! - `targets`: who receives a message. `route`: hands it to them.
//! - `retaining`: which retained messages are being stored. `once`: who already has a publish that may come again.
//! - `outbox`: the messages that wait for one client. `bounds`: how many may wait.
//! - `connection_limits`: what a connection is allowed when it begins. `totals`, `usage`: what tenants use of their limits.
//! - `turns`, `slowdown`: how busy connections and tenants let others work.
//! - `writers`: whether what a device left may still be delivered.
//! - `local`, `tenants`, `registry`, `counts`: what this node knows of its own connections.
//! - `answers`: answers questions about clients. `clients`: tells what is known of them; `client_sessions`: ends their
//!   connections and sessions. `client_subscriptions`: changes subscriptions; `orders` has the connection's task do it.
//! - `peers`: calls to the other front ends of a cluster. `cluster`: answers to theirs, and node sessions.
//!   `passing`: connections of tenants that [`Forwarder`] have.
//! - [`DeviceStream`]: the connection to a device, over TCP or another protocol. [`Environment`]: what a simulation replaces.
//! - [`Background`]: the work that no client waits for.
//! - `keep_alive`: one timing wheel for all connections. `expiring`: those with a token end with it. `will`: publishes wills. `system_topics`: `$SYS/#`.
//! - `shared`: what all of these use together.
//!
//! # Invariants
//! - Everything that is kept for a tenant belongs to its own `Tenant`. No function can mix two tenants.
//! - Authentication comes before everything else. A refused client changes nothing.
//! - PUBACK and PUBREC leave after every matching inbox, and the retained store, have committed.
//! - An idle connection has no buffer. No lock is held across an await, except those that say so.
//! - Everything that waits has a bound: outboxes, queues, held messages, the close of a connection.
//!
//! # Decisions
//! - **One delivery per session**, however many of its subscriptions match: the highest QoS, and every subscription
//!   identifier. MQTT 5, 3.3.4 allows this or one copy for each subscription.
//! - **All members of a shared subscription are in the same place**: in memory, if this node is alone and no member has a
//!   stored session, because that needs no write; otherwise all of them in the inbox.
//! - **One answer for every wrong credential**, 0x87 (0x05 in MQTT 3), so that nobody learns which half was wrong.
//! - **A client that may not keep a subscription is disconnected** (0x87). It would not notice that a subscription is
//!   missing. When it connects again, its session has only the subscriptions that the policy allows.
//! - **A stored message is checked when it is delivered**: its publisher must be allowed to publish to its topic now, and
//!   its receiver to subscribe to it. It matters only whether the subscription that matched was shared.
//! - **A retained message is left out if a newer live one came first.** To hold live messages back instead would need
//!   memory for as long as the search takes, or would delay publishers.
//! - **A full queue may refuse the publisher**, if the tenant has set this. Other receivers may have the message already,
//!   and get it again when the publisher tries again: at least once. A QoS 2 publish of a persistent session is stored in
//!   all queues of a command or in none. A will has no publisher that could wait, so the full queue drops it.
//! - **A publisher above the tenant's rate first waits, then is refused**: reading pauses for up to a second. After that,
//!   publishes are refused with the reason until the tenant has kept the rate for a second.

mod background;
mod clock;
mod cluster;
mod connected;
mod connection;
mod counts;
mod fairness;
mod frontend;
mod management;
mod metrics;
mod outbox;
mod peers;
mod publish;
mod state;
mod stores;
mod stream;
mod tenant;
mod usage;

pub use background::Background;
pub use clock::Environment;
pub use frontend::{Frontend, Services, TenantLive};
pub use management::requests::AnswerError;
pub use metrics::{
    ConnectCounts, Counter, DropReason, Drops, Gauge, LimitCounts, Metrics, ReasonCounts,
};
pub use peers::forward::{Duplex, ForwardedConnection, Forwarder};
pub use stores::{Stores, StoresError};
pub use stream::DeviceStream;
pub use tessera_events::Events;
pub use tessera_login::{LoginOptions, Peer, PeerDetails};
pub use usage::{UsageMeter, UsageReports};
