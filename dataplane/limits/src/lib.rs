//! What each tenant may do now: connections counted exactly, rates metered, both changed live.
//!
//! # Contents
//! - [`Directory`]: the tenants in use. Their limits are set at the first use, and released when they are idle.
//! - [`TenantLimits`]: one tenant's limits. Connections hold it and ask it.
//! - [`ConnectionPermit`]: one counted connection, given back when it is dropped. [`PermitRef`] finds it.
//! - [`TenantRate`]: the rates of a tenant; [`Demand`]: how nodes share them; [`ClientRates`], [`SendRates`]: those
//!   of one connection.
//! - [`Refusal`]: which limit, how much, on which plan, until when. Nothing is refused without one.
//!
//! # Invariants
//! - At the moment of a grant there are at most as many permits as `connections` says, whatever was
//!   raised, lowered, removed or set again meanwhile. Lowering cuts nobody off.
//! - Over any span of time the publishes admitted take no more than that span plus the burst,
//!   [`BURST_SECONDS`], each publish taking one second divided by the rate that admitted it. No
//!   change of the limit gives back what was used. A larger share of it does, down to what the whole tenant has used.
//! - What is not known to be allowed is refused: a limit of 0, a suspended tenant, a removed one
//!   (also through an `Arc` from before).
//! - No clock: the time is an argument. If it stands still or jumps, at most one burst passes.
//!
//! # Cost
//! A check of publishes is two atomic loads and one exchange, without a lock; a connection takes a
//! lock of its tenant's; a look-up in the directory is one hash under a shared lock. A tenant gets
//! its meters when it is first used. A refusal copies the plan's name.
//!
//! # Decisions
//! - **What was used stays when the rate changes.** governor fixes a rate at construction. A new limiter would
//!   have to take over what the old one had counted, while checks still run. So only the rate is replaced. What
//!   was used is kept beside it, as the moment at which a whole burst is available again: in time rather than in
//!   messages, so that it means the same under every rate. Only debts for work that was done already are forgotten.
//! - **Two connections can share a permit.** Taking over a live session must always pass, also
//!   at the limit. With [`ConnectionPermit::take_over`] the new connection shares the permit of the old one, so
//!   that the two count as one until the old one is closed.

#![warn(missing_docs)]

mod connections;
mod directory;
mod permit;
mod rate;
mod reconnects;
mod refusal;
mod shares;
mod tenant;
mod terms;

pub use directory::Directory;
pub use permit::{ConnectionPermit, PermitRef};
pub use rate::BURST_SECONDS;
pub use refusal::{Refusal, RefusalCause};
pub use shares::{Demand, PerRate, SHARE_EVERY, TenantRate, per_second};
pub use tenant::{ClientRates, Delay, SendRates, Sendable, TenantLimits};
pub use terms::TenantStanding;
