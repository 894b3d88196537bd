//! `tessera tenant`: creates, changes and deletes tenants.

use anyhow::Context as _;
use std::collections::BTreeMap;

use tessera_api_types::{NewTenant, TenantChange, TenantDetails, TenantSettings};
use tessera_sdk::rest::Client;
use tessera_tenancy::{SETTINGS, SettingRow};

use super::owner::{Identity, Owner, with_options};
use super::plan_prices::note_version_prices;
use super::tenant_control::{DeleteArgs, HealthArgs, SuspensionArgs};
use super::{WaitArgs, note_applied, plan_preview};
use crate::access::ApiArgs;
use crate::backup::make_spread;
use crate::export::ExportArgs;
use crate::output::{Format, Table, note, print, print_text, word, yes_or_no};

/// The most tenants that are listed.
const TENANTS_MAX: usize = 100_000;
/// The value that sets a setting back to its default.
const DEFAULT: &str = "default";

#[derive(Debug, clap::Args)]
pub(crate) struct TenantArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List tenants.
    List(ListArgs),
    /// Show a tenant.
    Get {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Show which tenants are in trouble, and why.
    Health(HealthArgs),
    /// Show the broker URLs for devices.
    Endpoints {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Print the tenant's metrics in Prometheus format.
    Metrics {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Create a tenant.
    Create(CreateArgs),
    /// Set or remove labels.
    Label {
        /// Tenant ID or slug.
        tenant: String,
        /// Labels to set.
        #[arg(value_name = "KEY=VALUE", value_parser = key_value, required_unless_present = "remove")]
        labels: Vec<(String, String)>,
        /// A label to remove. Repeatable.
        #[arg(long, value_name = "KEY")]
        remove: Vec<String>,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Change a tenant's plan, after showing its prices and any limits that would be exceeded.
    Plan(PlanArgs),
    /// Give a tenant a template, or detach it from its template.
    Template(TemplateChoice),
    /// Change a tenant's settings. Applies to connected devices from their next message.
    #[command(after_long_help = settings_help())]
    Set {
        /// Tenant ID or slug.
        tenant: String,
        /// A setting and its new value. The value `default` resets it.
        #[arg(required = true, value_name = "SETTING=VALUE", value_parser = key_value)]
        settings: Vec<(String, String)>,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Disconnect all devices and reject new connections. Data is kept.
    Suspend(SuspensionArgs),
    /// Resume a suspended tenant. A customer lifts only its own suspension.
    Resume(SuspensionArgs),
    /// Spread an existing tenant over all nodes. Its devices cannot connect while its data is copied.
    ///
    /// This cannot be undone. If the command is interrupted, run it again. Meanwhile, backups, changes of logins, and requests
    /// that delete sessions or messages get 409 `restore_in_progress`.
    Spread {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Write a tenant's configuration without secrets, and its stored messages with whole payloads, to a directory.
    ///
    /// It has retained messages, sessions with their queues, and the backlogs and dead letters of integrations, as JSON Lines.
    /// Suspend the tenant first for an exact export.
    Export(ExportArgs),
    /// Enable deletion protection.
    Protect {
        /// Tenant ID or slug.
        tenant: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Disable deletion protection.
    Unprotect {
        /// Tenant ID or slug.
        tenant: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Delete a tenant and all its data. Warns of undelivered messages.
    Delete(DeleteArgs),
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// Filter by status.
    #[arg(long, value_parser = ["active", "suspended"])]
    status: Option<String>,
    /// Filter by organization ID or slug.
    #[arg(long)]
    organization: Option<String>,
    /// Search in slugs.
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Filter by label, or by label and value.
    #[arg(long, value_name = "KEY[=VALUE]")]
    label: Option<String>,
}

#[derive(Debug, clap::Args)]
struct CreateArgs {
    /// Short name that prefixes usernames: 1 to 63 lowercase letters, digits and hyphens, starting with a letter.
    slug: String,
    /// Plan, which sets limits and prices. See `tessera plan list`.
    #[arg(long, default_value = "free")]
    plan: String,
    /// ID or slug of the owning organization. Default for customers: their own.
    #[arg(long)]
    organization: Option<String>,
    /// Template whose settings, policies and integrations it gets. See `tessera template list`.
    #[arg(long, value_name = "NAME")]
    template: Option<String>,
    /// Setting to begin with, as for `tessera tenant set`. Repeatable.
    #[arg(long = "setting", value_name = "SETTING=VALUE", value_parser = key_value)]
    settings: Vec<(String, String)>,
    /// Label to add. Repeatable.
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = key_value)]
    labels: Vec<(String, String)>,
    /// Enable deletion protection.
    #[arg(long)]
    deletion_protection: bool,
    /// Spread its connections, sessions and retained messages over all nodes. This cannot be undone.
    #[arg(long)]
    spread: bool,
    /// If the tenant already exists, show it instead of failing.
    #[arg(long)]
    if_missing: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
struct PlanArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Plan slug.
    plan: String,
    /// Preview prices and lowered limits without changing the plan.
    #[arg(long)]
    dry_run: bool,
    /// Skip the confirmation prompt.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
struct TemplateChoice {
    /// Tenant ID or slug.
    tenant: String,
    /// Template name.
    #[arg(required_unless_present = "detach")]
    template: Option<String>,
    /// Keep the template's policies and settings, and delete its other copies.
    #[arg(long, conflicts_with = "template")]
    detach: bool,
    /// Allow deleting the copy of an integration, with its backlog.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

impl TenantArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let format = self.api.output;
        match self.action {
            Action::List(args) => list(&client, format, args).await,
            Action::Get { tenant } => get(&client, format, &tenant).await,
            Action::Endpoints { tenant } => endpoints(&client, format, &tenant).await,
            Action::Metrics { tenant } => metrics(&client, &tenant).await,
            Action::Create(args) => create(&client, format, args).await,
            Action::Label {
                tenant,
                labels,
                remove,
                wait,
            } => {
                let patch = label_patch(labels, remove);
                update(&client, format, &tenant, &patch, wait).await
            }
            Action::Plan(args) => change_plan(&client, format, args).await,
            Action::Template(args) => change_template(&client, format, args).await,
            Action::Set {
                tenant,
                settings,
                wait,
            } => {
                let patch = settings_patch(settings);
                update(&client, format, &tenant, &patch, wait).await
            }
            Action::Health(args) => args.run(&client, format).await,
            Action::Suspend(args) => changed(format, "suspended", &args.suspend(&client).await?),
            Action::Resume(args) => changed(format, "resumed", &args.resume(&client).await?),
            Action::Export(args) => Box::pin(args.run(&client, format)).await,
            Action::Spread { tenant } => {
                Box::pin(make_spread(client.clone(), &tenant)).await?;
                get(&client, format, &tenant).await
            }
            Action::Protect { tenant, wait } => {
                update(&client, format, &tenant, &protection_patch(true), wait).await
            }
            Action::Unprotect { tenant, wait } => {
                update(&client, format, &tenant, &protection_patch(false), wait).await
            }
            Action::Delete(args) => args.run(&client, format).await,
        }
    }
}

async fn get(client: &Client, format: Format, tenant: &str) -> anyhow::Result<()> {
    let found = client.api().get_tenant(tenant).await;
    let found = found.with_context(|| format!("reading tenant {tenant}"))?;
    show(format, &found.value)
}

async fn endpoints(client: &Client, format: Format, tenant: &str) -> anyhow::Result<()> {
    let found = client.api().get_endpoints(tenant).await;
    let found = found.with_context(|| format!("reading the endpoints of tenant {tenant}"))?;
    if found.data.is_empty() {
        note(
            "no endpoints are configured: the operator sets them with `tessera control --device-url`",
        );
    }
    print(format, &found, || {
        let mut table = Table::new(&["url"]);
        for endpoint in &found.data {
            table.row([endpoint.url.clone()]);
        }
        table
    })
}

async fn metrics(client: &Client, tenant: &str) -> anyhow::Result<()> {
    let page = client.api().get_tenant_metrics(tenant).text().await;
    print_text(&page.with_context(|| format!("reading the metrics of tenant {tenant}"))?)
}

fn label_patch(labels: Vec<(String, String)>, remove: Vec<String>) -> TenantChange {
    let set = labels.into_iter().map(|(key, value)| (key, Some(value)));
    let removed = remove.into_iter().map(|key| (key, None));
    let mut patch = TenantChange::default();
    patch.labels = Some(set.chain(removed).collect());
    patch
}

fn protection_patch(is_protected: bool) -> TenantChange {
    let mut patch = TenantChange::default();
    patch.deletion_protection = Some(is_protected);
    patch
}

fn settings_help() -> String {
    let row = |row: &SettingRow| {
        let values = row.values.join(", ");
        format!("  {}: {values}\n          {}", row.name, row.doc)
    };
    format!("Settings:\n{}", SETTINGS.each_ref().map(row).join("\n"))
}

fn settings_patch(settings: Vec<(String, String)>) -> TenantChange {
    let settings = settings.into_iter();
    let settings = settings.map(|(name, value)| (name, (value != DEFAULT).then_some(value)));
    let mut patch = TenantChange::default();
    patch.settings = Some(settings.collect());
    patch
}

async fn create(client: &Client, format: Format, args: CreateArgs) -> anyhow::Result<()> {
    let organization = match args.organization {
        Some(named) => Some(named),
        None => match Identity::of(client).await?.owner()? {
            Owner::Organization(own) => Some(own),
            Owner::Platform | Owner::Tenant(_) => None,
        },
    };
    let mut new = NewTenant::new(&args.slug, &args.plan);
    new.organization = organization;
    new.template = args.template;
    new.settings = args.settings.into_iter().collect();
    new.labels = args.labels.into_iter().collect();
    new.deletion_protection = args.deletion_protection;
    new.spread = args.spread;
    let (api, wait) = (client.api(), args.wait.wait());
    let made = if args.if_missing {
        let (slug, definition) = new.into_parts();
        api.ensure_tenant(&slug, &definition).wait(wait).await
    } else {
        api.create_tenant(&new).wait(wait).await
    };
    let made = made.with_context(|| format!("creating tenant {}", args.slug))?;
    note_version_prices(client, &args.plan, None).await;
    changed(format, "created", &made.value)
}

async fn change_plan(client: &Client, format: Format, args: PlanArgs) -> anyhow::Result<()> {
    if args.dry_run {
        return plan_preview::show(client, format, &args.tenant, &args.plan).await;
    }
    plan_preview::confirm(client, &args.tenant, &args.plan, args.yes).await?;
    let mut patch = TenantChange::default();
    patch.plan = Some(args.plan);
    update(client, format, &args.tenant, &patch, args.wait).await
}

async fn change_template(
    client: &Client,
    format: Format,
    args: TemplateChoice,
) -> anyhow::Result<()> {
    let mut patch = TenantChange::default();
    patch.template = Some(args.template);
    let call = client.api().patch_tenant(&args.tenant, &patch);
    let call = with_options!(call, force: args.force.then_some(true));
    let done = call.wait(args.wait.wait()).await;
    let done = done.with_context(|| format!("changing the template of tenant {}", args.tenant))?;
    changed(format, "changed", &done.value)
}

async fn list(client: &Client, format: Format, args: ListArgs) -> anyhow::Result<()> {
    let listing = with_options!(
        client.api().list_tenants(),
        status: args.status.as_deref(),
        organization: args.organization.as_deref(),
        q: args.search.as_deref(),
        label: args.label.as_deref(),
    );
    let tenants = listing
        .collect(TENANTS_MAX)
        .await
        .context("listing tenants")?;
    print(format, &tenants, || table(&tenants))
}

async fn update(
    client: &Client,
    format: Format,
    tenant: &str,
    patch: &TenantChange,
    wait: WaitArgs,
) -> anyhow::Result<()> {
    let call = client.api().patch_tenant(tenant, patch);
    let updated = call.wait(wait.wait()).await;
    let updated = updated.with_context(|| format!("changing tenant {tenant}"))?;
    changed(format, "changed", &updated.value)
}

pub(super) fn changed(format: Format, what: &str, tenant: &TenantDetails) -> anyhow::Result<()> {
    show(format, tenant)?;
    note_applied(what, tenant.applied);
    Ok(())
}

fn show(format: Format, tenant: &TenantDetails) -> anyhow::Result<()> {
    print(format, tenant, || table(std::slice::from_ref(tenant)))
}

fn table(tenants: &[TenantDetails]) -> Table {
    let mut table = Table::new(&[
        "slug",
        "plan",
        "status",
        "settings",
        "labels",
        "id",
        "protected",
        "spread",
        "template",
    ])
    .with_terminal_only(&["template"])
    .with_optional(&["id", "spread", "settings", "labels"]);
    for tenant in tenants {
        let cause = tenant
            .suspended_for
            .map(|cause| format!(" ({})", word(cause)));
        table.row([
            tenant.slug.to_string(),
            tenant.plan.to_string(),
            word(tenant.status) + &cause.unwrap_or_default(),
            settings(tenant.settings),
            labels(&tenant.labels),
            tenant.id.to_string(),
            yes_or_no(tenant.deletion_protection),
            yes_or_no(tenant.spread),
            tenant.template.clone().unwrap_or_default(),
        ]);
    }
    table
}

/// The settings that differ from their defaults, in the form that `tenant set` accepts.
fn settings(settings: TenantSettings) -> String {
    let values = serde_json::to_value(settings).unwrap_or_default();
    let changed = SETTINGS.iter().filter_map(|row| {
        let value = values[row.name]
            .as_str()
            .filter(|value| *value != row.default)?;
        Some(format!("{}={value}", row.name))
    });
    let changed: Vec<String> = changed.collect();
    if changed.is_empty() {
        DEFAULT.to_owned()
    } else {
        changed.join(" ")
    }
}

fn labels(labels: &BTreeMap<String, String>) -> String {
    let pairs = labels.iter().map(|(key, value)| format!("{key}={value}"));
    pairs.collect::<Vec<_>>().join(" ")
}

pub(super) fn key_value(text: &str) -> Result<(String, String), String> {
    text.split_once('=')
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .ok_or_else(|| "must have the form KEY=VALUE".to_owned())
}
