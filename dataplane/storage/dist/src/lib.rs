//! Stores which subscribers get the messages of which topic filter, and finds the subscribers of a
//! topic.
//!
//! # Where to find what
//! - [`Dist`]: the service. Start reading at [`Dist::add_routes`] and [`Dist::tenant`].
//! - [`Route`], [`Receiver`]: what is stored. A persistent session has a persistent route for each of
//!   its filters. Among several nodes, a node has one transient route for each filter that its
//!   connected clients use, so that the other nodes know of them.
//! - [`TenantRoutes`]: the routes of one tenant, readable without a lock. [`Trie`]: a snapshot of
//!   them. [`FilterMap`]: finds the filters that match a topic, also for other maps than routes.
//! - `cleanup`: removes deleted tenants, and finds routes of sessions that have ended.
//! - `keys`: the table of all keys and values. `command`: the commands in the log. `apply`: what
//!   they do to rows. `tries`, `nodes`: routes and node sessions in memory, read from rows.
//!   `radix`: the map below a trie. `lease`: which node session may still act.
//! - `mirror`, `notice`: how a node of a cluster keeps them current.
//!
//! # Invariants
//! - The key of each route begins with its tenant, and each trie belongs to one tenant. So no read
//!   sees two tenants.
//! - When [`Dist::add_routes`] is done, the routes are on disk and in every later snapshot on this
//!   node, and the generation has grown. The same is true for [`Dist::remove_routes`]. A node of a
//!   cluster shows them after [`Dist::catch_up`].
//! - A transient route names its node session. An ended session gets no new route, and its routes
//!   are removed before the node's next session serves clients.
//! - `apply` is deterministic, never panics, and touches at most 1,000 rows.
//! - Nothing is recursive over topics, filters or tries.
//!
//! # Costs
//! Adding or removing a route costs O(length of its key), in rows and in memory, for any number of
//! routes. A tenant without clients costs no memory. Loading a tenant costs O(its routes), in
//! bounded steps. Opening after a restart costs O(transient routes of this node).
//!
//! # Decisions
//! - A trie is a radix tree of bytes, not a tree of topic levels. So a level with a million names
//!   is copied in small parts, like any other. Routes of one filter are leaves like all others, so
//!   a filter with a million receivers also changes in O(log). The price: a [`Route`] is built when
//!   it is matched, so callers keep matches as long as the generation stays the same.
//! - Local rows list the routes of each node session. So ending a session costs O(its routes), and
//!   no scan of the shard.
//! - A node's session has the same number in all shards: where shards differ, the larger number is
//!   taken.
//! - Tries are loaded in steps while changes go on. [`Dist::evict_idle`] drops tries that nobody
//!   uses; the node calls it regularly.
//! - All routes of a tenant are in one shard: shards are split between tenants.
//! - An unknown command is refused. So a group may send a command of a new form only after all its
//!   replicas know it.

#![warn(missing_docs)]

mod apply;
mod cleanup;
mod command;
mod filter_map;
mod key_map;
mod keys;
mod lease;
mod mirror;
mod nodes;
mod notice;
mod own_sessions;
mod radix;
mod route;
mod service;
mod trie;
mod tries;

#[cfg(test)]
mod testing;

pub use cleanup::{PersistentRoute, RouteCursor, RoutePage};
pub use command::Refusal;
pub use filter_map::{FilterEntry, FilterMap};
pub use route::{Receiver, Route, RouteOptions};
pub use service::{
    Dist, DistOpenError, EnterError, LoadError, RENEW_EVERY, Renewal, RenewalOutcome, RouteError,
};
pub use tessera_store_base::{NodeSession, OwnerEpoch, SessionIncarnation};
pub use trie::Trie;
pub use tries::TenantRoutes;
