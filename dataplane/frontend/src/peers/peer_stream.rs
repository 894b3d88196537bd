//! One tenant's messages for the connections of another node. They travel in numbered batches, one at a time. A
//! batch is sent again with the same number until the node answers or its session has ended.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_dist::{Dist, NodeSession};
use tessera_limits::{Directory, TenantRate};
use tessera_tenancy::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::Peers;
use super::parts::{parts_of, take_large_payload};
use super::wire::{Batch, Copies, Item, Request, Response};
use crate::clock::Clock;

/// Messages that may wait for one node.
const STREAM_MESSAGES_MAX: usize = 4_096;
/// Bytes of those messages, without large payloads: those have a permit for their memory already.
const STREAM_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Messages of one batch.
const BATCH_MESSAGES_MAX: usize = 1_024;
/// Bytes of one batch; a larger message goes alone.
const BATCH_BYTES_MAX: usize = 1024 * 1024;
/// Pause before a batch is sent again.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Why a message was not sent to another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PeerStreamError {
    /// Too much waits for the node already.
    #[error("{STREAM_MESSAGES_MAX} messages or {STREAM_BYTES_MAX} bytes wait for another node")]
    Full,
    /// This node is shutting down.
    #[error("this node is shutting down")]
    Ended,
}

/// The queue of messages for one tenant's connections on one other node.
#[derive(Debug)]
pub(crate) struct PeerStream {
    queue: mpsc::Sender<Outgoing>,
    room: Arc<Semaphore>,
}

#[derive(Debug)]
struct Outgoing {
    item: Item,
    large_payload: Option<Bytes>,
    delivered: oneshot::Sender<()>,
    _room: OwnedSemaphorePermit,
}

/// An item, and the large payload that was taken out of it.
type SplitItem = (Item, Option<Bytes>);

impl PeerStream {
    /// Starts the task that sends.
    pub(crate) fn begin(tasks: &TaskTracker, sender: BatchSender) -> Self {
        let (queue, outgoing) = mpsc::channel(STREAM_MESSAGES_MAX);
        tasks.spawn(sender.run(outgoing));
        Self {
            queue,
            room: Arc::new(Semaphore::new(STREAM_BYTES_MAX)),
        }
    }

    /// Queues a message, in the order of the calls. The returned receiver resolves when the node has delivered it,
    /// or its session has ended.
    pub(crate) fn send(&self, mut item: Item) -> Result<oneshot::Receiver<()>, PeerStreamError> {
        let large_payload = take_large_payload(&mut item);
        let bytes = item.bytes().min(STREAM_BYTES_MAX);
        let permits = u32::try_from(bytes).unwrap_or(u32::MAX);
        let room = Arc::clone(&self.room).try_acquire_many_owned(permits);
        let _room = room.map_err(|_full| PeerStreamError::Full)?;
        let (delivered, outcome) = oneshot::channel();
        let outgoing = Outgoing {
            item,
            large_payload,
            delivered,
            _room,
        };
        self.queue.try_send(outgoing).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => PeerStreamError::Full,
            mpsc::error::TrySendError::Closed(_) => PeerStreamError::Ended,
        })?;
        Ok(outcome)
    }
}

/// Sends the messages of one [`PeerStream`].
#[derive(Debug)]
pub(crate) struct BatchSender {
    pub(crate) peers: Peers,
    pub(crate) limits: Arc<Directory>,
    pub(crate) dist: Dist,
    pub(crate) clock: Clock,
    pub(crate) shutdown: CancellationToken,
    pub(crate) tenant: TenantId,
    pub(crate) to: NodeSession,
    /// The number of this stream: larger than that of every earlier one.
    pub(crate) stream: u64,
    /// The number of the last batch.
    pub(crate) sequence: u64,
}

impl BatchSender {
    async fn run(mut self, mut outgoing: mpsc::Receiver<Outgoing>) {
        let shutdown = self.shutdown.clone();
        loop {
            let first = tokio::select! {
                biased;
                () = shutdown.cancelled() => return,
                first = outgoing.recv() => first,
            };
            let Some(first) = first else { return };
            let (messages, waiting) = next_batch(first, &mut outgoing);
            tokio::select! {
                biased;
                () = shutdown.cancelled() => return,
                is_done = self.deliver_all(messages) => if !is_done { continue },
            }
            for publisher in waiting {
                // Nobody waits for a QoS 0 message.
                publisher.send(()).unwrap_or_default();
            }
        }
    }

    /// Sends messages in one batch, and further ones for the parts of large payloads. Returns as [`deliver`](Self::deliver).
    async fn deliver_all(&mut self, messages: Vec<SplitItem>) -> bool {
        let mut items = Vec::with_capacity(messages.len());
        for (item, large_payload) in messages {
            for part in parts_of(&large_payload.unwrap_or_default()) {
                if !items.is_empty() && !self.deliver(std::mem::take(&mut items)).await {
                    return false;
                }
                items.push(part);
            }
            items.push(item);
        }
        self.deliver(items).await
    }

    /// Sends a batch until it is answered or the node's session has ended. `false`: this node has given the tenant up, and
    /// would never learn of that end.
    async fn deliver(&mut self, items: Vec<Item>) -> bool {
        self.sequence += 1;
        let own = self.dist.node_session(self.tenant);
        let mut request = Request::Deliver(Batch {
            tenant: self.tenant.into(),
            from: (own.node.0, own.number),
            to: self.to.number,
            stream: self.stream,
            sequence: self.sequence,
            sent_at: Duration::ZERO,
            items,
        });
        while self.dist.is_live(self.tenant, self.to) {
            if let Request::Deliver(batch) = &mut request {
                batch.sent_at = self.clock.now();
            }
            match self.peers.call(self.to.node, &request).await {
                Some(Response::Delivered(copies)) => {
                    self.charge(copies);
                    break;
                }
                Some(Response::Gone) => break,
                Some(_) | None if self.dist.has_given_up(self.tenant) => return false,
                Some(Response::Renewed(_) | Response::Done | Response::Unavailable) | None => {
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            }
        }
        true
    }

    fn charge(&self, copies: Copies) {
        if copies.messages > 0
            && let Some(limits) = self.limits.tenant(self.tenant)
        {
            let amounts = [
                (TenantRate::Deliveries, copies.messages),
                (TenantRate::OutboundBytes, copies.bytes),
            ];
            limits.pay(&amounts, self.clock.instant_at(self.clock.now()));
        }
    }
}

/// The items of the next batch with their large payloads, and the publishers that wait for them.
fn next_batch(
    first: Outgoing,
    outgoing: &mut mpsc::Receiver<Outgoing>,
) -> (Vec<SplitItem>, Vec<oneshot::Sender<()>>) {
    let mut bytes = first.item.bytes();
    let (mut items, mut waiting) = (
        vec![(first.item, first.large_payload)],
        vec![first.delivered],
    );
    // A large message ends the batch, so that its publisher does not wait for further ones.
    while items.len() < BATCH_MESSAGES_MAX
        && matches!(items.last(), Some((_, None)))
        && bytes < BATCH_BYTES_MAX
        && let Ok(next) = outgoing.try_recv()
    {
        bytes += next.item.bytes();
        items.push((next.item, next.large_payload));
        waiting.push(next.delivered);
    }
    (items, waiting)
}
