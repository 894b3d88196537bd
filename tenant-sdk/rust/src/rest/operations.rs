//! Operations, which go on after their request was answered, and tenants that only the nodes know.

use std::time::Duration;

use tessera_api_types::{
    Operation, OperationState, Tenant, UnknownTenant, UnknownTenantAdopt, WriteAccepted,
};
use tessera_tenancy::OperationId;
use tokio::time::Instant;

use super::client::{Client, Request, Response};
use super::error::Error;
use super::listing::Listing;
use super::path::{PathAndQuery, Wait};
use super::versioned::Versioned;

/// Pause before an operation is asked for again, at first …
const ASK_AGAIN_MIN: Duration = Duration::from_millis(100);
/// … and at most.
const ASK_AGAIN_MAX: Duration = Duration::from_secs(5);

/// A deletion that has begun. The nodes remove the data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deletion {
    /// Tells when they have: see [`Client::operation`]. `None` from a control plane that is older than
    /// operations.
    pub operation: Option<OperationId>,
    /// `Some` if some live node had not applied it in time.
    pub accepted: Option<WriteAccepted>,
}

impl Deletion {
    pub(super) fn of(response: Response) -> Result<Self, Error> {
        Ok(Self {
            operation: response.operation(),
            accepted: response.optional_json()?,
        })
    }
}

impl Client {
    /// `POST /internal/v1/backups`: one step of a backup or a restore. Only for the command line: the steps may change with
    /// each version.
    #[doc(hidden)]
    pub async fn backup_call<T: serde::de::DeserializeOwned>(
        &self,
        call: &impl serde::Serialize,
    ) -> Result<T, Error> {
        let request = Request::post(PathAndQuery::new(&["internal", "v1", "backups"]))?;
        self.send(request.json(call)?).await?.json()
    }

    /// `GET /v1/operations/{operation}`
    pub async fn operation(&self, operation: OperationId) -> Result<Operation, Error> {
        let path = PathAndQuery::new(&["v1", "operations", &operation.to_string()]);
        self.send(Request::get(path)).await?.json()
    }

    /// Asks for an operation until it is finished, or until `limit` has passed: then its state says
    /// `running`.
    pub async fn finished_operation(
        &self,
        operation: OperationId,
        limit: Duration,
    ) -> Result<Operation, Error> {
        let deadline = Instant::now() + limit;
        let mut pause = ASK_AGAIN_MIN;
        loop {
            let now = self.operation(operation).await?;
            if now.state == OperationState::Finished || Instant::now() + pause > deadline {
                return Ok(now);
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(ASK_AGAIN_MAX);
        }
    }

    /// `GET /v1/platform/unknown-tenants`: tenants that nodes have data of and the control plane does not
    /// know, after its database was restored.
    pub fn unknown_tenants(&self) -> Listing<UnknownTenant> {
        Listing::new(self, unknown(&[]))
    }

    /// `DELETE /v1/platform/unknown-tenants/{tenant}`: removes its data, for good.
    pub async fn delete_unknown_tenant(&self, id: &str, wait: Wait) -> Result<Deletion, Error> {
        let path = unknown(&[id]).waiting(wait);
        Deletion::of(self.send(Request::delete(path)).await?)
    }

    /// `POST /v1/platform/unknown-tenants/{tenant}/adopt`: a tenant with the id and the data that it had.
    pub async fn adopt_unknown_tenant(
        &self,
        id: &str,
        adopt: &UnknownTenantAdopt,
        wait: Wait,
    ) -> Result<Versioned<Tenant>, Error> {
        let path = unknown(&[id, "adopt"]).waiting(wait);
        self.send(Request::post(path)?.json(adopt)?)
            .await?
            .versioned()
    }
}

fn unknown(below: &[&str]) -> PathAndQuery {
    let segments = [&["v1", "platform", "unknown-tenants"], below].concat();
    PathAndQuery::new(&segments)
}
