//! The tenant of one case.

use std::collections::BTreeMap;
use std::time::Duration;

use tessera_api_types::{
    Applied, CredentialCreate, ErrorCode, QuotaOverride, QuotasPatch, TenantEnsure, TenantPatch,
};
use tessera_mqtt::{ClientId, Connect, Password, ProtocolVersion};
use tessera_sdk::rest::{Client, Wait};

use super::device::{Device, Outcome, Stopped, text};
use crate::cluster::logins;
use crate::dev::{Dev, TIMEOUT};

/// Nodes report every few seconds, so asking more often only slows the other cases.
const ASK_EVERY: Duration = Duration::from_millis(500);

pub(super) struct Product {
    api: Client,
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
        let member = |name: &str| dev.ready[name].as_str().unwrap();
        let api = Client::builder(member("api_url")).api_key(member("platform_api_key"));
        Self {
            api: api.build().unwrap(),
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
        let ensure = TenantEnsure {
            plan: "dev".into(),
            organization: None,
            labels: BTreeMap::new(),
        };
        self.api
            .ensure_tenant(&slug, &ensure, Wait::Committed)
            .await
            .unwrap();
        let create = CredentialCreate {
            username: "device".into(),
            policy: None,
        };
        let made = self
            .api
            .tenant(&slug)
            .create_credential(&create, Wait::Committed)
            .await
            .unwrap();
        Tenant {
            product: self,
            name,
            version,
            slug,
            password: made.secret.expose().to_owned(),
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
        let to = value.map(|_| QuotaOverride { limit: value });
        let patch = QuotasPatch {
            quotas: [(self.name.to_owned(), to)].into(),
            reason: None,
        };
        self.until(async || {
            let changed = self
                .product
                .api
                .patch_quotas(&self.slug, &patch, "*", Wait::Applied);
            self.product
                .is_everywhere(changed.await.map(|changed| changed.applied))
        })
        .await;
    }

    /// The same for a setting.
    pub(super) async fn set(&self, name: &str, word: Option<&str>) {
        let settings = [(name.to_owned(), word.map(str::to_owned))];
        let patch = TenantPatch {
            plan: None,
            labels: None,
            settings: Some(settings.into()),
        };
        let tenant = self.product.api.tenant(&self.slug);
        self.until(async || {
            let changed = tenant.update(&patch, None, Wait::Applied);
            self.product
                .is_everywhere(changed.await.map(|changed| changed.applied))
        })
        .await;
    }

    /// Returns when REST shows that the limit was exceeded.
    pub(super) async fn until_exceeded(&self) {
        let tenant = self.product.api.tenant(&self.slug);
        self.until(async || {
            let quotas = tenant.quota_details().await.unwrap();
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
