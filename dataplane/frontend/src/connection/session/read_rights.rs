//! What a client may subscribe to, and which stored messages it may receive.
//!
//! By default the policy must allow every topic of a subscription, so live messages need no check. If the tenant's
//! setting `wide_subscriptions` is `filter`, it must allow only some of them, and the outbox checks each message.
//!
//! It does so too for a resumed session with a subscription that is denied now. That subscription stays, because the policy may
//! be wrong only for a moment, and most clients never subscribe again while their session is present. A shared one is paused.

use tessera_inbox::Queued;
use tessera_login::LoggedIn;
use tessera_mqtt::{FilterSpec, TopicFilter, TopicName};
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{Action, Statements, WideSubscriptions};

use super::Session;
use crate::outbox::EndReason;
use crate::state::FrontendState;

/// Filters that are compared with a policy before other tasks run. With a long policy, each can take 0.1 ms.
const JUDGED_PER_TURN: usize = 32;

/// Lets other tasks run if a turn's share of filters was judged before the one at this position.
pub(crate) async fn yield_between_judgements(position: usize, device: &LoggedIn) {
    if position > 0 && position.is_multiple_of(JUDGED_PER_TURN) && !device.may_do_all() {
        tokio::task::yield_now().await;
    }
}

impl Session {
    /// Whether the client may have this subscription. `wide` comes from [`Self::wide_subscriptions`].
    pub(crate) fn may_subscribe(&self, filter: &FilterSpec, wide: WideSubscriptions) -> bool {
        let topics = filter.filter.as_bytes();
        if !self.respects_integrations(filter) {
            return false;
        }
        match (filter.is_shared(), wide) {
            // A message that one member must not get would be lost for its whole group.
            (true, _) => self.may(Action::SubscribeShared, topics),
            (false, WideSubscriptions::Refuse) => self.may(Action::Subscribe, topics),
            (false, WideSubscriptions::Filter) => self.may_receive_some(&filter.filter),
        }
    }

    /// Whether a subscription respects the names of integrations. An integration shares only in its own group, and subscribes only
    /// with a persistent session, because messages for other sessions have no stamps.
    fn respects_integrations(&self, filter: &FilterSpec) -> bool {
        let own = self.device.integration();
        let is_own_group = filter.share.as_ref().is_none_or(|share| {
            owner_of(share.name.as_bytes()) == own && !(share.ordered && own.is_some())
        });
        is_own_group
            && owner_of(filter.filter.as_bytes()).is_none_or(|owner| Some(owner) == own)
            && (own.is_none() || self.inbox.is_persistent())
    }

    /// The tenant's setting, as far as this connection follows it yet.
    pub(crate) fn wide_subscriptions(&self) -> WideSubscriptions {
        match self.tenant.filters_messages() && self.outbox.is_filtering() {
            true => WideSubscriptions::Filter,
            false => WideSubscriptions::Refuse,
        }
    }

    /// Whether the subscriptions are too many to judge them in one turn.
    pub(crate) fn has_many_subscriptions(&self) -> bool {
        self.subscriptions.len() > JUDGED_PER_TURN
    }

    /// Of the subscriptions that one turn judges, the first that is denied and so ends the connection.
    pub(crate) fn first_denied_at_once(&self, wide: WideSubscriptions) -> Option<FilterSpec> {
        self.find_subscription_at_once(0, |session, filter| session.ends_connection(filter, wide))
    }

    /// The same of all subscriptions.
    pub(super) async fn first_denied(&mut self, wide: WideSubscriptions) -> Option<FilterSpec> {
        self.find_subscription(|session, filter| session.ends_connection(filter, wide))
            .await
    }

    /// The first subscription of which the policy denies some topics or all, also if it stays.
    pub(super) async fn first_not_wholly_allowed(&mut self) -> Option<FilterSpec> {
        let wide = WideSubscriptions::Refuse;
        self.find_subscription(|session, filter| !session.may_subscribe(filter, wide))
            .await
    }

    fn ends_connection(&self, filter: &FilterSpec, wide: WideSubscriptions) -> bool {
        let stays = match filter.is_shared() {
            true => self.shared_memberships.is_paused(filter),
            false => self.keeps_denied_subscriptions,
        };
        !stays && !self.may_subscribe(filter, wide)
    }

    /// It borrows the session mutably, because that is not `Sync`.
    async fn find_subscription(
        &mut self,
        is_denied: impl Fn(&Self, &FilterSpec) -> bool + Copy,
    ) -> Option<FilterSpec> {
        for from in (0..self.subscriptions.len()).step_by(JUDGED_PER_TURN) {
            yield_between_judgements(from, &self.device).await;
            if let Some(denied) = self.find_subscription_at_once(from, is_denied) {
                return Some(denied);
            }
        }
        None
    }

    fn find_subscription_at_once(
        &self,
        from: usize,
        is_denied: impl Fn(&Self, &FilterSpec) -> bool,
    ) -> Option<FilterSpec> {
        // An integration gives up its former filters itself, after it has subscribed to the new ones.
        if self.device.may_do_all() || self.is_integration() {
            return None;
        }
        let mut filters = self.subscriptions.filters_from(from).take(JUDGED_PER_TURN);
        filters.find(|filter| is_denied(self, filter))
    }

    /// Checks all subscriptions against the current policy and setting. An error: the connection must end.
    pub(crate) async fn check_subscriptions(
        &mut self,
        state: &FrontendState,
    ) -> Result<(), EndReason> {
        let wide = self.wide_subscriptions();
        let denied = self.first_denied(wide).await;
        self.finish_check(state, wide, denied.as_ref())
    }

    /// `denied` is what a check under the setting `wide` has found. An error: the connection must end.
    pub(crate) fn finish_check(
        &self,
        state: &FrontendState,
        wide: WideSubscriptions,
        denied: Option<&FilterSpec>,
    ) -> Result<(), EndReason> {
        if denied.is_some() {
            return Err(EndReason::SubscriptionDenied);
        }
        if wide == WideSubscriptions::Refuse && !self.keeps_denied_subscriptions {
            self.outbox.stop_filtering();
            self.filter_if_set(state);
        }
        Ok(())
    }

    /// Has the outbox filter messages if the tenant's setting says so.
    pub(crate) fn filter_if_set(&self, state: &FrontendState) {
        if self.tenant.filters_messages() {
            self.outbox.start_filtering(&state.login);
            self.note_subscriptions();
        }
    }

    /// Whether a retained message of this topic may be sent to the client.
    pub(crate) fn may_receive_retained(&self, topic: &TopicName) -> bool {
        self.may(Action::Subscribe, topic.as_bytes())
    }

    /// Whether a message that was stored for the client may be sent to it now. A topic with disallowed characters can
    /// only come from an older version. Many clients close the connection when they get one, so it goes only to
    /// clients that subscribe to exactly this topic.
    pub(crate) fn may_receive(&self, queued: &Queued) -> bool {
        let topic = queued.message.topic.as_bytes();
        let subscribes_exactly = || {
            let mut filters = self.subscriptions.filters();
            filters.any(|spec| spec.filter.as_bytes() == topic)
        };
        let may = |action| self.may(action, topic);
        // An integration still gets what was queued for its former filters.
        (self.is_integration()
            || may(Action::Subscribe)
            || (queued.is_shared && may(Action::SubscribeShared)))
            && (!queued.message.has_disallowed_characters() || subscribes_exactly())
    }

    fn may_receive_some(&self, filter: &TopicFilter) -> bool {
        let LoggedIn { identity, policy } = &self.device;
        let (client_id, filter) = (self.outbox.client().as_bytes(), filter.as_bytes());
        let username = &identity.username;
        let allows =
            |own: &Statements| own.judge_filtered(username, client_id, filter).is_allowed();
        policy
            .judge_filtered(username, client_id, filter)
            .is_allowed()
            && identity.token_statements().is_none_or(allows)
    }
}
