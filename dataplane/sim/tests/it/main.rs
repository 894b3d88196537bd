//! Short runs of the simulations: of the storage engine (`seeds`), of the whole data plane (`service`), and of limits.

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a test that fails says where"
)]

mod limits;
mod seeds;
mod service;
