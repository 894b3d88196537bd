//! The replies to commands. They are not stored: the process that sent the command reads them.

use bytes::Bytes;
use tessera_store_base::{Erased, NodeSession, Reader, Writer};
use tessera_tenancy::NodeId;

use crate::partition::Transfer;
use crate::queue::{InsertOutcome, QueueBound};
use crate::rows::SessionRow;
use crate::session::Intent;
use crate::session_end::SessionEnd;

const FORM: u8 = 1;

/// The result of a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The command cannot be read. It changed nothing.
    Malformed,
    /// Done now, or by an earlier command.
    Done,
    /// One step is done: send the command again for the next one.
    More,
    /// Another connection owns the session, or there is no such session.
    Stale,
    /// There is no such subscription, message, will or large payload.
    Unknown,
    /// A limit of the session is reached.
    Full,
    /// For each subscription, whether it was recorded.
    Intended(Vec<Intent>),
    /// The result of an attach.
    Attach {
        outcome: AttachOutcome,
        /// Why the client's former session has ended, if it had one that this attach did not resume.
        ended: Option<SessionEnd>,
        /// The number of the will that came with it.
        will: Option<u64>,
        /// The number of the client's registration, if there are several nodes.
        registration: Option<u64>,
    },
    /// The reply to an attach, and the sequence number of the `connected` event that it has logged.
    Logged { connection: u64, reply: Box<Self> },
    /// The session has ended.
    Ended,
    /// The session goes on without a connection. `done`: all messages that belong to shared
    /// subscriptions were returned.
    Offline { done: bool },
    /// The number of a publish.
    Number { number: u64, floor: u64 },
    /// The reply to each step of a command.
    Each(Vec<Self>),
    /// The outcome for each target.
    Inserted(Vec<InsertOutcome>),
    /// So many messages were dropped, and the queue now holds `cursor..next`.
    Dropped { count: u32, cursor: u64, next: u64 },
    /// What one step removed of a tenant.
    Erased(Erased),
    /// The caller is to carry out this transfer.
    Transfer(Transfer),
    /// Another node transfers the first messages of the shared queue, or transfers are paused.
    Busy,
}

/// The result of an attach.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AttachOutcome {
    Owned {
        incarnation: u64,
        epoch: u64,
        resumed: bool,
    },
    /// There is no session, and the command did not ask to make one.
    Absent,
    OtherPrincipal,
    TooManyConnections,
    TooManySessions,
    /// Another attach won the race; these are its numbers. If the connection is still open, send
    /// the command again with them.
    Changed(Attachment),
    /// This node may have a connection of the client, with this registration. Ask it to close the
    /// connection, then send the command again with the number.
    Elsewhere {
        owner: NodeSession,
        registration: u64,
    },
}

/// Identifies an attach of a client's session. Of two attaches, the later one has larger numbers.
/// Zeros: the client has no session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Attachment {
    pub(crate) incarnation: u64,
    pub(crate) epoch: u64,
}

impl Attachment {
    pub(crate) fn of(row: Option<&SessionRow>) -> Self {
        row.map_or_else(Self::default, |row| Self {
            incarnation: row.incarnation,
            epoch: row.epoch,
        })
    }

    pub(crate) fn write(self, out: &mut Writer) -> &mut Writer {
        out.varint(self.incarnation).varint(self.epoch)
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            incarnation: reader.varint()?,
            epoch: reader.varint()?,
        })
    }
}

impl Reply {
    pub(crate) fn encode(&self) -> Bytes {
        let mut out = Writer::with_capacity(16);
        self.write(out.u8(FORM));
        out.finish().into()
    }

    fn write(&self, out: &mut Writer) {
        match self {
            Self::Malformed => {
                out.u8(0);
            }
            Self::Done => {
                out.u8(1);
            }
            Self::More => {
                out.u8(2);
            }
            Self::Stale => {
                out.u8(3);
            }
            Self::Unknown => {
                out.u8(4);
            }
            Self::Full => {
                out.u8(5);
            }
            Self::Intended(intents) => {
                out.u8(6).count(intents.len());
                for intent in intents {
                    out.u8(intent.as_byte());
                }
            }
            Self::Attach {
                outcome,
                ended,
                will,
                registration,
            } => {
                outcome.write(out.u8(7));
                out.u8(ended.map_or(0, SessionEnd::as_byte));
                out.optional_varint(*will).optional_varint(*registration);
            }
            Self::Logged { connection, reply } => {
                out.u8(41).u64(*connection).blob(&reply.encode());
            }
            Self::Ended => {
                out.u8(8);
            }
            Self::Offline { done } => {
                out.u8(11).flag(*done);
            }
            Self::Number { number, floor } => {
                out.u8(9).varint(*number).varint(*floor);
            }
            Self::Inserted(outcomes) => {
                out.u8(10).count(outcomes.len());
                outcomes
                    .iter()
                    .for_each(|outcome| write_outcome(*outcome, out));
            }
            Self::Dropped {
                count,
                cursor,
                next,
            } => {
                out.u8(40)
                    .varint(u64::from(*count))
                    .varint(*cursor)
                    .varint(*next);
            }
            Self::Transfer(transfer) => transfer.write(out.u8(42)),
            Self::Busy => {
                out.u8(43);
            }
            Self::Erased(erased) => {
                out.u8(32).varint(erased.rows).flag(erased.more);
            }
            Self::Each(replies) => {
                out.u8(44).count(replies.len());
                replies.iter().for_each(|reply| reply.write(out));
            }
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        if reader.u8()? != FORM {
            return None;
        }
        let reply = match reader.u8()? {
            44 => {
                let count = reader.count()?;
                let replies = (0..count).map(|_| Self::read(reader.u8()?, &mut reader));
                Self::Each(replies.collect::<Option<_>>()?)
            }
            kind => Self::read(kind, &mut reader)?,
        };
        reader.end(reply)
    }

    /// Any reply but a list of others.
    fn read(kind: u8, reader: &mut Reader<'_>) -> Option<Self> {
        Some(match kind {
            0 => Self::Malformed,
            1 => Self::Done,
            2 => Self::More,
            3 => Self::Stale,
            4 => Self::Unknown,
            5 => Self::Full,
            6 => {
                let count = reader.count()?;
                let intents = (0..count).map(|_| Intent::of_byte(reader.u8()?));
                Self::Intended(intents.collect::<Option<_>>()?)
            }
            7 => Self::Attach {
                outcome: AttachOutcome::read(reader)?,
                ended: match reader.u8()? {
                    0 => None,
                    byte => Some(SessionEnd::of_byte(byte)?),
                },
                will: reader.optional_varint()?,
                registration: reader.optional_varint()?,
            },
            41 => Self::Logged {
                connection: reader.u64()?,
                reply: Box::new(Self::decode(reader.blob()?)?),
            },
            8 => Self::Ended,
            42 => Self::Transfer(Transfer::read(reader)?),
            43 => Self::Busy,
            11 => Self::Offline {
                done: reader.flag()?,
            },
            9 => Self::Number {
                number: reader.varint()?,
                floor: reader.varint()?,
            },
            10 => {
                let count = reader.count()?;
                let outcomes = (0..count).map(|_| read_outcome(reader));
                Self::Inserted(outcomes.collect::<Option<_>>()?)
            }
            40 => Self::Dropped {
                count: reader.varint_u32()?,
                cursor: reader.varint()?,
                next: reader.varint()?,
            },
            32 => Self::Erased(Erased {
                rows: reader.varint()?,
                more: reader.flag()?,
            }),
            _ => return None,
        })
    }
}

impl AttachOutcome {
    fn write(self, out: &mut Writer) {
        match self {
            Self::Owned {
                incarnation,
                epoch,
                resumed,
            } => out.u8(0).varint(incarnation).varint(epoch).flag(resumed),
            Self::Absent => out.u8(1),
            Self::OtherPrincipal => out.u8(3),
            Self::TooManyConnections => out.u8(6),
            Self::TooManySessions => out.u8(7),
            Self::Changed(latest) => latest.write(out.u8(5)),
            Self::Elsewhere {
                owner,
                registration,
            } => {
                out.u8(4).varint(owner.node.0).varint(owner.number);
                out.varint(registration)
            }
        };
    }

    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(match reader.u8()? {
            0 => Self::Owned {
                incarnation: reader.varint()?,
                epoch: reader.varint()?,
                resumed: reader.flag()?,
            },
            1 => Self::Absent,
            3 => Self::OtherPrincipal,
            6 => Self::TooManyConnections,
            7 => Self::TooManySessions,
            5 => Self::Changed(Attachment::read(reader)?),
            4 => Self::Elsewhere {
                owner: NodeSession {
                    node: NodeId(reader.varint()?),
                    number: reader.varint()?,
                },
                registration: reader.varint()?,
            },
            _ => return None,
        })
    }
}

impl Intent {
    const fn as_byte(self) -> u8 {
        match self {
            Self::New => 0,
            Self::Known => 1,
            Self::Full => 2,
            Self::TenantFull => 3,
            Self::ShareFull => 4,
        }
    }

    const fn of_byte(byte: u8) -> Option<Self> {
        Some(match byte {
            0 => Self::New,
            1 => Self::Known,
            2 => Self::Full,
            3 => Self::TenantFull,
            4 => Self::ShareFull,
            _ => return None,
        })
    }
}

fn write_outcome(outcome: InsertOutcome, out: &mut Writer) {
    match outcome {
        InsertOutcome::Stored => out.u8(0),
        InsertOutcome::Overflowed { dropped, stored } => {
            out.u8(1).varint(u64::from(dropped)).flag(stored)
        }
        InsertOutcome::NoSubscription => out.u8(2),
        InsertOutcome::Expired => out.u8(3),
        InsertOutcome::Duplicate => out.u8(4),
        InsertOutcome::Refused { full } => out.u8(5).u8(bound_byte(full)),
        InsertOutcome::Withheld => out.u8(6),
        InsertOutcome::StoredForShare => out.u8(7),
    };
}

fn read_outcome(reader: &mut Reader<'_>) -> Option<InsertOutcome> {
    Some(match reader.u8()? {
        0 => InsertOutcome::Stored,
        1 => InsertOutcome::Overflowed {
            dropped: reader.varint_u32()?,
            stored: reader.flag()?,
        },
        2 => InsertOutcome::NoSubscription,
        3 => InsertOutcome::Expired,
        4 => InsertOutcome::Duplicate,
        5 => InsertOutcome::Refused {
            full: read_bound(reader)?,
        },
        6 => InsertOutcome::Withheld,
        7 => InsertOutcome::StoredForShare,
        _ => return None,
    })
}

const fn bound_byte(bound: QueueBound) -> u8 {
    match bound {
        QueueBound::Messages => 0,
        QueueBound::Bytes => 1,
        QueueBound::TenantBytes => 2,
    }
}

fn read_bound(reader: &mut Reader<'_>) -> Option<QueueBound> {
    Some(match reader.u8()? {
        0 => QueueBound::Messages,
        1 => QueueBound::Bytes,
        2 => QueueBound::TenantBytes,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replies_read_back() {
        let owned = AttachOutcome::Owned {
            incarnation: 1,
            epoch: 300,
            resumed: true,
        };
        let elsewhere = AttachOutcome::Elsewhere {
            owner: NodeSession {
                node: NodeId(7),
                number: 300,
            },
            registration: 400,
        };
        let outcomes = vec![
            InsertOutcome::Stored,
            InsertOutcome::Overflowed {
                dropped: 200,
                stored: true,
            },
            InsertOutcome::NoSubscription,
            InsertOutcome::Expired,
            InsertOutcome::Duplicate,
            InsertOutcome::Refused {
                full: QueueBound::Messages,
            },
            InsertOutcome::Refused {
                full: QueueBound::Bytes,
            },
            InsertOutcome::Withheld,
            InsertOutcome::StoredForShare,
        ];
        let mut replies = vec![
            Reply::Malformed,
            Reply::Done,
            Reply::More,
            Reply::Stale,
            Reply::Unknown,
            Reply::Full,
            Reply::Intended(vec![Intent::New, Intent::Known, Intent::Full]),
            Reply::Ended,
            Reply::Offline { done: true },
            Reply::Number {
                number: 500,
                floor: 2,
            },
            Reply::Inserted(outcomes),
            Reply::Each(vec![
                Reply::Number {
                    number: 7,
                    floor: 7,
                },
                Reply::Full,
            ]),
        ];
        for outcome in [
            AttachOutcome::Changed(Attachment {
                incarnation: 300,
                epoch: 4,
            }),
            owned,
            AttachOutcome::Absent,
            AttachOutcome::OtherPrincipal,
            elsewhere,
        ] {
            for will in [None, Some(300)] {
                replies.push(Reply::Attach {
                    outcome,
                    ended: will.map(|_| SessionEnd::CleanStart),
                    will,
                    registration: will.map(|will| will + 1),
                });
            }
        }
        for reply in replies {
            assert_eq!(Reply::decode(&reply.encode()), Some(reply));
        }
    }
}
