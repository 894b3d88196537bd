//! What the routes of integrations and those of their workers share.
//!
//! All state is in the database, so a worker may send each poll to another control plane.
//!
//! - `target`: checks the target of a request. `secrets`: takes its secrets out, and seals them. `wanted`: writes both.
//! - `opened`: a stored integration with its secrets, as REST and workers get it.
//! - `progress`: what its consumers have reported. `reports` stores that, and `waiting` waits for it.
//! - `quotes`: who sees a target's own words. `backlogs`: the figures that only nodes know.
//! - `alerts`: the job that finds trouble. `alert_events` and `alert_mail` tell the customer.
//! - `recovery`: integrations from a backup, and those under a former server key.

pub(crate) mod alert_events;
mod alert_mail;
pub(crate) mod alerts;
pub(crate) mod backlogs;
pub(crate) mod opened;
pub(crate) mod progress;
pub(crate) mod quotes;
pub(crate) mod recovery;
pub(crate) mod reports;
pub(crate) mod secrets;
pub(crate) mod target;
pub(crate) mod waiting;
pub(crate) mod wanted;
