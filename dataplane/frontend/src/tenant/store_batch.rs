//! Messages for a store, collected while the packets of one read are handled, or those of many connections that are ready
//! at the same time. They go to the store with one command, which costs much less than one for each.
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
use tokio::sync::oneshot;

/// Bytes of message bodies in one command. The stores give each tenant turns of about this size.
const BYTES_MAX: usize = 16 * 1024;
/// If two connections of a tenant want to submit within this time, more of them are probably ready.
const BUSY_WITHIN: Duration = Duration::from_micros(100);

/// The messages of one tenant that a store does not have yet. `R`: a message, as the store takes it. `O`: what happened
/// to it.
pub(crate) struct StoreBatch<R, O> {
    open: Mutex<Option<OpenBatch<R, O>>>,
    /// Whether `open` has messages. Only changed while it is locked.
    has_some: AtomicBool,
    timing: Mutex<Timing>,
}

#[derive(Debug, Default)]
struct Timing {
    /// When a submit was last planned.
    planned_at: Option<Duration>,
    /// A task will submit the open batch.
    is_deferred: bool,
}

/// When the open batch is submitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SubmitPlan {
    /// There is none, or a task will do it.
    Nothing,
    Now,
    /// The caller must start a task that lets other tasks run, and then calls [`StoreBatch::submit_deferred`].
    Deferred,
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

/// A message that was added. Resolves when the store has answered; to `None` if the message was never submitted.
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

    /// The outcome of one message. `None`: it was never submitted.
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
struct OpenBatch<R, O> {
    messages: Vec<R>,
    parts: usize,
    bytes: usize,
    submitted: oneshot::Sender<Pending<O>>,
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
        let mut expected = 1;
        if let Some(full) = open.take_if(|batch| !batch.has_room(size)) {
            expected = full.messages.len();
            submit(Some(full), send);
        }
        let batch = open.get_or_insert_with(|| OpenBatch::new(expected));
        let added = Added {
            index: batch.messages.len(),
            outcomes: Outcomes::Awaited(batch.outcomes.clone()),
        };
        batch.parts += size.parts;
        batch.bytes += size.bytes;
        batch.messages.push(message);
        self.has_some.store(true, Ordering::Relaxed);
        added
    }

    /// Decides whether the messages that were added wait for those of other connections.
    pub(crate) fn plan_submit(&self, now: Duration) -> SubmitPlan {
        if !self.has_some.load(Ordering::Relaxed) {
            return SubmitPlan::Nothing;
        }
        let mut timing = self.timing.lock();
        let is_busy = timing
            .planned_at
            .replace(now)
            .is_some_and(|at| now < at + BUSY_WITHIN);
        if timing.is_deferred {
            return SubmitPlan::Nothing;
        }
        timing.is_deferred = is_busy;
        if is_busy {
            SubmitPlan::Deferred
        } else {
            SubmitPlan::Now
        }
    }

    /// See [`SubmitPlan::Deferred`].
    pub(crate) fn submit_deferred(&self, send: impl FnOnce(Vec<R>) -> Pending<O>) {
        // First, so that whoever is told that a task will submit has added its messages by now.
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
        submit(open.take(), send);
        self.has_some.store(false, Ordering::Relaxed);
        next()
    }
}

/// Must be called while the messages are locked, so that the store gets them in order.
fn submit<R, O>(batch: Option<OpenBatch<R, O>>, send: impl FnOnce(Vec<R>) -> Pending<O>) {
    if let Some(batch) = batch {
        // If this fails, nobody waits for the outcomes.
        drop(batch.submitted.send(send(batch.messages)));
    }
}

impl<R, O: Clone + Send + Sync + 'static> OpenBatch<R, O> {
    /// With room for so many messages.
    fn new(expected: usize) -> Self {
        let (submitted, pending) = oneshot::channel::<Pending<O>>();
        let outcomes: Pending<O> = Box::pin(async move {
            match pending.await {
                Ok(pending) => pending.await,
                Err(_never_submitted) => Arc::from([]),
            }
        });
        Self {
            messages: Vec::with_capacity(expected),
            parts: 0,
            bytes: 0,
            submitted,
            outcomes: outcomes.shared(),
        }
    }

    const fn has_room(&self, size: Size) -> bool {
        self.parts + size.parts <= size.parts_max && self.bytes + size.bytes <= BYTES_MAX
    }
}

impl<R, O> Default for StoreBatch<R, O> {
    fn default() -> Self {
        Self {
            open: Mutex::new(None),
            has_some: AtomicBool::new(false),
            timing: Mutex::default(),
        }
    }
}

impl<R, O> fmt::Debug for StoreBatch<R, O> {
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
            batch.plan_submit(now)
        };
        assert_eq!(batch.plan_submit(Duration::ZERO), SubmitPlan::Nothing);
        assert_eq!(add(1, Duration::ZERO), SubmitPlan::Now);
        batch.submit(send);
        assert_eq!(add(2, BUSY_WITHIN / 2), SubmitPlan::Deferred);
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
}
