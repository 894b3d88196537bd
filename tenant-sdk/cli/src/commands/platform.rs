//! `tessera platform` and `tessera whoami`

use anyhow::Context as _;
use tessera_api_types::{ConfigStatus, Me, NodeStatus, ResourceUsage, WhoamiDetails};
use tessera_tenancy::ClusterId;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::owner::{Identity, note_unmet_requirements};
use crate::access::ApiArgs;
use crate::backup::accept_cluster;
use crate::output::{Format, Table, for_terminal, note, print, print_text, word, yes_or_no};
use crate::units::{bytes_text, time_text};

/// The most nodes that are listed.
const NODES_MAX: usize = 10_000;

#[derive(Debug, clap::Args)]
pub(crate) struct PlatformArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List current and former nodes with their CPU, memory, disk, keys and problems.
    Nodes,
    /// Show the newest revision of the configuration.
    Revision,
    /// Print control plane metrics in Prometheus format.
    Metrics,
    /// Count the secrets that may need a former server key.
    ///
    /// Secrets are stored under the first key of the file server.key. After the file got a new first key, give a time at
    /// which every control plane had read it. Once no secrets are older than that, the former keys can be removed from the
    /// file.
    OlderSecrets {
        /// Count secrets that were created before this time, such as 2027-01-01T00:00:00Z.
        #[arg(long, value_name = "TIME")]
        created_before: String,
    },
    /// Let a new cluster serve as it is, without a restore, in place of a lost one.
    ///
    /// Its devices find none of the former sessions and messages. To bring those back, run `tessera restore node` instead.
    AcceptCluster {
        /// Its ID, as `tessera platform nodes` shows it. Default: the only one that waits.
        cluster: Option<ClusterId>,
        /// Confirm the command.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Allow nodes to accept a database without their tenants.
    ///
    /// A node that serves tenants refuses an empty database, or that of another installation, because the control plane may use the wrong
    /// database. It keeps its last configuration. Use this command only if the database is the right one: the nodes then
    /// refuse all devices of their tenants. Stored messages and sessions are kept.
    AllowEmpty {
        /// Confirm the command.
        #[arg(long, required = true)]
        yes: bool,
    },
}

impl PlatformArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::Nodes => {
                let found = client.api().list_nodes().collect(NODES_MAX).await;
                let found = found.context("listing nodes")?;
                print(format, &found, || nodes(&found))
            }
            Action::Revision => {
                let head = client.api().get_config_head().await;
                revision(format, &head.context("reading the revision")?)
            }
            Action::Metrics => {
                let page = client.api().get_platform_metrics().text().await;
                print_text(&page.context("reading the metrics")?)
            }
            Action::OlderSecrets { created_before } => {
                let time = OffsetDateTime::parse(&created_before, &Rfc3339)
                    .ok()
                    .context("--created-before needs a time such as 2027-01-01T00:00:00Z")?;
                let call = client.api().count_older_secrets();
                let older = call.created_before(time).await;
                let older = older.context("counting older secrets")?;
                print(format, &older, || {
                    let mut table =
                        Table::new(&["credential secrets", "api keys", "second factors"]);
                    table.row(
                        [
                            older.credential_secrets,
                            older.api_keys,
                            older.second_factors,
                        ]
                        .map(|count| count.to_string()),
                    );
                    table
                })
            }
            Action::AcceptCluster { cluster, yes: _ } => {
                let cluster = accept_cluster(client, cluster).await?;
                note(&format!(
                    "accepted: the cluster {cluster} serves within seconds"
                ));
                Ok(())
            }
            Action::AllowEmpty { yes: _ } => {
                let head = client.api().allow_empty_config().await;
                let head = head.context("allowing a configuration without tenants")?;
                revision(format, &head)?;
                note("allowed: the nodes accept it within seconds");
                Ok(())
            }
        }
    }
}

fn revision(format: Format, head: &ConfigStatus) -> anyhow::Result<()> {
    print(format, head, || {
        let mut table = Table::new(&["revision", "timeline"]);
        table.row([head.revision.to_string(), head.timeline.clone()]);
        table
    })
}

fn nodes(nodes: &[NodeStatus]) -> Table {
    let mut table = Table::new(&[
        "node",
        "live",
        "cpu",
        "memory",
        "disk",
        "revision",
        "last seen",
        "cluster",
        "gone",
        "server key",
        "push key",
        "problem",
    ])
    .with_optional(&["cluster", "push key", "server key", "last seen", "revision"])
    .with_terminal_only(&["cpu", "memory", "disk"]);
    for node in nodes {
        let revision = node.applied_revision.map(|revision| revision.to_string());
        table.row([
            node.id.clone(),
            yes_or_no(node.live),
            share_text(node.resources.and_then(|all| all.cpu_millicores)),
            size_text(node.resources.and_then(|all| all.memory_bytes)),
            size_text(node.resources.and_then(|all| all.disk_bytes)),
            revision.unwrap_or_default(),
            if for_terminal() {
                time_text(node.last_seen_at) + " UTC"
            } else {
                node.last_seen_at.to_string()
            },
            node.cluster.clone().unwrap_or_default(),
            yes_or_no(node.gone),
            node.server_key_fingerprints.join(","),
            node.push_key_fingerprints.join(","),
            node.problem.clone().unwrap_or_default(),
        ]);
    }
    table
}

fn share_text(usage: Option<ResourceUsage>) -> String {
    let percent = usage.and_then(|usage| usage.used.saturating_mul(100).checked_div(usage.total));
    percent
        .map(|percent| format!("{percent}%"))
        .unwrap_or_default()
}

fn size_text(usage: Option<ResourceUsage>) -> String {
    let used = usage.map(|usage| bytes_text(usage.used));
    used.map(|used| format!("{used} ({})", share_text(usage)))
        .unwrap_or_default()
}

#[derive(Debug, clap::Args)]
pub(crate) struct WhoamiArgs {
    #[command(flatten)]
    api: ApiArgs,
}

impl WhoamiArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let identity = Identity::of(&self.api.client()?).await?;
        if let Identity::User(me) = &identity {
            note_unmet_requirements(me);
        }
        print(self.api.output, &identity, || match &identity {
            Identity::Key(key) => key_table(key),
            Identity::User(me) => user_table(me),
        })
    }
}

fn key_table(key: &WhoamiDetails) -> Table {
    let mut table = Table::new(&["name", "role", "tenant", "id", "organization"]);
    let tenant = key.tenant.as_ref().map(|tenant| tenant.slug.to_string());
    let organization = key.organization.as_ref().map(|own| own.slug.clone());
    table.row([
        key.name.clone(),
        word(key.role),
        tenant.unwrap_or_default(),
        key.api_key.to_string(),
        organization.unwrap_or_default(),
    ]);
    table
}

fn user_table(me: &Me) -> Table {
    let mut table = Table::new(&["address", "name", "id", "roles"]);
    let memberships = me.memberships.iter();
    let memberships =
        memberships.map(|membership| format!("{} of {}", word(membership.role), membership.slug));
    let roles: Vec<String> = me
        .user
        .platform_role
        .map(word)
        .into_iter()
        .chain(memberships)
        .collect();
    table.row([
        me.user.email.clone(),
        me.user.name.clone(),
        me.user.id.to_string(),
        roles.join(", "),
    ]);
    table
}
