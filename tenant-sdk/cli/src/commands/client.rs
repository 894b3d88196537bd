//! `tessera client`: which devices are online, and ending their connections and sessions.

mod activity;

use std::time::{Duration, Instant};

use anyhow::Context as _;
use tessera_api_types::{ClientStatus, ClientSubscription, ErrorCode, SubscriptionPut};
use tessera_sdk::rest::{Api, Client, Listing};
use tessera_tenancy::client_list::natural_order;
use time::OffsetDateTime;

use self::activity::ActivityArgs;
use crate::access::ApiArgs;
use crate::output::{Format, Table, for_terminal, note, print, yes_or_no};

/// The most clients that are listed, unless the options say otherwise.
const CLIENTS_MAX: usize = 10_000;

/// The most subscriptions that are listed. A client can have no more.
const SUBSCRIPTIONS_MAX: usize = 10_000;

/// How long to wait for the sorted list of a large tenant.
const PREPARATION_MAX: Duration = Duration::from_secs(60);

#[derive(Debug, clap::Args)]
pub(crate) struct ClientArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List clients that are connected or have a persistent session.
    List(ListArgs),
    /// Show a client.
    Get {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
    },
    /// Show a client's message counts, denials, drops and last disconnect.
    Activity(ActivityArgs),
    /// List a client's subscriptions.
    Subscriptions {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
    },
    /// Subscribe a connected client to a topic filter.
    Subscribe {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
        /// Topic filter, such as 'alarms/#'.
        filter: String,
        /// Maximum QoS.
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(0..=2))]
        qos: u8,
    },
    /// Remove a subscription from a connected client.
    Unsubscribe {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
        /// Topic filter.
        filter: String,
    },
    /// Disconnect a client. Its persistent session is kept, and it can reconnect.
    Disconnect {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
    },
    /// Disconnect a client and delete its session, subscriptions and queue.
    Delete {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
    },
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Maximum number of clients to list.
    #[arg(long, default_value_t = CLIENTS_MAX)]
    max: usize,
    /// Filter by username, without the tenant.
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
    /// Filter by client ID prefix.
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// List only online clients, or with `=false` only offline ones.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    online: Option<bool>,
    /// Search client IDs and usernames, ignoring case.
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Sort order.
    #[arg(long, value_enum, value_name = "ORDER")]
    sort: Option<Order>,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Order {
    /// By client ID, with pump-2 before pump-10.
    Natural,
    /// Most queued messages first.
    LongestQueue,
}

impl ClientArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let (api, format) = (client.api(), self.api.output);
        match self.action {
            Action::List(wanted) => list(&client, format, wanted).await,
            Action::Get {
                tenant,
                client: client_id,
            } => get(api, format, &tenant, &client_id).await,
            Action::Activity(wanted) => wanted.run(api, format).await,
            Action::Subscriptions {
                tenant,
                client: client_id,
            } => subscriptions(api, format, &tenant, &client_id).await,
            Action::Subscribe {
                tenant,
                client: client_id,
                filter,
                qos,
            } => {
                let to = SubscriptionPut { qos };
                let added = api
                    .put_subscription_by_query(&tenant, &client_id, &filter, &to)
                    .await;
                added.with_context(|| format!("subscribing {client_id} to {filter}"))?;
                note("subscribed");
                Ok(())
            }
            Action::Unsubscribe {
                tenant,
                client: client_id,
                filter,
            } => {
                let removed = api
                    .delete_subscription_by_query(&tenant, &client_id, &filter)
                    .await;
                removed.with_context(|| format!("unsubscribing {client_id} from {filter}"))?;
                note("unsubscribed");
                Ok(())
            }
            Action::Disconnect {
                tenant,
                client: client_id,
            } => {
                let ended = api.disconnect_client_by_query(&tenant, &client_id).await;
                ended.with_context(|| format!("disconnecting {client_id}"))?;
                note("disconnected");
                Ok(())
            }
            Action::Delete {
                tenant,
                client: client_id,
            } => {
                let deleted = api.delete_client_by_query(&tenant, &client_id).await;
                deleted.with_context(|| format!("deleting the session of {client_id}"))?;
                note("deleted");
                Ok(())
            }
        }
    }
}

async fn get(api: Api<'_>, format: Format, tenant: &str, client_id: &str) -> anyhow::Result<()> {
    let found = api.get_client_by_query(tenant, client_id).await;
    let is_for_person = format == Format::Table && for_terminal();
    if is_for_person && matches!(&found, Err(error) if error.status() == Some(404)) {
        note("if it was connected earlier, `tessera client activity` shows why it left");
    }
    let found = found.with_context(|| format!("reading client {client_id}"))?;
    let shown = match is_for_person {
        true => activity::details(api, tenant, &found).await,
        false => table(std::slice::from_ref(&found)),
    };
    print(format, &found, || shown)
}

async fn subscriptions(
    api: Api<'_>,
    format: Format,
    tenant: &str,
    client_id: &str,
) -> anyhow::Result<()> {
    let found = api
        .list_subscriptions_by_query(tenant, client_id)
        .collect(SUBSCRIPTIONS_MAX)
        .await;
    let found = found.with_context(|| format!("listing subscriptions of {client_id}"))?;
    print(format, &found, || subscription_table(&found))
}

async fn list(client: &Client, format: Format, wanted: ListArgs) -> anyhow::Result<()> {
    let mut listing = client.api().list_clients(&wanted.tenant);
    if let Some(username) = &wanted.username {
        listing = listing.username(username);
    }
    if let Some(prefix) = &wanted.prefix {
        listing = listing.prefix(prefix);
    }
    if let Some(online) = wanted.online {
        listing = listing.online(online);
    }
    if let Some(text) = &wanted.search {
        listing = listing.q(text);
    }
    listing = match wanted.sort {
        None => listing,
        Some(Order::Natural) => listing.sort("natural"),
        Some(Order::LongestQueue) => listing.sort("longest_queue"),
    };
    let (mut clients, max) = (Vec::<ClientStatus>::new(), wanted.max);
    let mut next = next_client(&mut listing).await?;
    while let Some(client) = next {
        if clients.len() >= max {
            note(&format!("there are more than {max} clients: see --max"));
            break;
        }
        clients.push(client);
        next = next_client(&mut listing).await?;
    }
    let is_for_person = format == Format::Table && for_terminal();
    if is_for_person && wanted.sort.is_none() {
        // Sorting here works with every server, and for a tenant of any size.
        clients.sort_by(|a, b| natural_order(&a.client_id, &b.client_id));
    }
    print(format, &clients, || table(&clients))?;
    if is_for_person {
        let online = clients.iter().filter(|client| client.online).count();
        note(&format!("{} listed, {online} online", clients.len()));
    }
    if listing.nodes_missing() > 0 {
        note("the list may be incomplete: not every live node has answered");
    }
    Ok(())
}

/// Preparing a sorted list can outlast the SDK's own retries. Those pause between the requests.
async fn next_client<O>(
    listing: &mut Listing<ClientStatus, O>,
) -> anyhow::Result<Option<ClientStatus>> {
    let begun = Instant::now();
    loop {
        let next = listing.next().await;
        let is_pending =
            matches!(&next, Err(error) if error.code() == Some(ErrorCode::ListNotReady));
        if !is_pending || begun.elapsed() > PREPARATION_MAX {
            return next.context("listing clients");
        }
    }
}

fn table(clients: &[ClientStatus]) -> Table {
    let mut table = Table::new(&[
        "client",
        "username",
        "online",
        "since",
        "node",
        "address",
        "mqtt",
        "subscriptions",
        "queued",
        "session ends",
    ])
    .with_optional(&[
        "node",
        "mqtt",
        "session ends",
        "subscriptions",
        "address",
        "since",
    ]);
    for client in clients {
        table.row([
            client.client_id.clone(),
            client.username.clone().unwrap_or_default(),
            yes_or_no(client.online),
            client.since.map(time_text).unwrap_or_default(),
            client.node.clone().unwrap_or_default(),
            client.address.clone().unwrap_or_default(),
            client.protocol.clone().unwrap_or_default(),
            client.subscriptions.to_string(),
            client.queued_messages.to_string(),
            end_of(client),
        ]);
    }
    table
}

fn subscription_table(subscriptions: &[ClientSubscription]) -> Table {
    let mut table = Table::new(&["filter", "qos"]);
    for subscription in subscriptions {
        table.row([subscription.filter.clone(), subscription.qos.to_string()]);
    }
    table
}

/// When the session ends.
fn end_of(client: &ClientStatus) -> String {
    match (client.expires_at, client.session_expiry_seconds) {
        (Some(at), _) => time_text(at),
        (None, 0) => "with its connection".to_owned(),
        (None, u32::MAX) => "never".to_owned(),
        (None, seconds) => format!("{seconds} s after its connection"),
    }
}

pub(super) fn time_text(at: OffsetDateTime) -> String {
    let (hour, minute, second) = (at.hour(), at.minute(), at.second());
    format!("{} {hour:02}:{minute:02}:{second:02} UTC", at.date())
}
