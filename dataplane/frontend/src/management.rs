//! Carries out the control plane's requests about a tenant's clients, which come from the REST API.
//!
//! `requests` dispatches them. `clients` lists clients, and `client_search` those that match a filter. `sessions` ends
//! connections and sessions, and `subscriptions` lists and changes subscriptions. `credentials` tells which credentials are
//! in use.

mod client_search;
mod clients;
mod credentials;
pub(crate) mod error;
mod requests;
mod sessions;
mod subscriptions;
