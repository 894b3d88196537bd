//! Encodes and decodes commands.
//!
//! ```text
//! form(1) = 01 · kind(1) · fields…
//! ```
//! The number of a kind is never used for another one. Kinds that an earlier version wrote are
//! still read. A command that cannot be read gets the reply
//! [`Reply::Malformed`](crate::reply::Reply::Malformed) and changes nothing.

use bytes::Bytes;
use tessera_store_base::payloads::Part;
use tessera_store_base::{Reader, Writer};

use super::fields::{
    read_acknowledged, read_inserts, read_will_end, write_acknowledged, write_detach,
    write_end_will, write_inserts, write_set_offline,
};
use super::subscriptions::{read_some, write_filters, write_remove_ended, write_subscribe};
use super::{
    Acknowledged, Attach, Command, Discard, DropQueued, Fence, Insert, IntegrationCommand,
    LogCommand, NewSubscription, PartitionCommand, Qos2Packet, StoreSession, TakeShared, kind,
};
use crate::bounds::QOS2_STEPS_MAX;
use crate::rows::Mark;
use crate::tenant_bounds::TenantBounds;

/// The form that this version writes and reads.
pub(super) const FORM: u8 = 1;

/// What [`Command::PutPart`] begins with.
pub(crate) const PUT_PART_PREFIX: [u8; 2] = [FORM, kind::PUT_PART];

impl<'a> Command<'a> {
    /// The bytes for the log.
    pub(crate) fn encode(&self) -> Bytes {
        let mut out = Writer::with_capacity(self.usual_len());
        self.write(out.u8(FORM));
        out.finish().into()
    }

    /// A guess at the length of the encoded command, so that its bodies are copied only once.
    fn usual_len(&self) -> usize {
        const FIELDS_LEN: usize = 64;
        let len = |insert: &Insert<'_>| insert.body.len() + FIELDS_LEN * (1 + insert.targets.len());
        if let Self::Insert(insert) = self.without_bounds() {
            return len(insert);
        }
        if let Self::InsertAll(inserts) = self.without_bounds() {
            return inserts.iter().map(len).sum();
        }
        FIELDS_LEN
    }

    /// Reads what [`encode`](Self::encode) wrote, and nothing else.
    pub(crate) fn decode(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        if reader.u8()? != FORM {
            return None;
        }
        let command = match reader.u8()? {
            kind @ (kind::BOUNDED | kind::BOUNDED_ALIKE) => {
                let bounds = TenantBounds::read(&mut reader, kind == kind::BOUNDED_ALIKE)?;
                Self::Bounded(Box::new((bounds, read_fields(reader.u8()?, &mut reader)?)))
            }
            kind => read_fields(kind, &mut reader)?,
        };
        reader.end(command)
    }

    fn write(&self, out: &mut Writer) {
        match self {
            Self::Attach(attach) => attach.write(out.u8(kind::ATTACH)),
            Self::AttachHttp(attach) => attach.write(out.u8(kind::ATTACH_HTTP)),
            Self::StoreSession(keep) => keep.write(out.u8(kind::STORE_SESSION)),
            Self::Detach {
                fence,
                expiry_seconds,
                sent_below,
                will,
            } => write_detach(out, *fence, *expiry_seconds, *sent_below, *will),
            Self::SetOffline {
                client,
                registration,
                will,
            } => write_set_offline(out, client, *registration, *will),
            Self::Unregister {
                client,
                registration,
            } => write_unregister(out, client, *registration),
            Self::Expire { client } => write_expire(out, client),
            Self::RemoveEnded {
                incarnation,
                through,
            } => write_remove_ended(out, *incarnation, *through),
            Self::Subscribe {
                fence,
                subscriptions,
            } => write_subscribe(out, *fence, subscriptions),
            Self::Unsubscribe { fence, filters } => {
                write_of(out, kind::UNSUBSCRIBE, *fence, filters);
            }
            Self::Confirm { fence, filters } => write_of(out, kind::CONFIRM, *fence, filters),
            Self::Insert(insert) => insert.write(out.u8(kind::INSERT)),
            Self::InsertAll(inserts) => write_inserts(out, inserts),
            Self::PutPart(part) => part.write(out.u8(kind::PUT_PART)),
            Self::RemoveParts => write_without_fields(out, kind::REMOVE_PARTS),
            Self::DropQueued(request) => request.write(out.u8(kind::DROP_QUEUED)),
            Self::Discard(request) => request.write(out.u8(kind::DISCARD)),
            Self::TakeShared(take) => take.write(out.u8(kind::TAKE_SHARED)),
            Self::Acknowledge { fence, below } => write_acknowledge(out, *fence, *below),
            Self::AcknowledgeKeepingMarks(one) => write_keeping_marks(out, one),
            Self::AcknowledgeAll(all) => write_acknowledged(out, all),
            Self::Mark {
                fence,
                sequence,
                mark,
            } => write_mark(out, *fence, *sequence, *mark),
            Self::Publishing { fence, id } => write_id(out, kind::PUBLISHING, *fence, *id),
            Self::PublishingAgain(packet) => packet.write(out.u8(kind::PUBLISHING_AGAIN)),
            Self::PublishRefused(packet) => packet.write(out.u8(kind::PUBLISH_REFUSED)),
            Self::PublishReceived { fence, id } => {
                write_id(out, kind::PUBLISH_RECEIVED, *fence, *id);
            }
            Self::PublishReleased { fence, id } => {
                write_id(out, kind::PUBLISH_RELEASED, *fence, *id);
            }
            Self::Qos2Steps(steps) => write_steps(out, steps),
            Self::EndWill {
                client,
                number,
                end,
            } => write_end_will(out, client, *number, *end),
            Self::HoldWill { client, number } => write_will(out, kind::HOLD_WILL, client, *number),
            Self::ClaimWill { client, number } => {
                write_will(out, kind::CLAIM_WILL, client, *number);
            }
            Self::ForgetWill { client, number } => {
                write_will(out, kind::FORGET_WILL, client, *number);
            }
            Self::PauseExpiry => write_without_fields(out, kind::PAUSE_EXPIRY),
            Self::ResumeExpiry => write_without_fields(out, kind::RESUME_EXPIRY),
            Self::Erase => write_without_fields(out, kind::ERASE),
            Self::Load { page } => write_load(out, page),
            Self::FinishLoad => write_without_fields(out, kind::FINISH_LOAD),
            Self::Integration(command) => command.write(out),
            Self::Log(command) => command.write(out),
            Self::Partition(command) => command.write(out),
            Self::Bounded(bounded) => write_bounded(out, &bounded.0, &bounded.1),
        }
    }
}

fn write_bounded(out: &mut Writer, bounds: &TenantBounds, command: &Command<'_>) {
    bounds.write(out.u8(match bounds.treats_backlogs_alike {
        true => kind::BOUNDED_ALIKE,
        false => kind::BOUNDED,
    }));
    command.write(out);
}

fn write_of(out: &mut Writer, kind: u8, fence: Fence<'_>, filters: &[&[u8]]) {
    write_filters(fence.write(out.u8(kind)), filters);
}

fn write_without_fields(out: &mut Writer, kind: u8) {
    out.u8(kind);
}

fn write_unregister(out: &mut Writer, client: &[u8], registration: u64) {
    out.u8(kind::UNREGISTER).name(client).varint(registration);
}

fn write_expire(out: &mut Writer, client: &[u8]) {
    out.u8(kind::EXPIRE).name(client);
}

fn write_load(out: &mut Writer, page: &[u8]) {
    out.u8(kind::LOAD).blob(page);
}

fn write_id(out: &mut Writer, kind: u8, fence: Fence<'_>, id: u16) {
    fence.write(out.u8(kind)).u16(id);
}

fn write_acknowledge(out: &mut Writer, fence: Fence<'_>, below: u64) {
    fence.write(out.u8(kind::ACKNOWLEDGE)).varint(below);
}

fn write_keeping_marks(out: &mut Writer, one: &Acknowledged<'_>) {
    let out = one.fence.write(out.u8(kind::ACKNOWLEDGE_KEEPING_MARKS));
    out.varint(one.below);
}

fn write_mark(out: &mut Writer, fence: Fence<'_>, sequence: u64, mark: Mark) {
    let out = fence.write(out.u8(kind::MARK));
    out.varint(sequence).raw(&mark.encode());
}

fn write_steps(out: &mut Writer, steps: &[Command<'_>]) {
    out.u8(kind::QOS2_STEPS).count(steps.len());
    steps.iter().for_each(|step| step.write(out));
}

/// The commands that [`Command::Qos2Steps`] may have.
const STEP_KINDS: [u8; 4] = [
    kind::PUBLISHING,
    kind::PUBLISH_RECEIVED,
    kind::PUBLISH_RELEASED,
    kind::MARK,
];

fn read_steps<'a>(reader: &mut Reader<'a>) -> Option<Command<'a>> {
    let count = reader.count().filter(|count| *count <= QOS2_STEPS_MAX)?;
    let steps = (0..count).map(|_| {
        let step = reader.u8().filter(|step| STEP_KINDS.contains(step))?;
        read_fields(step, reader)
    });
    steps.collect::<Option<_>>().map(Command::Qos2Steps)
}

/// Outer `None`: the bytes cannot be read.
fn read_seconds(reader: &mut Reader<'_>) -> Option<Option<u32>> {
    reader
        .optional_varint()?
        .map(u32::try_from)
        .transpose()
        .ok()
}

fn read_detach<'a>(reader: &mut Reader<'a>) -> Option<Command<'a>> {
    Some(Command::Detach {
        fence: Fence::read(reader)?,
        expiry_seconds: read_seconds(reader)?,
        sent_below: reader.varint()?,
        will: read_will_end(reader)?,
    })
}

fn read_acknowledge<'a>(kind: u8, reader: &mut Reader<'a>) -> Option<Command<'a>> {
    let (fence, below) = (Fence::read(reader)?, reader.varint()?);
    Some(match kind {
        kind::ACKNOWLEDGE => Command::Acknowledge { fence, below },
        _ => Command::AcknowledgeKeepingMarks(Acknowledged { fence, below }),
    })
}

fn read_mark<'a>(reader: &mut Reader<'a>) -> Option<Command<'a>> {
    Some(Command::Mark {
        fence: Fence::read(reader)?,
        sequence: reader.varint()?,
        mark: Mark::decode(reader.take(2)?)?,
    })
}

fn read_fields<'a>(kind: u8, reader: &mut Reader<'a>) -> Option<Command<'a>> {
    Some(match kind {
        kind::ATTACH => Command::Attach(Attach::read(reader)?),
        kind::ATTACH_HTTP => Command::AttachHttp(Attach::read(reader)?),
        kind::STORE_SESSION => Command::StoreSession(StoreSession::read(reader)?),
        kind::DETACH => read_detach(reader)?,
        kind::SET_OFFLINE => Command::SetOffline {
            client: reader.name()?,
            registration: reader.optional_varint()?,
            will: read_will_end(reader)?,
        },
        kind::UNREGISTER => Command::Unregister {
            client: reader.name()?,
            registration: reader.varint()?,
        },
        kind::EXPIRE => Command::Expire {
            client: reader.name()?,
        },
        kind::REMOVE_ENDED => Command::RemoveEnded {
            incarnation: reader.varint()?,
            through: match reader.flag()? {
                false => None,
                true => Some(reader.name()?),
            },
        },
        kind::SUBSCRIBE_ONE | kind::SUBSCRIBE => Command::Subscribe {
            fence: Fence::read(reader)?,
            subscriptions: read_some(kind, reader, NewSubscription::read)?,
        },
        kind::UNSUBSCRIBE_ONE | kind::UNSUBSCRIBE => Command::Unsubscribe {
            fence: Fence::read(reader)?,
            filters: read_some(kind, reader, Reader::name)?,
        },
        kind::CONFIRM_ONE | kind::CONFIRM => Command::Confirm {
            fence: Fence::read(reader)?,
            filters: read_some(kind, reader, Reader::name)?,
        },
        kind::INSERT => Command::Insert(Insert::read(reader)?),
        kind::DROP_QUEUED => Command::DropQueued(DropQueued::read(reader)?),
        kind::DISCARD => Command::Discard(Discard::read(reader)?),
        kind::TAKE_SHARED => Command::TakeShared(TakeShared::read(reader)?),
        kind::ACKNOWLEDGE | kind::ACKNOWLEDGE_KEEPING_MARKS => read_acknowledge(kind, reader)?,
        kind::ACKNOWLEDGE_ALL => Command::AcknowledgeAll(read_acknowledged(reader)?),
        kind::MARK => read_mark(reader)?,
        kind::PUBLISHING => Command::Publishing {
            fence: Fence::read(reader)?,
            id: reader.u16()?,
        },
        kind::PUBLISHING_AGAIN => Command::PublishingAgain(Qos2Packet::read(reader)?),
        kind::PUBLISH_REFUSED => Command::PublishRefused(Qos2Packet::read(reader)?),
        kind::PUBLISH_RECEIVED => Command::PublishReceived {
            fence: Fence::read(reader)?,
            id: reader.u16()?,
        },
        kind::PUBLISH_RELEASED => Command::PublishReleased {
            fence: Fence::read(reader)?,
            id: reader.u16()?,
        },
        kind::QOS2_STEPS => read_steps(reader)?,
        kind::END_WILL | kind::HOLD_WILL | kind::CLAIM_WILL | kind::FORGET_WILL => {
            read_will(kind, reader)?
        }
        kind::PUT_PART => Command::PutPart(Part::read(reader)?),
        kind::REMOVE_PARTS => Command::RemoveParts,
        kind::PAUSE_EXPIRY => Command::PauseExpiry,
        kind::RESUME_EXPIRY => Command::ResumeExpiry,
        kind::ERASE => Command::Erase,
        kind::LOAD => Command::Load {
            page: reader.blob()?,
        },
        kind::FINISH_LOAD => Command::FinishLoad,
        kind::INSERT_ALL => Command::InsertAll(read_inserts(reader)?),
        _ => read_grouped(kind, reader)?,
    })
}

/// Reads the kinds that have an enum of their own.
fn read_grouped<'a>(kind: u8, reader: &mut Reader<'a>) -> Option<Command<'a>> {
    Some(match kind {
        kind::ATTACH_MANAGED..=kind::SETTLE_COUNTED => {
            Command::Integration(IntegrationCommand::read(kind, reader)?)
        }
        kind::BEGIN_TRANSFER..=kind::REVIEW => {
            Command::Partition(PartitionCommand::read(kind, reader)?)
        }
        _ => Command::Log(Box::new(LogCommand::read(kind, reader)?)),
    })
}

fn read_will<'a>(kind: u8, reader: &mut Reader<'a>) -> Option<Command<'a>> {
    let (client, number) = (reader.name()?, reader.varint()?);
    Some(match kind {
        kind::HOLD_WILL => Command::HoldWill { client, number },
        kind::CLAIM_WILL => Command::ClaimWill { client, number },
        kind::FORGET_WILL => Command::ForgetWill { client, number },
        _ => Command::EndWill {
            client,
            number,
            end: read_will_end(reader)?,
        },
    })
}

fn write_will(out: &mut Writer, kind: u8, client: &[u8], number: u64) {
    out.u8(kind).name(client).varint(number);
}
