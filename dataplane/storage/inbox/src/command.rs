//! The commands that the log carries, as bytes. The shard engine adds the tenant.
//!
//! ```text
//! form(1) = 01 · kind(1) · fields…
//! ```
//! The number of a kind is never used for another one. Kinds that an earlier version wrote are
//! still read. A command that cannot be read gets the reply
//! [`Reply::Malformed`](crate::answer::Answer::Malformed) and changes nothing.

mod drop_queued;
mod event_log;
mod fields;
mod kind;
mod partition;
mod subscriptions;

use std::borrow::Cow;

use bytes::Bytes;
use tessera_shard::{DiskUse, Submission};
use tessera_store_base::payloads::Part;
use tessera_store_base::{NodeSession, Reader, Writer};
use tessera_tenancy::PrincipalId;

use crate::batch::Delivery;
use crate::keys::shared_queue_name;
use crate::queue::QueueBounds;
use crate::reply::Attachment;
use crate::rows::Mark;
use crate::session::{SessionRef, WillEnd};
use crate::tenant_bounds::TenantBounds;

pub(crate) use drop_queued::{DropQueued, PausedOwner};
pub(crate) use event_log::LogCommand;
use fields::{
    read_acknowledged, read_inserts, read_will_end, write_acknowledged, write_detach,
    write_end_will, write_inserts, write_set_offline,
};
pub(crate) use partition::PartitionCommand;
pub(crate) use subscriptions::NewSubscription;
use subscriptions::{read_some, write_filters, write_remove_ended, write_subscribe};

/// The form that this version writes and reads.
const FORM: u8 = 1;

/// What [`Command::PutPart`] begins with.
pub(crate) const PUT_PART_PREFIX: [u8; 2] = [FORM, kind::PUT_PART];

/// Who sends the command. If this is not the owner of the session, the command is refused as stale.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Fence<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) incarnation: u64,
    pub(crate) epoch: u64,
}

/// A change of one tenant's sessions, queues or wills.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Command<'a> {
    /// A connection becomes the owner of a stored session, or a new session is made.
    Attach(Attach<'a>),
    /// Makes a stored session for a connection with a transient one. It ends with the connection.
    /// Needed to join a shared subscription that has a queue.
    StoreSession(StoreSession<'a>),
    /// The connection ends.
    Detach {
        fence: Fence<'a>,
        expiry_seconds: Option<u32>,
        sent_below: u64,
        will: WillEnd,
    },
    /// Sets a session offline whose owner crashed, never attached, or whose detach was lost. If
    /// there are several nodes: only if the client still has this registration.
    SetOffline {
        client: &'a [u8],
        registration: Option<u64>,
        will: WillEnd,
    },
    /// A connection with a transient session has left the node where it was registered.
    Unregister { client: &'a [u8], registration: u64 },
    /// Ends a session that has expired. For an offline session: continues to return messages to
    /// shared queues.
    Expire { client: &'a [u8] },
    /// Removes some of the rows that an ended session has left: subscriptions up to `through`,
    /// whose routes are removed already, then the rest.
    RemoveEnded {
        incarnation: u64,
        through: Option<&'a [u8]>,
    },
    /// Records subscriptions before their routes are added.
    Subscribe {
        fence: Fence<'a>,
        subscriptions: Vec<NewSubscription<'a>>,
    },
    /// Records that routes will be removed.
    Unsubscribe {
        fence: Fence<'a>,
        filters: Vec<&'a [u8]>,
    },
    /// The routes were added or removed.
    Confirm {
        fence: Fence<'a>,
        filters: Vec<&'a [u8]>,
    },
    /// Puts a message into queues.
    Insert(Insert<'a>),
    /// The same for messages that came together. None of them has an origin.
    InsertAll(Vec<Insert<'a>>),
    /// Stores a part of a large payload.
    PutPart(Part<'a>),
    /// Removes some parts of a large payload that no message needs.
    RemoveParts,
    /// Moves messages from a shared queue to the queue of a member.
    TakeShared(TakeShared<'a>),
    /// All messages with a smaller sequence number are acknowledged.
    Acknowledge { fence: Fence<'a>, below: u64 },
    /// The same for several sessions, but it removes no marks. Needs
    /// [`ClusterLevel::ACKNOWLEDGE_ALL`](tessera_tenancy::ClusterLevel::ACKNOWLEDGE_ALL).
    AcknowledgeAll(Vec<Acknowledged<'a>>),
    /// Drops some of the oldest messages of a queue. Needs
    /// [`ClusterLevel::DROP_QUEUED`](tessera_tenancy::ClusterLevel::DROP_QUEUED).
    DropQueued(DropQueued<'a>),
    /// PUBREC or PUBCOMP arrived for one message.
    Mark {
        fence: Fence<'a>,
        sequence: u64,
        mark: Mark,
    },
    /// The client sent a QoS 2 PUBLISH: gives its packet identifier a number.
    Publishing { fence: Fence<'a>, id: u16 },
    /// The same for a PUBLISH that is marked as sent again (DUP). It may be one that was refused.
    PublishingAgain(Qos2Packet<'a>),
    /// The publish is refused.
    PublishRefused(Qos2Packet<'a>),
    /// All receivers have the message.
    PublishReceived { fence: Fence<'a>, id: u16 },
    /// PUBREL arrived: the packet identifier is free again.
    PublishReleased { fence: Fence<'a>, id: u16 },
    /// The connection of a transient session has ended: decides about its will.
    EndWill {
        client: &'a [u8],
        number: u64,
        end: WillEnd,
    },
    /// Records that a connection has ended without dropping its will. The will is not due before the detach.
    HoldWill { client: &'a [u8], number: u64 },
    /// Removes a will: every receiver has it, or the policy does not allow it.
    ForgetWill { client: &'a [u8], number: u64 },
    /// Removes some rows of a deleted tenant. From the first such command on, other commands of the
    /// tenant are refused.
    Erase,
    /// Stores some rows of a backup. Other commands of the tenant are refused until [`Self::FinishLoad`].
    Load { page: &'a [u8] },
    /// All rows of a backup are stored.
    FinishLoad,
    /// Changes the event log.
    Log(Box<LogCommand<'a>>),
    /// Concerns other partitions of a spread tenant.
    Partition(PartitionCommand<'a>),
    /// Another command, with the limits of its tenant.
    Bounded(Box<(TenantBounds, Self)>),
}

/// The will of a CONNECT packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NewWill<'a> {
    pub(crate) delay_seconds: u32,
    /// The message and its writer, as `body.rs` stores them.
    pub(crate) body: &'a [u8],
}

/// Fields of [`Command::Attach`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Attach<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) principal: PrincipalId,
    pub(crate) clean_start: bool,
    /// Make a stored session if there is none.
    pub(crate) create: bool,
    pub(crate) expiry_seconds: u32,
    /// When CONNECT arrived, in Unix milliseconds of that node. A session that had not expired by
    /// then is resumed.
    pub(crate) arrived_ms: u64,
    pub(crate) will: Option<NewWill<'a>>,
    /// The node that has the connection, if there are several nodes. The client is registered
    /// there.
    pub(crate) owner: Option<NodeSession>,
    /// The registration whose connection was closed for this attach.
    pub(crate) closed: Option<u64>,
    /// The client's last attach that the sending node knows, if there are several nodes. If there
    /// was a later one, the command gets the reply `Changed`: it may have taken so long that its
    /// connection is gone.
    pub(crate) latest: Option<Attachment>,
    /// This attach ends another connection of the client. If this is not set but the group still
    /// has a connection as online, then the node of that connection has failed.
    pub(crate) takes_over: bool,
}

/// Fields of [`Command::StoreSession`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StoreSession<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) principal: PrincipalId,
    /// The registration of the connection, if there are several nodes.
    pub(crate) registration: Option<u64>,
}

/// A QoS 2 PUBLISH of the client. Commands with it need
/// [`ClusterLevel::REFUSED_PUBLISHES`](tessera_tenancy::ClusterLevel::REFUSED_PUBLISHES).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Qos2Packet<'a> {
    pub(crate) fence: Fence<'a>,
    pub(crate) id: u16,
    /// The checksum of topic and payload.
    pub(crate) checksum: u32,
}

/// One session of [`Command::AcknowledgeAll`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Acknowledged<'a> {
    pub(crate) fence: Fence<'a>,
    pub(crate) below: u64,
}

/// Fields of [`Command::TakeShared`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TakeShared<'a> {
    pub(crate) fence: Fence<'a>,
    pub(crate) filter: &'a [u8],
    pub(crate) messages_max: u16,
}

/// Fields of [`Command::Insert`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Insert<'a> {
    pub(crate) body: &'a [u8],
    pub(crate) bounds: QueueBounds,
    pub(crate) origin: Option<Origin<'a>>,
    pub(crate) targets: Vec<InsertTarget<'a>>,
}

/// The QoS 2 publish that a message comes from. The targets are sorted by client identifier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Origin<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) incarnation: u64,
    pub(crate) number: u64,
    pub(crate) floor: u64,
    /// The last target of the command before, if this publish needs several commands.
    pub(crate) after: Option<&'a [u8]>,
    /// This is the last command of the publish for this shard.
    pub(crate) last: bool,
}

/// Incarnation of a target if no member of the shared subscription has room: the message goes to
/// the shared queue.
pub(crate) const NO_MEMBER: u64 = 0;

/// One queue. For a shared subscription: the queue of the member whose turn it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct InsertTarget<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) incarnation: u64,
    pub(crate) delivery: Delivery,
    /// Messages from this sequence number on were not sent to the client, as the sending node
    /// knows. 0: the client is not connected. [`SENT_UNKNOWN`](crate::bounds::SENT_UNKNOWN): it may
    /// be connected to another node.
    pub(crate) sent_below: u64,
}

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

    /// How the command uses the disk. If the disk is full, only commands that free space, or that
    /// serve clients without storing messages, are accepted. A mark frees: a QoS 2 message leaves
    /// its queue only after PUBREC and PUBCOMP. Confirming a subscription rewrites a row that
    /// exists. Taking from a shared queue moves messages that are stored already.
    pub(crate) const fn disk_use(&self) -> DiskUse {
        match self {
            Self::Detach { .. }
            | Self::SetOffline { .. }
            | Self::Unregister { .. }
            | Self::Expire { .. }
            | Self::RemoveEnded { .. }
            | Self::Unsubscribe { .. }
            | Self::Confirm { .. }
            | Self::TakeShared(_)
            | Self::Acknowledge { .. }
            | Self::AcknowledgeAll(_)
            | Self::DropQueued(_)
            | Self::Mark { .. }
            | Self::PublishReceived { .. }
            | Self::PublishRefused(_)
            | Self::PublishReleased { .. }
            | Self::EndWill { .. }
            | Self::HoldWill { .. }
            | Self::ForgetWill { .. }
            | Self::RemoveParts
            | Self::FinishLoad
            | Self::Partition(_)
            | Self::Erase => DiskUse::Frees,
            Self::Attach(_)
            | Self::StoreSession(_)
            | Self::Publishing { .. }
            | Self::PublishingAgain(_) => DiskUse::Serves,
            Self::Subscribe { .. }
            | Self::Insert(_)
            | Self::InsertAll(_)
            | Self::PutPart(_)
            | Self::Load { .. } => DiskUse::Stores,
            Self::Log(command) => command.disk_use(),
            Self::Bounded(bounded) => bounded.1.disk_use(),
        }
    }

    /// The command without the limits that it may carry.
    pub(crate) fn without_bounds(&self) -> &Self {
        if let Self::Bounded(bounded) = self {
            return &bounded.1;
        }
        self
    }

    /// Reads what [`encode`](Self::encode) wrote, and nothing else.
    pub(crate) fn decode(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        if reader.u8()? != FORM {
            return None;
        }
        let command = match reader.u8()? {
            kind::BOUNDED => {
                let bounds = TenantBounds::read(&mut reader)?;
                Self::Bounded(Box::new((bounds, read_fields(reader.u8()?, &mut reader)?)))
            }
            kind => read_fields(kind, &mut reader)?,
        };
        reader.end(command)
    }

    fn write(&self, out: &mut Writer) {
        match self {
            Self::Attach(attach) => attach.write(out.u8(kind::ATTACH)),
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
            } => {
                out.u8(kind::UNREGISTER).name(client).varint(*registration);
            }
            Self::Expire { client } => {
                out.u8(kind::EXPIRE).name(client);
            }
            Self::RemoveEnded {
                incarnation,
                through,
            } => write_remove_ended(out, *incarnation, *through),
            Self::Subscribe {
                fence,
                subscriptions,
            } => write_subscribe(out, *fence, subscriptions),
            Self::Unsubscribe { fence, filters } => {
                write_filters(fence.write(out.u8(kind::UNSUBSCRIBE)), filters);
            }
            Self::Confirm { fence, filters } => {
                write_filters(fence.write(out.u8(kind::CONFIRM)), filters);
            }
            Self::Insert(insert) => insert.write(out.u8(kind::INSERT)),
            Self::InsertAll(inserts) => write_inserts(out, inserts),
            Self::PutPart(part) => part.write(out.u8(kind::PUT_PART)),
            Self::RemoveParts => write_without_fields(out, kind::REMOVE_PARTS),
            Self::DropQueued(request) => request.write(out.u8(kind::DROP_QUEUED)),
            Self::TakeShared(take) => take.write(out.u8(kind::TAKE_SHARED)),
            Self::Acknowledge { fence, below } => {
                fence.write(out.u8(kind::ACKNOWLEDGE)).varint(*below);
            }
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
            Self::EndWill {
                client,
                number,
                end,
            } => write_end_will(out, client, *number, *end),
            Self::HoldWill { client, number } => write_will(out, kind::HOLD_WILL, client, *number),
            Self::ForgetWill { client, number } => {
                write_will(out, kind::FORGET_WILL, client, *number);
            }
            Self::Erase => write_without_fields(out, kind::ERASE),
            Self::Load { page } => write_load(out, page),
            Self::FinishLoad => write_without_fields(out, kind::FINISH_LOAD),
            Self::Log(command) => command.write(out),
            Self::Partition(command) => command.write(out),
            Self::Bounded(bounded) => {
                bounded.0.write(out.u8(kind::BOUNDED));
                bounded.1.write(out);
            }
        }
    }
}

impl From<&Command<'_>> for Submission {
    fn from(command: &Command<'_>) -> Self {
        Self::new(command.encode(), command.disk_use())
    }
}

fn write_without_fields(out: &mut Writer, kind: u8) {
    out.u8(kind);
}

fn write_load(out: &mut Writer, page: &[u8]) {
    out.u8(kind::LOAD).blob(page);
}

fn write_id(out: &mut Writer, kind: u8, fence: Fence<'_>, id: u16) {
    fence.write(out.u8(kind)).u16(id);
}

fn write_mark(out: &mut Writer, fence: Fence<'_>, sequence: u64, mark: Mark) {
    let out = fence.write(out.u8(kind::MARK));
    out.varint(sequence).raw(&mark.encode());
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
        kind::TAKE_SHARED => Command::TakeShared(TakeShared::read(reader)?),
        kind::ACKNOWLEDGE => Command::Acknowledge {
            fence: Fence::read(reader)?,
            below: reader.varint()?,
        },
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
        kind::END_WILL | kind::HOLD_WILL | kind::FORGET_WILL => read_will(kind, reader)?,
        kind::PUT_PART => Command::PutPart(Part::read(reader)?),
        kind::REMOVE_PARTS => Command::RemoveParts,
        kind::ERASE => Command::Erase,
        kind::LOAD => Command::Load {
            page: reader.blob()?,
        },
        kind::FINISH_LOAD => Command::FinishLoad,
        kind::INSERT_ALL => Command::InsertAll(read_inserts(reader)?),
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

impl<'a> Fence<'a> {
    /// For commands of a session's owner.
    pub(crate) fn of(session: &'a SessionRef) -> Self {
        Self {
            client: session.client.as_bytes(),
            incarnation: session.incarnation.0,
            epoch: session.epoch.0,
        }
    }
}

impl InsertTarget<'_> {
    /// The name by which the progress of a QoS 2 publish is remembered. For a shared subscription
    /// this is the name of its queue: the client may send the publish again when it is another
    /// member's turn.
    pub(crate) fn progress_key(&self) -> Cow<'_, [u8]> {
        match &self.delivery.share {
            None => Cow::Borrowed(self.client),
            Some(share) => Cow::Owned(shared_queue_name(&share.filter)),
        }
    }
}

#[cfg(test)]
mod tests;
