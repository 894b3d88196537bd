//! Several nodes in one process, with devices of one tenant on different nodes. Some nodes fail.

mod failing;
mod large_messages;
mod limits;
mod nodes;
mod routing;
mod takeover;
