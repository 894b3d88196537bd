//! Carries out the control plane's requests about a tenant's clients, which come from the REST API.
//!
//! `requests` dispatches them. `clients` lists clients, and `client_search` those that match a filter. `sessions` ends
//! connections and sessions, and `subscriptions` lists and changes subscriptions. `credentials` tells which credentials are
//! in use. `stored` dispatches the requests about `retained` messages, `queues` and the `receivers` of a topic.
//! `sorted_clients` reads all clients, from which `client_selection` takes a sorted page.
//! `diagnosis` inspects a client, previews a policy, and serves traces.
//! `event_log` reads events and when clients were last seen. `integrations` repairs their sessions after a restore.

mod client_search;
mod client_selection;
mod clients;
mod credentials;
mod diagnosis;
pub(crate) mod error;
pub(crate) mod event_log;
mod excerpt;
mod integrations;
mod queue_entries;
mod queues;
mod receivers;
mod requests;
mod retained;
mod sessions;
mod sorted_clients;
mod stored;
mod subscriptions;
