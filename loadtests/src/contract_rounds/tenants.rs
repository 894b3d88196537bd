//! Creates tenants for the run, through the API.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Context as _;
use serde::Deserialize;
use tessera_sdk::rest::{Client, Wait};
use tessera_sdk::types::{CredentialCreate, TenantEnsure};

use crate::target::Target;

/// The owner of the tenants. `tessera dev` creates it.
pub(crate) const ORGANIZATION: &str = "demo";

/// Counts the tenants of this process, so that each has its own name.
static CREATED: AtomicUsize = AtomicUsize::new(0);

/// The credential that a tenant's clients connect with.
#[derive(Debug, Clone)]
pub(crate) struct Access {
    pub(crate) username: String,
    pub(crate) password: String,
}

impl Access {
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
    Ok(Client::builder(url).api_key(key).build()?)
}

pub(crate) fn api_url_and_key(ready: &Path) -> anyhow::Result<(String, String)> {
    let text = std::fs::read(ready).with_context(|| format!("reading {}", ready.display()))?;
    let file: ReadyFile =
        serde_json::from_slice(&text).context("the ready file has no API URL or no API key")?;
    Ok((file.api_url, file.platform_api_key))
}

/// Creates tenants, with a credential each.
pub(crate) async fn make(ready: &Path, name: &str, count: usize) -> anyhow::Result<Vec<Access>> {
    let client = api(ready)?;
    let run = std::process::id();
    let mut found = Vec::new();
    for left in (0..count).rev() {
        let number = CREATED.fetch_add(1, Ordering::Relaxed) + 1;
        let slug = format!("{name}-{run}-{number}");
        let ensure = TenantEnsure {
            plan: "dev".to_owned(),
            organization: Some(ORGANIZATION.to_owned()),
            labels: BTreeMap::new(),
        };
        client
            .ensure_tenant(&slug, &ensure, Wait::Committed)
            .await?;
        let tenant = client.tenant(slug);
        let create = CredentialCreate {
            username: "device".to_owned(),
            policy: None,
        };
        // Nodes apply changes in order, so waiting for the last one is enough.
        let wait = if left == 0 {
            Wait::Applied
        } else {
            Wait::Committed
        };
        let made = tenant.create_credential(&create, wait).await?;
        let access = Access {
            username: made.credential.mqtt_username,
            password: made.secret.expose().to_owned(),
        };
        found.push(access);
    }
    Ok(found)
}
