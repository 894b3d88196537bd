//! Changes whose bodies are JSON already, and how many of them fit into a frame.
//!
//! The control plane encodes a body once, stores that text, and sends it to every node without decoding it.

use serde::Serialize;
use serde_json::value::RawValue;

use crate::change::{Change, ChangeBody, Frame};
use crate::history::ChangeId;

/// Bytes of the bodies in one frame. With their revisions and tenants, and one body more, they still fit into a line.
const BODY_BYTES_MAX: usize = Frame::LINE_BYTES_MAX / 2;

/// A [`ChangeBody`] as JSON.
#[derive(Debug, Clone, Serialize)]
#[serde(transparent)]
pub struct EncodedBody(Box<RawValue>);

/// Changes with consecutive revisions that are stored and sent together. They fit into a frame.
#[derive(Debug, Clone)]
pub struct ChangeBatch {
    /// The id that all of them have.
    pub id: ChangeId,
    /// At least one.
    pub changes: Vec<Change<EncodedBody>>,
}

/// How much of a frame some changes take.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FrameUse {
    changes: usize,
    bytes: usize,
}

impl Change {
    /// The same with its body as JSON.
    pub fn encode(&self) -> Change<EncodedBody> {
        Change {
            revision: self.revision,
            tenant: self.tenant,
            body: self.body.encode(),
        }
    }
}

impl ChangeBody {
    /// Its JSON, which has no line feed.
    pub fn encode(&self) -> EncodedBody {
        // Serialising these types cannot fail: no map has keys that are not text.
        EncodedBody(serde_json::value::to_raw_value(self).unwrap_or_default())
    }
}

impl EncodedBody {
    /// Takes a stored body. `None`: it is not JSON.
    pub fn from_json(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok().map(Self)
    }

    /// The text to store.
    pub fn as_json(&self) -> &str {
        self.0.get()
    }
}

impl FrameUse {
    /// That of the changes with these bodies.
    pub fn of<'a>(bodies: impl IntoIterator<Item = &'a EncodedBody>) -> Self {
        let of_one = |body: &EncodedBody| Self {
            changes: 1,
            bytes: body.as_json().len(),
        };
        bodies
            .into_iter()
            .map(of_one)
            .fold(Self::default(), Self::plus)
    }

    const fn plus(self, more: Self) -> Self {
        Self {
            changes: self.changes + more.changes,
            bytes: self.bytes + more.bytes,
        }
    }

    const fn fits(self) -> bool {
        self.changes <= Frame::CHANGES_MAX && self.bytes <= BODY_BYTES_MAX
    }
}

/// Divides items into the fewest parts that each fit into a frame, in their order. No part is empty.
pub fn divide_into_frames<T>(items: Vec<T>, use_of: impl Fn(&T) -> FrameUse) -> Vec<Vec<T>> {
    let (mut parts, mut used) = (Vec::<Vec<T>>::new(), FrameUse::default());
    for item in items {
        let needed = use_of(&item);
        used = used.plus(needed);
        match parts.last_mut() {
            Some(part) if used.fits() => part.push(item),
            Some(_) | None => {
                used = needed;
                parts.push(vec![item]);
            }
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_full_by_the_number_of_changes_or_by_their_bytes() {
        let lens = |items: &[(usize, usize)]| {
            let use_of = |&(changes, bytes): &(usize, usize)| FrameUse { changes, bytes };
            Vec::from_iter(
                divide_into_frames(items.to_vec(), use_of)
                    .iter()
                    .map(Vec::len),
            )
        };
        assert_eq!(lens(&[]), [0; 0]);
        assert_eq!(lens(&[(1, 10); 600]), [256, 256, 88]);
        assert_eq!(lens(&[(200, 10), (56, 10), (1, 10), (256, 10)]), [2, 1, 1]);
        assert_eq!(lens(&[(1, BODY_BYTES_MAX / 2); 5]), [2, 2, 1]);
        assert_eq!(lens(&[(1, BODY_BYTES_MAX + 1), (1, 1)]), [1, 1]);
    }

    #[test]
    fn a_stored_body_is_passed_on_as_it_is_and_a_damaged_one_is_refused() {
        let stored = r#"{"kind": "tenant_removed"}"#;
        let body = EncodedBody::from_json(stored).unwrap();
        assert_eq!(
            serde_json::to_string(&[body]).unwrap(),
            format!("[{stored}]")
        );
        for damaged in ["", r#"{"kind":"#, "{} {}"] {
            assert!(EncodedBody::from_json(damaged).is_none(), "{damaged}");
        }
    }
}
