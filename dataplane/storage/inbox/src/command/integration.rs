//! The commands about integrations.

use tessera_shard::DiskUse;
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::ObjectId;

use super::{Attach, Fence, kind};
use crate::settlement::Settlement;

/// Fields of [`Command::Integration`](super::Command::Integration).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntegrationCommand<'a> {
    /// An attach that makes the client managed. No limit refuses it, and it counts for none.
    Attach(Attach<'a>),
    /// The acknowledgement of a consumer.
    Settle(Fence<'a>, Settlement),
    /// Ends one session or shared queue of a deleted integration.
    Remove(ObjectId),
    /// Counts so many messages that no queue has counted.
    CountDropped(ObjectId, u64),
}

impl<'a> IntegrationCommand<'a> {
    pub(super) const fn disk_use(&self) -> DiskUse {
        match self {
            Self::Attach(_) | Self::CountDropped(..) => DiskUse::Serves,
            Self::Settle(..) | Self::Remove(_) => DiskUse::Frees,
        }
    }

    pub(super) fn write(&self, out: &mut Writer) {
        match self {
            Self::Attach(attach) => attach.write(out.u8(kind::ATTACH_MANAGED)),
            Self::Settle(fence, settlement) => {
                let kind = match settlement.is_counted {
                    true => kind::SETTLE_COUNTED,
                    false => kind::SETTLE,
                };
                fence.write(out.u8(kind)).varint(settlement.from);
                out.varint(settlement.below).varint(settlement.unsent);
            }
            Self::Remove(integration) => {
                out.u8(kind::REMOVE_INTEGRATION).raw(integration.as_bytes());
            }
            Self::CountDropped(integration, count) => {
                out.u8(kind::COUNT_DROPPED).raw(integration.as_bytes());
                out.varint(*count);
            }
        }
    }

    pub(super) fn read(kind: u8, reader: &mut Reader<'a>) -> Option<Self> {
        Some(match kind {
            kind::ATTACH_MANAGED => Self::Attach(Attach::read(reader)?),
            kind::SETTLE | kind::SETTLE_COUNTED => Self::Settle(
                Fence::read(reader)?,
                Settlement {
                    from: reader.varint()?,
                    below: reader.varint()?,
                    unsent: reader.varint()?,
                    is_counted: kind == kind::SETTLE_COUNTED,
                },
            ),
            kind::REMOVE_INTEGRATION => Self::Remove(ObjectId::from_bytes(reader.id()?)),
            kind::COUNT_DROPPED => {
                Self::CountDropped(ObjectId::from_bytes(reader.id()?), reader.varint()?)
            }
            _ => return None,
        })
    }
}
