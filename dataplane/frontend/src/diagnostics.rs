//! What this node records so that a tenant can find out why a message did not arrive.
//!
//! - `recent_drops` keeps a sample of the tenant's last drops. `loss` names the ways in which a message is lost.
//! - `client_history` keeps the last broken connections of each client.
//! - `client_records` keeps each client's last disconnect, and its `loss_tally` of denials and drops, in a `client_table`.
//! - `client_snapshots` keeps the list of all clients while somebody sorts or searches it.
//! - `trace` is one live trace, `records` describes packets for it, and `sent` finds them in the bytes for a client.
//!
//! Without a trace, a connection reads one flag for each read and each write.

mod client_history;
mod client_records;
pub(crate) mod client_snapshots;
mod client_table;
mod loss;
mod loss_tally;
mod recent_drops;
pub(crate) mod records;
pub(crate) mod sent;
mod trace;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::RwLock;
use tessera_mqtt::{ClientId, ReasonCode, TopicName};
use tessera_tenancy::NodeRequestId;
use tessera_tenancy::diagnosis::{NodeTraceRecord, RecentDrop, TracePage};

use self::client_history::ClientHistory;
use self::client_records::ClientRecords;
use self::client_snapshots::ClientSnapshots;
use self::loss_tally::{Cause, Incident};
use self::recent_drops::RecentDrops;
use crate::clock::Clock;

pub(crate) use client_records::LossWalk;
pub(crate) use loss::{Affected, Loss};
pub(crate) use trace::{Subject, Trace};

/// A trace is forgotten if the control plane has not asked for its records for this long.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(5);
/// Traces of one tenant. A control plane allows fewer, but there may be several, and an ended trace stays until it is
/// forgotten.
const TRACES_MAX: usize = 8;

/// The traces and the last drops of one tenant.
#[derive(Debug)]
pub(crate) struct Diagnostics {
    clock: Clock,
    /// Whether `traces` has any. It is changed under that lock.
    is_tracing: AtomicBool,
    traces: RwLock<Vec<Arc<Trace>>>,
    drops: RecentDrops,
    pub(crate) clients: ClientHistory,
    pub(crate) records: ClientRecords,
    pub(crate) snapshots: Arc<ClientSnapshots>,
}

impl Diagnostics {
    pub(crate) fn new(clock: Clock) -> Self {
        Self {
            clock,
            is_tracing: AtomicBool::new(false),
            traces: RwLock::default(),
            drops: RecentDrops::default(),
            clients: ClientHistory::default(),
            records: ClientRecords::default(),
            snapshots: Arc::default(),
        }
    }

    #[inline]
    pub(crate) fn is_tracing(&self) -> bool {
        self.is_tracing.load(Ordering::Relaxed)
    }

    /// The traces that may want packets of this client.
    #[cold]
    pub(crate) fn traces_of(&self, client: &[u8]) -> Vec<Arc<Trace>> {
        let traces = self.traces.read();
        let concerned = traces.iter().filter(|trace| trace.may_concern(client));
        concerned.cloned().collect()
    }

    /// Adds a record that has no topic to the traces of this client.
    pub(crate) fn record_of(&self, client: &[u8], record: impl Fn() -> NodeTraceRecord) {
        if self.is_tracing() {
            for trace in self.traces_of(client) {
                if trace.wants(Some(client), None) {
                    trace.record(&record);
                }
            }
        }
    }

    /// Messages were refused or dropped.
    #[cold]
    pub(crate) fn note_loss(&self, loss: Loss, count: u64, affected: Affected<'_>) {
        let now = self.clock.now();
        self.drops.sample(now, loss, affected);
        self.records.note_incident(Incident {
            cause: Cause::Message(loss),
            count,
            at_ms: records::milliseconds(now),
            client: affected.client.map_or("", ClientId::as_str),
            topic: affected.topic.map_or("", TopicName::as_str),
        });
        self.trace_loss(loss, count, affected);
    }

    /// The same for a loss that is normal, so that only a trace shows it.
    #[inline]
    pub(crate) fn trace_loss(&self, loss: Loss, count: u64, affected: Affected<'_>) {
        if self.is_tracing() {
            self.record_loss(loss, count, affected);
        }
    }

    #[cold]
    fn record_loss(&self, loss: Loss, count: u64, affected: Affected<'_>) {
        let traces = self.traces.read();
        for trace in traces.iter().filter(|of| of.wants_loss(loss, affected)) {
            trace.record(|| records::of_loss(loss, count, affected));
        }
    }

    pub(crate) fn note_refused_subscription(
        &self,
        client: &ClientId,
        filter: &str,
        reason: ReasonCode,
    ) {
        self.records.note_incident(Incident {
            cause: Cause::Subscription(reason),
            count: 1,
            at_ms: records::milliseconds(self.clock.now()),
            client: client.as_str(),
            topic: filter,
        });
    }

    /// The sample of drops, the oldest first. `date_ms` is the date now.
    pub(crate) fn recent_drops(&self, date_ms: u64) -> Vec<RecentDrop> {
        self.drops.list(self.clock.now(), date_ms)
    }

    /// Takes the records of a trace. `None`: there is no such trace.
    pub(crate) fn take_records(&self, id: NodeRequestId) -> Option<TracePage> {
        let traces = self.traces.read();
        let trace = traces.iter().find(|trace| trace.id() == id)?;
        Some(trace.take_page())
    }

    /// Starts a trace. At the bound, it replaces the one that was not asked for the longest. The caller must await
    /// [`forget_when_idle`](Self::forget_when_idle).
    pub(crate) fn start(&self, id: NodeRequestId, subject: Subject, date_ms: u64) -> Arc<Trace> {
        let trace = Arc::new(Trace::new(id, subject, self.clock, date_ms));
        let mut traces = self.traces.write();
        traces.retain(|other| other.id() != id);
        if traces.len() >= TRACES_MAX {
            traces.sort_by_cached_key(|other| other.taken_at());
            traces.remove(0);
        }
        traces.push(Arc::clone(&trace));
        self.is_tracing.store(true, Ordering::Relaxed);
        trace
    }

    /// Removes a trace once its records were not taken for [`FORGOTTEN_AFTER`].
    pub(crate) async fn forget_when_idle(&self, trace: &Arc<Trace>) {
        loop {
            let left = (trace.taken_at() + FORGOTTEN_AFTER).saturating_sub(self.clock.now());
            if left.is_zero() {
                break;
            }
            tokio::time::sleep(left).await;
        }
        let mut traces = self.traces.write();
        traces.retain(|other| !Arc::ptr_eq(other, trace));
        self.is_tracing.store(!traces.is_empty(), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::TopicFilter;
    use tokio::time::advance;

    use super::*;
    use crate::metrics::DropReason;

    const SECOND: Duration = Duration::from_secs(1);
    const EXPIRED: Loss = Loss::Dropped(DropReason::Expired);

    fn id(number: u8) -> NodeRequestId {
        NodeRequestId::from_bytes([number; 16])
    }

    fn of_filter(filter: &str) -> Subject {
        Subject::Filter(TopicFilter::try_from(filter).unwrap())
    }

    #[tokio::test(start_paused = true)]
    async fn a_trace_is_forgotten_five_seconds_after_its_last_request() {
        let diagnostics = Diagnostics::new(Clock::start());
        let trace = diagnostics.start(id(1), of_filter("#"), 0);
        advance(4 * SECOND).await;
        assert!(diagnostics.take_records(id(1)).is_some() && diagnostics.is_tracing());
        diagnostics.forget_when_idle(&trace).await;
        assert_eq!(diagnostics.clock.now().as_secs(), 9);
        assert!(diagnostics.take_records(id(1)).is_none() && !diagnostics.is_tracing());
    }

    #[tokio::test(start_paused = true)]
    async fn a_trace_keeps_a_hundred_records_a_second_and_counts_the_rest() {
        let diagnostics = Diagnostics::new(Clock::start());
        diagnostics.start(id(1), of_filter("a/#"), 7_000);
        let [wanted, other] = ["a/b", "b"].map(|topic| TopicName::try_from(topic).unwrap());
        let flood = || {
            for topic in [&wanted, &other].repeat(250) {
                diagnostics.trace_loss(EXPIRED, 1, Affected::topic(topic));
            }
        };
        flood();
        advance(SECOND).await;
        flood();
        let page = diagnostics.take_records(id(1)).unwrap();
        assert_eq!((page.records.len(), page.total), (200, 500));
        assert_eq!(page.records[199].at_ms, 8_000);
        assert_eq!(diagnostics.take_records(id(1)).unwrap().records, []);
    }

    #[tokio::test(start_paused = true)]
    async fn at_the_bound_the_most_idle_trace_gives_way() {
        let diagnostics = Diagnostics::new(Clock::start());
        for number in 0..=8 {
            advance(SECOND).await;
            diagnostics.take_records(id(0));
            diagnostics.start(id(number), of_filter("#"), 0);
        }
        let is_known = [0, 1, 2].map(|number| diagnostics.take_records(id(number)).is_some());
        assert_eq!(is_known, [true, false, true]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_sample_has_one_drop_a_second_of_each_reason_and_the_last_64() {
        let diagnostics = Diagnostics::new(Clock::start());
        let client = ClientId::try_from("c").unwrap();
        let too_large = Loss::Dropped(DropReason::TooLarge);
        for _ in 0..40 {
            for loss in [EXPIRED, EXPIRED, too_large, EXPIRED] {
                diagnostics.note_loss(loss, 1, Affected::client(&client));
            }
            advance(SECOND).await;
        }
        let drops = diagnostics.recent_drops(100_000);
        let shown: Vec<_> = drops.iter().map(|of| (of.at_ms, &*of.reason)).collect();
        assert_eq!(shown.len(), 64);
        assert_eq!(shown[..2], [(68_000, "expired"), (68_000, "too_large")]);
        assert_eq!(shown[63], (99_000, "too_large"));
    }
}
