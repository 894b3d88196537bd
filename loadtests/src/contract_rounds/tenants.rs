//! Creates tenants for the run, through the API.

use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Context as _;
use futures_util::future::try_join_all;
use serde::Deserialize;
use tessera_sdk::rest::{Client, RetryPolicy, Wait};
use tessera_sdk::types::{NewCredential, NewTenant};

use crate::target::Target;

/// The owner of the tenants. `tessera dev` creates it.
pub(crate) const ORGANIZATION: &str = "demo";

/// Tenants that are created at the same time.
const AT_ONCE: usize = 8;

/// Counts the tenants of this process, so that each has its own name.
static CREATED: AtomicUsize = AtomicUsize::new(0);

/// The credential that a tenant's clients connect with.
#[derive(Debug, Clone)]
pub(crate) struct Access {
    pub(crate) username: String,
    pub(crate) password: String,
}

impl Access {
    /// The name of the tenant, with which the user name begins.
    pub(crate) fn slug(&self) -> &str {
        self.username.split('.').next().unwrap_or_default()
    }

    /// This tenant on the node at an address.
    pub(crate) fn at(&self, address: String) -> Target {
        Target {
            addresses: vec![address.clone()],
            address,
            username: Some(self.username.clone()),
            password: Some(self.password.clone()),
            pids: Vec::new(),
        }
    }
}

#[derive(Deserialize)]
struct ReadyFile {
    api_url: String,
    platform_api_key: String,
}

/// The API of an installation, for its administrator.
pub(crate) fn api(ready: &Path) -> anyhow::Result<Client> {
    let (url, key) = api_url_and_key(ready)?;
    Ok(Client::builder(url)
        .retry(RetryPolicy::QUICK)
        .api_key(key)
        .build()?)
}

pub(crate) fn api_url_and_key(ready: &Path) -> anyhow::Result<(String, String)> {
    let text = std::fs::read(ready).with_context(|| format!("reading {}", ready.display()))?;
    let file: ReadyFile =
        serde_json::from_slice(&text).context("the ready file has no API URL or no API key")?;
    Ok((file.api_url, file.platform_api_key))
}

/// Creates tenants, with a credential each.
pub(crate) async fn make(ready: &Path, name: &str, count: usize) -> anyhow::Result<Vec<Access>> {
    make_with_spread(ready, name, count, 0).await
}

/// The same, but the first `spread` of them are spread.
pub(crate) async fn make_with_spread(
    ready: &Path,
    name: &str,
    count: usize,
    spread: usize,
) -> anyhow::Result<Vec<Access>> {
    let (client, mut found) = (api(ready)?, Vec::new());
    let new_tenant = |at: usize| {
        let number = CREATED.fetch_add(1, Ordering::Relaxed) + 1;
        let mut new = NewTenant::new(format!("{name}-{}-{number}", std::process::id()), "dev");
        (new.organization, new.spread) = (Some(ORGANIZATION.to_owned()), at < spread);
        new
    };
    let tenants = Vec::from_iter((0..count).map(new_tenant));
    let Some((last, others)) = tenants.split_last() else {
        return Ok(found);
    };
    for some in others.chunks(AT_ONCE) {
        found.extend(
            try_join_all(
                some.iter()
                    .map(|new| make_one(&client, new, Wait::Committed)),
            )
            .await?,
        );
    }
    // Nodes apply changes in order, so waiting for the last one is enough.
    found.push(make_one(&client, last, Wait::Applied).await?);
    Ok(found)
}

async fn make_one(client: &Client, new: &NewTenant, wait: Wait) -> anyhow::Result<Access> {
    client.api().create_tenant(new).await?;
    let call = client
        .api()
        .create_credential(&new.slug, &NewCredential::new("device"));
    let made = call.wait(wait).await?.value;
    let secret = made.secret.context("the credential has no secret")?;
    Ok(Access {
        username: made.credential.mqtt_username,
        password: secret.expose().to_owned(),
    })
}
