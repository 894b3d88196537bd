//! The commands that the log carries. The shard engine adds the tenant, and `codec` has their bytes.

mod codec;
mod drop_queued;
mod event_log;
mod fields;
mod integration;
mod kind;
mod partition;
mod subscriptions;

use std::borrow::Cow;

use tessera_shard::{DiskUse, Submission};
use tessera_store_base::NodeSession;
use tessera_store_base::payloads::Part;
use tessera_tenancy::PrincipalId;

use crate::attached::SessionRef;
use crate::batch::Delivery;
use crate::keys::shared_queue_name;
use crate::queue::QueueBounds;
use crate::reply::Attachment;
use crate::rows::Mark;
use crate::session::WillEnd;
use crate::tenant_bounds::TenantBounds;

pub(crate) use codec::PUT_PART_PREFIX;
pub(crate) use drop_queued::{Discard, DropQueued, PausedOwner};
pub(crate) use event_log::LogCommand;
pub(crate) use integration::IntegrationCommand;
pub(crate) use partition::PartitionCommand;
pub(crate) use subscriptions::NewSubscription;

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
    /// The same for an inner connection, which takes no place from devices.
    AttachHttp(Attach<'a>),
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
    /// Stops the clock by which the tenant's sessions expire.
    PauseExpiry,
    /// Lets that clock run on. Needs the same level.
    ResumeExpiry,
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
    /// The same for messages that came together.
    InsertAll(Vec<Insert<'a>>),
    /// Stores a part of a large payload.
    PutPart(Part<'a>),
    /// Removes some parts of a large payload that no message needs.
    RemoveParts,
    /// Moves messages from a shared queue to the queue of a member.
    TakeShared(TakeShared<'a>),
    /// All messages with a smaller sequence number are acknowledged. The first step removes their marks, also if it leaves
    /// some of the messages to the next one.
    Acknowledge { fence: Fence<'a>, below: u64 },
    /// The same, but a message keeps its mark while it is in the queue. Otherwise an owner that attaches between two steps
    /// would send a QoS 2 message again.
    AcknowledgeKeepingMarks(Acknowledged<'a>),
    /// The same for several sessions, but it removes no marks.
    AcknowledgeAll(Vec<Acknowledged<'a>>),
    /// Drops some of the oldest messages of a queue.
    DropQueued(DropQueued<'a>),
    /// Drops messages anywhere in a queue. It needs level 7.
    Discard(Discard<'a>),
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
    /// Several commands of one of these kinds, which are applied in order: [`Self::Publishing`], [`Self::PublishReceived`],
    /// [`Self::PublishReleased`] and [`Self::Mark`].
    Qos2Steps(Vec<Self>),
    /// The connection of a transient session has ended: decides about its will.
    EndWill {
        client: &'a [u8],
        number: u64,
        end: WillEnd,
    },
    /// Records that a connection has ended without dropping its will. The will is not due before the detach.
    HoldWill { client: &'a [u8], number: u64 },
    /// Records that a due will is about to be published. From then on, the client's return does not cancel it.
    ClaimWill { client: &'a [u8], number: u64 },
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
    /// Concerns an integration.
    Integration(IntegrationCommand<'a>),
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

/// A QoS 2 PUBLISH of the client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Qos2Packet<'a> {
    pub(crate) fence: Fence<'a>,
    pub(crate) id: u16,
    /// The checksum of topic and payload.
    pub(crate) checksum: u32,
}

/// How far the client of one session has acknowledged its messages.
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
    /// knows. 0: the client is not connected. [`SENT_UNKNOWN`](crate::bounds::SENT_UNKNOWN) and
    /// [`SENT_WITHIN_SPAN`](crate::bounds::SENT_WITHIN_SPAN): it may be connected to another node.
    pub(crate) sent_below: u64,
}

impl Command<'_> {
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
            | Self::PauseExpiry
            | Self::ResumeExpiry
            | Self::RemoveEnded { .. }
            | Self::Unsubscribe { .. }
            | Self::Confirm { .. }
            | Self::TakeShared(_)
            | Self::Acknowledge { .. }
            | Self::AcknowledgeKeepingMarks(_)
            | Self::AcknowledgeAll(_)
            | Self::DropQueued(_)
            | Self::Discard(_)
            | Self::Mark { .. }
            | Self::PublishReceived { .. }
            | Self::PublishRefused(_)
            | Self::PublishReleased { .. }
            | Self::EndWill { .. }
            | Self::HoldWill { .. }
            | Self::ClaimWill { .. }
            | Self::ForgetWill { .. }
            | Self::RemoveParts
            | Self::FinishLoad
            | Self::Partition(_)
            | Self::Erase => DiskUse::Frees,
            Self::Attach(_)
            | Self::AttachHttp(_)
            | Self::StoreSession(_)
            | Self::Publishing { .. }
            | Self::PublishingAgain(_) => DiskUse::Serves,
            Self::Subscribe { .. }
            | Self::Insert(_)
            | Self::InsertAll(_)
            | Self::PutPart(_)
            | Self::Load { .. } => DiskUse::Stores,
            Self::Qos2Steps(steps) => match steps.as_slice() {
                [first, ..] => first.disk_use(),
                [] => DiskUse::Frees,
            },
            Self::Integration(command) => command.disk_use(),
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
}

impl From<&Command<'_>> for Submission {
    fn from(command: &Command<'_>) -> Self {
        Self::new(command.encode(), command.disk_use())
    }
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
