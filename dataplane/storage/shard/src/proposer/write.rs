//! Gives batches to Raft on this node: those of its own proposer, and those of other nodes.

use std::sync::Arc;

use openraft::error::ClientWriteError;
use tokio::sync::oneshot;

use crate::commands::batch::EncodedBatch;
use crate::error::ProposeError;
use crate::log::raft_types::{OnComplete, WriteResult};
use crate::proposer::pace::{Write, write_all};
use crate::proposer::{Proposer, Redirect};
use crate::raft::{Raft, RunToCompletion};
use crate::wire::{BatchTiming, ForwardOutcome};

impl Proposer {
    /// Proposes the batches that are not sent yet.
    pub(super) async fn write_own(self: &Arc<Self>) {
        let Some(raft) = self.destination.raft() else {
            self.queue.lock().redirect = Some(Redirect(None));
            return self.wake.notify_one();
        };
        let (unsent, timing) = {
            let mut queue = self.queue.lock();
            queue.linger.note_response(None);
            (queue.in_flight.take_unsent(), queue.timing)
        };
        let write = |(number, batch)| {
            let sent = SentBatch {
                proposer: Arc::clone(self),
                number,
                is_answered: false,
            };
            let (raft, done) = (
                raft.clone(),
                OnComplete::new(move |result| sent.complete(result)),
            );
            Write { raft, batch, done }
        };
        let writes = Vec::from_iter(unsent.into_iter().map(write));
        match timing {
            _ if writes.is_empty() => {}
            BatchTiming::AtOnce => write_all(writes).await,
            // They have lingered until the release was due.
            BatchTiming::Paced => self.pace.release(writes).await,
        }
    }

    /// Proposes batches of another node's proposer, in order. Returns the outcome of each.
    pub(crate) async fn write_for_other_node(
        &self,
        raft: &Raft,
        batches: Vec<EncodedBatch>,
        timing: BatchTiming,
    ) -> Vec<ForwardOutcome> {
        let write = |batch| {
            let (told, answered) = oneshot::channel();
            // If this fails, nobody waits for the outcome any more.
            let done = OnComplete::new(move |result| drop(told.send(outcome(result))));
            let raft = raft.clone();
            (Write { raft, batch, done }, answered)
        };
        let (writes, waiting): (Vec<_>, Vec<_>) = batches.into_iter().map(write).unzip();
        match timing {
            BatchTiming::AtOnce => write_all(writes).await,
            BatchTiming::Paced => {
                let pace = Arc::clone(&self.pace);
                RunToCompletion::new(async move { pace.hold(writes).await }).await;
            }
        }
        let mut outcomes = Vec::with_capacity(waiting.len());
        for answered in waiting {
            outcomes.push(answered.await.unwrap_or(ForwardOutcome::Ended));
        }
        outcomes
    }
}

/// A batch that was given to Raft on this node.
struct SentBatch {
    proposer: Arc<Proposer>,
    number: u64,
    is_answered: bool,
}

impl SentBatch {
    /// Called when the batch is applied, or when Raft refuses it.
    fn complete(mut self, result: WriteResult) {
        self.is_answered = true;
        if let Ok(response) = &result {
            self.proposer
                .destination
                .note_applied(response.log_id.index);
        }
        match outcome(result) {
            ForwardOutcome::Reply(reply) => self.proposer.handle_reply(self.number, reply),
            ForwardOutcome::NotLeader(leader) => self.redirect(leader),
            ForwardOutcome::Ended => {}
        }
        if !self.proposer.queue.lock().awaits_commands() {
            self.proposer.wake.notify_one();
        }
    }

    fn redirect(&self, leader: Option<u64>) {
        let mut queue = self.proposer.queue.lock();
        queue.in_flight.set_unsent(self.number);
        queue.redirect = Some(Redirect(leader));
    }
}

impl Drop for SentBatch {
    /// Raft has stopped and dropped the batch.
    fn drop(&mut self) {
        let proposer = &self.proposer;
        match (self.is_answered, proposer.fence.is_tripped()) {
            (true, _) => {}
            (false, true) => proposer.end(&ProposeError::Fenced),
            (false, false) if proposer.destination.is_replica() => {
                proposer.end(&ProposeError::Closed);
            }
            // A gateway outlives the replica.
            (false, false) => {
                self.redirect(None);
                proposer.wake.notify_one();
            }
        }
    }
}

fn outcome(result: WriteResult) -> ForwardOutcome {
    match result {
        Ok(response) => ForwardOutcome::Reply(response.data),
        Err(
            ClientWriteError::ForwardToLeader(forward)
            | ClientWriteError::LogEntryDiscarded(forward),
        ) => ForwardOutcome::NotLeader(forward.leader_id),
        Err(
            ClientWriteError::ChangeMembershipError(_) | ClientWriteError::PreconditionFailed(_),
        ) => ForwardOutcome::NotLeader(None),
    }
}
