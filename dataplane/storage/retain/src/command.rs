//! The commands that the log carries, as bytes, and their replies. The shard engine adds the
//! tenant.
//!
//! ```text
//! form(1) = 01 · kind(1) · fields…
//! ```
//! The number of a kind is never used for another one. A command that cannot be read gets the
//! reply [`Reply::Malformed`] and changes nothing.

use bytes::Bytes;
use tessera_shard::{DiskUse, Submission};
use tessera_store_base::payloads::Part;
use tessera_store_base::{Erased, Reader, Writer};
use tessera_tenancy::PrincipalId;

use crate::message::{PutOutcome, RetainBounds, Version};
use crate::publisher::Origin;

/// The form that this version writes and reads.
const FORM: u8 = 1;

const PUT: u8 = 1;
const CLEAR: u8 = 2;
const EXPIRE: u8 = 3;
const PUT_ONCE: u8 = 4;
const CLEAR_ONCE: u8 = 5;
const ERASE: u8 = 32;
const PUT_ALL: u8 = 33;
const PUT_PART: u8 = 34;
const TIMED: u8 = 35;
const PUT_COUNTED: u8 = 36;
const CLEAR_COUNTED: u8 = 37;
const CLEAR_WRITTEN_BY: u8 = 38;
const REPLACING: u8 = 39;
const IF_VERSION: u8 = 40;

/// What [`Command::PutPart`] begins with.
pub(crate) const PUT_PART_PREFIX: [u8; 2] = [FORM, PUT_PART];

/// A change of one tenant's retained messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Command<'a> {
    /// The topic gets this message.
    Put {
        path: &'a [u8],
        bounds: RetainBounds,
        body: &'a [u8],
        /// Set for a publish that may be sent again.
        origin: Option<Origin<'a>>,
    },
    /// Several topics get messages that came together: the path of each, and its body.
    PutAll {
        bounds: RetainBounds,
        messages: Vec<(&'a [u8], &'a [u8])>,
    },
    /// Stores a part of a large payload.
    PutPart(Part<'a>),
    /// The topic gets no message.
    Clear {
        path: &'a [u8],
        origin: Option<Origin<'a>>,
    },
    /// The same, unless the topic's message is of another writer.
    ClearWrittenBy { path: &'a [u8], writer: PrincipalId },
    /// Removes some messages that have expired by the group's time, and parts of a payload that no message needs.
    Expire,
    /// Removes some rows of a deleted tenant.
    Erase,
    /// A put of messages that expire, with the Unix time in milliseconds at which it was sent.
    Timed { sent_at_ms: u64, put: Box<Self> },
    /// A put, timed or not, that leaves no topic with its former message. A replacement may exceed the bound by so many bytes.
    /// Beyond that, the former message is removed. It needs level 7.
    Replacing { tolerance: u64, put: Box<Self> },
    /// A put or a clear that is applied only if its topic has this version. It needs level 7.
    IfVersion { version: Version, write: Box<Self> },
}

impl<'a> Command<'a> {
    /// The bytes for the log.
    pub(crate) fn encode(&self) -> Bytes {
        let mut out = Writer::with_capacity(64);
        self.write(out.u8(FORM));
        out.finish().into()
    }

    fn write(&self, out: &mut Writer) {
        match self {
            Self::Put {
                path,
                bounds,
                body,
                origin,
            } => {
                write_kind(out, [PUT, PUT_ONCE, PUT_COUNTED], origin.as_ref())
                    .blob(path)
                    .varint(bounds.messages_max)
                    .varint(bounds.bytes_max);
                out.blob(body);
            }
            Self::PutAll { bounds, messages } => {
                out.u8(PUT_ALL)
                    .varint(bounds.messages_max)
                    .varint(bounds.bytes_max);
                out.count(messages.len());
                for (path, body) in messages {
                    out.blob(path).blob(body);
                }
            }
            Self::PutPart(part) => part.write(out.u8(PUT_PART)),
            Self::Clear { path, origin } => {
                write_kind(out, [CLEAR, CLEAR_ONCE, CLEAR_COUNTED], origin.as_ref()).blob(path);
            }
            Self::ClearWrittenBy { path, writer } => {
                out.u8(CLEAR_WRITTEN_BY).blob(path).raw(writer.as_bytes());
            }
            Self::Expire => {
                out.u8(EXPIRE);
            }
            Self::Erase => {
                out.u8(ERASE);
            }
            Self::Timed { sent_at_ms, put } => put.write(out.u8(TIMED).u64(*sent_at_ms)),
            Self::Replacing { tolerance, put } => put.write(out.u8(REPLACING).varint(*tolerance)),
            Self::IfVersion { version, write } => write.write(out.u8(IF_VERSION).u64(version.0)),
        }
    }

    /// How the command uses the disk.
    pub(crate) fn disk_use(&self) -> DiskUse {
        match self {
            Self::Clear { .. } | Self::ClearWrittenBy { .. } | Self::Expire | Self::Erase => {
                DiskUse::Frees
            }
            Self::Put { .. }
            | Self::PutAll { .. }
            | Self::PutPart(_)
            | Self::Timed { .. }
            | Self::Replacing { .. } => DiskUse::Stores,
            Self::IfVersion { write, .. } => write.disk_use(),
        }
    }

    /// The topic of a single put or clear.
    pub(crate) fn path(&self) -> Option<&'a [u8]> {
        match self {
            Self::Put { path, .. } | Self::Clear { path, .. } => Some(path),
            Self::Timed { put, .. } | Self::Replacing { put, .. } => put.path(),
            Self::PutAll { .. }
            | Self::PutPart(_)
            | Self::ClearWrittenBy { .. }
            | Self::Expire
            | Self::Erase
            | Self::IfVersion { .. } => None,
        }
    }

    /// Reads what [`encode`](Self::encode) wrote, and nothing else.
    pub(crate) fn decode(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        if reader.u8()? != FORM {
            return None;
        }
        let command = match reader.u8()? {
            IF_VERSION => Self::IfVersion {
                version: Version(reader.u64()?),
                write: Box::new(Self::read_replacing(reader.u8()?, &mut reader)?),
            },
            kind => Self::read_replacing(kind, &mut reader)?,
        };
        reader.end(command)
    }

    fn read_replacing(kind: u8, reader: &mut Reader<'a>) -> Option<Self> {
        match kind {
            REPLACING => Some(Self::Replacing {
                tolerance: reader.varint()?,
                put: Box::new(Self::read_timed(reader.u8()?, reader)?),
            }),
            _ => Self::read_timed(kind, reader),
        }
    }

    fn read_timed(kind: u8, reader: &mut Reader<'a>) -> Option<Self> {
        match kind {
            TIMED => Some(Self::Timed {
                sent_at_ms: reader.u64()?,
                put: Box::new(Self::read_fields(reader.u8()?, reader)?),
            }),
            _ => Self::read_fields(kind, reader),
        }
    }

    fn read_fields(kind: u8, reader: &mut Reader<'a>) -> Option<Self> {
        let origin = match kind {
            PUT_ONCE | CLEAR_ONCE => Some(Origin::read(reader, false)?),
            PUT_COUNTED | CLEAR_COUNTED => Some(Origin::read(reader, true)?),
            _ => None,
        };
        Some(match kind {
            PUT | PUT_ONCE | PUT_COUNTED => Self::Put {
                path: reader.blob()?,
                bounds: read_bounds(reader)?,
                body: reader.blob()?,
                origin,
            },
            PUT_ALL => Self::PutAll {
                bounds: read_bounds(reader)?,
                messages: read_messages(reader)?,
            },
            CLEAR | CLEAR_ONCE | CLEAR_COUNTED => Self::Clear {
                path: reader.blob()?,
                origin,
            },
            CLEAR_WRITTEN_BY => Self::ClearWrittenBy {
                path: reader.blob()?,
                writer: PrincipalId::from_bytes(reader.id()?),
            },
            PUT_PART => Self::PutPart(Part::read(reader)?),
            EXPIRE => Self::Expire,
            ERASE => Self::Erase,
            _ => return None,
        })
    }
}

impl From<&Command<'_>> for Submission {
    fn from(command: &Command<'_>) -> Self {
        Self::new(command.encode(), command.disk_use())
    }
}

fn read_bounds(reader: &mut Reader<'_>) -> Option<RetainBounds> {
    Some(RetainBounds {
        messages_max: reader.varint()?,
        bytes_max: reader.varint()?,
    })
}

fn read_messages<'a>(reader: &mut Reader<'a>) -> Option<Vec<(&'a [u8], &'a [u8])>> {
    let count = reader.count()?;
    let read = |_| Some((reader.blob()?, reader.blob()?));
    (0..count).map(read).collect()
}

/// Writes the kind for a command with or without an origin, then the origin.
fn write_kind<'w>(
    out: &'w mut Writer,
    [plain, once, counted]: [u8; 3],
    origin: Option<&Origin<'_>>,
) -> &'w mut Writer {
    match origin {
        None => out.u8(plain),
        Some(origin) => {
            origin.write(out.u8(origin.counted_max.map_or(once, |_| counted)));
            out
        }
    }
}

/// The result of a command. It is not stored: the process that sent the command reads it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The command cannot be read. It changed nothing.
    Malformed,
    /// The result of a put or a clear.
    Put(PutOutcome),
    /// The result for each message that came together with others.
    PutAll(Vec<PutOutcome>),
    /// How many messages were removed, and whether there are more.
    Expired { messages: u64, more: bool },
    /// What one step removed of a tenant.
    Erased(Erased),
}

impl Reply {
    pub(crate) fn encode(&self) -> Bytes {
        let mut out = Writer::with_capacity(8);
        out.u8(FORM);
        match self {
            Self::Malformed => out.u8(0),
            Self::Put(outcome) => write_outcome(&mut out, *outcome),
            Self::PutAll(outcomes) => {
                out.u8(7).count(outcomes.len());
                let write = |out, outcome: &PutOutcome| write_outcome(out, *outcome);
                outcomes.iter().fold(&mut out, write)
            }
            Self::Expired { messages, more } => out.u8(5).varint(*messages).u8(u8::from(*more)),
            Self::Erased(erased) => out.u8(32).varint(erased.rows).flag(erased.more),
        };
        out.finish().into()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        if reader.u8()? != FORM {
            return None;
        }
        let reply = match reader.u8()? {
            0 => Self::Malformed,
            5 => Self::Expired {
                messages: reader.varint()?,
                more: reader.u8()? != 0,
            },
            7 => {
                let count = reader.count()?;
                let outcomes = (0..count).map(|_| {
                    let kind = reader.u8()?;
                    read_outcome(kind, &mut reader)
                });
                Self::PutAll(outcomes.collect::<Option<_>>()?)
            }
            32 => Self::Erased(Erased {
                rows: reader.varint()?,
                more: reader.flag()?,
            }),
            kind => Self::Put(read_outcome(kind, &mut reader)?),
        };
        reader.end(reply)
    }
}

fn write_outcome(out: &mut Writer, outcome: PutOutcome) -> &mut Writer {
    match outcome {
        PutOutcome::Stored { replaced } => out.u8(1).u8(u8::from(replaced)),
        PutOutcome::Cleared { existed } => out.u8(2).u8(u8::from(existed)),
        PutOutcome::Expired => out.u8(3),
        PutOutcome::Full => out.u8(4),
        PutOutcome::Known => out.u8(6),
        PutOutcome::OtherVersion => out.u8(8),
    }
}

fn read_outcome(kind: u8, reader: &mut Reader<'_>) -> Option<PutOutcome> {
    Some(match kind {
        1 => PutOutcome::Stored {
            replaced: reader.u8()? != 0,
        },
        2 => PutOutcome::Cleared {
            existed: reader.u8()? != 0,
        },
        3 => PutOutcome::Expired,
        4 => PutOutcome::Full,
        6 => PutOutcome::Known,
        8 => PutOutcome::OtherVersion,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use tessera_tenancy::encode_hex;

    fn golden() -> [(Command<'static>, &'static str); 12] {
        let bounds = RetainBounds {
            messages_max: 3,
            bytes_max: 300,
        };
        let put = Command::Put {
            path: b"\x01a",
            bounds,
            body: b"body",
            origin: None,
        };
        let origin = Some(Origin {
            publisher: b"p",
            number: 5,
            floor: 4,
            counted_max: None,
        });
        let counted = origin.map(|origin| Origin {
            counted_max: Some(6),
            ..origin
        });
        let put_once = |origin| Command::Put {
            path: b"\x01a",
            bounds,
            body: b"body",
            origin,
        };
        let clear = |origin| Command::Clear {
            path: b"\x01a",
            origin,
        };
        [
            (
                Command::Timed {
                    sent_at_ms: 0x0102,
                    put: Box::new(put.clone()),
                },
                "0123 0000000000000102 01 020161 03 ac02 04626f6479",
            ),
            (put, "0101 020161 03 ac02 04626f6479"),
            (clear(None), "0102 020161"),
            (
                Command::IfVersion {
                    version: Version(0x0102),
                    write: Box::new(clear(None)),
                },
                "0128 0000000000000102 02 020161",
            ),
            (Command::Expire, "0103"),
            (Command::Erase, "0120"),
            (
                Command::ClearWrittenBy {
                    path: b"t",
                    writer: PrincipalId::from_bytes([0x11; 16]),
                },
                "0126017411111111111111111111111111111111",
            ),
            (
                put_once(origin),
                "0104 0170 05 04 020161 03 ac02 04626f6479",
            ),
            (
                put_once(counted),
                "0124 0170 05 04 06 020161 03 ac02 04626f6479",
            ),
            (clear(counted), "0125 0170 05 04 06 020161"),
            (clear(origin), "0105 0170 05 04 020161"),
            (
                Command::PutAll {
                    bounds,
                    messages: vec![(b"\x01a", b"body"), (b"\x01b", b"")],
                },
                "0121 03 ac02 02 020161 04626f6479 020162 00",
            ),
        ]
    }

    #[test]
    fn commands_are_golden_and_read_back() {
        for (command, golden) in golden() {
            let bytes = command.encode();
            assert_eq!(encode_hex(&bytes), golden.replace(' ', ""), "{command:?}");
            assert_eq!(Command::decode(&bytes), Some(command));
        }
    }

    #[test]
    fn a_cut_or_longer_command_is_refused() {
        for (command, _) in golden() {
            let bytes = command.encode();
            for len in 0..bytes.len() {
                assert_eq!(
                    Command::decode(&bytes[..len]),
                    None,
                    "{command:?} cut to {len}"
                );
            }
            assert_eq!(
                Command::decode(&[&bytes[..], &[0]].concat()),
                None,
                "{command:?}"
            );
        }
    }

    #[test]
    fn replies_read_back() {
        let replies = [
            Reply::Malformed,
            Reply::Put(PutOutcome::Stored { replaced: true }),
            Reply::Put(PutOutcome::Cleared { existed: false }),
            Reply::Put(PutOutcome::Expired),
            Reply::Put(PutOutcome::Full),
            Reply::Put(PutOutcome::Known),
            Reply::Put(PutOutcome::OtherVersion),
            Reply::PutAll(vec![
                PutOutcome::Stored { replaced: false },
                PutOutcome::Full,
            ]),
            Reply::Expired {
                messages: 300,
                more: true,
            },
            Reply::Erased(Erased {
                rows: 300,
                more: true,
            }),
        ];
        for reply in replies {
            assert_eq!(Reply::decode(&reply.encode()), Some(reply));
        }
    }

    proptest! {
        #[test]
        fn a_put_reads_back(path: Vec<u8>, body: Vec<u8>, messages_max: u64, bytes_max: u64) {
            let bounds = RetainBounds { messages_max, bytes_max };
            let command = Command::Put { path: &path, bounds, body: &body, origin: None };
            let bytes = command.encode();
            prop_assert_eq!(Command::decode(&bytes), Some(command));
        }

        #[test]
        fn no_command_panics_the_reader(bytes: Vec<u8>, kind in 0_u8..7) {
            let _ = Command::decode(&bytes);
            let _ = Command::decode(&[&[FORM, kind], &bytes[..]].concat());
        }
    }
}
