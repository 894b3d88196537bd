//! `tessera ban`: clients that may not connect.

use tessera_api_types::{Ban, BanPut, ObjectInfo};
use time::OffsetDateTime;

use super::objects::{ObjectAction, Printed, SetArgs, given_list};
use crate::access::ApiArgs;
use crate::output::Table;
use crate::units::{future_time, time_text};

#[derive(Debug, clap::Args)]
pub(crate) struct BanArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    #[command(flatten)]
    Object(ObjectAction),
    /// Create or update a ban. Matching clients are disconnected. Updates keep the kinds of values that you omit, and an
    /// empty value removes one kind.
    Set {
        #[command(flatten)]
        set: SetArgs,
        #[command(flatten)]
        values: Values,
        /// Internal note. Not sent to devices.
        #[arg(long)]
        reason: Option<String>,
        /// Expiry: 2027-01-01T12:00:00Z, a date, or a duration such as 7d. Default: never.
        #[arg(long, value_name = "TIME", value_parser = future_time)]
        until: Option<OffsetDateTime>,
    },
}

#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
struct Values {
    /// A client ID. Repeatable.
    #[arg(long = "client-id", value_name = "ID")]
    client_ids: Vec<String>,
    /// A username, without the tenant. Repeatable.
    #[arg(long = "username", value_name = "NAME")]
    usernames: Vec<String>,
    /// An IP address, or a network such as 192.0.2.0/24. Repeatable.
    #[arg(long = "address", value_name = "RANGE")]
    addresses: Vec<String>,
}

impl BanArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::Object(action) => action.run::<Ban>(&client, format).await,
            Action::Set {
                set,
                values,
                reason,
                until,
            } => {
                let mut put = BanPut::default();
                put.client_ids = given_list(&values.client_ids);
                put.usernames = given_list(&values.usernames);
                put.addresses = given_list(&values.addresses);
                put.reason = reason.unwrap_or_default();
                put.expires_at = until;
                set.put::<Ban>(&client, format, &put).await
            }
        }
    }
}

impl Printed for Ban {
    const WORD: &'static str = "ban";

    fn table(bans: &[Self]) -> Table {
        let mut table = Table::new(&["name", "until (utc)", "reason"]);
        for ban in bans {
            let until = match ban.expires_at {
                None => "for ever".to_owned(),
                Some(end) if end <= OffsetDateTime::now_utc() => {
                    format!("{} (ended)", time_text(end))
                }
                Some(end) => time_text(end),
            };
            table.row([ban.info.name.to_string(), until, ban.reason.clone()]);
            for (kind, values) in [
                ("client", &ban.client_ids),
                ("user", &ban.usernames),
                ("address", &ban.addresses),
            ] {
                let lines: Vec<_> = values
                    .iter()
                    .map(|value| format!("{kind} {value}"))
                    .collect();
                table.details(&lines);
            }
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }
}
