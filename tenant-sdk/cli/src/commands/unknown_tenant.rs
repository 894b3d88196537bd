//! `tessera unknown-tenant`: tenants that have data on nodes but are missing in the control plane's database.

use anyhow::Context as _;
use tessera_api_types::{UnknownTenant, UnknownTenantAdopt};

use super::WaitArgs;
use super::operation::deleted;
use super::plan_prices::note_version_prices;
use super::tenant::changed;
use crate::access::ApiArgs;
use crate::output::{Table, print};

/// The most tenants that are listed.
const TENANTS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct UnknownTenantArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List tenants that have data on nodes but are missing in the control plane's database.
    List,
    /// Delete an unknown tenant's data. This cannot be undone.
    Delete {
        /// Tenant ID (`ten_…`).
        tenant: String,
        /// Confirm the deletion.
        #[arg(long, required = true)]
        yes: bool,
        /// Wait until the nodes have removed its data, up to an hour.
        #[arg(long = "wait", conflicts_with = "no_wait")]
        until_removed: bool,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Register an unknown tenant again, keeping its data. Its devices need new credentials.
    Adopt {
        /// Tenant ID (`ten_…`).
        tenant: String,
        /// The new slug of the tenant.
        slug: String,
        /// The plan, which sets the tenant's limits.
        #[arg(long, default_value = "free")]
        plan: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
}

impl UnknownTenantArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let (api, format) = (client.api(), self.api.output);
        match self.action {
            Action::List => {
                let found = api.list_unknown_tenants().collect(TENANTS_MAX).await;
                let found = found.context("listing unknown tenants")?;
                print(format, &found, || table(&found))
            }
            Action::Delete {
                tenant,
                yes: _,
                until_removed,
                wait,
            } => {
                let call = api.delete_unknown_tenant(&tenant).wait(wait.wait());
                let done = call.with_operation().await;
                let done = done.with_context(|| format!("deleting unknown tenant {tenant}"))?;
                deleted(&client, format, done, until_removed).await
            }
            Action::Adopt {
                tenant,
                slug,
                plan,
                wait,
            } => {
                let adopt = UnknownTenantAdopt { slug, plan };
                let made = api.adopt_unknown_tenant(&tenant, &adopt).wait(wait.wait());
                let made = made.await;
                let made = made.with_context(|| format!("adopting unknown tenant {tenant}"))?;
                note_version_prices(&client, &adopt.plan, None).await;
                changed(format, "adopted", &made.value)
            }
        }
    }
}

fn table(tenants: &[UnknownTenant]) -> Table {
    let mut table = Table::new(&["id", "node", "sessions", "queued", "retained"]);
    for tenant in tenants {
        for data in &tenant.nodes {
            table.row([
                tenant.id.to_string(),
                data.node.clone(),
                data.sessions.to_string(),
                data.queued_messages.to_string(),
                data.retained_messages.to_string(),
            ]);
        }
    }
    table
}
