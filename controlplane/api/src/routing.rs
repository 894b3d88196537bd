//! How a request reaches its handler.
//!
//! - `edge`: what happens to every request: its id, its bounds, and how a refusal is written.
//! - `node_channel`: how nodes prove themselves, and the encryption of their bodies.
//! - `resource`: what a file of `routes` hands over. `handler` gives all handlers one type.
//! - `action_routes`: resources whose name is also that of an action.
//! - `query_routes`: aliases of routes, with the names that devices choose in the query.

pub(crate) mod action_routes;
pub(crate) mod edge;
pub(crate) mod handler;
pub(crate) mod node_channel;
pub(crate) mod query_routes;
pub(crate) mod resource;
