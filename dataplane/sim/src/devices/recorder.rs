//! Records the history of a run, for all its clients.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::answers::{Answers, Condition};
use crate::contract::{
    Act, Client, Connection, Event, Health, History, MessageId, Micros, Moment, Node, Tenant, Who,
};
use crate::journal::Journal;
use crate::rng::hash_bytes;

/// Collects the history of a run from all its clients. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Recorder(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// Also gets all entries. Only in a simulation.
    journal: Option<Journal>,
    /// Only in a simulation, because the times of real processes depend on the load of their machine.
    answers: Option<Answers>,
    begun: Instant,
    history: Mutex<History>,
    connections: AtomicU32,
    messages: AtomicU64,
    /// Number of node processes that ended.
    ends: AtomicU64,
    /// When the last entry was made.
    last: AtomicU64,
}

impl Default for Recorder {
    fn default() -> Self {
        Self::new(None)
    }
}

impl Recorder {
    /// Begins an empty history. Its time starts at 0.
    pub(crate) fn new(journal: Option<Journal>) -> Self {
        Self(Arc::new(Shared {
            answers: journal.clone().map(Answers::new),
            journal,
            begun: Instant::now(),
            history: Mutex::default(),
            connections: AtomicU32::new(0),
            messages: AtomicU64::new(1),
            ends: AtomicU64::new(0),
            last: AtomicU64::new(0),
        }))
    }

    /// Adds an entry with the current time.
    pub fn event(&self, event: Event) {
        let mut history = self.0.history.lock();
        // Read the time under the lock, so that the entries are sorted by time.
        let at = micros(self.0.begun.elapsed());
        self.0.last.store(at, Ordering::Relaxed);
        let place = history.entries().len();
        history.push(Micros(at), event);
        if let Some(journal) = &self.0.journal {
            let words = history.entries()[place].to_string();
            let number = u64::try_from(place).unwrap_or(u64::MAX);
            journal.note("act", &[number, hash_bytes(words.as_bytes())]);
            journal.trace(|| format!("#{place} {words}"));
        }
    }

    /// The position of the next entry.
    pub(crate) fn next_moment(&self) -> Moment {
        Moment(self.0.history.lock().entries().len())
    }

    /// Records that the process of a node will be killed now. `None`: all nodes.
    pub fn node_ends(&self, node: Option<Node>) {
        self.event(Event::NodeEnded { node });
        self.0.ends.fetch_add(1, Ordering::SeqCst);
    }

    /// Records that nodes are cut off from each other for this time.
    pub fn cut_off_for(&self, lasts: Duration) {
        let until = Micros(micros(self.0.begun.elapsed() + lasts));
        self.event(Event::CutOff { until });
    }

    /// Says what clients may expect from now on.
    pub(crate) fn set_condition(&self, condition: Condition) {
        self.event(Event::Health(match condition {
            Condition::Healthy { .. } | Condition::Degraded => Health::Healthy,
            Condition::Faulty => Health::Faulty,
            Condition::DiskFull => Health::DiskFull,
        }));
        if let Some(answers) = &self.0.answers {
            answers.set_condition(condition);
        }
    }

    /// How many answers had a bound, and the longest wait in percent of its bound.
    pub(crate) fn timed_answers(&self) -> (u64, u64) {
        self.0.answers.as_ref().map_or((0, 0), Answers::timed)
    }

    /// How long ago the last entry was made.
    pub(crate) fn quiet_for(&self) -> Duration {
        let last = Duration::from_micros(self.0.last.load(Ordering::Relaxed));
        self.0.begun.elapsed().saturating_sub(last)
    }

    /// The number that the next connection gets.
    pub(crate) fn next_connection(&self) -> Connection {
        Connection(self.0.connections.load(Ordering::Relaxed))
    }

    /// The log of a new connection.
    pub(crate) fn connection_log(
        &self,
        tenant: Tenant,
        client: Client,
        node: Option<Node>,
    ) -> ConnectionLog {
        let connection = self.0.connections.fetch_add(1, Ordering::Relaxed);
        ConnectionLog {
            who: Who {
                tenant,
                client,
                connection: Connection(connection),
                node,
            },
            recorder: self.clone(),
        }
    }

    pub(crate) fn message(&self) -> MessageId {
        MessageId(self.0.messages.fetch_add(1, Ordering::Relaxed))
    }

    /// Reads the history so far.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&History) -> T) -> T {
        read(&self.0.history.lock())
    }

    /// Returns the history, and leaves an empty one.
    pub fn take(&self) -> History {
        std::mem::take(&mut *self.0.history.lock())
    }
}

/// Records what happens on one connection.
#[derive(Debug)]
pub(crate) struct ConnectionLog {
    pub(crate) who: Who,
    recorder: Recorder,
}

impl ConnectionLog {
    pub(crate) fn act(&self, act: Act) {
        let who = self.who;
        self.recorder.event(Event::Act { who, act });
    }

    /// What checks the answers to this connection, if anything does.
    pub(super) fn answers(&self) -> Option<&Answers> {
        self.recorder.0.answers.as_ref()
    }

    /// The client does not read from the connection now, so it cannot tell when the open requests are answered.
    pub(super) fn stop_waiting(&self) {
        if let Some(answers) = self.answers() {
            answers.stop_waiting(self.who);
        }
    }

    /// How many node processes have ended so far.
    pub(crate) fn ends(&self) -> u64 {
        self.recorder.0.ends.load(Ordering::SeqCst)
    }
}

impl Drop for ConnectionLog {
    fn drop(&mut self) {
        self.stop_waiting();
    }
}

fn micros(elapsed: Duration) -> u64 {
    u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX)
}
