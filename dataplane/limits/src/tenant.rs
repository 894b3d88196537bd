//! One tenant's limits.

mod rates;
mod sending;

use std::num::NonZeroU32;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwap;
use tessera_tenancy::{
    LIMIT_COUNT, LimitCode, LimitValues, Payer, PlanSlug, TenantId, TenantRecord, TenantSettings,
};

use self::rates::Rates;
use crate::connections::{ConnectionKind, Connections};
use crate::refusal::{Refusal, RefusalCause};
use crate::terms::{TenantStanding, Terms};

pub use rates::{ClientRates, Delay};
pub use sending::{SendRates, Sendable};

/// What one tenant may do in this process. Shared by all of its connections.
#[derive(Debug)]
pub struct TenantLimits {
    tenant: TenantId,
    terms: ArcSwap<Terms>,
    connections: Connections,
    /// Without memory until the tenant spends something.
    rates: OnceLock<Box<Rates>>,
    /// How often each limit was exceeded, in the order of the registry. Without memory until one is.
    exceeded: OnceLock<Box<[AtomicU64; LIMIT_COUNT]>>,
    refused_by_standing: AtomicU64,
    /// Bytes that wait for its connected clients.
    memory: AtomicU64,
    /// See [`Terms::limits_sending`]. It is asked before each write, and this costs less than a look at the terms.
    limits_sending: AtomicBool,
}

impl TenantLimits {
    pub(crate) fn new(tenant: TenantId, record: &TenantRecord, nodes: NonZeroU32) -> Self {
        let terms = Terms::of(1, record, nodes);
        Self {
            tenant,
            limits_sending: AtomicBool::new(terms.limits_sending()),
            terms: ArcSwap::from_pointee(terms),
            memory: AtomicU64::new(0),
            connections: Connections::default(),
            rates: OnceLock::new(),
            exceeded: OnceLock::new(),
            refused_by_standing: AtomicU64::new(0),
        }
    }

    /// Limits outside any directory, to read the values of a tenant that is not in use. No change reaches them.
    pub fn detached(tenant: TenantId, record: &TenantRecord) -> Self {
        Self::new(tenant, record, NonZeroU32::MIN)
    }

    /// Counts one more connection, if the limit has room for it.
    pub(crate) fn count_connection(&self, kind: ConnectionKind) -> Result<(), Refusal> {
        // The terms change under the same lock: after a change has returned, nothing is granted under the
        // former ones.
        let granted = self.connections.grant(kind, |used| {
            let terms = self.terms.load();
            terms.check_standing(LimitCode::Connections)?;
            match terms.limits.get(LimitCode::Connections) {
                Some(value) if used >= value => Err(terms.reached(LimitCode::Connections, None)),
                Some(_) | None => Ok(()),
            }
        });
        granted.map_err(|refusal| self.count(refusal))
    }

    /// The refusal for a limit that the caller enforces. It is counted.
    pub fn refuse(&self, code: LimitCode) -> Refusal {
        self.count(self.terms.load().reached(code, None))
    }

    /// Counts that a limit was exceeded, if it is observed and `usage` is above it. Only then is `usage` called.
    pub fn observe(&self, code: LimitCode, usage: impl FnOnce() -> u64) {
        let observed = self.read(|values, _| values.observed(code));
        if observed.is_some_and(|value| usage() > value) {
            self.count_exceeded(code);
        }
    }

    /// Reads several values, all from the same change.
    pub fn read<T>(&self, read: impl FnOnce(&LimitValues, &TenantSettings) -> T) -> T {
        let terms = self.terms.load();
        read(&terms.limits, &terms.settings)
    }

    /// Whose limits these are.
    pub const fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// Who owns the tenant.
    pub fn payer(&self) -> Payer {
        Payer::of(self.tenant, self.terms.load().organization)
    }

    /// Grows with every change of the limits, the plan, the settings or the standing; never goes back.
    pub fn generation(&self) -> u64 {
        self.terms.load().generation
    }

    /// Whether the tenant may do anything at all.
    pub fn status(&self) -> TenantStanding {
        self.terms.load().standing
    }

    /// The plan that refusals name.
    pub fn plan(&self) -> PlanSlug {
        self.terms.load().plan.clone()
    }

    /// How the tenant behaves, whatever the standing.
    pub fn settings(&self) -> TenantSettings {
        self.terms.load().settings
    }

    /// What one limit is set to, whatever the standing. `None` is unlimited.
    pub fn limit(&self, code: LimitCode) -> Option<u64> {
        self.terms.load().limits.get(code)
    }

    /// Connections counted now. After a lowering it may be above the limit.
    pub fn connections(&self) -> u64 {
        self.connections.used()
    }

    /// How often something was refused or had to wait for a limit since the tenant was first set; for an observed one,
    /// how often it would have.
    pub fn refusals(&self, code: LimitCode) -> u64 {
        self.exceeded
            .get()
            .map_or(0, |counts| counts[code.index()].load(Ordering::Relaxed))
    }

    /// How often something was refused because the tenant was suspended or removed.
    pub fn refusals_by_standing(&self) -> u64 {
        self.refused_by_standing.load(Ordering::Relaxed)
    }

    /// Changes what the tenant may do. What is counted stays. The directory makes one call after another.
    pub(crate) fn change(&self, record: &TenantRecord, nodes: NonZeroU32) {
        let former = self.terms.load_full();
        let terms = Terms::of(former.generation, record, nodes);
        if terms != *former {
            self.replace(terms);
        }
    }

    /// Changes how many nodes share the limits.
    pub(crate) fn share(&self, nodes: NonZeroU32) {
        let former = self.terms.load_full();
        if former.nodes != nodes {
            self.replace(Terms {
                nodes,
                ..(*former).clone()
            });
        }
    }

    /// Lets nothing pass any more.
    pub(crate) fn close(&self) {
        let former = self.terms.load_full();
        self.replace(Terms {
            standing: TenantStanding::Removed,
            limits: LimitValues::CLOSED,
            ..(*former).clone()
        });
    }

    pub(crate) fn take_over(&self) -> Result<(), Refusal> {
        let allowed = self.terms.load().check_standing(LimitCode::Connections);
        allowed.map_err(|refusal| self.count(refusal))
    }

    pub(crate) const fn counted(&self) -> &Connections {
        &self.connections
    }

    fn replace(&self, mut terms: Terms) {
        terms.generation += 1;
        let (former, terms) = (self.terms.load_full(), Arc::new(terms));
        self.connections
            .exclusively(|| self.terms.store(Arc::clone(&terms)));
        self.limits_sending
            .store(terms.limits_sending(), Ordering::Relaxed);
        if let Some(rates) = self.rates.get() {
            rates.change(&former, &terms);
        }
    }

    #[cold]
    fn count(&self, refusal: Refusal) -> Refusal {
        match refusal.cause {
            RefusalCause::LimitReached => self.count_exceeded(refusal.limit),
            RefusalCause::TenantSuspended | RefusalCause::TenantRemoved => {
                self.refused_by_standing.fetch_add(1, Ordering::Relaxed);
            }
        }
        refusal
    }

    /// Counts that the caller had to enforce a limit.
    pub fn count_exceeded(&self, code: LimitCode) {
        self.count_exceeded_times(code, 1);
    }

    /// The same for several messages at once.
    pub fn count_exceeded_times(&self, code: LimitCode, times: u64) {
        let counts = self
            .exceeded
            .get_or_init(|| Box::new([const { AtomicU64::new(0) }; _]));
        counts[code.index()].fetch_add(times, Ordering::Relaxed);
    }
}
