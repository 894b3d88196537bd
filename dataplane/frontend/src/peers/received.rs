//! Which batches of other front ends have arrived: each is to be delivered once, in order.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tessera_dist::NodeSession;
use tessera_tenancy::NodeId;
use tokio::sync::{Mutex, MutexGuard, Notify};
use tokio::time::{Instant, timeout_at};

use super::held::HeldItems;
use super::parts::Reassembly;
use super::wire::{Copies, HeldReport, Response};

/// How long a batch waits for a one-way batch that it has overtaken. Each request is handled in a task of its own.
const GAP_WAIT_MAX: Duration = Duration::from_millis(20);

/// How a batch was sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BatchKind {
    /// In a call, after all earlier batches were answered or given up.
    Plain,
    /// Without a response.
    OneWay,
    /// In a call that follows one-way batches.
    Confirming,
}

/// The last batch that one node sent for one tenant.
#[derive(Debug, Default)]
pub(crate) struct LastBatch {
    /// The sender's node session, and its stream within that. A later stream has a larger pair.
    stream: (u64, u64),
    sequence: u64,
    /// Its response, which is sent again if the batch is.
    copies: Copies,
    report: Option<HeldReport>,
    /// Those of one-way batches, for the next response.
    unreported_copies: Copies,
    /// Notified when `sequence` has grown.
    advanced: Arc<Notify>,
    /// The messages of this stream that wait behind full queues.
    pub(crate) held: HeldItems,
    /// The parts of a large payload that have come in this stream.
    pub(crate) reassembly: Reassembly,
}

/// The last batches for one tenant, by sender. A sender's entry is locked while a batch of it is delivered.
pub(crate) type ReceivedStreams = parking_lot::Mutex<BTreeMap<NodeId, Arc<Mutex<LastBatch>>>>;

/// Forgets the senders whose node sessions have ended. Each start of an ephemeral node has a new id.
pub(crate) fn forget_ended_senders(
    streams: &ReceivedStreams,
    is_live: impl Fn(NodeSession) -> bool,
) {
    streams.lock().retain(|node, last| {
        // Otherwise a batch of this sender is being delivered.
        Arc::get_mut(last).is_none_or(|last| {
            let (node, number) = (*node, last.get_mut().stream.0);
            is_live(NodeSession { node, number })
        })
    });
}

/// What is to be done with a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BatchState {
    /// It is to be delivered.
    New,
    /// It was delivered, and the sender does not know yet.
    Delivered,
    /// The sender has sent later ones: nobody waits for the answer.
    Outdated,
    /// A one-way batch before it is missing.
    Early,
}

impl LastBatch {
    /// Locks the last batch for another one. If that is [early](BatchState::Early), it first waits a little.
    pub(crate) async fn lock_for(
        last: &Mutex<Self>,
        stream: (u64, u64),
        sequence: u64,
        kind: BatchKind,
    ) -> MutexGuard<'_, Self> {
        let deadline = Instant::now() + GAP_WAIT_MAX;
        loop {
            let locked = last.lock().await;
            if locked.stream != stream || !locked.is_early(sequence, kind) {
                return locked;
            }
            let advanced = Arc::clone(&locked.advanced).notified_owned();
            drop(locked);
            if timeout_at(deadline, advanced).await.is_err() {
                return last.lock().await;
            }
        }
    }

    /// A node forgets its streams with the tenant's last connection. Then any batch may be the first, because asking for
    /// the earlier ones could deliver them twice.
    fn is_early(&self, sequence: u64, kind: BatchKind) -> bool {
        kind != BatchKind::Plain && self.sequence > 0 && sequence.saturating_sub(self.sequence) > 1
    }

    /// Compares a batch with the last one. A new stream begins here.
    pub(crate) fn check(
        &mut self,
        stream: (u64, u64),
        sequence: u64,
        kind: BatchKind,
    ) -> BatchState {
        if stream > self.stream {
            *self = Self {
                stream,
                ..Self::default()
            };
        }
        if stream < self.stream || sequence < self.sequence {
            BatchState::Outdated
        } else if sequence == self.sequence {
            BatchState::Delivered
        } else if self.is_early(sequence, kind) {
            BatchState::Early
        } else {
            BatchState::New
        }
    }

    /// A batch of the current stream was delivered.
    pub(crate) fn note_delivered(&mut self, sequence: u64, kind: BatchKind, copies: Copies) {
        debug_assert!(sequence > self.sequence, "each batch is delivered once");
        self.sequence = sequence;
        self.unreported_copies.add_all(copies);
        (self.copies, self.report) = match kind {
            BatchKind::OneWay => (Copies::default(), None),
            BatchKind::Plain | BatchKind::Confirming => (
                std::mem::take(&mut self.unreported_copies),
                self.held.take_report(),
            ),
        };
        self.advanced.notify_waiters();
    }

    /// The response to the last batch.
    pub(crate) fn response(&self) -> Response {
        match &self.report {
            None => Response::Delivered(self.copies),
            Some(report) => Response::Holding(self.copies, report.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_batch_is_new_once_and_later_streams_win() {
        let mut last = LastBatch::default();
        for (stream, sequence, state) in [
            ((1, 1), 1, BatchState::New),
            ((1, 1), 1, BatchState::Delivered),
            ((1, 1), 2, BatchState::New),
            ((1, 1), 1, BatchState::Outdated),
            ((1, 2), 1, BatchState::New),
            ((1, 1), 3, BatchState::Outdated),
            ((2, 1), 1, BatchState::New),
            ((2, 1), 1, BatchState::Delivered),
        ] {
            assert_eq!(
                last.check(stream, sequence, BatchKind::Plain),
                state,
                "{stream:?} {sequence}"
            );
            if state == BatchState::New {
                last.note_delivered(sequence, BatchKind::Plain, Copies::default());
            }
        }
    }

    #[test]
    fn a_confirmation_needs_all_one_way_batches_and_reports_their_copies() {
        let (mut last, copies) = (
            LastBatch::default(),
            Copies {
                messages: 1,
                bytes: 1,
            },
        );
        for (sequence, kind, state) in [
            (1, BatchKind::Plain, BatchState::New),
            (3, BatchKind::OneWay, BatchState::Early),
            (2, BatchKind::OneWay, BatchState::New),
            (4, BatchKind::Confirming, BatchState::Early),
            (3, BatchKind::OneWay, BatchState::New),
            (4, BatchKind::Confirming, BatchState::New),
        ] {
            assert_eq!(last.check((1, 1), sequence, kind), state, "{sequence}");
            if state == BatchState::New {
                last.note_delivered(sequence, kind, copies);
            }
        }
        assert!(matches!(last.response(), Response::Delivered(copies) if copies.messages == 3));
    }

    #[test]
    fn a_sender_is_forgotten_when_its_session_has_ended_and_no_batch_of_it_is_delivered() {
        let streams = ReceivedStreams::default();
        streams
            .lock()
            .extend([1, 2, 3].map(|node| (NodeId(node), Arc::default())));
        let _delivering = Arc::clone(&streams.lock()[&NodeId(3)]);
        forget_ended_senders(&streams, |session| session.node == NodeId(2));
        assert!(streams.lock().keys().eq(&[NodeId(2), NodeId(3)]));
    }
}
