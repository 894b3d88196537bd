//! Takes over the stored subscriptions of a resumed session.

use std::sync::Arc;

use tessera_inbox::{NewSubscription, StoredSubscription, SubscriptionState};
use tessera_mqtt::FilterSpec;
use tessera_session::QUEUE_PREFIX;

use super::Subscriber;
use super::error::{SubscribeError, UnknownOutcome, end_without_answer};
use crate::connection::session::read_rights::yield_between_judgements;
use crate::connection::session::subscriptions::SubscriptionLocation;
use crate::connection::{End, Serving};
use crate::outbox::EndReason;

impl Serving {
    /// Writes CONNACK, then loads the subscriptions of a resumed session. The client's next packets wait for that.
    pub(crate) async fn load_subscriptions(&mut self) -> Result<(), End> {
        self.write()?;
        // Another node may have been told already that this connection submits nothing more.
        if let Some(reason) = self.session.outbox.fenced() {
            return Err(End::Server(reason));
        }
        if self.session.inbox.is_resumed() {
            let outbox = Arc::clone(&self.session.outbox);
            let (writer, mut subscriber) = self.split(&outbox);
            writer.write_during(subscriber.load_subscriptions()).await?;
        }
        self.session.note_subscriptions();
        let checked = self.session.check_subscriptions(&self.state).await;
        checked.map_err(End::Server)
    }
}

impl Subscriber<'_> {
    /// Loads the stored subscriptions page by page.
    async fn load_subscriptions(&mut self) -> Result<(), End> {
        let (mut after, mut are_denials_final) = (None, !self.state.confirms_denials());
        loop {
            let (inbox, session) = (&self.state.inbox, self.stored());
            let page = inbox.subscriptions(session, after.as_ref()).await;
            let page = page.map_err(|error| end_without_answer(&error))?;
            let Some(last) = page.last() else {
                return Ok(());
            };
            after = Some(last.filter.clone());
            let (kept, removed) = self.judge_page(page, &mut are_denials_final).await?;
            let taken = self.take_over_page(kept, removed).await;
            taken.map_err(|error| end_without_answer(&error))?;
        }
    }

    /// Divides stored subscriptions into those that the client may keep, and the filters of the others.
    async fn judge_page(
        &mut self,
        page: Vec<StoredSubscription>,
        are_denials_final: &mut bool,
    ) -> Result<(Vec<StoredSubscription>, Vec<FilterSpec>), End> {
        let (mut kept, mut removed) = (Vec::with_capacity(page.len()), Vec::new());
        for (at, stored) in page.into_iter().enumerate() {
            let mut is_allowed = self.is_allowed(&stored.filter);
            if !is_allowed && !std::mem::replace(are_denials_final, true) {
                Box::pin(self.catch_up_rights()).await?;
                is_allowed = self.is_allowed(&stored.filter);
            }
            // A message that one member must not get would be lost for its whole group.
            if is_dead(&stored.filter) || (!is_allowed && stored.filter.is_shared()) {
                removed.push(stored.filter);
            } else {
                if !is_allowed {
                    self.session.keeps_denied_subscriptions = true;
                    self.session.outbox.start_filtering(&self.state.login);
                }
                kept.push(stored);
            }
            yield_between_judgements(at + 1, &self.session.device).await;
        }
        Ok((kept, removed))
    }

    fn is_allowed(&self, filter: &FilterSpec) -> bool {
        let session = &self.session;
        session.is_integration() || session.may_subscribe(filter, session.wide_subscriptions())
    }

    /// Takes over the policy and the setting under which other nodes may have granted the stored subscriptions.
    async fn catch_up_rights(&mut self) -> Result<(), End> {
        self.session.run_keep_alive(self.state, false);
        let caught_up = self.state.catch_up_config(self.tenant.id).await;
        caught_up.map_err(|_lag| End::Server(EndReason::ConfigBehind))?;
        if self.tenant.filters_messages() {
            self.session.outbox.start_filtering(&self.state.login);
        }
        let updated = self.session.update_policy(&self.state.login);
        updated.map_err(End::Server)
    }

    /// Removes the subscriptions that cannot stay, and finishes changes that an earlier connection began. If
    /// that fails the connection must end: its routes would differ from the subscriptions that it answers for.
    async fn take_over_page(
        &mut self,
        kept: Vec<StoredSubscription>,
        removed: Vec<FilterSpec>,
    ) -> Result<(), UnknownOutcome> {
        let (mut leaving, mut intended) = (Vec::new(), Vec::new());
        for stored in kept {
            let StoredSubscription {
                filter,
                options,
                subscription_id,
                state: stage,
            } = stored;
            match stage {
                SubscriptionState::Leaving => {
                    leaving.push(filter);
                    continue;
                }
                SubscriptionState::Intended => intended.push(NewSubscription {
                    filter: filter.clone(),
                    options,
                    subscription_id,
                }),
                SubscriptionState::Confirmed => {}
            }
            self.join_shared(&filter, options.qos);
            let known = &mut self.session.subscriptions;
            known.insert(&filter, SubscriptionLocation::Inbox);
        }
        self.remove_stored(removed).await?;
        self.remove_routes(leaving).await?;
        let intended: Vec<_> = intended.iter().collect();
        match self.add_routes(&intended).await {
            Ok(()) => Ok(()),
            Err(SubscribeError::Unknown(error)) if !error.is_disk_full() => Err(error),
            // A client must be able to take its messages while the disk is full, because that makes room.
            Err(error) => {
                tracing::warn!(tenant = %self.tenant.id, %error, "routes of stored subscriptions not added");
                Ok(())
            }
        }
    }
}

/// An older version granted `$queue/…` as a plain filter. It gets no message, and UNSUBSCRIBE cannot name it.
fn is_dead(filter: &FilterSpec) -> bool {
    !filter.is_shared() && filter.filter.as_bytes().starts_with(QUEUE_PREFIX)
}
