//! What other tasks can learn of a client without the lock of its outbox.

use std::sync::atomic::{AtomicU8, Ordering};

/// One fact about a client.
#[derive(Debug, Clone, Copy)]
pub(super) enum Sign {
    /// It took bytes that had to wait for it: it is still reading.
    Reads = 1,
    /// It [is busy until it acknowledges](tessera_session::Outbound::is_busy_until_ack). Changed only under the lock, and
    /// set only once a publisher has asked.
    Busy = 2,
    /// Its next connection waits until this one has handled what has arrived.
    HasSuccessor = 4,
    /// It handles nothing more, and no DISCONNECT of it is still to be stored.
    Settled = 8,
}

/// The signs that are set. They share one byte, to keep the outbox small.
#[derive(Debug, Default)]
pub(super) struct Signs(AtomicU8);

impl Signs {
    pub(super) fn has(&self, sign: Sign) -> bool {
        self.0.load(Ordering::Relaxed) & sign as u8 != 0
    }

    pub(super) fn set(&self, sign: Sign) {
        self.0.fetch_or(sign as u8, Ordering::Relaxed);
    }

    /// Clears a sign, and returns whether it was set.
    pub(super) fn take(&self, sign: Sign) -> bool {
        self.0.fetch_and(!(sign as u8), Ordering::Relaxed) & sign as u8 != 0
    }
}
