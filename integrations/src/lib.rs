//! The integration worker: a process without a disk that moves tenants' messages to and from their own systems.
//!
//! # Contents
//! - [`run`], [`WorkerOptions`]: the process. `worker` polls the control plane, and keeps the assigned consumers running.
//! - `consumer`: takes messages from one MQTT session, writes them to the target, and acknowledges them. Its `rule` decides what
//!   follows a `failure`.
//! - `pool`: lets the consumers of an organization share a few connections to a target, and its writes.
//! - `target`: HTTP, PostgreSQL, Kafka and MQTT. `record`: what they are given. `egress`: the only way to them.
//! - `broker`: MQTT connections, to the installation's nodes and to a tenant's other broker. `via`: prevents loops between them.
//! - `status` and `metrics`: what tenants and operators are told.
//!
//! # Invariants
//! - A message is acknowledged only when the target or the queue of dead letters has it, when it would go back to where it
//!   came from, or when it is counted as dropped.
//! - A message becomes a dead letter only if it fails alone while the target accepts something else.
//! - A consumer has one batch in flight, and at most 512 unacknowledged messages. A kill repeats no more than these.
//! - The bytes of received messages are bounded for each consumer, and for each tenant or integration of a template.
//! - Only a pool holds messages of two tenants, and both are of one organization. No error quotes another tenant's message.
//!
//! # Decisions
//! - The broker's queue is the only buffer. A batch is tried again from memory, because each redelivery is billed.
//! - Sessions belong to the integration, so MQTT's takeover fences off a former worker. It connects again only if the control
//!   plane confirms its assignment afterwards.
//! - Without the control plane, consumers go on with what they know.
//! - An inward integration is the same consumer with its ends exchanged.

#![warn(missing_docs)]

mod batch_size;
mod broker;
mod consumer;
mod egress;
mod failure;
mod metrics;
mod options;
mod pool;
mod quote;
mod record;
mod status;
mod system;
mod targets;
mod via;
mod worker;

pub use options::WorkerOptions;
pub use worker::run;
