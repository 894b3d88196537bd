//! What the routes of integrations and those of their workers share.
//!
//! All state is in the database, so a worker may send each poll to another control plane.
//!
//! - `target`: checks the target of a request. `secrets`: takes its secrets out, and seals them.
//! - `opened`: a stored integration with its secrets, as REST and workers get it.
//! - `progress`: what its consumers have reported. `reports` stores that, and `waiting` waits for it.
//! - `recovery`: integrations from a backup, and those under a former server key.

pub(crate) mod opened;
pub(crate) mod progress;
pub(crate) mod recovery;
pub(crate) mod reports;
pub(crate) mod secrets;
pub(crate) mod target;
pub(crate) mod waiting;
