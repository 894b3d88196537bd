//! Writes a tenant's settings, limits, objects, credentials and sessions.

use std::collections::BTreeSet;

use anyhow::Context as _;
use serde_json::Value;
use tessera_domain::secret_url;
use tessera_domain::template::{WITHHELD, blank_target};
use tessera_tenancy::is_http_client;

use super::folder::Folder;
use super::source::{Source, text_in, unless_gone};

/// The route of each list, and its file.
const LISTS: [(&str, &str); 9] = [
    ("credentials", "credentials.jsonl"),
    ("policies", "policies.jsonl"),
    ("token-issuers", "token-issuers.jsonl"),
    ("certificate-authorities", "certificate-authorities.jsonl"),
    ("login-webhooks", "login-webhooks.jsonl"),
    ("event-webhooks", "event-webhooks.jsonl"),
    ("bans", "bans.jsonl"),
    ("domains", "domains.jsonl"),
    ("integrations", "integrations.jsonl"),
];
/// The only secrets that the API shows: administrators get these URLs whole, and many services take a key in the path.
const SECRET_URLS: [&str; 2] = ["/url", "/target/http/url"];
/// What else a copy says about the systems of the organization, besides its addresses.
const OF_ORGANIZATION: [&str; 5] = [
    "keys",
    "header_names",
    "stored_secrets",
    "former_secret_expires_at",
    "create_table_sql",
];
const SESSIONS: &str = "sessions.jsonl";
const SUBSCRIPTIONS: &str = "subscriptions.jsonl";

/// Returns the names of the tenant's own integrations, which are no copies from its template.
pub(super) async fn write(
    source: &Source,
    folder: &mut Folder,
) -> anyhow::Result<BTreeSet<String>> {
    folder.write_json("tenant.json", &source.get(&[], &[]).await?)?;
    for (route, file) in [("quotas", "quotas.json"), ("caps", "caps.json")] {
        let read = source.get(&[route], &[]).await;
        folder.write_json(file, &read.with_context(|| format!("reading {route}"))?)?;
    }
    let mut own_integrations = BTreeSet::new();
    for (route, file) in LISTS {
        folder.begin(file)?;
        let (mut list, listing) = (source.list(&[route], &[]), || format!("listing {route}"));
        while let Some(record) = list.next().await.with_context(listing)? {
            let mut record = without_secrets(record);
            if record["managed_by"].is_string() {
                withhold(&mut record);
            } else if route == "integrations" {
                own_integrations.insert(text_in(&record, "name")?.to_owned());
            }
            folder.add(file, &record)?;
        }
    }
    let written = write_sessions(source, folder).await;
    written.context("exporting sessions")?;
    Ok(own_integrations)
}

/// Leaves of a copy what a key of the tenant sees. An export goes to the customer, whoever's key has made it.
fn withhold(copy: &mut Value) {
    let Some(members) = copy.as_object_mut() else {
        return;
    };
    members.retain(|name, _| !OF_ORGANIZATION.contains(&name.as_str()));
    for (name, value) in members {
        match name.as_str() {
            "url" | "keys_url" if value.is_string() => *value = WITHHELD.into(),
            "target" => blank_target(value),
            _ => {}
        }
    }
}

fn without_secrets(mut record: Value) -> Value {
    for pointer in SECRET_URLS {
        if let Some(Value::String(url)) = record.pointer_mut(pointer) {
            *url = secret_url::redacted(url);
        }
    }
    record
}

async fn write_sessions(source: &Source, folder: &mut Folder) -> anyhow::Result<()> {
    folder.begin(SESSIONS)?;
    folder.begin(SUBSCRIPTIONS)?;
    let mut clients = source.list(&["clients"], &[]);
    while let Some(client) = clients.next().await? {
        let id = text_in(&client, "client_id")?;
        // The node opens these for HTTP requests. No device owns them.
        if is_http_client(id.as_bytes()) {
            continue;
        }
        folder.add(SESSIONS, &client)?;
        if client["subscriptions"] == 0 {
            continue;
        }
        let mut list = source.list(&["client", "subscriptions"], &[("client_id", id)]);
        while let Some(mut subscription) = unless_gone(list.next().await)?.flatten() {
            if let Some(members) = subscription.as_object_mut() {
                members.insert("client_id".to_owned(), id.into());
            }
            folder.add(SUBSCRIPTIONS, &subscription)?;
        }
    }
    Ok(())
}
