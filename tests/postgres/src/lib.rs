//! Starts PostgreSQL for tests and load tests. The product does not use it.
//!
//! # Contents
//! - `shared`: the one server of a test program, with a database for each test. Most tests need only this.
//! - [`Server`]: a server of its own, for a test that stops, replicates or configures it.
//! - [`Database`]: the address of a database, and SQL through `psql`.
//! - [`Daemon`]: a process that ends with this one. [`program`]: finds PostgreSQL's programs.
//!
//! # Decisions
//! - Every call blocks, so that a `static` can start a server, and a `drop` can stop it.

mod daemon;
mod database;
mod programs;
mod server;
#[cfg(feature = "shared")]
pub mod shared;

pub use daemon::{Daemon, Folder, Stop};
pub use database::{Database, SUPERUSER};
pub use programs::program;
pub use server::{Server, ServerOptions, Tcp};
