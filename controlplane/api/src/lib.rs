//! The REST API on axum; wires the control plane.
//!
//! # Contents
//! Each group uses only those below it, and its own.
//!
//! - The process. [`control`] has [`Control`] and [`run`]. `jobs` works in the background, each step in one control plane only.
//!   [`document`] makes the API document from the routes.
//! - `routes`: a file for each resource, and the nodes' streams. Read there how to add one.
//! - The subjects that routes and jobs share: `people`, `billing`, `tenants`, `events`, `nodes`, `integrations`, `templates`
//!   and `converting`.
//! - The way of a request: `routing` finds its handler, `access` its caller, `input` reads it, `request` carries it out, and
//!   `shape` gives rows the form of the answer. `restoring` refuses what would disturb a restore.
//! - `app`: the state that all requests share.
//! - What that state is made of: `admission`, `telemetry`, `contract`, `mail`, `oidc`, `public_url`, `error`, [`options`] and
//!   [`time_limits`].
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
pub mod document;
pub mod options;
pub mod time_limits;

mod access;
mod admission;
mod app;
mod billing;
mod contract;
mod converting;
mod error;
mod events;
mod input;
mod integrations;
mod jobs;
mod mail;
mod nodes;
mod oidc;
mod people;
mod public_url;
mod quote;
mod random;
mod request;
mod restoring;
mod routes;
mod routing;
mod shape;
mod telemetry;
mod templates;
mod tenants;

pub use control::{Control, run};
pub use options::{ControlOptions, MailOptions, TENANT_IN_HOST, TlsOptions};
pub use public_url::{InvalidPublicUrl, PublicUrl};
pub use tessera_egress::OutboundProxy;
pub use tessera_http_server::CertificateFiles;
