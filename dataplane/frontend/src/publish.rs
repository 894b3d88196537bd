//! Delivers a published message to its receivers.
//!
//! `targets` finds the receivers, and `route` hands the message to them. `will`, `system_topics` and `event_topics`
//! publish the messages that the server itself sends.

pub(crate) mod event_topics;
pub(crate) mod interleaving;
pub(crate) mod room;
pub(crate) mod route;
pub(crate) mod system_topics;
pub(crate) mod targets;
pub(crate) mod will;
