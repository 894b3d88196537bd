//! Decides what has to be done for one event log. It does no I/O.

use tessera_inbox::{LogBounds, LogState};
use tessera_tenancy::{EventCursor, ObjectId};

/// A log whose setting is off here is closed when no node has added to it for this long. Other nodes may have heard
/// sooner that it is on.
const UNUSED_FOR_MS: u64 = 60_000;
/// Cursors of unknown readers stay until the log has more cursors than this. This node may not have heard of a new reader
/// yet, which would lose events with its cursor.
const CURSORS_KEPT: usize = 64;

/// A log, and what this node's configuration wants of it.
#[derive(Debug)]
pub(super) struct Work {
    pub(super) log: LogState,
    /// `None`: the setting is off.
    pub(super) bounds: Option<LogBounds>,
    pub(super) readers: Vec<ObjectId>,
    /// When to store `log.published`, if that is [only in memory](crate::state::unheard_events).
    pub(super) store_due_ms: Option<u64>,
}

impl Work {
    /// When the tenant needs a turn: to publish events, to add, store or remove cursors, to trim the log, or to close it.
    pub(super) fn turn_due_ms(&self) -> Option<u64> {
        if self.is_read() && (self.log.published < self.log.end || self.cursor_change().is_some()) {
            return Some(0);
        }
        let store_due_ms = self.store_due_ms.filter(|_| self.is_read());
        let upkeep_due_ms = self.close_due_ms().or_else(|| self.trim_due_ms());
        store_due_ms.into_iter().chain(upkeep_due_ms).min()
    }

    /// Whether the log is open, and wanted.
    pub(super) const fn is_read(&self) -> bool {
        self.log.is_open && self.bounds.is_some()
    }

    pub(super) fn close_due_ms(&self) -> Option<u64> {
        let is_unwanted = self.log.is_open && self.bounds.is_none();
        is_unwanted.then(|| self.log.used_ms.saturating_add(UNUSED_FOR_MS))
    }

    pub(super) fn trim_due_ms(&self) -> Option<u64> {
        match self.bounds.is_some_and(|bounds| bounds != self.log.bounds) {
            true => Some(0),
            false => self.log.trim_due_ms,
        }
    }

    /// The next cursor to add or to remove: its reader, its position now, and the one that it gets.
    pub(super) fn cursor_change(&self) -> Option<(ObjectId, EventCursor, EventCursor)> {
        let cursors = &self.log.readers;
        // Removals come first, because only a bounded number of cursors is read: one more would never be found.
        let mut unknown = cursors.iter().filter(|(id, _)| !self.readers.contains(id));
        if let Some((id, cursor)) = unknown.next().filter(|_| cursors.len() > CURSORS_KEPT) {
            return Some((*id, cursor.position, EventCursor::START));
        }
        let new = self.readers.iter().find(|id| !cursors.contains_key(id))?;
        Some((*new, EventCursor::START, self.log.published))
    }

    /// The readers that have events to take.
    pub(super) fn readers_behind(&self) -> impl Iterator<Item = ObjectId> {
        self.readers.iter().copied().filter(|id| {
            let cursor = self.log.readers.get(id);
            self.is_read() && cursor.is_some_and(|cursor| cursor.position < self.log.end)
        })
    }
}

#[cfg(test)]
mod tests {
    use tessera_inbox::ReaderCursor;

    use super::*;

    const BOUNDS: LogBounds = LogBounds {
        events: 9,
        clients: 9,
    };
    const END: EventCursor = EventCursor::after(20);

    fn reader(number: u8) -> ObjectId {
        ObjectId::from_bytes([number; 16])
    }

    fn at(position: EventCursor) -> ReaderCursor {
        ReaderCursor {
            position,
            set_ms: 0,
        }
    }

    /// Everybody has read everything.
    fn idle() -> Work {
        Work {
            log: LogState {
                is_open: true,
                bounds: BOUNDS,
                oldest: EventCursor::after(15),
                end: END,
                published: END,
                readers: [(reader(0), at(END))].into(),
                used_ms: 5,
                trim_due_ms: Some(777),
            },
            bounds: Some(BOUNDS),
            readers: vec![reader(0)],
            store_due_ms: None,
        }
    }

    #[test]
    fn an_idle_log_needs_nothing_until_its_oldest_event_expires() {
        let mut work = idle();
        assert_eq!(
            (work.turn_due_ms(), work.readers_behind().count()),
            (Some(777), 0)
        );
        work.log.end = EventCursor::after(21);
        assert_eq!(
            (work.turn_due_ms(), work.readers_behind().count()),
            (Some(0), 1)
        );
    }

    #[test]
    fn a_log_that_is_off_here_is_neither_read_nor_closed_while_others_use_it() {
        let mut work = idle();
        (work.bounds, work.log.end) = (None, EventCursor::after(21));
        assert_eq!(work.turn_due_ms(), Some(5 + UNUSED_FOR_MS));
        assert_eq!(work.readers_behind().count(), 0);
    }

    #[test]
    fn a_new_reader_begins_where_the_topics_are_and_unknown_ones_go_only_when_they_are_many() {
        let mut work = idle();
        work.readers = vec![reader(1)];
        assert_eq!(
            work.cursor_change(),
            Some((reader(1), EventCursor::START, END))
        );
        let many = (1..)
            .take(CURSORS_KEPT - 1)
            .map(|number| (reader(number), at(END)));
        work.log.readers.extend(many);
        assert_eq!(work.cursor_change(), None);
        work.log.readers.insert(reader(200), at(END));
        assert_eq!(
            work.cursor_change(),
            Some((reader(0), END, EventCursor::START))
        );
    }

    #[test]
    fn a_full_log_removes_a_cursor_before_it_adds_one() {
        let mut work = idle();
        work.log.readers = (0..=255).map(|number| (reader(number), at(END))).collect();
        let new = ObjectId::from_bytes(std::array::from_fn(|index| u8::from(index == 0)));
        work.readers = (1..=255).map(reader).chain([new]).collect();
        assert_eq!(
            work.cursor_change(),
            Some((reader(0), END, EventCursor::START))
        );
    }
}
