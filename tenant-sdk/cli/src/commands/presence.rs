//! `tessera presence`: which devices are online, and when the others were last seen.

use anyhow::Context as _;
use tessera_api_types::ClientPresence;

use super::owner::with_options;
use crate::access::ApiArgs;
use crate::output::{Table, note, print, yes_or_no};
use crate::units::time_text;

/// The most clients that are listed, unless the options say otherwise.
const CLIENTS_MAX: usize = 10_000;

#[derive(Debug, clap::Args)]
pub(crate) struct PresenceArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List the clients that have connected since the event log began.
    List {
        /// Tenant ID or slug.
        tenant: String,
        /// Maximum number of clients.
        #[arg(long, default_value_t = CLIENTS_MAX)]
        max: usize,
        /// Only online clients, or with `=false` offline ones.
        #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
        online: Option<bool>,
    },
    /// Show one client.
    Get {
        /// Tenant ID or slug.
        tenant: String,
        /// Client ID.
        client: String,
    },
}

impl PresenceArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (rest, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::List {
                tenant,
                max,
                online,
            } => {
                let listing = with_options!(rest.api().list_presence(&tenant), online: online);
                let found = listing.collect(max.saturating_add(1)).await;
                let mut found =
                    found.with_context(|| format!("listing the presence of {tenant}"))?;
                if found.len() > max {
                    found.truncate(max);
                    note("there are more clients: raise --max");
                }
                print(format, &found, || table(&found))
            }
            Action::Get { tenant, client } => {
                let found = rest.api().get_presence_by_query(&tenant, &client).await;
                let found = found.with_context(|| format!("reading the presence of {client}"))?;
                print(format, &found, || table(std::slice::from_ref(&found)))
            }
        }
    }
}

fn table(clients: &[ClientPresence]) -> Table {
    let mut table = Table::new(&[
        "client",
        "online",
        "since (utc)",
        "username",
        "address",
        "cause",
    ])
    .with_optional(&["address", "username"]);
    for client in clients {
        table.row([
            client.client_id.clone(),
            yes_or_no(client.online),
            time_text(client.since),
            client.username.clone(),
            client.address.clone(),
            client.cause.clone().unwrap_or_default(),
        ]);
    }
    table
}
