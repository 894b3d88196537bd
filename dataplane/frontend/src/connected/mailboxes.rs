//! Requests that only a connection's own task can carry out, because only that task may change its session. The caller
//! leaves a request in the connection's mailbox, wakes the task, and waits for the reply.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_mqtt::{FilterSpec, ReasonCode, SubscribeFilter};
use tessera_session::SubscribeOutcome;
use tokio::sync::oneshot;

use crate::outbox::{ConnectionId, Outbox};

/// How long a caller waits for the reply of a connection's task.
const REPLY_WAIT_MAX: Duration = Duration::from_secs(5);

/// A request for a connection's task, with the channel for its reply.
#[derive(Debug)]
pub(crate) enum MailboxRequest {
    /// Return the filters of all subscriptions.
    Filters(oneshot::Sender<Vec<FilterSpec>>),
    /// Subscribe, as if the client had sent SUBSCRIBE.
    Subscribe(SubscribeFilter, oneshot::Sender<SubscribeOutcome>),
    /// Unsubscribe, as if the client had sent UNSUBSCRIBE.
    Unsubscribe(FilterSpec, oneshot::Sender<ReasonCode>),
}

impl MailboxRequest {
    fn is_abandoned(&self) -> bool {
        match self {
            Self::Filters(reply) => reply.is_closed(),
            Self::Subscribe(_, reply) => reply.is_closed(),
            Self::Unsubscribe(_, reply) => reply.is_closed(),
        }
    }
}

/// The waiting requests of all connections. It allocates nothing for connections that have none.
#[derive(Debug, Default)]
pub(crate) struct Mailboxes {
    /// The number of waiting requests. While it is 0, a connection checks its mailbox without a lock.
    count: AtomicUsize,
    waiting: Mutex<HashMap<ConnectionId, Vec<MailboxRequest>>>,
}

impl Mailboxes {
    /// Sends a request to a connection's task and waits for the reply. Returns `None` if the task has ended or does not
    /// reply in time.
    pub(crate) async fn request<T>(
        &self,
        outbox: &Outbox,
        request: impl FnOnce(oneshot::Sender<T>) -> MailboxRequest,
    ) -> Option<T> {
        let (sender, result) = oneshot::channel();
        self.add(outbox.id(), request(sender));
        outbox.credential_changed();
        let result = tokio::time::timeout(REPLY_WAIT_MAX, result).await;
        self.remove_abandoned(outbox.id());
        result.ok()?.ok()
    }

    /// Removes the requests of a connection whose callers have stopped waiting.
    fn remove_abandoned(&self, connection: ConnectionId) {
        let mut waiting = self.waiting.lock();
        let Some(requests) = waiting.get_mut(&connection) else {
            return;
        };
        let before = requests.len();
        requests.retain(|request| !request.is_abandoned());
        self.count
            .fetch_sub(before - requests.len(), Ordering::AcqRel);
        if requests.is_empty() {
            waiting.remove(&connection);
        }
    }

    /// Whether a request waits for a connection.
    pub(crate) fn has_any(&self, connection: ConnectionId) -> bool {
        self.count.load(Ordering::Acquire) > 0 && self.waiting.lock().contains_key(&connection)
    }

    /// Takes the requests for a connection.
    pub(crate) fn take(&self, connection: ConnectionId) -> Vec<MailboxRequest> {
        let requests = self.waiting.lock().remove(&connection).unwrap_or_default();
        self.count.fetch_sub(requests.len(), Ordering::AcqRel);
        requests
    }

    fn add(&self, connection: ConnectionId, request: MailboxRequest) {
        self.waiting
            .lock()
            .entry(connection)
            .or_default()
            .push(request);
        self.count.fetch_add(1, Ordering::AcqRel);
    }
}
