//! `tessera backup` and `tessera restore`. `docs/backup.md` describes them for operators.
//!
//! ```text
//! folder or S3 <─ storage ─ take, restore ─ calls ─> control plane ─ questions ─> a node that has the tenant
//!                              contents                   └─> PostgreSQL
//! ```
//! `contents` is the form of a backup, and its check. `folder` has the files of one tenant, which may be in a pack.
//! `all` adds a dump by `database`, and keeps its backups as a `series`. `encryption` is below `storage`.

mod all;
mod calls;
mod contents;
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
    /// Backs up one tenant: its configuration, sessions, queues and retained messages.
    Tenant {
        /// The tenant's slug or id.
        tenant: String,
        #[command(flatten)]
        to: ToArgs,
    },
    /// Backs up all tenants of the nodes, each of them once.
    Node {
        /// Only the tenants that this node of a cluster has, read from this node.
        node: Option<u64>,
        #[command(flatten)]
        to: ToArgs,
    },
    /// Backs up all tenants and then PostgreSQL, and removes old backups. Run it from a timer. Needs `psql` and `pg_dump`.
    All(AllArgs),
    /// Checks that a backup is finished and undamaged, and lists its tenants. Needs no installation.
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
    /// Replaces one tenant with what a backup has of it, or creates it. Its devices are refused meanwhile.
    Tenant {
        /// The tenant's slug or id in the backup.
        tenant: String,
        #[command(flatten)]
        from: FromArgs,
        /// Restores a copy with this slug, and leaves the tenant itself alone. The copy gets the data, policies, limits and
        /// settings, but no logins, API keys or webhooks.
        #[arg(long = "as", value_name = "SLUG", conflicts_with_all = ["data_only", "ignore_server_key"])]
        copy: Option<TenantSlug>,
        /// Keeps its present credentials, policies, settings and API keys.
        #[arg(long)]
        data_only: bool,
        /// Goes on although this installation lacks the backup's server key. Generated secrets and API keys that were made
        /// under that key will not work.
        #[arg(long, conflicts_with = "data_only")]
        ignore_server_key: bool,
        /// Confirms that what the tenant has now is lost.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Replaces the sessions, queues and retained messages of all tenants that a backup has.
    Node {
        #[command(flatten)]
        from: FromArgs,
        /// Confirms that the data which these tenants have now is lost.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Fills an empty PostgreSQL database from a backup of `backup all`. Needs `psql` and `pg_restore`, and no control plane.
    Database {
        #[command(flatten)]
        from: FromArgs,
        #[command(flatten)]
        database: DatabaseArgs,
    },
}

#[derive(Debug, clap::Args)]
struct ToArgs {
    /// A folder, or `s3://BUCKET/PREFIX`. Each backup needs a place of its own.
    #[arg(long, value_name = "PLACE")]
    to: String,
    #[command(flatten)]
    write: WriteArgs,
}

#[derive(Debug, clap::Args)]
struct FromArgs {
    /// The backup: a folder, or `s3://BUCKET/PREFIX`.
    #[arg(long, value_name = "PLACE")]
    from: String,
    /// Takes the newest complete backup that `backup all` has made in this place.
    #[arg(long)]
    newest: bool,
    /// The file with the private key of an encrypted backup, as `age-keygen` writes it.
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
                database.restore(&folder, &backup.index.database).await?;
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
        ]);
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
                tenant.data.bytes.to_string(),
            ]);
        }
        table
    })
}
