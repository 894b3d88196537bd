//! Wakes a connection's task.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::task::AtomicWaker;

/// As `tokio::sync::Notify`, but only one task can wait. So the task of an idle connection keeps no state for the wait;
/// with `Notify` that would take 100 bytes.
#[derive(Debug, Default)]
pub(super) struct Wake {
    is_set: AtomicBool,
    task: AtomicWaker,
    /// [`Woken::Soon`] was returned. Only the task uses this.
    is_ending: AtomicBool,
    /// The task has a large packet to write. Only the task uses this. It is here to keep the outbox small.
    pub(super) is_large_packet_due: AtomicBool,
    /// A request waits in the connection's mailbox. It is here for the same reason.
    pub(super) has_mail: AtomicBool,
    /// When the oldest waiting message came, in microseconds. It is here, and has 32 bits, to keep the outbox small.
    cause_at_us: AtomicU32,
}

/// Whether a task was woken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Woken {
    No,
    /// It was, but the tasks that are ready run first.
    Soon,
    Now,
}

impl Wake {
    /// Ends the present wait, or the next one.
    pub(super) fn set(&self) {
        self.is_set.store(true, Ordering::Release);
        self.task.wake();
    }

    /// The same, but the task goes on sleeping until something else wakes it.
    pub(super) fn set_for_next_poll(&self) {
        self.is_set.store(true, Ordering::Release);
    }

    pub(super) fn note_cause(&self, now: Duration) {
        self.cause_at_us.store(low_micros(now), Ordering::Relaxed);
    }

    /// The time since [`note_cause`](Self::note_cause), if it is less than an hour.
    pub(super) fn since_cause(&self, now: Duration) -> Duration {
        let cause_at_us = self.cause_at_us.load(Ordering::Relaxed);
        Duration::from_micros(low_micros(now).wrapping_sub(cause_at_us).into())
    }

    /// Ready once [`set`](Self::set) was called.
    pub(super) fn poll_wait(&self, cx: &mut Context<'_>) -> Poll<()> {
        if self.is_ending.load(Ordering::Relaxed) {
            self.is_ending.store(false, Ordering::Relaxed);
            // What happened since then needs no other wait.
            self.take();
            return Poll::Ready(());
        }
        if self.take() {
            return Poll::Ready(());
        }
        self.task.register(cx.waker());
        // It may have been set before the waker was there.
        if self.take() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }

    /// The same, but the tasks that are ready run first: publishers among them may have messages for the same client, and
    /// one write then sends them all. After [`Woken::Soon`] the task must do nothing else until it runs again.
    pub(super) fn poll_behind_others(&self, cx: &mut Context<'_>) -> Woken {
        let was_ending = self.is_ending.load(Ordering::Relaxed);
        match self.poll_wait(cx) {
            Poll::Pending => Woken::No,
            Poll::Ready(()) if was_ending => Woken::Now,
            Poll::Ready(()) => {
                self.is_ending.store(true, Ordering::Relaxed);
                cx.waker().wake_by_ref();
                Woken::Soon
            }
        }
    }

    fn take(&self) -> bool {
        self.is_set.load(Ordering::Acquire) && self.is_set.swap(false, Ordering::AcqRel)
    }
}

#[expect(clippy::cast_possible_truncation, reason = "only differences are used")]
const fn low_micros(time: Duration) -> u32 {
    time.as_micros() as u32
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use futures_util::FutureExt as _;

    use super::*;

    impl Wake {
        fn wait(&self) -> impl Future<Output = ()> {
            poll_fn(|cx| match self.poll_behind_others(cx) {
                Woken::No | Woken::Soon => Poll::Pending,
                Woken::Now => Poll::Ready(()),
            })
        }
    }

    /// Whether a wait ends when its task runs for the second time. It never does the first time.
    fn ends(wake: &Wake) -> bool {
        assert_eq!(wake.wait().now_or_never(), None);
        wake.wait().now_or_never().is_some()
    }

    #[test]
    fn each_call_ends_one_wait_even_if_it_comes_first() {
        let wake = Wake::default();
        assert!(!ends(&wake));
        wake.set();
        wake.set();
        assert!(ends(&wake));
        assert!(!ends(&wake));
    }

    #[tokio::test]
    async fn tasks_that_are_ready_run_before_a_wait_ends() {
        let wake = std::sync::Arc::new(Wake::default());
        let (publisher, messages) = (std::sync::Arc::clone(&wake), AtomicBool::new(false));
        wake.set();
        let publishing = async {
            publisher.set();
            messages.store(true, Ordering::Relaxed);
        };
        let waiting = async {
            wake.wait().await;
            messages.load(Ordering::Relaxed)
        };
        let (has_messages, ()) = tokio::join!(waiting, publishing);
        assert!(has_messages && !ends(&wake), "one wait for both calls");
    }

    #[tokio::test]
    async fn a_task_that_waits_is_woken() {
        let wake = std::sync::Arc::new(Wake::default());
        for _ in 0..100 {
            let other = std::sync::Arc::clone(&wake);
            let setting = tokio::task::spawn_blocking(move || other.set());
            wake.wait().await;
            setting.await.unwrap_or_default();
        }
    }
}
