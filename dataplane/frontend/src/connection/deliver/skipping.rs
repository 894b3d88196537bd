//! Which fetched messages are not sent to the client: those that a policy denies, and those that it has got another way.

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::{Fetched, Queued};
use tessera_mqtt::Qos;

use crate::connection::Session;
use crate::connection::session::completions::Completion;
use crate::connection::session::rights::end_behind;
use crate::outbox::WillPath;
use crate::state::FrontendState;
use crate::state::config_lag::ConfigLag;
use crate::tenant::publisher_rights::RightsUnreadable;

/// Skipped messages of one fetch that the inbox is told of. More than that count as sent.
const SKIPPED_MAX: usize = 1024;
/// Skipped messages take no room in the client's window, so only this ends a walk through a queue that is full of them.
const SKIPPED_PER_TURN: u64 = 512;
/// The pause after so many. It is a timer, because a completion that only yields can be polled twice in one turn.
const SKIP_PAUSE: Duration = Duration::from_millis(1);

impl Session {
    /// Adds the sequence numbers of wills that the client has got at QoS 0 already, and keeps the list in order.
    pub(super) fn add_repeated_wills(&self, messages: &[Queued], superseded: &mut Vec<u64>) {
        for queued in messages {
            if let Some(will) = queued.will
                && !self.outbox.admit_will(will, WillPath::Queue)
                && !self.may_be_in_handshake(queued)
            {
                superseded.push(queued.sequence);
                superseded.sort_unstable();
            }
        }
    }

    /// Whether an earlier connection may have sent this QoS 2 message. Then its handshake must be finished.
    pub(super) fn may_be_in_handshake(&self, queued: &Queued) -> bool {
        queued.qos == Qos::ExactlyOnce && queued.sequence < self.inbox.resumed_below
    }

    /// Has the inbox mark QoS 2 messages that were skipped while an earlier message is not acknowledged. Without the
    /// mark, the session's next owner would think that they were sent, and would continue their handshake. Superseded
    /// messages are marked at every QoS, because the next owner would send them.
    pub(super) fn mark_skipped(
        &mut self,
        state: &Arc<FrontendState>,
        fetched: &Fetched,
        denied: &[u64],
        superseded: Vec<u64>,
    ) {
        if self.inbox.has_shared_queue {
            return;
        }
        let acknowledged = self
            .outbox
            .inspect(|outbound, _bytes| outbound.acknowledged_below())
            .0;
        let denied = fetched.messages.iter().filter(|queued| {
            queued.qos == Qos::ExactlyOnce && denied.binary_search(&queued.sequence).is_ok()
        });
        let denied = denied.map(|queued| queued.sequence);
        let skipped = fetched
            .unsent
            .iter()
            .copied()
            .chain(denied)
            .chain(superseded);
        let skipped: Vec<u64> = skipped
            .filter(|sequence| *sequence >= acknowledged)
            .take(SKIPPED_MAX)
            .collect();
        if skipped.is_empty() {
            return;
        }
        let (inbox, session) = (state.inbox.clone(), self.inbox.session.clone());
        let pending = &mut self.skipping.get_or_insert_default().marks;
        while pending.try_join_next().is_some() {}
        pending.spawn(async move {
            let marks = skipped
                .iter()
                .map(|sequence| inbox.completed(&session, *sequence));
            for marked in futures_util::future::join_all(marks).await {
                if let Err(error) = marked {
                    tracing::debug!(%error, "a message that was not sent counts as sent");
                }
            }
        });
    }

    /// The sequence numbers of messages that the client may not receive, or whose writers were purged,
    /// in order. A QoS 2 message that an earlier connection may have sent is not among them: its handshake must be
    /// finished.
    pub(crate) fn denied(
        &self,
        state: &FrontendState,
        fetched: &Fetched,
    ) -> Result<Vec<u64>, RightsUnreadable> {
        let (mut rights, mut denied) = (state.publisher_rights.of(self.tenant.id), Vec::new());
        for queued in &fetched.messages {
            let is_allowed = self.may_be_in_handshake(queued)
                || (self.may_receive(queued) && rights.may_deliver(queued.writer)?);
            if !is_allowed {
                denied.push(queued.sequence);
            }
        }
        Ok(denied)
    }

    /// Whether these denied messages may be dropped. They are in order.
    pub(crate) fn are_denials_final(&self, state: &FrontendState, denied: &[u64]) -> bool {
        let below = self
            .skipping
            .as_ref()
            .map_or(0, |own| own.denials_final_below);
        denied.last().is_none_or(|last| *last < below) || !state.confirms_denials()
    }

    /// Fetches nothing until this node has the configuration under which the present messages of the queue were stored.
    pub(super) fn confirm_denials(&mut self, state: &Arc<FrontendState>, fetched: &Fetched) {
        let (state, session) = (Arc::clone(state), self.inbox.session.clone());
        let fetched_below = fetched.next;
        self.inbox.is_fetch_suspended = true;
        self.completions.push(async move {
            // Without the end of the queue, the next fetch has to ask again.
            let queue_end = state.inbox.queues().end(&session).await.unwrap_or(0);
            let caught_up = state.catch_up_config(session.tenant).await;
            Completion::DenialsFinal(caught_up.map(|()| queue_end.max(fetched_below)))
        });
    }

    /// It does not fetch itself. The connection first takes the outbox's signal of a changed policy, so that the next fetch is
    /// judged by the new one.
    pub(crate) fn note_denials_final(&mut self, below: Result<u64, ConfigLag>) {
        match below {
            Ok(below) => {
                self.skipping.get_or_insert_default().denials_final_below = below;
                (self.inbox.available, self.inbox.is_fetch_suspended) = (true, false);
            }
            Err(lag) => end_behind(&self.outbox, lag),
        }
    }

    /// Counts messages that were read and not sent. After many, other tasks run before the next fetch.
    pub(super) fn note_skipped(&mut self, messages: u64) {
        if messages == 0 {
            return;
        }
        let since_pause = &mut self.skipping.get_or_insert_default().since_pause;
        *since_pause += messages;
        if *since_pause >= SKIPPED_PER_TURN {
            (*since_pause, self.inbox.is_fetch_suspended) = (0, true);
            self.completions.push(async {
                tokio::time::sleep(SKIP_PAUSE).await;
                Completion::SkipPauseOver
            });
        }
    }
}
