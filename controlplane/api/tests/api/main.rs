//! The control plane against a real PostgreSQL, over real connections.
//!
//! One private cluster for the process, a database of its own for each test. Nothing is skipped:
//! where no PostgreSQL is found, the tests fail and say what to install.

#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::wildcard_enum_match_arm,
    reason = "all of it is test code, its helpers too: what fails is the test"
)]

mod api_keys;
mod audit;
mod authority;
mod bans;
mod billing;
mod branding;
mod browser_sign_in;
mod change_batches;
mod check_ins;
mod client_activity;
mod clients;
mod connect_attempts;
mod control_planes;
mod conversions;
mod credentials;
mod custom_domains;
mod database_tls;
mod deletions;
mod diagnosis;
mod document;
mod dumps;
mod endpoints;
mod errors;
mod events;
mod filters;
mod history;
mod hostile;
mod idempotency;
mod identity;
mod idle_tenants;
mod integrations;
mod issuers;
mod jobs;
mod logical_replication;
mod logins;
mod lost_changes;
mod mail;
#[path = "../../../../tests/servers/mailbox.rs"]
mod mailbox;
mod messages;
mod metrics;
mod migration_locks;
mod objects;
mod oidc;
mod omissions;
mod organizations;
mod outage;
mod own_limits;
mod owner_control;
mod people;
mod people_rig;
mod pgbouncer;
mod plans;
mod policies;
mod postgres;
mod precedences;
mod preconditions;
mod pruning;
mod push;
mod queries;
mod queues;
mod quotas;
mod registry;
mod released;
mod released_api;
mod request_log;
mod reserved_slugs;
mod rig;
mod row_security;
mod settings;
mod sign_up;
mod stored;
mod streams;
mod templates;
mod tenant_health;
mod tenant_search;
mod tenants;
mod tokens;
mod usage;
mod variables;
mod webhook_urls;
mod webhooks;
mod write_budgets;
