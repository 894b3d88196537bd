//! Hands consecutive messages of the client to many stored queues together ([`crate::publish::interleaving`]).
//!
//! Each receiver gets them in their order, because no message passes the one before it. Nothing waits while they take turns.
//! If one would have to, they are finished one after the other, as all other messages are.

use std::sync::Arc;

use tessera_inbox::SHARED_TARGETS_MAX;

use super::look_ahead::LookAhead;
use super::{LargeFanOut, ReceivedPublish};
use crate::connection::turn::WORK_MAX;
use crate::connection::{End, Serving, Step};
use crate::publish::interleaving::{Interleaving, receivers_per_command};
use crate::publish::route::{ClientTerms, FanOut, Publication};
use crate::publish::targets::Targets;

/// Commands that are filled before other tasks run.
const COMMANDS_PER_TURN: usize = WORK_MAX as usize / SHARED_TARGETS_MAX;

impl Serving {
    /// Hands a message to its receivers, together with those behind it that can join it. They had arrived when its receivers were
    /// found, so these are theirs too. Returns the step of the next packet.
    pub(crate) async fn fan_out_interleaved(
        &mut self,
        first: LargeFanOut,
    ) -> Result<Option<Box<Step>>, End> {
        let Some(targets) = first.targets.clone() else {
            return self.fan_out_in_turns(first).await.map(|()| None);
        };
        let limits = Arc::clone(&self.session.tenant.limits);
        let mut interleaving = Interleaving::new(&first.publication.message, targets.len());
        let LookAhead { publishes, next } =
            self.look_ahead(|_, next| interleaving.add(&next.message, &limits));
        self.turn.note_work(publishes.len() * targets.len());
        let successors = publishes.into_iter().map(|one| successor_of(&first, one));
        let mut messages = Vec::from_iter(successors);
        messages.insert(0, first);
        if messages.len() > 1 {
            self.take_turns(&mut messages, &targets).await;
        }
        for mut message in messages {
            // The receivers may have been found while this node had no lease.
            message.targets.take_if(|_| !message.fan_out.has_begun());
            self.complete_ready()?;
            self.fan_out_in_turns(message).await?;
        }
        self.handle_next(next)
    }

    /// Serves the sessions of this node and the stored queues, until a message has to wait.
    async fn take_turns(&mut self, messages: &mut [LargeFanOut], targets: &Targets) {
        let receivers = targets.local.len() + targets.inboxes.len();
        let step = receivers_per_command(messages.len());
        for (command, begin) in (1..).zip((0..receivers).step_by(step)) {
            let (state, tenant) = (&self.state, &self.session.tenant);
            let span = (targets, receivers.min(begin + step));
            for message in &mut *messages {
                let (fan_out, publication) = (&mut message.fan_out, &message.publication);
                fan_out.check_room_again();
                if !fan_out.interleaved_turn(state, tenant, publication, span, self.now) {
                    return;
                }
            }
            self.submit_batches();
            if command % COMMANDS_PER_TURN == 0 {
                self.next_turn().await;
                self.now = self.state.clock.now();
            }
        }
    }
}

/// A later message of the same publisher for the same receivers.
fn successor_of(first: &LargeFanOut, received: ReceivedPublish) -> LargeFanOut {
    let terms = ClientTerms {
        has_pending_predecessor: true,
        ..ClientTerms::default()
    };
    LargeFanOut {
        ticket: received.publish.ticket,
        qos2: None,
        publication: Publication {
            message: received.publish.message,
            expires_at: received.expires_at,
            writer: first.publication.writer,
            origin: None,
            refusable: true,
        },
        targets: first.targets.clone(),
        may_interleave: false,
        fan_out: FanOut::of_client(None, terms),
    }
}
