//! What happened to a tenant's devices, for its webhooks and its list of refused connections.
//!
//! ```text
//! front end ─ Event ─> Events ─┬─> LogCollector: the node's log, on level DEBUG
//!                              ├─> Webhooks: a queue and a task for each webhook of a tenant
//!                              └─> RefusedConnections ─> reports to the control plane
//! event log ─ LogEvent ─> Webhooks: one batch at a time, until it is accepted
//! ```
//!
//! # Where to find what
//! - [`Event`]: all that is told, and the names that webhooks get.
//! - [`Events`]: hands events over. [`TenantEvents`]: the same for a tenant with connections, whose answer to "does
//!   anybody want events?" costs two reads of memory.
//! - [`EventCollector`]: who gets events. To add one, implement it and name it where the node starts.
//! - [`LogEvent`]: an event that went through a tenant's event log instead. [`LogReaders`]: who gets those.
//! - [`Findings`]: what the control plane must learn for the health of tenants, such as a webhook that fails.
//!
//! # Invariants
//! - Reporting never waits: not for the network, and not for another tenant.
//! - Every queue is bounded. What finds no room is dropped, counted, and the webhook is told how many.

#![warn(missing_docs)]

mod collector;
mod envelope;
mod event;
mod findings;
mod log;
mod logged;
mod message;
mod refused;
mod sample;
mod webhooks;

pub use collector::{EventCollector, Events, Occurrence, Sampled, TenantEvents};
pub use event::{Device, EndedBy, Event, RefusedConnection, SHORT_TEXT_MAX, short_text};
pub use findings::Findings;
pub use log::LogCollector;
pub use logged::{LogEvent, LogReaders};
pub use refused::{LISTED_MAX, MERGED_FOR, RefusedConnections};
pub use webhooks::{Webhooks, bounds};
