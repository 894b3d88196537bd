//! Keeps busy connections and tenants from delaying quiet ones (protocols/load.md, Fairness).
//!
//! `turns` bounds how many busy connections run at once. `throttle` limits the work of busy tenants while quiet ones
//! have to wait. `line` lets the connections that wait for a tenant's rate take turns.

pub(crate) mod line;
pub(crate) mod throttle;
pub(crate) mod turns;
