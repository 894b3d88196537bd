//! Goes on with the work that the connection has waited for.

use crate::connection::session::completions::{Completion, PublishError};
use crate::connection::{End, Serving};

impl Serving {
    /// Handles what was completed while the connection waited for something else. It must be called before the next
    /// publish: if an earlier one failed and has to be sent again, the next one must not overtake it.
    pub(crate) fn complete_ready(&mut self) -> Result<(), End> {
        match self.session.completions.take_ready() {
            None => Ok(()),
            Some(completion) => self.complete(completion),
        }
    }

    /// Handles a completion, and all others that are ready.
    pub(crate) fn complete(&mut self, completion: Completion) -> Result<(), End> {
        let mut next = Some(completion);
        while let Some(completion) = next {
            self.complete_one(completion)?;
            next = self.session.completions.take_ready();
        }
        self.pass_on_acknowledgements();
        Ok(())
    }

    pub(crate) fn complete_one(&mut self, completion: Completion) -> Result<(), End> {
        match completion {
            Completion::Stored(publish, stored) => return self.complete_stored(publish, stored),
            Completion::Publish(publish, Err(PublishError::NotStored(error)))
                if self.await_room(publish, &error) => {}
            Completion::Publish(publish, outcome) => {
                return self.complete_pending(publish, outcome);
            }
            Completion::Released {
                packet_ids,
                outcome,
            } => {
                outcome.map_err(|error| End::unknown_outcome(&error))?;
                for packet_id in packet_ids {
                    self.link.complete_release(packet_id);
                }
            }
            Completion::Received { sequences, outcome } => {
                outcome.map_err(|error| End::unknown_outcome(&error))?;
                for sequence in sequences {
                    self.session.write_pubrel(sequence);
                }
            }
            Completion::StoredQos0 { needs_flush } => {
                self.session.pending_qos0 -= 1;
                self.session.needs_flush |= needs_flush;
            }
            Completion::TookShared { may_have_more } => {
                self.session.shared_memberships.note_taken(may_have_more);
            }
            Completion::Fetched(fetch) => self.session.note_fetched(&self.state, &fetch),
            Completion::Loaded(payload) => self.session.note_loaded(&self.state, payload),
            Completion::SkipPauseOver => self.session.inbox.is_fetch_suspended = false,
            Completion::NextTurn => {}
            Completion::DenialsFinal(below) => self.session.note_denials_final(below),
            Completion::Retained(page) => {
                match self.state.retain.is_remote() {
                    true => self.turn.note_remote_rows(page.rows()),
                    false => self.turn.note_rows(page.rows()),
                }
                let limits = &self.session.tenant.limits;
                self.session.replay.note_page(page, limits);
            }
            Completion::RetainedQueued(failed) => self.session.note_retained_queued(failed),
            Completion::Acknowledged { outcome } => {
                self.session.inbox.note_acknowledged(outcome.is_ok());
            }
        }
        Ok(())
    }
}
