//! The organizations, tenants and credentials of the run. They are created through the API.
//!
//! Every second tenant belongs to one large organization, and the others to organizations of five. Both kinds have a tenth of
//! their tenants active.

use std::collections::BTreeMap;

use tessera_sdk::rest::{Client, Wait};
use tessera_sdk::types::{NewCredential, NewTenant, OrganizationCreate};
use tokio::task::JoinSet;

use crate::contract_rounds::tenants::Access;

/// The slug of the large organization.
pub(crate) const LARGE: &str = "large";
/// Requests at the same time. More would only wait: the database commits one change after the other.
const AT_ONCE: u32 = 4;
/// Of so many tenants in a row, half belong to the same small organization.
const GROUP: u32 = 10;

#[derive(Debug)]
pub(super) struct Population {
    pub(super) tenants: u32,
    /// One for each active tenant.
    pub(super) devices: Vec<Access>,
}

pub(crate) fn slug(number: u32) -> String {
    format!("site-{number:06}")
}

/// The slug of a tenant's organization.
pub(crate) fn organization(number: u32) -> String {
    match number % 2 {
        0 => LARGE.to_owned(),
        _ => format!("small-{}", number / GROUP),
    }
}

impl Population {
    /// Returns when the node has all of it.
    pub(super) async fn create(client: &Client, tenants: u32) -> anyhow::Result<Self> {
        create_organization(client, LARGE).await?;
        let mut tasks = JoinSet::new();
        for task in 0..AT_ONCE {
            let client = client.clone();
            tasks.spawn(async move {
                let mut devices = Vec::new();
                for group in (0..tenants.div_ceil(GROUP)).filter(|group| group % AT_ONCE == task) {
                    devices.extend(create_group(&client, group, tenants).await?);
                }
                anyhow::Ok(devices)
            });
        }
        let mut devices = Vec::new();
        for created in tasks.join_all().await {
            devices.extend(created?);
        }
        // Nodes apply changes in order, so waiting for one more is enough.
        let last = client
            .api()
            .create_credential(&slug(0), &NewCredential::new("last"));
        last.wait(Wait::Applied).await?;
        Ok(Self { tenants, devices })
    }
}

async fn create_group(client: &Client, group: u32, tenants: u32) -> anyhow::Result<Vec<Access>> {
    create_organization(client, &organization(group * GROUP + 1)).await?;
    let mut devices = Vec::new();
    for number in group * GROUP..tenants.min((group + 1) * GROUP) {
        let mut tenant = NewTenant::new(slug(number), "pro");
        tenant.organization = Some(organization(number));
        tenant.labels = BTreeMap::from([("customer".to_owned(), number.to_string())]);
        client.api().create_tenant(&tenant).await?;
        if number % GROUP == group % 2 {
            let created = client
                .api()
                .create_credential(&tenant.slug, &NewCredential::new("device"))
                .await?
                .value;
            devices.push(Access {
                username: created.credential.mqtt_username,
                password: created.secret.unwrap_or_default().expose().to_owned(),
            });
        }
    }
    Ok(devices)
}

async fn create_organization(client: &Client, slug: &str) -> anyhow::Result<()> {
    let organization = OrganizationCreate {
        slug: slug.to_owned(),
        name: None,
    };
    Ok(client
        .api()
        .create_organization(&organization)
        .await
        .map(drop)?)
}
