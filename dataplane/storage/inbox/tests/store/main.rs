//! The inbox over a real engine in a temporary folder.

#![expect(
    clippy::unwrap_used,
    reason = "a step of a test that fails ends the test"
)]

mod acknowledgements;
mod backup;
mod erase;
mod full;
mod large;
mod node;
mod owners;
mod queues;
mod restarts;
mod transfers;
mod two_tenants;
