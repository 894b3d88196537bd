//! `tessera integration dead-letters`: the messages that a target has refused.

use anyhow::Context as _;
use tessera_api_types::{DeadLetter, DroppedMessages};
use tessera_sdk::rest::{Client, Error};

use super::{Named, report};
use crate::output::{Format, Table, note, print};
use crate::units::{bytes_text, time_text};

#[derive(Debug, clap::Subcommand)]
pub(super) enum Action {
    /// List the dead letters, the oldest first, each with its error and the first 1 KiB of its payload.
    List {
        #[command(flatten)]
        named: Named,
        /// Maximum number to list.
        #[arg(long, value_name = "COUNT", default_value_t = 100)]
        limit: usize,
    },
    /// Send all dead letters again. Those that are refused again stay.
    Resend(Named),
    /// Delete dead letters for good.
    Delete {
        #[command(flatten)]
        named: Named,
        /// Delete only those up to this sequence number. Default: all.
        #[arg(long, value_name = "SEQUENCE")]
        through: Option<u64>,
        /// Confirm the deletion.
        #[arg(long, required = true)]
        yes: bool,
    },
}

impl Action {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        match self {
            Self::List { named, limit } => {
                let listing = client.api().list_dead_letters(&named.tenant, &named.name);
                let letters = listing.collect(limit.saturating_add(1)).await;
                let mut letters = letters.context("listing the dead letters")?;
                let has_more = letters.len() > limit;
                letters.truncate(limit);
                print(format, &letters, || table(&letters))?;
                if has_more {
                    note("There are more: raise --limit.");
                }
                Ok(())
            }
            Self::Resend(Named { tenant, name }) => {
                let order = client.api().resend_dead_letters(&tenant, &name).await;
                let order = order.context("resending the dead letters")?;
                report(
                    format,
                    &order,
                    &format!("Resending {}.", counted(order.messages)),
                )
            }
            Self::Delete {
                named,
                through,
                yes: _,
            } => {
                let total = delete(client, &named, through).await;
                let total = total.context("deleting the dead letters")?;
                report(
                    format,
                    &total,
                    &format!("Deleted {}.", counted(total.dropped)),
                )
            }
        }
    }
}

/// A request deletes only a part. This stops at the number that there were at first, since new ones may keep coming.
async fn delete(
    client: &Client,
    named: &Named,
    through: Option<u64>,
) -> Result<DroppedMessages, Error> {
    let delete_some = || {
        let call = client.api().delete_dead_letters(&named.tenant, &named.name);
        match through {
            Some(sequence) => call.through(sequence),
            None => call,
        }
    };
    let mut step = delete_some().await?;
    let (mut deleted, at_first) = (step.dropped, step.dropped + step.remaining);
    while step.more && step.dropped > 0 && deleted < at_first {
        step = delete_some().await?;
        deleted += step.dropped;
    }
    step.dropped = deleted;
    Ok(step)
}

fn counted(letters: u64) -> String {
    format!(
        "{letters} dead letter{}",
        if letters == 1 { "" } else { "s" }
    )
}

fn table(letters: &[DeadLetter]) -> Table {
    let mut table = Table::new(&["sequence", "published (utc)", "topic", "size"]);
    for letter in letters {
        table.row([
            letter.sequence.to_string(),
            time_text(letter.time),
            letter.topic.clone(),
            bytes_text(letter.size),
        ]);
        let payload = match &letter.payload_base64 {
            Some(encoded) => format!("Payload (Base64): {encoded}"),
            None => format!("Payload: {}", letter.payload.as_deref().unwrap_or_default()),
        };
        table.details(&[format!("Error: {}", letter.error), payload]);
    }
    table
}
