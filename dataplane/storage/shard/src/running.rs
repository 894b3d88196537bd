//! What an open engine consists of, behind its public handles.
//!
//! - `open_engine` has the stores, `open_store` the files and tasks of one, and `replicas` its groups.
//! - `serve` handles the requests of other nodes.

pub(crate) mod open_engine;
pub(crate) mod open_store;
pub(crate) mod replicas;
pub(crate) mod serve;
