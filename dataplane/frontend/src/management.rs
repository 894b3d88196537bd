//! Carries out the control plane's requests about a tenant's clients, which come from the REST API.
//!
//! `requests` dispatches them. `clients` lists clients, `sessions` ends connections and sessions, and `subscriptions`
//! lists and changes subscriptions.

mod clients;
pub(crate) mod requests;
mod sessions;
mod subscriptions;
