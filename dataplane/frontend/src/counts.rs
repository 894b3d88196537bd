//! Counts the messages and bytes of each tenant. `tally` turns the counts into its usage, and `integration_drops` keeps what
//! the inbox has to add to the drops of integrations.

pub(crate) mod integration_drops;
mod tally;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{Ordering, fence};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_events::{Event, Events, Sampled, TenantEvents};
use tessera_limits::{Refusal, TenantLimits};
use tessera_mqtt::{ClientId, ReasonCode, TopicName};
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{LimitCode, Meters, TenantId};

use self::integration_drops::IntegrationDrops;
use self::tally::Tally;
use crate::clock::Clock;
use crate::diagnostics::{Affected, Diagnostics, Loss};
use crate::fairness::line::Line;
use crate::fairness::throttle::TenantWork;
use crate::metrics::{Counter, DropReason, Drops, Metrics};

/// Released tenants whose rest of a second of connection time is kept. Beyond that, all rests go unbilled, as at a restart.
const RESTS_MAX: usize = 100_000;

/// What one tenant's connections did since it came into use here. Messages are counted for all tenants together too. Bytes
/// are not, because the node's also include those that no tenant pays for.
#[derive(Debug)]
pub(crate) struct TenantCounts {
    received: Counter,
    /// Among them: those that a policy denied.
    denied: Counter,
    delivered: Counter,
    /// Among them: those that are not billed.
    unbilled: Counter,
    bytes_received: Counter,
    bytes_sent: Counter,
    dropped: Drops,
    retained: Counter,
    tally: Mutex<Tally>,
    metrics: Arc<Metrics>,
    integration_drops: Arc<IntegrationDrops>,
    pub(crate) work: Arc<TenantWork>,
    /// The CONNECTs that wait for the tenant's rate. Nothing else of the tenant is loaded for them.
    pub(crate) connect_line: Line,
    pub(crate) events: TenantEvents,
    pub(crate) diagnostics: Diagnostics,
    /// The front end's clock. It is here so that no outbox needs a copy.
    pub(crate) clock: Clock,
    /// Here for the same reason.
    pub(crate) limits: Arc<TenantLimits>,
}

impl TenantCounts {
    /// PUBLISH packets were received.
    pub(crate) fn add_received(&self, more: u64) {
        self.received.add(more);
        self.metrics.messages_received.add(more);
    }

    /// A policy has denied a PUBLISH. It counts as received too, at the end of its turn.
    pub(crate) fn add_denied(&self) {
        self.denied.add(1);
    }

    /// A CONNECT was accepted.
    pub(crate) fn note_connected(&self) {
        let (now, permits) = (self.clock.now(), self.limits.connections());
        self.tally.lock().connect(now, permits);
        self.diagnostics.records.note_connections(permits);
    }

    /// A connection with an accepted CONNECT has ended.
    pub(crate) fn note_disconnected(&self) {
        let now = self.clock.now();
        self.tally.lock().disconnect(now);
    }

    /// What the tenant's connections have used on this node since the last call.
    pub(crate) fn read_meters(&self) -> Meters {
        let (now, permits) = (self.clock.now(), self.limits.connections());
        let counters = self.counters();
        self.tally.lock().read(now, permits, counters)
    }

    /// Changes whenever a message or a byte is counted.
    pub(crate) fn activity(&self) -> u64 {
        [self.bytes_received(), self.bytes_sent(), self.retained()]
            .into_iter()
            .fold(0, u64::wrapping_add)
    }

    fn counters(&self) -> Meters {
        Meters {
            messages_in: self.received().saturating_sub(self.denied.get()),
            messages_out: self.delivered().saturating_sub(self.unbilled.get()),
            messages_dropped: DropReason::ALL.map(|of| self.dropped(of)).iter().sum(),
            bytes_in: self.bytes_received(),
            bytes_out: self.bytes_sent(),
            ..Meters::default()
        }
    }

    /// Messages were written to clients.
    pub(crate) fn add_delivered(&self, more: u64) {
        self.delivered.add(more);
        self.metrics.messages_delivered.add(more);
    }

    /// The same for messages that were not stored, and have waited for this time.
    pub(crate) fn add_delivered_after(&self, more: u64, time: Duration) {
        self.add_delivered(more);
        self.metrics.direct_delivery_times.add(time, more);
    }

    /// A message is not billed. It counts as delivered too, when its connection takes it.
    pub(crate) fn add_unbilled(&self) {
        self.unbilled.add(1);
    }

    /// Bytes from clients that the tenant pays for.
    pub(crate) fn meter_bytes_received(&self, more: u64) {
        self.bytes_received.add(more);
    }

    /// The same for bytes to clients.
    pub(crate) fn meter_bytes_sent(&self, more: u64) {
        self.bytes_sent.add(more);
    }

    /// Messages did not reach one of their receivers.
    #[inline]
    pub(crate) fn add_dropped(&self, reason: DropReason, more: u64, affected: Affected<'_>) {
        if more > 0 {
            self.count_dropped(reason, more);
            self.diagnostics
                .note_loss(Loss::Dropped(reason), more, affected);
        }
    }

    /// Messages for this session of an integration are dropped, and no queue counts them. It counts them for the tenant too.
    #[cold]
    pub(crate) fn add_dropped_of_integration(
        &self,
        reason: DropReason,
        more: u64,
        client: &ClientId,
        topic: Option<&TopicName>,
    ) {
        self.add_to_backlog_drops(client, more);
        let client = Some(client);
        self.add_dropped(reason, more, Affected { client, topic });
    }

    /// The same for messages that are counted for the tenant already. It does nothing for the session of a device.
    pub(crate) fn add_to_backlog_drops(&self, client: &ClientId, more: u64) {
        if let Some(integration) = owner_of(client.as_bytes()).filter(|_| more > 0) {
            let partition = self.limits.tenant().partition_of(client.as_bytes());
            self.integration_drops.add((partition, integration), more);
        }
    }

    /// A message was refused for good.
    pub(crate) fn add_refused(&self, reason: ReasonCode, affected: Affected<'_>) {
        self.count_dropped(DropReason::Refused, 1);
        if reason == ReasonCode::PacketTooLarge {
            self.limits.count_exceeded(LimitCode::PacketBytesMax);
        }
        self.diagnostics
            .note_loss(Loss::Refused(reason), 1, affected);
    }

    /// A message was refused at a rate.
    pub(crate) fn add_rate_limited(&self, refusal: &Refusal, affected: Affected<'_>) {
        self.count_dropped(DropReason::RateLimited, 1);
        let loss = Loss::RateLimited(refusal.limit, refusal.value);
        self.diagnostics.note_loss(loss, 1, affected);
    }

    /// Messages of QoS 0 still waited for a rate when their publisher's connection ended.
    pub(crate) fn add_left_waiting(&self, more: u64, affected: Affected<'_>) {
        if more > 0 {
            self.count_dropped(DropReason::RateLimited, more);
            self.diagnostics
                .note_loss(Loss::LeftWaiting, more, affected);
        }
    }

    /// Tells the tenant, at most once a second, that a limit with this `value` is reached.
    pub(crate) fn report_limit(&self, limit: LimitCode, value: u64, date_ms: impl FnOnce() -> u64) {
        let event = |count| Event::LimitReached {
            limit: limit.name(),
            value,
            count,
        };
        let now = (self.clock.now(), date_ms);
        self.events.report_sample(Sampled::LimitReached, now, event);
    }

    fn count_dropped(&self, reason: DropReason, more: u64) {
        self.dropped.add(reason, more);
        self.metrics.messages_dropped.add(reason, more);
    }

    /// Retained messages were stored, replaced or deleted.
    pub(crate) fn add_retained(&self, more: u64) {
        self.retained.add(more);
    }

    pub(crate) fn retained(&self) -> u64 {
        self.retained.get()
    }

    pub(crate) fn received(&self) -> u64 {
        self.received.get()
    }

    pub(crate) fn delivered(&self) -> u64 {
        self.delivered.get()
    }

    pub(crate) fn bytes_received(&self) -> u64 {
        self.bytes_received.get()
    }

    pub(crate) fn bytes_sent(&self) -> u64 {
        self.bytes_sent.get()
    }

    pub(crate) fn dropped(&self, reason: DropReason) -> u64 {
        self.dropped.get(reason)
    }
}

/// The counts of the tenants in use.
#[derive(Debug)]
pub(crate) struct AllCounts {
    tenants: Mutex<BTreeMap<TenantId, Arc<TenantCounts>>>,
    /// Those of deleted tenants, until their last usage was read.
    deleted: Mutex<Vec<Arc<TenantCounts>>>,
    /// The nanoseconds of connection time that released tenants have left. Without them, short connections would never add up.
    rests: Mutex<HashMap<TenantId, u32>>,
    pub(crate) integration_drops: Arc<IntegrationDrops>,
    metrics: Arc<Metrics>,
    events: Events,
    clock: Clock,
}

impl AllCounts {
    pub(crate) fn new(metrics: Arc<Metrics>, events: Events, clock: Clock) -> Self {
        Self {
            tenants: Mutex::default(),
            deleted: Mutex::default(),
            rests: Mutex::default(),
            integration_drops: Arc::default(),
            metrics,
            events,
            clock,
        }
    }

    /// The counts of a tenant. Creates them if there are none.
    pub(crate) fn ensure(&self, limits: &Arc<TenantLimits>) -> Arc<TenantCounts> {
        let (tenant, mut tenants) = (limits.tenant(), self.tenants.lock());
        let counts = tenants.entry(tenant).or_insert_with(|| {
            let rest = self.rests.lock().remove(&tenant).unwrap_or(0);
            Arc::new(TenantCounts {
                received: Counter::default(),
                denied: Counter::default(),
                delivered: Counter::default(),
                unbilled: Counter::default(),
                bytes_received: Counter::default(),
                bytes_sent: Counter::default(),
                dropped: Drops::default(),
                retained: Counter::default(),
                tally: Mutex::new(Tally::with_rest(Duration::new(0, rest))),
                work: Arc::new(TenantWork::new(tenant)),
                connect_line: Line::default(),
                events: self.events.of_tenant(tenant),
                diagnostics: Diagnostics::new(self.clock),
                clock: self.clock,
                limits: Arc::clone(limits),
                metrics: Arc::clone(&self.metrics),
                integration_drops: Arc::clone(&self.integration_drops),
            })
        });
        Arc::clone(counts)
    }

    /// The counts of a tenant, if there are any.
    pub(crate) fn get(&self, tenant: TenantId) -> Option<Arc<TenantCounts>> {
        self.tenants.lock().get(&tenant).cloned()
    }

    /// The counts of all tenants, sorted by id.
    pub(crate) fn all(&self) -> Vec<(TenantId, Arc<TenantCounts>)> {
        let tenants = self.tenants.lock();
        let all = tenants.iter();
        all.map(|(tenant, counts)| (*tenant, Arc::clone(counts)))
            .collect()
    }

    /// Forgets the counts of a tenant if nobody holds them or its limits, its meters are read, and `is_reported` agrees.
    /// `limits` is the directory's own reference, under its lock. So nobody can count anything meanwhile.
    pub(crate) fn release(
        &self,
        limits: &Arc<TenantLimits>,
        is_reported: impl FnOnce(Option<&TenantCounts>) -> bool,
    ) -> bool {
        let (tenant, mut tenants) = (limits.tenant(), self.tenants.lock());
        let counts = tenants.get(&tenant);
        let is_held = counts.is_some_and(|counts| Arc::strong_count(counts) > 1)
            || Arc::strong_count(limits) > 1 + usize::from(counts.is_some());
        // What the last holder counted before it let go must be visible.
        fence(Ordering::Acquire);
        if is_held || !is_reported(counts.map(Arc::as_ref)) {
            return false;
        }
        let Some(counts) = counts else { return true };
        let Some(rest) = counts
            .tally
            .lock()
            .rest(self.clock.now(), counts.counters())
        else {
            return false;
        };
        tenants.remove(&tenant);
        let mut rests = self.rests.lock();
        if rests.len() >= RESTS_MAX {
            rests.clear();
        }
        rests.insert(tenant, rest.subsec_nanos());
        true
    }

    /// The tenant was deleted.
    pub(crate) fn forget(&self, tenant: TenantId) {
        let counts = self.tenants.lock().remove(&tenant);
        self.deleted.lock().extend(counts);
    }

    /// The counts of deleted tenants. Those that no connection holds any more are returned for the last time.
    pub(crate) fn of_deleted(&self) -> Vec<Arc<TenantCounts>> {
        let mut deleted = self.deleted.lock();
        let ended = deleted.extract_if(.., |counts| Arc::strong_count(counts) == 1);
        let mut all: Vec<_> = ended.collect();
        all.extend(deleted.iter().cloned());
        all
    }
}
