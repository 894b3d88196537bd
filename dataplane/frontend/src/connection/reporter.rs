//! Tells a tenant what happens to a client with a session: as counts, and as events that are made only if somebody wants them.

use std::time::Duration;

use tessera_events::{Device, Event, Sampled, short_text};
use tessera_inbox::{ClientEvent, LoggedDevice, SessionEnd};
use tessera_limits::Refusal as LimitRefusal;
use tessera_login::Identity;
use tessera_mqtt::{ProtocolVersion, ReasonCode, TopicName};
use tessera_session::{InboundPublish, SubscribeOutcome, SubscribeRequest};

use super::link::Link;
use super::session::Session;
use crate::diagnostics::Affected;
use crate::event_log::render::event_of;
use crate::state::FrontendState;

/// Reports about one session.
#[derive(Debug, Clone, Copy)]
pub(super) struct Reporter<'a> {
    state: &'a FrontendState,
    session: &'a Session,
}

impl<'a> Reporter<'a> {
    pub(super) const fn new(state: &'a FrontendState, session: &'a Session) -> Self {
        Self { state, session }
    }

    /// Counts messages whose acknowledgements have taken from `since` until now.
    #[inline]
    pub(super) fn count_acknowledgements(self, count: u16, since: Duration) {
        let time = self.state.clock.now().saturating_sub(since);
        let times = &self.state.metrics.acknowledgement_times;
        times.add(time, count.into());
    }

    /// Counts a message that was refused.
    pub(super) fn note_refused(self, reason: ReasonCode, topic: Option<&TopicName>) {
        let (tenant, client) = (&self.session.tenant, Some(self.session.outbox.client()));
        tracing::debug!(tenant = %tenant.id, %reason, "message refused");
        self.state.metrics.publishes_refused.add(1);
        tenant
            .counts
            .add_refused(reason, Affected { client, topic });
        self.sample(Sampled::PublishRefused, |count| Event::PublishRefused {
            device: self.device(),
            reason: reason.to_string(),
            count,
        });
    }

    /// Counts a message that was refused at a rate.
    pub(super) fn note_rate_limited(self, refusal: &LimitRefusal, topic: &TopicName) {
        let Session { tenant, outbox, .. } = self.session;
        self.state.metrics.publishes_refused.add(1);
        self.report_limit(refusal);
        let affected = Affected::new(outbox.client(), topic);
        tenant.counts.add_rate_limited(refusal, affected);
    }

    /// The connection ends while this publish waits for a rate.
    #[cold]
    pub(super) fn note_left_waiting(self, publish: &InboundPublish) {
        if publish.ticket.is_none() {
            let affected = Affected::new(self.session.outbox.client(), &publish.message.topic);
            self.session.tenant.counts.add_left_waiting(1, affected);
        }
    }

    pub(super) fn report_refused_subscription(
        self,
        request: &SubscribeRequest,
        outcomes: &[SubscribeOutcome],
    ) {
        let diagnostics = &self.session.tenant.counts.diagnostics;
        for (entry, outcome) in request.entries.iter().zip(outcomes) {
            let Err(reason) = outcome else { continue };
            let (client, filter) = (self.session.outbox.client(), entry.text.as_str());
            diagnostics.note_refused_subscription(client, filter, *reason);
            self.sample(Sampled::SubscriptionRefused, |count| {
                Event::SubscriptionRefused {
                    device: self.device(),
                    filter: short_text(filter),
                    reason: reason.to_string(),
                    count,
                }
            });
        }
    }

    pub(super) fn report_limit(self, refusal: &LimitRefusal) {
        self.sample(Sampled::LimitReached, |count| Event::LimitReached {
            limit: refusal.limit.name(),
            value: refusal.value,
            count,
        });
    }

    /// The device's stored session has ended, if `end` says why. An open log has that from the command which ended it.
    pub(super) fn report_session_ended(self, end: Option<SessionEnd>) {
        if let Some(end) = end
            && self.session.tenant.counts.events.are_wanted()
            && !self.has_open_log()
        {
            self.report_presence(|| ClientEvent::SessionEnded(end));
        }
    }

    /// Tells the collectors of events. Integrations and inner connections, which carry HTTP requests, tell nothing.
    pub(super) fn report_presence(self, event: impl FnOnce() -> ClientEvent) {
        let Self { state, session } = self;
        if !session.is_inner() && !session.is_integration() {
            let client = session.outbox.client().as_bytes();
            let event = || event_of(String::from_utf8_lossy(client).into_owned(), event());
            let events = &session.tenant.counts.events;
            events.report(|| state.environment.date_ms(), event);
        }
    }

    /// A node without a replica knows only whether this connection was logged.
    fn has_open_log(self) -> bool {
        let inbox = &self.session.inbox;
        let known = self.state.inbox.event_log().is_open_for(&inbox.session);
        known.unwrap_or_else(|| inbox.logged.is_some())
    }

    fn sample(self, kind: Sampled, event: impl FnOnce(u64) -> Event) {
        let now = (self.state.clock.now(), || self.state.environment.date_ms());
        let events = &self.session.tenant.counts.events;
        events.report_sample(kind, now, event);
    }

    fn device(self) -> Device {
        let Session { outbox, device, .. } = self.session;
        Device {
            client_id: client_text(Some(outbox.client().as_bytes())),
            username: device.identity.username.to_string(),
            address: outbox.address(),
        }
    }
}

pub(super) fn logged_device(link: &Link, identity: &Identity) -> LoggedDevice {
    LoggedDevice {
        username: identity.username.to_string(),
        address: link.address.ip(),
        // It is known from the CONNECT on.
        protocol: link.inbound.version().unwrap_or(ProtocolVersion::V5),
    }
}

pub(super) fn client_text(client: Option<&[u8]>) -> String {
    short_text(&String::from_utf8_lossy(client.unwrap_or_default()))
}
