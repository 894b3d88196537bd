//! Gives tenants copies of their templates.
//!
//! A copy is an ordinary object or integration with a mark, so nodes know nothing of templates.
//!
//! - `copying`: makes one tenant equal to a template. `attaching`: the same for a request that names a template.
//! - `rollout`: the job that does it for all tenants after a change.
//! - `managed`: refuses writes to copies. `forced`: the parameter with which a request may discard backlogs.
//! - `awaited_copies`: lets a write wait until the copies of integrations have subscribed.
//! - `recovery`: attached tenants from a backup, and templates under a former server key.

pub(crate) mod attaching;
pub(crate) mod awaited_copies;
pub(crate) mod copying;
pub(crate) mod forced;
pub(crate) mod managed;
pub(crate) mod recovery;
pub(crate) mod rollout;
