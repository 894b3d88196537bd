//! What a connection tells its tenant: an event for each, made only if somebody wants it.

use tessera_events::{Device, EndedBy, Event, RefusedConnection, Sampled, short_text};
use tessera_inbox::SessionEnd;
use tessera_limits::Refusal as LimitRefusal;
use tessera_login::{Attempt, Identity, Refused};
use tessera_mqtt::{ClientId, ProtocolVersion, ReasonCode};
use tessera_session::{Refusal, SubscribeOutcome, SubscribeRequest, is_dot_segment};

use super::session::Session;
use super::{Connection, End};
use crate::background::ended::session_ended;
use crate::state::FrontendState;

impl Connection {
    pub(super) fn report_connected(&self, session: &Session, session_present: bool) {
        let events = &session.tenant.counts.events;
        let date_ms = || self.state.environment.date_ms();
        events.report(date_ms, || Event::ClientConnected {
            device: self.device(session),
            protocol: protocol(self.inbound.version()),
            session_present,
        });
        if !session_present && session.inbox.is_persistent() {
            events.report(date_ms, || Event::SessionBegun {
                device: self.device(session),
                expiry_seconds: self.inbound.session_expiry_seconds(),
            });
        }
    }

    pub(super) fn report_ended(&self, session: &Session, end: &End) {
        let date_ms = || self.state.environment.date_ms();
        let events = &session.tenant.counts.events;
        events.report(date_ms, || {
            let (ended_by, reason) = reason_of(end);
            Event::ClientDisconnected {
                device: self.device(session),
                ended_by,
                reason,
            }
        });
    }

    /// The device has logged in, but gets no session.
    pub(super) fn report_refused(
        &self,
        identity: &Identity,
        client: Option<&ClientId>,
        refusal: &Refusal,
    ) {
        if self.state.events.is_off() {
            return;
        }
        let (cause, advice) = advice(refusal, client);
        let text = refusal.detail.text.as_deref().unwrap_or_default();
        let refused = RefusedConnection {
            client_id: client_text(client.map(ClientId::as_bytes)),
            username: identity.username.to_string(),
            address: self.peer.address.ip(),
            cause,
            explanation: format!(
                "The login was right, but the connection was refused: {text}. {advice}"
            ),
        };
        let event = Event::ConnectionRefused(refused);
        let date_ms = self.state.environment.date_ms();
        self.state.events.report(identity.tenant, date_ms, event);
    }

    pub(super) fn report_refused_publish(&self, session: &Session, reason: ReasonCode) {
        let events = &session.tenant.counts.events;
        let now = (self.state.clock.now(), || self.state.environment.date_ms());
        events.report_sample(Sampled::PublishRefused, now, |count| {
            Event::PublishRefused {
                device: self.device(session),
                reason: reason.to_string(),
                count,
            }
        });
    }

    pub(super) fn report_refused_subscription(
        &self,
        request: &SubscribeRequest,
        outcomes: &[SubscribeOutcome],
    ) {
        let Some(session) = &self.session else {
            return;
        };
        let events = &session.tenant.counts.events;
        for (entry, outcome) in request.entries.iter().zip(outcomes) {
            let Err(reason) = outcome else { continue };
            let now = (self.state.clock.now(), || self.state.environment.date_ms());
            events.report_sample(Sampled::SubscriptionRefused, now, |count| {
                Event::SubscriptionRefused {
                    device: self.device(session),
                    filter: short_text(entry.text.as_str()),
                    reason: reason.to_string(),
                    count,
                }
            });
        }
    }

    pub(super) fn report_limit(&self, refusal: &LimitRefusal) {
        let Some(session) = &self.session else {
            return;
        };
        let now = (self.state.clock.now(), || self.state.environment.date_ms());
        let (limit, value) = (refusal.limit.name(), refusal.value);
        let event = |count| Event::LimitReached {
            limit,
            value,
            count,
        };
        let events = &session.tenant.counts.events;
        events.report_sample(Sampled::LimitReached, now, event);
    }

    fn device(&self, session: &Session) -> Device {
        Device {
            client_id: client_text(Some(session.outbox.client().as_bytes())),
            username: session.device.identity.username.to_string(),
            address: self.peer.address.ip(),
        }
    }
}

impl Session {
    /// The device's stored session has ended, if `end` says why.
    pub(super) fn report_session_ended(&self, state: &FrontendState, end: Option<SessionEnd>) {
        let events = &self.tenant.counts.events;
        if let Some(end) = end {
            let event = || session_ended(self.outbox.client(), end);
            events.report(|| state.environment.date_ms(), event);
        }
    }
}

impl FrontendState {
    /// A device has not shown who it is. Unless it named a tenant, nobody is told.
    pub(super) fn report_refused_login(&self, attempt: &Attempt<'_>, refused: &Refused) {
        let tenant = refused.tenant;
        let Some((tenant, record)) = tenant.and_then(|id| Some((id, self.config.tenant(id)?)))
        else {
            self.metrics.connects_without_tenant.add(1);
            return;
        };
        if self.events.is_off() {
            return;
        }
        let slug = record.slug.as_str();
        let sent = attempt.username.unwrap_or_default();
        let without_tenant = sent
            .strip_prefix(slug)
            .and_then(|rest| rest.strip_prefix('.'));
        let username = short_text(without_tenant.unwrap_or(sent));
        let refusal = RefusedConnection {
            client_id: client_text(attempt.client_id),
            address: attempt.peer.address.ip(),
            cause: refused.cause.name(),
            explanation: refused.cause.explanation(slug, &username),
            username,
        };
        let event = Event::ConnectionRefused(refusal);
        self.events
            .report(tenant, self.environment.date_ms(), event);
    }
}

fn client_text(client: Option<&[u8]>) -> String {
    short_text(&String::from_utf8_lossy(client.unwrap_or_default()))
}

const fn protocol(version: Option<ProtocolVersion>) -> &'static str {
    match version {
        Some(ProtocolVersion::V31) => "MQTT 3.1",
        Some(ProtocolVersion::V311) => "MQTT 3.1.1",
        Some(ProtocolVersion::V5) => "MQTT 5",
        None => "",
    }
}

fn reason_of(end: &End) -> (EndedBy, String) {
    match end {
        End::Client(disconnect) if disconnect.reason == ReasonCode::Success => {
            (EndedBy::Client, "the device disconnected".into())
        }
        End::Client(disconnect) => {
            let text = format!("the device disconnected with {}", disconnect.reason);
            (EndedBy::Client, text)
        }
        End::Lost => (EndedBy::Network, "the connection was lost".into()),
        End::WriteTimeout => (EndedBy::Server, "the device took no data any more".into()),
        End::Server(reason) => (EndedBy::Server, reason.text().into()),
        End::Error(refusal) => {
            let text = refusal.detail.text.as_deref().map(short_text);
            (
                EndedBy::Server,
                text.unwrap_or_else(|| refusal.reason.to_string()),
            )
        }
        // Only a connection without a session is refused.
        End::Refused => (EndedBy::Server, "the connection was refused".into()),
    }
}

/// A name for a refusal after the login, and what to do.
fn advice(refusal: &Refusal, client: Option<&ClientId>) -> (&'static str, &'static str) {
    let reason = refusal.reason;
    if let Some(limit) = refusal.detail.user_properties.get("limit") {
        let advice = match limit {
            "connections" => "Let other devices disconnect, or raise the tenant's limit.",
            _ => "Change the device, or the tenant's limit or setting.",
        };
        return ("limit_reached", advice);
    }
    if reason == ReasonCode::ClientIdentifierNotValid && client.is_some_and(is_dot_segment) {
        return (
            "client_identifier_invalid",
            "Give the device another client identifier.",
        );
    }
    if reason == ReasonCode::ClientIdentifierNotValid {
        return (
            "client_identifier_taken",
            "Give each device a client identifier of its own. If this device has only changed its login, see the \
             setting `session_handover`, or delete its stored session.",
        );
    }
    if reason == ReasonCode::NotAuthorized {
        return ("not_allowed", "Change the policy, or the device.");
    }
    (
        "unavailable",
        "The device gets in when it tries again later.",
    )
}
