//! Turns the entries of an event log into what customers get.

use std::net::IpAddr;

use tessera_events::{Device, EndedBy, Event, LogEvent};
use tessera_inbox::{
    ClientEvent, ConnectionEnd, EventContent, GoneEvents, LoggedDevice, LoggedEvent, SeenClient,
};
use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::TenantId;

use crate::background::ended::{deleted_session, session_ended};
use crate::clock::Environment;

/// The cause if the device sent DISCONNECT.
pub(crate) const DISCONNECTED: &str = "disconnected";
/// The cause if the connection ended without a word of either side.
pub(crate) const CONNECTION_LOST: &str = "connection_lost";

/// When a client was last seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastSeen {
    /// Its identifier.
    pub client_id: String,
    /// Whether it is connected.
    pub online: bool,
    /// The date since which it is online or offline, in Unix milliseconds.
    pub since_ms: u64,
    /// The user name of its last connection.
    pub username: String,
    /// Where that came from.
    pub address: IpAddr,
    /// Such as `MQTT 5`.
    pub protocol: &'static str,
    /// The end of the last connection that has ended, also while the client is online again.
    pub last_end: Option<LastEnd>,
    /// The sequence number of its last `connected` or `disconnected`.
    pub sequence: u64,
}

/// Why a connection has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastEnd {
    /// A name, for programs.
    pub cause: String,
    /// Who ended it.
    pub ended_by: EndedBy,
    /// A sentence, for people.
    pub reason: String,
}

/// Renders the entries of one tenant, with dates in place of the time of the stores.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Renderer {
    tenant: TenantId,
    now_ms: u64,
    date_ahead_ms: i64,
}

impl Renderer {
    pub(crate) fn new(tenant: TenantId, environment: &Environment) -> Self {
        Self {
            tenant,
            now_ms: environment.now_ms(),
            date_ahead_ms: environment.date_ahead_ms(),
        }
    }

    /// `None`: a later version has noted it.
    pub(crate) fn event(self, logged: LoggedEvent) -> Option<LogEvent> {
        let (tenant, sequence, date_ms) = (self.tenant, logged.sequence, self.date(logged.at_ms));
        match logged.content {
            EventContent::Client { client, event } => Some(LogEvent::new(
                tenant,
                sequence,
                date_ms,
                event_of(client, event),
            )),
            EventContent::Note(note) => {
                LogEvent::of_data(tenant, sequence, date_ms, &note.type_name, &note.data)
            }
        }
    }

    pub(crate) fn dropped(self, gone: GoneEvents) -> LogEvent {
        LogEvent::dropped(self.tenant, gone.until, self.date(self.now_ms), gone.count)
    }

    pub(crate) fn last_seen(self, client_id: String, seen: SeenClient) -> LastSeen {
        let last_end = seen
            .last_end
            .map(|ConnectionEnd { cause, reason }| LastEnd {
                ended_by: ended_by(&cause),
                cause,
                reason,
            });
        LastSeen {
            client_id,
            online: seen.is_online,
            since_ms: self.date(seen.since_ms),
            username: seen.device.username,
            address: seen.device.address,
            protocol: protocol_name(seen.device.protocol),
            last_end,
            sequence: seen.sequence,
        }
    }

    const fn date(self, at_ms: u64) -> u64 {
        at_ms.saturating_add_signed(self.date_ahead_ms)
    }
}

/// The event that webhooks and topics get, whether it went through the log or not.
pub(crate) fn event_of(client_id: String, event: ClientEvent) -> Event {
    let named = |client_id,
                 LoggedDevice {
                     username, address, ..
                 }| Device {
        client_id,
        username,
        address,
    };
    match event {
        ClientEvent::Connected {
            device,
            session_present,
        } => Event::ClientConnected {
            protocol: protocol_name(device.protocol),
            device: named(client_id, device),
            session_present,
        },
        ClientEvent::Disconnected { device, end } => Event::ClientDisconnected {
            device: named(client_id, device),
            ended_by: ended_by(&end.cause),
            reason: end.reason,
            cause: end.cause,
        },
        ClientEvent::SessionBegun {
            device,
            expiry_seconds,
        } => Event::SessionBegun {
            device: named(client_id, device),
            expiry_seconds,
        },
        ClientEvent::SessionEnded(end) => session_ended(client_id.as_bytes(), end),
        ClientEvent::SessionDeleted => deleted_session(client_id.as_bytes()),
    }
}

fn ended_by(cause: &str) -> EndedBy {
    match cause {
        DISCONNECTED => EndedBy::Client,
        CONNECTION_LOST => EndedBy::Network,
        _ => EndedBy::Server,
    }
}

const fn protocol_name(version: ProtocolVersion) -> &'static str {
    match version {
        ProtocolVersion::V31 => "MQTT 3.1",
        ProtocolVersion::V311 => "MQTT 3.1.1",
        ProtocolVersion::V5 => "MQTT 5",
    }
}
