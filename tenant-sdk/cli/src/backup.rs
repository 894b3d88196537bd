//! `tessera backup` and `tessera restore`. `docs/backup.md` describes them for operators.
//!
//! ```text
//! folder or S3 <─ storage ─ take, restore ─ calls ─> control plane ─ questions ─> a node that has the tenant
//!                              contents                   └─> PostgreSQL
//! ```
//! `contents` is the form of a backup, and its check. `folder` has the files of one tenant, which may be in a pack.
//! `all` adds a dump by `database`, and keeps its backups as a `series`. `encryption` is below `storage`.
//! `preview` comes before a restore, and `trial` after it. `cluster` and `keys` check that the installation fits the backup.
//! `conversion` is `tessera tenant spread`, which passes a backup from node to node.

mod all;
mod calls;
mod cluster;
mod contents;
mod conversion;
mod database;
mod dedicated;
mod encryption;
mod folder;
mod keys;
mod place;
mod preview;
mod program;
mod progress;
mod restore;
mod restore_commands;
mod series;
mod storage;
mod take;
mod trial;

use tessera_tenancy::NodeId;
use time::format_description::well_known::Rfc3339;

use crate::access::ApiArgs;
use crate::output::{Format, Table, print};
use crate::units::amount_cell;

pub(crate) use cluster::accept_cluster;
pub(crate) use conversion::make_spread;

use all::AllArgs;
use calls::Calls;
use contents::Summary;
use place::FromArgs;
use restore_commands::RestoreAction;
use storage::WriteArgs;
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

#[derive(Debug, clap::Args)]
struct ToArgs {
    /// Destination: a directory or `s3://BUCKET/PREFIX`. Use a new one for each backup.
    #[arg(long, value_name = "PLACE")]
    to: String,
    #[command(flatten)]
    write: WriteArgs,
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
        let origin = cluster::origin_of_backup(&calls).await?;
        let storage = to.write.create(&to.to).await?;
        let taken = take::take(&calls, &storage, (&source, origin), None).await?;
        let taken = taken.announce(&calls, &storage, &source).await?;
        print_tenants(self.api.output, taken)
    }
}

impl RestoreArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        match self.action.run(&self.api).await? {
            Some(restored) => print_tenants(self.api.output, restored),
            None => Ok(()),
        }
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
            table.row([
                tenant.slug.to_string(),
                tenant.id.to_string(),
                tenant.taken_at().format(&Rfc3339).unwrap_or_default(),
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
