//! One trace: what it wants, and its records until the control plane takes them.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_mqtt::{ClientId, TopicFilter, TopicName};
use tessera_tenancy::diagnosis::{NodeTraceRecord, TracePage};
use tessera_tenancy::{NodeRequestId, ResponseEnvelope};

use super::loss::{Affected, Loss};
use super::records::{JSON_BYTES_MAX, json_bytes_max, milliseconds};
use crate::clock::Clock;

/// Records of one second. Further ones are only counted.
const RECORDS_PER_SECOND: u32 = 100;
/// While the records of a page have at most so many bytes as JSON, another one fits the response.
const PAGE_BYTES_MAX: usize = ResponseEnvelope::BYTES_MAX - 2 * JSON_BYTES_MAX;

/// What a trace shows.
#[derive(Debug)]
pub(crate) enum Subject {
    /// Everything about one client.
    Client(ClientId),
    /// The messages whose topics match.
    Filter(TopicFilter),
}

/// A live trace on this node.
#[derive(Debug)]
pub(crate) struct Trace {
    id: NodeRequestId,
    subject: Subject,
    clock: Clock,
    began: Duration,
    began_date_ms: u64,
    records: Mutex<Records>,
    /// For each connection that could not write everything, by its number: how many of its unwritten bytes were examined.
    examined: Mutex<BTreeMap<u64, usize>>,
}

#[derive(Debug, Default)]
struct Records {
    waiting: Vec<NodeTraceRecord>,
    waiting_bytes: usize,
    total: u64,
    /// The present second since the trace began, and how many records it has.
    second: (u64, u32),
    taken_at: Duration,
}

impl Trace {
    pub(super) fn new(id: NodeRequestId, subject: Subject, clock: Clock, date_ms: u64) -> Self {
        let began = clock.now();
        let records = Records {
            taken_at: began,
            ..Records::default()
        };
        Self {
            id,
            subject,
            clock,
            began,
            began_date_ms: date_ms,
            records: Mutex::new(records),
            examined: Mutex::default(),
        }
    }

    pub(super) const fn id(&self) -> NodeRequestId {
        self.id
    }

    /// Whether it may want some packets of this client.
    pub(super) fn may_concern(&self, client: &[u8]) -> bool {
        match &self.subject {
            Subject::Client(wanted) => wanted.as_bytes() == client,
            Subject::Filter(_) => true,
        }
    }

    pub(crate) fn wants(&self, client: Option<&[u8]>, topic: Option<&TopicName>) -> bool {
        match &self.subject {
            Subject::Client(wanted) => client == Some(wanted.as_bytes()),
            Subject::Filter(filter) => topic.is_some_and(|topic| filter.matches(topic)),
        }
    }

    /// A trace of a filter also shows drops whose topic is not known, because they may be among its messages.
    pub(super) fn wants_loss(&self, loss: Loss, affected: Affected<'_>) -> bool {
        let is_doubtful = affected.topic.is_none() && !loss.is_refusal();
        (is_doubtful && matches!(self.subject, Subject::Filter(_)))
            || self.wants(affected.client.map(ClientId::as_bytes), affected.topic)
    }

    /// Adds a record with the present time. Above the bounds it is only counted, and `make` is not called.
    pub(crate) fn record(&self, make: impl FnOnce() -> NodeTraceRecord) {
        let mut records = self.records.lock();
        let age = self.clock.now().saturating_sub(self.began);
        records.total += 1;
        if records.second.0 != age.as_secs() {
            records.second = (age.as_secs(), 0);
        }
        if records.second.1 == RECORDS_PER_SECOND || records.waiting_bytes > PAGE_BYTES_MAX {
            return;
        }
        let record = NodeTraceRecord {
            at_ms: self.began_date_ms.saturating_add(milliseconds(age)),
            ..make()
        };
        records.second.1 += 1;
        records.waiting_bytes += json_bytes_max(&record);
        records.waiting.push(record);
    }

    /// Counts packets that were not examined as skipped records.
    pub(super) fn skip(&self, count: u64) {
        self.records.lock().total += count;
    }

    pub(crate) fn take_page(&self) -> TracePage {
        let mut records = self.records.lock();
        (records.taken_at, records.waiting_bytes) = (self.clock.now(), 0);
        TracePage {
            began_ms: self.began_date_ms,
            total: records.total,
            records: std::mem::take(&mut records.waiting),
        }
    }

    /// When its records were last taken.
    pub(super) fn taken_at(&self) -> Duration {
        self.records.lock().taken_at
    }

    /// How many of a connection's unwritten bytes were examined before. `None`: none of them.
    pub(crate) fn examined(&self, connection: u64) -> Option<usize> {
        self.examined.lock().get(&connection).copied()
    }

    /// A write has left so many bytes, all of which were examined.
    pub(crate) fn note_examined(&self, connection: u64, bytes: usize) {
        let mut examined = self.examined.lock();
        match bytes {
            0 => examined.remove(&connection),
            _ => examined.insert(connection, bytes),
        };
    }
}
