//! `tessera client`: which devices are online, and ending their connections and sessions.

use anyhow::Context as _;
use tessera_api_types::{ClientStatus, ClientSubscription, SubscriptionPut};
use tessera_sdk::rest::untyped::is_safe_segment;
use tessera_sdk::rest::{Api, Client};
use time::OffsetDateTime;

use super::path_or_query::path_or_query;
use crate::access::ApiArgs;
use crate::output::{Format, Table, note, print, yes_or_no};

/// The most clients that are listed, unless the options say otherwise.
const CLIENTS_MAX: usize = 10_000;

/// The most subscriptions that are listed. A client can have no more.
const SUBSCRIPTIONS_MAX: usize = 10_000;

#[derive(Debug, clap::Args)]
pub(crate) struct ClientArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Lists a tenant's clients: those that are connected, and those with a stored session.
    List(ListArgs),
    /// Shows one client.
    Get {
        /// The tenant's id or slug.
        tenant: String,
        /// The client identifier.
        client: String,
    },
    /// Lists a client's subscriptions.
    Subscriptions {
        /// The tenant's id or slug.
        tenant: String,
        /// The client identifier.
        client: String,
    },
    /// Subscribes a connected client to a topic filter, as if the device had asked for it.
    Subscribe {
        /// The tenant's id or slug.
        tenant: String,
        /// The client identifier.
        client: String,
        /// The topic filter, such as 'alarms/#'.
        filter: String,
        /// The highest QoS with which it gets messages.
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(0..=2))]
        qos: u8,
    },
    /// Ends a subscription of a connected client.
    Unsubscribe {
        /// The tenant's id or slug.
        tenant: String,
        /// The client identifier.
        client: String,
        /// The topic filter.
        filter: String,
    },
    /// Ends a client's connection. Its stored session stays, and the device may connect again.
    Disconnect {
        /// The tenant's id or slug.
        tenant: String,
        /// The client identifier.
        client: String,
    },
    /// Ends a client's connection and its session, with its subscriptions and the messages that wait for it.
    Delete {
        /// The tenant's id or slug.
        tenant: String,
        /// The client identifier.
        client: String,
    },
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// The tenant's id or slug.
    tenant: String,
    /// Lists at most this many.
    #[arg(long, default_value_t = CLIENTS_MAX)]
    max: usize,
    /// Only those with this user name, without the tenant.
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
    /// Only those whose client identifier begins with this.
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// Only those that are connected; with `=false`, only the others.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    online: Option<bool>,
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
            } => {
                let found = path_or_query!(
                    is_safe_segment(&client_id),
                    api.[get_client | get_client_by_query](&tenant, &client_id).await
                );
                let found = found.with_context(|| format!("reading client {client_id}"))?;
                print(format, &found, || table(std::slice::from_ref(&found)))
            }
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
                let added = path_or_query!(
                    is_safe_segment(&client_id) && is_safe_segment(&filter),
                    api.[put_subscription | put_subscription_by_query](&tenant, &client_id, &filter, &to).await
                );
                added.with_context(|| format!("subscribing {client_id} to {filter}"))?;
                note("subscribed");
                Ok(())
            }
            Action::Unsubscribe {
                tenant,
                client: client_id,
                filter,
            } => {
                let removed = path_or_query!(
                    is_safe_segment(&client_id) && is_safe_segment(&filter),
                    api.[delete_subscription | delete_subscription_by_query](&tenant, &client_id, &filter).await
                );
                removed.with_context(|| format!("unsubscribing {client_id} from {filter}"))?;
                note("unsubscribed");
                Ok(())
            }
            Action::Disconnect {
                tenant,
                client: client_id,
            } => {
                let ended = path_or_query!(
                    is_safe_segment(&client_id),
                    api.[disconnect_client | disconnect_client_by_query](&tenant, &client_id).await
                );
                ended.with_context(|| format!("disconnecting {client_id}"))?;
                note("disconnected");
                Ok(())
            }
            Action::Delete {
                tenant,
                client: client_id,
            } => {
                let deleted = path_or_query!(
                    is_safe_segment(&client_id),
                    api.[delete_client | delete_client_by_query](&tenant, &client_id).await
                );
                deleted.with_context(|| format!("deleting the session of {client_id}"))?;
                note("deleted");
                Ok(())
            }
        }
    }
}

async fn subscriptions(
    api: Api<'_>,
    format: Format,
    tenant: &str,
    client_id: &str,
) -> anyhow::Result<()> {
    let found = path_or_query!(
        is_safe_segment(client_id),
        api.[list_subscriptions | list_subscriptions_by_query](tenant, client_id)
            .collect(SUBSCRIPTIONS_MAX).await
    );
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
    let (mut clients, max) = (Vec::new(), wanted.max);
    let mut next = listing.next().await.context("listing clients")?;
    while let Some(client) = next {
        if clients.len() >= max {
            note(&format!("there are more than {max} clients: see --max"));
            break;
        }
        clients.push(client);
        next = listing.next().await.context("listing clients")?;
    }
    print(format, &clients, || table(&clients))?;
    if listing.nodes_missing() > 0 {
        note("the list may be incomplete: not every live node has answered");
    }
    Ok(())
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
