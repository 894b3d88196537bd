//! One tenant's messages for the connections of another node. They travel in numbered batches, one at a time. A
//! batch is sent again with the same number until the node answers or its session has ended. If this node
//! loses its own session first, the stream ends, and all its messages fail. They also fail if the other node keeps its
//! session but cannot be reached for long, so that their clients can go on through a third one.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_dist::{Dist, NodeSession};
use tessera_limits::{Directory, TenantRate};
use tessera_tenancy::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::held::{Arrival, WaitingPublishers};
use super::parts::{parts_of, take_large_payload};
use super::wire::{Batch, Copies, HeldReport, Item, Request, Response};
use super::{CALL_TIMEOUT, Peers};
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
/// While the other node holds messages, an empty batch asks for their outcomes if none was sent for this long.
const POLL_PAUSE: Duration = Duration::from_millis(20);
/// A batch is not sent again after this time. Longer than it takes to find a relay, or to end the session of a dead node.
const UNANSWERED_MAX: Duration = Duration::from_secs(10);

/// Why a message was not sent to another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PeerStreamError {
    /// Too much waits for the node already.
    #[error("{STREAM_MESSAGES_MAX} messages or {STREAM_BYTES_MAX} bytes wait for another node")]
    Full,
    /// This node is shutting down or has lost its node session, or the other node does not answer.
    #[error("the stream to another node was interrupted")]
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
    /// `None`: the caller only waits for the messages before.
    item: Option<(SplitItem, OwnedSemaphorePermit)>,
    delivered: oneshot::Sender<Arrival>,
}

/// Why a batch is not sent any more, although it was not answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Undelivered {
    /// This node has lost its session, so the other one may refuse the batch for ever.
    SessionLost,
    /// There was no answer for [`UNANSWERED_MAX`].
    Unanswered,
}

/// Who waits for the outcome of a batch.
#[derive(Debug, Default)]
struct Waiting {
    publishers: Vec<oneshot::Sender<Arrival>>,
    /// Callers of [`PeerStream::flush`].
    flushes: Vec<oneshot::Sender<Arrival>>,
}

impl Waiting {
    /// Publishers without an arrival get an error.
    fn tell(self, arrivals: Vec<Arrival>) {
        let flushes = self.flushes.into_iter();
        let flushes = flushes.map(|caller| (caller, Arrival::Delivered));
        for (caller, arrival) in self.publishers.into_iter().zip(arrivals).chain(flushes) {
            // Nobody waits for a QoS 0 message.
            drop(caller.send(arrival));
        }
    }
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

    /// Queues a message, in the order of the calls. The returned receiver resolves when the node has it,
    /// or its session has ended.
    pub(crate) fn send(
        &self,
        mut item: Item,
    ) -> Result<oneshot::Receiver<Arrival>, PeerStreamError> {
        let large_payload = take_large_payload(&mut item);
        let bytes = item.bytes().min(STREAM_BYTES_MAX);
        let permits = u32::try_from(bytes).unwrap_or(u32::MAX);
        let room = Arc::clone(&self.room).try_acquire_many_owned(permits);
        let room = room.map_err(|_full| PeerStreamError::Full)?;
        let (delivered, outcome) = oneshot::channel();
        let outgoing = Outgoing {
            item: Some(((item, large_payload), room)),
            delivered,
        };
        self.queue.try_send(outgoing).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => PeerStreamError::Full,
            mpsc::error::TrySendError::Closed(_) => PeerStreamError::Ended,
        })?;
        Ok(outcome)
    }

    /// Returns when each message that was queued before is delivered, or is not sent any more.
    pub(crate) async fn flush(&self) -> Result<(), PeerStreamError> {
        let (delivered, outcome) = oneshot::channel();
        let item = None;
        let queued = self.queue.send(Outgoing { item, delivered }).await;
        queued.map_err(|_closed| PeerStreamError::Ended)?;
        let flushed = outcome.await.map(drop);
        flushed.map_err(|_dropped| PeerStreamError::Ended)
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
    /// This node's session when the stream began. Its messages are never sent under a later one.
    pub(crate) from: NodeSession,
    pub(crate) to: NodeSession,
    /// The number of this stream: larger than that of every earlier one.
    pub(crate) stream: u64,
    /// The number of the last batch.
    pub(crate) sequence: u64,
}

impl BatchSender {
    async fn run(mut self, outgoing: mpsc::Receiver<Outgoing>) {
        let shutdown = self.shutdown.clone();
        tokio::select! {
            biased;
            () = shutdown.cancelled() => {}
            () = self.send_all(outgoing) => {}
        }
    }

    async fn send_all(&mut self, mut outgoing: mpsc::Receiver<Outgoing>) {
        let mut held = WaitingPublishers::default();
        loop {
            let first = match held.is_empty() {
                true => Ok(outgoing.recv().await),
                false => timeout(POLL_PAUSE, outgoing.recv()).await,
            };
            let (messages, mut waiting) = match first {
                Ok(Some(first)) => next_batch(first, &mut outgoing),
                // The other node's session has ended, or no client of the tenant is left here.
                Ok(None) => return held.release(),
                Err(_elapsed) => Default::default(),
            };
            match self.deliver_all(messages, &mut held).await {
                Ok(arrivals) => waiting.tell(arrivals),
                Err(Undelivered::SessionLost) => return,
                Err(Undelivered::Unanswered) => {
                    give_up(&mut waiting, &mut outgoing).await;
                    held.fail();
                    waiting.tell(Vec::new());
                }
            }
        }
    }

    /// Sends messages in one batch, and further ones for the parts of large payloads. Returns the arrival of each message.
    async fn deliver_all(
        &mut self,
        messages: Vec<SplitItem>,
        held: &mut WaitingPublishers,
    ) -> Result<Vec<Arrival>, Undelivered> {
        let mut items = Vec::with_capacity(messages.len());
        let mut arrivals = Vec::with_capacity(messages.len());
        for (item, large_payload) in messages {
            for part in parts_of(&large_payload.unwrap_or_default()) {
                arrivals.extend(self.deliver(std::mem::take(&mut items), held).await?);
                items.push(part);
            }
            items.push(item);
        }
        arrivals.extend(self.deliver(items, held).await?);
        Ok(arrivals)
    }

    /// Sends one batch, and returns the arrival of each message in it. Only its first item may be a part.
    async fn deliver(
        &mut self,
        items: Vec<Item>,
        held: &mut WaitingPublishers,
    ) -> Result<impl Iterator<Item = Arrival> + use<>, Undelivered> {
        let len = items.len();
        let parts = usize::from(matches!(items.first(), Some(Item::Part(_))));
        let report = match items.is_empty() && held.is_empty() {
            true => None,
            false => self.call_until_answered(items).await?,
        };
        let arrivals = held.update((self.sequence, len), report);
        Ok(arrivals.into_iter().skip(parts))
    }

    /// Sends a batch until it is answered or the other node's session has ended. `None`: that node holds no message.
    async fn call_until_answered(
        &mut self,
        items: Vec<Item>,
    ) -> Result<Option<HeldReport>, Undelivered> {
        let mut deadline = Instant::now() + UNANSWERED_MAX;
        self.sequence += 1;
        let mut request = Request::Deliver(Batch {
            tenant: self.tenant.into(),
            from: (self.from.node.0, self.from.number),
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
                Some(Response::Holding(copies, report)) => {
                    self.charge(copies);
                    return Ok(Some(report));
                }
                Some(Response::Gone) => break,
                Some(_) | None if self.has_lost_session() => return Err(Undelivered::SessionLost),
                Some(Response::Delivering) => deadline = Instant::now() + UNANSWERED_MAX,
                Some(_) | None if Instant::now() >= deadline => {
                    return Err(Undelivered::Unanswered);
                }
                Some(Response::Renewed(_) | Response::Done | Response::Unavailable) | None => {
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
        Ok(None)
    }

    fn has_lost_session(&self) -> bool {
        self.dist.has_lost_session(self.tenant) || self.dist.node_session(self.tenant) != self.from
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

/// The items of the next batch with their large payloads, and who waits for them.
fn next_batch(
    first: Outgoing,
    outgoing: &mut mpsc::Receiver<Outgoing>,
) -> (Vec<SplitItem>, Waiting) {
    let (mut items, mut waiting, mut bytes) = (Vec::new(), Waiting::default(), 0);
    let mut next = Some(first);
    while let Some(Outgoing { item, delivered }) = next {
        let Some((item, _room)) = item else {
            waiting.flushes.push(delivered);
            break;
        };
        bytes += item.0.bytes();
        // A large message ends the batch, so that its publisher does not wait for further ones.
        let is_last = item.1.is_some() || bytes >= BATCH_BYTES_MAX;
        items.push(item);
        waiting.publishers.push(delivered);
        let has_room = !is_last && items.len() < BATCH_MESSAGES_MAX;
        next = has_room.then(|| outgoing.try_recv().ok()).flatten();
    }
    (items, waiting)
}

/// Lets the messages of an unanswered batch fail, and those behind it: none of them may arrive without the earlier ones.
/// Flushes are done once a further call would have timed out too.
async fn give_up(waiting: &mut Waiting, outgoing: &mut mpsc::Receiver<Outgoing>) {
    sleep(CALL_TIMEOUT).await;
    for _ in 0..outgoing.len() {
        if let Ok(Outgoing {
            item: None,
            delivered,
        }) = outgoing.try_recv()
        {
            waiting.flushes.push(delivered);
        }
    }
}
