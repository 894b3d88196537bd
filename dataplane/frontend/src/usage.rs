//! Measures what tenants use of their limits: for their events, and for reports to the control plane.
//!
//! Each node knows the usage of all nodes. Only the one that leads a tenant's sessions reports it, so that each event
//! comes once. Each node reports for itself how often a limit was exceeded.
//!
//! `totals` reads what a tenant has in the stores. `event_counts` sends tenants periodic events with their message counts.
//! `meter_reader` reads what they have used, for their history and their bills. `queue_incidents` reports stored queues that
//! fill up or lose messages, and `storage` finds those that owners must hear of.
//! `idle` releases the tenants that are not used any more, and measures those that are not loaded.

pub(crate) mod event_counts;
mod idle;
pub(crate) mod meter_reader;
mod queue_incidents;
mod storage;
pub(crate) mod totals;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_events::{Event, Findings};
use tessera_limits::{PerRate, TenantLimits, TenantRate, per_second};
use tessera_shard::ReadError;
use tessera_tenancy::findings::{Fill, NamedQueue};
use tessera_tenancy::{LIMITS, LimitCode, LimitUsage, TenantId, TenantUsage};

use self::idle::IdleTenants;
use self::queue_incidents::IncidentReporter;
use self::storage::StorageWatch;
use crate::counts::TenantCounts;
use crate::metrics::DropReason;
use crate::state::FrontendState;

/// The percentages at which a tenant gets an event.
const LEVELS: [u16; 3] = [80, 95, 100];
/// Usage has to fall so many points below a level before its event comes again.
const LEVEL_MARGIN: u16 = 5;
/// Loaded tenants without traffic whose stores are read in one round. What they have changes too: it expires.
const QUIET_PER_ROUND: usize = 256;
/// How often a tenant's usage is reported while it stays between the same levels.
const REPORT_EVERY: Duration = Duration::from_secs(60);
/// Tenants that are reported sooner in one round. So a node with few busy tenants reports every change.
const EARLY_REPORTS_PER_ROUND: usize = 16;
/// Rounds after which tenants that are gone are forgotten.
const FORGET_EVERY: usize = 64;
/// Tenants that are measured before other tasks run.
const TENANTS_PER_TURN: usize = 16;

/// The limits of which a tenant uses something.
type Used = Vec<(LimitCode, LimitUsage)>;

/// Measures the loaded tenants in each round, and a few of the others.
#[derive(Debug)]
pub struct UsageMeter {
    state: Arc<FrontendState>,
    seen: HashMap<TenantId, LastMeasurement>,
    /// The levels that tenants were told of. They outlast a release, so that no event comes twice.
    levels: HashMap<TenantId, BTreeMap<LimitCode, u16>>,
    idle: IdleTenants,
    round: usize,
    early_reports: usize,
    measured_at: Duration,
    reports: UsageReports,
    incidents: IncidentReporter,
    storage: StorageWatch,
}

/// What was measured and is not reported yet: at most one entry for each tenant. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct UsageReports(Arc<Mutex<PendingReports>>);

#[derive(Debug, Default)]
struct PendingReports {
    /// Who has waited longest comes first.
    order: VecDeque<TenantId>,
    tenants: HashMap<TenantId, TenantUsage>,
}

/// What the last round saw of one tenant.
#[derive(Debug, Clone, Default)]
struct LastMeasurement {
    spent: PerRate<u64>,
    /// The number of its connections here, and the generation of its limits. If either changes, it is measured again.
    fingerprint: (u64, u64),
    was_active: bool,
    /// See [`TenantCounts::activity`].
    activity: u64,
    /// The last round in which it was in use.
    used_at: Duration,
    exceeded: BTreeMap<LimitCode, u64>,
    /// By the name of the reason.
    dropped: BTreeMap<&'static str, u64>,
    /// `None`: another node reports it.
    used: Option<Used>,
    is_unreported: bool,
    /// From when on a change of `used` is due.
    report_at: Duration,
}

impl UsageMeter {
    pub(crate) fn new(state: Arc<FrontendState>) -> Self {
        Self {
            state,
            seen: HashMap::new(),
            levels: HashMap::new(),
            idle: IdleTenants::default(),
            round: 0,
            early_reports: 0,
            measured_at: Duration::ZERO,
            reports: UsageReports::default(),
            incidents: IncidentReporter::default(),
            storage: StorageWatch::default(),
        }
    }

    /// Where the results are taken from. Measuring does not wait for that.
    pub fn reports(&self) -> UsageReports {
        self.reports.clone()
    }

    /// Where the findings about stored messages are taken from.
    pub fn findings(&self) -> Findings {
        self.storage.findings.clone()
    }

    /// One round. A rate is the average since the round before.
    pub async fn measure(&mut self) {
        let now = self.state.clock.now();
        let time = now.saturating_sub(std::mem::replace(&mut self.measured_at, now));
        let findings = &self.storage.findings;
        self.incidents.report(&self.state, findings).await;
        let mut tenants = self.state.limits.directory().tenants();
        // In a fixed order, so that each gets its turn, and a simulation is repeatable.
        tenants.sort_unstable_by_key(|limits| limits.tenant());
        let rounds = tenants.len().div_ceil(QUIET_PER_ROUND);
        // Deleted tenants stay behind in the former map.
        let mut former = std::mem::replace(&mut self.seen, HashMap::with_capacity(tenants.len()));
        self.round = self.round.wrapping_add(1);
        self.early_reports = 0;
        for (at, limits) in tenants.into_iter().enumerate() {
            let mut seen = former.remove(&limits.tenant()).unwrap_or_default();
            limits.forget_old_connects(self.state.clock.instant_at(now));
            self.measure_tenant(&limits, &mut seen, time, at % rounds == self.round % rounds);
            self.seen.insert(limits.tenant(), seen);
            if at % TENANTS_PER_TURN == 0 {
                tokio::task::yield_now().await;
            }
        }
        self.measure_idle().await;
        self.release_idle().await;
        if self.round.is_multiple_of(FORGET_EVERY) {
            self.storage.forget_foreign(&self.state).await;
        }
        self.state.metrics.tenants_loaded.set(self.seen.len());
    }

    fn measure_tenant(
        &mut self,
        limits: &TenantLimits,
        seen: &mut LastMeasurement,
        time: Duration,
        is_its_turn: bool,
    ) {
        let counts = self.state.counts.get(limits.tenant());
        let (exceeded, dropped) = (
            seen.newly_exceeded(limits),
            seen.newly_dropped(counts.as_deref()),
        );
        self.state.metrics.limits_exceeded.add(&exceeded);
        let (spent, fingerprint) = (limits.spent(), (limits.connections(), limits.generation()));
        let before = std::mem::replace(&mut seen.spent, spent);
        let is_active =
            std::mem::replace(&mut seen.fingerprint, fingerprint) != fingerprint || spent != before;
        let activity = counts.map_or(0, |counts| counts.activity());
        let has_counted = std::mem::replace(&mut seen.activity, activity) != activity;
        // An integration's connection has no place among the tenant's, but keeps it loaded too.
        let is_connected = limits.connections() > 0 || self.state.tenants.has(limits.tenant());
        if is_active || has_counted || is_connected || !dropped.is_empty() {
            seen.used_at = self.measured_at;
        }
        // Once more after the traffic has ended, so that the rates show 0.
        let was_active = std::mem::replace(&mut seen.was_active, is_active);
        if is_active || was_active || is_its_turn {
            let rates =
                std::array::from_fn(|at| per_second(spent[at].saturating_sub(before[at]), time));
            match self.used(limits, rates, &exceeded) {
                Ok(now) if now != seen.used => {
                    self.tell_levels(limits, now.as_deref().unwrap_or_default());
                    seen.set_used(now);
                }
                Ok(_same) => {}
                // Figures of a remote store were asked for just now. They are there in the next round.
                Err(_unknown) => seen.was_active = true,
            }
            match seen.used {
                Some(_) => self.storage.watch(&self.state, limits),
                None => self.storage.forget(limits.tenant()),
            }
        }
        let used = self.take_due(seen).map(by_name);
        if used.is_some() || !exceeded.is_empty() || !dropped.is_empty() {
            self.reports.add(TenantUsage {
                tenant: limits.tenant(),
                used,
                exceeded: by_name(exceeded),
                dropped,
            });
        }
    }

    /// The usage to report in this round, if any.
    fn take_due(&mut self, seen: &mut LastMeasurement) -> Option<Used> {
        let is_early = self.measured_at < seen.report_at;
        if !seen.is_unreported || (is_early && self.early_reports >= EARLY_REPORTS_PER_ROUND) {
            return None;
        }
        self.early_reports += usize::from(is_early);
        seen.is_unreported = false;
        seen.report_at = self.measured_at + REPORT_EVERY;
        seen.used.clone()
    }

    /// The limits of which something is used. `None`: another node tells.
    fn used(
        &self,
        limits: &TenantLimits,
        rates: PerRate<u64>,
        exceeded: &BTreeMap<LimitCode, u64>,
    ) -> Result<Option<Used>, ReadError> {
        if !self.state.inbox.leads_tenant(limits.tenant()) {
            return Ok(None);
        }
        let mut totals = self.state.totals(limits.tenant())?;
        let [.., (_, retained_messages), (_, retained_bytes)] = &mut totals;
        *retained_bytes = storage::counted_retained(limits, *retained_bytes, *retained_messages);
        let rates = TenantRate::ALL.map(TenantRate::code).into_iter().zip(rates);
        let used = totals
            .into_iter()
            .chain(rates)
            .filter(|(_, usage)| *usage > 0);
        let used = used.map(|(code, usage)| {
            let percent =
                value_of(limits, code).map_or(0, |value| usage.saturating_mul(100) / value.max(1));
            let percent = match u16::try_from(percent).unwrap_or(u16::MAX) {
                // Bytes and rates are refused a little below their limit.
                95..100 if exceeded.contains_key(&code) => 100,
                percent => percent,
            };
            (code, LimitUsage { usage, percent })
        });
        Ok(Some(used.collect()))
    }

    /// Tells an event for each limit whose usage has risen to a higher level.
    fn tell_levels(&mut self, limits: &TenantLimits, used: &[(LimitCode, LimitUsage)]) {
        let former = self.levels.remove(&limits.tenant()).unwrap_or_default();
        let mut levels = BTreeMap::new();
        for &(code, LimitUsage { usage, percent }) in used {
            let told = former.get(&code).copied();
            let level = level_of(percent);
            if level > told
                && let (Some(percent), Some(value)) = (level, value_of(limits, code))
            {
                let fill = Fill {
                    limit: code.name().to_owned(),
                    value,
                    usage,
                    queue: None,
                    when_full: storage::when_full(limits.read(|_, set| set.queue_overflow)),
                };
                self.tell_level(limits, code, percent, fill);
            }
            let kept = told.min(level_of(percent.saturating_add(LEVEL_MARGIN)));
            levels.extend(level.max(kept).map(|level| (code, level)));
        }
        if !levels.is_empty() {
            self.levels.insert(limits.tenant(), levels);
        }
    }

    /// The event of a limit on all stored messages also says what happens at it, and names the largest queue.
    fn tell_level(&self, limits: &TenantLimits, code: LimitCode, percent: u16, mut fill: Fill) {
        let (state, tenant) = (Arc::clone(&self.state), limits.tenant());
        let is_enforced = limits.read(|values, _| values.get(code).is_some());
        let is_explained =
            is_enforced && [LimitCode::SessionBytes, LimitCode::RetainedBytes].contains(&code);
        if !is_explained || fill.is_of_retained() {
            return state.warn_tenant(tenant, usage_event(code, percent, &fill, is_explained));
        }
        self.state.detach(async move {
            let search = Box::pin(storage::largest_queue(&state, tenant));
            if let Some(found) = state.shutdown.run_until_cancelled(search).await {
                // A warning without the name is better than none.
                fill.queue = found.unwrap_or_default();
                state.warn_tenant(tenant, usage_event(code, percent, &fill, true));
            }
        });
    }
}

impl FrontendState {
    /// Measuring does not wait for the tenant's log. If that does not take the event, the collectors get it.
    fn warn_tenant(self: &Arc<Self>, tenant: TenantId, event: Event) {
        let state = Arc::clone(self);
        // The copy of the log could lack the event, and give its sequence number to another one.
        let is_being_copied = !tenant.is_spread()
            && state
                .config
                .tenant(tenant)
                .is_some_and(|record| record.is_converting);
        if is_being_copied || !state.is_log_configured(tenant) {
            return state
                .events
                .report(tenant, state.environment.date_ms(), event);
        }
        self.detach(async move {
            if state.note_event(tenant, event.clone()).await.is_err() {
                state
                    .events
                    .report(tenant, state.environment.date_ms(), event);
            }
        });
    }
}

impl UsageReports {
    /// The next tenants to report, at most `max`.
    pub fn take(&self, max: usize) -> Vec<TenantUsage> {
        let PendingReports { order, tenants } = &mut *self.0.lock();
        let next = order.drain(..max.min(order.len()));
        next.filter_map(|tenant| tenants.remove(&tenant)).collect()
    }

    fn add(&self, mut new: TenantUsage) {
        let mut pending = self.0.lock();
        match pending.tenants.remove(&new.tenant) {
            None => pending.order.push_back(new.tenant),
            Some(earlier) => {
                new.used = new.used.or(earlier.used);
                for (reason, count) in earlier.dropped {
                    *new.dropped.entry(reason).or_default() += count;
                }
                for (name, count) in earlier.exceeded {
                    *new.exceeded.entry(name).or_default() += count;
                }
            }
        }
        pending.tenants.insert(new.tenant, new);
    }
}

impl LastMeasurement {
    /// Usage that has crossed a level, in either direction, is due at once.
    fn set_used(&mut self, used: Option<Used>) {
        if !levels_in(used.as_ref()).eq(levels_in(self.used.as_ref())) {
            self.report_at = Duration::ZERO;
        }
        self.is_unreported = used.is_some();
        self.used = used;
    }

    fn newly_dropped(&mut self, counts: Option<&TenantCounts>) -> BTreeMap<String, u64> {
        let Some(counts) = counts else {
            return BTreeMap::new();
        };
        let totals = DropReason::ALL.map(|reason| (reason.name(), counts.dropped(reason)));
        let totals = totals.into_iter().filter(|(_, total)| *total > 0);
        let new = totals.filter_map(|(reason, total)| {
            let before = self.dropped.insert(reason, total).unwrap_or(0);
            (total > before).then(|| (reason.to_owned(), total - before))
        });
        new.collect()
    }

    fn newly_exceeded(&mut self, limits: &TenantLimits) -> BTreeMap<LimitCode, u64> {
        let counts = LIMITS
            .iter()
            .map(|row| (row.code, limits.refusals(row.code)));
        let new = counts.filter(|(_, count)| *count > 0).map(|(code, count)| {
            let before = self.exceeded.insert(code, count).unwrap_or(0);
            (code, count.saturating_sub(before))
        });
        new.filter(|(_, more)| *more > 0).collect()
    }
}

fn usage_event(code: LimitCode, percent: u16, fill: &Fill, is_explained: bool) -> Event {
    let queue = fill.queue.as_ref();
    Event::LimitUsage {
        limit: code.name(),
        value: fill.value,
        usage: fill.usage,
        percent,
        queue: queue.map(|queue| match queue {
            NamedQueue::Session(name) | NamedQueue::Share(name) => name.clone(),
            NamedQueue::Backlog(_) => "backlog".to_owned(),
            NamedQueue::DeadLetters(_) => "dead_letters".to_owned(),
        }),
        integration: queue.and_then(NamedQueue::integration).map(str::to_owned),
        explanation: is_explained.then(|| fill.outlook()),
    }
}

fn levels_in(used: Option<&Used>) -> impl Iterator<Item = (LimitCode, u16)> {
    let used = used.into_iter().flatten();
    used.filter_map(|(code, used)| Some((*code, level_of(used.percent)?)))
}

fn level_of(percent: u16) -> Option<u16> {
    LEVELS.into_iter().rfind(|level| percent >= *level)
}

fn value_of(limits: &TenantLimits, code: LimitCode) -> Option<u64> {
    limits.read(|values, _| values.get(code).or_else(|| values.observed(code)))
}

fn by_name<T>(values: impl IntoIterator<Item = (LimitCode, T)>) -> BTreeMap<String, T> {
    values
        .into_iter()
        .map(|(code, value)| (code.name().to_owned(), value))
        .collect()
}
