//! Tells a tenant that a device has connected or disconnected: through its event log, or else through the collectors of
//! events. Inner connections, which carry HTTP requests, tell nothing.

use tessera_events::short_text;
use tessera_inbox::{
    AttachLog, Attached, ClientEvent, ConnectionEnd, LoggedConnection, LoggedDevice, NewConnection,
    PendingDisconnect, SessionEnd,
};
use tessera_login::Identity;
use tessera_mqtt::{ClientId, ProtocolVersion, ReasonCode};
use tessera_session::ConnectRequest;
use tessera_tenancy::is_http_client;

use super::session::Session;
use super::{Connection, End};
use crate::event_log::render::{CONNECTION_LOST, DISCONNECTED, event_of};
use crate::state::FrontendState;
use crate::tenant::Tenant;

impl Connection {
    /// What the connection's attach adds to the event log.
    pub(super) fn attach_log(
        &self,
        request: &ConnectRequest,
        (tenant, identity): (&Tenant, &Identity),
        client: &ClientId,
    ) -> AttachLog {
        let bounds = self.state.log_bounds(&tenant.limits);
        match bounds.filter(|_| !is_http_client(client.as_bytes()) && !identity.is_integration) {
            None => AttachLog::Nothing,
            Some(bounds) => AttachLog::Connection(Box::new(NewConnection {
                device: self.logged_device(identity),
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
        session.report_session_ended(&self.state, attached.ended);
        // A connection that was taken over during its attach gets no CONNACK. Its successor on another node may not have
        // waited for it, so its events could come last.
        session.inbox.is_reported = session.outbox.fenced().is_none();
        let device = || self.logged_device(&session.device.identity);
        let session_present = attached.session_present;
        if session.inbox.is_reported {
            session.report(&self.state, || ClientEvent::Connected {
                device: device(),
                session_present,
            });
        }
        if !session_present && session.inbox.is_persistent() {
            session.report(&self.state, || ClientEvent::SessionBegun {
                device: device(),
                expiry_seconds: self.inbound.session_expiry_seconds(),
            });
        }
    }

    /// Reports or logs the end of the connection. Call it before the outbox is closed: that lets the client's next
    /// connection go on.
    pub(super) fn report_ended(&self, end: &End) -> Option<Box<PendingDisconnect>> {
        let session = self.session.as_deref()?;
        let logged = session.inbox.logged;
        let is_log_off = || !self.state.is_log_configured(session.tenant.id);
        if session.inbox.is_reported || (logged.is_some() && is_log_off()) {
            session.report(&self.state, || ClientEvent::Disconnected {
                device: self.logged_device(&session.device.identity),
                end: connection_end(end),
            });
        }
        logged.map(|connection| session.log_end(&self.state, connection, end))
    }

    fn logged_device(&self, identity: &Identity) -> LoggedDevice {
        LoggedDevice {
            username: identity.username.to_string(),
            address: self.peer.address.ip(),
            // It is known from the CONNECT on.
            protocol: self.inbound.version().unwrap_or(ProtocolVersion::V5),
        }
    }
}

impl Session {
    /// The device's stored session has ended, if `end` says why. An open log has that from the command which ended it.
    pub(super) fn report_session_ended(&self, state: &FrontendState, end: Option<SessionEnd>) {
        if let Some(end) = end
            && self.tenant.counts.events.are_wanted()
            && !self.has_open_log(state)
        {
            self.report(state, || ClientEvent::SessionEnded(end));
        }
    }

    /// A node without a replica knows only whether this connection was logged.
    fn has_open_log(&self, state: &FrontendState) -> bool {
        let known = state.inbox.has_open_log_for(&self.inbox.session);
        known.unwrap_or_else(|| self.inbox.logged.is_some())
    }

    fn report(&self, state: &FrontendState, event: impl FnOnce() -> ClientEvent) {
        let client = self.outbox.client().as_bytes();
        if !is_http_client(client) && !self.is_integration() {
            let event = || event_of(String::from_utf8_lossy(client).into_owned(), event());
            let events = &self.tenant.counts.events;
            events.report(|| state.environment.date_ms(), event);
        }
    }

    fn log_end(
        &self,
        state: &FrontendState,
        connection: LoggedConnection,
        end: &End,
    ) -> Box<PendingDisconnect> {
        let (session, end) = (&self.inbox.session, connection_end(end));
        Box::new(state.inbox.submit_disconnect(session, connection, end))
    }
}

pub(super) fn connection_end(end: &End) -> ConnectionEnd {
    let (cause, reason) = match end {
        End::Client(disconnect) if disconnect.reason == ReasonCode::Success => {
            (DISCONNECTED, "the device disconnected".into())
        }
        End::Client(disconnect) => {
            let text = format!("the device disconnected with {}", disconnect.reason);
            (DISCONNECTED, text)
        }
        End::Lost => (CONNECTION_LOST, "the connection was lost".into()),
        End::WriteTimeout => ("write_timeout", "the device took no data any more".into()),
        End::Server(reason) => (reason.cause(), reason.text().into()),
        End::Error(refusal) => {
            let text = refusal.detail.text.as_deref().map(short_text);
            let text = text.unwrap_or_else(|| refusal.reason.to_string());
            (cause_of_error(refusal.reason), text)
        }
        // Only a connection without a session is refused.
        End::Refused => (
            ConnectionEnd::SERVER_FAILED,
            "the connection was refused".into(),
        ),
    };
    let cause = cause.into();
    ConnectionEnd { cause, reason }
}

fn cause_of_error(reason: ReasonCode) -> &'static str {
    const CAUSES: [(ReasonCode, &str); 6] = [
        (ReasonCode::ServerBusy, ConnectionEnd::SERVER_FAILED),
        (ReasonCode::ServerUnavailable, ConnectionEnd::SERVER_FAILED),
        (ReasonCode::UnspecifiedError, ConnectionEnd::SERVER_FAILED),
        (ReasonCode::SessionTakenOver, ConnectionEnd::TAKEN_OVER),
        (ReasonCode::QuotaExceeded, "limit_reached"),
        (ReasonCode::NotAuthorized, "policy_denied"),
    ];
    let found = CAUSES.into_iter().find(|(code, _)| *code == reason);
    found.map_or("protocol_error", |(_, cause)| cause)
}
