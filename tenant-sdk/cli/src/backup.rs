//! `tessera backup` and `tessera restore`. `docs/backup.md` describes them for operators.
//!
//! ```text
//! folder or S3 <─ storage ─ take, restore ─ calls ─> control plane ─ questions ─> a node that has the tenant
//!                              contents                   └─> PostgreSQL
//! ```
//! `contents` is the form of a backup, and its check. `folder` has the files of one tenant, which may be in a pack.
//! `all` adds a dump by `database`, and keeps its backups as a `series`. `encryption` is below `storage`.
//! `conversion` is `tessera tenant spread`, which passes a backup from node to node.

mod all;
mod calls;
mod contents;
mod conversion;
mod database;
mod dedicated;
mod encryption;
mod folder;
mod program;
mod progress;
mod restore;
mod series;
mod storage;
mod take;

use std::path::PathBuf;
use std::time::Duration;

use tessera_domain::backup_call::RestoreScope;
use tessera_tenancy::{NodeId, TenantSlug};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::access::ApiArgs;
use crate::output::{Format, Table, note, print};
use crate::units::amount_cell;

pub(crate) use conversion::make_spread;

use all::AllArgs;
use calls::Calls;
use contents::{Backup, Summary};
use database::DatabaseArgs;
use restore::{RestoreOptions, restore};
use series::Series;
use storage::{S3Args, Storage, WriteArgs};
use take::Source;

#[derive(Debug, clap::Args)]
pub(crate) struct BackupArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: BackupAction,
}

#[derive(Debug, clap::Subcommand)]
enum BackupAction {
    /// Back up one tenant: its configuration, sessions, queues and retained messages.
    Tenant {
        /// Tenant ID or slug.
        tenant: String,
        #[command(flatten)]
        to: ToArgs,
    },
    /// Back up all tenants on the nodes.
    Node {
        /// Only the tenants on this cluster node, read from that node.
        node: Option<u64>,
        #[command(flatten)]
        to: ToArgs,
    },
    /// Back up all tenants and then PostgreSQL, and remove old backups. Run it from a timer. Requires `psql` and `pg_dump`.
    All(AllArgs),
    /// Verify that a backup is complete and intact, and list its tenants. Works without a running installation.
    Check {
        #[command(flatten)]
        from: FromArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: RestoreAction,
}

#[derive(Debug, clap::Subcommand)]
enum RestoreAction {
    /// Replace or create a tenant from a backup. Its devices cannot connect during the restore.
    Tenant {
        /// Tenant ID or slug in the backup.
        tenant: String,
        #[command(flatten)]
        from: FromArgs,
        /// Restore to a new tenant with this slug, leaving the original unchanged. The copy gets data, policies, limits and
        /// settings, but no credentials, API keys or webhooks.
        #[arg(long = "as", value_name = "SLUG", conflicts_with_all = ["data_only", "ignore_server_key"])]
        copy: Option<TenantSlug>,
        /// Keep the current credentials, policies, settings and API keys.
        #[arg(long)]
        data_only: bool,
        /// Continue without the backup's server key. Secrets and API keys created under that key will not work.
        #[arg(long, conflicts_with = "data_only")]
        ignore_server_key: bool,
        /// Confirm that the tenant's current data will be lost.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Replace the sessions, queues and retained messages of all tenants in a backup.
    Node {
        #[command(flatten)]
        from: FromArgs,
        /// Confirm that the current data of these tenants will be lost.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Restore an empty PostgreSQL database from `backup all`. Requires `psql` and `pg_restore`, but no control plane.
    Database {
        #[command(flatten)]
        from: FromArgs,
        #[command(flatten)]
        database: DatabaseArgs,
    },
}

#[derive(Debug, clap::Args)]
struct ToArgs {
    /// Destination: a directory or `s3://BUCKET/PREFIX`. Use a new one for each backup.
    #[arg(long, value_name = "PLACE")]
    to: String,
    #[command(flatten)]
    write: WriteArgs,
}

#[derive(Debug, clap::Args)]
struct FromArgs {
    /// The backup: a directory, or `s3://BUCKET/PREFIX`.
    #[arg(long, value_name = "PLACE")]
    from: String,
    /// Use the latest complete backup that `backup all` wrote to this location.
    #[arg(long)]
    newest: bool,
    /// Private key file for an encrypted backup, from `age-keygen`.
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    #[command(flatten)]
    s3: S3Args,
}

impl BackupArgs {
    pub(crate) async fn run(mut self) -> anyhow::Result<()> {
        let (source, to) = match self.action {
            BackupAction::Check { from } => {
                let backup = from.open().await?;
                let checked = backup.check_whole().await?;
                return print_tenants(self.api.output, checked);
            }
            BackupAction::All(all) => {
                let taken = Box::pin(all.run(&mut self.api)).await?;
                return print_tenants(self.api.output, taken);
            }
            BackupAction::Tenant { tenant, to } => (Source::Tenant(tenant), to),
            BackupAction::Node { node, to } => (Source::Node(node.map(NodeId)), to),
        };
        let calls = Calls::new(self.api.client()?);
        let storage = to.write.create(&to.to).await?;
        let taken = take::take(&calls, &storage, &source, None).await?;
        let taken = taken.announce(&calls, &storage, &source).await?;
        print_tenants(self.api.output, taken)
    }
}

impl RestoreArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let calls = || self.api.client().map(Calls::new);
        let restored = match self.action {
            RestoreAction::Database { from, database } => {
                let (backup, database) = (from.open().await?, database.connect().await?);
                let folder = backup.check_dump().await?;
                for object in database.restore(&folder, &backup.index).await? {
                    note(&format!("left out, because it is not Tessera's: {object}"));
                }
                note("the database is restored");
                return Ok(());
            }
            RestoreAction::Tenant {
                tenant,
                from,
                copy,
                data_only,
                ignore_server_key,
                yes: _,
            } => {
                let options = RestoreOptions {
                    scope: if data_only {
                        RestoreScope::TenantData
                    } else {
                        RestoreScope::Tenant
                    },
                    needs_server_keys: !data_only && !ignore_server_key && copy.is_none(),
                    copy,
                };
                let backup = from.open().await?;
                restore(&calls()?, &backup, &[backup.find(&tenant)?], options).await?
            }
            RestoreAction::Node { from, yes: _ } => {
                let options = RestoreOptions {
                    scope: RestoreScope::Node,
                    needs_server_keys: false,
                    copy: None,
                };
                let backup = from.open().await?;
                restore(&calls()?, &backup, &backup.index.tenants, options).await?
            }
        };
        print_tenants(self.api.output, restored)
    }
}

impl FromArgs {
    async fn open(&self) -> anyhow::Result<Backup> {
        let mut storage = Storage::open(&self.from, &self.s3)?;
        if self.newest {
            storage = Series(storage).newest_complete().await?;
        }
        Backup::open(storage, self.identity.clone()).await
    }
}

fn print_tenants(format: Format, mut tenants: Vec<Summary>) -> anyhow::Result<()> {
    tenants.sort_by(|a, b| a.slug.cmp(&b.slug));
    print(format, &tenants, || {
        let mut table = Table::new(&[
            "tenant",
            "id",
            "data of",
            "credentials",
            "sessions",
            "queued",
            "retained",
            "bytes",
        ])
        .with_optional(&["id", "credentials"]);
        for tenant in &tenants {
            let since_1970 = Duration::from_secs(tenant.data.taken_at_ms / 1_000);
            let taken_at = OffsetDateTime::UNIX_EPOCH
                .saturating_add(since_1970.try_into().unwrap_or_default());
            table.row([
                tenant.slug.to_string(),
                tenant.id.to_string(),
                taken_at.format(&Rfc3339).unwrap_or_default(),
                tenant.credentials.to_string(),
                tenant.data.sessions.to_string(),
                tenant.data.queued_messages.to_string(),
                tenant.data.retained_messages.to_string(),
                amount_cell(tenant.data.bytes, "bytes"),
            ]);
        }
        table
    })
}
