//! Values of rows. Each starts with [`FORM`]. Newer forms are refused.

use tessera_mqtt::PacketId;
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::PrincipalId;

use crate::expiry_clock::ExpiryClock;
use crate::keys::SessionPrefix;

/// The form of every value that this version writes.
const FORM: u8 = 1;

/// The number of a session's first attach.
const FIRST_EPOCH: u64 = 1;

/// What a tenant has, and where its next message body is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct TenantRow {
    pub(crate) sessions: u64,
    pub(crate) subscriptions: u64,
    pub(crate) queue_messages: u64,
    pub(crate) queue_bytes: u64,
    /// The last number that was given to a session, a will or a registration.
    pub(crate) last_incarnation: u64,
    /// The log index of the last entry that stored a message body …
    pub(crate) block_index: u64,
    /// … and the number of its block in that entry.
    pub(crate) block_chunk: u32,
    /// Its rows are being removed, or loaded from a backup, in steps.
    pub(crate) is_erased: bool,
    /// Clients that are registered with a node.
    pub(crate) registrations: u64,
    /// Its event log is open. So the commands of other tenants need not look for one.
    pub(crate) has_log: bool,
    /// The clock by which its sessions expire.
    pub(crate) expiry_clock: ExpiryClock,
    /// How many of `sessions` belong to inner connections. It is too low until those that 0.3.0 began have ended.
    pub(crate) http_sessions: u64,
    /// The same for `registrations`.
    pub(crate) http_registrations: u64,
    /// It may have rows of integrations, or stamped messages. Those can outlive their integration in the queues of devices.
    pub(crate) has_had_integrations: bool,
}

impl TenantRow {
    const fn stores_http_counts(&self) -> bool {
        self.http_sessions > 0 || self.http_registrations > 0 || self.has_had_integrations
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(64);
        row.u8(FORM)
            .varint(self.sessions)
            .varint(self.subscriptions);
        row.varint(self.queue_messages).varint(self.queue_bytes);
        row.varint(self.last_incarnation).varint(self.block_index);
        row.varint(u64::from(self.block_chunk));
        let has_clock = self.expiry_clock.has_ever_paused() || self.stores_http_counts();
        if self.is_erased || self.registrations > 0 || self.has_log || has_clock {
            row.flag(self.is_erased);
        }
        if self.registrations > 0 || self.has_log || has_clock {
            row.varint(self.registrations);
        }
        if self.has_log || has_clock {
            row.flag(self.has_log);
        }
        if has_clock {
            self.expiry_clock.write(&mut row);
        }
        if self.stores_http_counts() {
            row.varint(self.http_sessions)
                .varint(self.http_registrations);
        }
        if self.has_had_integrations {
            row.flag(true);
        }
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let decoded = Self {
            sessions: row.varint()?,
            subscriptions: row.varint()?,
            queue_messages: row.varint()?,
            queue_bytes: row.varint()?,
            last_incarnation: row.varint()?,
            block_index: row.varint()?,
            block_chunk: row.varint_u32()?,
            is_erased: match row.rest() {
                [] => false,
                _ => row.flag()?,
            },
            registrations: match row.rest() {
                [] => 0,
                _ => row.varint()?,
            },
            has_log: match row.rest() {
                [] => false,
                _ => row.flag()?,
            },
            expiry_clock: match row.rest() {
                [] => ExpiryClock::default(),
                _ => ExpiryClock::read(&mut row)?,
            },
            http_sessions: match row.rest() {
                [] => 0,
                _ => row.varint()?,
            },
            http_registrations: match row.rest() {
                [] => 0,
                _ => row.varint()?,
            },
            has_had_integrations: match row.rest() {
                [] => false,
                _ => row.flag()?,
            },
        };
        row.end(decoded)
    }
}

/// Whether a session has a connection.
///
/// ```text
/// (none) ─ attach ─> Online ── detach, owner has failed ──────> Offline ── due ──┐
///                      ^ └──────── clean start, expiry 0 ───────────┼──────────> Ended
///                      └───────────────── attach ──────────────────┘
/// ```
/// After its end, an [`EndedRow`] keeps the session until all its other rows are removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    /// A connection owns it.
    Online,
    /// It has no connection. It ends at this time of the [`ExpiryClock`]; `None`: never.
    Offline { due_ms: Option<u64> },
    /// It has ended. Only an earlier version wrote this into the row of a session.
    Ended,
}

/// A stored session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SessionRow {
    pub(crate) incarnation: u64,
    pub(crate) epoch: u64,
    pub(crate) principal: PrincipalId,
    pub(crate) presence: Presence,
    pub(crate) expiry_seconds: u32,
    /// The first sequence number in the queue. The queue holds `cursor..next` without a gap.
    pub(crate) cursor: u64,
    pub(crate) next: u64,
    pub(crate) queue_bytes: u64,
    /// Messages from this sequence number on were certainly not sent to the client.
    pub(crate) sent_below: u64,
    pub(crate) subscriptions: u32,
    /// The number of the client's next QoS 2 publish.
    pub(crate) publish_next: u64,
    /// How many of the subscriptions are shared.
    pub(crate) shares: u32,
    /// The keys of its other rows have its incarnation, not the client identifier.
    pub(crate) keyed_by_incarnation: bool,
}

impl SessionRow {
    pub(crate) fn new(incarnation: u64, principal: PrincipalId, expiry_seconds: u32) -> Self {
        Self {
            incarnation,
            epoch: FIRST_EPOCH,
            principal,
            presence: Presence::Online,
            expiry_seconds,
            cursor: 0,
            next: 0,
            queue_bytes: 0,
            sent_below: 0,
            subscriptions: 0,
            publish_next: 0,
            shares: 0,
            keyed_by_incarnation: true,
        }
    }

    /// What the keys of the session's other rows begin with. `name`: its client identifier, or the
    /// name of the shared queue.
    pub(crate) fn prefix<'a>(&self, name: &'a [u8]) -> SessionPrefix<'a> {
        if self.keyed_by_incarnation {
            SessionPrefix::Incarnation(self.incarnation)
        } else {
            SessionPrefix::Client(name)
        }
    }

    /// Whether the client does not know of this session: it asked for one that ends with its connection, and has a
    /// queue only for its shared subscriptions.
    pub(crate) const fn is_only_for_shares(&self) -> bool {
        self.expiry_seconds == 0 && self.epoch == FIRST_EPOCH
    }

    /// Whether the session has not ended at this time of the [`ExpiryClock`].
    pub(crate) fn is_alive(&self, now_ms: u64) -> bool {
        match self.presence {
            Presence::Online | Presence::Offline { due_ms: None } => true,
            Presence::Offline {
                due_ms: Some(due_ms),
            } => due_ms > now_ms,
            Presence::Ended => false,
        }
    }

    pub(crate) fn queue_messages(&self) -> u64 {
        self.next.saturating_sub(self.cursor)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(96);
        row.u8(FORM)
            .u64(self.incarnation)
            .u64(self.epoch)
            .raw(self.principal.as_bytes());
        match self.presence {
            Presence::Online => row.u8(0),
            Presence::Offline { due_ms: None } => row.u8(1),
            Presence::Offline {
                due_ms: Some(due_ms),
            } => row.u8(2).u64(due_ms),
            Presence::Ended => row.u8(3),
        };
        row.u32(self.expiry_seconds)
            .varint(self.cursor)
            .varint(self.next);
        row.varint(self.queue_bytes).varint(self.sent_below);
        row.varint(u64::from(self.subscriptions))
            .varint(self.publish_next);
        if self.shares > 0 || self.keyed_by_incarnation {
            row.varint(u64::from(self.shares));
        }
        if self.keyed_by_incarnation {
            row.flag(true);
        }
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let decoded = Self {
            incarnation: row.u64()?,
            epoch: row.u64()?,
            principal: PrincipalId::from_bytes(row.id()?),
            presence: match row.u8()? {
                0 => Presence::Online,
                1 => Presence::Offline { due_ms: None },
                2 => Presence::Offline {
                    due_ms: Some(row.u64()?),
                },
                3 => Presence::Ended,
                _ => return None,
            },
            expiry_seconds: row.u32()?,
            cursor: row.varint()?,
            next: row.varint()?,
            queue_bytes: row.varint()?,
            sent_below: row.varint()?,
            subscriptions: row.varint_u32()?,
            publish_next: row.varint()?,
            shares: match row.rest() {
                [] => 0,
                _ => row.varint_u32()?,
            },
            keyed_by_incarnation: match row.rest() {
                [] => false,
                _ => Some(row.flag()?).filter(|keyed_by_incarnation| *keyed_by_incarnation)?,
            },
        };
        row.end(decoded)
    }
}

/// A session that has ended. Some of its rows, or its routes in dist, may still exist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EndedRow {
    /// Its client identifier, or the name of the shared queue.
    pub(crate) name: Vec<u8>,
    /// The session row at its end.
    pub(crate) session: SessionRow,
}

impl EndedRow {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(96 + self.name.len());
        row.u8(FORM).name(&self.name).raw(&self.session.encode());
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        Some(Self {
            name: row.name()?.to_vec(),
            session: SessionRow::decode(row.rest())?,
        })
    }
}

/// The stored form of [`SubscriptionState`](crate::SubscriptionState).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    Intended,
    Confirmed,
    Leaving,
}

/// A subscription. Its filter is in the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SubscriptionRow {
    pub(crate) stage: Stage,
    /// The subscription options, as the command had them.
    pub(crate) options: u8,
    /// 0: it has none.
    pub(crate) subscription_id: u32,
}

impl SubscriptionRow {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let stage = match self.stage {
            Stage::Intended => 0,
            Stage::Confirmed => 1,
            Stage::Leaving => 2,
        };
        let mut row = Writer::with_capacity(8);
        row.u8(FORM)
            .u8(stage)
            .u8(self.options)
            .varint(u64::from(self.subscription_id));
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let decoded = Self {
            stage: match row.u8()? {
                0 => Stage::Intended,
                1 => Stage::Confirmed,
                2 => Stage::Leaving,
                _ => return None,
            },
            options: row.u8()?,
            subscription_id: row.varint_u32()?,
        };
        row.end(decoded)
    }
}

/// The state of a QoS 2 message whose PUBREC arrived. The mark is removed when all messages up to
/// this one are acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mark {
    /// PUBREC arrived. Send PUBREL, and do not send the message again.
    Released,
    /// PUBCOMP arrived too, before an earlier message was acknowledged.
    Completed,
}

impl Mark {
    pub(crate) fn encode(self) -> [u8; 2] {
        match self {
            Self::Released => [FORM, 0],
            Self::Completed => [FORM, 1],
        }
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        match value {
            [FORM, 0] => Some(Self::Released),
            [FORM, 1] => Some(Self::Completed),
            _ => None,
        }
    }
}

/// A QoS 2 packet identifier of the client, with the number of its publish.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ReceivedId {
    pub(crate) id: u16,
    pub(crate) number: u64,
    pub(crate) state: PublishState,
}

/// How far a QoS 2 publish of the client has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PublishState {
    /// Some receivers may not have the message yet.
    Pending,
    /// Every receiver has the message: PUBREC may be sent.
    Delivered,
    /// The publish was refused, but some receivers may have the message. A client that gets the refusal may use the
    /// packet identifier for another message. One that does not get it sends the same message again. The checksum of
    /// topic and payload tells them apart.
    Refused { checksum: u32 },
}

impl PublishState {
    pub(crate) const fn is_refused(self) -> bool {
        matches!(self, Self::Refused { .. })
    }

    /// Whether a message that the client has marked as sent again (DUP) is this publish.
    pub(crate) fn is_repeated_by(self, checksum_of_message: impl FnOnce() -> u32) -> bool {
        match self {
            Self::Pending | Self::Delivered => true,
            Self::Refused { checksum } => checksum == checksum_of_message(),
        }
    }
}

/// All such identifiers of a session, in the order in which they arrived.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct ReceivedRow(pub(crate) Vec<ReceivedId>);

impl ReceivedRow {
    /// The packet identifiers of the messages that every receiver has.
    pub(crate) fn delivered(&self) -> Vec<PacketId> {
        let all = self.0.iter();
        let done = all.filter(|received| received.state == PublishState::Delivered);
        done.filter_map(|received| PacketId::new(received.id))
            .collect()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(8 + 6 * self.0.len());
        row.u8(FORM).count(self.0.len());
        for received in &self.0 {
            row.u16(received.id).varint(received.number);
            match received.state {
                PublishState::Pending => row.u8(0),
                PublishState::Delivered => row.u8(1),
                PublishState::Refused { checksum } => row.u8(2).u32(checksum),
            };
        }
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let count = row.count()?;
        let mut ids = Vec::with_capacity(count);
        for _ in 0..count {
            ids.push(ReceivedId {
                id: row.u16()?,
                number: row.varint()?,
                state: match row.u8()? {
                    0 => PublishState::Pending,
                    1 => PublishState::Delivered,
                    2 => PublishState::Refused {
                        checksum: row.u32()?,
                    },
                    _ => return None,
                },
            });
        }
        row.end(Self(ids))
    }
}

/// How much of one QoS 2 publish this shard has stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The targets up to this client identifier, in byte order.
    UpTo(Vec<u8>),
    /// All targets.
    Complete,
}

/// What a shard has stored of one publisher's QoS 2 messages. Publishes with a number below `floor`
/// will not be sent again.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct PublisherRow {
    pub(crate) floor: u64,
    pub(crate) stored: Vec<(u64, Progress)>,
}

impl PublisherRow {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(16 + 4 * self.stored.len());
        row.u8(FORM).varint(self.floor).count(self.stored.len());
        for (number, progress) in &self.stored {
            row.varint(*number);
            match progress {
                Progress::Complete => row.u8(0),
                Progress::UpTo(client) => row.u8(1).name(client),
            };
        }
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = open(value)?;
        let floor = row.varint()?;
        let count = row.count()?;
        let mut stored = Vec::with_capacity(count);
        for _ in 0..count {
            let number = row.varint()?;
            let progress = match row.u8()? {
                0 => Progress::Complete,
                1 => Progress::UpTo(row.name()?.to_vec()),
                _ => return None,
            };
            stored.push((number, progress));
        }
        row.end(Self { floor, stored })
    }
}

/// The sequence number where the next step through a queue starts.
pub(crate) fn encode_position(sequence: u64) -> Vec<u8> {
    let mut row = Writer::with_capacity(9);
    row.u8(FORM).u64(sequence);
    row.finish()
}

/// Reads what [`encode_position`] wrote.
pub(crate) fn decode_position(value: &[u8]) -> Option<u64> {
    let mut row = open(value)?;
    let sequence = row.u64()?;
    row.end(sequence)
}

/// How many batches refer to a block.
pub(crate) fn encode_refs(refs: u32) -> Vec<u8> {
    let mut row = Writer::with_capacity(8);
    row.u8(FORM).u32(refs);
    row.finish()
}

/// Reads what [`encode_refs`] wrote.
pub(crate) fn decode_refs(value: &[u8]) -> Option<u32> {
    let mut row = open(value)?;
    let refs = row.u32()?;
    row.end(refs)
}

/// A block without messages. Offsets count from its first byte, which is this one.
pub(crate) fn empty_block() -> Vec<u8> {
    vec![FORM]
}

/// The message body at an offset in a block.
pub(crate) fn body_in_block(block: &bytes::Bytes, offset: u32, len: u32) -> Option<bytes::Bytes> {
    let (from, len) = (usize::try_from(offset).ok()?, usize::try_from(len).ok()?);
    let until = from.checked_add(len)?;
    let known = block.first() == Some(&FORM) && from >= 1 && until <= block.len();
    known.then(|| block.slice(from..until))
}

fn open(value: &[u8]) -> Option<Reader<'_>> {
    let mut row = Reader::new(value);
    (row.u8()? == FORM).then_some(row)
}

#[cfg(test)]
mod tests;
