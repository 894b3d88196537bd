//! Calls openraft. A call is always completed, also if the caller drops it.
//!
//! Timeouts and broken connections drop callers. A call with several steps, such as a change of the members, would then stay half
//! done, so it is completed in the background.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::FutureExt as _;
use openraft::alias::WatchReceiverOf;
use openraft::async_runtime::WatchReceiver as _;
use openraft::metrics::{RaftDataMetrics, RaftServerMetrics, Wait};
use tessera_tenancy::NodeId;
use tokio::runtime::Handle;

use crate::commands::batch::EncodedBatch;
use crate::log::raft_types::{Metrics, OnComplete, Types, WriteResult};
use crate::state::StateHandle;

/// The handle of openraft.
pub(crate) type Inner = openraft::Raft<Types, StateHandle>;

/// Raft of one replica. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Raft(Inner);

impl fmt::Debug for Raft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Raft")
    }
}

impl Raft {
    pub(crate) const fn new(inner: Inner) -> Self {
        Self(inner)
    }

    /// Sends a call to Raft's task.
    pub(crate) fn call<F>(&self, call: impl FnOnce(Inner) -> F) -> RunToCompletion<F>
    where
        F: Future<Output: Send> + Send + 'static,
    {
        RunToCompletion::new(call(self.0.clone()))
    }

    /// Proposes a batch. If Raft has stopped, `done` is dropped.
    pub(crate) async fn write(&self, batch: EncodedBatch, done: OnComplete<WriteResult>) {
        drop(self.0.client_write_ff(batch, Some(done)).await);
    }

    /// The latest state that Raft has reported.
    pub(crate) fn metrics(&self) -> WatchReceiverOf<Types, Metrics> {
        self.0.metrics()
    }

    pub(crate) fn data_metrics(&self) -> WatchReceiverOf<Types, RaftDataMetrics<Types>> {
        self.0.data_metrics()
    }

    /// The leaders that this replica learns of from now on.
    pub(crate) fn new_leaders(&self) -> NewLeaders {
        NewLeaders(self.0.server_metrics())
    }

    pub(crate) fn wait(&self, within: Duration) -> Wait<Types> {
        self.0.wait(Some(within))
    }

    /// Why Raft has stopped; `None` while it runs.
    pub(crate) fn ended(&self) -> Option<String> {
        let mut metrics = self.0.metrics();
        if let Err(why) = &metrics.borrow_and_update().running_state {
            return Some(why.to_string());
        }
        // After a panic the task has reported nothing and is gone.
        let is_gone = metrics
            .changed()
            .now_or_never()
            .is_some_and(|told| told.is_err());
        is_gone.then(|| "a panic".to_owned())
    }

    /// Lets this replica ask for votes, if its configuration has turned that off.
    pub(crate) fn allow_elections(&self) {
        self.0.runtime_config().elect(true);
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.0.is_leader()
    }

    /// The last known leader.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        let metrics = self.0.metrics();
        metrics.borrow_watched().current_leader.map(NodeId)
    }
}

/// See [`Raft::new_leaders`].
pub(crate) struct NewLeaders(WatchReceiverOf<Types, RaftServerMetrics<Types>>);

impl NewLeaders {
    /// The present leader. Waits if there is none.
    pub(crate) async fn first(&mut self) -> NodeId {
        match self.present() {
            Some(leader) => leader,
            None => self.next_where(|_| true).await,
        }
    }

    /// Waits until the replica learns of another leader than this one.
    pub(crate) async fn next_but(&mut self, known: NodeId) -> NodeId {
        self.next_where(|leader| *leader != known).await
    }

    async fn next_where(&mut self, is_wanted: impl Fn(&NodeId) -> bool) -> NodeId {
        while self.0.changed().await.is_ok() {
            if let Some(leader) = self.present().filter(&is_wanted) {
                return leader;
            }
        }
        // Raft has stopped.
        std::future::pending().await
    }

    fn present(&self) -> Option<NodeId> {
        self.0.borrow_watched().current_leader.map(NodeId)
    }
}

/// A call that is completed in the background if it is dropped.
#[must_use = "a call does nothing unless it is awaited"]
pub(crate) struct RunToCompletion<F: Future<Output: Send> + Send + 'static>(Option<Pin<Box<F>>>);

impl<F: Future<Output: Send> + Send + 'static> RunToCompletion<F> {
    pub(crate) fn new(call: F) -> Self {
        Self(Some(Box::pin(call)))
    }
}

impl<F: Future<Output: Send> + Send + 'static> Future for RunToCompletion<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let Some(call) = &mut self.0 else {
            return Poll::Pending;
        };
        let polled = call.as_mut().poll(context);
        if polled.is_ready() {
            self.0 = None;
        }
        polled
    }
}

impl<F: Future<Output: Send> + Send + 'static> Drop for RunToCompletion<F> {
    fn drop(&mut self) {
        // Without a runtime, Raft's task does not exist any more.
        if let (Some(call), Ok(runtime)) = (self.0.take(), Handle::try_current()) {
            runtime.spawn(call);
        }
    }
}
