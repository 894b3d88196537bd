//! Orders for connections from outside: only the task of a connection can change its session. So others leave an order
//! here and wake the task.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_mqtt::{FilterSpec, ReasonCode, SubscribeFilter};
use tessera_session::SubscribeOutcome;
use tokio::sync::oneshot;

use crate::outbox::{ConnectionId, Outbox};

/// How long the task of a connection may take.
const ORDER_MAX: Duration = Duration::from_secs(5);

/// What a connection's task is to do. It sends the result.
#[derive(Debug)]
pub(crate) enum Order {
    /// Tell the filters of all subscriptions.
    Filters(oneshot::Sender<Vec<FilterSpec>>),
    /// Subscribe, as if the client had sent SUBSCRIBE.
    Subscribe(SubscribeFilter, oneshot::Sender<SubscribeOutcome>),
    /// Unsubscribe, as if the client had sent UNSUBSCRIBE.
    Unsubscribe(FilterSpec, oneshot::Sender<ReasonCode>),
}

impl Order {
    fn is_abandoned(&self) -> bool {
        match self {
            Self::Filters(told) => told.is_closed(),
            Self::Subscribe(_, told) => told.is_closed(),
            Self::Unsubscribe(_, told) => told.is_closed(),
        }
    }
}

/// The orders that are not done. Without memory for connections that have none.
#[derive(Debug, Default)]
pub(crate) struct Mailboxes {
    /// How many there are, so that connections need no lock to see that there is none.
    count: AtomicUsize,
    waiting: Mutex<HashMap<ConnectionId, Vec<Order>>>,
}

impl Mailboxes {
    /// Has a connection's task do something. `None`: it has ended, or is busy for too long.
    pub(crate) async fn give<T>(
        &self,
        outbox: &Outbox,
        order: impl FnOnce(oneshot::Sender<T>) -> Order,
    ) -> Option<T> {
        let (sender, result) = oneshot::channel();
        self.add(outbox.id(), order(sender));
        outbox.credential_changed();
        let result = tokio::time::timeout(ORDER_MAX, result).await;
        self.remove_abandoned(outbox.id());
        result.ok()?.ok()
    }

    /// Nobody waits for some of these any more.
    fn remove_abandoned(&self, connection: ConnectionId) {
        let mut waiting = self.waiting.lock();
        let Some(orders) = waiting.get_mut(&connection) else {
            return;
        };
        let before = orders.len();
        orders.retain(|order| !order.is_abandoned());
        self.count
            .fetch_sub(before - orders.len(), Ordering::AcqRel);
        if orders.is_empty() {
            waiting.remove(&connection);
        }
    }

    /// Whether there is an order for a connection.
    pub(crate) fn has_any(&self, connection: ConnectionId) -> bool {
        self.count.load(Ordering::Acquire) > 0 && self.waiting.lock().contains_key(&connection)
    }

    /// Takes the orders for a connection.
    pub(crate) fn take(&self, connection: ConnectionId) -> Vec<Order> {
        let orders = self.waiting.lock().remove(&connection).unwrap_or_default();
        self.count.fetch_sub(orders.len(), Ordering::AcqRel);
        orders
    }

    fn add(&self, connection: ConnectionId, order: Order) {
        self.waiting
            .lock()
            .entry(connection)
            .or_default()
            .push(order);
        self.count.fetch_add(1, Ordering::AcqRel);
    }
}
