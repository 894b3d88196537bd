//! The threads on which a member runs its link and its Raft groups.
//!
//! They are apart from those of the devices, so that heartbeats and commits do not wait behind connections. Link and Raft share
//! them, because a message between nodes would otherwise wake two more threads on each side.

use std::future::poll_fn;
use std::io;
use std::num::NonZeroUsize;
use std::pin::pin;

use tokio::runtime::{Builder, EnterGuard, Handle, Runtime};

/// Under load, Raft's work is shared by many messages and the devices' is not. And each further thread causes more wake-ups.
const CORES_PER_THREAD: usize = 4;

/// A runtime that ends with its owner.
#[derive(Debug)]
pub(crate) struct ClusterThreads {
    handle: Handle,
    runtime: Option<Runtime>,
}

impl ClusterThreads {
    pub(super) fn start() -> io::Result<Self> {
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let runtime = Builder::new_multi_thread()
            .worker_threads(cores.div_ceil(CORES_PER_THREAD))
            .thread_name("cluster")
            .enable_all()
            .build()?;
        Ok(Self {
            handle: runtime.handle().clone(),
            runtime: Some(runtime),
        })
    }

    pub(crate) fn handle(&self) -> Handle {
        self.handle.clone()
    }

    /// While the guard exists, what this thread spawns runs on these threads.
    pub(super) fn enter(&self) -> EnterGuard<'_> {
        self.handle.enter()
    }

    /// Runs `work` on the caller's thread, where it may block. What it spawns runs on these threads.
    pub(crate) async fn host<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        poll_fn(|cx| {
            let _within = self.enter();
            work.as_mut().poll(cx)
        })
        .await
    }
}

impl Drop for ClusterThreads {
    fn drop(&mut self) {
        // The usual way would block, which is not allowed in a task.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_what_the_hosted_work_spawns_runs_on_them() {
        let threads = ClusterThreads::start().unwrap();
        let is_hosted = || tokio::spawn(async { std::thread::current().name() == Some("cluster") });
        let after_a_wait = async {
            tokio::task::yield_now().await;
            is_hosted().await.unwrap()
        };
        let beside = async { is_hosted().await.unwrap() };
        assert_eq!(
            tokio::join!(threads.host(after_a_wait), beside),
            (true, false)
        );
    }
}
