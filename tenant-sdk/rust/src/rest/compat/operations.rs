//! Operations, and tenants that only the nodes know.

use tessera_api_types::{Operation, Tenant, UnknownTenant, UnknownTenantAdopt};
use tessera_tenancy::OperationId;

use crate::rest::client::{Client, Request};
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::operations::Deletion;
use crate::rest::path::{PathAndQuery, Wait};
use crate::rest::versioned::Versioned;

/// Older methods. New programs use [`Client::api`].
impl Client {
    /// `GET /v1/operations/{operation}`
    pub async fn operation(&self, operation: OperationId) -> Result<Operation, Error> {
        self.api().get_operation(&operation.to_string()).await
    }

    /// `GET /v1/platform/unknown-tenants`: tenants that nodes have data of and the control plane does not
    /// know, after its database was restored.
    pub fn unknown_tenants(&self) -> Listing<UnknownTenant> {
        self.api().list_unknown_tenants().without_operation()
    }

    /// `DELETE /v1/platform/unknown-tenants/{tenant}`: removes its data, for good.
    pub async fn delete_unknown_tenant(&self, id: &str, wait: Wait) -> Result<Deletion, Error> {
        self.api()
            .delete_unknown_tenant(id)
            .wait(wait)
            .with_operation()
            .await
    }

    /// `POST /v1/platform/unknown-tenants/{tenant}/adopt`: a tenant with the id and the data that it had.
    pub async fn adopt_unknown_tenant(
        &self,
        id: &str,
        adopt: &UnknownTenantAdopt,
        wait: Wait,
    ) -> Result<Versioned<Tenant>, Error> {
        let path =
            PathAndQuery::new(&["v1", "platform", "unknown-tenants", id, "adopt"]).waiting(wait);
        self.send(Request::post(path)?.json(adopt)?)
            .await?
            .versioned()
    }
}
