//! Types that a newer one has replaced. Programs construct them with all their fields, so they cannot grow: add nothing here.
//!
//! The crate exports these modules under their released paths. A module that also has current types keeps its older ones in a
//! `compat` of its own.

pub mod api_keys;
pub mod credentials;
pub mod organizations;
pub mod plans;
pub mod quotas;
pub mod tenants;
pub mod whoami;
