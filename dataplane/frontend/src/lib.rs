//! Device connections: authentication, the connection loop, and the delivery of messages.
//!
//! # Contents
//! Start reading at [`Stores::open`] and [`Frontend::start`], then at `connection::run`.
//!
//! Setting up:
//! - `frontend` opens the [`Stores`], and starts and stops the [`Frontend`]. It applies changes of the configuration, and gives up
//!   the devices of a node that leaves ([`Drain`]).
//! - `state` holds what all connections and tasks use. It checks bans, and whether another node has a newer configuration.
//! - `active_limits` makes the limits of a tenant at its first use.
//! - `clock` provides time and random numbers, which a simulation replaces ([`Environment`]).
//!
//! The path of a message:
//! - `stream` defines the byte stream to a device, over TCP or another protocol ([`DeviceStream`], [`HttpLogin`]).
//! - `connection` is the task that serves one device.
//! - `publish` finds the receivers of a message and hands it to them. It also publishes wills and `$SYS` topics.
//! - `outbox` holds the messages that wait for one client.
//! - `tenant` holds what this node keeps in memory for each tenant, and `store_bounds` says how much the stores may hold for it.
//! - `fairness` keeps busy connections and tenants from delaying quiet ones.
//!
//! Other nodes:
//! - `peers` calls the other front ends of a cluster.
//! - `cluster` handles their calls, and renews this node's leases.
//!
//! Operating:
//! - `connected` finds this node's connections from outside their tasks.
//! - `management` carries out the control plane's requests about clients, sessions and subscriptions.
//! - `counts` counts the messages and bytes of each tenant, and `metrics` those of all tenants ([`Metrics`]).
//! - `diagnostics` keeps each tenant's last drops and live traces.
//! - `usage` measures what tenants use of their limits ([`UsageMeter`]), and reads their meters ([`MeterReader`]).
//! - `event_log` runs the readers of each tenant's event log, and says how its events look.
//! - `background` removes what has expired or ended ([`Background`]).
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

mod active_limits;
mod background;
mod clock;
mod cluster;
mod connected;
mod connection;
mod counts;
mod diagnostics;
mod event_log;
mod fairness;
mod frontend;
mod management;
mod metrics;
mod outbox;
mod peers;
mod publish;
mod state;
mod store_bounds;
mod stream;
mod tenant;
mod usage;

pub use background::Background;
pub use clock::Environment;
pub use event_log::LogError;
pub use event_log::render::{LastEnd, LastSeen};
pub use frontend::drain::Drain;
pub use frontend::stores::{Stores, StoresError};
pub use frontend::{Frontend, Services, TenantLive};
pub use management::error::RequestError;
pub use management::event_log::{EventPage, EventQuery, LastSeenPage, ReaderStatus};
pub use metrics::{
    ConnectCounts, Counter, DropReason, Drops, Gauge, LimitCounts, Metrics, ReasonCounts,
};
pub use stream::DeviceStream;
pub use stream::http_login::{CurrentRetained, HttpLogin, IF_VERSION_PROPERTY, RetainedUnreadable};
pub use tenant::response_locks::RESPONSE_LOCK_PREFIX;
pub use tessera_events::{Events, LogEvent, LogReaders};
pub use tessera_login::{HttpCaller, LoginOptions, Peer, PeerDetails, TenantCopier};
pub use usage::meter_reader::MeterReader;
pub use usage::{UsageMeter, UsageReports};
