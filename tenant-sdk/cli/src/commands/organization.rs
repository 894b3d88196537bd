//! `tessera organization`: customers that own tenants.

use anyhow::Context as _;
use tessera_api_types::{
    OrganizationCreate, OrganizationDetails, OrganizationLimitsPatch, OrganizationSuspend,
};
use tessera_sdk::rest::Client;

use super::quota::UNLIMITED;
use crate::access::ApiArgs;
use crate::output::{Format, Table, print};

/// The most organizations that are listed.
const ORGANIZATIONS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct OrganizationArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List organizations.
    List,
    /// Show an organization.
    Get {
        /// Organization ID or slug.
        organization: String,
    },
    /// Create an organization.
    Create {
        /// A short name for URLs: 1 to 63 of the characters a-z, 0-9 and -, beginning with a letter.
        slug: String,
        /// Display name. Default: the slug.
        #[arg(long)]
        name: Option<String>,
    },
    /// Change some limits of an organization, and keep the others. Requires a platform key.
    SetLimits(LimitsArgs),
    /// Suspend an organization with all its tenants. Stored data is kept. Requires a platform key.
    Suspend {
        /// Organization ID or slug.
        organization: String,
        /// Reason, shown to its members.
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Resume a suspended organization. Requires a platform key.
    Resume {
        /// Organization ID or slug.
        organization: String,
    },
}

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("limits").required(true).multiple(true))]
struct LimitsArgs {
    /// Organization ID or slug.
    organization: String,
    /// Tenants at most: a number, or unlimited.
    #[arg(long, group = "limits", value_name = "COUNT", value_parser = Limit::parse)]
    tenants: Option<Limit>,
    /// Members at most: a number, or unlimited.
    #[arg(long, group = "limits", value_name = "COUNT", value_parser = Limit::parse)]
    members: Option<Limit>,
    /// All plans that it may choose, separated by commas.
    #[arg(long, group = "limits", value_name = "PLAN", value_delimiter = ',')]
    plans: Option<Vec<String>>,
}

/// `None` is unlimited.
#[derive(Debug, Clone, Copy)]
struct Limit(Option<u64>);

impl Limit {
    fn parse(text: &str) -> Result<Self, String> {
        if text == UNLIMITED {
            return Ok(Self(None));
        }
        let count = text.parse().map(|count| Self(Some(count)));
        count.map_err(|_| format!("must be a whole number or {UNLIMITED}"))
    }
}

impl OrganizationArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::List => {
                let listing = client
                    .api()
                    .list_organizations()
                    .collect(ORGANIZATIONS_MAX)
                    .await;
                let found = listing.context("listing organizations")?;
                print(format, &found, || table(&found))
            }
            Action::Get { organization } => {
                let found = client.api().get_organization(&organization).await;
                let found =
                    found.with_context(|| format!("reading organization {organization}"))?;
                let found = found.value;
                print(format, &found, || table(std::slice::from_ref(&found)))
            }
            Action::Create { slug, name } => {
                let create = OrganizationCreate { slug, name };
                let made = client.api().create_organization(&create).await;
                let made = made
                    .with_context(|| format!("creating organization {}", create.slug))?
                    .value;
                print(format, &made, || table(std::slice::from_ref(&made)))
            }
            Action::SetLimits(args) => set_limits(&client, format, args).await,
            Action::Suspend {
                organization,
                reason,
            } => {
                let mut suspend = OrganizationSuspend::default();
                suspend.reason = reason;
                let done = client
                    .api()
                    .suspend_organization(&organization, &suspend)
                    .await;
                let done = done
                    .with_context(|| format!("suspending organization {organization}"))?
                    .value;
                print(format, &done, || table(std::slice::from_ref(&done)))
            }
            Action::Resume { organization } => {
                let done = client.api().resume_organization(&organization).await;
                let done = done
                    .with_context(|| format!("resuming organization {organization}"))?
                    .value;
                print(format, &done, || table(std::slice::from_ref(&done)))
            }
        }
    }
}

async fn set_limits(client: &Client, format: Format, args: LimitsArgs) -> anyhow::Result<()> {
    let mut patch = OrganizationLimitsPatch::default();
    patch.tenants = args.tenants.map(|limit| limit.0);
    patch.members = args.members.map(|limit| limit.0);
    patch.plans = args.plans;
    let organization = args.organization;
    let written = client
        .api()
        .patch_organization_limits(&organization, &patch)
        .await;
    let limits = written
        .with_context(|| format!("changing the limits of {organization}"))?
        .value;
    print(format, &limits, || {
        let cell = |limit: Option<u64>| {
            limit.map_or_else(|| UNLIMITED.to_owned(), |count| count.to_string())
        };
        let plans: Vec<String> = limits.plans.iter().map(ToString::to_string).collect();
        let mut table = Table::new(&["tenants", "members", "plans"]);
        table.row([cell(limits.tenants), cell(limits.members), plans.join(",")]);
        table
    })
}

fn table(organizations: &[OrganizationDetails]) -> Table {
    let mut table = Table::new(&["slug", "name", "id"]);
    for organization in organizations {
        let (slug, name) = (organization.slug.clone(), organization.name.clone());
        table.row([slug, name, organization.id.to_string()]);
        if let Some(reason) = &organization.suspension_reason {
            table.details(&[format!("suspended: {reason}")]);
        }
    }
    table
}
