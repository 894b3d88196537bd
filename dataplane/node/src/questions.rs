//! Answers questions of the control plane about devices, about the cluster and for backups.
//!
//! ```text
//! POST /internal/v1/questions ─ waits for questions ─> Frontend ─> POST /internal/v1/answers, one for each
//!       ^────────── at once again ─────────┘
//! ```
//! A lost question or answer is not repeated: whoever asked is told that this node is missing, and asks again.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use reqwest::StatusCode;
use tessera_frontend::Frontend;
use tessera_tenancy::{
    ClusterRequest, FrameKey, NodeId, NodeRequest, NodeRequestKind, NodeResponse, RequestBatch,
    RequestPoll, ResponseEnvelope, encode_hex,
};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;

use crate::backup::Backups;
use crate::cluster::OperatorRequests;
use crate::control_plane::ControlPlane;

/// Questions that are answered at once. While there are so many, no more are fetched.
const ANSWERING_MAX: usize = RequestBatch::REQUESTS_MAX;
/// Longest wait for questions. The control plane answers after 20 s, also if there is none.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
/// Longest wait until an answer is delivered. Nobody waits for it any longer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause after a call that failed, at first …
const RETRY_MIN: Duration = Duration::from_millis(100);
/// … and at most. A control plane of an earlier version has no questions.
const RETRY_MAX: Duration = Duration::from_secs(5);

/// Why there are no questions.
#[derive(Debug, thiserror::Error)]
enum CallError {
    #[error("control plane not reachable: {0}")]
    Http(#[from] reqwest::Error),
    #[error("control plane answered {0}")]
    Status(StatusCode),
    #[error("the questions are not signed, or belong to another call")]
    NotOurs,
    #[error("the questions cannot be read: {0}")]
    Malformed(#[from] serde_json::Error),
    #[error("no random bytes: {0}")]
    Random(getrandom::Error),
}

/// See the module. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Questions {
    http: reqwest::Client,
    control_plane: ControlPlane,
    key: FrameKey,
    node: NodeId,
    frontend: Frontend,
    /// `None`: the node is alone.
    orders: Option<Arc<OperatorRequests>>,
    backups: Arc<Backups>,
}

impl Questions {
    pub(crate) fn new(
        control_plane: ControlPlane,
        key: FrameKey,
        node: NodeId,
        frontend: Frontend,
        orders: Option<Arc<OperatorRequests>>,
        backups: Arc<Backups>,
    ) -> Result<Self, reqwest::Error> {
        let http = control_plane.http().build()?;
        Ok(Self {
            http,
            control_plane,
            key,
            node,
            frontend,
            orders,
            backups,
        })
    }

    /// Answers until `shutdown`.
    pub(crate) async fn run(self, shutdown: CancellationToken) {
        let answering = TaskTracker::new();
        let fetching = self.answer_all(&answering, &shutdown);
        let tidying = Arc::clone(&self.backups).keep_tidy();
        shutdown.run_until_cancelled(join(fetching, tidying)).await;
        answering.close();
        answering.wait().await;
    }

    async fn answer_all(&self, answering: &TaskTracker, shutdown: &CancellationToken) {
        let places = Arc::new(Semaphore::new(ANSWERING_MAX));
        let mut pause = RETRY_MIN;
        loop {
            let questions = match self.fetch().await {
                Ok(questions) => questions,
                Err(error) => {
                    debug!(node = %self.node, %error, "no questions fetched");
                    tokio::time::sleep(pause).await;
                    pause = (pause * 2).min(RETRY_MAX);
                    continue;
                }
            };
            pause = RETRY_MIN;
            for question in questions {
                let Ok(place) = Arc::clone(&places).acquire_owned().await else {
                    return;
                };
                let (this, shutdown) = (self.clone(), shutdown.clone());
                answering.spawn(async move {
                    shutdown.run_until_cancelled(this.answer(question)).await;
                    drop(place);
                });
            }
        }
    }

    /// Waits for questions. None: there were none for some time.
    async fn fetch(&self) -> Result<Vec<NodeRequest>, CallError> {
        let mut random = [0; 16];
        getrandom::fill(&mut random).map_err(CallError::Random)?;
        let call = RequestPoll {
            node: self.node,
            nonce: encode_hex(&random),
        };
        let body = serde_json::to_vec(&call)?;
        let request = self.signed("/internal/v1/questions", body);
        let mut response = request.timeout(CALL_TIMEOUT).send().await?;
        if response.status() != StatusCode::OK {
            return Err(CallError::Status(response.status()));
        }
        let signature = response.headers().get("x-tessera-signature").cloned();
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            body.extend_from_slice(&chunk);
            if body.len() > RequestBatch::BYTES_MAX {
                return Err(CallError::NotOurs);
            }
        }
        let signature = signature.as_ref().and_then(|text| text.to_str().ok());
        if !signature.is_some_and(|text| self.key.verifies(&body, text)) {
            return Err(CallError::NotOurs);
        }
        let batch: RequestBatch = serde_json::from_slice(&body)?;
        if batch.nonce != call.nonce {
            return Err(CallError::NotOurs);
        }
        Ok(batch.requests)
    }

    async fn answer(&self, question: NodeRequest) {
        let id = question.id;
        let answer = match question.kind {
            NodeRequestKind::Cluster { request } => Ok(self.follow(request).await),
            NodeRequestKind::Backup { request } => Ok(match question.tenant {
                Some(tenant) => Arc::clone(&self.backups).respond(tenant, request).await,
                None => NodeResponse::Unavailable,
            }),
            NodeRequestKind::Clients { .. }
            | NodeRequestKind::Client { .. }
            | NodeRequestKind::Unknown => self.frontend.answer(question).await,
        };
        let answer = answer.unwrap_or_else(|error| {
            debug!(node = %self.node, %error, "a question is not answered");
            NodeResponse::Unavailable
        });
        let answer = ResponseEnvelope {
            node: self.node,
            request_id: id,
            response: answer,
        };
        // Serialising these types cannot fail: no map has keys that are not text.
        let body = serde_json::to_vec(&answer).unwrap_or_default();
        let request = self.signed("/internal/v1/answers", body);
        if let Err(error) = request.timeout(ANSWER_TIMEOUT).send().await {
            debug!(node = %self.node, %error, "an answer is not delivered");
        }
    }

    async fn follow(&self, request: ClusterRequest) -> NodeResponse {
        let Some(orders) = &self.orders else {
            return NodeResponse::Absent;
        };
        match orders.respond(request).await {
            Ok(status) => NodeResponse::Cluster { status },
            Err(reason) => NodeResponse::Refused { reason },
        }
    }

    fn signed(&self, path: &str, body: Vec<u8>) -> reqwest::RequestBuilder {
        let request = self.http.post(self.control_plane.at(path));
        request
            .header("x-tessera-signature", self.key.sign(&body))
            .header("content-type", "application/json")
            .body(body)
    }
}
