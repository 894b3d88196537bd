//! The configuration, driven through signed lines as a control plane sends them.

#![expect(
    clippy::unwrap_used,
    reason = "helpers of tests fail as tests do: by a panic"
)]

mod catch_up;
mod copies;
mod crash;
mod full;
mod idle;
mod last_change;
mod listeners;
mod lost_conversions;
mod model;
mod objects;
mod poison;
mod provided;
mod races;
mod streams;
mod support;
mod versions;
