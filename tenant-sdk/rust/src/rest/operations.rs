//! Operations, which go on after their request was answered.

use std::time::Duration;

use tessera_api_types::{Operation, OperationState, WriteAccepted};
use tessera_outage::Pauses;
use tessera_tenancy::OperationId;
use tokio::time::Instant;

use super::call::Call;
use super::client::{Client, Response};
use super::error::Error;
use super::generated::{DeleteTenant, DeleteUnknownTenant};

/// The pauses before an operation is asked for again.
const ASK_AGAIN: Pauses = Pauses::new(Duration::from_millis(100), Duration::from_secs(5));

/// A deletion that has begun. The nodes remove the data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deletion {
    /// Tells when they have: see [`Client::finished_operation`]. `None` if the response has no `Location`.
    pub operation: Option<OperationId>,
    /// `Some` if some live node had not applied it in time.
    pub accepted: Option<WriteAccepted>,
}

impl Deletion {
    fn of(response: Response) -> Result<Self, Error> {
        Ok(Self {
            operation: response.operation(),
            accepted: response.optional_json()?,
        })
    }
}

impl Call<Option<WriteAccepted>, DeleteTenant> {
    /// Sends the request, and also returns the operation that tells when the nodes have removed the data.
    pub async fn with_operation(self) -> Result<Deletion, Error> {
        Deletion::of(self.response().await?)
    }
}

impl Call<Option<WriteAccepted>, DeleteUnknownTenant> {
    /// Sends the request, and also returns the operation that tells when the nodes have removed the data.
    pub async fn with_operation(self) -> Result<Deletion, Error> {
        Deletion::of(self.response().await?)
    }
}

impl Client {
    /// Asks for an operation until it is finished, or until `limit` has passed: then its state says
    /// `running`.
    pub async fn finished_operation(
        &self,
        operation: OperationId,
        limit: Duration,
    ) -> Result<Operation, Error> {
        let deadline = Instant::now() + limit;
        let mut pauses = ASK_AGAIN;
        loop {
            let pause = pauses.next_pause();
            let now = self.api().get_operation(&operation.to_string()).await?;
            if now.state == OperationState::Finished || Instant::now() + pause > deadline {
                return Ok(now);
            }
            tokio::time::sleep(pause).await;
        }
    }
}
