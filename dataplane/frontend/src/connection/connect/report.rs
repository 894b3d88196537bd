//! Tells a tenant of a CONNECT that was accepted or refused: with events, in its event log, and in its traces.

use tessera_events::{Event, RefusedConnection, short_text};
use tessera_inbox::{AttachLog, Attached, ClientEvent, NewConnection};
use tessera_login::{Attempt, Identity, Refused, RefusedCause};
use tessera_mqtt::{ClientId, MqttString, Packet, ReasonCode};
use tessera_session::{ConnectRequest, Refusal, Violation, is_dot_segment};
use tessera_tenancy::diagnosis::{NodeTraceRecord, TraceKind};
use tessera_tenancy::integration::NAME_PREFIX;
use tessera_tenancy::{TenantId, is_http_client};

use super::Connecting;
use crate::connection::Session;
use crate::connection::reporter::{Reporter, client_text, logged_device};
use crate::diagnostics::records;
use crate::event_log::log_bounds;
use crate::state::FrontendState;
use crate::tenant::Tenant;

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

impl Connecting {
    /// What the connection's attach adds to the event log.
    pub(super) fn attach_log(
        &self,
        request: &ConnectRequest,
        (tenant, identity): (&Tenant, &Identity),
        client: &ClientId,
    ) -> AttachLog {
        let bounds = log_bounds(&tenant.limits);
        match bounds.filter(|_| !is_http_client(client.as_bytes()) && !identity.is_integration) {
            None => AttachLog::Nothing,
            Some(bounds) => AttachLog::Connection(Box::new(NewConnection {
                device: logged_device(&self.link, identity),
                is_assigned: request.client_id.is_none(),
                bounds,
            })),
        }
    }

    /// Reports the start of a connection, unless its attach has logged it.
    pub(super) fn report_started(&self, session: &mut Session, attached: &Attached) {
        if session.inbox.logged.is_some() {
            return;
        }
        // A connection that was taken over during its attach gets no CONNACK. Its successor on another node may not have
        // waited for it, so its events could come last.
        session.inbox.is_reported = session.outbox.fenced().is_none();
        let reporter = Reporter::new(&self.state, session);
        reporter.report_session_ended(attached.ended);
        let device = || logged_device(&self.link, &session.device.identity);
        let session_present = attached.session_present;
        if session.inbox.is_reported {
            reporter.report_presence(|| ClientEvent::Connected {
                device: device(),
                session_present,
            });
        }
        if !session_present && session.inbox.is_persistent() {
            reporter.report_presence(|| ClientEvent::SessionBegun {
                device: device(),
                expiry_seconds: self.link.inbound.session_expiry_seconds(),
            });
        }
    }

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

    /// The device has logged in. Before that, its tenant and so its traces were not known.
    pub(super) fn trace_connect(&self, identity: &Identity, request: &ConnectRequest) {
        let client = request.client_id.as_ref().map(ClientId::as_bytes);
        self.state.trace_login(identity.tenant, client, || {
            let detail = format!(
                "{} from {}, {}",
                identity.username,
                self.peer.address.ip().to_canonical(),
                records::connect_text(&request.connect)
            );
            records::plain(TraceKind::Received, client, &detail)
        });
    }

    /// The device has logged in, but gets no session.
    fn trace_refused(&self, identity: &Identity, client: Option<&ClientId>, refusal: &Refusal) {
        let client = client.map(ClientId::as_bytes);
        self.state.trace_login(identity.tenant, client, || {
            let text = refusal.detail.text.as_deref().unwrap_or_default();
            let record = records::plain(TraceKind::Refused, client, text);
            records::with_reason(record, refusal.reason)
        });
    }
}

impl FrontendState {
    /// A device has not shown who it is. Unless it named a tenant, nobody is told.
    pub(crate) fn report_refused_login(&self, attempt: &Attempt<'_>, refused: &Refused) {
        self.trace_refused_login(attempt, refused);
        let Refused { tenant, cause } = refused;
        // A worker reconnects until it hears of the suspension. It is no device, and its owner has nothing to mend.
        let username = attempt.username.unwrap_or_default();
        if *cause == RefusedCause::Suspended && username.contains(NAME_PREFIX) {
            return;
        }
        let report = |tenant| {
            self.report_attempt(tenant, attempt, cause.name(), |slug, username| {
                cause.explanation(slug, username)
            });
        };
        if let RefusedCause::SeveralTenants(tenants) = cause {
            return tenants.iter().copied().map(Some).for_each(report);
        }
        report(*tenant);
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

    /// Records the cause, but nothing that the device has sent to log in: its user name may be a misplaced secret.
    fn trace_refused_login(&self, attempt: &Attempt<'_>, refused: &Refused) {
        let Some(tenant) = refused.tenant else { return };
        self.trace_login(tenant, attempt.client_id, || {
            let address = attempt.peer.address.ip().to_canonical();
            let detail = format!("the login from {address} failed: {}", refused.cause);
            NodeTraceRecord {
                reason: Some(refused.cause.name().to_owned()),
                ..records::plain(TraceKind::Refused, attempt.client_id, &detail)
            }
        });
    }

    /// Adds a record about a CONNECT to the traces of its client.
    fn trace_login(
        &self,
        tenant: TenantId,
        client: Option<&[u8]>,
        record: impl Fn() -> NodeTraceRecord,
    ) {
        if let Some((counts, client)) = self.counts.get(tenant).zip(client) {
            counts.diagnostics.record_of(client, || NodeTraceRecord {
                packet: Some("CONNECT".to_owned()),
                ..record()
            });
        }
    }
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
