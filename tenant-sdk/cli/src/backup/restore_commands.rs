//! `tessera restore`: decides what each command restores, and says so before it writes.

use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use tessera_domain::backup_call::{BackupCall, Restore, RestoreScope, RestoreTarget};
use tessera_domain::roster::Clusters;
use tessera_tenancy::{TenantId, TenantSlug};

use super::calls::Calls;
use super::cluster::{expect_serving, prepare_for_restore};
use super::contents::{Backup, Entry, Summary};
use super::database::DatabaseArgs;
use super::keys::{self, KeysArgs};
use super::place::FromArgs;
use super::preview;
use super::restore::{RestoreOptions, restore};
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::output::note;

#[derive(Debug, clap::Subcommand)]
pub(super) enum RestoreAction {
    /// Bring back the data of a tenant, or create a missing tenant. Its devices cannot connect during the restore.
    Tenant(TenantArgs),
    /// Replace the sessions, queues and retained messages of all tenants in a backup. A new cluster serves after this.
    Node(DataArgs),
    /// Restore an empty PostgreSQL database from `backup all`. Requires `psql` and `pg_restore`, but no control plane.
    Database {
        #[command(flatten)]
        from: FromArgs,
        #[command(flatten)]
        database: DatabaseArgs,
        #[command(flatten)]
        keys: KeysArgs,
        /// Continue without the backup's server key. Secrets and API keys created under that key will not work.
        #[arg(long)]
        ignore_server_key: bool,
    },
    /// Write server.key and push.key from an encrypted backup of `backup all`.
    Keys {
        #[command(flatten)]
        from: FromArgs,
        /// The directory for them, such as /etc/tessera. Other keys that are there are kept beside them.
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
    },
}

#[derive(Debug, clap::Args)]
pub(super) struct TenantArgs {
    /// Tenant ID or slug in the backup.
    tenant: String,
    #[command(flatten)]
    data: DataArgs,
    /// Restore to a new tenant with this slug, leaving the original unchanged. The copy gets data, policies, limits and
    /// settings, but no credentials, API keys or webhooks.
    #[arg(long = "as", value_name = "SLUG", conflicts_with_all = ["data_only", "configuration", "ignore_server_key"])]
    copy: Option<TenantSlug>,
    /// Also go back to the backup's credentials, API keys, policies, settings and integrations. That revives revoked ones.
    #[arg(long, conflicts_with = "data_only")]
    configuration: bool,
    /// Do not create the tenant if it is missing.
    #[arg(long)]
    data_only: bool,
}

#[derive(Debug, clap::Args)]
pub(super) struct DataArgs {
    #[command(flatten)]
    from: FromArgs,
    /// Leave the queues of clients empty, so that no device gets a command twice.
    #[arg(long)]
    without_queues: bool,
    /// Continue without the backup's server key. Secrets and API keys created under that key will not work.
    #[arg(long)]
    ignore_server_key: bool,
    /// Confirm that the current data will be lost. Without this, the command only says what it would do.
    #[arg(long)]
    yes: bool,
}

impl RestoreAction {
    /// Returns the restored tenants, if it is about tenants.
    pub(super) async fn run(self, api: &ApiArgs) -> anyhow::Result<Option<Vec<Summary>>> {
        let calls = || api.client().map(Calls::new);
        match self {
            Self::Tenant(args) => return Box::pin(args.run(&calls()?)).await.map(Some),
            Self::Node(args) => return Box::pin(args.restore_all(&calls()?)).await.map(Some),
            Self::Keys { from, to } => keys::restore(&from.open().await?, &to).await?,
            Self::Database {
                from,
                database,
                keys,
                ignore_server_key,
            } => {
                let (backup, database) = (from.open().await?, database.connect().await?);
                database.expect_empty().await?;
                let folder = backup.check_dump().await?;
                if !ignore_server_key {
                    keys.check(&backup).await?;
                }
                preview::note_database();
                for object in database.restore(&folder, &backup.index).await? {
                    note(&format!("left out, because it is not Tessera's: {object}"));
                }
                note("the database is restored");
            }
        }
        Ok(None)
    }
}

impl DataArgs {
    async fn restore_all(self, calls: &Calls) -> anyhow::Result<Vec<Summary>> {
        let backup = self.from.open().await?;
        let tenants = &backup.index.tenants;
        let present = preview::note_tenants(calls, backup.check(tenants).await?).await?;
        preview::note_data(&present, self.without_queues);
        preview::note_kept_logins();
        self.expect_confirmed(calls).await?;
        let first = present.first().context("the backup has no tenant")?.id;
        prepare_for_restore(calls, first).await?;
        if !self.ignore_server_key {
            let ((), nodes) = calls.nodes(first, |_| Some(())).await?;
            keys::check_control_plane(&backup, &nodes).await?;
        }
        restore(
            calls,
            &backup,
            tenants,
            self.options(RestoreScope::Node, None),
        )
        .await
    }

    async fn expect_confirmed(&self, calls: &Calls) -> anyhow::Result<Option<Clusters>> {
        ensure!(
            self.yes,
            WrongArgument("nothing was changed: add --yes to restore".to_owned())
        );
        let clusters = calls.call_if_known(BackupCall::Clusters).await?;
        ensure!(
            clusters.is_some() || !self.without_queues,
            "--without-queues needs a newer control plane"
        );
        Ok(clusters)
    }

    fn options(&self, scope: RestoreScope, copy: Option<TenantSlug>) -> RestoreOptions {
        RestoreOptions {
            scope,
            needs_server_keys: scope == RestoreScope::Tenant
                && copy.is_none()
                && !self.ignore_server_key,
            copy,
            without_queues: self.without_queues,
        }
    }
}

impl TenantArgs {
    async fn run(self, calls: &Calls) -> anyhow::Result<Vec<Summary>> {
        let backup = self.data.from.open().await?;
        let entry = backup.find(&self.tenant)?;
        let tenants = std::slice::from_ref(&entry);
        let mut saved = backup.check(tenants).await?;
        let (scope, present) = match &self.copy {
            Some(slug) => {
                saved.iter_mut().for_each(|one| one.slug = slug.clone());
                (RestoreScope::Tenant, None)
            }
            None => self.scope(calls, &backup, &entry).await?,
        };
        preview::note_data(&saved, self.data.without_queues);
        match (&self.copy, scope) {
            (Some(_), _) => note("revives: nothing. The copy has no logins"),
            (None, RestoreScope::Tenant) => {
                preview::note_logins(calls, &backup, &entry, present).await?;
            }
            (None, RestoreScope::TenantData | RestoreScope::Node) => preview::note_kept_logins(),
        }
        if let Some(clusters) = self.data.expect_confirmed(calls).await? {
            expect_serving(&clusters)?;
        }
        restore(calls, &backup, tenants, self.data.options(scope, self.copy)).await
    }

    /// A tenant that exists keeps its configuration, unless this command has begun to replace that. Also returns its id if it is whole.
    async fn scope(
        &self,
        calls: &Calls,
        backup: &Backup,
        entry: &Entry,
    ) -> anyhow::Result<(RestoreScope, Option<TenantId>)> {
        if self.data_only {
            return Ok((RestoreScope::TenantData, None));
        }
        let tenant = backup.reader().open(entry).await?.0.tenant;
        let plan = |scope| {
            let (backup, tenant) = (backup.index.backup, tenant.clone());
            calls.call::<RestoreTarget>(BackupCall::Plan(Box::new(Restore {
                backup,
                scope,
                tenant,
            })))
        };
        let RestoreTarget::New(id) = plan(RestoreScope::Tenant).await? else {
            return Ok((RestoreScope::Tenant, None));
        };
        Ok(
            match (plan(RestoreScope::TenantData).await, self.configuration) {
                (Ok(RestoreTarget::Missing), _) => (RestoreScope::Tenant, None),
                (Ok(RestoreTarget::New(_)), true) => (RestoreScope::Tenant, Some(id)),
                (Ok(_), false) => (RestoreScope::TenantData, None),
                // Another restore has left it unfinished.
                (Ok(_) | Err(_), true) => (RestoreScope::Tenant, None),
                (Err(error), false) => {
                    return Err(error).context("finish that restore, or add --configuration");
                }
            },
        )
    }
}
