//! Fills one write with equal shares, so that a flood gets only the room that the other consumers leave.

use std::collections::VecDeque;
use std::time::Instant;

use crate::pool::part::Part;

/// Parts that are looked at for one write. Most may be for other tables.
const EXAMINED_MAX: usize = 1_024;

/// Takes the oldest part, and those that fit with it. Each is cut to its share; its consumer offers the rest again.
pub(super) fn take(
    waiting: &mut VecDeque<(Instant, Part)>,
    messages_max: usize,
    bytes_max: usize,
) -> Vec<Part> {
    let mut room = Room {
        messages: messages_max,
        bytes: bytes_max,
    };
    let (mut parts, mut passed): (Vec<Part>, _) = (Vec::new(), Vec::new());
    while room.messages > 0
        && parts.len() + passed.len() < EXAMINED_MAX
        && let Some((since, part)) = waiting.pop_front()
    {
        match parts.first() {
            _ if part.is_abandoned() => {}
            None => {
                // A message that is larger than a write has one of its own.
                room.spend(bytes_of(&part, 0).unwrap_or(0));
                parts.push(part);
            }
            Some(first) if first.may_join(&part) && room.admit(&part, 0) => {
                parts.push(part);
            }
            Some(_) => passed.push((since, part)),
        }
    }
    for entry in passed.into_iter().rev() {
        waiting.push_front(entry);
    }
    cut_to_shares(&mut parts, room);
    parts
}

/// Each part has one record in the write already. They get one more in turn.
fn cut_to_shares(parts: &mut [Part], mut room: Room) {
    let (mut growing, mut share): (Vec<&mut Part>, _) = (parts.iter_mut().collect(), 1);
    while !growing.is_empty() {
        growing.retain_mut(|part| {
            let grows = room.admit(part, share);
            if !grows {
                part.records.truncate(share);
            }
            grows
        });
        share += 1;
    }
}

struct Room {
    messages: usize,
    bytes: usize,
}

impl Room {
    /// Takes the room for one record of a part, if there is such a record and it fits.
    fn admit(&mut self, part: &Part, index: usize) -> bool {
        let fitting =
            bytes_of(part, index).filter(|bytes| self.messages > 0 && *bytes <= self.bytes);
        fitting.map(|bytes| self.spend(bytes)).is_some()
    }

    const fn spend(&mut self, bytes: usize) {
        self.messages -= 1;
        self.bytes = self.bytes.saturating_sub(bytes);
    }
}

fn bytes_of(part: &Part, index: usize) -> Option<usize> {
    Some(part.records.get(index)?.message.body_bytes())
}
