//! Requests to nodes: they wait here until the nodes fetch them, and then for the responses.
//!
//! ```text
//! send ─> queued ─ next (the node polls here) ───────────────────────────────> the node ─ take_response ─> send returns
//!           └ take_undeliverable ─> database ─ queue (where the node polls) ─ next ─┘
//! ```
//! A node's poll may wait at any control plane, and its response may reach any other. This module does no I/O: it says what
//! must be [forwarded](NodeRequests::forwarding). A [`Delivery`] is moved and never copied, so a node gets it at most once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::{
    NodeId, NodeRequest, NodeRequestId, NodeResponse, RequestBatch, ResponseEnvelope, TenantId,
};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout, timeout_at};

/// Requests that wait for responses at once.
pub const REQUESTS_MAX: usize = 64;
/// Those about one tenant, so that others can send some as well.
pub const TENANT_REQUESTS_MAX: usize = 8;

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

/// A request on its way to one node.
#[derive(Debug, PartialEq, Eq)]
pub struct Delivery {
    /// Whom it is for.
    pub node: NodeId,
    /// What the node is to do.
    pub request: NodeRequest,
    /// When its sender stops waiting. After that, the node does not get it.
    pub deadline: Instant,
}

/// What this process has to exchange with other control planes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Forwarding {
    /// There are requests for nodes that do not poll here.
    pub has_undeliverable: bool,
    /// The nodes whose polls wait here. Others may have requests for them.
    pub polling: Vec<NodeId>,
    /// The requests whose senders wait here. Others may have responses to them.
    pub awaited: Vec<NodeRequestId>,
}

/// Hands requests to the nodes that poll for them, and their responses back to the senders.
#[derive(Debug)]
pub struct NodeRequests {
    state: Mutex<State>,
    /// Counts requests and responses, so that waiting polls and senders look again.
    changes: watch::Sender<u64>,
    forwarding_changed: Notify,
}

#[derive(Debug, Default)]
struct State {
    /// The requests whose senders wait here.
    open: BTreeMap<NodeRequestId, OpenRequest>,
    /// What no node has fetched yet, of this process and of others.
    queued: Vec<Delivery>,
    /// How many polls of each node wait here. A node has one, but its former one may not have ended yet.
    polls: BTreeMap<NodeId, usize>,
}

#[derive(Debug)]
struct OpenRequest {
    tenant: Option<TenantId>,
    unanswered: BTreeSet<NodeId>,
    responses: Vec<(NodeId, NodeResponse)>,
}

/// Removes the request when nobody waits for it any more.
struct SendGuard<'a>(&'a NodeRequests, NodeRequestId);

impl Drop for SendGuard<'_> {
    fn drop(&mut self) {
        self.0.state.lock().end(self.1);
    }
}

/// Removes the poll, however it ends. What it has left behind must then be forwarded.
struct PollGuard<'a>(&'a NodeRequests, NodeId);

impl Drop for PollGuard<'_> {
    fn drop(&mut self) {
        self.0.state.lock().end_poll(self.1);
        self.0.forward_if_needed();
    }
}

impl Default for NodeRequests {
    fn default() -> Self {
        Self {
            state: Mutex::default(),
            changes: watch::Sender::new(0),
            forwarding_changed: Notify::new(),
        }
    }
}

impl NodeRequests {
    /// Sends a request to the `live` nodes. Returns when all have answered, or when `limit` is over.
    pub async fn send(
        &self,
        request: &NodeRequest,
        live: &[NodeId],
        limit: Duration,
    ) -> Result<NodeResponses, SendError> {
        self.send_until(request, live, limit, |_| false).await
    }

    /// The same, but it returns as soon as one response `is_enough`.
    pub async fn send_until(
        &self,
        request: &NodeRequest,
        live: &[NodeId],
        limit: Duration,
        is_enough: fn(&NodeResponse) -> bool,
    ) -> Result<NodeResponses, SendError> {
        let (id, deadline) = (request.id, Instant::now() + limit);
        let mut changes = self.changes.subscribe();
        self.state.lock().begin(request, live, deadline)?;
        let _guard = SendGuard(self, id);
        self.wake();
        self.forward_if_needed();
        let answered = async {
            while !self.state.lock().is_answered(id, is_enough) && changes.changed().await.is_ok() {
            }
        };
        // What has come until then is the result.
        let _elapsed = timeout_at(deadline, answered).await;
        Ok(self.state.lock().end(id))
    }

    /// The requests for a node. Waits for the first one, but no longer than `limit`.
    pub async fn next(&self, node: NodeId, limit: Duration) -> Vec<NodeRequest> {
        let mut changes = self.changes.subscribe();
        *self.state.lock().polls.entry(node).or_default() += 1;
        let _guard = PollGuard(self, node);
        self.forwarding_changed.notify_one();
        let waiting = async {
            loop {
                let requests = self.state.lock().take_batch(node, Instant::now());
                if !requests.is_empty() || changes.changed().await.is_err() {
                    return requests;
                }
            }
        };
        timeout(limit, waiting).await.unwrap_or_default()
    }

    /// Takes a response. Returns it if its request is not open here: another control plane may wait for it.
    pub fn take_response(&self, envelope: ResponseEnvelope) -> Option<ResponseEnvelope> {
        let foreign = self.state.lock().take_response(envelope);
        self.wake();
        foreign
    }

    /// Waits until a poll has begun, or a request cannot be delivered here. Only one task may call this.
    pub async fn forwarding_changed(&self) {
        self.forwarding_changed.notified().await;
    }

    /// What there is to exchange with other control planes now.
    pub fn forwarding(&self) -> Forwarding {
        let state = self.state.lock();
        Forwarding {
            has_undeliverable: state.has_undeliverable(),
            polling: state.polls.keys().copied().collect(),
            awaited: state.open.keys().copied().collect(),
        }
    }

    /// Removes the requests for nodes that do not poll here, and returns those whose senders still wait.
    pub fn take_undeliverable(&self) -> Vec<Delivery> {
        let State { queued, polls, .. } = &mut *self.state.lock();
        let now = Instant::now();
        let undeliverable = queued.extract_if(.., |delivery| !polls.contains_key(&delivery.node));
        undeliverable
            .filter(|delivery| delivery.deadline > now)
            .collect()
    }

    /// Takes a request of another control plane. If the node's poll has ended meanwhile, it is undeliverable again.
    pub fn queue(&self, delivery: Delivery) {
        self.state.lock().queued.push(delivery);
        self.wake();
        self.forward_if_needed();
    }

    fn forward_if_needed(&self) {
        if self.state.lock().has_undeliverable() {
            self.forwarding_changed.notify_one();
        }
    }

    fn wake(&self) {
        self.changes
            .send_modify(|count| *count = count.wrapping_add(1));
    }
}

impl State {
    fn begin(
        &mut self,
        request: &NodeRequest,
        live: &[NodeId],
        deadline: Instant,
    ) -> Result<(), SendError> {
        let of_tenant = self
            .open
            .values()
            .filter(|open| open.tenant == request.tenant);
        if self.open.len() >= REQUESTS_MAX || of_tenant.count() >= TENANT_REQUESTS_MAX {
            return Err(SendError::TooMany);
        }
        let open = OpenRequest {
            tenant: request.tenant,
            unanswered: live.iter().copied().collect(),
            responses: Vec::new(),
        };
        self.queued
            .extend(open.unanswered.iter().map(|&node| Delivery {
                node,
                request: request.clone(),
                deadline,
            }));
        self.open.insert(request.id, open);
        Ok(())
    }

    fn end(&mut self, id: NodeRequestId) -> NodeResponses {
        self.queued.retain(|delivery| delivery.request.id != id);
        let responses = |open: OpenRequest| NodeResponses {
            missing: u32::try_from(open.unanswered.len()).unwrap_or(u32::MAX),
            responses: open.responses,
        };
        self.open.remove(&id).map(responses).unwrap_or_default()
    }

    fn end_poll(&mut self, node: NodeId) {
        if let Some(count @ 2..) = self.polls.remove(&node) {
            self.polls.insert(node, count - 1);
        }
    }

    fn has_undeliverable(&self) -> bool {
        let mut nodes = self.queued.iter().map(|delivery| delivery.node);
        nodes.any(|node| !self.polls.contains_key(&node))
    }

    /// The small requests for a node, or else one large one, which may fill most of a batch.
    fn take_batch(&mut self, node: NodeId, now: Instant) -> Vec<NodeRequest> {
        self.queued.retain(|delivery| delivery.deadline > now);
        let is_small = |delivery: &Delivery| !delivery.request.kind.is_large();
        let has_small = self
            .queued
            .iter()
            .any(|delivery| delivery.node == node && is_small(delivery));
        let count_max = if has_small {
            RequestBatch::REQUESTS_MAX
        } else {
            1
        };
        let batch = self.queued.extract_if(.., |delivery| {
            delivery.node == node && is_small(delivery) == has_small
        });
        batch
            .take(count_max)
            .map(|delivery| delivery.request)
            .collect()
    }

    fn take_response(&mut self, envelope: ResponseEnvelope) -> Option<ResponseEnvelope> {
        let Some(open) = self.open.get_mut(&envelope.request_id) else {
            return Some(envelope);
        };
        if open.unanswered.remove(&envelope.node) {
            open.responses.push((envelope.node, envelope.response));
        }
        None
    }

    fn is_answered(&self, id: NodeRequestId, is_enough: fn(&NodeResponse) -> bool) -> bool {
        self.open.get(&id).is_none_or(|open| {
            let mut responses = open.responses.iter();
            open.unanswered.is_empty() || responses.any(|(_, response)| is_enough(response))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;
    use std::task::{Context, Poll, Waker};

    use tessera_tenancy::NodeRequestKind;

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

    fn response(node: NodeId, request: &NodeRequest) -> ResponseEnvelope {
        ResponseEnvelope {
            node,
            request_id: request.id,
            response: NodeResponse::Unavailable,
        }
    }

    /// Lets a future run until it waits.
    fn advance<F: Future + Unpin>(future: &mut F) -> Poll<F::Output> {
        pin!(future).poll(&mut Context::from_waker(Waker::noop()))
    }

    /// A node that fetches one batch of requests and answers it.
    async fn respond_once(requests: &NodeRequests, node: NodeId) {
        for request in requests.next(node, LONG).await {
            assert_eq!(requests.take_response(response(node, &request)), None);
        }
    }

    #[tokio::test]
    async fn all_nodes_answer_and_nobody_waits_longer() {
        let (requests, sent) = (NodeRequests::default(), request(1, 1));
        let [one, other] = NODES.map(|node| respond_once(&requests, node));
        // One poll begins before the request, and one after it.
        let ((), responses, ()) =
            tokio::join!(biased; one, requests.send(&sent, &NODES, LONG), other);
        let mut responses = responses.unwrap();
        responses.responses.sort_by_key(|(node, _)| *node);
        let expected = NODES.map(|node| (node, NodeResponse::Unavailable));
        assert_eq!(
            (responses.responses, responses.missing),
            (expected.into(), 0)
        );
    }

    #[test]
    fn a_request_of_a_backup_is_alone_in_its_batch() {
        let (mut state, now) = (State::default(), Instant::now());
        for id in 1..=4 {
            let mut request = request(id, 1);
            if id % 2 == 1 {
                request.kind = NodeRequestKind::Backup {
                    request: BackupRequest::Describe,
                };
            }
            state.begin(&request, &NODES, now + LONG).unwrap();
        }
        let batches = [(); 4].map(|()| state.take_batch(NODES[0], now).len());
        assert_eq!(batches, [2, 1, 1, 0]);
        assert_eq!(
            state.take_batch(NODES[1], now + LONG),
            [],
            "nobody waits any more"
        );
    }

    #[tokio::test]
    async fn a_silent_node_is_missing() {
        let requests = NodeRequests::default();
        assert_eq!(requests.next(NODES[0], SHORT).await, []);
        let responses = requests.send(&request(1, 1), &NODES, SHORT).await;
        assert_eq!(responses.unwrap().missing, 2);
        assert_eq!(requests.forwarding(), Forwarding::default());
    }

    #[tokio::test]
    async fn a_request_is_forwarded_only_for_a_node_that_does_not_poll_here() {
        let (requests, sent) = (NodeRequests::default(), request(1, 1));
        let mut poll = pin!(requests.next(NODES[0], LONG));
        let mut sending = pin!(requests.send(&sent, &NODES, LONG));
        assert!(advance(&mut poll).is_pending() && advance(&mut sending).is_pending());
        let expected = Forwarding {
            has_undeliverable: true,
            polling: vec![NODES[0]],
            awaited: vec![sent.id],
        };
        assert_eq!(requests.forwarding(), expected);
        let forwarded = requests.take_undeliverable();
        assert_eq!(
            forwarded.iter().map(|one| one.node).collect::<Vec<_>>(),
            [NODES[1]]
        );
        assert_eq!(poll.await, std::slice::from_ref(&sent));
        assert_eq!(
            requests.next(NODES[1], Duration::ZERO).await,
            [],
            "it is moved, not copied"
        );
    }

    #[tokio::test]
    async fn a_request_whose_poll_has_ended_is_forwarded_again() {
        let requests = NodeRequests::default();
        let mut polls = [(); 2].map(|()| Box::pin(requests.next(NODES[0], LONG)));
        assert!(polls.iter_mut().all(|poll| advance(poll).is_pending()));
        requests.forwarding_changed().await;
        requests.queue(Delivery {
            node: NODES[0],
            request: request(1, 1),
            deadline: Instant::now() + LONG,
        });
        let [former, present] = polls;
        drop(former);
        assert_eq!(requests.take_undeliverable(), []);
        drop(present);
        assert!(advance(&mut pin!(requests.forwarding_changed())).is_ready());
        assert_eq!(requests.take_undeliverable().len(), 1);
    }

    #[tokio::test]
    async fn a_response_counts_once_and_only_while_its_request_is_open() {
        let (requests, sent) = (NodeRequests::default(), request(1, 1));
        let envelope = response(NODES[0], &sent);
        assert_eq!(
            requests.take_response(envelope.clone()),
            Some(envelope.clone())
        );
        let mut sending = pin!(requests.send(&sent, &NODES[..1], LONG));
        assert!(advance(&mut sending).is_pending());
        assert_eq!(requests.take_response(envelope.clone()), None);
        assert_eq!(requests.take_response(envelope), None);
        assert_eq!(sending.await.unwrap().responses.len(), 1);
    }

    #[tokio::test]
    async fn one_tenant_cannot_use_up_the_bound_of_all() {
        let requests = Arc::new(NodeRequests::default());
        let send = |id, tenant, limit| {
            let requests = Arc::clone(&requests);
            async move {
                requests
                    .send(&request(id, tenant), &NODES[..1], limit)
                    .await
            }
        };
        let mut first: Vec<_> = (1..=8).map(|id| Box::pin(send(id, 1, LONG))).collect();
        assert!(first.iter_mut().all(|sent| advance(sent).is_pending()));
        assert_eq!(send(9, 1, SHORT).await, Err(SendError::TooMany));
        assert_eq!(send(10, 2, SHORT).await.unwrap().missing, 1);
        drop(first);
        assert_eq!(send(9, 1, SHORT).await.unwrap().missing, 1);
    }
}
