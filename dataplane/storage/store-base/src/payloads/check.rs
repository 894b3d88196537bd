//! Checks the rows of large payloads in a backup, in the order of their keys, with constant memory.

use std::hash::{BuildHasher as _, RandomState};

use super::form::{Head, PART_BYTES, PayloadId, PayloadRef, Row};

/// Whether each payload has its parts, and as many references as it counts.
#[derive(Debug, Default)]
pub struct PayloadsCheck {
    hasher: RandomState,
    /// The sum of the hashes of the references that messages have, minus those that payloads count.
    references: u64,
    /// The payload whose parts come next, the index of the next one, and the bytes that are missing.
    incomplete: Option<(PayloadId, u16, usize)>,
}

impl PayloadsCheck {
    /// A stored message refers to a payload.
    pub fn add_reference(&mut self, payload: PayloadRef) {
        self.references = self.references.wrapping_add(self.hash(payload));
    }

    /// Checks the next row for which [`is_payload_key`](super::is_payload_key) holds. `None`: it is not what has to come.
    pub fn add_row(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        match (Row::parse(key)?, self.incomplete.take()) {
            (Row::Due { .. }, None) => Some(()),
            (Row::Head(id), None) => {
                let head = Head::decode(value)?;
                let payload = PayloadRef {
                    id,
                    bytes: head.stored_bytes,
                };
                let counted = self.hash(payload).wrapping_mul(head.references.into());
                self.references = self.references.wrapping_sub(counted);
                self.incomplete = Some((id, 0, payload.bytes()));
                Some(())
            }
            (row @ Row::Part(..), Some((id, index, missing))) => {
                let is_next = row == Row::Part(id, index) && value.len() == missing.min(PART_BYTES);
                if is_next && missing > PART_BYTES {
                    self.incomplete = Some((id, index.checked_add(1)?, missing - PART_BYTES));
                }
                is_next.then_some(())
            }
            (Row::Due { .. } | Row::Head(_), Some(_)) | (Row::Part(..), None) => None,
        }
    }

    /// Whether all that was added fits together.
    pub const fn is_complete(&self) -> bool {
        self.references == 0 && self.incomplete.is_none()
    }

    fn hash(&self, payload: PayloadRef) -> u64 {
        self.hasher.hash_one((payload.id, payload.bytes))
    }
}
