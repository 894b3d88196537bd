//! Writes a tenant's settings, limits, objects, credentials and sessions.

use anyhow::Context as _;
use serde_json::Value;
use tessera_domain::secret_url;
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
const SESSIONS: &str = "sessions.jsonl";
const SUBSCRIPTIONS: &str = "subscriptions.jsonl";

pub(super) async fn write(source: &Source, folder: &mut Folder) -> anyhow::Result<()> {
    folder.write_json("tenant.json", &source.get(&[], &[]).await?)?;
    for (route, file) in [("quotas", "quotas.json"), ("caps", "caps.json")] {
        let read = source.get(&[route], &[]).await;
        folder.write_json(file, &read.with_context(|| format!("reading {route}"))?)?;
    }
    for (route, file) in LISTS {
        folder.begin(file)?;
        let (mut list, listing) = (source.list(&[route], &[]), || format!("listing {route}"));
        while let Some(record) = list.next().await.with_context(listing)? {
            folder.add(file, &without_secrets(record))?;
        }
    }
    let written = write_sessions(source, folder).await;
    written.context("exporting sessions")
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
