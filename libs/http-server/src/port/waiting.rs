//! The connections of a port on which the server waits for the client: for a handshake, or for all of its next request.
//!
//! Anybody can open such connections. So when the port is full, the one that has waited longest makes room. A connection whose request
//! is being handled or answered is never closed for that.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// The time that a client always has for a handshake and the head of its request, and then again for the body.
const WAIT_MIN: Duration = Duration::from_secs(1);

/// Those of one port.
#[derive(Debug, Default)]
pub(super) struct WaitingConnections {
    /// By the start of their wait, and their number. Cancelling a token closes its connection.
    by_start: Mutex<BTreeMap<(Instant, u64), CancellationToken>>,
    next_number: AtomicU64,
}

/// Whether the server waits on one connection, and since when.
#[derive(Debug)]
pub(super) struct Wait {
    port: Arc<WaitingConnections>,
    number: u64,
    close: CancellationToken,
    since: Mutex<Option<Instant>>,
}

/// Begins or ends a [`Wait`] when it is dropped with the body that holds it.
pub(super) struct OnDrop(Arc<Wait>, fn(&Wait));

impl WaitingConnections {
    /// Adds a new connection, on which the server waits. Cancelling `close` must close it.
    pub(super) fn add(self: &Arc<Self>, close: CancellationToken) -> Arc<Wait> {
        let wait = Wait {
            port: Arc::clone(self),
            number: self.next_number.fetch_add(1, Ordering::Relaxed),
            close,
            since: Mutex::new(None),
        };
        wait.begin();
        Arc::new(wait)
    }

    /// Closes the connection that has waited longest, unless that was for less than [`WAIT_MIN`].
    pub(super) fn close_longest(&self) {
        let mut by_start = self.by_start.lock();
        let longest = by_start.first_entry();
        if let Some(longest) = longest.filter(|one| one.key().0.elapsed() >= WAIT_MIN) {
            longest.remove().cancel();
        }
    }
}

impl Wait {
    /// The server waits from now on.
    pub(super) fn begin(&self) {
        self.set(Some(Instant::now()));
    }

    /// The server has the whole request.
    pub(super) fn end(&self) {
        self.set(None);
    }

    pub(super) fn on_drop(self: &Arc<Self>, change: fn(&Self)) -> OnDrop {
        OnDrop(Arc::clone(self), change)
    }

    fn set(&self, new: Option<Instant>) {
        let mut by_start = self.port.by_start.lock();
        if let Some(former) = std::mem::replace(&mut *self.since.lock(), new) {
            by_start.remove(&(former, self.number));
        }
        by_start.extend(new.map(|since| ((since, self.number), self.close.clone())));
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        self.end();
    }
}

impl Drop for OnDrop {
    fn drop(&mut self) {
        (self.1)(&self.0);
    }
}
