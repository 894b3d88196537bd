//! The tenant of one case.

use std::time::Duration;

use tessera_api_types::{
    Applied, ErrorCode, NewCredential, NewOverride, OverridesPatch, TenantChange, TenantDefinition,
};
use tessera_mqtt::{ClientId, Connect, Password, ProtocolVersion};
use tessera_sdk::rest::{Client, Wait};

use super::device::{Device, Outcome, Stopped, text};
use crate::cluster::logins;
use crate::dev::{Dev, TIMEOUT};

/// Nodes report every few seconds, so asking more often only slows the other cases.
const ASK_EVERY: Duration = Duration::from_millis(500);

pub(super) struct Product {
    rest: Client,
    ports: Vec<u16>,
}

pub(super) struct Tenant<'a> {
    product: &'a Product,
    /// The limit or setting of the case.
    name: &'static str,
    pub(super) version: ProtocolVersion,
    pub(super) slug: String,
    password: String,
}

impl Product {
    pub(super) fn of(dev: &Dev) -> Self {
        Self {
            rest: dev.rest(),
            ports: logins(dev).iter().map(|login| login.port).collect(),
        }
    }

    pub(super) fn nodes(&self) -> usize {
        self.ports.len()
    }

    /// Nodes have it when its first change is applied.
    pub(super) async fn tenant(&self, name: &'static str, version: ProtocolVersion) -> Tenant<'_> {
        let slug = format!("{name}-{version:?}")
            .replace('_', "-")
            .to_lowercase();
        let api = self.rest.api();
        api.ensure_tenant(&slug, &TenantDefinition::new("dev"))
            .await
            .unwrap();
        let made = api.create_credential(&slug, &NewCredential::new("device"));
        let secret = made.await.unwrap().value.secret.unwrap();
        Tenant {
            product: self,
            name,
            version,
            slug,
            password: secret.expose().to_owned(),
        }
    }

    /// Whether all nodes have applied a write. If the database was too slow, nobody knows yet.
    fn is_everywhere(&self, written: Result<Option<Applied>, tessera_sdk::rest::Error>) -> bool {
        match written {
            Err(error) if error.code() == Some(ErrorCode::StoreUnavailable) => false,
            written => usize::try_from(written.unwrap().unwrap().nodes).unwrap() == self.nodes(),
        }
    }
}

impl Tenant<'_> {
    /// Overrides the limit, or removes the override. Returns when all nodes have applied that.
    pub(super) async fn limit(&self, value: Option<u64>) {
        let to = value.map(|_| NewOverride::new(value));
        let patch = OverridesPatch {
            quotas: [(self.name.to_owned(), to)].into(),
            reason: None,
        };
        self.until(async || {
            let api = self.product.rest.api();
            let changed = api
                .patch_quotas(&self.slug, "*", &patch)
                .wait(Wait::Applied);
            self.product
                .is_everywhere(changed.await.map(|changed| changed.applied))
        })
        .await;
    }

    /// The same for a setting.
    pub(super) async fn set(&self, name: &str, word: Option<&str>) {
        let settings = [(name.to_owned(), word.map(str::to_owned))];
        let mut change = TenantChange::default();
        change.settings = Some(settings.into());
        let api = self.product.rest.api();
        self.until(async || {
            let changed = api.patch_tenant(&self.slug, &change).wait(Wait::Applied);
            self.product
                .is_everywhere(changed.await.map(|changed| changed.applied))
        })
        .await;
    }

    /// Returns when REST shows that the limit was exceeded.
    pub(super) async fn until_exceeded(&self) {
        let api = self.product.rest.api();
        self.until(async || {
            let quotas = api.get_quotas(&self.slug).await.unwrap();
            quotas
                .data
                .iter()
                .any(|quota| quota.name == self.name && quota.exceeded > Some(0))
        })
        .await;
    }

    /// Checks that something was stopped, and that MQTT 5 was told this reason code, the limit and its value.
    pub(super) fn expect_stopped(&self, outcome: Outcome, code: u8, value: &str) {
        let Err(stopped) = outcome else {
            panic!("{}: passes at {value}", self.slug)
        };
        if self.version.is_v5() {
            let told = (
                stopped.code,
                stopped.properties.get("limit"),
                stopped.properties.get("value"),
                stopped.text.is_some(),
            );
            assert_eq!(
                told,
                (code, Some(self.name), Some(value), true),
                "{}: {stopped:?}",
                self.slug
            );
        }
    }

    /// Connects to one of the nodes, with a transient session unless `change` says otherwise.
    pub(super) async fn connect(
        &self,
        node: usize,
        client: &str,
        change: impl FnOnce(&mut Connect),
    ) -> Result<Device, Stopped> {
        let mut connect = Connect::new(self.version, Some(ClientId::try_from(client).unwrap()));
        connect.clean_start = true;
        connect.keep_alive_seconds = 0;
        connect.username = Some(text(&format!("{}.device", self.slug)));
        connect.password = Some(Password::new(self.password.clone()));
        change(&mut connect);
        Device::connect(self.product.ports[node % self.product.nodes()], connect).await
    }

    /// A device whose CONNECT no limit refuses.
    pub(super) async fn device(&self, node: usize, client: &str) -> Device {
        self.connect(node, client, |_| {}).await.unwrap()
    }

    async fn until(&self, holds: impl AsyncFn() -> bool) {
        let waiting = async {
            while !holds().await {
                tokio::time::sleep(ASK_EVERY).await;
            }
        };
        assert!(
            tokio::time::timeout(TIMEOUT, waiting).await.is_ok(),
            "{}",
            self.slug
        );
    }
}
