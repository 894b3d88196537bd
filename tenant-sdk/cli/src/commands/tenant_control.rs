//! `tessera tenant suspend`, `resume`, `health` and `delete`: what an organization does to a tenant as a whole.

use std::time::Duration;

use anyhow::Context as _;
use tessera_api_types::{SuspensionCause, TenantDetails, TenantHealth};
use tessera_sdk::rest::Client;

use super::WaitArgs;
use super::operation::deleted;
use super::owner::{Identity, with_options};
use crate::exit::NotAuthorised;
use crate::output::{Format, Table, note, print, word};

/// The most tenants that are listed.
const TENANTS_MAX: usize = 100_000;
/// How long a deletion waits for the count of its warning.
const COUNT_LIMIT: Duration = Duration::from_secs(5);
/// The status of a count that no node has made.
const UNAVAILABLE: u16 = 503;

#[derive(Debug, clap::Args)]
pub(super) struct SuspensionArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Act for the tenant's organization, not as the operator. Default for customers.
    #[arg(long)]
    as_owner: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
pub(super) struct HealthArgs {
    /// Show only this tenant. Default: all tenants of the organization.
    #[arg(long, conflicts_with_all = ["organization", "problems"])]
    tenant: Option<String>,
    /// Organization ID or slug. Default: your own.
    #[arg(long)]
    organization: Option<String>,
    /// Leave out healthy tenants.
    #[arg(long)]
    problems: bool,
}

#[derive(Debug, clap::Args)]
pub(super) struct DeleteArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Confirm the deletion.
    #[arg(long, required = true)]
    yes: bool,
    /// Refuse while the tenant has undelivered messages, or they cannot be counted.
    #[arg(long)]
    if_drained: bool,
    /// Wait until the nodes have removed its data, up to an hour.
    #[arg(long = "wait", conflicts_with = "no_wait")]
    until_removed: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

impl SuspensionArgs {
    pub(super) async fn suspend(self, client: &Client) -> anyhow::Result<TenantDetails> {
        let (api, tenant, wait) = (client.api(), &self.tenant, self.wait.wait());
        let done = match self.is_for_owner(client).await? {
            true => api.put_owner_suspension(tenant).wait(wait).await,
            false => api.suspend_tenant(tenant).wait(wait).await,
        };
        Ok(done
            .with_context(|| format!("suspending tenant {tenant}"))?
            .value)
    }

    pub(super) async fn resume(self, client: &Client) -> anyhow::Result<TenantDetails> {
        let (api, tenant, wait) = (client.api(), &self.tenant, self.wait.wait());
        let done = match self.is_for_owner(client).await? {
            true => api.delete_owner_suspension(tenant).wait(wait).await,
            false => api.resume_tenant(tenant).wait(wait).await,
        };
        let resumed = done
            .with_context(|| format!("resuming tenant {tenant}"))?
            .value;
        if let Some(why) = resumed.suspended_for.map(remaining_suspension) {
            let message = format!("tenant {tenant} is still suspended; {why}");
            return Err(NotAuthorised(message).into());
        }
        Ok(resumed)
    }

    async fn is_for_owner(&self, client: &Client) -> anyhow::Result<bool> {
        Ok(self.as_owner || !Identity::of(client).await?.is_of_platform())
    }
}

const fn remaining_suspension(cause: SuspensionCause) -> &'static str {
    match cause {
        SuspensionCause::Operator => "the operator keeps the tenant suspended: contact support",
        SuspensionCause::OrganizationSuspended => {
            "its organization is suspended: see `tessera organization resume`"
        }
        SuspensionCause::Owner => {
            "its organization keeps the tenant suspended: --as-owner lifts that"
        }
        SuspensionCause::CreditLimit => {
            "its organization is at its credit limit: raise or remove that limit"
        }
        SuspensionCause::SpendLimit | SuspensionCause::OrganizationSpendLimit => {
            "a spend limit keeps the tenant suspended: raise or remove that limit"
        }
        SuspensionCause::Unknown | _ => "the tenant stays suspended for another cause",
    }
}

impl HealthArgs {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        if let Some(tenant) = &self.tenant {
            let found = client.api().get_tenant_health(tenant).await;
            let found = found.with_context(|| format!("reading the health of tenant {tenant}"))?;
            return print(format, &found, || {
                health_table(std::slice::from_ref(&found))
            });
        }
        let organization = match self.organization {
            Some(named) => named,
            None => Identity::of(client).await?.organization()?,
        };
        let listing = client.api().list_tenant_health(&organization);
        let listing = with_options!(listing, problem: self.problems.then_some(true));
        let found = listing.collect(TENANTS_MAX).await;
        let found = found.with_context(|| format!("listing the health of {organization}"))?;
        print(format, &found, || health_table(&found))
    }
}

fn health_table(tenants: &[TenantHealth]) -> Table {
    let mut table = Table::new(&["tenant", "state", "connections", "integrations"]);
    for health in tenants {
        let integrations = match health.integrations {
            0 => String::new(),
            all => format!("{} of {all} active", health.active_integrations),
        };
        let connections = health.connections.map(|count| count.to_string());
        table.row([
            health.slug.to_string(),
            word(health.state),
            connections.unwrap_or_default(),
            integrations,
        ]);
        let problems = health.problems.iter();
        let problems = problems.flat_map(|problem| {
            [&problem.detail]
                .into_iter()
                .chain(&problem.advice)
                .cloned()
        });
        table.details(&problems.collect::<Vec<_>>());
    }
    table
}

impl DeleteArgs {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let tenant = &self.tenant;
        if !self.if_drained
            && let Some(warning) = warning_of_loss(client, tenant).await
        {
            note(&format!(
                "warning: {warning}. --if-drained refuses such a deletion"
            ));
        }
        let call = client.api().delete_tenant(tenant).wait(self.wait.wait());
        let done = call.if_drained(self.if_drained).with_operation().await;
        let done = done.with_context(|| format!("deleting tenant {tenant}"))?;
        deleted(client, format, done, self.until_removed).await
    }
}

/// It never stops the deletion: scripts may lack the scope for the count.
async fn warning_of_loss(client: &Client, tenant: &str) -> Option<String> {
    let counting = async { client.api().count_undelivered_messages(tenant).await };
    match tokio::time::timeout(COUNT_LIMIT, counting).await {
        Ok(Ok(counted)) => match counted.messages {
            0 => None,
            1 => Some("deleting discards 1 undelivered message".to_owned()),
            several => Some(format!("deleting discards {several} undelivered messages")),
        },
        Ok(Err(error)) if error.status() != Some(UNAVAILABLE) => None,
        Ok(Err(_)) | Err(_) => Some(
            "deleting may discard undelivered messages, which cannot be counted now".to_owned(),
        ),
    }
}
