//! Organizations, plans, keys, tenants, credentials and quotas, in the types of 0.1.0.

use tessera_api_types::{
    ApiKey, ApiKeyCreate, ApiKeyWithSecret, ConfigStatus, ConnectAttempt, Credential,
    CredentialCreate, CredentialPatch, CredentialWithSecret, Node, NodeStatus, OlderSecrets,
    Organization, OrganizationCreate, Plan, Quotas, QuotasPatch, QuotasPut, Tenant, TenantCreate,
    TenantEnsure, TenantPatch, Whoami, WriteAccepted,
};

use crate::rest::api::Api;
use crate::rest::client::{Client, Request};
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::operations::Deletion;
use crate::rest::path::{PathAndQuery, Wait, is_safe_credential_segment};
use crate::rest::versioned::Versioned;

/// Older methods. New programs use [`Client::api`].
impl Client {
    /// `GET /v1/whoami`: the caller's key and what it may do.
    pub async fn whoami(&self) -> Result<Whoami, Error> {
        self.send(Request::get(PathAndQuery::new(&["v1", "whoami"])))
            .await?
            .json()
    }

    /// `GET /v1/organizations`
    pub fn organizations(&self) -> Listing<Organization> {
        Listing::new(self, PathAndQuery::new(&["v1", "organizations"]))
    }

    /// `POST /v1/organizations`
    pub async fn create_organization(
        &self,
        create: &OrganizationCreate,
    ) -> Result<Organization, Error> {
        let path = PathAndQuery::new(&["v1", "organizations"]);
        self.send(Request::post(path)?.json(create)?).await?.json()
    }

    /// `GET /v1/organizations/{organization}`, by id or slug
    pub async fn organization(&self, name: &str) -> Result<Versioned<Organization>, Error> {
        let path = PathAndQuery::new(&["v1", "organizations", name]);
        self.send(Request::get(path)).await?.versioned()
    }

    /// `GET /v1/plans`
    pub fn plans(&self) -> Listing<Plan> {
        Listing::new(self, PathAndQuery::new(&["v1", "plans"]))
    }

    /// `GET /v1/plans/{plan}`
    pub async fn plan(&self, slug: &str) -> Result<Plan, Error> {
        let path = PathAndQuery::new(&["v1", "plans", slug]);
        self.send(Request::get(path)).await?.json()
    }

    /// `GET /v1/platform/api-keys`
    pub fn platform_api_keys(&self) -> Listing<ApiKey> {
        Listing::new(self, platform_api_keys(&[]))
    }

    /// `GET /v1/platform/api-keys/{key}`
    pub async fn platform_api_key(&self, key: &str) -> Result<ApiKey, Error> {
        let path = platform_api_keys(&[key]);
        self.send(Request::get(path)).await?.json()
    }

    /// `POST /v1/platform/api-keys`: the key is in the answer, and never again.
    pub async fn create_platform_api_key(
        &self,
        create: &ApiKeyCreate,
    ) -> Result<ApiKeyWithSecret, Error> {
        let request = Request::post(platform_api_keys(&[]))?.json(create)?;
        self.send(request).await?.json()
    }

    /// `DELETE /v1/platform/api-keys/{key}`
    pub async fn delete_platform_api_key(&self, key: &str) -> Result<(), Error> {
        self.api().delete_platform_api_key(key).await
    }

    /// `GET /v1/platform/config-revisions`: the newest revision of the configuration.
    pub async fn config_head(&self) -> Result<ConfigStatus, Error> {
        self.api().get_config_head().await
    }

    /// `GET /v1/platform/older-secrets`: how many secrets were created before a moment, and may need a former server key.
    pub async fn older_secrets(&self, created_before: &str) -> Result<OlderSecrets, Error> {
        let path = PathAndQuery::new(&["v1", "platform", "older-secrets"]);
        let path = path.with("created_before", created_before);
        self.send(Request::get(path)).await?.json()
    }

    /// `GET /v1/tenants`
    pub fn tenants(&self) -> Listing<Tenant> {
        Listing::new(self, PathAndQuery::new(&["v1", "tenants"]))
    }

    /// `POST /v1/tenants`
    pub async fn create_tenant(
        &self,
        create: &TenantCreate,
        wait: Wait,
    ) -> Result<Versioned<Tenant>, Error> {
        let path = PathAndQuery::new(&["v1", "tenants"]).waiting(wait);
        self.send(Request::post(path)?.json(create)?)
            .await?
            .versioned()
    }

    /// `PUT /v1/tenants/{slug}`: creates the tenant, or returns the one that has the slug, unchanged.
    pub async fn ensure_tenant(
        &self,
        slug: &str,
        ensure: &TenantEnsure,
        wait: Wait,
    ) -> Result<Versioned<Tenant>, Error> {
        let path = PathAndQuery::new(&["v1", "tenants", slug]).waiting(wait);
        self.send(Request::put(path).json(ensure)?)
            .await?
            .versioned()
    }

    /// One tenant's resources, by id or slug. Asks nothing yet.
    pub fn tenant(&self, name: impl Into<String>) -> TenantClient {
        TenantClient {
            client: self.clone(),
            name: name.into(),
        }
    }

    /// `GET /v1/platform/nodes`
    pub fn nodes(&self) -> Listing<Node> {
        Listing::new(self, PathAndQuery::new(&["v1", "platform", "nodes"]))
    }

    /// `GET /v1/platform/nodes`, with all that is known of each node.
    pub fn node_statuses(&self) -> Listing<NodeStatus> {
        self.api().list_nodes().without_operation()
    }

    /// `POST /v1/platform/config-revisions/allow-empty`: nodes that serve tenants take the configuration
    /// although it has none.
    pub async fn allow_empty_config(&self) -> Result<ConfigStatus, Error> {
        self.api().allow_empty_config().await
    }

    /// `PATCH /v1/platform/tenants/{tenant}/quotas`: overrides some quotas. `etag` is that of
    /// [`TenantClient::quotas`].
    pub async fn patch_quotas(
        &self,
        tenant: &str,
        patch: &QuotasPatch,
        etag: &str,
        wait: Wait,
    ) -> Result<Versioned<Quotas>, Error> {
        let path = platform_quotas(tenant).waiting(wait);
        let request = Request::patch(path).json(patch)?.if_match(Some(etag))?;
        self.send(request).await?.versioned()
    }

    /// `PUT /v1/platform/tenants/{tenant}/quotas`: these are all the overrides.
    pub async fn put_quotas(
        &self,
        tenant: &str,
        put: &QuotasPut,
        etag: &str,
        wait: Wait,
    ) -> Result<Versioned<Quotas>, Error> {
        let path = platform_quotas(tenant).waiting(wait);
        let request = Request::put(path).json(put)?.if_match(Some(etag))?;
        self.send(request).await?.versioned()
    }
}

fn platform_api_keys(below: &[&str]) -> PathAndQuery {
    PathAndQuery::new(&[&["v1", "platform", "api-keys"], below].concat())
}

fn platform_quotas(tenant: &str) -> PathAndQuery {
    PathAndQuery::new(&["v1", "platform", "tenants", tenant, "quotas"])
}

/// One tenant's resources: `/v1/tenants/{tenant}/…`. New programs use [`Client::api`].
#[derive(Debug, Clone)]
pub struct TenantClient {
    pub(super) client: Client,
    pub(super) name: String,
}

impl TenantClient {
    /// `GET`: the tenant.
    pub async fn get(&self) -> Result<Versioned<Tenant>, Error> {
        self.client
            .send(Request::get(self.path(&[])))
            .await?
            .versioned()
    }

    /// `PATCH`: changes the plan, the labels or the settings. With an `etag` only that version is changed.
    pub async fn update(
        &self,
        patch: &TenantPatch,
        etag: Option<&str>,
        wait: Wait,
    ) -> Result<Versioned<Tenant>, Error> {
        let path = self.path(&[]).waiting(wait);
        let request = Request::patch(path).json(patch)?.if_match(etag)?;
        self.client.send(request).await?.versioned()
    }

    /// `DELETE`: the tenant with all it holds. `Some` if some live node had not applied it in time.
    pub async fn delete(&self, wait: Wait) -> Result<Option<WriteAccepted>, Error> {
        self.api().delete_tenant(&self.name).wait(wait).await
    }

    /// `DELETE`, and which operation tells when the nodes have removed its data: see
    /// [`Client::operation`].
    pub async fn begin_delete(&self, wait: Wait) -> Result<Deletion, Error> {
        self.api()
            .delete_tenant(&self.name)
            .wait(wait)
            .with_operation()
            .await
    }

    /// `POST …/suspend`: devices are refused and disconnected; what it stored is kept.
    pub async fn suspend(&self, wait: Wait) -> Result<Versioned<Tenant>, Error> {
        let path = self.path(&["suspend"]).waiting(wait);
        self.client.send(Request::post(path)?).await?.versioned()
    }

    /// `POST …/resume`
    pub async fn resume(&self, wait: Wait) -> Result<Versioned<Tenant>, Error> {
        let path = self.path(&["resume"]).waiting(wait);
        self.client.send(Request::post(path)?).await?.versioned()
    }

    /// `GET …/connect-attempts`: devices that could not connect in the last 24 hours, and why.
    pub fn connect_attempts(&self) -> Listing<ConnectAttempt> {
        self.api()
            .list_connect_attempts(&self.name)
            .without_operation()
    }

    /// `GET …/credentials`
    pub fn credentials(&self) -> Listing<Credential> {
        Listing::new(&self.client, self.path(&["credentials"]))
    }

    /// `POST …/credentials`: the secret is in the answer, and never again.
    pub async fn create_credential(
        &self,
        create: &CredentialCreate,
        wait: Wait,
    ) -> Result<CredentialWithSecret, Error> {
        let path = self.path(&["credentials"]).waiting(wait);
        self.client
            .send(Request::post(path)?.json(create)?)
            .await?
            .json()
    }

    /// `GET …/credentials/{credential}`, by id or user name
    pub async fn credential(&self, name: &str) -> Result<Versioned<Credential>, Error> {
        let path = self.credential_path(name, &[]);
        self.client.send(Request::get(path)).await?.versioned()
    }

    /// `PATCH …/credentials/{credential}`: changes its policy. With an `etag` only that version is
    /// changed.
    pub async fn update_credential(
        &self,
        name: &str,
        patch: &CredentialPatch,
        etag: Option<&str>,
        wait: Wait,
    ) -> Result<Versioned<Credential>, Error> {
        let path = self.credential_path(name, &[]).waiting(wait);
        let request = Request::patch(path).json(patch)?.if_match(etag)?;
        self.client.send(request).await?.versioned()
    }

    /// `POST …/credentials/{credential}/rotate`: a new secret; the former one stays good until the next
    /// rotation.
    pub async fn rotate_credential(
        &self,
        name: &str,
        wait: Wait,
    ) -> Result<CredentialWithSecret, Error> {
        let path = self.credential_path(name, &["rotate"]).waiting(wait);
        self.client.send(Request::post(path)?).await?.json()
    }

    /// `DELETE …/credentials/{credential}`. Messages that its devices published stay.
    pub async fn delete_credential(
        &self,
        name: &str,
        wait: Wait,
    ) -> Result<Option<WriteAccepted>, Error> {
        let path = self.credential_path(name, &[]).waiting(wait);
        self.client
            .send(Request::delete(path))
            .await?
            .optional_json()
    }

    /// `DELETE …/credentials/{credential}?purge=messages`: what its devices left is not delivered any
    /// more, neither their retained messages nor those that wait for others.
    pub async fn purge_credential(
        &self,
        name: &str,
        wait: Wait,
    ) -> Result<Option<WriteAccepted>, Error> {
        let path = self.credential_path(name, &[]).waiting(wait);
        self.client
            .send(Request::delete(path.with("purge", "messages")))
            .await?
            .optional_json()
    }

    /// `GET …/api-keys`
    pub fn api_keys(&self) -> Listing<ApiKey> {
        Listing::new(&self.client, self.path(&["api-keys"]))
    }

    /// `GET …/api-keys/{key}`
    pub async fn api_key(&self, key: &str) -> Result<ApiKey, Error> {
        let path = self.path(&["api-keys", key]);
        self.client.send(Request::get(path)).await?.json()
    }

    /// `POST …/api-keys`: the key is in the answer, and never again.
    pub async fn create_api_key(&self, create: &ApiKeyCreate) -> Result<ApiKeyWithSecret, Error> {
        let path = self.path(&["api-keys"]);
        self.client
            .send(Request::post(path)?.json(create)?)
            .await?
            .json()
    }

    /// `DELETE …/api-keys/{key}`
    pub async fn delete_api_key(&self, key: &str) -> Result<(), Error> {
        self.api().delete_api_key(&self.name, key).await
    }

    /// `GET …/quotas`
    pub async fn quotas(&self) -> Result<Versioned<Quotas>, Error> {
        self.client
            .send(Request::get(self.path(&["quotas"])))
            .await?
            .versioned()
    }

    /// The name goes into the query only if it must: older servers know only the path.
    pub(super) fn credential_path(&self, name: &str, below: &[&str]) -> PathAndQuery {
        if is_safe_credential_segment(name) {
            return self.path(&[&["credentials", name], below].concat());
        }
        self.path(&[&["credential"], below].concat())
            .with("username", name)
    }

    pub(super) const fn api(&self) -> Api<'_> {
        self.client.api()
    }

    pub(super) fn path(&self, below: &[&str]) -> PathAndQuery {
        let segments = [&["v1", "tenants", self.name.as_str()], below].concat();
        PathAndQuery::new(&segments)
    }
}
