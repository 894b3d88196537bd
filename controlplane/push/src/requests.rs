//! Requests to nodes: they wait here until the nodes fetch them, and then for the responses.
//!
//! ```text
//! send ─> waits ─ next (a node polls) ─> sent ─ take_response ─> all have responded, or the time is over ─> send returns
//! ```
//! Nodes of earlier versions fetch none, so nobody waits for them once another node has answered.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::{
    NodeId, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse, RequestBatch,
    ResponseEnvelope, TenantId,
};
use tokio::sync::watch;
use tokio::time::Instant;

/// Requests that wait for responses at once.
pub const REQUESTS_MAX: usize = 64;
/// Those about one tenant, so that others can send some as well.
pub const TENANT_REQUESTS_MAX: usize = 8;
/// How long a node counts as one that fetches requests, from the beginning of its last poll or from
/// [`NodeRequests::expect_poll`].
pub const FETCHES_FOR: Duration = Duration::from_secs(30);

/// The responses of the nodes to one request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeResponses {
    /// The responses of those that have answered.
    pub responses: Vec<(NodeId, NodeResponse)>,
    /// How many live nodes have not.
    pub missing: u32,
}

/// Why a request was not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// [`REQUESTS_MAX`] or [`TENANT_REQUESTS_MAX`] is reached.
    #[error("too many requests wait for answers of nodes")]
    TooMany,
}

/// Hands requests to the nodes that poll for them, and their responses back to the senders.
#[derive(Debug)]
pub struct NodeRequests {
    open: Mutex<PendingRequests>,
    /// Counts requests and responses, so that waiting polls and senders look again.
    changes: watch::Sender<u64>,
}

#[derive(Debug, Default)]
struct PendingRequests {
    open: BTreeMap<NodeRequestId, PendingRequest>,
    /// When each node last began to wait for requests.
    polls: BTreeMap<NodeId, Instant>,
}

#[derive(Debug)]
struct PendingRequest {
    request: NodeRequest,
    /// Live nodes that have not fetched it.
    unsent: BTreeSet<NodeId>,
    /// Live nodes that have not answered.
    unanswered: BTreeSet<NodeId>,
    /// Those among them that fetch requests.
    awaited: BTreeSet<NodeId>,
    responses: Vec<(NodeId, NodeResponse)>,
}

/// Removes the request when nobody waits for it any more.
struct PendingGuard<'a> {
    requests: &'a NodeRequests,
    id: NodeRequestId,
}

impl Drop for PendingGuard<'_> {
    fn drop(&mut self) {
        self.requests.open.lock().open.remove(&self.id);
    }
}

impl Default for NodeRequests {
    fn default() -> Self {
        Self {
            open: Mutex::default(),
            changes: watch::Sender::new(0),
        }
    }
}

impl NodeRequests {
    /// Sends a request to the `live` nodes. Returns when all that fetch requests have answered, or when `limit` is over. After a
    /// start, nobody knows yet which nodes do: then it waits for the first response.
    pub async fn send(
        &self,
        request: NodeRequest,
        live: &[NodeId],
        limit: Duration,
    ) -> Result<NodeResponses, SendError> {
        let id = request.id;
        let mut changes = self.changes.subscribe();
        self.open.lock().begin(request, live, Instant::now())?;
        let _guard = PendingGuard { requests: self, id };
        self.wake();
        let answered =
            async { while !self.open.lock().is_answered(id) && changes.changed().await.is_ok() {} };
        // What has come until then is the result.
        let _elapsed = tokio::time::timeout(limit, answered).await;
        Ok(self.open.lock().responses(id))
    }

    /// Makes requests wait for a node although it may not have polled yet, as just after its start or that of this process.
    pub fn expect_poll(&self, node: NodeId) {
        self.open.lock().note_poll(node, Instant::now());
    }

    /// The requests for a node. Waits for the first one, but no longer than `limit`.
    pub async fn next(&self, node: NodeId, limit: Duration) -> Vec<NodeRequest> {
        let mut changes = self.changes.subscribe();
        self.open.lock().note_poll(node, Instant::now());
        let waiting = async {
            loop {
                let requests = self.open.lock().take(node);
                if !requests.is_empty() || changes.changed().await.is_err() {
                    return requests;
                }
            }
        };
        let requests = tokio::time::timeout(limit, waiting).await;
        requests.unwrap_or_default()
    }

    /// Takes a response. One that nobody waits for is dropped.
    pub fn take_response(&self, envelope: ResponseEnvelope) {
        self.open.lock().take_response(envelope);
        self.wake();
    }

    fn wake(&self) {
        self.changes
            .send_modify(|count| *count = count.wrapping_add(1));
    }
}

impl PendingRequests {
    fn begin(
        &mut self,
        request: NodeRequest,
        live: &[NodeId],
        now: Instant,
    ) -> Result<(), SendError> {
        let of_tenant = self.count_of(request.tenant);
        if self.open.len() >= REQUESTS_MAX || of_tenant >= TENANT_REQUESTS_MAX {
            return Err(SendError::TooMany);
        }
        let fetches = |node: &&NodeId| {
            let poll = self.polls.get(node);
            poll.is_some_and(|at| now.duration_since(*at) < FETCHES_FOR)
        };
        let open = PendingRequest {
            awaited: live.iter().filter(fetches).copied().collect(),
            unsent: live.iter().copied().collect(),
            unanswered: live.iter().copied().collect(),
            responses: Vec::new(),
            request,
        };
        self.open.insert(open.request.id, open);
        Ok(())
    }

    fn count_of(&self, tenant: Option<TenantId>) -> usize {
        let requests = self.open.values().map(|open| &open.request);
        requests.filter(|request| request.tenant == tenant).count()
    }

    fn note_poll(&mut self, node: NodeId, now: Instant) {
        self.polls
            .retain(|_, at| now.duration_since(*at) < FETCHES_FOR);
        self.polls.insert(node, now);
    }

    /// The requests that the node has not fetched.
    fn take(&mut self, node: NodeId) -> Vec<NodeRequest> {
        let unsent = self.open.values_mut();
        let unsent = unsent.filter(|open| open.unsent.contains(&node));
        let is_large = |open: &&mut PendingRequest| {
            matches!(open.request.kind, NodeRequestKind::Backup { .. })
        };
        let (large, small): (Vec<_>, Vec<_>) = unsent.partition(is_large);
        // One large request may fill most of a batch.
        let (batch, count_max) = match small.len() {
            0 => (large, 1),
            _ => (small, RequestBatch::REQUESTS_MAX),
        };
        let send = |open: &mut PendingRequest| {
            open.unsent.remove(&node);
            open.request.clone()
        };
        batch.into_iter().take(count_max).map(send).collect()
    }

    fn take_response(&mut self, envelope: ResponseEnvelope) {
        if let Some(open) = self.open.get_mut(&envelope.request_id)
            && open.unanswered.remove(&envelope.node)
        {
            open.awaited.remove(&envelope.node);
            open.responses.push((envelope.node, envelope.response));
        }
    }

    fn is_answered(&self, id: NodeRequestId) -> bool {
        let open = self.open.get(&id);
        open.is_none_or(|open| {
            let has_any = !open.responses.is_empty() || open.unanswered.is_empty();
            has_any && open.awaited.is_empty()
        })
    }

    fn responses(&mut self, id: NodeRequestId) -> NodeResponses {
        let Some(open) = self.open.remove(&id) else {
            return NodeResponses::default();
        };
        NodeResponses {
            missing: u32::try_from(open.unanswered.len()).unwrap_or(u32::MAX),
            responses: open.responses,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use tessera_tenancy::ClientRequest;
    use tessera_tenancy::backup::BackupRequest;

    const NODES: [NodeId; 2] = [NodeId(1), NodeId(2)];
    const SHORT: Duration = Duration::from_millis(20);
    /// Nothing waits for so long.
    const LONG: Duration = Duration::from_secs(3_600);

    fn request(id: u8, tenant: u8) -> NodeRequest {
        NodeRequest {
            id: NodeRequestId::from_bytes([id; 16]),
            tenant: Some(TenantId::from_bytes([tenant; 16])),
            kind: NodeRequestKind::Client {
                client_id: "c".to_owned(),
                request: ClientRequest::Describe,
            },
        }
    }

    /// A node that fetches one batch of requests and answers it.
    async fn respond_once(requests: &NodeRequests, node: NodeId) {
        for request in requests.next(node, LONG).await {
            requests.take_response(ResponseEnvelope {
                node,
                request_id: request.id,
                response: NodeResponse::Unavailable,
            });
        }
    }

    #[tokio::test]
    async fn all_nodes_answer_and_nobody_waits_longer() {
        let requests = NodeRequests::default();
        let [one, other] = NODES.map(|node| respond_once(&requests, node));
        let sending = async {
            // First the polls of the nodes begin.
            tokio::task::yield_now().await;
            requests.send(request(1, 1), &NODES, LONG).await.unwrap()
        };
        let ((), (), responses) = tokio::join!(one, other, sending);
        let expected = NODES.map(|node| (node, NodeResponse::Unavailable));
        assert_eq!(
            (responses.responses, responses.missing),
            (expected.into(), 0)
        );
    }

    #[test]
    fn a_request_of_a_backup_is_alone_in_its_batch() {
        let mut open = PendingRequests::default();
        for id in 1..=4 {
            let mut request = request(id, 1);
            if id % 2 == 1 {
                request.kind = NodeRequestKind::Backup {
                    request: BackupRequest::Describe,
                };
            }
            open.begin(request, &NODES, Instant::now()).unwrap();
        }
        assert_eq!([(); 4].map(|()| open.take(NODES[0]).len()), [2, 1, 1, 0]);
    }

    #[tokio::test]
    async fn a_silent_node_is_missing() {
        let requests = NodeRequests::default();
        assert_eq!(requests.next(NODES[0], SHORT).await, []);
        let responses = requests.send(request(1, 1), &NODES, SHORT).await;
        assert_eq!(responses.unwrap().missing, 2);
    }

    #[tokio::test]
    async fn an_older_node_is_missing_and_not_waited_for() {
        let requests = NodeRequests::default();
        // The first poll comes after the request.
        let sending = requests.send(request(1, 1), &NODES, LONG);
        let (responses, ()) = tokio::join!(sending, respond_once(&requests, NODES[0]));
        let responses = responses.unwrap();
        assert_eq!((responses.responses.len(), responses.missing), (1, 1));
    }

    #[tokio::test]
    async fn a_response_counts_once_and_only_while_its_request_is_open() {
        let requests = NodeRequests::default();
        requests.next(NODES[0], Duration::ZERO).await;
        let envelope = ResponseEnvelope {
            node: NODES[0],
            request_id: request(1, 1).id,
            response: NodeResponse::Unavailable,
        };
        requests.take_response(envelope.clone());
        let responding = async {
            tokio::task::yield_now().await;
            requests.take_response(envelope.clone());
            requests.take_response(envelope.clone());
        };
        let sending = requests.send(request(1, 1), &NODES[..1], LONG);
        let (responses, ()) = tokio::join!(sending, responding);
        assert_eq!(responses.unwrap().responses.len(), 1);
    }

    #[tokio::test]
    async fn one_tenant_cannot_use_up_the_bound_of_all() {
        let requests = Arc::new(NodeRequests::default());
        requests.next(NODES[0], Duration::ZERO).await;
        let send = |id, tenant| {
            let requests = Arc::clone(&requests);
            async move { requests.send(request(id, tenant), &NODES[..1], SHORT).await }
        };
        let first: Vec<_> = (1..=8).map(|id| tokio::spawn(send(id, 1))).collect();
        tokio::task::yield_now().await;
        assert_eq!(send(9, 1).await, Err(SendError::TooMany));
        assert_eq!(send(10, 2).await.unwrap().missing, 1);
        for sent in first {
            assert_eq!(sent.await.unwrap().unwrap().missing, 1);
        }
        assert_eq!(send(9, 1).await.unwrap().missing, 1);
    }
}
