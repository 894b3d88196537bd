//! What the company's backend does: it writes the template, creates tenants, and signs tokens.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::{Stream, StreamExt as _, stream};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::json;
use sha2::Sha256;
use tessera_sdk::rest::Client;
use tessera_sdk::types::{IntegrationStatus, NewApiKey, NewTenant, TemplateStatus};

use super::customers::Tenant;
use super::database;
use crate::contract_rounds::tenants::ORGANIZATION;

const TEMPLATE: &str = "customer";
const INTEGRATION: &str = "history";
const ISSUER: &str = "https://login.example.com";
/// Nothing outside the run's own network can use it.
const SIGNING_KEY: [u8; 32] = [7; 32];
const TOKEN_LIFETIME: Duration = Duration::from_hours(24);
/// Requests at the same time. More would only wait: the database commits one change after the other.
const AT_ONCE: usize = 4;

/// The first level of the topics that the template has from the start.
pub(super) const FIRST_TOPICS: &str = "up";
/// The one that its change adds, to the policy and to the integration.
pub(super) const ADDED_TOPICS: &str = "state";

/// It has a key of its organization, so the limits and rates of a customer apply.
#[derive(Debug)]
pub(super) struct Company {
    backend: Client,
    plan: String,
}

impl Company {
    /// The operator allows it so many tenants of this plan.
    pub(super) async fn found(platform: &Client, tenants: u32, plan: &str) -> anyhow::Result<Self> {
        let api = platform.api();
        let limits = serde_json::from_value(json!({"tenants": tenants, "plans": [plan]}))?;
        api.put_organization_limits(ORGANIZATION, &limits).await?;
        let key = api.create_organization_api_key(ORGANIZATION, &NewApiKey::backend("backend"));
        let key = key.await?.value.secret;
        let backend = Client::builder(platform.address()).api_key(key.expose());
        Ok(Self {
            backend: backend.build()?,
            plan: plan.to_owned(),
        })
    }

    /// Devices may publish below these first levels, and their messages go to the table.
    pub(super) async fn put_template(&self, levels: &[&str]) -> anyhow::Result<()> {
        let below = |rest| Vec::from_iter(levels.iter().map(|level| format!("{level}/{rest}")));
        let keys = json!({"keys": [{"kty": "oct", "k": URL_SAFE_NO_PAD.encode(SIGNING_KEY)}]});
        let template = serde_json::from_value(json!({
            "policies": {"device": {"statements": [{"effect": "allow", "actions": ["publish"], "topics": below("{username}")}]}},
            "token_issuers": {"login": {"issuer": ISSUER, "keys": keys, "algorithms": ["HS256"], "policy_name": "device"}},
            "integrations": {INTEGRATION: {"filters": below("#"), "target": {"postgresql": database::target()}}},
        }))?;
        let api = self.backend.api();
        api.put_template(ORGANIZATION, TEMPLATE, &template).await?;
        Ok(())
    }

    /// Fails if the template has failed in a tenant.
    pub(super) async fn rollout(&self) -> anyhow::Result<TemplateStatus> {
        let api = self.backend.api();
        let status = api.get_template_status(ORGANIZATION, TEMPLATE).await?;
        ensure!(status.failed == 0, "the template has failed: {status:?}");
        Ok(status)
    }

    pub(super) fn create_tenants(&self, count: u32) -> impl Stream<Item = anyhow::Result<Tenant>> {
        let creating = stream::iter(0..count).map(|number| self.create_tenant(number));
        creating.buffered(AT_ONCE)
    }

    pub(super) async fn integration(&self, tenant: &Tenant) -> anyhow::Result<IntegrationStatus> {
        let api = self.backend.api();
        Ok(api
            .get_integration_status(&tenant.slug, INTEGRATION)
            .await?)
    }

    async fn create_tenant(&self, number: u32) -> anyhow::Result<Tenant> {
        let mut new = NewTenant::new(format!("customer-{number:06}"), &self.plan);
        new.template = Some(TEMPLATE.to_owned());
        let created = self.backend.api().create_tenant(&new).await;
        let created = created.with_context(|| format!("creating {}", new.slug))?;
        Ok(Tenant {
            slug: new.slug,
            id: created.value.id.to_string(),
        })
    }
}

/// A token of the template's issuer for a device. `audience` is the tenant that it is made for.
pub(super) fn token(audience: Option<&Tenant>, device: &str) -> anyhow::Result<String> {
    let expires_at = std::time::UNIX_EPOCH.elapsed()? + TOKEN_LIFETIME;
    let mut claims = json!({"iss": ISSUER, "sub": device, "exp": expires_at.as_secs()});
    if let Some(tenant) = audience {
        claims["aud"] = json!(format!("tessera:{}", tenant.slug));
    }
    let parts = [json!({"alg": "HS256"}), claims];
    let signed = parts
        .map(|part| URL_SAFE_NO_PAD.encode(part.to_string()))
        .join(".");
    let mac = Hmac::<Sha256>::new_from_slice(&SIGNING_KEY)?.chain_update(&signed);
    let signature = URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes());
    Ok(format!("{signed}.{signature}"))
}
