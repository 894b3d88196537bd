//! Work that the members of a cluster do by themselves.
//!
//! - `placement` moves ranges to where the layout wants them. `rebalance` changes the layout by load and size.
//! - `scrub` looks for damaged data. `timekeeper` makes the members agree on the time.

pub(crate) mod placement;
pub(crate) mod rebalance;
pub(crate) mod scrub;
pub(crate) mod timekeeper;
