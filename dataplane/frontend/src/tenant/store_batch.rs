//! Messages for a store, collected while the packets of one read are handled, while other connections are ready too, or
//! while the store would keep their command waiting anyway. They go to the store with one command, which costs much less than
//! one for each.
//!
//! Whoever adds messages must call [`StoreBatch::submit`] before it waits for anything, or do what
//! [`StoreBatch::plan_submit`] says.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::Shared;
use parking_lot::Mutex;
use tokio::time::timeout;

use super::future_slot::FutureSlot;

/// How long a message may take to be stored. After this the publisher gets an error.
pub(crate) const STORE_TIMEOUT: Duration = Duration::from_secs(10);
/// Bytes of message bodies in one command. The stores give each tenant turns of about this size.
const BYTES_MAX: usize = 16 * 1024;
/// If two connections of a tenant want to submit within this time, more of them are probably ready.
const BUSY_WITHIN: Duration = Duration::from_micros(100);

/// The messages of one tenant that a store does not have yet. `R`: a message, as the store takes it. `O`: what happened
/// to it.
pub(crate) struct StoreBatch<R, O: Send + Sync + 'static> {
    open: Mutex<Option<OpenBatch<R, O>>>,
    /// Whether `open` has messages. Only changed while it is locked.
    has_some: AtomicBool,
    /// Whether it has messages for which no submit was planned.
    has_new: AtomicBool,
    timing: Mutex<Timing>,
}

#[derive(Debug, Default)]
struct Timing {
    /// When a submit was last planned.
    planned_at: Option<Duration>,
    /// A task or the store will submit the open batch.
    is_deferred: bool,
}

/// When the open batch is submitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SubmitPlan {
    /// There is none, or its submit is planned already.
    Nothing,
    Now,
    /// The caller must start a task that lets other tasks run, and then calls [`StoreBatch::submit_deferred`].
    AfterReadyTasks,
    /// The caller must have the store call [`StoreBatch::submit_deferred`] when it takes its next commands.
    WhenStoreIsReady,
}

/// Resolves when the store has answered, with an outcome for each message.
pub(crate) type Pending<O> = Pin<Box<dyn Future<Output = Arc<[O]>> + Send>>;

/// What a message adds to a command.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Size {
    /// What the store bounds: such as queues.
    pub(crate) parts: usize,
    pub(crate) parts_max: usize,
    pub(crate) bytes: usize,
}

/// A message that was added. Resolves when the store has answered; to `None` if the message was never submitted, or the
/// store did not answer in time.
#[derive(Clone)]
pub(crate) struct Added<O> {
    /// Its position in the command.
    pub(crate) index: usize,
    pub(crate) outcomes: Outcomes<O>,
}

/// What has happened to the messages of one command.
#[derive(Clone)]
pub(crate) enum Outcomes<O> {
    Awaited(Shared<Pending<O>>),
    Known(Arc<[O]>),
}

impl<O: Clone> Outcomes<O> {
    /// Whether both wait for the same command.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        matches!((self, other), (Self::Awaited(a), Self::Awaited(b)) if a.ptr_eq(b))
    }

    /// The outcome of one message. `None`: there is no answer.
    pub(crate) fn poll_one(&mut self, cx: &mut Context<'_>, index: usize) -> Poll<Option<O>> {
        loop {
            match self {
                Self::Awaited(shared) => *self = Self::Known(ready!(shared.poll_unpin(cx))),
                Self::Known(outcomes) => return Poll::Ready(outcomes.get(index).cloned()),
            }
        }
    }
}

impl<O: Clone> Future for Added<O> {
    type Output = Option<O>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<O>> {
        let index = self.index;
        self.outcomes.poll_one(cx, index)
    }
}

/// Messages that will share a command.
struct OpenBatch<R, O: Send + Sync + 'static> {
    messages: Vec<R>,
    parts: usize,
    bytes: usize,
    slot: FutureSlot<Arc<[O]>>,
    outcomes: Shared<Pending<O>>,
}

impl<R, O: Clone + Send + Sync + 'static> StoreBatch<R, O> {
    /// Adds a message. `send` gives messages to the store, which must not wait: it is called if this one finds no room
    /// with the others.
    pub(crate) fn add(
        &self,
        message: R,
        size: Size,
        send: impl FnOnce(Vec<R>) -> Pending<O>,
    ) -> Added<O> {
        let mut open = self.open.lock();
        let full = open.take_if(|batch| !batch.has_room(size));
        let expected = full.as_ref().map_or(1, |full| full.messages.len());
        let submitted = full.map(|full| full.submit(send));
        let batch = open.get_or_insert_with(|| OpenBatch::new(expected));
        let added = Added {
            index: batch.messages.len(),
            outcomes: Outcomes::Awaited(batch.outcomes.clone()),
        };
        batch.parts += size.parts;
        batch.bytes += size.bytes;
        batch.messages.push(message);
        self.has_some.store(true, Ordering::Relaxed);
        self.has_new.store(true, Ordering::Release);
        drop(open);
        hand_over(submitted);
        added
    }

    /// Decides whether the messages that were added wait for those of other connections. If there are new ones, `announce` tells
    /// the store of them, and returns whether their command would have to wait there.
    pub(crate) fn plan_submit(&self, now: Duration, announce: impl FnOnce() -> bool) -> SubmitPlan {
        // Whoever takes the flag plans for all messages so far. Most reads add none, and so only load it.
        if !(self.has_new.load(Ordering::Relaxed) && self.has_new.swap(false, Ordering::Acquire)) {
            return SubmitPlan::Nothing;
        }
        let would_wait = announce();
        let mut timing = self.timing.lock();
        let is_busy = timing
            .planned_at
            .replace(now)
            .is_some_and(|at| now < at + BUSY_WITHIN);
        let plan = match (timing.is_deferred, would_wait, is_busy) {
            (true, _, _) => return SubmitPlan::Nothing,
            (false, true, _) => SubmitPlan::WhenStoreIsReady,
            (false, false, true) => SubmitPlan::AfterReadyTasks,
            (false, false, false) => SubmitPlan::Now,
        };
        timing.is_deferred = plan != SubmitPlan::Now;
        plan
    }

    /// See [`SubmitPlan`].
    pub(crate) fn submit_deferred(&self, send: impl FnOnce(Vec<R>) -> Pending<O>) {
        // First, so that whoever is told that the submit is planned has added its messages by now.
        self.timing.lock().is_deferred = false;
        self.submit_before(send, || {});
    }

    /// Gives the store what was added.
    pub(crate) fn submit(&self, send: impl FnOnce(Vec<R>) -> Pending<O>) {
        // Whoever has added something sees that there is something, or another one has submitted it.
        if self.has_some.load(Ordering::Relaxed) {
            self.submit_before(send, || {});
        }
    }

    /// Gives the store what was added, and then what `next` gives it. So messages keep their order.
    pub(crate) fn submit_before<T>(
        &self,
        send: impl FnOnce(Vec<R>) -> Pending<O>,
        next: impl FnOnce() -> T,
    ) -> T {
        let mut open = self.open.lock();
        let submitted = open.take().map(|batch| batch.submit(send));
        self.has_some.store(false, Ordering::Relaxed);
        self.has_new.store(false, Ordering::Relaxed);
        let next = next();
        drop(open);
        hand_over(submitted);
        next
    }
}

/// A command that the store has, and the way to those who wait for it.
type Submitted<O> = (FutureSlot<Arc<[O]>>, Pending<O>);

/// Must be called without the lock of the messages, because it may already handle the store's answer.
fn hand_over<O: Send + Sync + 'static>(submitted: Option<Submitted<O>>) {
    if let Some((slot, pending)) = submitted {
        slot.fill(pending);
    }
}

impl<R, O: Clone + Send + Sync + 'static> OpenBatch<R, O> {
    /// With room for so many messages.
    fn new(expected: usize) -> Self {
        let (slot, answered) = FutureSlot::new();
        let outcomes: Pending<O> =
            Box::pin(async move { timeout(STORE_TIMEOUT, answered).await.unwrap_or_default() });
        Self {
            messages: Vec::with_capacity(expected),
            parts: 0,
            bytes: 0,
            slot,
            outcomes: outcomes.shared(),
        }
    }

    /// Must be called while the messages are locked, so that the store gets them in order.
    fn submit(self, send: impl FnOnce(Vec<R>) -> Pending<O>) -> Submitted<O> {
        (self.slot, send(self.messages))
    }

    const fn has_room(&self, size: Size) -> bool {
        self.parts + size.parts <= size.parts_max && self.bytes + size.bytes <= BYTES_MAX
    }
}

impl<R, O: Send + Sync + 'static> Default for StoreBatch<R, O> {
    fn default() -> Self {
        Self {
            open: Mutex::new(None),
            has_some: AtomicBool::new(false),
            has_new: AtomicBool::new(false),
            timing: Mutex::default(),
        }
    }
}

impl<R, O: Send + Sync + 'static> fmt::Debug for StoreBatch<R, O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StoreBatch")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn size(bytes: usize) -> Size {
        Size {
            parts: 1,
            parts_max: 3,
            bytes,
        }
    }

    #[tokio::test]
    async fn messages_share_a_command_as_far_as_there_is_room_and_keep_their_order() {
        let (batch, sent) = (StoreBatch::default(), Mutex::new(Vec::new()));
        let send = |messages: Vec<u32>| -> Pending<u32> {
            sent.lock().push(messages.clone());
            let outcomes = messages.into_iter().map(|message| message * 10).collect();
            Box::pin(std::future::ready(outcomes))
        };
        let large = BYTES_MAX + 1;
        let messages = [(1, 1), (2, 1), (3, 1), (4, 1), (5, large), (6, 1)];
        let added = messages.map(|(message, bytes)| batch.add(message, size(bytes), send));
        batch.submit(send);
        batch.submit(send);
        batch.submit_before(send, || sent.lock().push(vec![7]));
        let expected = [vec![1, 2, 3], vec![4], vec![5], vec![6], vec![7]];
        assert_eq!(*sent.lock(), expected);
        let outcomes = futures_util::future::join_all(added).await;
        assert_eq!(outcomes, [10, 20, 30, 40, 50, 60].map(Some));
    }

    #[test]
    fn only_messages_that_follow_others_closely_wait_and_one_task_submits_them_all() {
        let (batch, sent) = (StoreBatch::default(), Mutex::new(Vec::new()));
        let send = |messages: Vec<u32>| -> Pending<u32> {
            sent.lock().push(messages);
            Box::pin(std::future::pending())
        };
        let add = |message, now| {
            drop(batch.add(message, size(1), send));
            batch.plan_submit(now, || false)
        };
        assert_eq!(add(1, Duration::ZERO), SubmitPlan::Now);
        batch.submit(send);
        assert_eq!(add(2, BUSY_WITHIN / 2), SubmitPlan::AfterReadyTasks);
        assert_eq!(add(3, BUSY_WITHIN * 2), SubmitPlan::Nothing);
        batch.submit_deferred(send);
        assert_eq!(add(4, BUSY_WITHIN * 3), SubmitPlan::Now);
        assert_eq!(*sent.lock(), [vec![1], vec![2, 3]]);
    }

    #[tokio::test]
    async fn whoever_waits_for_a_message_that_was_never_submitted_learns_it() {
        let batch = StoreBatch::<u32, u32>::default();
        let added = batch.add(1, size(1), |_| unreachable!("there is room"));
        drop(batch);
        assert_eq!(added.await, None);
    }

    #[test]
    fn each_new_message_is_announced_once_and_a_store_that_is_not_ready_gets_one_command() {
        let (batch, sent) = (StoreBatch::default(), Mutex::new(Vec::new()));
        let send = |messages: Vec<u32>| -> Pending<u32> {
            sent.lock().push(messages);
            Box::pin(std::future::pending())
        };
        let announced = std::cell::Cell::new(0);
        let plan = |second| {
            batch.plan_submit(Duration::from_secs(second), || {
                announced.set(announced.get() + 1);
                true
            })
        };
        assert_eq!(plan(0), SubmitPlan::Nothing);
        drop(batch.add(1, size(1), send));
        assert_eq!(plan(1), SubmitPlan::WhenStoreIsReady);
        assert_eq!((plan(2), announced.get()), (SubmitPlan::Nothing, 1));
        drop(batch.add(2, size(1), send));
        assert_eq!((plan(3), announced.get()), (SubmitPlan::Nothing, 2));
        batch.submit_deferred(send);
        drop(batch.add(3, size(1), send));
        assert_eq!(plan(4), SubmitPlan::WhenStoreIsReady);
        assert_eq!(*sent.lock(), [vec![1, 2]]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_that_does_not_answer_gives_no_outcome() {
        let batch = StoreBatch::<u32, u32>::default();
        let added = batch.add(1, size(1), |_| unreachable!("there is room"));
        batch.submit(|_| Box::pin(std::future::pending()));
        let began = tokio::time::Instant::now();
        assert_eq!((added.await, began.elapsed()), (None, STORE_TIMEOUT));
    }
}
