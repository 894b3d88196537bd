//! What memory keeps for the owner of a persistent session: how far it has sent, how many messages
//! are on their way to it, and acknowledgements that wait while another one is being committed.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::handoff::{Appended, Handoff};
use crate::reservation::Reservations;
use crate::rows::ReceivedRow;
use crate::settlement::{Settlement, UnsentMessages};

/// The progress of one owner.
#[derive(Debug, Default)]
pub(crate) struct OwnerProgress {
    /// The owner has detached, or another one has taken its place.
    has_ended: AtomicBool,
    sent_below: AtomicU64,
    /// The owner has put all messages with smaller sequence numbers into its outbox.
    taken_below: AtomicU64,
    pub(crate) reservations: Reservations,
    handoff: Mutex<Handoff>,
    /// The last commit that has changed the queue.
    commit: AtomicU64,
    acks: Mutex<Acks>,
    commit_ended: Notify,
    /// The QoS 2 publishes that earlier connections have begun, on a node without a replica. Few sessions have any.
    earlier_publishes: Option<Box<Mutex<ReceivedRow>>>,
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
    /// Acknowledgements below this are not delayed.
    urgent: u64,
    /// What is acknowledged without a caller that waits.
    delayed: u64,
    /// The session is listed among those with delayed acknowledgements.
    is_delayed: bool,
    /// Only for a consumer of an integration.
    unsent: Option<Box<UnsentMessages>>,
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

/// The right to commit. If it is dropped, another caller commits.
#[derive(Debug)]
pub(crate) struct AckCommit<'a> {
    progress: &'a OwnerProgress,
    pub(crate) below: u64,
}

impl OwnerProgress {
    /// For a node without a replica, which cannot look these publishes up when it needs them.
    pub(crate) fn with_earlier_publishes(publishes: ReceivedRow) -> Self {
        Self {
            earlier_publishes: (!publishes.0.is_empty()).then(|| Box::new(Mutex::new(publishes))),
            ..Self::default()
        }
    }

    pub(crate) fn earlier_publishes(&self) -> Option<MutexGuard<'_, ReceivedRow>> {
        self.earlier_publishes.as_deref().map(Mutex::lock)
    }

    /// From now on each acknowledgement is a [`Settlement`]. None is delayed, because those share a plain command.
    pub(crate) fn begin_settling(&self, from: u64) {
        let mut acks = self.acks.lock();
        acks.urgent = u64::MAX;
        acks.unsent = Some(Box::new(UnsentMessages::new(from)));
    }

    /// See [`UnsentMessages::note`].
    pub(crate) fn note_unsent(&self, from: u64, ranges: impl Iterator<Item = Range<u64>>) {
        if let Some(unsent) = &mut self.acks.lock().unsent {
            unsent.note(from, ranges);
        }
    }

    /// `None`: the owner is no consumer of an integration.
    pub(crate) fn settle(&self, below: u64) -> Option<Settlement> {
        self.acks
            .lock()
            .unsent
            .as_mut()
            .map(|unsent| unsent.settle(below))
    }

    /// The owner is not registered any more.
    pub(crate) fn end(&self) {
        self.has_ended.store(true, Ordering::Release);
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.has_ended.load(Ordering::Acquire)
    }

    /// The client may have all messages with smaller sequence numbers.
    pub(crate) fn note_sent(&self, below: u64) {
        self.sent_below.fetch_max(below, Ordering::AcqRel);
    }

    /// The client has none of the messages from this sequence number on, although they were fetched.
    pub(crate) fn note_withheld(&self, from: u64) {
        self.sent_below.fetch_min(from, Ordering::AcqRel);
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

    pub(crate) fn handoff(&self) -> MutexGuard<'_, Handoff> {
        self.handoff.lock()
    }

    /// The next fetch reads the rows.
    pub(crate) fn close_handoff(&self) {
        self.handoff().offer(None);
    }

    /// Notes that a commit has changed the queue. Returns whether this is its first change.
    pub(crate) fn note_change(&self, commit: u64, appended: Option<Appended>) -> bool {
        self.handoff().offer(appended);
        self.commit.swap(commit, Ordering::Relaxed) != commit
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

    /// The same without a caller that waits. Returns whether the session has to be listed as delayed.
    pub(crate) fn delay_ack(&self, below: u64) -> bool {
        let mut acks = self.acks.lock();
        acks.delayed = acks.delayed.max(below);
        !std::mem::replace(&mut acks.is_delayed, true)
    }

    /// The next commit acknowledges all messages with smaller sequence numbers.
    pub(crate) fn note_requested(&self, below: u64) {
        let mut acks = self.acks.lock();
        acks.requested = acks.requested.max(below);
    }

    pub(crate) fn note_urgent(&self, below: u64) {
        let mut acks = self.acks.lock();
        acks.urgent = acks.urgent.max(below);
    }

    /// Whether the acknowledgement of an urgent message is not committed yet.
    pub(crate) fn has_urgent_acks(&self) -> bool {
        let acks = self.acks.lock();
        acks.urgent > acks.done
    }

    /// The session is not listed as delayed any more. Returns its delayed acknowledgement, unless that is committed.
    pub(crate) fn take_delayed_ack(&self) -> Option<u64> {
        let mut acks = self.acks.lock();
        acks.is_delayed = false;
        (acks.delayed > acks.done).then_some(acks.delayed)
    }

    /// The sequence number below which messages are acknowledged, unless that is committed.
    pub(crate) fn unstored_ack(&self) -> Option<u64> {
        let acks = self.acks.lock();
        Some(acks.requested.max(acks.delayed)).filter(|below| *below > acks.done)
    }

    /// It is committed that all messages with smaller sequence numbers are acknowledged.
    pub(crate) fn note_ack_stored(&self, below: u64) {
        let mut acks = self.acks.lock();
        acks.done = acks.done.max(below);
    }

    /// Resolves when the next commit has ended. Call it before [`request_ack`](Self::request_ack).
    pub(crate) fn commit_ended(&self) -> tokio::sync::futures::Notified<'_> {
        self.commit_ended.notified()
    }
}

impl AckCommit<'_> {
    /// Everything below [`Self::below`] is committed.
    pub(crate) fn finish(self) {
        self.progress.note_ack_stored(self.below);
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
