//! Picks the large payloads that some of the messages in a backup need.

use std::collections::BTreeMap;

use super::form::{Head, PayloadId, PayloadRef, Row};

/// The payloads to which some messages refer, and how many of these messages refer to each.
#[derive(Debug, Default)]
pub struct PayloadSubset(BTreeMap<PayloadId, u32>);

impl PayloadSubset {
    /// One of the messages refers to a payload.
    pub fn add_reference(&mut self, payload: PayloadRef) {
        *self.0.entry(payload.id).or_default() += 1;
    }

    /// The value of a [checked](super::PayloadsCheck) row where only these messages are stored. `None`: they do not need the row.
    pub fn value_of(&self, key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
        match Row::parse(key)? {
            Row::Due { .. } => None,
            Row::Head(id) => {
                let mut head = Head::decode(value)?;
                head.references = *self.0.get(&id)?;
                Some(head.encode())
            }
            Row::Part(id, _) => self.0.contains_key(&id).then(|| value.to_vec()),
        }
    }
}
