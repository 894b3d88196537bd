//! Times the first page of each list, as the key of a tenant, of the large organization and of the platform reads it.

use std::time::Duration;

use anyhow::Context as _;
use serde::Serialize;
use tessera_sdk::rest::untyped::UntypedRequest;
use tessera_sdk::rest::{Client, RetryPolicy};
use tessera_sdk::types::{CreatedApiKey, NewApiKey, Role};
use time::OffsetDateTime;
use tokio::time::{Instant, sleep};

use super::population::{LARGE, slug};

/// How often each page is read, unless that would take much longer than [`READING_MAX`].
const TIMES: usize = 9;
const READING_MAX: Duration = Duration::from_secs(3);
/// Keeps the requests below the rate that the API allows one caller.
const PAUSE: Duration = Duration::from_millis(10);

#[derive(Debug, Serialize)]
pub(crate) struct PageTime {
    request: String,
    /// Whose key has read it.
    by: &'static str,
    items: usize,
    median_ms: f64,
    max_ms: f64,
}

pub(crate) async fn time_all(
    platform: &Client,
    tenants: u32,
    history_days: u32,
) -> anyhow::Result<Vec<PageTime>> {
    let (api, first) = (platform.api(), slug(0));
    let key = |role| NewApiKey::new("pages", role);
    let of_tenant = api.create_api_key(&first, &key(Role::TenantAdmin)).await?;
    let of_organization = api
        .create_organization_api_key(LARGE, &key(Role::TenantAdmin))
        .await?;
    let of_platform = api
        .create_platform_api_key(&key(Role::PlatformAdmin))
        .await?;
    let mut times = Vec::new();
    for (by, key, path) in [
        ("tenant", of_tenant, format!("tenants/{first}")),
        (
            "organization",
            of_organization,
            format!("organizations/{LARGE}"),
        ),
        ("platform", of_platform, "platform".to_owned()),
    ] {
        let client = client_with(platform, &key)?;
        for request in requests(&path, tenants, history_days) {
            let time = time(&client, by, &request).await;
            times.push(time.with_context(|| format!("reading {request}"))?);
        }
    }
    Ok(times)
}

/// Paths below `/v1`, with their queries.
fn requests(owner: &str, tenants: u32, history_days: u32) -> Vec<String> {
    let beginning = OffsetDateTime::now_utc() - time::Duration::days(history_days.min(30).into());
    let month = format!("{}T00:00:00Z", beginning.date());
    // The last tenant of the large organization: a search must pass all others to find it.
    let last = (tenants - 1) / 2 * 2;
    vec![
        format!("{owner}/usage"),
        format!("{owner}/usage?from={month}"),
        format!("{owner}/usage?sort=messages_in"),
        format!("{owner}/usage?sort=messages_in&from={month}"),
        format!("{owner}/audit-log"),
        format!("{owner}/audit-log?operation=create_tenant"),
        format!("{owner}/audit-log?operation=patch_credential&resource=credentials/sensor-7"),
        "tenants".to_owned(),
        format!("tenants?q={last:06}"),
        format!("tenants?label=customer={last}"),
        "tenants?status=suspended".to_owned(),
    ]
}

async fn time(client: &Client, by: &'static str, request: &str) -> anyhow::Result<PageTime> {
    let (path, query) = request.split_once('?').unwrap_or((request, ""));
    let parameters = query
        .split('&')
        .filter_map(|parameter| parameter.split_once('='));
    let get = UntypedRequest {
        method: "GET".to_owned(),
        segments: ["v1"]
            .into_iter()
            .chain(path.split('/'))
            .map(str::to_owned)
            .collect(),
        query: parameters
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect(),
        ..UntypedRequest::default()
    };
    let (mut times, mut items) = (Vec::new(), 0);
    while times.len() < TIMES && times.iter().sum::<Duration>() < READING_MAX {
        sleep(PAUSE).await;
        let start = Instant::now();
        let page = get.call(client)?.await?;
        times.push(start.elapsed());
        items = page.unwrap_or_default()["data"]
            .as_array()
            .context("it is no page")?
            .len();
    }
    times.sort_unstable();
    let milliseconds = |time: Duration| (time.as_secs_f64() * 10_000.0).round() / 10.0;
    Ok(PageTime {
        request: request.to_owned(),
        by,
        items,
        median_ms: milliseconds(times[times.len() / 2]),
        max_ms: milliseconds(times[times.len() - 1]),
    })
}

/// A refusal must end the run, and not lengthen a time by a retry.
pub(crate) fn client_with(platform: &Client, key: &CreatedApiKey) -> anyhow::Result<Client> {
    let once = RetryPolicy {
        attempts_max: 1,
        ..RetryPolicy::default()
    };
    Ok(Client::builder(platform.address())
        .api_key(key.secret.expose())
        .retry(once)
        .build()?)
}
