//! All SQL of the control plane: PostgreSQL through sqlx, one file for each kind of row.
//!
//! # Contents
//! - [`Store`]: the pool, as the restricted role; [`Tx`]: one transaction. Its [`View`] says which rows it may
//!   see.
//! - [`migrate()`]: brings a database up to date, as its owner. `pooler`: what PgBouncer needs.
//! - [`tenants`], [`credentials`], [`objects`], [`quotas`], [`organizations`], [`plans`], [`api_keys`]: the resources.
//!   [`credential_writes`] changes credentials, `credential_proofs` how they are proved.
//! - [`changes`]: the revision counter, and the changes that are sent to nodes; [`snapshot`]: the whole
//!   configuration at one revision.
//! - [`deletions`]: deleted tenants, until every node has removed their data; [`unknown_tenants`]: data that
//!   nodes have of others.
//! - `purge`: deletes the rows of a deleted tenant in steps. `prune`: the same for expired rows.
//! - `backups`: the configuration of a tenant for a backup, and from one; [`restores`]: how far each restore is.
//! - [`check_ins`]: which nodes belong to the installation. `connect_error`: why the pool gets no connection.
//! - [`older_secrets`]: how many may need a former server key.
//! - [`idempotency`]: stored answers.
//! - For several control planes: [`listen`] tells each what the others wrote, [`forwarded`] has requests to nodes and their
//!   responses, and [`jobs`] lets one of them do each step of a job.
//! - [`nodes`]: what nodes have applied; [`reports`]: what else they report, each report counted once;
//!   [`refused_connections`]: devices that could not connect; [`usage`]: what tenants use of their limits.
//!
//! # Invariants
//! - Every transaction first declares which rows it may see; without that it sees none. Row security holds for
//!   every statement: the store does not start with a role that can bypass it.
//! - Nothing is kept in a session of PostgreSQL but LISTEN, and cached statements where no pooler is in between. Each
//!   transaction sets its role and its time-outs.
//! - A change that nodes need takes the next revision in the same transaction, after all other locks. Locks are taken in the order tenant, credential, counter.
//! - No statement grows with a tenant: lists are paged, counts are capped, deletions take steps, and no cascade leads
//!   to an unbounded number of rows.
//! - Of a secret only the digest is stored, of a password only the hash. The secrets of webhooks are stored whole:
//!   nodes sign with them.
//!
//! # Decisions
//! - A change is stored whole, as it is pushed, so that what a node gets is what was committed.
//! - Queries are checked at compile time against `.sqlx`; `prepare-queries.sh` writes it and a test
//!   of `tessera-api` compares it with a database. A build needs no database.
//! - Deleting a tenant deletes its own row at once, and leaves one that says so for ever: a node that was away
//!   still has the tenant's data, and nothing but a deletion may erase it.

pub mod api_keys;
mod backups;
pub mod changes;
pub mod check_ins;
mod connect_error;
mod credential_proofs;
pub mod credential_writes;
pub mod credentials;
pub mod deletions;
pub mod error;
pub mod forwarded;
pub mod idempotency;
pub mod jobs;
pub mod listen;
pub mod migrate;
pub mod nodes;
pub mod objects;
pub mod older_secrets;
pub mod organizations;
pub mod plans;
mod prune;
mod purge;
pub mod quotas;
pub mod refused_connections;
pub mod reports;
pub mod restores;
pub mod snapshot;
pub mod store;
pub mod tenants;
pub mod unknown_tenants;
pub mod usage;

mod convert;
mod pooler;
mod tls_files;

pub use api_keys::{ApiKeyNew, ApiKeyRow, CreateApiKeyError, DeletePlatformKeyError};
pub use changes::{CommittedChange, ConfigHeadRow};
pub use check_ins::{CheckInRow, CheckedIn};
pub use credential_writes::{
    CredentialNew, CredentialUpdate, PasswordUpdate, SecretNew, StoredMessages,
    WriteCredentialError,
};
pub use credentials::{CertificateRow, CredentialRef, CredentialRow, PasswordRow, SecretRow};
pub use deletions::{DeletionRow, ErasureRow};
pub use error::StoreError;
pub use forwarded::ForwardedRequest;
pub use idempotency::{Claim, StoredResponse};
pub use jobs::ClaimedJob;
pub use listen::{News, NewsListener};
pub use migrate::{MigrateError, migrate};
pub use nodes::NodeRow;
pub use objects::{CreateObjectError, ObjectRow, PolicyUsers};
pub use organizations::{
    CreateOrganizationError, OrganizationNew, OrganizationRef, OrganizationRow,
};
pub use plans::PlanRow;
pub use quotas::QuotaRows;
pub use refused_connections::RefusedConnectionRow;
pub use restores::{RestoreRow, RestoreStage};
pub use snapshot::SnapshotReader;
pub use store::{Store, StoreOptions, Tx, View};
pub use tenants::{CreateTenantError, TenantNew, TenantRef, TenantRow, TenantUpdate};
pub use unknown_tenants::UnknownTenantRow;
pub use usage::{NearLimitRow, UsageRow};
