//! Writes and reads the fields of the larger commands.

use tessera_store_base::{NodeSession, Reader, Writer};
use tessera_tenancy::{NodeId, PrincipalId};

use super::{
    Acknowledged, Attach, Fence, Insert, InsertTarget, NewWill, Origin, Qos2Packet, StoreSession,
    TakeShared, kind,
};
use crate::batch::Delivery;
use crate::queue::{OverflowPolicy, QueueBounds};
use crate::reply::Attachment;
use crate::session::WillEnd;

impl<'a> Fence<'a> {
    pub(super) fn write<'w>(&self, out: &'w mut Writer) -> &'w mut Writer {
        out.name(self.client)
            .varint(self.incarnation)
            .varint(self.epoch)
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            client: reader.name()?,
            incarnation: reader.varint()?,
            epoch: reader.varint()?,
        })
    }
}

pub(super) fn write_acknowledged(out: &mut Writer, all: &[Acknowledged<'_>]) {
    out.u8(kind::ACKNOWLEDGE_ALL).count(all.len());
    for Acknowledged { fence, below } in all {
        fence.write(out).varint(*below);
    }
}

pub(super) fn read_acknowledged<'a>(reader: &mut Reader<'a>) -> Option<Vec<Acknowledged<'a>>> {
    let count = reader.count()?;
    let read = |_| {
        let (fence, below) = (Fence::read(reader)?, reader.varint()?);
        Some(Acknowledged { fence, below })
    };
    (0..count).map(read).collect()
}

impl<'a> Attach<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        out.name(self.client).raw(self.principal.as_bytes());
        out.flag(self.clean_start)
            .flag(self.create)
            .u32(self.expiry_seconds)
            .varint(self.arrived_ms);
        out.flag(self.will.is_some());
        if let Some(will) = &self.will {
            out.u32(will.delay_seconds).blob(will.body);
        }
        out.flag(self.owner.is_some());
        if let Some(owner) = self.owner {
            out.varint(owner.node.0).varint(owner.number);
        }
        out.optional_varint(self.closed).flag(self.latest.is_some());
        if let Some(latest) = self.latest {
            latest.write(out);
        }
        out.flag(self.takes_over);
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            client: reader.name()?,
            principal: PrincipalId::from_bytes(reader.id()?),
            clean_start: reader.flag()?,
            create: reader.flag()?,
            expiry_seconds: reader.u32()?,
            arrived_ms: reader.varint()?,
            will: match reader.flag()? {
                false => None,
                true => Some(NewWill {
                    delay_seconds: reader.u32()?,
                    body: reader.blob()?,
                }),
            },
            owner: match reader.flag()? {
                false => None,
                true => Some(NodeSession {
                    node: NodeId(reader.varint()?),
                    number: reader.varint()?,
                }),
            },
            closed: reader.optional_varint()?,
            latest: match reader.flag()? {
                false => None,
                true => Some(Attachment::read(reader)?),
            },
            takes_over: reader.flag()?,
        })
    }
}

impl<'a> StoreSession<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        out.name(self.client).raw(self.principal.as_bytes());
        out.flag(self.registration.is_some())
            .varint(self.registration.unwrap_or_default());
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            client: reader.name()?,
            principal: PrincipalId::from_bytes(reader.id()?),
            registration: {
                let (given, number) = (reader.flag()?, reader.varint()?);
                given.then_some(number)
            },
        })
    }
}

impl<'a> TakeShared<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        self.fence.write(out).name(self.filter);
        out.u16(self.messages_max);
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            fence: Fence::read(reader)?,
            filter: reader.name()?,
            messages_max: reader.u16()?,
        })
    }
}

impl<'a> Insert<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        out.blob(self.body)
            .u32(self.bounds.messages_max)
            .varint(self.bounds.bytes_max);
        out.u8(match self.bounds.overflow {
            OverflowPolicy::DropOldest => 0,
            OverflowPolicy::DropNewest => 1,
            OverflowPolicy::RefusePublisher => 2,
            OverflowPolicy::Exceed => 3,
        });
        out.flag(self.origin.is_some());
        if let Some(origin) = &self.origin {
            origin.write(out);
        }
        out.count(self.targets.len());
        for target in &self.targets {
            out.name(target.client)
                .varint(target.incarnation)
                .varint(target.sent_below);
            target.delivery.write(out);
        }
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        let body = reader.blob()?;
        let bounds = QueueBounds {
            messages_max: reader.u32()?,
            bytes_max: reader.varint()?,
            overflow: match reader.u8()? {
                0 => OverflowPolicy::DropOldest,
                1 => OverflowPolicy::DropNewest,
                2 => OverflowPolicy::RefusePublisher,
                3 => OverflowPolicy::Exceed,
                _ => return None,
            },
        };
        let origin = match reader.flag()? {
            false => None,
            true => Some(Origin::read(reader)?),
        };
        let count = reader.count()?;
        let mut targets = Vec::with_capacity(count.min(1_024));
        for _ in 0..count {
            targets.push(InsertTarget::read(reader)?);
        }
        Some(Self {
            body,
            bounds,
            origin,
            targets,
        })
    }
}

pub(super) fn write_inserts(out: &mut Writer, inserts: &[Insert<'_>]) {
    out.u8(kind::INSERT_ALL).count(inserts.len());
    for insert in inserts {
        insert.write(out);
    }
}

pub(super) fn read_inserts<'a>(reader: &mut Reader<'a>) -> Option<Vec<Insert<'a>>> {
    let count = reader.count()?;
    (0..count).map(|_| Insert::read(reader)).collect()
}

impl<'a> Origin<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        out.name(self.client)
            .varint(self.incarnation)
            .varint(self.number)
            .varint(self.floor);
        match (self.after, self.last) {
            (None, last) => out.flag(last),
            (Some(after), false) => out.u8(2).name(after),
            (Some(after), true) => out.u8(3).name(after),
        };
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        let (client, incarnation) = (reader.name()?, reader.varint()?);
        let (number, floor) = (reader.varint()?, reader.varint()?);
        let (after, last) = match reader.u8()? {
            0 => (None, false),
            1 => (None, true),
            2 => (Some(reader.name()?), false),
            3 => (Some(reader.name()?), true),
            _ => return None,
        };
        Some(Self {
            client,
            incarnation,
            number,
            floor,
            after,
            last,
        })
    }
}

impl<'a> InsertTarget<'a> {
    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            client: reader.name()?,
            incarnation: reader.varint()?,
            sent_below: reader.varint()?,
            delivery: Delivery::read(reader)?,
        })
    }
}

pub(super) fn write_detach(
    out: &mut Writer,
    fence: Fence<'_>,
    expiry_seconds: Option<u32>,
    sent_below: u64,
    will: WillEnd,
) {
    fence.write(out.u8(kind::DETACH));
    out.optional_varint(expiry_seconds.map(u64::from));
    out.varint(sent_below).u8(will_end_byte(will));
}

pub(super) fn write_end_will(out: &mut Writer, client: &[u8], number: u64, end: WillEnd) {
    out.u8(kind::END_WILL).name(client).varint(number);
    out.u8(will_end_byte(end));
}

pub(super) fn write_set_offline(
    out: &mut Writer,
    client: &[u8],
    registration: Option<u64>,
    will: WillEnd,
) {
    out.u8(kind::SET_OFFLINE).name(client);
    out.optional_varint(registration).u8(will_end_byte(will));
}

pub(super) const fn will_end_byte(end: WillEnd) -> u8 {
    match end {
        WillEnd::Dropped => 0,
        WillEnd::Published => 1,
        WillEnd::PublishedUnlessBack => 2,
    }
}

pub(super) fn read_will_end(reader: &mut Reader<'_>) -> Option<WillEnd> {
    Some(match reader.u8()? {
        0 => WillEnd::Dropped,
        1 => WillEnd::Published,
        2 => WillEnd::PublishedUnlessBack,
        _ => return None,
    })
}

impl<'a> Qos2Packet<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        self.fence.write(out).u16(self.id).u32(self.checksum);
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            fence: Fence::read(reader)?,
            id: reader.u16()?,
            checksum: reader.u32()?,
        })
    }
}
