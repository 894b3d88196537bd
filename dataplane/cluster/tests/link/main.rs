//! Nodes that call each other over sockets of this machine.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]

mod calls;
mod engines;
mod gone;
mod join;
mod members;
mod nodes;
mod proxy;
mod relay;
