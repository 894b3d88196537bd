//! How many requests are handled, so that no customer takes another's share.
//!
//! `permits` bounds those at once, `request_rates` those of a second, and `fair_permits` streams and other long ones.

pub(crate) mod fair_permits;
pub(crate) mod permits;
pub(crate) mod request_rates;
