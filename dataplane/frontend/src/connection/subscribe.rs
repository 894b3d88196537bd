//! SUBSCRIBE and UNSUBSCRIBE.

use std::collections::HashSet;
use std::sync::Arc;

use tessera_inbox::NewSubscription;
use tessera_limits::{Refusal, TenantLimits, TenantRate};
use tessera_mqtt::{FilterSpec, ReasonCode, SubscriptionId};
use tessera_session::{
    Detail, SubscribeEntry, SubscribeOutcome, SubscribeRequest, UnsubscribeRequest, sends_retained,
};
use tessera_shard::ReadError;
use tessera_tenancy::LimitCode;

use super::completions::detail_of;
use super::rate::debt_pause;
use super::reading::yield_between_judgements;
use super::session::Session;
use super::subscription_error::{SubscribeError, UnknownOutcome, end_without_answer};
use super::subscription_state::SubscriptionLocation;
use super::subscriptions::{Refusals, Storing};
use super::writer::WritePermit;
use super::{Connection, End};
use crate::publish::system_topics::{matches_figures, refresh_figures, why_silent};
use crate::state::FrontendState;

/// The outcome of each filter of one SUBSCRIBE, and what the SUBACK says about refusals.
#[derive(Debug, Default)]
pub(super) struct SubscribeResults {
    pub(super) outcomes: Vec<SubscribeOutcome>,
    /// The first limit that has refused one.
    refusal: Option<Refusal>,
    /// The reason for the first refusal that is not due to a limit.
    reason: Option<&'static str>,
}

impl Connection {
    pub(super) async fn subscribe(&mut self, request: SubscribeRequest) -> Result<(), End> {
        if let [entry] = &request.entries[..]
            && let Some(name) = self.response_lock_in(&entry.target)
        {
            let outcome = Box::pin(self.lock_response_topic(name)).await;
            self.inbound
                .write_suback(request.token, &[outcome], None, &mut self.unwritten);
            return Ok(());
        }
        let _span = tracing::debug_span!(
            "subscribe",
            otel.kind = "server",
            messaging.system = "mqtt",
            tessera.tenant = self
                .session
                .as_ref()
                .map(|session| display(session.tenant.id)),
        );
        let mut filters = request.entries.iter().map(|entry| &entry.target);
        let has_shared = filters.any(|filter| filter.as_ref().is_ok_and(FilterSpec::is_shared));
        self.pay_for_filters(request.entries.len(), has_shared)
            .await?;
        let SubscribeResults {
            outcomes,
            refusal,
            reason,
        } = self.add_subscriptions(&request).await?;
        if let Some(refusal) = &refusal {
            self.report_limit(refusal);
        }
        self.report_refused_subscription(&request, &outcomes);
        let detail = reason
            .map(Detail::text)
            .or_else(|| refusal.as_ref().map(detail_of))
            .or_else(|| request.refusal.map(|detail| *detail));
        let out = &mut self.unwritten;
        self.inbound
            .write_suback(request.token, &outcomes, detail.as_ref(), out);
        self.send_first_retained().await
    }

    /// Counts a packet with so many filters as work of the tenant, and waits while that is throttled.
    pub(super) async fn pay_for_request(&mut self, count: usize, has_shared: bool) {
        self.turn.note_filters(count);
        if self.state.peers.is_some() {
            self.turn.note_cluster_request(has_shared);
            if self.count_cost() {
                Box::pin(self.rest()).await;
            }
        }
    }

    /// Waits while the tenant is throttled or over its rate of filters, then charges these.
    async fn pay_for_filters(&mut self, count: usize, has_shared: bool) -> Result<(), End> {
        self.pay_for_request(count, has_shared).await;
        while let Some(session) = &self.session {
            let (limits, clock) = (&session.tenant.limits, self.state.clock);
            let now = clock.instant_at(clock.now());
            let Some(wait) = limits.wait_for(TenantRate::Subscribes, now) else {
                limits.pay(&[(TenantRate::Subscribes, count as u64)], now);
                if session.is_integration() {
                    self.state.note_spending(session.tenant.id);
                }
                break;
            };
            let pause = debt_pause(wait);
            if pause < wait && self.is_client_gone() {
                return Err(End::Lost);
            }
            Box::pin(self.serve_until(tokio::time::sleep(pause))).await?;
            self.complete_ready()?;
            self.exchange_in_turns().await?;
        }
        Ok(())
    }

    /// Returns the answer to each filter.
    pub(super) async fn add_subscriptions(
        &mut self,
        request: &SubscribeRequest,
    ) -> Result<SubscribeResults, End> {
        let Some(mut session) = self.session.take() else {
            return Err(End::Lost);
        };
        let (state, outbox) = (Arc::clone(&self.state), Arc::clone(&session.outbox));
        let permit = WritePermit {
            tenant: session.tenant.id,
            outbox: &outbox,
        };
        let subscribed = session.subscribe_all(&state, request);
        let outcomes = self.writer_with(permit).write_during(subscribed).await;
        session.note_subscriptions();
        self.session = Some(session);
        outcomes.map_err(|error| end_without_answer(&error))
    }

    pub(super) async fn unsubscribe(&mut self, request: UnsubscribeRequest) -> Result<(), End> {
        if let [entry] = &request.entries[..]
            && let Some(name) = self.response_lock_in(entry)
        {
            self.unlock_response_topic(name);
            self.inbound.write_unsuback(
                request.token,
                &[ReasonCode::Success],
                None,
                &mut self.unwritten,
            );
            return Ok(());
        }
        let has_shared = request.entries.iter().flatten().any(FilterSpec::is_shared);
        self.pay_for_filters(request.entries.len(), has_shared)
            .await?;
        let codes = self.remove_subscriptions(&request).await?;
        self.inbound
            .write_unsuback(request.token, &codes, None, &mut self.unwritten);
        Ok(())
    }

    /// Returns the answer to each filter.
    pub(super) async fn remove_subscriptions(
        &mut self,
        request: &UnsubscribeRequest,
    ) -> Result<Vec<ReasonCode>, End> {
        let Some(mut session) = self.session.take() else {
            return Err(End::Lost);
        };
        let (state, outbox) = (Arc::clone(&self.state), Arc::clone(&session.outbox));
        let permit = WritePermit {
            tenant: session.tenant.id,
            outbox: &outbox,
        };
        let unsubscribed = session.unsubscribe_all(&state, request);
        let codes = self.writer_with(permit).write_during(unsubscribed).await;
        session.note_subscriptions();
        self.session = Some(session);
        codes.map_err(|error| end_without_answer(&error))
    }
}

/// The subscriptions of one packet that the client may have, each with its position in the packet.
#[derive(Debug, Default)]
struct Accepted {
    for_node: Vec<(usize, NewSubscription)>,
    for_inbox: Vec<(usize, NewSubscription)>,
    /// Filters that the client did not have before.
    new: HashSet<FilterSpec>,
}

impl Session {
    /// Tells others how many subscriptions the client has.
    pub(super) fn note_subscriptions(&self) {
        self.outbox.note_subscriptions(self.subscriptions.len());
        self.outbox
            .note_shared_subscription(self.subscriptions.has_shared());
    }

    /// Returns the answer to each subscription. All of them are stored with one command.
    async fn subscribe_all(
        &mut self,
        state: &Arc<FrontendState>,
        request: &SubscribeRequest,
    ) -> Result<SubscribeResults, UnknownOutcome> {
        self.filter_if_set(state);
        let since = self.start_recording(state).await?;
        let (mut accepted, mut results) = (Accepted::default(), SubscribeResults::default());
        for (at, entry) in request.entries.iter().enumerate() {
            let id = request.subscription_id;
            let outcome = self.check(state, (at, entry), id, &mut accepted, &mut results)?;
            results.outcomes.push(outcome);
            yield_between_judgements(at + 1, &self.device).await;
        }
        let (positions, new): (Vec<usize>, Vec<_>) = accepted.for_node.into_iter().unzip();
        let added = self.add_transient(state, &new).await;
        results.note_refusals(added, &positions, &self.tenant.limits)?;
        let (positions, new): (Vec<usize>, Vec<_>) = accepted.for_inbox.into_iter().unzip();
        let storing = match self.is_integration() {
            true => Storing::Granted,
            false => Storing::New,
        };
        let added = self.add_stored(state, &new, storing).await;
        results.note_refusals(added, &positions, &self.tenant.limits)?;
        for (entry, outcome) in request.entries.iter().zip(&results.outcomes) {
            // Retained messages have no stamps, so an integration gets none.
            if let (Ok(filter), Ok(_granted)) = (&entry.target, outcome)
                && !self.is_integration()
            {
                let handling = entry.options.retain_handling;
                // `remove`: if a packet names a filter twice, only the first one is new.
                if sends_retained(handling, accepted.new.remove(filter), filter.is_shared()) {
                    let id = request.subscription_id;
                    self.replay.begin(filter, entry.options, id, since);
                }
            }
        }
        state.until_suback_may_leave(self.tenant.id).await?;
        let mut filters = request.entries.iter().flat_map(|entry| &entry.target);
        if filters.any(|filter| matches_figures(&filter.filter)) {
            Box::pin(refresh_figures(state, &self.tenant)).await;
        }
        Ok(results)
    }

    /// Whether the client may have a subscription. If so, adds it to `accepted`.
    fn check(
        &self,
        state: &FrontendState,
        (at, entry): (usize, &SubscribeEntry),
        subscription_id: Option<SubscriptionId>,
        accepted: &mut Accepted,
        results: &mut SubscribeResults,
    ) -> Result<SubscribeOutcome, ReadError> {
        let filter = match &entry.target {
            Ok(filter) => filter,
            Err(code) => return Ok(Err(*code)),
        };
        if !self.may_subscribe(filter, self.wide_subscriptions()) {
            let text = "the credential's policy does not allow this subscription";
            return Ok(results.refuse_with(ReasonCode::NotAuthorized, text));
        }
        if let Some(text) = why_silent(&filter.filter, &self.tenant.limits) {
            return Ok(results.refuse_with(ReasonCode::TopicFilterInvalid, text));
        }
        let known = &self.subscriptions;
        let is_known = known.contains(filter) || accepted.new.contains(filter);
        let (limits, limit) = (&self.tenant.limits, LimitCode::ClientSubscriptionsMax);
        let count = (known.len() + accepted.new.len()) as u64;
        if !is_known
            && !self.is_integration()
            && count >= limits.read(|values, _| values.at_most(limit))
        {
            return Ok(results.refuse(limits, limit));
        }
        let location = self.location_of(state, filter)?;
        if location == SubscriptionLocation::Inbox && !state.dist.can_have(filter, &self.receiver())
        {
            return Ok(Err(ReasonCode::UnspecifiedError));
        }
        if !is_known {
            accepted.new.insert(filter.clone());
        }
        let new = NewSubscription {
            filter: filter.clone(),
            options: entry.options,
            subscription_id,
        };
        match location {
            SubscriptionLocation::Node => accepted.for_node.push((at, new)),
            SubscriptionLocation::Inbox => accepted.for_inbox.push((at, new)),
        }
        Ok(Ok(entry.options.qos))
    }

    /// Returns the answer to each filter.
    async fn unsubscribe_all(
        &mut self,
        state: &Arc<FrontendState>,
        request: &UnsubscribeRequest,
    ) -> Result<Vec<ReasonCode>, UnknownOutcome> {
        let mut codes = Vec::with_capacity(request.entries.len());
        let (mut of_node, mut of_inbox) = (Vec::new(), Vec::new());
        for entry in &request.entries {
            let filter = match entry {
                Ok(filter) => filter,
                Err(code) => {
                    codes.push(*code);
                    continue;
                }
            };
            self.shared_memberships.leave(filter);
            let known = self.subscriptions.remove(filter);
            match known {
                None => {}
                Some(SubscriptionLocation::Inbox) => of_inbox.push(filter.clone()),
                Some(SubscriptionLocation::Node) => of_node.push(filter.clone()),
            }
            codes.push(match known {
                None => ReasonCode::NoSubscriptionExisted,
                Some(_) => ReasonCode::Success,
            });
        }
        self.replay.forget(of_node.iter().chain(&of_inbox));
        self.remove_transient(state, of_node).await?;
        self.remove_stored(state, of_inbox).await?;
        state.until_unsuback_may_leave(self.tenant.id).await?;
        Ok(codes)
    }

    /// All members of a shared subscription have the same location. If one is stored, or another node or partition may have one,
    /// then transient sessions are stored members too, so that their messages are not lost with this process.
    fn location_of(
        &self,
        state: &FrontendState,
        filter: &FilterSpec,
    ) -> Result<SubscriptionLocation, ReadError> {
        let has_members_elsewhere = state.peers.is_some() || self.tenant.id.is_spread();
        if self.inbox.is_persistent() || (filter.is_shared() && has_members_elsewhere) {
            return Ok(SubscriptionLocation::Inbox);
        }
        if !filter.is_shared() {
            return Ok(SubscriptionLocation::Node);
        }
        Ok(
            match state.inbox.shared_queue_len(self.tenant.id, filter)? {
                None => SubscriptionLocation::Node,
                Some(_) => SubscriptionLocation::Inbox,
            },
        )
    }
}

impl SubscribeResults {
    fn refuse_with(&mut self, code: ReasonCode, text: &'static str) -> SubscribeOutcome {
        self.reason.get_or_insert(text);
        Err(code)
    }

    fn refuse(&mut self, limits: &TenantLimits, limit: LimitCode) -> SubscribeOutcome {
        let refusal = limits.refuse(limit);
        self.refusal.get_or_insert(refusal);
        Err(ReasonCode::QuotaExceeded)
    }

    /// If subscriptions were refused, writes the reason into the outcomes at their positions.
    fn note_refusals(
        &mut self,
        added: Result<Refusals, SubscribeError>,
        positions: &[usize],
        limits: &TenantLimits,
    ) -> Result<(), UnknownOutcome> {
        let code = match &added {
            Ok(refusals) => {
                for (at, limit) in positions.iter().zip(refusals) {
                    if let Some(limit) = limit {
                        self.outcomes[*at] = self.refuse(limits, *limit);
                    }
                }
                return Ok(());
            }
            Err(SubscribeError::Unknown(error)) => return Err(error.clone()),
            Err(SubscribeError::Refused(_)) => ReasonCode::UnspecifiedError,
            Err(SubscribeError::DiskFull) => ReasonCode::QuotaExceeded,
        };
        tracing::debug!(refused = ?added, "subscriptions refused");
        for at in positions {
            self.outcomes[*at] = Err(code);
        }
        Ok(())
    }
}
