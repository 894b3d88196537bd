//! `tessera audit`: who changed what.

use std::collections::BTreeMap;

use anyhow::Context as _;
use serde_json::Value;
use tessera_api_types::AuditEntry;
use tessera_api_types::headers::PAGE_LIMIT_MAX;
use tessera_sdk::rest::{Client, Error, Listing};
use time::OffsetDateTime;

use super::api::print_download;
use super::owner::{Owner, OwnerArgs, with_options};
use crate::access::ApiArgs;
use crate::output::{Table, note, print};
use crate::units::{past_time, time_text};

/// Members that change with every write, and so tell nothing.
const BOOKKEEPING: [&str; 4] = ["revision", "config_revision", "updated_at", "applied"];
/// The most differences that are shown for one entry.
const DIFFERENCES_MAX: usize = 20;
/// The most characters that are shown of a value.
const VALUE_CHARS_MAX: usize = 100;

#[derive(Debug, clap::Args)]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    owner: OwnerArgs,
    /// Filter by API key ID or user ID.
    #[arg(long, value_name = "ID")]
    actor: Option<String>,
    /// Filter by operation, such as `delete_credential`.
    #[arg(long)]
    operation: Option<String>,
    /// Filter by resource, such as credentials/sensor-7.
    #[arg(long)]
    resource: Option<String>,
    /// Start time: 2027-01-01T12:00:00Z, a date, or a time ago such as 7d.
    #[arg(long, value_name = "TIME", value_parser = past_time)]
    from: Option<OffsetDateTime>,
    /// End time, in the same formats.
    #[arg(long, value_name = "TIME", value_parser = past_time)]
    to: Option<OffsetDateTime>,
    /// Maximum number of entries.
    #[arg(long, value_name = "COUNT", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    limit: u32,
    /// Print all entries as CSV.
    #[arg(long, conflicts_with = "limit")]
    csv: bool,
}

/// Gives a request for an audit log the filters of the command.
macro_rules! filtered {
    ($request:expr, $args:expr) => {
        with_options!(
            $request,
            actor: $args.actor.as_deref(),
            operation: $args.operation.as_deref(),
            resource: $args.resource.as_deref(),
            from: $args.from,
            to: $args.to,
        )
    };
}

impl AuditArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let owner = self.owner.owner(&client).await?;
        if self.csv {
            return self
                .print_csv(&client, &owner)
                .await
                .context("reading the audit log");
        }
        let api = client.api();
        let entries = match &owner {
            Owner::Platform => {
                self.newest(filtered!(api.list_platform_audit_log(), self))
                    .await
            }
            Owner::Organization(name) => {
                self.newest(filtered!(api.list_organization_audit_log(name), self))
                    .await
            }
            Owner::Tenant(name) => {
                self.newest(filtered!(api.list_tenant_audit_log(name), self))
                    .await
            }
        };
        let mut entries = entries.context("reading the audit log")?;
        let has_more = entries.len() > self.limit as usize;
        entries.truncate(self.limit as usize);
        print(self.api.output, &entries, || table(&entries))?;
        if has_more {
            note("older entries are not shown: increase --limit, or use --to");
        }
        Ok(())
    }

    /// Reads one entry more than is shown, to know whether there are more.
    async fn newest<O>(&self, log: Listing<AuditEntry, O>) -> Result<Vec<AuditEntry>, Error> {
        let count = self.limit + 1;
        log.page_limit(count.min(PAGE_LIMIT_MAX))
            .collect(count as usize)
            .await
    }

    async fn print_csv(&self, client: &Client, owner: &Owner) -> anyhow::Result<()> {
        let api = client.api();
        match owner {
            Owner::Platform => {
                print_download(filtered!(api.list_platform_audit_log_csv(), self)).await
            }
            Owner::Organization(name) => {
                print_download(filtered!(api.list_organization_audit_log_csv(name), self)).await
            }
            Owner::Tenant(name) => {
                print_download(filtered!(api.list_tenant_audit_log_csv(name), self)).await
            }
        }
    }
}

fn table(entries: &[AuditEntry]) -> Table {
    let mut table = Table::new(&["time (utc)", "actor", "operation", "tenant", "resource"])
        .with_optional(&["tenant"]);
    for entry in entries {
        table.row([
            time_text(entry.time),
            entry
                .actor
                .name
                .as_ref()
                .unwrap_or(&entry.actor.kind)
                .clone(),
            entry.operation.clone(),
            entry.tenant_slug.clone().unwrap_or_default(),
            entry.resource.clone(),
        ]);
        if let (Some(before), Some(after)) = (&entry.before, &entry.after) {
            table.details(&differences(before, after));
        }
    }
    table
}

/// A line for each member that differs, named as for `tessera api`.
fn differences(before: &Value, after: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    add_differences(&mut lines, "", before, after);
    if lines.len() > DIFFERENCES_MAX {
        let more = lines.split_off(DIFFERENCES_MAX).len();
        lines.push(format!("and {more} more: see -o json"));
    }
    lines
}

fn add_differences(lines: &mut Vec<String>, path: &str, before: &Value, after: &Value) {
    if before == after || BOOKKEEPING.contains(&path) {
        return;
    }
    let (Some(old), Some(new)) = (parts(before), parts(after)) else {
        return lines.push(format!(
            "{path}: {} → {}",
            value_text(before),
            value_text(after)
        ));
    };
    for name in old
        .keys()
        .chain(new.keys().filter(|name| !old.contains_key(*name)))
    {
        let path = if path.is_empty() {
            name.clone()
        } else {
            format!("{path}.{name}")
        };
        let [before, after] =
            [&old, &new].map(|parts| parts.get(name).copied().unwrap_or(&Value::Null));
        add_differences(lines, &path, before, after);
    }
}

/// The members of an object, or the items of an array of objects: by their names if they have any, as quotas do.
fn parts(value: &Value) -> Option<BTreeMap<String, &Value>> {
    if let Some(members) = value.as_object() {
        return Some(
            members
                .iter()
                .map(|(name, member)| (name.clone(), member))
                .collect(),
        );
    }
    let items = value
        .as_array()
        .filter(|items| items.iter().all(Value::is_object))?;
    let named = items.iter().enumerate().map(|(index, item)| {
        let name = item["name"]
            .as_str()
            .map_or_else(|| index.to_string(), str::to_owned);
        (name, item)
    });
    // Items that share a name would hide each other.
    Some(named.collect::<BTreeMap<_, _>>()).filter(|named| named.len() == items.len())
}

fn value_text(value: &Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(VALUE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_what_has_changed_is_shown() {
        let before = json!({"revision": 1, "plan": "free", "labels": {"old": "1", "revision": "a"},
            "data": [{"name": "connections", "limit": 5}, {"name": "sessions", "limit": 5}],
            "statements": [{"topics": ["a"]}]});
        let after = json!({"revision": 2, "plan": "free", "labels": {"new": "2", "revision": "b"},
            "data": [{"name": "connections", "limit": 5}, {"name": "sessions", "limit": null}],
            "statements": [{"topics": ["a", "b"]}, {"topics": []}]});
        let expected = [
            "data.sessions.limit: 5 → null",
            r#"labels.old: "1" → null"#,
            r#"labels.revision: "a" → "b""#,
            r#"labels.new: null → "2""#,
            r#"statements.0.topics: ["a"] → ["a","b"]"#,
            r#"statements.1: null → {"topics":[]}"#,
        ];
        assert_eq!(differences(&before, &after), expected);
    }

    #[test]
    fn a_large_change_is_cut_short() {
        let many: Value = (0..25)
            .map(|n| (format!("m{n:02}"), "ä".repeat(500)))
            .collect();
        let lines = differences(&json!({}), &many);
        assert_eq!(lines[0], format!("m00: null → \"{}…", "ä".repeat(99)));
        assert_eq!(lines[20..], ["and 5 more: see -o json"]);
    }
}
