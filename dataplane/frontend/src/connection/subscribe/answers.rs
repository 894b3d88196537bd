//! The answer to each filter of a SUBSCRIBE or UNSUBSCRIBE.

use std::collections::HashSet;

use tessera_inbox::NewSubscription;
use tessera_limits::{Refusal, TenantLimits};
use tessera_mqtt::{FilterSpec, ReasonCode, RetainHandling, SubscriptionId};
use tessera_session::{
    SubscribeEntry, SubscribeOutcome, SubscribeRequest, UnsubscribeRequest, sends_retained,
};
use tessera_shard::ReadError;
use tessera_tenancy::LimitCode;

use super::Subscriber;
use super::error::{SubscribeError, UnknownOutcome};
use super::routes::{Refusals, Storing};
use crate::connection::session::read_rights::yield_between_judgements;
use crate::connection::session::subscriptions::SubscriptionLocation;
use crate::outbox::Position;
use crate::publish::system_topics::{matches_figures, refresh_figures, why_silent};
use crate::tenant::retained_in_flight::Mark;

/// The outcome of each filter of one SUBSCRIBE, and what the SUBACK says about refusals.
#[derive(Debug, Default)]
pub(super) struct SubscribeResults {
    pub(super) outcomes: Vec<SubscribeOutcome>,
    /// The first limit that has refused one.
    pub(super) refusal: Option<Refusal>,
    /// The reason for the first refusal that is not due to a limit.
    pub(super) reason: Option<&'static str>,
}

/// The subscriptions of one packet that the client may have, each with its position in the packet.
#[derive(Debug, Default)]
struct Accepted {
    for_node: Vec<(usize, NewSubscription)>,
    for_inbox: Vec<(usize, NewSubscription)>,
    /// Filters that the client did not have before. `None`: [nothing depends on that](Subscriber::needs_new_filters).
    new: Option<HashSet<FilterSpec>>,
}

impl Subscriber<'_> {
    /// Returns the answer to each subscription. All of them are stored with one command.
    pub(super) async fn subscribe_all(
        &mut self,
        request: &SubscribeRequest,
    ) -> Result<SubscribeResults, UnknownOutcome> {
        self.session.filter_if_set(self.state);
        let since = self.start_recording().await?;
        let (mut accepted, mut results) = (Accepted::default(), SubscribeResults::default());
        accepted.new = self.needs_new_filters(request).then(HashSet::new);
        for (at, entry) in request.entries.iter().enumerate() {
            let id = request.subscription_id;
            let outcome = self.check((at, entry), id, &mut accepted, &mut results)?;
            results.outcomes.push(outcome);
            yield_between_judgements(at + 1, &self.session.device).await;
        }
        let (positions, new): (Vec<usize>, Vec<_>) = accepted.for_node.into_iter().unzip();
        let added = self.add_transient(&new).await;
        results.note_refusals(added, &positions, &self.tenant.limits)?;
        let (positions, new): (Vec<usize>, Vec<_>) = accepted.for_inbox.into_iter().unzip();
        let storing = match self.session.is_integration() {
            true => Storing::Granted,
            false => Storing::New,
        };
        let added = self.add_stored(&new, storing).await;
        results.note_refusals(added, &positions, &self.tenant.limits)?;
        self.state.until_suback_may_leave(self.tenant.id).await?;
        // Retained messages have no stamps, so an integration gets none.
        if !self.session.is_integration() {
            self.begin_replays(request, &results.outcomes, accepted.new, since);
        }
        let mut filters = request.entries.iter().flat_map(|entry| &entry.target);
        if filters.any(|filter| matches_figures(&filter.filter)) {
            Box::pin(refresh_figures(self.state, &self.tenant)).await;
        }
        Ok(results)
    }

    /// Has the outbox record the topics of live messages, before new subscriptions take effect.
    async fn start_recording(&mut self) -> Result<Position, ReadError> {
        let queue_end = match self.session.inbox.is_persistent() {
            true => self.state.inbox.queues().end(self.stored()).await?,
            false => 0,
        };
        self.session.replay.note_recording();
        Ok(self.session.outbox.start_recording(queue_end))
    }

    /// Has the retained messages sent for the granted subscriptions. All publishers must see these by now.
    fn begin_replays(
        &mut self,
        request: &SubscribeRequest,
        outcomes: &[SubscribeOutcome],
        mut new: Option<HashSet<FilterSpec>>,
        since: Position,
    ) {
        let (id, mut may_have_retained) = (request.subscription_id, None);
        for (entry, outcome) in request.entries.iter().zip(outcomes) {
            let (Ok(filter), Ok(_granted)) = (&entry.target, outcome) else {
                continue;
            };
            // `remove`: if a packet names a filter twice, only the first one is new.
            let is_new = new.as_mut().is_some_and(|new| new.remove(filter));
            if sends_retained(entry.options.retain_handling, is_new, filter.is_shared()) {
                self.session.replay.begin_system(filter, id);
                if *may_have_retained.get_or_insert_with(|| self.may_have_retained()) {
                    self.session.replay.begin(filter, entry.options, id, since);
                }
            }
        }
    }

    /// Whether the tenant may have a retained message, stored or on its way. If not, no filter needs a search.
    fn may_have_retained(&self) -> bool {
        let mark = Mark::now(&self.tenant.retained_in_flight);
        !(mark.is_settled() && self.state.retain.is_empty_at_once(self.tenant.id))
    }

    /// Whether it matters which filters the client has already: for its limit, or for their retained messages.
    fn needs_new_filters(&self, request: &SubscribeRequest) -> bool {
        let count = (self.session.subscriptions.len() + request.entries.len()) as u64;
        let mut handlings = request
            .entries
            .iter()
            .map(|entry| entry.options.retain_handling);
        count > self.subscriptions_max() || handlings.any(|one| one == RetainHandling::SendIfNew)
    }

    fn subscriptions_max(&self) -> u64 {
        let limits = &self.tenant.limits;
        limits.read(|values, _| values.at_most(LimitCode::ClientSubscriptionsMax))
    }

    /// Whether the client may have a subscription. If so, adds it to `accepted`.
    fn check(
        &self,
        (at, entry): (usize, &SubscribeEntry),
        subscription_id: Option<SubscriptionId>,
        accepted: &mut Accepted,
        results: &mut SubscribeResults,
    ) -> Result<SubscribeOutcome, ReadError> {
        let filter = match &entry.target {
            Ok(filter) => filter,
            Err(code) => return Ok(Err(*code)),
        };
        let wide = self.session.wide_subscriptions();
        if !self.session.may_subscribe(filter, wide) {
            let text = "the credential's policy does not allow this subscription";
            return Ok(results.refuse_with(ReasonCode::NotAuthorized, text));
        }
        if let Some(text) = why_silent(&filter.filter, &self.tenant.limits) {
            return Ok(results.refuse_with(ReasonCode::TopicFilterInvalid, text));
        }
        let known = &self.session.subscriptions;
        let is_new = |new: &HashSet<_>| !known.contains(filter) && !new.contains(filter);
        let earlier_new = accepted.new.as_mut().filter(|new| is_new(new));
        if let Some(earlier_new) = &earlier_new
            && !self.session.is_integration()
            && (known.len() + earlier_new.len()) as u64 >= self.subscriptions_max()
        {
            return Ok(results.refuse(&self.tenant.limits, LimitCode::ClientSubscriptionsMax));
        }
        let location = self.location_of(filter)?;
        if location == SubscriptionLocation::Inbox
            && !self.state.dist.can_have(filter, &self.receiver())
        {
            return Ok(Err(ReasonCode::UnspecifiedError));
        }
        if let Some(earlier_new) = earlier_new {
            earlier_new.insert(filter.clone());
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
    pub(super) async fn unsubscribe_all(
        &mut self,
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
            self.session.shared_memberships.leave(filter);
            let known = self.session.subscriptions.remove(filter);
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
        self.session.replay.forget(of_node.iter().chain(&of_inbox));
        self.remove_transient(of_node).await?;
        self.remove_stored(of_inbox).await?;
        self.state.until_unsuback_may_leave(self.tenant.id).await?;
        Ok(codes)
    }

    /// All members of a shared subscription have the same location. If one is stored, or another node or partition may have one,
    /// then transient sessions are stored members too, so that their messages are not lost with this process.
    fn location_of(&self, filter: &FilterSpec) -> Result<SubscriptionLocation, ReadError> {
        let has_members_elsewhere = self.state.peers.is_some() || self.tenant.id.is_spread();
        if self.session.inbox.is_persistent() || (filter.is_shared() && has_members_elsewhere) {
            return Ok(SubscriptionLocation::Inbox);
        }
        if !filter.is_shared() {
            return Ok(SubscriptionLocation::Node);
        }
        let shares = self.state.inbox.shares();
        let waiting = shares.queue_len(self.tenant.id, filter)?;
        Ok(match waiting {
            None => SubscriptionLocation::Node,
            Some(_) => SubscriptionLocation::Inbox,
        })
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
