//! Requests that only a connection's own task can carry out, because only that task may change its session. The caller
//! leaves a request in the connection's mailbox, wakes the task, and waits for the reply.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_inbox::{Dropped, SessionError};
use tessera_mqtt::{FilterSpec, ReasonCode, SubscribeFilter};
use tessera_session::SubscribeOutcome;
use tessera_tenancy::Policy;
use tessera_tenancy::diagnosis::PreviewExample;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

use crate::outbox::{ConnectionId, Outbox};

/// How long a caller waits for the reply of a connection's task.
const REPLY_WAIT_MAX: Duration = Duration::from_secs(5);

/// A request for a connection's task, with the channel for its reply.
#[derive(Debug)]
pub(crate) enum MailboxRequest {
    /// Return the filters of all subscriptions.
    Filters(oneshot::Sender<Vec<FilterSpec>>),
    /// Say what this policy would do to the connection.
    Preview(Policy, oneshot::Sender<Option<PreviewExample>>),
    /// Subscribe, as if the client had sent SUBSCRIBE.
    Subscribe(SubscribeFilter, oneshot::Sender<SubscribeOutcome>),
    /// Unsubscribe, as if the client had sent UNSUBSCRIBE.
    Unsubscribe(FilterSpec, oneshot::Sender<ReasonCode>),
    /// Drop queued messages up to a sequence number, and send none meanwhile.
    DropQueued(
        Option<u64>,
        oneshot::Sender<Result<Option<Dropped>, SessionError>>,
    ),
}

impl MailboxRequest {
    fn is_abandoned(&self) -> bool {
        match self {
            Self::Filters(reply) => reply.is_closed(),
            Self::Preview(_, reply) => reply.is_closed(),
            Self::Subscribe(_, reply) => reply.is_closed(),
            Self::Unsubscribe(_, reply) => reply.is_closed(),
            Self::DropQueued(_, reply) => reply.is_closed(),
        }
    }
}

/// The waiting requests of all connections. It allocates nothing for connections that have none. A flag in each outbox says
/// whether it has any, so that other connections never take this lock.
#[derive(Debug, Default)]
pub(crate) struct Mailboxes {
    waiting: Mutex<HashMap<ConnectionId, Vec<MailboxRequest>>>,
}

/// The reply to a request. If it is dropped, the request is withdrawn.
#[derive(Debug)]
pub(crate) struct PendingReply<'a, T> {
    mailboxes: &'a Mailboxes,
    connection: ConnectionId,
    reply: oneshot::Receiver<T>,
}

impl Mailboxes {
    /// Sends a request to a connection's task and waits for the reply. Returns `None` if the task has ended or does not
    /// reply in time.
    pub(crate) async fn request<T>(
        &self,
        outbox: &Outbox,
        request: impl FnOnce(oneshot::Sender<T>) -> MailboxRequest,
    ) -> Option<T> {
        let reply = self.post(outbox, request);
        reply.until(Instant::now() + REPLY_WAIT_MAX).await
    }

    /// Sends a request to a connection's task without waiting.
    pub(crate) fn post<T>(
        &self,
        outbox: &Outbox,
        request: impl FnOnce(oneshot::Sender<T>) -> MailboxRequest,
    ) -> PendingReply<'_, T> {
        let (connection, (sender, reply)) = (outbox.id(), oneshot::channel());
        let request = request(sender);
        self.waiting
            .lock()
            .entry(connection)
            .or_default()
            .push(request);
        outbox.note_mail();
        PendingReply {
            mailboxes: self,
            connection,
            reply,
        }
    }

    /// Takes the requests for a connection.
    pub(crate) fn take(&self, outbox: &Outbox) -> Vec<MailboxRequest> {
        // First, so that a request which comes meanwhile sets the flag again.
        outbox.clear_mail();
        self.waiting.lock().remove(&outbox.id()).unwrap_or_default()
    }

    /// Removes the requests of a connection whose callers have stopped waiting.
    fn remove_abandoned(&self, connection: ConnectionId) {
        let mut waiting = self.waiting.lock();
        let Some(requests) = waiting.get_mut(&connection) else {
            return;
        };
        requests.retain(|request| !request.is_abandoned());
        if requests.is_empty() {
            waiting.remove(&connection);
        }
    }
}

impl<T> PendingReply<'_, T> {
    /// `None`: the task has ended, or has not replied by the deadline.
    pub(crate) async fn until(mut self, deadline: Instant) -> Option<T> {
        timeout_at(deadline, &mut self.reply).await.ok()?.ok()
    }
}

impl<T> Drop for PendingReply<'_, T> {
    fn drop(&mut self) {
        self.reply.close();
        self.mailboxes.remove_abandoned(self.connection);
    }
}
