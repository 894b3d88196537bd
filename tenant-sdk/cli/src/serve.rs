//! `tessera node` and `tessera control`: read options and key files, then run the server.

mod control;
mod node;
mod node_file;
mod process;

pub(crate) use self::control::ControlArgs;
pub(crate) use self::node::NodeArgs;
