//! Values of the event log's rows, and the fields that its commands share with them.

use std::net::IpAddr;

use tessera_mqtt::ProtocolVersion;
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::{EventCursor, TenantId};

use super::keys::LogKeys;
use super::{
    ClientEvent, ConnectionEnd, EventContent, LogBounds, LoggedDevice, LoggedEvent, Note,
    ReaderCursor, SeenClient,
};
use crate::session_end::SessionEnd;

/// The form of every value that this version writes.
const FORM: u8 = 1;

const CONNECTED: u8 = 1;
const DISCONNECTED: u8 = 2;
const SESSION_BEGUN: u8 = 3;
const SESSION_ENDED: u8 = 4;
const SESSION_DELETED: u8 = 5;
const NOTE: u8 = 6;

/// The log of a partition only holds events until that of its tenant has them, whatever the tenant's bounds are.
pub(crate) const PARTITION_BOUNDS: LogBounds = LogBounds {
    events: 100_000,
    clients: 0,
};

/// The head of a log. Its events are `first..next`, without a gap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct HeadRow {
    pub(crate) is_open: bool,
    /// The first sequence number that it ever had.
    pub(crate) begun: u64,
    pub(crate) first: u64,
    pub(crate) next: u64,
    /// The last event that was published to MQTT topics.
    pub(crate) published: u64,
    /// Clients that were last seen.
    pub(crate) clients: u64,
    /// Those of them that are offline.
    pub(crate) offline: u64,
    pub(crate) bounds: LogBounds,
    /// See [`LogState::used_ms`](super::LogState::used_ms).
    pub(crate) used_ms: u64,
}

impl HeadRow {
    /// A log without rows.
    pub(crate) const fn empty(begun: u64, bounds: LogBounds, now_ms: u64) -> Self {
        Self {
            is_open: true,
            begun,
            first: begun,
            next: begun,
            published: begun.saturating_sub(1),
            clients: 0,
            offline: 0,
            bounds,
            used_ms: now_ms,
        }
    }

    pub(crate) const fn keys(&self, tenant: TenantId) -> LogKeys {
        let begun = self.begun;
        LogKeys { tenant, begun }
    }

    /// Before the first event that it ever had.
    pub(crate) const fn start(&self) -> EventCursor {
        EventCursor::before(self.begun)
    }

    pub(crate) const fn oldest(&self) -> EventCursor {
        EventCursor::before(self.first)
    }

    pub(crate) const fn end(&self) -> EventCursor {
        EventCursor::before(self.next)
    }

    /// Whether a cursor is a position in this log, now or in the past.
    pub(crate) fn has_had(&self, cursor: EventCursor) -> bool {
        (self.start()..=self.end()).contains(&cursor)
    }

    pub(crate) const fn has_too_many_events(&self) -> bool {
        self.next.saturating_sub(self.first) > self.bounds.events
    }

    /// Whether a client has to be removed, and one can be.
    pub(crate) const fn has_too_many_clients(&self) -> bool {
        self.clients > self.bounds.clients && self.offline > 0
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(64);
        row.u8(FORM).flag(self.is_open).u64(self.begun);
        row.u64(self.first).u64(self.next).u64(self.published);
        row.varint(self.clients).varint(self.offline);
        self.bounds.write(&mut row);
        row.varint(self.used_ms);
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let decoded = Self {
            is_open: row.flag()?,
            begun: row.u64()?,
            first: row.u64()?,
            next: row.u64()?,
            published: row.u64()?,
            clients: row.varint()?,
            offline: row.varint()?,
            bounds: LogBounds::read(&mut row)?,
            used_ms: row.varint()?,
        };
        row.end(decoded)
    }
}

impl LoggedEvent {
    /// The sequence number is in the key.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(128);
        row.u8(FORM).varint(self.at_ms);
        match &self.content {
            EventContent::Client { client, event } => {
                event.write(&mut row);
                row.name(client.as_bytes());
            }
            EventContent::Note(note) => note.write(row.u8(NOTE)),
        }
        row.finish()
    }

    pub(crate) fn decode(sequence: u64, value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let at_ms = row.varint()?;
        let content = match row.u8()? {
            NOTE => EventContent::Note(Note::read(&mut row)?),
            kind => EventContent::Client {
                event: ClientEvent::read(kind, &mut row)?,
                client: read_text(&mut row)?,
            },
        };
        row.end(Self {
            sequence,
            at_ms,
            content,
        })
    }
}

impl ClientEvent {
    fn write(&self, out: &mut Writer) {
        match self {
            Self::Connected {
                device,
                session_present,
            } => device.write(out.u8(CONNECTED).flag(*session_present)),
            Self::Disconnected { device, end } => {
                end.write(out.u8(DISCONNECTED));
                device.write(out);
            }
            Self::SessionBegun {
                device,
                expiry_seconds,
            } => device.write(out.u8(SESSION_BEGUN).u32(*expiry_seconds)),
            Self::SessionEnded(end) => {
                out.u8(SESSION_ENDED).u8(end.as_byte());
            }
            Self::SessionDeleted => {
                out.u8(SESSION_DELETED);
            }
        }
    }

    fn read(kind: u8, reader: &mut Reader<'_>) -> Option<Self> {
        Some(match kind {
            CONNECTED => Self::Connected {
                session_present: reader.flag()?,
                device: LoggedDevice::read(reader)?,
            },
            DISCONNECTED => Self::Disconnected {
                end: ConnectionEnd::read(reader)?,
                device: LoggedDevice::read(reader)?,
            },
            SESSION_BEGUN => Self::SessionBegun {
                expiry_seconds: reader.u32()?,
                device: LoggedDevice::read(reader)?,
            },
            SESSION_ENDED => Self::SessionEnded(SessionEnd::of_byte(reader.u8()?)?),
            SESSION_DELETED => Self::SessionDeleted,
            _ => return None,
        })
    }
}

impl SeenClient {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(128);
        row.u8(FORM).flag(self.is_online).flag(self.is_assigned);
        row.u64(self.sequence).varint(self.since_ms);
        self.device.write(&mut row);
        row.flag(self.last_end.is_some());
        if let Some(end) = &self.last_end {
            end.write(&mut row);
        }
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let decoded = Self {
            is_online: row.flag()?,
            is_assigned: row.flag()?,
            sequence: row.u64()?,
            since_ms: row.varint()?,
            device: LoggedDevice::read(&mut row)?,
            last_end: match row.flag()? {
                false => None,
                true => Some(ConnectionEnd::read(&mut row)?),
            },
        };
        row.end(decoded)
    }
}

impl LoggedDevice {
    pub(crate) fn write(&self, out: &mut Writer) {
        out.name(self.username.as_bytes());
        match self.address {
            IpAddr::V4(address) => out.u8(4).raw(&address.octets()),
            IpAddr::V6(address) => out.u8(6).raw(&address.octets()),
        };
        out.u8(match self.protocol {
            ProtocolVersion::V31 => 3,
            ProtocolVersion::V311 => 4,
            ProtocolVersion::V5 => 5,
        });
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            username: read_text(reader)?,
            address: match reader.u8()? {
                4 => reader.u32()?.to_be_bytes().into(),
                6 => reader.id()?.into(),
                _ => return None,
            },
            protocol: match reader.u8()? {
                3 => ProtocolVersion::V31,
                4 => ProtocolVersion::V311,
                5 => ProtocolVersion::V5,
                _ => return None,
            },
        })
    }
}

impl ConnectionEnd {
    pub(crate) fn write(&self, out: &mut Writer) {
        out.name(self.cause.as_bytes()).name(self.reason.as_bytes());
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            cause: read_text(reader)?,
            reason: read_text(reader)?,
        })
    }
}

impl Note {
    pub(crate) fn write(&self, out: &mut Writer) {
        out.name(self.type_name.as_bytes())
            .name(self.data.as_bytes());
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            type_name: read_text(reader)?,
            data: read_text(reader)?,
        })
    }
}

impl LogBounds {
    pub(crate) fn write(self, out: &mut Writer) {
        out.varint(self.events).varint(self.clients);
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            events: reader.varint()?,
            clients: reader.varint()?,
        })
    }
}

impl ReaderCursor {
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut row = Writer::with_capacity(16);
        row.u8(FORM)
            .u64(self.position.last_sequence())
            .varint(self.set_ms);
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let decoded = Self {
            position: EventCursor::after(row.u64()?),
            set_ms: row.varint()?,
        };
        row.end(decoded)
    }
}

/// The value of the row that finds an offline client.
pub(crate) fn encode_offline(client: &[u8]) -> Vec<u8> {
    [&[FORM][..], client].concat()
}

pub(crate) fn decode_offline(value: &[u8]) -> Option<&[u8]> {
    open(value).map(Reader::rest)
}

fn read_text(reader: &mut Reader<'_>) -> Option<String> {
    str::from_utf8(reader.name()?).ok().map(str::to_owned)
}

fn open(value: &[u8]) -> Option<Reader<'_>> {
    let mut row = Reader::new(value);
    (row.u8()? == FORM).then_some(row)
}
