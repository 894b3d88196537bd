//! Postpones the wills of devices that the server has disconnected, for as long as their tenant's devices stand in line to return
//! (protocols/messages.md, Wills).
//!
//! A node that stops or fails sends all its devices back at once. They still pass the tenant's rate of connections, which protects
//! other tenants. But a device that waits for it is not dead.

use std::collections::BTreeMap;

use tessera_inbox::{DueWill, WillPosition};
use tessera_limits::TenantRate;
use tessera_tenancy::TenantId;

use crate::state::FrontendState;

/// The longest postponement, for a tenant whose rush never ends.
const POSTPONED_MAX_MS: u64 = 300_000;
/// How long a rush counts after its last sign. A device that was turned away tries again meanwhile.
const AFTER_RUSH_MS: u64 = 5_000;
/// A will is stored a little after the time that it is due at. So each search repeats this much of the one before.
const SEARCH_OVERLAP_MS: u64 = 2_000;

/// The rush of one tenant or partition.
#[derive(Debug)]
pub(super) struct Rush {
    seen_ms: u64,
    /// When the oldest postponed will was due. `None`: no will is postponed.
    oldest_ms: Option<u64>,
    /// Only postponed wills are before this. They may be very many, and must not delay the tenant's other wills.
    searched: WillPosition,
}

/// The rushes that have postponed wills, between the turns of their tenants.
#[derive(Debug, Default)]
pub(super) struct Rushes {
    all: BTreeMap<TenantId, Rush>,
    swept_ms: u64,
}

impl Rushes {
    /// The tenant's rush, if it has one now.
    pub(super) fn take(
        &mut self,
        state: &FrontendState,
        tenant: TenantId,
        now_ms: u64,
    ) -> Option<Rush> {
        let known = self.all.remove(&tenant);
        let seen_ms = match is_rushing(state, tenant, now_ms) {
            true => now_ms,
            false => known.as_ref().filter(|rush| rush.lasts(now_ms))?.seen_ms,
        };
        let may_go_on = |rush: &Rush| {
            rush.oldest_ms
                .is_some_and(|due_ms| may_postpone(due_ms, now_ms))
        };
        Some(match known.filter(may_go_on) {
            Some(known) => Rush { seen_ms, ..known },
            None => Rush {
                seen_ms,
                oldest_ms: None,
                searched: WillPosition::default(),
            },
        })
    }

    /// Keeps it for the tenant's next turn.
    pub(super) fn keep(&mut self, tenant: TenantId, rush: Option<Rush>) {
        if let Some(rush) = rush.filter(Rush::has_postponed) {
            self.all.insert(tenant, rush);
        }
    }

    /// Forgets those of tenants that get no turn here any more.
    pub(super) fn sweep(&mut self, now_ms: u64) {
        if now_ms.abs_diff(self.swept_ms) >= AFTER_RUSH_MS {
            self.swept_ms = now_ms;
            self.all.retain(|_, rush| rush.lasts(now_ms));
        }
    }
}

impl Rush {
    /// Where the search for due wills goes on.
    pub(super) fn position(&self) -> WillPosition {
        self.searched.clone()
    }

    pub(super) const fn has_postponed(&self) -> bool {
        self.oldest_ms.is_some()
    }

    /// Whether this due will has to wait.
    pub(super) fn postpones(&mut self, will: &DueWill, now_ms: u64) -> bool {
        let waits = will.is_in_grace && may_postpone(will.due_ms, now_ms);
        if waits {
            self.oldest_ms.get_or_insert(will.due_ms);
        }
        waits
    }

    /// Each will before `next` is published or postponed. `None`: so is each that is due now.
    pub(super) fn note_searched(&mut self, next: Option<WillPosition>, now_ms: u64) {
        let overlap = || WillPosition::before(now_ms.saturating_sub(SEARCH_OVERLAP_MS));
        self.searched = next.unwrap_or_else(overlap);
    }

    const fn lasts(&self, now_ms: u64) -> bool {
        now_ms < self.seen_ms.saturating_add(AFTER_RUSH_MS)
    }
}

const fn may_postpone(due_ms: u64, now_ms: u64) -> bool {
    now_ms < due_ms.saturating_add(POSTPONED_MAX_MS)
}

/// Whether devices wait for the tenant's rate on some node, or return as fast as the nodes can take them.
fn is_rushing(state: &FrontendState, tenant: TenantId, now_ms: u64) -> bool {
    let (limits, now) = (
        state.limits.peek(tenant.whole()),
        state.clock.instant_at(state.clock.now()),
    );
    limits.is_some_and(|limits| limits.is_contended(TenantRate::Connects, now))
        || state.inbox.wills().are_many_returning(tenant, now_ms)
}
