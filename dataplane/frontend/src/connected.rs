//! Finds the connections of this node from outside their tasks.
//!
//! `index` has them by tenant, and `expiring` by the time at which their token expires. `mailboxes` holds requests that
//! only a connection's own task can carry out.

pub(crate) mod credential_uses;
pub(crate) mod expiring;
pub(crate) mod index;
pub(crate) mod mailboxes;
