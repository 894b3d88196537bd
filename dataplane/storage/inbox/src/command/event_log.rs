//! The commands of the event log.

use tessera_shard::DiskUse;
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::{EventCursor, ObjectId, Partition};

use super::{Attach, kind};
use crate::event_log::{ConnectionEnd, LogBounds, LoggedDevice, LoggedEvent, NewConnection, Note};

/// A change of one tenant's event log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LogCommand<'a> {
    /// An attach whose connection is logged.
    Connect(Attach<'a>, NewConnection),
    /// An attach that deletes the client's session for the REST API.
    DeleteSession(Attach<'a>),
    /// The connection that began with this event has ended. It is stale if the log has its end already.
    Disconnect {
        client: &'a [u8],
        connection: u64,
        end: ConnectionEnd,
    },
    /// Adds an event that is about no client. The log begins with these bounds, if there is none.
    Note(LogBounds, Note),
    /// Adds events from the log of a partition to that of its tenant, each once. The log begins with these bounds, if there is none.
    Import(LogBounds, Partition, Vec<LoggedEvent>),
    /// The events up to here have reached the subscribers of their topics, or from a partition the log of its tenant.
    Published(EventCursor),
    /// Sets the cursor of a reader, if it is as `expected`. [`EventCursor::START`] stands for a reader without a cursor.
    SetCursor {
        reader: ObjectId,
        expected: Option<EventCursor>,
        to: EventCursor,
    },
    /// Sets the bounds, and removes some rows that are beyond them, too old, or of a closed log.
    Trim(LogBounds),
    /// The log is switched off: from now on nobody sees its rows.
    Close,
}

impl<'a> LogCommand<'a> {
    /// The end of a connection and the work of readers go on when the disk is full: what they add is bounded.
    pub(super) const fn disk_use(&self) -> DiskUse {
        match self {
            Self::Connect(..) | Self::DeleteSession(_) | Self::Note(..) => DiskUse::Serves,
            Self::Disconnect { .. }
            | Self::Import(..)
            | Self::Published(_)
            | Self::SetCursor { .. }
            | Self::Trim(_)
            | Self::Close => DiskUse::Frees,
        }
    }

    pub(super) fn write(&self, out: &mut Writer) {
        match self {
            Self::Connect(attach, connection) => {
                attach.write(out.u8(kind::LOG_CONNECT));
                connection.device.write(out);
                connection.bounds.write(out.flag(connection.is_assigned));
            }
            Self::DeleteSession(attach) => attach.write(out.u8(kind::LOG_DELETE_SESSION)),
            Self::Disconnect {
                client,
                connection,
                end,
            } => end.write(out.u8(kind::LOG_DISCONNECT).name(client).u64(*connection)),
            Self::Note(bounds, note) => {
                bounds.write(out.u8(kind::LOG_NOTE));
                note.write(out);
            }
            Self::Import(bounds, from, events) => {
                bounds.write(out.u8(kind::LOG_IMPORT));
                out.u8(from.index()).count(events.len());
                for event in events {
                    out.u64(event.sequence).blob(&event.encode());
                }
            }
            Self::Published(cursor) => {
                out.u8(kind::LOG_PUBLISHED).u64(cursor.last_sequence());
            }
            Self::SetCursor {
                reader,
                expected,
                to,
            } => {
                out.u8(kind::LOG_SET_CURSOR).raw(reader.as_bytes());
                out.optional_varint(expected.map(EventCursor::last_sequence));
                out.u64(to.last_sequence());
            }
            Self::Trim(bounds) => bounds.write(out.u8(kind::LOG_TRIM)),
            Self::Close => {
                out.u8(kind::LOG_CLOSE);
            }
        }
    }

    pub(super) fn read(kind: u8, reader: &mut Reader<'a>) -> Option<Self> {
        Some(match kind {
            kind::LOG_CONNECT => Self::Connect(
                Attach::read(reader)?,
                NewConnection {
                    device: LoggedDevice::read(reader)?,
                    is_assigned: reader.flag()?,
                    bounds: LogBounds::read(reader)?,
                },
            ),
            kind::LOG_DELETE_SESSION => Self::DeleteSession(Attach::read(reader)?),
            kind::LOG_DISCONNECT => Self::Disconnect {
                client: reader.name()?,
                connection: reader.u64()?,
                end: ConnectionEnd::read(reader)?,
            },
            kind::LOG_NOTE => Self::Note(LogBounds::read(reader)?, Note::read(reader)?),
            kind::LOG_IMPORT => Self::Import(
                LogBounds::read(reader)?,
                Partition::new(reader.u8()?)?,
                read_events(reader)?,
            ),
            kind::LOG_PUBLISHED => Self::Published(EventCursor::after(reader.u64()?)),
            kind::LOG_SET_CURSOR => Self::SetCursor {
                reader: ObjectId::from_bytes(reader.id()?),
                expected: reader.optional_varint()?.map(EventCursor::after),
                to: EventCursor::after(reader.u64()?),
            },
            kind::LOG_TRIM => Self::Trim(LogBounds::read(reader)?),
            kind::LOG_CLOSE => Self::Close,
            _ => return None,
        })
    }
}

fn read_events(reader: &mut Reader<'_>) -> Option<Vec<LoggedEvent>> {
    let events = (0..reader.count()?).map(|_| LoggedEvent::decode(reader.u64()?, reader.blob()?));
    events.collect()
}
