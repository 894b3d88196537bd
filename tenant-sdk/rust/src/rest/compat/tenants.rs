//! Tenants with their protection against deletion. The functions that programs of the first release know show less.

use tessera_api_types::{NewTenant, TenantChange, TenantDefinition, TenantDetails, TenantStatus};

use super::resources::TenantClient;
use crate::rest::client::Client;
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::path::Wait;
use crate::rest::versioned::Versioned;

/// Older methods. New programs use [`Client::api`].
impl Client {
    /// `GET /v1/tenants`: all of them, or those with one status.
    pub fn tenants_in_detail(&self, status: Option<TenantStatus>) -> Listing<TenantDetails> {
        let all = self.api().list_tenants();
        let wanted = match status {
            None => all,
            Some(TenantStatus::Active) => all.status("active"),
            Some(TenantStatus::Suspended) => all.status("suspended"),
        };
        wanted.without_operation()
    }

    /// `POST /v1/tenants`
    pub async fn add_tenant(
        &self,
        new: &NewTenant,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        self.api().create_tenant(new).wait(wait).await
    }
}

impl TenantClient {
    /// `GET`: the tenant.
    pub async fn details(&self) -> Result<Versioned<TenantDetails>, Error> {
        self.api().get_tenant(&self.name).await
    }

    /// `PUT`: creates the tenant, or returns the one that has the slug, unchanged.
    pub async fn ensure(
        &self,
        definition: &TenantDefinition,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        self.api()
            .ensure_tenant(&self.name, definition)
            .wait(wait)
            .await
    }

    /// `PATCH`: changes the plan, the labels, the settings or the protection against deletion. With an `etag` only that
    /// version is changed.
    pub async fn change(
        &self,
        change: &TenantChange,
        etag: Option<&str>,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        let call = self.api().patch_tenant(&self.name, change).wait(wait);
        call.change(|request| request.if_match(etag)).await
    }

    /// `POST …/resume` or `POST …/suspend`
    pub async fn set_status(
        &self,
        status: TenantStatus,
        wait: Wait,
    ) -> Result<Versioned<TenantDetails>, Error> {
        match status {
            TenantStatus::Active => self.api().resume_tenant(&self.name).wait(wait).await,
            TenantStatus::Suspended => self.api().suspend_tenant(&self.name).wait(wait).await,
        }
    }
}
