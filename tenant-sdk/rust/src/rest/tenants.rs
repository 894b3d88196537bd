//! Tenants with their protection against deletion. The functions that programs of the first release know show less.

use tessera_api_types::{NewTenant, TenantChange, TenantDefinition, TenantDetails, TenantStatus};

use super::client::{Client, Request};
use super::error::Error;
use super::listing::Listing;
use super::path::{PathAndQuery, Wait};
use super::resources::TenantClient;
use super::versioned::Versioned;

impl Client {
    /// `GET /v1/tenants`: all of them, or those with one status.
    pub fn tenants_in_detail(&self, status: Option<TenantStatus>) -> Listing<TenantDetails> {
        let path = PathAndQuery::new(&["v1", "tenants"]);
        let path = match status {
            None => path,
            Some(TenantStatus::Active) => path.with("status", "active"),
            Some(TenantStatus::Suspended) => path.with("status", "suspended"),
        };
        Listing::new(self, path)
    }

    /// `POST /v1/tenants`
    pub async fn add_tenant(
        &self,
        new: &NewTenant,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        let path = PathAndQuery::new(&["v1", "tenants"]).waiting(wait);
        self.send(Request::post(path)?.json(new)?)
            .await?
            .versioned()
    }
}

impl TenantClient {
    /// `GET`: the tenant.
    pub async fn details(&self) -> Result<Versioned<TenantDetails>, Error> {
        let request = Request::get(self.path(&[]));
        self.client.send(request).await?.versioned()
    }

    /// `PUT`: creates the tenant, or returns the one that has the slug, unchanged.
    pub async fn ensure(
        &self,
        definition: &TenantDefinition,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        let request = Request::put(self.path(&[]).waiting(wait)).json(definition)?;
        self.client.send(request).await?.versioned()
    }

    /// `PATCH`: changes the plan, the labels, the settings or the protection against deletion. With an `etag` only that
    /// version is changed.
    pub async fn change(
        &self,
        change: &TenantChange,
        etag: Option<&str>,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        let path = self.path(&[]).waiting(wait);
        let request = Request::patch(path).json(change)?.if_match(etag)?;
        self.client.send(request).await?.versioned()
    }

    /// `POST …/resume` or `POST …/suspend`
    pub async fn set_status(
        &self,
        status: TenantStatus,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        let action = match status {
            TenantStatus::Active => "resume",
            TenantStatus::Suspended => "suspend",
        };
        let request = Request::post(self.path(&[action]).waiting(wait))?;
        self.client.send(request).await?.versioned()
    }
}
