//! The tenants of a run. They are created by REST, as customers do it.

use std::path::Path;
use std::time::Duration;

use serde::Deserialize;
use tessera_sdk::rest::{self, RetryPolicy, Wait};
use tessera_sdk::types::{
    NewApiKey, NewCredential, NewOverride, OrganizationCreate, OverridesPut, Role, TenantDefinition,
};
use tessera_tenancy::LimitCode;

use crate::compare::broker::Broker;
use crate::http_client::HttpTarget;
use crate::machines::{HTTP_PORT, Machines, address, mqtt_address};
use crate::target::{Target, TargetOptions};

/// How long the removal of a tenant's data may take. It would disturb the next measurement.
const DELETION_MAX: Duration = Duration::from_secs(120);

/// A running Tessera.
#[derive(Debug)]
pub(crate) struct Installation {
    platform: rest::Client,
    broker: Target,
    http_url: Option<String>,
}

#[derive(Deserialize)]
struct ReadyFile {
    api_url: String,
    platform_api_key: String,
    http_url: Option<String>,
}

#[derive(Debug)]
pub(crate) struct Tenant {
    pub(crate) user: User,
    slug: String,
}

/// Somebody who uses a broker.
#[derive(Debug, Clone)]
pub(crate) struct User {
    pub(crate) devices: Target,
    /// A client with the tenant's own key, and the tenant's slug. `None`: the broker has no REST API.
    pub(super) api: Option<(rest::Client, String)>,
    /// With the login of `devices`. `None`: the broker takes no messages over HTTP.
    pub(crate) http: Option<HttpTarget>,
}

impl User {
    /// Of a broker that accepts everybody.
    pub(super) fn anybody(broker: &Broker) -> Self {
        let address = broker.port.address.to_string();
        let devices = Target {
            addresses: vec![address.clone()],
            address,
            username: None,
            password: None,
            pids: vec![broker.pid],
        };
        Self {
            devices,
            api: None,
            http: None,
        }
    }
}

impl Installation {
    pub(crate) fn open(ready_file: &Path) -> anyhow::Result<Self> {
        let broker = TargetOptions::from_ready_file(ready_file)?;
        let file: ReadyFile = serde_json::from_slice(&std::fs::read(ready_file)?)?;
        let platform = rest::Client::builder(file.api_url)
            .retry(RetryPolicy::QUICK)
            .api_key(file.platform_api_key);
        Ok(Self {
            platform: platform.build()?,
            broker,
            http_url: file.http_url,
        })
    }

    /// Its devices connect to this node of a cluster.
    pub(super) fn on_ephemeral_node(machines: &Machines, node: usize) -> Self {
        let broker = Target {
            address: mqtt_address(node),
            addresses: vec![mqtt_address(node)],
            username: None,
            password: None,
            pids: Vec::new(),
        };
        Self {
            platform: machines.api.clone(),
            broker,
            http_url: Some(format!("http://{}", address(node, HTTP_PORT))),
        }
    }

    pub(crate) async fn create_tenant(&self, name: &str, plan: &str) -> anyhow::Result<Tenant> {
        self.create_as(name, &TenantDefinition::new(plan)).await
    }

    /// Creates so many tenants of a new organization.
    pub(super) async fn create_company(
        &self,
        name: &str,
        plan: &str,
        tenants: usize,
    ) -> anyhow::Result<Vec<Tenant>> {
        let company = OrganizationCreate {
            slug: format!("{name}-{}", std::process::id()),
            name: None,
        };
        self.platform.api().create_organization(&company).await?;
        let mut definition = TenantDefinition::new(plan);
        definition.organization = Some(company.slug);
        let mut created = Vec::new();
        for number in 0..tenants {
            created.push(
                self.create_as(&format!("{name}-{number}"), &definition)
                    .await?,
            );
        }
        Ok(created)
    }

    async fn create_as(&self, name: &str, definition: &TenantDefinition) -> anyhow::Result<Tenant> {
        let slug = format!("{name}-{}", std::process::id());
        self.platform.api().ensure_tenant(&slug, definition).await?;
        let devices = self.devices(&slug).await?;
        let user = User {
            api: Some((self.viewer(&slug).await?, slug.clone())),
            http: self
                .http_url
                .as_deref()
                .map(|url| HttpTarget::new(url, &devices)),
            devices,
        };
        Ok(Tenant { user, slug })
    }

    pub(super) async fn allow_largest_packets(&self, tenant: &Tenant) -> anyhow::Result<()> {
        let row = LimitCode::PacketBytesMax.row();
        let limit = Some(row.value_max);
        let put = OverridesPut {
            quotas: [(row.name.to_owned(), NewOverride::new(limit))].into(),
            reason: None,
        };
        let api = self.platform.api();
        let etag = api.get_quotas(&tenant.slug).await?.etag;
        api.put_quotas(&tenant.slug, &etag, &put)
            .wait(Wait::Applied)
            .await?;
        Ok(())
    }

    pub(crate) async fn delete_tenant(&self, tenant: Tenant) -> anyhow::Result<()> {
        let call = self.platform.api().delete_tenant(&tenant.slug);
        if let Some(operation) = call.wait(Wait::Applied).with_operation().await?.operation {
            let platform = &self.platform;
            platform.finished_operation(operation, DELETION_MAX).await?;
        }
        Ok(())
    }

    async fn viewer(&self, tenant: &str) -> anyhow::Result<rest::Client> {
        let key = NewApiKey::new("load", Role::TenantViewer);
        let key = self.platform.api().create_api_key(tenant, &key).await?;
        let client = rest::Client::builder(self.platform.address())
            .retry(RetryPolicy::QUICK)
            .api_key(key.secret.expose());
        Ok(client.build()?)
    }

    async fn devices(&self, tenant: &str) -> anyhow::Result<Target> {
        let call = self
            .platform
            .api()
            .create_credential(tenant, &NewCredential::new("device"));
        let made = call.wait(Wait::Applied).await?.value;
        Ok(Target {
            username: Some(made.credential.mqtt_username),
            password: made.secret.map(|secret| secret.expose().to_owned()),
            ..self.broker.clone()
        })
    }
}
