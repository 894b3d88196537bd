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

/// Stored subscriptions, by what becomes of them.
#[derive(Debug, Default)]
struct Judged {
    /// Each with whether it is [paused](super::paused).
    kept: Vec<(StoredSubscription, bool)>,
    removed: Vec<FilterSpec>,
}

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
            let judged = self.judge_page(page, &mut are_denials_final).await?;
            let taken = self.take_over_page(judged).await;
            taken.map_err(|error| end_without_answer(&error))?;
        }
    }

    async fn judge_page(
        &mut self,
        page: Vec<StoredSubscription>,
        are_denials_final: &mut bool,
    ) -> Result<Judged, End> {
        let mut judged = Judged::default();
        for (at, stored) in page.into_iter().enumerate() {
            let mut is_allowed = self.is_allowed(&stored.filter);
            if !is_allowed && !std::mem::replace(are_denials_final, true) {
                Box::pin(self.catch_up_rights()).await?;
                is_allowed = self.is_allowed(&stored.filter);
            }
            if is_dead(&stored.filter) {
                judged.removed.push(stored.filter);
            } else {
                if !is_allowed {
                    self.session.keeps_denied_subscriptions = true;
                    self.session.outbox.start_filtering(&self.state.login);
                }
                let is_paused = !is_allowed && stored.filter.is_shared();
                judged.kept.push((stored, is_paused));
            }
            yield_between_judgements(at + 1, &self.session.device).await;
        }
        Ok(judged)
    }

    pub(super) fn is_allowed(&self, filter: &FilterSpec) -> bool {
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
    async fn take_over_page(&mut self, judged: Judged) -> Result<(), UnknownOutcome> {
        let (mut leaving, mut intended) = (Vec::new(), Vec::new());
        let (mut to_pause, mut still_paused) = (Vec::new(), Vec::new());
        for (stored, is_paused) in judged.kept {
            let (filter, qos) = (stored.filter, stored.options.qos);
            let subscription = || NewSubscription {
                filter: filter.clone(),
                options: stored.options,
                subscription_id: stored.subscription_id,
            };
            match (stored.state, is_paused) {
                (SubscriptionState::Leaving, _) => {
                    leaving.push(filter);
                    continue;
                }
                (SubscriptionState::Intended, false) => intended.push(subscription()),
                (SubscriptionState::Intended, true) => still_paused.push(subscription()),
                (SubscriptionState::Confirmed, true) => to_pause.push(subscription()),
                (SubscriptionState::Confirmed, false) => {}
            }
            if !is_paused {
                self.join_shared(&filter, qos);
            }
            let known = &mut self.session.subscriptions;
            known.insert(&filter, SubscriptionLocation::Inbox);
        }
        let paused = self.pause(&to_pause, &still_paused).await;
        self.go_on_unless_unknown(paused)?;
        self.remove_stored(judged.removed).await?;
        self.remove_routes(leaving).await?;
        let added = self.add_routes(&Vec::from_iter(&intended)).await;
        self.go_on_unless_unknown(added)
    }

    /// What follows from a change of the routes that no packet of the client has asked for.
    pub(super) fn go_on_unless_unknown(
        &self,
        changed: Result<(), SubscribeError>,
    ) -> Result<(), UnknownOutcome> {
        match changed {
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
