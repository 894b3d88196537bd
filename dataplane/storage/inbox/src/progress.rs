//! What memory keeps for the owner of a persistent session: how far it has sent, how many messages
//! are on their way to it, and acknowledgements that wait while another one is being committed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::sync::Notify;

/// The progress of one owner.
#[derive(Debug, Default)]
pub(crate) struct OwnerProgress {
    sent_below: AtomicU64,
    /// The owner has put all messages with smaller sequence numbers into its outbox.
    taken_below: AtomicU64,
    /// Messages of shared subscriptions for this owner that are being committed.
    committing: AtomicUsize,
    acks: Mutex<Acks>,
    commit_ended: Notify,
}

/// ```text
/// Idle ── request_ack(below) ──> Committing: one caller commits the largest `requested`
///  ^                               │         number; it repeats if the number grew meanwhile
///  └──── nothing new, error ───────┘         the other callers wait for `done`
/// ```
#[derive(Debug, Default)]
struct Acks {
    requested: u64,
    done: u64,
    committing: bool,
}

/// What a caller of [`OwnerProgress::request_ack`] has to do.
#[derive(Debug)]
pub(crate) enum AckTask<'a> {
    /// Nothing: it is committed.
    Done,
    /// Commit for all callers, then call [`AckCommit::finish`].
    Commit(AckCommit<'a>),
    /// Wait: another caller commits.
    Wait,
}

/// A message for an owner that had room for it. Keep this until the message is committed.
#[derive(Debug)]
pub(crate) struct Reservation(Arc<OwnerProgress>);

impl Reservation {
    pub(crate) fn new(progress: &Arc<OwnerProgress>) -> Self {
        progress.committing.fetch_add(1, Ordering::AcqRel);
        Self(Arc::clone(progress))
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.0.committing.fetch_sub(1, Ordering::AcqRel);
    }
}

/// The right to commit. If it is dropped, another caller commits.
#[derive(Debug)]
pub(crate) struct AckCommit<'a> {
    progress: &'a OwnerProgress,
    pub(crate) below: u64,
}

impl OwnerProgress {
    /// The client may have all messages with smaller sequence numbers.
    pub(crate) fn note_sent(&self, below: u64) {
        self.sent_below.fetch_max(below, Ordering::AcqRel);
    }

    pub(crate) fn sent_below(&self) -> u64 {
        self.sent_below.load(Ordering::Acquire)
    }

    /// The owner has put all messages with smaller sequence numbers into its outbox.
    pub(crate) fn note_taken(&self, below: u64) {
        self.taken_below.fetch_max(below, Ordering::AcqRel);
    }

    pub(crate) fn taken_below(&self) -> u64 {
        self.taken_below.load(Ordering::Acquire)
    }

    /// Messages of shared subscriptions for this owner that are being committed.
    pub(crate) fn committing(&self) -> usize {
        self.committing.load(Ordering::Acquire)
    }

    /// Asks that all messages with smaller sequence numbers are acknowledged.
    pub(crate) fn request_ack(&self, below: u64) -> AckTask<'_> {
        let mut acks = self.acks.lock();
        acks.requested = acks.requested.max(below);
        if acks.done >= below {
            return AckTask::Done;
        }
        if acks.committing {
            return AckTask::Wait;
        }
        acks.committing = true;
        AckTask::Commit(AckCommit {
            progress: self,
            below: acks.requested,
        })
    }

    /// Resolves when the next commit has ended. Call it before [`request_ack`](Self::request_ack).
    pub(crate) fn commit_ended(&self) -> tokio::sync::futures::Notified<'_> {
        self.commit_ended.notified()
    }
}

impl AckCommit<'_> {
    /// Everything below [`Self::below`] is committed.
    pub(crate) fn finish(self) {
        let mut acks = self.progress.acks.lock();
        acks.done = acks.done.max(self.below);
    }
}

impl Drop for AckCommit<'_> {
    fn drop(&mut self) {
        self.progress.acks.lock().committing = false;
        self.progress.commit_ended.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn acknowledgements_are_gathered_while_one_is_committed() {
        let progress = OwnerProgress::default();
        let AckTask::Commit(first) = progress.request_ack(5) else {
            panic!("nobody drives")
        };
        assert_eq!(first.below, 5);
        assert!(matches!(progress.request_ack(6), AckTask::Wait));
        assert!(matches!(progress.request_ack(9), AckTask::Wait));
        first.finish();
        assert!(matches!(progress.request_ack(5), AckTask::Done));
        let AckTask::Commit(second) = progress.request_ack(6) else {
            panic!("nobody drives")
        };
        assert_eq!(second.below, 9, "one commit for both");
        second.finish();
        assert!(matches!(progress.request_ack(9), AckTask::Done));
    }

    #[test]
    fn after_a_cancelled_commit_another_caller_commits() {
        let progress = OwnerProgress::default();
        drop(progress.request_ack(5));
        assert!(matches!(progress.request_ack(5), AckTask::Commit(_)));
    }
}
