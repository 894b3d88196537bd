//! The tasks of a node, and the order in which they end.

use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::acceptance::{Acceptance, Verdict};

/// The tasks of a node, and what ends them.
#[derive(Debug, Clone, Default)]
pub(super) struct Tasks {
    pub(super) tracker: TaskTracker,
    /// Cancelled when the ports for devices are open.
    pub(super) opened: CancellationToken,
    /// Cancelled first: the ports for devices close.
    pub(super) stopping: CancellationToken,
    /// Cancelled when no device is connected any more: all tasks end.
    pub(super) stop: CancellationToken,
}

impl Tasks {
    pub(super) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tracker.spawn(task);
    }

    /// For a task that may end at any moment.
    pub(super) fn spawn_until_stop(&self, task: impl Future<Output = ()> + Send + 'static) {
        let stop = self.stop.clone();
        self.spawn(async move {
            stop.run_until_cancelled(task).await;
        });
    }

    /// For a task that begins when the node is known to be a member of the accepted cluster.
    pub(super) fn spawn_for_member(
        &self,
        acceptance: &Acceptance,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        let (acceptance, stop) = (acceptance.clone(), self.stop.clone());
        self.spawn(async move {
            let accepted = stop.run_until_cancelled(acceptance.until(Verdict::is_member));
            if accepted.await.is_some() {
                task.await;
            }
        });
    }

    pub(super) async fn end(&self) {
        self.stop.cancel();
        self.tracker.close();
        self.tracker.wait().await;
    }
}
