//! Why a connection ends, and how that is told to its tenant.

use std::time::Duration;
use std::{fmt, io};

use tessera_events::short_text;
use tessera_inbox::ConnectionEnd;
use tessera_mqtt::{DecodeError, ReasonCode};
use tessera_session::{ClientDisconnect, Refusal, Violation};

use crate::event_log::render::{CONNECTION_LOST, DISCONNECTED};
use crate::outbox::EndReason;

/// A connection is closed if the client takes no bytes for this long.
pub(super) const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// Why a connection ends.
#[derive(Debug)]
pub(super) enum End {
    /// The client sent DISCONNECT.
    Client(ClientDisconnect),
    /// The client closed the connection without DISCONNECT, or the network failed.
    Lost,
    /// The client broke the protocol, or the server could not do what was asked. The client is told the reason.
    ///
    /// Boxed, because each connection's task has room for its end.
    Error(Box<Refusal>),
    /// The server ends it.
    Server(EndReason),
    /// The client took no bytes for [`WRITE_TIMEOUT`].
    WriteTimeout,
}

impl End {
    /// Nobody knows whether a request of the client took effect. The client has to connect again and repeat it, so it is
    /// told a reason that passes.
    pub(super) fn unknown_outcome(error: &impl fmt::Display) -> Self {
        Refusal::new(ReasonCode::ServerBusy, error.to_string()).into()
    }
}

impl From<Refusal> for End {
    fn from(refusal: Refusal) -> Self {
        Self::Error(Box::new(refusal))
    }
}

impl From<Violation> for End {
    fn from(violation: Violation) -> Self {
        Refusal::from(&violation).into()
    }
}

impl From<DecodeError> for End {
    fn from(error: DecodeError) -> Self {
        Refusal::from(&error).into()
    }
}

impl From<io::Error> for End {
    fn from(error: io::Error) -> Self {
        tracing::debug!(%error, "connection lost");
        Self::Lost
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
