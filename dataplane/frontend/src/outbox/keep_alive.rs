//! One timing wheel for the keep alive of all connections (MQTT-3.1.2-22).
//!
//! A timer per connection would cost memory, and work for each packet. Here a read only stores the current tick in the
//! connection's [`KeepAlive`], which has no memory of its own.
//! The wheel checks a connection when its time could be over. While the server does not
//! read from a client, the client's time does not run.
//!
//! ```text
//! watch ──> slot[due] ──turn──> time over? ──yes──> expired
//!              ^                   │ no
//!              └── due again <─────┘
//! ```

use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;

/// The length of a tick. A connection is never ended too early. It may be ended two ticks too late, or later if
/// the task that turns the wheel is delayed.
pub(crate) const TICK: Duration = Duration::from_millis(250);
/// Slots of the wheel. An entry that is due after more than one round stays in its slot.
const SLOTS: usize = 1_024;

/// When one client was last read from, and how long it may be silent.
#[derive(Debug)]
pub(crate) struct KeepAlive {
    last_tick: AtomicU32,
    /// Since when the server has not read from the client; [`NOT_PAUSED`] if it does.
    paused_since: AtomicU32,
    /// `None`: the client has turned keep alive off.
    timeout_ticks: Option<NonZeroU32>,
}

/// Larger than every tick: the wheel would need decades to get there.
const NOT_PAUSED: u32 = u32::MAX;

impl KeepAlive {
    /// Something must be read from the client at least every `timeout`. `None`: it may be silent for ever.
    pub(crate) fn new(timeout: Option<Duration>) -> Self {
        let ticks = timeout.map(|timeout| timeout.as_millis().div_ceil(TICK.as_millis()));
        let ticks = ticks.map(|ticks| u32::try_from(ticks).unwrap_or(u32::MAX));
        Self {
            last_tick: AtomicU32::new(0),
            paused_since: AtomicU32::new(NOT_PAUSED),
            timeout_ticks: ticks.and_then(NonZeroU32::new),
        }
    }

    /// The keep alive of MQTT, of which the timeout is one and a half times. 0: none.
    pub(super) fn seconds(&self) -> u16 {
        let timeout = TICK * self.timeout_ticks.map_or(0, NonZeroU32::get);
        u16::try_from((timeout * 2 / 3).as_secs()).unwrap_or(u16::MAX)
    }

    /// A read happened at this tick.
    pub(crate) fn note_read(&self, tick: u32) {
        self.last_tick.store(tick, Ordering::Relaxed);
    }

    /// The server does not read from the client from this tick on.
    pub(crate) fn pause(&self, tick: u32) {
        if self.paused_since.load(Ordering::Relaxed) == NOT_PAUSED {
            self.paused_since.store(tick, Ordering::Relaxed);
        }
    }

    /// The server reads from the client again. The client has as much time left as before the pause.
    pub(crate) fn resume(&self, tick: u32) {
        let since = self.paused_since.load(Ordering::Relaxed);
        if since != NOT_PAUSED {
            self.last_tick
                .fetch_add(tick.saturating_sub(since), Ordering::Relaxed);
            self.paused_since.store(NOT_PAUSED, Ordering::Release);
        }
    }

    /// The tick after which the client's time is over. The tick of the last read does not count: it may have been
    /// nearly over. `None`: it never is.
    fn due(&self, now: u32) -> Option<u32> {
        let timeout_ticks = self.timeout_ticks?.get();
        // This first: whoever finds the pause over must find the time that it has added.
        let paused_since = self.paused_since.load(Ordering::Acquire);
        let due = self
            .last_tick
            .load(Ordering::Relaxed)
            .saturating_add(timeout_ticks)
            .saturating_add(1);
        Some(match paused_since {
            NOT_PAUSED => due,
            since => due
                .saturating_add(now.saturating_sub(since))
                .max(now.saturating_add(1)),
        })
    }
}

/// A connection as the wheel sees it.
pub(crate) trait Watched: Send + Sync + 'static {
    /// Its keep alive: always the same one.
    fn keep_alive(&self) -> &KeepAlive;
    /// Ends the connection because its time is over. Called once.
    fn expire(&self);
    /// Whether the connection has ended already.
    fn has_ended(&self) -> bool;
}

struct Entry<W> {
    due: u32,
    watched: Weak<W>,
}

/// A timing wheel that ends connections whose keep alive has run out. Its time is the number of [`turn`](Self::turn)
/// calls.
pub(crate) struct Wheel<W> {
    tick: AtomicU32,
    slots: Box<[Mutex<Vec<Entry<W>>>]>,
}

impl<W> std::fmt::Debug for Wheel<W> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Wheel")
            .field("tick", &self.tick)
            .finish_non_exhaustive()
    }
}

impl<W: Watched> Wheel<W> {
    pub(crate) fn new() -> Self {
        Self {
            tick: AtomicU32::new(0),
            slots: (0..SLOTS).map(|_| Mutex::new(Vec::new())).collect(),
        }
    }

    /// The current tick, for [`KeepAlive::note_read`].
    pub(crate) fn tick(&self) -> u32 {
        self.tick.load(Ordering::Relaxed)
    }

    /// Watches a connection, whose time begins now.
    pub(crate) fn watch(&self, watched: &Arc<W>) {
        let (now, keep_alive) = (self.tick(), watched.keep_alive());
        keep_alive.note_read(now);
        if let Some(due) = keep_alive.due(now) {
            let watched = Arc::downgrade(watched);
            self.insert(Entry { due, watched });
        }
    }

    /// One tick has passed. Checks the connections of one slot.
    pub(crate) fn turn(&self) {
        let now = self.tick.fetch_add(1, Ordering::Relaxed).saturating_add(1);
        let entries = std::mem::take(&mut *self.slot(now).lock());
        for Entry { due, watched: weak } in entries {
            let Some(watched) = weak.upgrade().filter(|watched| !watched.has_ended()) else {
                continue;
            };
            let due = match due <= now {
                true => watched.keep_alive().due(now),
                false => Some(due),
            };
            match due {
                Some(due) if due <= now => watched.expire(),
                Some(due) => self.insert(Entry { due, watched: weak }),
                None => {}
            }
        }
    }

    fn insert(&self, entry: Entry<W>) {
        // The slot of the current tick may have been checked already.
        let at = entry.due.max(self.tick().saturating_add(1));
        self.slot(at).lock().push(entry);
    }

    fn slot(&self, tick: u32) -> &Mutex<Vec<Entry<W>>> {
        &self.slots[tick as usize % SLOTS]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::AtomicBool;

    struct Probe {
        keep_alive: KeepAlive,
        has_expired: AtomicBool,
        has_ended: AtomicBool,
    }

    impl Watched for Probe {
        fn keep_alive(&self) -> &KeepAlive {
            &self.keep_alive
        }
        fn expire(&self) {
            let before = self.has_expired.swap(true, Ordering::SeqCst);
            assert!(!before, "expired twice");
        }
        fn has_ended(&self) -> bool {
            self.has_ended.load(Ordering::SeqCst)
        }
    }

    impl Probe {
        fn expired(&self) -> bool {
            self.has_expired.load(Ordering::SeqCst)
        }
    }

    /// A wheel that watches one connection.
    fn watched(timeout: Option<Duration>) -> (Wheel<Probe>, Arc<Probe>) {
        let (wheel, probe) = (
            Wheel::new(),
            Arc::new(Probe {
                keep_alive: KeepAlive::new(timeout),
                has_expired: AtomicBool::new(false),
                has_ended: AtomicBool::new(false),
            }),
        );
        wheel.watch(&probe);
        (wheel, probe)
    }

    const fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn a_silent_connection_expires_once_and_not_too_early() {
        for timeout in [1, 15, 90, 3_000] {
            let (wheel, probe) = watched(Some(seconds(timeout)));
            // Watched at the very end of a tick: the first turn comes at once.
            for _ in 0..=timeout * 4 {
                assert!(!probe.expired(), "{timeout} s: too early");
                wheel.turn();
            }
            assert!(probe.expired(), "{timeout} s: too late");
            (0..2_000).for_each(|_| wheel.turn());
        }
    }

    #[test]
    fn a_read_gives_the_client_its_full_time_again() {
        let (wheel, probe) = watched(Some(seconds(2)));
        for _ in 0..10 {
            (0..7).for_each(|_| wheel.turn());
            probe.keep_alive.note_read(wheel.tick());
        }
        (0..8).for_each(|_| wheel.turn());
        assert!(!probe.expired());
        wheel.turn();
        assert!(probe.expired());
    }

    #[test]
    fn the_time_of_a_client_does_not_run_while_the_server_does_not_read() {
        for silent in [0, 3, 8] {
            let (wheel, probe) = watched(Some(seconds(2)));
            let keep_alive = &probe.keep_alive;
            (0..silent).for_each(|_| wheel.turn());
            keep_alive.pause(wheel.tick());
            (0..5_000).for_each(|_| wheel.turn());
            // A second call changes nothing.
            keep_alive.pause(wheel.tick());
            (0..100).for_each(|_| wheel.turn());
            keep_alive.resume(wheel.tick());
            keep_alive.resume(wheel.tick());
            (silent..8).for_each(|_| wheel.turn());
            assert!(!probe.expired(), "{silent} ticks before: too early");
            (0..2).for_each(|_| wheel.turn());
            assert!(probe.expired(), "{silent} ticks before: too late");
        }
    }

    #[test]
    fn a_connection_that_has_ended_or_may_be_silent_for_ever_is_not_watched() {
        for timeout in [Some(seconds(1)), None] {
            let (wheel, probe) = watched(timeout);
            probe.has_ended.store(timeout.is_some(), Ordering::SeqCst);
            (0..10).for_each(|_| wheel.turn());
            assert!(!probe.expired());
            assert!(wheel.slots.iter().all(|slot| slot.lock().is_empty()));
        }
    }
}
