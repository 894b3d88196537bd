//! Polls the control plane for requests, and sends it the responses.
//!
//! ```text
//! POST /internal/v1/questions ─ waits for requests ─> RequestHandler ─> POST /internal/v1/answers, one for each
//!       ^────────── at once again ────────┘
//! ```
//! A lost request or response is not repeated: the sender learns that this node is missing, and may send a new request.

use std::sync::Arc;
use std::time::Duration;

use reqwest::StatusCode;
use tessera_tenancy::{
    NodeId, NodeRequest, NodeResponse, RequestBatch, RequestPoll, ResponseEnvelope,
};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;

use super::backoff::Backoff;
use super::{ControlPlane, SIGNATURE, nonce};

/// Requests that are handled at once. While there are so many, no more are fetched.
const HANDLED_MAX: usize = RequestBatch::REQUESTS_MAX;
/// Longest wait for requests. The control plane ends a poll after 20 s, also if it has none.
const POLL_TIMEOUT: Duration = Duration::from_secs(30);
/// Longest wait until a response is delivered. Nobody waits for it any longer.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// Longest pause after a poll that failed. A control plane of an earlier version refuses every poll.
const RETRY_MAX: Duration = Duration::from_secs(5);

/// Why a poll failed.
#[derive(Debug, thiserror::Error)]
enum PollError {
    #[error("control plane not reachable: {0}")]
    Http(#[from] reqwest::Error),
    #[error("control plane answered {0}")]
    Status(StatusCode),
    #[error("the requests are not signed, or belong to another poll")]
    NotOurs,
    #[error("the requests cannot be read: {0}")]
    Malformed(#[from] serde_json::Error),
    #[error("no random bytes: {0}")]
    Random(getrandom::Error),
}

/// Carries out the requests of the control plane.
pub(crate) trait RequestHandler: Clone + Send + Sync + 'static {
    /// The future is dropped if the node stops meanwhile.
    fn handle(&self, request: NodeRequest) -> impl Future<Output = NodeResponse> + Send;
}

/// Keeps a poll open at the control plane, and gives each request to its handler in a task of its own.
#[derive(Debug, Clone)]
pub(crate) struct RequestPoller<H> {
    pub(crate) control_plane: ControlPlane,
    pub(crate) node: NodeId,
    pub(crate) handler: H,
}

impl<H: RequestHandler> RequestPoller<H> {
    /// Responds to requests until `shutdown`.
    pub(crate) async fn run(self, shutdown: CancellationToken) {
        let handling = TaskTracker::new();
        let polling = self.poll_for_ever(&handling, &shutdown);
        shutdown.run_until_cancelled(polling).await;
        handling.close();
        handling.wait().await;
    }

    async fn poll_for_ever(&self, handling: &TaskTracker, shutdown: &CancellationToken) {
        let permits = Arc::new(Semaphore::new(HANDLED_MAX));
        let mut backoff = Backoff::new(RETRY_MAX);
        let attempts = self.control_plane.attempts("polling for requests");
        loop {
            let requests = match self.poll().await {
                Ok(requests) => requests,
                Err(error) => {
                    attempts.note_failure(&error);
                    backoff.wait().await;
                    continue;
                }
            };
            backoff.reset();
            attempts.note_success();
            for request in requests {
                let Ok(permit) = Arc::clone(&permits).acquire_owned().await else {
                    return;
                };
                let (this, shutdown) = (self.clone(), shutdown.clone());
                handling.spawn(async move {
                    shutdown.run_until_cancelled(this.respond(request)).await;
                    drop(permit);
                });
            }
        }
    }

    /// Waits for requests. Returns none if there were none for some time.
    async fn poll(&self) -> Result<Vec<NodeRequest>, PollError> {
        let poll = RequestPoll {
            node: self.node,
            nonce: nonce().map_err(PollError::Random)?,
        };
        let sent = self
            .control_plane
            .post_signed("/internal/v1/questions", &poll, POLL_TIMEOUT);
        let mut response = sent.await?;
        if response.status() != StatusCode::OK {
            return Err(PollError::Status(response.status()));
        }
        let signature = response.headers().get(SIGNATURE).cloned();
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            body.extend_from_slice(&chunk);
            if body.len() > RequestBatch::BYTES_MAX {
                return Err(PollError::NotOurs);
            }
        }
        let signature = signature.as_ref().and_then(|text| text.to_str().ok());
        if !signature.is_some_and(|text| self.control_plane.key.verifies(&body, text)) {
            return Err(PollError::NotOurs);
        }
        let batch: RequestBatch = serde_json::from_slice(&body)?;
        if batch.nonce != poll.nonce {
            return Err(PollError::NotOurs);
        }
        Ok(batch.requests)
    }

    async fn respond(&self, request: NodeRequest) {
        let envelope = ResponseEnvelope {
            node: self.node,
            request_id: request.id,
            response: self.handler.handle(request).await,
        };
        let sent =
            self.control_plane
                .post_signed("/internal/v1/answers", &envelope, RESPONSE_TIMEOUT);
        if let Err(error) = sent.await {
            debug!(node = %self.node, %error, "a response is not delivered");
        }
    }
}
