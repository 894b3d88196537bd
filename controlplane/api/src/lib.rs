//! The REST API on axum; wires the control plane.
//!
//! # Contents
//! - [`control`]: [`Control`] and [`run`]: from options to a serving process.
//! - [`options`]: [`ControlOptions`] and the key files.
//! - [`document`]: the API document, made from the routes.
//! - `edge`: what happens to every request: its id, its bounds, and how a refusal is written.
//! - `request_log`: the log line and the span of each request. `metrics`: the pages for Prometheus.
//! - `permits`, `request_rates`: how many requests are handled at once, and how many a customer may make.
//!   `fair_permits`: how many streams and other long requests a customer may have at once.
//! - `json`, `extract`: strict bodies, parameters and paths; `contract`: what the document says of them.
//! - `caller`: who is calling, and what it may do. `visible`: the tenant or organization that its path names.
//!   `references`: the organization or plan that its body names.
//! - `user_session`: the user of a cookie. `visitor`: a request without a caller, such as a sign-in. `public_url`: the origin
//!   and the cookies of both. `client_address`: where a request comes from.
//! - `passwords`, `password_hashing`, `links`, `members`: what the routes of people share.
//! - `second_factor`: checks codes. `reauthentication`, `account_notices`: what comes before and after a change to an account.
//! - `node_requests`: sends requests to the nodes. `forwarding`: through other control planes, if they must.
//! - `event_requests`: reads a tenant's event log on its nodes, and `read_events` is one page of it. `event_streams` follows
//!   the log, through the tenant's entry in `event_feeds`. `organization_streams` follows all logs of an organization, from
//!   an `organization_cursor`.
//! - `write`: one write: authority, idempotency, transaction, waiting for the nodes. `outcome` is what
//!   it came to, `precondition` what its caller has read. `read`: one read.
//! - `audit`: writes the entries of the audit log. `csv`: sends a table as a file. `sse`: sends a stream.
//! - `audit_sampling`: which frequent requests get an entry. `write_budget`: how much a customer may add to the database.
//! - `routes`: a file for each resource, and the nodes' streams: read there how to add one. `resource` is what
//!   such a file hands over. `handler` gives all handlers one type.
//! - `action_routes`: resources whose name is also that of an action.
//! - `query_routes`: aliases of routes, with the names that devices choose in the query.
//! - [`time_limits`]: how long a request may take. `long_requests`: more time for those that sum or search many tenants.
//! - `sharing`: what several control planes learn from each other through the database.
//! - `integrations`: their sealed secrets, what workers are assigned, what they report, and the alerts that follow.
//! - `templates`: gives tenants copies of their templates. `object_limits`: what holds for a copy as for any other object.
//! - `invoice_job`: closes months, and has their invoices mailed. `billing_mail`: the mails about invoices and credit limits.
//! - `jobs`: ending overrides, pruning, purging deleted tenants; each step in one control plane only.
//! - `spend_job`: the job that enforces spend limits, and its notices. `spend_events` takes them to the nodes.
//! - `oidc`: talks to identity providers. `sign_up`: what signing up by mail and through a provider share.
//! - `mail`: queues mail in the transaction of a change. `mail_delivery` sends it.
//! - `database_watch`: which nodes are gone, and whether the database answers.
//! - `ports`: where the API is served.
//!
//! # Invariants
//! - Every refusal is a problem (RFC 9457) with a stable code, the path and the request's id.
//! - Nothing is read of a body before the caller is known or a visitor's origin is checked, nor more of it than its bound.
//! - A tenant or organization that the caller may not see is answered like one that does not exist: the transaction
//!   sees no other one, and scopes are looked at only after it was found.
//! - Only a platform role gets a transaction that sees everything, or an answer under `/v1/platform`.
//! - A change and its entry in the audit log are committed together. An order to nodes has its entry before it is sent.
//! - A write answers within [`ControlOptions::database_limit`], plus [`time_limits::WAIT_LIMIT`] if it waits. Only those in
//!   `long_requests` may take longer.
//!
//! # Decisions
//! - A refusal that was decided inside the transaction (409, 412, …) is stored under its
//!   `Idempotency-Key` like a success; one that never got there (400, 401, 422) is not.
//! - `applied` is counted anew when a stored answer is replayed, since that is what its caller asks.
//! - Connection-level errors that hyper answers by itself (a malformed head, over-long headers) have
//!   no body.
//! - HTTP/1.1 only: a proxy in front speaks other versions.

pub mod control;
mod diagnosis_requests;
pub mod document;
pub mod options;
pub mod time_limits;

mod account_notices;
mod action_routes;
mod app;
mod audit;
mod audit_sampling;
mod billing_mail;
mod caller;
mod client_address;
mod contract;
mod converting;
mod csv;
mod database_watch;
mod device_secret_key;
mod edge;
mod error;
mod event_feeds;
mod event_requests;
mod event_streams;
mod extract;
mod fair_permits;
mod filters;
mod forwarding;
mod handler;
mod integrations;
mod invoice_job;
mod jobs;
mod json;
mod links;
mod list;
mod logins;
mod long_requests;
mod mail;
mod mail_delivery;
mod members;
mod metrics;
mod node_requests;
mod object_limits;
mod oidc;
mod organization_cursor;
mod organization_streams;
mod outcome;
mod password_hashing;
mod passwords;
mod permits;
mod ports;
mod precondition;
mod public_url;
mod publish;
mod push_source;
mod query_routes;
mod quote;
mod raised_level;
mod random;
mod read;
mod read_events;
mod reauthentication;
mod references;
mod request_log;
mod request_rates;
mod resource;
mod restoring;
mod routes;
mod second_factor;
mod shape;
mod sharing;
mod sign_in_requirements;
mod sign_up;
mod spend_events;
mod spend_job;
mod sse;
mod stored;
mod suspension;
mod templates;
mod tenant_health;
mod upgrade;
mod user_session;
mod variables;
mod visible;
mod visitor;
mod write;
mod write_budget;

pub use control::{Control, run};
pub use options::{ControlOptions, MailOptions, TENANT_IN_HOST, TlsOptions};
pub use public_url::{InvalidPublicUrl, PublicUrl};
pub use tessera_egress::OutboundProxy;
pub use tessera_http_server::CertificateFiles;
