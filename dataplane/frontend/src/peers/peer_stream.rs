//! One tenant's messages for the connections of another node. They travel in numbered batches, one call at a time. A
//! batch is sent again with the same number until the node answers or its session has ended. If this node
//! loses its own session first, the stream ends, and all its messages fail. They also fail if the other node keeps its
//! session but cannot be reached for long, so that their clients can go on through a third one.

use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_dist::{Dist, NodeSession};
use tessera_limits::{Directory, TenantRate};
use tessera_tenancy::TenantId;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::backlog::{BYTES_MAX, Backlog, BacklogFull, BatchSize, MESSAGES_MAX, Publisher};
use super::held::{Arrival, WaitingPublishers};
use super::one_way::{CONFIRM_AFTER, OneWayWindow};
use super::parts::{parts_of, take_large_payload};
use super::wire::{Batch, Copies, HeldReport, Item, Request, Response};
use super::{CALL_TIMEOUT, Peers};
use crate::clock::Clock;

/// After a pause of this length, the last batches say nothing about the receivers of the next one.
const IDLE_PAUSE: Duration = Duration::from_millis(100);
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
    #[error("{MESSAGES_MAX} messages or {BYTES_MAX} bytes wait for another node")]
    Full,
    /// This node is shutting down or has lost its node session, or the other node does not answer.
    #[error("the stream to another node was interrupted")]
    Ended,
}

/// The queue of messages for one tenant's connections on one other node.
#[derive(Debug)]
pub(crate) struct PeerStream {
    /// The task that sends owns it, so all its messages fail when that task ends.
    backlog: Weak<Mutex<Backlog<Outgoing>>>,
    /// Wakes that task. When this is dropped, the task sends what is left, and ends.
    wake: mpsc::Sender<()>,
}

/// The end of a [`PeerStream`] that its task has.
struct StreamSource {
    backlog: Arc<Mutex<Backlog<Outgoing>>>,
    woken: mpsc::Receiver<()>,
}

#[derive(Debug)]
struct Outgoing {
    /// `None`: the caller only waits for its messages before.
    item: Option<SplitItem>,
    delivered: oneshot::Sender<Arrival>,
}

impl Outgoing {
    /// Its item, if that needs no response.
    fn one_way_item(&self) -> Option<Item> {
        let Some((item, None)) = &self.item else {
            return None;
        };
        (self.delivered.is_closed() && OneWayWindow::accepts(item)).then(|| item.clone())
    }
}

/// The response to a batch. There is no report if the other node holds no message.
type Receipt = (Copies, Option<HeldReport>);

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
    /// Adds those who wait for these messages, and returns the items.
    fn add(&mut self, messages: impl IntoIterator<Item = Outgoing>) -> Vec<SplitItem> {
        let split = |Outgoing { item, delivered }| {
            match item {
                Some(_) => self.publishers.push(delivered),
                None => self.flushes.push(delivered),
            }
            item
        };
        messages.into_iter().filter_map(split).collect()
    }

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

/// What the other node has reported about some batches.
#[derive(Debug, Default)]
struct Delivered {
    /// One for each message, in order.
    arrivals: Vec<Arrival>,
    /// The receivers after the first of each message.
    further_copies: u64,
}

impl PeerStream {
    /// Starts the task that sends.
    pub(crate) fn begin(tasks: &TaskTracker, sender: BatchSender) -> Self {
        let (backlog, (wake, woken)) = (Arc::default(), mpsc::channel(1));
        let stream = Self {
            backlog: Arc::downgrade(&backlog),
            wake,
        };
        tasks.spawn(sender.run(StreamSource { backlog, woken }));
        stream
    }

    /// Queues a message behind the others of its publisher. The returned receiver resolves when the node has it,
    /// or its session has ended.
    pub(crate) fn send(
        &self,
        publisher: &Publisher,
        mut item: Item,
    ) -> Result<oneshot::Receiver<Arrival>, PeerStreamError> {
        let large_payload = take_large_payload(&mut item);
        self.add(publisher, Some((item, large_payload)))
    }

    /// Returns when each message that the publisher has queued before is delivered, or is not sent any more.
    pub(crate) async fn flush(&self, publisher: &Publisher) -> Result<(), PeerStreamError> {
        let flushed = self.add(publisher, None)?.await.map(drop);
        flushed.map_err(|_dropped| PeerStreamError::Ended)
    }

    fn add(
        &self,
        publisher: &Publisher,
        item: Option<SplitItem>,
    ) -> Result<oneshot::Receiver<Arrival>, PeerStreamError> {
        let backlog = self.backlog.upgrade().ok_or(PeerStreamError::Ended)?;
        let bytes = item.as_ref().map(|(item, _)| item.bytes());
        let (delivered, outcome) = oneshot::channel();
        let outgoing = Outgoing { item, delivered };
        if let Some(bytes) = bytes {
            let added = backlog.lock().add(publisher, bytes, outgoing);
            added.map_err(|BacklogFull| PeerStreamError::Full)?;
        } else {
            // A connection that ends has one flush, which a flood must not keep out.
            backlog.lock().add_beyond_bounds(publisher, 0, outgoing);
        }
        // If this fails, the task is woken already, or has ended.
        self.wake.try_send(()).unwrap_or_default();
        Ok(outcome)
    }
}

impl StreamSource {
    /// Waits for a message. `false`: the stream is dropped, and none is left.
    async fn has_more(&mut self) -> bool {
        while self.backlog.lock().is_empty() {
            if self.woken.recv().await.is_none() {
                return !self.backlog.lock().is_empty();
            }
        }
        true
    }

    fn take_batch(&self, size: BatchSize) -> Vec<Outgoing> {
        // A large message ends the batch, so that its publisher does not wait for further ones.
        let is_large = |message: &Outgoing| matches!(message.item, Some((_, Some(_))));
        self.backlog.lock().take_batch(size, is_large)
    }

    /// Lets the messages of an unanswered batch fail, and those behind it: none of them may arrive without the earlier ones.
    /// Flushes are done once a further call would have timed out too.
    async fn give_up(&self, waiting: &mut Waiting) {
        sleep(CALL_TIMEOUT).await;
        let behind = self.backlog.lock().take_all();
        waiting.add(behind);
    }
}

/// An item, and the large payload that was taken out of it.
type SplitItem = (Item, Option<Bytes>);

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
    pub(crate) one_way: OneWayWindow,
}

impl BatchSender {
    async fn run(mut self, source: StreamSource) {
        let shutdown = self.shutdown.clone();
        tokio::select! {
            biased;
            () = shutdown.cancelled() => {}
            () = self.send_all(source) => {}
        }
    }

    async fn send_all(&mut self, mut source: StreamSource) {
        let (mut held, mut size) = (WaitingPublishers::default(), BatchSize::FIRST);
        loop {
            let waiting_since = Instant::now();
            let has_more = match held.is_empty() {
                true if self.one_way.is_empty() => Ok(source.has_more().await),
                true => timeout(CONFIRM_AFTER, source.has_more()).await,
                false => timeout(POLL_PAUSE, source.has_more()).await,
            };
            if has_more == Ok(false) && self.one_way.is_empty() {
                // The other node's session has ended, or no client of the tenant is left here.
                return held.release();
            }
            if waiting_since.elapsed() >= IDLE_PAUSE {
                size = BatchSize::FIRST;
            }
            let (batch, mut waiting) = (source.take_batch(size), Waiting::default());
            if held.is_empty() && self.send_one_way(&batch) {
                continue;
            }
            let len = batch.len();
            match self.deliver_all(waiting.add(batch), &mut held).await {
                Ok(delivered) => {
                    size = size.after(len, delivered.further_copies);
                    waiting.tell(delivered.arrivals);
                }
                Err(Undelivered::SessionLost) => return,
                Err(Undelivered::Unanswered) => {
                    source.give_up(&mut waiting).await;
                    held.fail();
                    waiting.tell(Vec::new());
                }
            }
        }
    }

    /// Sends messages in one batch, and further ones for the parts of large payloads.
    async fn deliver_all(
        &mut self,
        messages: Vec<SplitItem>,
        held: &mut WaitingPublishers,
    ) -> Result<Delivered, Undelivered> {
        let (mut items, mut delivered) = (Vec::with_capacity(messages.len()), Delivered::default());
        for (item, large_payload) in messages {
            for part in parts_of(&large_payload.unwrap_or_default()) {
                let earlier = std::mem::take(&mut items);
                self.deliver(earlier, held, &mut delivered).await?;
                items.push(part);
            }
            items.push(item);
        }
        self.deliver(items, held, &mut delivered).await?;
        Ok(delivered)
    }

    /// Sends one batch, and adds its outcome to `delivered`. Only its first item may be a part.
    async fn deliver(
        &mut self,
        items: Vec<Item>,
        held: &mut WaitingPublishers,
        delivered: &mut Delivered,
    ) -> Result<(), Undelivered> {
        let len = items.len();
        let parts = usize::from(matches!(items.first(), Some(Item::Part(_))));
        let (copies, report) = match items.is_empty() && held.is_empty() && self.one_way.is_empty()
        {
            true => Default::default(),
            false => {
                let (copies, report) = self.call(items).await?;
                self.one_way.reopen(copies, Instant::now());
                (copies, report)
            }
        };
        self.charge(copies);
        let arrivals = held.update((self.sequence, len), report);
        delivered.arrivals.extend(arrivals.into_iter().skip(parts));
        delivered.further_copies = delivered.further_copies.saturating_add(copies.messages);
        Ok(())
    }

    /// Sends messages that nobody waits for, if they need no response. `false`: they were not sent.
    fn send_one_way(&mut self, messages: &[Outgoing]) -> bool {
        if !self.one_way.has_room(messages.len(), Instant::now()) {
            return false;
        }
        let Some(items) = messages.iter().map(Outgoing::one_way_item).collect() else {
            return false;
        };
        let batch = self.next_batch(items);
        let request = Request::DeliverOneWay(batch.clone());
        let is_sent = self.peers.send_one_way(self.to.node, &request);
        if is_sent {
            self.sequence = batch.sequence;
            self.one_way.add(batch);
        }
        is_sent
    }

    fn next_batch(&self, items: Vec<Item>) -> Batch {
        Batch {
            tenant: self.tenant.into(),
            from: (self.from.node.0, self.from.number),
            to: self.to.number,
            stream: self.stream,
            sequence: self.sequence + 1,
            sent_at: self.clock.now(),
            items,
        }
    }

    /// Returns when the other node has these items and all one-way batches before them, or its session has ended.
    async fn call(&mut self, items: Vec<Item>) -> Result<Receipt, Undelivered> {
        let (batch, unconfirmed) = (self.next_batch(items), self.one_way.close());
        self.sequence = batch.sequence;
        if !unconfirmed.is_empty() {
            let request = Request::DeliverAndConfirm(batch.clone());
            if let Some(receipt) = self.call_until_answered(request).await? {
                return Ok(receipt);
            }
        }
        let (mut copies, mut report) = Receipt::default();
        // The other node skips the batches that it has.
        for batch in unconfirmed.into_iter().chain([batch]) {
            if let Some(receipt) = self.call_until_answered(Request::Deliver(batch)).await? {
                copies.add_all(receipt.0);
                report = receipt.1;
            }
        }
        Ok((copies, report))
    }

    /// Sends a batch until it is answered or the other node's session has ended. `None`: a one-way batch before it is missing.
    async fn call_until_answered(
        &self,
        mut request: Request,
    ) -> Result<Option<Receipt>, Undelivered> {
        let mut deadline = Instant::now() + UNANSWERED_MAX;
        while self.dist.is_live(self.tenant, self.to) {
            if let Request::Deliver(batch) | Request::DeliverAndConfirm(batch) = &mut request {
                batch.sent_at = self.clock.now();
            }
            match self.peers.call(self.to.node, &request).await {
                Some(Response::Delivered(copies)) => return Ok(Some((copies, None))),
                Some(Response::Holding(copies, report)) => return Ok(Some((copies, Some(report)))),
                Some(Response::Gap) => return Ok(None),
                Some(Response::Gone) => break,
                Some(_) | None if self.has_lost_session() => return Err(Undelivered::SessionLost),
                Some(Response::Delivering) => deadline = Instant::now() + UNANSWERED_MAX,
                Some(_) | None if Instant::now() >= deadline => {
                    return Err(Undelivered::Unanswered);
                }
                Some(
                    Response::Renewed(_)
                    | Response::Done
                    | Response::Unavailable
                    | Response::Figures(_)
                    | Response::Leftovers(_)
                    | Response::LastChange(_),
                )
                | None => {
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
        Ok(Some(Receipt::default()))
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
