//! Asks the nodes about a tenant's devices, and about their cluster.

use std::time::{Duration, Instant};

use tessera_api_types::ErrorCode;
use tessera_push::{Answers, AskError};
use tessera_tenancy::{
    ClientRequest, NodeId, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse, TenantId,
};

use crate::app::App;
use crate::error::ApiError;
use crate::random::random_bytes;

/// How long nodes have to answer. A request that reads may take little longer.
const ANSWER_LIMIT: Duration = Duration::from_millis(1_300);

/// How long a node has to do something: longer than a lost node keeps its connections.
const ORDER_LIMIT: Duration = Duration::from_secs(10);

/// What those nodes answered that could.
#[derive(Debug)]
pub(crate) struct Told<T> {
    pub(crate) answers: Vec<(NodeId, T)>,
    /// Live nodes that did not answer, or could not.
    pub(crate) nodes_missing: u32,
}

impl App {
    /// Has one node do something for a client.
    pub(crate) async fn order(
        &self,
        tenant: TenantId,
        node: NodeId,
        (client_id, act): (String, ClientRequest),
    ) -> Result<NodeResponse, ApiError> {
        self.ask_one(
            Some(tenant),
            node,
            NodeRequestKind::Client { client_id, act },
        )
        .await
    }

    /// Has one node do something, and waits until it is done.
    pub(crate) async fn ask_one(
        &self,
        tenant: Option<TenantId>,
        node: NodeId,
        ask: NodeRequestKind,
    ) -> Result<NodeResponse, ApiError> {
        let id = NodeRequestId::from_bytes(random_bytes()?);
        let question = NodeRequest { id, tenant, ask };
        let answers = self.questions.ask(question, &[node], ORDER_LIMIT).await?;
        match answers.answers.into_iter().next() {
            Some((_, NodeResponse::Unavailable | NodeResponse::Unknown)) | None => {
                let detail =
                    format!("node {node} cannot do it now, or did not say that it is done");
                Err(ApiError::new(ErrorCode::NodesUnavailable, detail))
            }
            Some((_, answer)) => Ok(answer),
        }
    }

    /// Asks all live nodes. `read` takes the answers that belong to the question. Fails if there is none.
    pub(crate) async fn ask<T>(
        &self,
        tenant: Option<TenantId>,
        ask: NodeRequestKind,
        read: impl Fn(NodeResponse) -> Option<T>,
    ) -> Result<Told<T>, ApiError> {
        let id = NodeRequestId::from_bytes(random_bytes()?);
        let question = NodeRequest { id, tenant, ask };
        let now = Instant::now();
        let nodes = self.hub.nodes().into_iter();
        let live: Vec<_> = nodes
            .filter(|node| node.is_live(now))
            .map(|node| node.node)
            .collect();
        let Answers { answers, missing } =
            self.questions.ask(question, &live, ANSWER_LIMIT).await?;
        let count = answers.len();
        let read = |(node, answer)| Some((node, read(answer)?));
        let answers: Vec<_> = answers.into_iter().filter_map(read).collect();
        if answers.is_empty() {
            let detail = format!(
                "none of {} live nodes has answered; devices go on",
                live.len()
            );
            return Err(ApiError::new(ErrorCode::NodesUnavailable, detail));
        }
        let unable = u32::try_from(count - answers.len()).unwrap_or(u32::MAX);
        Ok(Told {
            answers,
            nodes_missing: missing.saturating_add(unable),
        })
    }
}

impl From<AskError> for ApiError {
    fn from(error: AskError) -> Self {
        Self::new(ErrorCode::Overloaded, error.to_string())
    }
}
