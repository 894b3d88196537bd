//! All SQL of the control plane: PostgreSQL through sqlx, one file for each kind of row.
//!
//! # Contents
//! - [`Store`]: the pool, as the restricted role; [`Tx`]: one transaction. Its [`View`] says which rows it may
//!   see.
//! - [`migrate()`]: brings a database up to date, as its owner. `pooler`: what PgBouncer needs.
//! - `connect`: the first connection. For certificates that sqlx cannot verify, it uses `tls_relay` and `tls_client`.
//! - [`tenants`], [`credentials`], [`objects`], [`quotas`], [`organizations`], [`plans`], [`api_keys`]: the resources.
//!   [`credential_writes`] changes credentials, `credential_proofs` how they are proved, `credential_uses` when they were
//!   last used. [`credential_imports`] creates many at once, and [`credential_search`] finds them by a filter.
//!   `credential_labels` pushes their labels.
//!   `tenant_search` does the same for tenants. `totals`: how many tenants there are, and what they use together.
//! - [`integrations`], each with its managed credential; [`integration_workers`] and [`assignments`]: who runs them; [`integration_alerts`]:
//!   how their customers hear of trouble.
//! - [`templates`] of organizations; [`template_rollouts`]: which revision of its template each tenant has.
//! - People: [`users`], [`user_sessions`], [`members`], [`links`]. [`attempts`] counts what may happen only so often.
//! - [`changes`]: the revision counter, and the changes that are sent to nodes; [`snapshot`]: the whole
//!   configuration at one revision.
//! - [`deletions`]: deleted tenants, until every node has removed their data; [`unknown_tenants`]: data that
//!   nodes have of others. [`reserved_slugs`]: the slugs that deleted tenants leave.
//! - `purge`: deletes the rows of a deleted tenant in steps. `prune`: the same for expired rows.
//! - `backups`: the configuration of a tenant for a backup, and from one; [`restores`]: how far each restore is;
//!   `last_backup`: how old the newest backup is.
//! - [`check_ins`]: which nodes belong to the installation. `connect_error`: why the pool gets no connection.
//! - [`branding`]: the product's name and links.
//! - [`second_factors`]: those of users, and who must have one.
//! - [`older_secrets`]: how many may need a former server key.
//! - [`single_sign_on`]: who needs the provider of an organization. [`browser_sign_ins`]: programs that wait for an approval.
//! - [`mail`]: mail that waits for the SMTP server. [`identity_providers`], [`sign_up`]: how people sign in and up without an invitation.
//! - [`billing`]: prices, invoices and spend limits.
//! - [`audit`]: adds entries to the audit log; [`audit_pages`] reads it.
//! - [`idempotency`]: stored answers. `write_budgets`: how much customers may add to these and to the audit log.
//! - For several control planes: [`listen`] tells each what the others wrote, [`forwarded`] has requests to nodes and their
//!   responses, and [`jobs`] lets one of them do each step of a job.
//! - [`nodes`]: what nodes have applied; [`reports`]: what else they report, each report counted once;
//!   [`refused_connections`]: devices that could not connect; [`usage`]: what tenants use of their limits.
//! - `metering` adds what tenants have used to its history, and [`usage_history`] reads that.
//!
//! # Invariants
//! - Every transaction first declares which rows it may see; without that it sees none. Row security holds for
//!   every statement: the store does not start with a role that can bypass it.
//! - Nothing is kept in a session of PostgreSQL but LISTEN, and cached statements where no pooler is in between. Each
//!   transaction sets its role and its time-outs.
//! - A change that nodes need takes the next revision in the same transaction. Locks are taken in the order
//!   organization, tenant, template, integration, credential, counter, version of the assignments, write budget.
//! - No statement grows with a tenant: lists are paged, counts are capped, deletions take steps, and no cascade leads
//!   to an unbounded number of rows.
//! - Of a secret only the digest is stored, of a password only the hash. The secrets of webhooks are stored whole:
//!   nodes sign with them. Those of integrations are sealed.
//!
//! # Decisions
//! - A change is stored whole, as it is pushed, so that what a node gets is what was committed. The changes of an import
//!   share rows, because a row costs far more than its bytes.
//! - Queries are checked at compile time against `.sqlx`; `prepare-queries.sh` writes it and a test
//!   of `tessera-api` compares it with a database. A build needs no database.
//! - Deleting a tenant deletes its own row at once, and leaves one that says so for ever: a node that was away
//!   still has the tenant's data, and nothing but a deletion may erase it.

pub mod api_keys;
pub mod assignments;
pub mod attempts;
pub mod audit;
pub mod audit_pages;
mod backups;
pub mod billing;
pub mod branding;
pub mod browser_sign_ins;
pub mod changes;
pub mod check_ins;
mod connect_error;
pub mod conversions;
pub mod credential_imports;
mod credential_labels;
mod credential_proofs;
pub mod credential_search;
mod credential_uses;
pub mod credential_writes;
pub mod credentials;
pub mod deletions;
pub mod error;
mod event_logs;
pub mod forwarded;
pub mod idempotency;
pub mod identity_providers;
pub mod integration_alerts;
pub mod integration_subscriptions;
pub mod integration_workers;
pub mod integrations;
pub mod jobs;
mod last_backup;
pub mod links;
pub mod listen;
mod lost_changes;
pub mod mail;
pub mod members;
mod metering;
pub mod migrate;
pub mod nodes;
pub mod objects;
pub mod older_secrets;
mod organization_suspensions;
pub mod organizations;
mod owner_control;
pub mod plans;
mod precedences;
mod prune;
mod purge;
pub mod quotas;
pub mod refused_connections;
pub mod reports;
pub mod reserved_slugs;
mod restored_configuration;
pub mod restores;
pub mod second_factors;
pub mod sign_up;
pub mod single_sign_on;
pub mod snapshot;
mod sponsors;
pub mod store;
pub mod template_rollouts;
pub mod templates;
pub mod tenants;
pub mod unknown_tenants;
pub mod usage;
pub mod usage_history;
pub mod user_sessions;
pub mod users;
mod write_budgets;

mod connect;
mod convert;
mod findings;
mod pooler;
mod sealing;
mod tenant_health;
mod tenant_search;
mod tls_client;
mod tls_files;
mod tls_relay;
mod totals;

pub use api_keys::{ApiKeyNew, ApiKeyRow, CreateApiKeyError, DeleteApiKeyError};
pub use assignments::ActiveTenant;
pub use attempts::Attempt;
pub use audit::{AuditLogs, AuditOrigin, AuditRecord};
pub use audit_pages::{ActorFilter, AuditId, AuditLog, AuditPage, AuditQuery, AuditRow};
pub use branding::BrandingRow;
pub use browser_sign_ins::BrowserSignInRow;
pub use changes::ConfigHeadRow;
pub use check_ins::{CheckInRow, CheckedIn};
pub use conversions::ConversionRow;
pub use credential_imports::{CredentialToImport, ImportRefusal};
pub use credential_search::{CredentialFilter, FoundCredentials};
pub use credential_writes::{
    CredentialNew, CredentialUpdate, PasswordUpdate, SecretNew, StoredMessages,
    WriteCredentialError,
};
pub use credentials::{CertificateRow, CredentialRef, CredentialRow, PasswordRow, SecretRow};
pub use deletions::{DeletionRow, ErasureRow};
pub use error::StoreError;
pub use findings::DueWarnings;
pub use forwarded::ForwardedRequest;
pub use idempotency::{Claim, StoredResponse};
pub use identity_providers::{IdentityOwner, IdentityRow, ProviderRow, ProviderSettings};
pub use integration_alerts::{ClaimedAlert, DueCheck, FinishedCheck};
pub use integration_workers::WorkerRow;
pub use integrations::{IntegrationNew, IntegrationRow, ManagedBy, SecretsAtRest};
pub use jobs::ClaimedJob;
pub use links::{InvitedRole, LinkCreator, LinkPurpose, LinkRequest, LinkRow};
pub use listen::{News, NewsListener};
pub use mail::{ClaimedMail, MailBacklog, MailId};
pub use members::{MemberRow, MembershipRow};
pub use migrate::{MigrateError, migrate};
pub use nodes::NodeRow;
pub use objects::{CreateObjectError, ObjectRow, PolicyUsers};
pub use organizations::{
    CreateOrganizationError, OrganizationNew, OrganizationRef, OrganizationRow,
};
pub use plans::PlanRow;
pub use quotas::{EndedOverrides, QuotaRows};
pub use refused_connections::{REFUSALS_PER_TENANT_MAX, RefusedConnectionRow};
pub use reserved_slugs::ReservedSlugRow;
pub use restores::{RestoreRow, RestoreStage};
pub use second_factors::{SecondFactorRow, SecondFactorSettingsRow};
pub use sign_up::SignUpRow;
pub use snapshot::SnapshotReader;
pub use store::{Savepoint, Store, StoreOptions, Tx, View};
pub use template_rollouts::{RolloutCounts, TemplateFailureRow};
pub use templates::TemplateRow;
pub use tenant_health::{ReportedTenant, ReportsPage};
pub use tenant_search::TenantFilter;
pub use tenants::{
    CreateTenantError, TenantNew, TenantRef, TenantRow, TenantTemplate, TenantUpdate,
};
pub use unknown_tenants::UnknownTenantRow;
pub use usage::{NearLimitRow, UsageRow, dropped_by_reason};
pub use usage_history::{TenantUsageRow, UsageOf};
pub use user_sessions::{SessionFacts, UserSessionNew, UserSessionRow};
pub use users::{UserNew, UserRow};
pub use write_budgets::BudgetUsedUp;
