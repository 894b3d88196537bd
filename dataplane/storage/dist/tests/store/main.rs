//! The store of routes over a real engine, on one node and on several.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod cluster;
mod one_node;
mod remote;
