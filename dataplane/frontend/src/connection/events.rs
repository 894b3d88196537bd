//! Tells a tenant what was refused: an event for each, made only if somebody wants it.

use tessera_events::{Device, Event, RefusedConnection, Sampled, short_text};
use tessera_limits::Refusal as LimitRefusal;
use tessera_login::{Attempt, Identity, Refused, RefusedCause};
use tessera_mqtt::{ClientId, MqttString, Packet, ReasonCode};
use tessera_session::{Refusal, SubscribeOutcome, SubscribeRequest, Violation, is_dot_segment};
use tessera_tenancy::TenantId;
use tessera_tenancy::integration::NAME_PREFIX;

use super::Connection;
use super::session::Session;
use crate::state::FrontendState;

/// The names in a CONNECT, for the case that it is refused before its login.
#[derive(Debug)]
pub(super) struct SentNames {
    username: Option<MqttString>,
    client_id: Option<ClientId>,
}

impl SentNames {
    pub(super) fn of(packet: &Packet) -> Option<Self> {
        let Packet::Connect(connect) = packet else {
            return None;
        };
        Some(Self {
            username: connect.username.clone(),
            client_id: connect.client_id.clone(),
        })
    }
}

impl Connection {
    /// The CONNECT has something that no tenant accepts.
    pub(super) fn report_invalid_connect(&self, names: &SentNames, violation: &Violation) {
        let attempt = Attempt {
            peer: &self.peer,
            username: names.username.as_ref().map(MqttString::as_str),
            password: None,
            client_id: names.client_id.as_ref().map(ClientId::as_bytes),
            now_seconds: self.state.environment.date_seconds(),
        };
        let (tenant, text) = (self.state.login.addressed_tenant(&attempt), &violation.text);
        self.state
            .report_attempt(tenant, &attempt, "connect_invalid", |_, _| {
                format!(
                    "The CONNECT was refused before authentication: {text}. Fix it on the device."
                )
            });
    }

    /// The device has logged in, but gets no session.
    pub(super) fn report_refused(
        &self,
        identity: &Identity,
        client: Option<&ClientId>,
        refusal: &Refusal,
    ) {
        self.trace_refused(identity, client, refusal);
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
                "Authentication succeeded, but the connection was refused: {text}. {advice}"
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
            let diagnostics = &session.tenant.counts.diagnostics;
            diagnostics.note_refused_subscription(
                session.outbox.client(),
                entry.text.as_str(),
                *reason,
            );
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

impl FrontendState {
    /// A device has not shown who it is. Unless it named a tenant, nobody is told.
    pub(super) fn report_refused_login(&self, attempt: &Attempt<'_>, refused: &Refused) {
        self.trace_refused_login(attempt, refused);
        let Refused { tenant, cause } = refused;
        // A worker reconnects until it hears of the suspension. It is no device, and its owner has nothing to mend.
        let username = attempt.username.unwrap_or_default();
        if *cause == RefusedCause::Suspended && username.contains(NAME_PREFIX) {
            return;
        }
        self.report_attempt(*tenant, attempt, cause.name(), |slug, username| {
            cause.explanation(slug, username)
        });
    }

    /// A device has closed its connection before the answer to its login.
    pub(super) fn report_abandoned_login(&self, attempt: &Attempt<'_>) {
        let tenant = self.login.addressed_tenant(attempt);
        self.report_attempt(tenant, attempt, "login_abandoned", |_, _| {
            "The device closed the connection before authentication finished. Increase its CONNACK timeout. If the \
             tenant has a login webhook, check its response time."
                .into()
        });
    }

    /// `explain` gets the tenant's slug, and the user name without it.
    fn report_attempt(
        &self,
        tenant: Option<TenantId>,
        attempt: &Attempt<'_>,
        cause: &'static str,
        explain: impl FnOnce(&str, &str) -> String,
    ) {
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
            cause,
            explanation: explain(slug, &username),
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

/// A name for a refusal after the login, and what to do.
fn advice(refusal: &Refusal, client: Option<&ClientId>) -> (&'static str, &'static str) {
    let reason = refusal.reason;
    if let Some(limit) = refusal.detail.user_properties.get("limit") {
        let advice = match limit {
            "connections" => "Disconnect other devices, or raise the tenant's limit.",
            _ => "Change the device, or the tenant's limit or setting.",
        };
        return ("limit_reached", advice);
    }
    if reason == ReasonCode::ClientIdentifierNotValid && client.is_some_and(is_dot_segment) {
        return ("client_identifier_invalid", "Use a different client ID.");
    }
    if reason == ReasonCode::ClientIdentifierNotValid {
        return (
            "client_identifier_taken",
            "Give each device its own client ID. If this device has only changed its login, see the setting \
             `session_handover`, or delete its persistent session.",
        );
    }
    if reason == ReasonCode::Banned {
        return ("banned", "Delete the ban, or wait until it expires.");
    }
    if reason == ReasonCode::NotAuthorized {
        return ("not_allowed", "Change the policy, or the device.");
    }
    ("unavailable", "The device can try again later.")
}
