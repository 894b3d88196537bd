//! Prepares the tenant of the demo through the public API.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use tessera_api_types::context::Login;
use tessera_api_types::{
    CreatedCredential, DeviceAction, ErrorCode, NewCredential, NewOverride, NewPlanVersion,
    OverridesPatch, PlanMove, PolicyEffect, PolicyPut, PolicyRule, Price, Prices, Secret,
};
use tessera_sdk::rest::{Client, Error};
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{GeneratedSecret, LimitCode, SecretKind};

use super::fleet::{self, Device, Kind};
use crate::dev::private_file;
use crate::dev::seed::{if_found, key_id};

const PLAN: &str = "dev";
const DEVICE_POLICY: &str = "devices";
const BACKEND_POLICY: &str = "backend";
/// Each shared policy with the topics to which it may publish, and those to which it may subscribe.
const POLICIES: [(&str, &[&str], &[&str]); 2] = [
    (
        BACKEND_POLICY,
        &[
            "devices/+/commands",
            "devices/+/requests",
            "sites/#",
            "firmware/#",
        ],
        &["devices/#"],
    ),
    (
        DEVICE_POLICY,
        &[
            "devices/{username}/telemetry",
            "devices/{username}/status",
            "devices/{username}/state",
        ],
        &["devices/{username}/commands", "sites/#", "firmware/#"],
    ),
];
/// The 26 clients that never sleep are 81 percent of it. It is only observed, so it refuses none of the user's own clients.
const CONNECTIONS_LIMIT: u64 = 32;

/// The secrets of the fleet's credentials, by user name.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Secrets(BTreeMap<String, Secret>);

pub(super) struct Setup<'a> {
    platform: &'a Client,
    tenant: &'a str,
    /// The revision of the configuration that has all credentials.
    pub(super) revision: u64,
}

impl<'a> Setup<'a> {
    pub(super) const fn new(platform: &'a Client, tenant: &'a str) -> Self {
        Self {
            platform,
            tenant,
            revision: 0,
        }
    }

    /// Creates the shared policies that are missing. The rest is done only together with the devices' policy, so that a later
    /// start does not undo what the user has changed.
    pub(super) async fn prepare_tenant(&self) -> anyhow::Result<()> {
        let mut outcome = Ok(());
        for (name, publish, subscribe) in POLICIES {
            if if_found(self.platform.api().get_policy(self.tenant, name).await)?.is_some() {
                continue;
            }
            if name == DEVICE_POLICY {
                outcome = [
                    self.observe_connections().await.context("setting a limit"),
                    self.set_prices().await.context("setting prices"),
                ]
                .into_iter()
                .collect();
            }
            let mut policy = PolicyPut::default();
            policy.statements = vec![
                allow(DeviceAction::Publish, publish),
                allow(DeviceAction::Subscribe, subscribe),
            ];
            let created = self
                .platform
                .api()
                .put_policy(self.tenant, name, &policy)
                .await;
            created.with_context(|| format!("creating the policy {name}"))?;
        }
        outcome
    }

    /// Creates the credentials that are missing, and replaces the secrets that are not known.
    pub(super) async fn ensure_credentials(&mut self, secrets: &mut Secrets) -> anyhow::Result<()> {
        for device in fleet::devices() {
            let name = device.username();
            let made = self.ensure_credential(device, secrets.0.get(&name)).await;
            if let Some(made) = made.with_context(|| format!("creating the credential {name}"))? {
                self.revision = made.credential.config_revision;
                secrets.0.extend(made.secret.map(|secret| (name, secret)));
            }
        }
        Ok(())
    }

    /// `None` if the known secret is valid.
    async fn ensure_credential(
        &self,
        device: Device,
        known: Option<&Secret>,
    ) -> Result<Option<CreatedCredential>, Error> {
        let (name, api) = (device.username(), || self.platform.api());
        if let Some(known) = known.and_then(|secret| key_id(SecretKind::Device, secret))
            && let Some(found) = if_found(api().get_credential(self.tenant, &name).await)?
            && found.secrets.iter().any(|secret| secret.key_id == known)
        {
            return Ok(None);
        }
        let made = match api()
            .create_credential(self.tenant, &credential_of(device))
            .await
        {
            Err(error) if error.code() == Some(ErrorCode::UsernameTaken) => {
                api().rotate_credential(self.tenant, &name).await
            }
            other => other,
        };
        Ok(Some(made?.value))
    }

    async fn observe_connections(&self) -> Result<(), Error> {
        let mut limit = NewOverride::new(Some(CONNECTIONS_LIMIT));
        limit.observe = true;
        let patch = OverridesPatch {
            quotas: [(LimitCode::Connections.to_string(), Some(limit))].into(),
            reason: Some("The demo shows a limit that is nearly reached".to_owned()),
        };
        self.platform
            .api()
            .patch_quotas(self.tenant, "*", &patch)
            .await
            .map(drop)
    }

    async fn set_prices(&self) -> Result<(), Error> {
        if self
            .platform
            .api()
            .get_plan_prices(PLAN)
            .await?
            .prices
            .is_none()
        {
            let mut prices = Prices::default();
            (prices.currency, prices.base) = ("EUR".to_owned(), 25_000_000);
            prices.messages = Price::new(0, 20_000, 1_000);
            prices.traffic_gib = Price::new(1, 90_000, 1);
            prices.connection_minutes = Price::new(0, 80_000, 1_000);
            prices.storage_gib_days = Price::new(1, 10_000, 1);
            let mut version = NewPlanVersion::default();
            version.prices = Some(Some(prices));
            self.platform
                .api()
                .create_plan_version(PLAN, &version)
                .await?;
        }
        let newest = PlanMove { version: None };
        self.platform
            .api()
            .put_plan_version(self.tenant, &newest)
            .await
            .map(drop)
    }
}

impl Secrets {
    /// Empty if the file is missing or damaged. The credentials then get new secrets.
    pub(super) fn read(path: &Path) -> Self {
        let bytes = std::fs::read(path).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    pub(super) fn write(&self, path: &Path) -> io::Result<()> {
        private_file::replace(path, &serde_json::to_vec_pretty(self)?)
    }

    /// `None` if its credential could not be created.
    pub(super) fn login_of(&self, tenant: &str, device: Device) -> Option<Login> {
        let mut password = self.0.get(&device.username())?.clone();
        if device.kind == Kind::Door {
            let wrong = GeneratedSecret::from_random(SecretKind::Device, [7; RANDOM_LEN]);
            password = Secret::new(wrong.expose().to_owned());
        }
        Some(Login {
            username: format!("{tenant}.{}", device.username()),
            password,
        })
    }
}

fn credential_of(device: Device) -> NewCredential {
    let mut new = NewCredential::new(device.username());
    new.labels = device.labels();
    new.policy_name = Some(match device.kind {
        // Whoever sends a request chooses the topic of its response.
        Kind::Gateway => {
            return new
                .allow(DeviceAction::Publish, "#")
                .allow(DeviceAction::Subscribe, device.subscription());
        }
        Kind::Backend => BACKEND_POLICY.to_owned(),
        Kind::Tracker | Kind::Thermostat | Kind::Meter | Kind::Pump | Kind::Camera | Kind::Door => {
            DEVICE_POLICY.to_owned()
        }
    });
    new
}

fn allow(action: DeviceAction, topics: &[&str]) -> PolicyRule {
    PolicyRule {
        effect: PolicyEffect::Allow,
        actions: vec![action],
        topics: topics.iter().map(|topic| (*topic).to_owned()).collect(),
    }
}
