//! Polls the control plane for requests, and sends it the responses.
//!
//! ```text
//! POST /internal/v1/questions ─ waits for requests ─> RequestHandler ─> POST /internal/v1/answers, one for each
//!       ^────────── at once again ────────┘
//! ```
//! A lost request is not repeated: the sender learns that this node is missing, and may send a new request. A response is sent
//! again for a moment, because a load balancer may have chosen a control plane that has just failed. It counts once.

use std::sync::Arc;
use std::time::Duration;

use reqwest::StatusCode;
use tessera_tenancy::{
    NodeId, NodeRequest, NodeResponse, RequestBatch, RequestPoll, ResponseEnvelope,
};
use tokio::sync::Semaphore;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;

use super::pauses_up_to;
use super::{ControlPlane, RequestError, nonce};

/// Requests that are handled at once. While there are so many, no more are fetched.
const HANDLED_MAX: usize = RequestBatch::REQUESTS_MAX;
/// Longest wait for the start of a response. The control plane ends a poll after 2 s, also if it has no request. One that does not
/// may be frozen, and no other one reaches this node until it polls again.
const SILENCE_MAX: Duration = Duration::from_secs(4);
/// Longest time of a poll, with the transfer of its requests.
const POLL_TIMEOUT: Duration = Duration::from_secs(30);
/// Longest wait until a response is delivered. Nobody waits for it any longer.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a response is sent at most.
const RESPONSE_ATTEMPTS: usize = 3;
/// Longest pause after a poll that failed.
const RETRY_MAX: Duration = Duration::from_secs(5);

/// Why a poll failed.
#[derive(Debug, thiserror::Error)]
enum PollError {
    #[error("control plane not reachable: {0}")]
    Request(#[from] RequestError),
    #[error("control plane answered {0}")]
    Status(StatusCode),
    #[error("control plane has not answered within {SILENCE_MAX:?}")]
    Silent,
    #[error("the requests belong to another poll")]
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
        let mut pauses = pauses_up_to(RETRY_MAX);
        let attempts = self.control_plane.attempts("polling for requests");
        loop {
            let requests = match self.poll().await {
                Ok(requests) => requests,
                Err(error) => {
                    attempts.note_failure(&error);
                    sleep(pauses.next_pause()).await;
                    continue;
                }
            };
            pauses.reset();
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
            .post("/internal/v1/questions", &poll, POLL_TIMEOUT);
        let response = tokio::time::timeout(SILENCE_MAX, sent).await;
        let response = response.map_err(|_elapsed| PollError::Silent)??;
        if response.status() != StatusCode::OK {
            return Err(PollError::Status(response.status()));
        }
        let body = response.body(RequestBatch::BYTES_MAX).await?;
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
        let mut pauses = pauses_up_to(RETRY_MAX);
        for attempt in 1..=RESPONSE_ATTEMPTS {
            let sent = self
                .control_plane
                .post("/internal/v1/answers", &envelope, RESPONSE_TIMEOUT);
            let error = match sent.await.map(|response| response.status()) {
                Ok(status) if status.is_success() => return,
                Ok(status) => PollError::Status(status),
                Err(error) => error.into(),
            };
            debug!(node = %self.node, %error, attempt, "a response is not delivered");
            if attempt < RESPONSE_ATTEMPTS {
                sleep(pauses.next_pause()).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use axum::Router;
    use axum::routing::post;
    use tessera_tenancy::{FrameKey, NodeRequestId, NodeRequestKind};

    use super::*;
    use crate::control_plane::Endpoint;

    #[derive(Clone)]
    struct CountingHandler(Arc<AtomicUsize>);

    impl RequestHandler for CountingHandler {
        async fn handle(&self, _: NodeRequest) -> NodeResponse {
            self.0.fetch_add(1, Ordering::Relaxed);
            NodeResponse::Done
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_poll_at_a_frozen_control_plane_is_given_up_soon() {
        let frozen = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", frozen.local_addr().unwrap());
        let endpoint = Endpoint::new(&url, None).unwrap();
        let poller = RequestPoller {
            control_plane: ControlPlane::new(endpoint, FrameKey::from_bytes([1; 32])).unwrap(),
            node: NodeId(1),
            handler: CountingHandler(Arc::default()),
        };
        let began = tokio::time::Instant::now();
        assert!(matches!(poller.poll().await, Err(PollError::Silent)));
        assert_eq!(began.elapsed().as_secs(), 4);
    }

    #[tokio::test]
    async fn a_response_that_is_not_taken_is_sent_again_and_its_request_is_carried_out_once() {
        for (failures, expected_posts) in [(0, 1), (1, 2), (usize::MAX, RESPONSE_ATTEMPTS)] {
            let [posts, handled] = [(); 2].map(|()| Arc::new(AtomicUsize::new(0)));
            let counted = Arc::clone(&posts);
            let balancer = post(async move |_body: axum::body::Bytes| {
                let fails = counted.fetch_add(1, Ordering::Relaxed) < failures;
                if fails {
                    StatusCode::BAD_GATEWAY
                } else {
                    StatusCode::NO_CONTENT
                }
            });
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let url = format!("http://{}", listener.local_addr().unwrap());
            let router = Router::new().route("/internal/v1/answers", balancer);
            tokio::spawn(axum::serve(listener, router).into_future());
            let endpoint = Endpoint::new(&url, None).unwrap();
            let poller = RequestPoller {
                control_plane: ControlPlane::new(endpoint, FrameKey::from_bytes([1; 32])).unwrap(),
                node: NodeId(1),
                handler: CountingHandler(Arc::clone(&handled)),
            };
            let request = NodeRequest {
                id: NodeRequestId::from_bytes([1; 16]),
                tenant: None,
                kind: NodeRequestKind::Unknown,
            };
            poller.respond(request).await;
            let counts = [&posts, &handled].map(|count| count.load(Ordering::Relaxed));
            assert_eq!(counts, [expected_posts, 1]);
        }
    }
}
