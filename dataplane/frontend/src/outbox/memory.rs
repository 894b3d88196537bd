//! The limit `memory_bytes`: what waits for all connected clients of a tenant.
//!
//! At the limit, a client for which messages wait gets small bounds, so its queue counts as full. Clients that keep up
//! notice nothing. No client is refused or left unread for this limit:
//! new connections and acknowledgements are what frees memory.

use tessera_session::OutboundBounds;
use tessera_tenancy::LimitCode;

use super::{Extras, Outbox, State};
use crate::outbox::bounds::{BLOCKED_BOUNDS, MEMORY_STEP_BYTES, OUTBOX_BOUNDS, SCARCE_BOUNDS};

/// What waits for one client, in whole steps.
#[derive(Debug, Default)]
pub(super) struct Memory {
    /// Bytes that the connection's task has taken, and the network has not.
    unwritten: usize,
    /// Bytes of the topics that are recorded while retained messages are sent.
    recorded: usize,
    /// Those and the bytes in the outbox, as the tenant has counted them.
    counted: usize,
    room: Room,
}

/// How much more may wait for a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Room {
    #[default]
    Usual,
    /// The tenant is at its limit.
    Scarce,
    /// The same, and the network takes no more bytes.
    Blocked,
}

impl Memory {
    pub(super) const fn is_empty(&self) -> bool {
        self.counted == 0
    }

    const fn outside_outbox(&self) -> usize {
        self.unwritten + self.recorded
    }
}

impl Room {
    fn bounds(self) -> &'static OutboundBounds {
        match self {
            Self::Usual => &OUTBOX_BOUNDS,
            Self::Scarce => &SCARCE_BOUNDS,
            Self::Blocked => &BLOCKED_BOUNDS,
        }
    }
}

impl State {
    /// Bytes of the buffer, the queue and the lent messages, in whole steps.
    fn steps_in_outbox(&self) -> usize {
        whole_steps(self.buffer.len() + self.outbound.queued_bytes() + self.outbound.lent_bytes())
    }

    /// Whether the limit makes this client's bounds small.
    pub(super) fn is_memory_scarce(&self) -> bool {
        let extras = self.extras.as_deref();
        extras.is_some_and(|extras| extras.memory.room != Room::Usual)
    }
}

impl Outbox {
    /// A write has left so many bytes of `before`.
    pub(crate) fn note_unwritten(&self, before: usize, bytes: usize) {
        if before < MEMORY_STEP_BYTES {
            return;
        }
        let (mut state, bytes) = (self.state.lock(), whole_steps(bytes));
        if state.phase == super::Phase::Open && (bytes > 0 || state.extras.is_some()) {
            state.extras.get_or_insert_default().memory.unwritten = bytes;
            self.count_memory(&mut state);
        }
    }

    /// The recorded topics take so many bytes now.
    pub(super) fn count_recorded(&self, state: &mut State, bytes: usize) {
        if let Some(extras) = &mut state.extras {
            extras.memory.recorded = whole_steps(bytes);
            self.count_memory(state);
            state.extras.take_if(|extras| extras.are_unused());
        }
    }

    /// Call it before a message is added. Other clients may have changed how much room this one has.
    #[inline]
    pub(super) fn check_memory(&self, state: &mut State) {
        if state.extras.is_some()
            && (state.is_memory_scarce() || state.outbound.queued_messages() > 0)
        {
            self.count_anew(state);
        }
    }

    /// A message had no room. That is counted if the limit is the reason.
    pub(super) fn note_no_room(&self, state: &State) {
        if state.is_memory_scarce() {
            self.counts.limits.count_exceeded(LimitCode::MemoryBytes);
        }
    }

    /// Call it after the buffer or the queue has changed.
    #[inline]
    pub(super) fn count_memory(&self, state: &mut State) {
        let in_outbox = state.steps_in_outbox();
        let is_counted = state.extras.as_deref().map_or(in_outbox == 0, |extras| {
            let memory = &extras.memory;
            memory.counted == in_outbox + memory.outside_outbox() && memory.room == Room::Usual
        });
        if !is_counted {
            self.count_anew(state);
        }
    }

    /// Nothing waits any more. Returns what else the connection had.
    pub(super) fn free_memory(&self, state: &mut State) -> Option<Box<Extras>> {
        let extras = state.extras.take()?;
        let counted = extras.memory.counted as u64;
        self.counts.limits.count_memory(counted, 0);
        Some(extras)
    }

    #[cold]
    fn count_anew(&self, state: &mut State) {
        let (limits, in_outbox) = (&self.counts.limits, state.steps_in_outbox());
        let memory = &mut state.extras.get_or_insert_default().memory;
        let counted = in_outbox + memory.outside_outbox();
        let before = std::mem::replace(&mut memory.counted, counted);
        limits.count_memory(before as u64, memory.counted as u64);
        let room = match (
            memory.is_empty() || !limits.is_memory_full(),
            memory.unwritten,
        ) {
            (true, _) => Room::Usual,
            (false, 0) => Room::Scarce,
            (false, _) => Room::Blocked,
        };
        let former = std::mem::replace(&mut memory.room, room);
        state.extras.take_if(|extras| extras.are_unused());
        if room == former {
            return;
        }
        state.outbound.set_bounds(room.bounds());
        state.settle_held();
        // Messages may have room in the buffer now.
        self.wake.set();
    }
}

impl Drop for Outbox {
    /// A connection's task can end without a close.
    fn drop(&mut self) {
        self.free_memory(&mut self.state.lock());
    }
}

const fn whole_steps(bytes: usize) -> usize {
    bytes - bytes % MEMORY_STEP_BYTES
}
