//! Shared subscriptions that a session keeps while its policy denies them.
//!
//! A message that such a member took would be lost for its whole group. So its route is paused, and it counts as absent. Its
//! subscription is not confirmed meanwhile, so whichever connection has the session next writes the route again.

use std::sync::Arc;

use tessera_inbox::{Fetched, NewSubscription, Queued};

use super::Subscriber;
use super::error::{SubscribeError, UnknownOutcome, end_without_answer};
use crate::connection::session::read_rights::yield_between_judgements;
use crate::connection::{End, Serving, Session};

impl Serving {
    /// Lets the client take the messages of those paused subscriptions that its policy allows again.
    pub(crate) async fn unpause_allowed(&mut self) -> Result<(), End> {
        let outbox = Arc::clone(&self.session.outbox);
        let (writer, mut subscriber) = self.split(&outbox);
        let unpaused = writer.write_during(subscriber.unpause_allowed()).await;
        unpaused.map_err(|error| end_without_answer(&error))
    }
}

impl Subscriber<'_> {
    /// `confirmed` have taken messages until now. The routes of `unconfirmed` may be paused already.
    pub(super) async fn pause(
        &mut self,
        confirmed: &[NewSubscription],
        unconfirmed: &[NewSubscription],
    ) -> Result<(), SubscribeError> {
        let all = Vec::from_iter(confirmed.iter().chain(unconfirmed));
        if all.is_empty() {
            return Ok(());
        }
        self.session.shared_memberships.pause(&all);
        if !confirmed.is_empty() {
            let inbox = &self.state.inbox;
            inbox.subscribe_granted(self.stored(), confirmed).await?;
        }
        self.write_routes(&all, true).await?;
        if !confirmed.is_empty() {
            self.session.shared_memberships.note_newly_paused();
        }
        Ok(())
    }

    async fn unpause_allowed(&mut self) -> Result<(), UnknownOutcome> {
        let (paused, mut allowed) = (self.session.shared_memberships.judge_paused(), Vec::new());
        for (at, subscription) in paused.into_iter().enumerate() {
            if self.is_allowed(&subscription.filter) {
                self.join_shared(&subscription.filter, subscription.options.qos);
                allowed.push(subscription);
            }
            yield_between_judgements(at + 1, &self.session.device).await;
        }
        let added = self.add_routes(&Vec::from_iter(&allowed)).await;
        self.go_on_unless_unknown(added)
    }
}

impl Session {
    /// Whether the client was given a message of a group between its CONNECT and the pause. Only the end of its connection
    /// returns that to the other members. The next connection finds the pause in force, so this happens once.
    pub(crate) fn must_return_shared(&self, fetched: &Fetched) -> bool {
        let is_unsent = |queued: &Queued| queued.sequence >= self.inbox.resumed_below;
        let must_return =
            |queued: &Queued| queued.is_shared && is_unsent(queued) && !self.may_receive(queued);
        self.shared_memberships.is_newly_paused() && fetched.messages.iter().any(must_return)
    }
}
