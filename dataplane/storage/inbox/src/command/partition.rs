//! The commands that only partitions get.

use tessera_store_base::{Reader, Writer};
use tessera_tenancy::Partition;

use super::kind;
use crate::partition::{Finding, Review, Transfer};

/// A change of one partition that concerns other partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PartitionCommand<'a> {
    /// Reserves the first messages of a shared queue for another partition.
    BeginTransfer {
        queue: &'a [u8],
        to: Partition,
        messages_max: u16,
    },
    /// The other partition has the messages, so they leave this queue.
    FinishTransfer { queue: &'a [u8], transfer: Transfer },
    /// No transfer begins or finishes for so long. 0 ends a pause.
    PauseTransfers { for_ms: u32 },
    /// Removes the row that a review is about, or sets the time of the next review.
    Review(Review<'a>, Finding),
}

impl<'a> PartitionCommand<'a> {
    pub(super) fn write(self, out: &mut Writer) {
        match self {
            Self::BeginTransfer {
                queue,
                to,
                messages_max,
            } => {
                out.u8(kind::BEGIN_TRANSFER)
                    .name(queue)
                    .u8(to.index())
                    .u16(messages_max);
            }
            Self::FinishTransfer { queue, transfer } => {
                transfer.write(out.u8(kind::FINISH_TRANSFER).name(queue));
            }
            Self::PauseTransfers { for_ms } => {
                out.u8(kind::PAUSE_TRANSFERS).u32(for_ms);
            }
            Self::Review(review, finding) => {
                review
                    .write(out.u8(kind::REVIEW))
                    .optional_varint(match finding {
                        Finding::Needed => None,
                        Finding::Unneeded { next } => Some(next),
                    });
            }
        }
    }

    pub(super) fn read(kind: u8, reader: &mut Reader<'a>) -> Option<Self> {
        Some(match kind {
            kind::BEGIN_TRANSFER => Self::BeginTransfer {
                queue: reader.name()?,
                to: Partition::new(reader.u8()?)?,
                messages_max: reader.u16()?,
            },
            kind::FINISH_TRANSFER => Self::FinishTransfer {
                queue: reader.name()?,
                transfer: Transfer::read(reader)?,
            },
            kind::PAUSE_TRANSFERS => Self::PauseTransfers {
                for_ms: reader.u32()?,
            },
            kind::REVIEW => Self::Review(
                Review::read(reader)?,
                reader
                    .optional_varint()?
                    .map_or(Finding::Needed, |next| Finding::Unneeded { next }),
            ),
            _ => return None,
        })
    }
}
