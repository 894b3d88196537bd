//! Messages for the client: from its outbox to the stream.
//!
//! Publishers put live messages into the outbox themselves. The connection adds the others while the client has room: those of
//! its stored `queue`, `retained` ones, and those that wait for any member of a `shared` subscription.

mod bulk;
mod queue;
mod retained;
mod shared;
mod skipping;
mod stamps;
pub(super) mod writer;

use bytes::BytesMut;

use super::{End, Serving, Session};
use crate::outbox::{EndReason, Signals};
use crate::state::FrontendState;

impl Serving {
    /// Takes the messages for the client and writes them, as far as the network takes them now.
    pub(super) fn exchange(&mut self) -> Result<(), End> {
        loop {
            self.take_messages()?;
            let was_full = self.link.is_full();
            self.write()?;
            // Messages that found no room are still in the outbox, and no signal will tell of them again.
            if !was_full || self.link.is_full() {
                return Ok(());
            }
        }
    }

    /// Like [`exchange`](Self::exchange), but it also checks many subscriptions against a changed policy.
    pub(super) async fn exchange_in_turns(&mut self) -> Result<(), End> {
        self.exchange()?;
        while self.session.must_take_in_turns() {
            self.turn_permit = None;
            self.turn.note_rows(self.session.subscriptions.len());
            self.pause_keep_alive();
            let into = &mut self.link.unwritten;
            let taking = Box::pin(self.session.take_in_turns(&self.state, into));
            if let Some(reason) = taking.await {
                return Err(End::Server(reason));
            }
            self.exchange()?;
        }
        Ok(())
    }

    /// Takes messages from the outbox and from the inbox.
    pub(super) fn take_messages(&mut self) -> Result<(), End> {
        let (state, link, session) = (&self.state, &mut self.link, &mut self.session);
        loop {
            let end = match link.is_full() {
                true => session.outbox.end_reason(),
                false => session.take(state, &mut link.unwritten),
            };
            if let Some(reason) = end {
                return Err(End::Server(reason));
            }
            // What `fill_outbox` adds is taken in the next round.
            if link.is_full() || !session.fill_outbox(state) {
                return Ok(());
            }
        }
    }
}

impl Session {
    /// Moves the bytes in the outbox to the end of `into`. Returns the reason if the connection must end. After a change of
    /// the policy, a client with many subscriptions gets nothing before [`take_in_turns`](Self::take_in_turns).
    pub(super) fn take(&mut self, state: &FrontendState, into: &mut BytesMut) -> Option<EndReason> {
        let before = into.len();
        let signals = match self.has_many_subscriptions() {
            true => self.outbox.take_unless_changed(into),
            false => Some(self.outbox.take(into)),
        };
        let Some(signals) = signals else {
            // Publishes and stored messages are judged by the new policy meanwhile.
            let updated = self.update_policy(&state.login);
            let ended = self.withhold_if_denied(updated, into, before);
            return self.outbox.end_reason().or(ended);
        };
        self.note_signals(&signals);
        if !signals.credential_changed {
            return signals.end;
        }
        let checked = self.update_policy(&state.login).and_then(|()| {
            let wide = self.wide_subscriptions();
            let denied = self.first_denied_at_once(wide);
            self.finish_check(state, wide, denied.as_ref())
        });
        let denied = self.withhold_if_denied(checked, into, before);
        signals.end.or(denied)
    }

    /// Whether only [`take_in_turns`](Self::take_in_turns) can go on.
    pub(super) fn must_take_in_turns(&self) -> bool {
        self.has_many_subscriptions() && self.outbox.has_credential_changed()
    }

    /// Like [`take`](Self::take), but other tasks run while it checks the subscriptions against the changed policy.
    async fn take_in_turns(
        &mut self,
        state: &FrontendState,
        into: &mut BytesMut,
    ) -> Option<EndReason> {
        // Apart from `into`, so that nothing is written unchecked if this future is dropped.
        let mut taken = BytesMut::new();
        let signals = self.outbox.take(&mut taken);
        self.note_signals(&signals);
        let checked = match self.update_policy(&state.login) {
            Ok(()) => self.check_subscriptions(state).await,
            Err(reason) => Err(reason),
        };
        let denied = self.withhold_if_denied(checked, &mut taken, 0);
        into.unsplit(taken);
        signals.end.or(denied)
    }

    fn note_signals(&mut self, signals: &Signals) {
        if signals.available {
            self.inbox.note_available();
        }
        self.shared_memberships.note(signals);
    }

    /// Removes the bytes from `taken_at` on, and ends the connection, if its check has failed.
    fn withhold_if_denied(
        &self,
        checked: Result<(), EndReason>,
        bytes: &mut BytesMut,
        taken_at: usize,
    ) -> Option<EndReason> {
        let reason = checked.err()?;
        bytes.truncate(taken_at);
        self.outbox.end(reason);
        Some(reason)
    }
}
