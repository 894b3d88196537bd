//! `tessera usage`: what tenants have used.

use anyhow::Context as _;
use tessera_api_types::Usage;
use tessera_sdk::rest::Client;
use time::OffsetDateTime;

use super::api::print_download;
use super::owner::{Owner, OwnerArgs, with_options};
use crate::access::ApiArgs;
use crate::output::{Table, note, print};
use crate::units::{bytes_text, count_text, duration_text, past_time, time_text};

/// The most steps or tenants that are listed.
const ITEMS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct UsageArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    owner: OwnerArgs,
    /// Start time: 2027-01-01T12:00:00Z, a date, or a time ago such as 7d. Default: 24 hours before the end, or 30 days
    /// with --step 1d.
    #[arg(long, value_name = "TIME", value_parser = past_time)]
    from: Option<OffsetDateTime>,
    /// End time, in the same formats. Default: now.
    #[arg(long, value_name = "TIME", value_parser = past_time)]
    to: Option<OffsetDateTime>,
    /// Interval per row. Default: 1h, or with --from the shortest available.
    #[arg(long, value_parser = ["5m", "1h", "1d"])]
    step: Option<String>,
    /// Show one row per tenant, sorted by this meter. Default: `messages_in`.
    #[arg(long, value_name = "METER", num_args = 0..=1, default_missing_value = "messages_in")]
    by_tenant: Option<String>,
    /// Print CSV, with exact numbers.
    #[arg(long)]
    csv: bool,
}

/// Gives a request for usage the options of the command.
macro_rules! selected {
    ($request:expr, $args:expr) => {
        with_options!($request, from: $args.from, to: $args.to, step: $args.step(), sort: $args.by_tenant.as_deref())
    };
}

impl UsageArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let owner = self.owner.owner(&client).await?;
        if self.csv {
            return self
                .print_csv(&client, &owner)
                .await
                .context("reading the usage");
        }
        let api = client.api();
        let usage = match &owner {
            Owner::Platform => {
                selected!(api.get_platform_usage(), self)
                    .collect(ITEMS_MAX)
                    .await
            }
            Owner::Organization(name) => {
                selected!(api.get_organization_usage(name), self)
                    .collect(ITEMS_MAX)
                    .await
            }
            Owner::Tenant(name) => {
                selected!(api.get_tenant_usage(name), self)
                    .collect(ITEMS_MAX)
                    .await
            }
        };
        let usage = usage.context("reading the usage")?;
        print(self.api.output, &usage, || {
            table(&usage, self.by_tenant.is_some())
        })?;
        if let (Some(first), Some(last)) = (usage.first(), usage.last()) {
            note(&format!(
                "from {} to {} UTC",
                time_text(first.start),
                time_text(last.end)
            ));
        }
        Ok(())
    }

    async fn print_csv(&self, client: &Client, owner: &Owner) -> anyhow::Result<()> {
        let api = client.api();
        match owner {
            Owner::Platform => print_download(selected!(api.get_platform_usage_csv(), self)).await,
            Owner::Organization(name) => {
                print_download(selected!(api.get_organization_usage_csv(name), self)).await
            }
            Owner::Tenant(name) => {
                print_download(selected!(api.get_tenant_usage_csv(name), self)).await
            }
        }
    }

    /// The API's own default would give 288 rows.
    fn step(&self) -> Option<&str> {
        self.step
            .as_deref()
            .or_else(|| self.from.is_none().then_some("1h"))
    }
}

/// The meters that add up, then the peaks.
type Figures = ([u64; 6], [u64; 2]);

/// Leaves out the steps without usage.
fn table(usage: &[Usage], is_by_tenant: bool) -> Table {
    let mut table = Table::new(if is_by_tenant {
        &[
            "tenant",
            "received",
            "sent",
            "dropped",
            "bytes in",
            "bytes out",
            "connected",
            "connections",
            "stored",
        ]
    } else {
        &[
            "start",
            "received",
            "sent",
            "dropped",
            "bytes in",
            "bytes out",
            "connected",
            "connections",
            "stored",
        ]
    })
    .with_numbers_from(1)
    .with_optional(&["connected", "stored", "bytes out", "bytes in"]);
    let (mut sums, mut peaks) = Figures::default();
    for one in usage
        .iter()
        .filter(|one| figures(one) != Figures::default())
    {
        let (amounts, own_peaks) = figures(one);
        let name = one
            .tenant_slug
            .clone()
            .unwrap_or_else(|| time_text(one.start));
        table.row(row(name, (amounts, own_peaks)));
        for (sum, amount) in sums.iter_mut().zip(amounts) {
            *sum = sum.saturating_add(amount);
        }
        // As in the API, the peak of several tenants is the sum of their peaks.
        for (peak, own) in peaks.iter_mut().zip(own_peaks) {
            *peak = if is_by_tenant {
                peak.saturating_add(own)
            } else {
                own.max(*peak)
            };
        }
    }
    table.row(row("total".to_owned(), (sums, peaks)));
    table
}

const fn figures(usage: &Usage) -> Figures {
    (
        [
            usage.messages_in,
            usage.messages_out,
            usage.messages_dropped,
            usage.bytes_in,
            usage.bytes_out,
            usage.connection_seconds,
        ],
        [usage.connections_peak, usage.stored_bytes_peak],
    )
}

fn row(name: String, figures: Figures) -> [String; 9] {
    let ([received, sent, dropped, bytes_in, bytes_out, seconds], [connections, stored]) = figures;
    [
        name,
        count_text(received),
        count_text(sent),
        count_text(dropped),
        bytes_text(bytes_in),
        bytes_text(bytes_out),
        duration_text(seconds),
        count_text(connections),
        bytes_text(stored),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::Meters;

    #[test]
    fn steps_without_usage_are_left_out_and_the_total_has_sums_and_peaks() {
        let step = |hour: i64, messages_in, connections_peak| {
            let start = OffsetDateTime::UNIX_EPOCH + time::Duration::hours(hour);
            let meters = Meters {
                messages_in,
                bytes_in: messages_in * 2,
                connections_peak,
                ..Meters::default()
            };
            Usage::new(start, start + time::Duration::HOUR, meters)
        };
        let expected = "\
START                RECEIVED  SENT  DROPPED  BYTES IN  BYTES OUT  CONNECTED  CONNECTIONS  STORED
1970-01-01 00:00:00     1,024     0        0   2.0 KiB        0 B        0 s            7     0 B
1970-01-01 02:00:00         1     0        0       2 B        0 B        0 s            3     0 B
total                   1,025     0        0   2.0 KiB        0 B        0 s            7     0 B
";
        assert_eq!(
            table(&[step(0, 1_024, 7), step(1, 0, 0), step(2, 1, 3)], false).text(),
            expected
        );
    }
}
