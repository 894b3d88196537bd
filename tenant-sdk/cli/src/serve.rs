//! `tessera node` and `tessera control`: read options and key files, then run the server.

mod control;
mod log;
mod node;
mod node_file;
mod process;
#[cfg(test)]
mod reference;
mod traces;

pub(crate) use self::control::ControlArgs;
pub(crate) use self::node::NodeArgs;
