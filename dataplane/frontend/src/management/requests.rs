//! Answers questions of the control plane about a tenant's clients.

use tessera_inbox::{AttachError, SessionError};
use tessera_mqtt::{ClientId, ClientIdError};
use tessera_shard::ReadError;
use tessera_tenancy::{Answer, Ask, ClientAct, ClientPage, Question, TenantId};

use crate::frontend::Frontend;

/// Items of a list in one answer.
const ITEMS_MAX: usize = 1_000;

/// Why a question is not answered.
#[derive(Debug, thiserror::Error)]
pub enum AnswerError {
    /// No client has this identifier.
    #[error("the client identifier {0}")]
    ClientId(#[from] ClientIdError),
    /// A store was not read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The session could not be taken over.
    #[error(transparent)]
    Attach(#[from] AttachError),
    /// The session was not changed.
    #[error(transparent)]
    Session(#[from] SessionError),
    /// Other nodes may have taken over what this one had.
    #[error("this node is cut off from the others")]
    NoLease,
}

impl Frontend {
    /// Answers a question of the control plane.
    pub async fn answer(&self, question: Question) -> Result<Answer, AnswerError> {
        let Some(tenant) = question.tenant else {
            return Ok(Answer::Unavailable);
        };
        if !self.shared.has_replicas(tenant) {
            return Ok(without_data(&question.ask));
        }
        match question.ask {
            Ask::Clients { after, limit } => {
                let after = after.as_deref().map(ClientId::try_from).transpose()?;
                let page = self.clients(tenant, after, items(limit)).await?;
                Ok(Answer::Clients(page))
            }
            Ask::Client { client_id, act } => {
                let client = ClientId::try_from(client_id.as_str())?;
                self.act(tenant, client, act).await
            }
            Ask::Cluster { .. } | Ask::Backup { .. } | Ask::Unknown => Ok(Answer::Unavailable),
        }
    }

    async fn act(
        &self,
        tenant: TenantId,
        client: ClientId,
        act: ClientAct,
    ) -> Result<Answer, AnswerError> {
        match act {
            ClientAct::Describe => {
                let page = self.client(tenant, client).await?;
                return Ok(Answer::Clients(page));
            }
            ClientAct::Disconnect => self.disconnect(tenant, &client).await,
            ClientAct::DeleteSession => self.delete_session(tenant, &client).await?,
            ClientAct::Subscriptions { after, limit } => {
                let page = self.subscriptions(tenant, client, after, items(limit));
                return Ok(page.await?.map_or(Answer::Absent, Answer::Subscriptions));
            }
            ClientAct::Subscribe { filter, qos } => {
                return Ok(self.subscribe(tenant, client, &filter, qos).await);
            }
            ClientAct::Unsubscribe { filter } => {
                return Ok(self.unsubscribe(tenant, client, &filter).await);
            }
            ClientAct::Unknown => return Ok(Answer::Unavailable),
        }
        Ok(Answer::Done)
    }
}

/// The answer of a node that does not have the tenant.
fn without_data(ask: &Ask) -> Answer {
    match ask {
        Ask::Clients { .. }
        | Ask::Client {
            act: ClientAct::Describe,
            ..
        } => Answer::Clients(ClientPage::default()),
        Ask::Client {
            act: ClientAct::Subscriptions { .. },
            ..
        } => Answer::Absent,
        Ask::Client { .. } | Ask::Cluster { .. } | Ask::Backup { .. } | Ask::Unknown => {
            Answer::Unavailable
        }
    }
}

fn items(limit: u32) -> usize {
    usize::try_from(limit).map_or(ITEMS_MAX, |limit| limit.min(ITEMS_MAX))
}
