//! SUBSCRIBE and UNSUBSCRIBE.

mod answers;
mod error;
mod paused;
mod response_lock;
mod resume;
mod routes;

use std::sync::Arc;

use tessera_inbox::SessionRef;
use tessera_limits::TenantRate;
use tessera_mqtt::{FilterSpec, ReasonCode, SubscribeFilter};
use tessera_session::{Detail, SubscribeOutcome, SubscribeRequest, UnsubscribeRequest};

use self::answers::SubscribeResults;
use self::error::end_without_answer;
use super::deliver::writer::Writer;
use super::session::completions::detail_of;
use super::session::rate::debt_pause;
use super::{End, Serving, Session};
use crate::outbox::Outbox;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Changes the subscriptions of a session, which waits for the stores and for other nodes.
#[derive(Debug)]
pub(super) struct Subscriber<'a> {
    state: &'a Arc<FrontendState>,
    tenant: Arc<Tenant>,
    session: &'a mut Session,
}

impl<'a> Subscriber<'a> {
    pub(super) fn new(state: &'a Arc<FrontendState>, session: &'a mut Session) -> Self {
        Self {
            state,
            tenant: Arc::clone(&session.tenant),
            session,
        }
    }

    /// The session in the inbox.
    const fn stored(&self) -> &SessionRef {
        &self.session.inbox.session
    }
}

impl Serving {
    pub(super) async fn subscribe(&mut self, request: SubscribeRequest) -> Result<(), End> {
        if let [entry] = &request.entries[..]
            && let Some(name) = self.session.response_lock_in(&entry.target)
        {
            let outcome = Box::pin(self.lock_response_topic(name)).await;
            self.link.write_suback(request.token, &[outcome], None);
            return Ok(());
        }
        let _span = tracing::debug_span!(
            "subscribe",
            otel.kind = "server",
            messaging.system = "mqtt",
            tessera.tenant = %self.session.tenant.id,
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
            self.reporter().report_limit(refusal);
        }
        self.reporter()
            .report_refused_subscription(&request, &outcomes);
        let detail = reason
            .map(Detail::text)
            .or_else(|| refusal.as_ref().map(detail_of))
            .or_else(|| request.refusal.map(|detail| *detail));
        self.link
            .write_suback(request.token, &outcomes, detail.as_ref());
        self.send_first_retained().await
    }

    /// Counts a packet with so many filters as work of the tenant, and waits while that is throttled.
    async fn pay_for_request(&mut self, count: usize, has_shared: bool) {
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
        loop {
            let session = &self.session;
            let (limits, clock) = (&session.tenant.limits, self.state.clock);
            let now = clock.instant_at(clock.now());
            let Some(wait) = limits.wait_for(TenantRate::Subscribes, now) else {
                limits.pay(&[(TenantRate::Subscribes, count as u64)], now);
                if session.is_integration() {
                    self.state.note_spending(session.tenant.id);
                }
                return Ok(());
            };
            let pause = debt_pause(wait);
            if pause < wait && self.is_client_gone() {
                return Err(End::Lost);
            }
            Box::pin(self.serve_until(tokio::time::sleep(pause))).await?;
            self.complete_ready()?;
            self.exchange_in_turns().await?;
        }
    }

    /// Returns the answer to each filter.
    async fn add_subscriptions(
        &mut self,
        request: &SubscribeRequest,
    ) -> Result<SubscribeResults, End> {
        let outbox = Arc::clone(&self.session.outbox);
        let (writer, mut subscriber) = self.split(&outbox);
        let outcomes = writer.write_during(subscriber.subscribe_all(request)).await;
        self.session.note_subscriptions();
        outcomes.map_err(|error| end_without_answer(&error))
    }

    pub(super) async fn unsubscribe(&mut self, request: UnsubscribeRequest) -> Result<(), End> {
        if let [entry] = &request.entries[..]
            && let Some(name) = self.session.response_lock_in(entry)
        {
            self.session.unlock_response_topic(name);
            self.link
                .write_unsuback(request.token, &[ReasonCode::Success]);
            return Ok(());
        }
        let has_shared = request.entries.iter().flatten().any(FilterSpec::is_shared);
        self.pay_for_filters(request.entries.len(), has_shared)
            .await?;
        let codes = self.remove_subscriptions(&request).await?;
        self.link.write_unsuback(request.token, &codes);
        Ok(())
    }

    /// Returns the answer to each filter.
    async fn remove_subscriptions(
        &mut self,
        request: &UnsubscribeRequest,
    ) -> Result<Vec<ReasonCode>, End> {
        let outbox = Arc::clone(&self.session.outbox);
        let (writer, mut subscriber) = self.split(&outbox);
        let codes = writer
            .write_during(subscriber.unsubscribe_all(request))
            .await;
        self.session.note_subscriptions();
        codes.map_err(|error| end_without_answer(&error))
    }

    pub(super) async fn subscribe_for_client(
        &mut self,
        filter: SubscribeFilter,
    ) -> Result<SubscribeOutcome, End> {
        let request = self.link.inbound.subscribe_for_client(filter)?;
        let outcomes = self.add_subscriptions(&request).await?.outcomes;
        let outcome = outcomes.first().copied();
        Ok(outcome.unwrap_or(Err(ReasonCode::UnspecifiedError)))
    }

    pub(super) async fn unsubscribe_for_client(
        &mut self,
        filter: FilterSpec,
    ) -> Result<ReasonCode, End> {
        let request = self.link.inbound.unsubscribe_for_client(&filter);
        let codes = self.remove_subscriptions(&request).await?;
        Ok(codes
            .first()
            .copied()
            .unwrap_or(ReasonCode::UnspecifiedError))
    }

    /// See [`Subscriber::store_memberships`] and [`Self::unpause_allowed`].
    pub(super) async fn store_shared_subscriptions(&mut self) -> Result<(), End> {
        if self.session.shared_memberships.must_judge_paused() {
            return self.unpause_allowed().await;
        }
        self.session.shared_memberships.note_stored();
        let outbox = Arc::clone(&self.session.outbox);
        let (writer, mut subscriber) = self.split(&outbox);
        let stored = writer.write_during(subscriber.store_memberships()).await;
        stored.map_err(|error| end_without_answer(&error))
    }

    /// The two halves that work at the same time, because messages must not wait for a change of subscriptions.
    /// `outbox` is that of the session.
    fn split<'a>(&'a mut self, outbox: &'a Arc<Outbox>) -> (Writer<'a>, Subscriber<'a>) {
        let (state, session) = (&self.state, &mut *self.session);
        let writer = Writer {
            state,
            link: &mut self.link,
            position: &mut self.write_position,
            tenant: session.tenant.id,
            outbox,
        };
        (writer, Subscriber::new(state, session))
    }
}

impl Session {
    /// Tells others how many subscriptions the client has.
    pub(super) fn note_subscriptions(&self) {
        self.outbox.note_subscriptions(self.subscriptions.len());
        self.outbox
            .note_shared_subscription(self.subscriptions.has_shared());
    }
}
