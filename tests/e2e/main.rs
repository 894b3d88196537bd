//! End-to-end tests: `tessera dev` with its real processes, PostgreSQL and real MQTT clients.

#![expect(
    clippy::unwrap_used,
    reason = "a test ends at what it did not expect; this lint knows test functions only"
)]

mod backup;
mod belonging;
mod clients;
mod cluster;
mod cluster_page;
mod command_line;
mod control_planes;
mod customers_page;
mod database;
mod deletion;
mod demo;
mod dev;
mod devices;
mod doctor;
mod every_client;
mod every_limit_kind;
mod figures;
mod first_message;
mod first_month;
mod full_disk;
mod full_tenant_warnings;
mod http_messages;
mod import;
mod import_rights;
mod installation;
mod integration_alerts;
mod integrations;
mod integrations_page;
mod isolation;
mod lifecycle;
mod limits;
mod listeners;
#[path = "../servers/mailbox.rs"]
mod mailbox;
mod members;
mod monitoring;
mod outage;
mod owner_control;
mod pages;
mod people;
mod presence;
mod provided_limits;
mod refusals;
mod released;
mod shared_state;
mod sign_in;
mod single_node;
mod standalone;
mod stored;
mod templates;
mod tenants;
mod terminal;
mod tokens;
mod usage;
mod why;
