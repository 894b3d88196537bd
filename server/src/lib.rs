//! The server commands of the program `tessera`. Each reads its options and key files, and then runs a server.
//!
//! # Contents
//! - [`NodeArgs`]: `tessera node`, a data node. `node_file` is its configuration file.
//! - [`ControlArgs`]: `tessera control`, a control plane.
//! - [`IntegrateArgs`]: `tessera integrate`, an integration worker.
//! - [`DevArgs`]: `tessera dev`, a complete installation on one machine.
//! - `process`: signals and limits of a server's process. `log` and `traces`: what it reports about itself.
//!
//! # Invariants
//! - This is the only library that uses both planes.
//! - Environment variables are read by the command line's parser only.

#![warn(missing_docs)]

mod control;
mod dev;
mod integrate;
mod log;
mod node;
mod node_file;
mod process;
#[cfg(test)]
mod reference;
mod traces;

pub use control::ControlArgs;
pub use dev::DevArgs;
pub use integrate::IntegrateArgs;
pub use node::NodeArgs;
