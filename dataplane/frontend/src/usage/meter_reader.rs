//! Reads what tenants have used, for their history and their bills.
//!
//! Traffic and time count on the node that serves the connection, so a message between nodes counts
//! once. Peaks are those of the whole cluster. Several nodes may report the same peak, because only the largest is kept.

use std::collections::HashSet;
use std::sync::Arc;

use tessera_limits::TenantLimits;
use tessera_shard::ReadError;
use tessera_tenancy::{LimitCode, MeteredTenant, Meters, TenantId};

use crate::state::FrontendState;
use crate::state::sweep::Sweep;

/// The totals that are billed as stored bytes.
const STORED_BYTES: [LimitCode; 2] = [LimitCode::SessionBytes, LimitCode::RetainedBytes];

/// Reads the meters of all tenants.
#[derive(Debug)]
pub struct MeterReader {
    state: Arc<FrontendState>,
    sweep: Sweep,
    /// Tenants whose figures were not known at the last reading. A remote store has sent them since.
    awaited: Vec<TenantId>,
    day: u64,
    /// The tenants whose stored bytes a sweep has reported on that day.
    reported: HashSet<TenantId>,
    /// The tenants whose figures this reading has requested from other nodes.
    requested: HashSet<TenantId>,
    /// The same of the reading before.
    requested_before: HashSet<TenantId>,
}

impl MeterReader {
    pub(crate) fn new(state: Arc<FrontendState>) -> Self {
        Self {
            state,
            sweep: Sweep::default(),
            awaited: Vec::new(),
            day: 0,
            reported: HashSet::new(),
            requested: HashSet::new(),
            requested_before: HashSet::new(),
        }
    }

    /// What was used since the last reading. A tenant without usage is left out, and another may be there twice. One that only
    /// stores data is there once for each `day`.
    ///
    /// It reads from the stores, so call it on a thread that serves no connections.
    pub fn read(&mut self, day: u64) -> Vec<MeteredTenant> {
        self.requested_before = std::mem::take(&mut self.requested);
        let state = Arc::clone(&self.state);
        let counts = &state.counts;
        let live = counts.all().into_iter().map(|(_, counts)| counts);
        let mut usage = Vec::new();
        for counts in live.chain(counts.of_deleted()) {
            let (tenant, mut meters) = (counts.limits.tenant(), counts.read_meters());
            if !meters.is_zero() {
                meters.merge(self.peaks(&counts.limits));
                usage.push(MeteredTenant { tenant, meters });
            }
        }
        self.sweep(day, &mut usage);
        usage
    }

    /// Adds the stored bytes of the next tenants whose sessions this node leads. Sweeps follow each other without end, so a
    /// change of the leader makes no tenant miss a day.
    fn sweep(&mut self, day: u64, usage: &mut Vec<MeteredTenant>) {
        if std::mem::replace(&mut self.day, day) != day {
            self.reported.clear();
        }
        for tenant in std::mem::take(&mut self.awaited) {
            // If they are still unknown, the next sweep tries again.
            drop(self.add_stored_bytes(tenant, usage));
        }
        // After an error, the next reading goes on at the same place.
        for tenant in self.sweep.next_storing(&self.state).unwrap_or_default() {
            if self.add_stored_bytes(tenant, usage).is_err() {
                self.awaited.push(tenant);
            }
        }
    }

    fn add_stored_bytes(
        &mut self,
        tenant: TenantId,
        usage: &mut Vec<MeteredTenant>,
    ) -> Result<(), ReadError> {
        if self.reported.contains(&tenant) || !self.state.inbox.leads_tenant(tenant) {
            return Ok(());
        }
        let meters = Meters {
            stored_bytes_peak: sum_of(&self.totals(tenant)?, &STORED_BYTES),
            ..Meters::default()
        };
        // The data of a deleted or unknown tenant is not billed.
        if !meters.is_zero() && self.state.config.has_tenant(tenant) != Ok(false) {
            self.reported.insert(tenant);
            usage.push(MeteredTenant { tenant, meters });
        }
        Ok(())
    }

    /// What the tenant has now on all nodes. Only its own connections if this node cannot read its stores.
    fn peaks(&mut self, limits: &TenantLimits) -> Meters {
        let totals = self.totals(limits.tenant()).ok();
        let totals = totals.as_ref().map_or(&[][..], |totals| totals);
        Meters {
            // A node without replicas has no totals at its first reading.
            connections_peak: sum_of(totals, &[LimitCode::Connections]).max(limits.connections()),
            stored_bytes_peak: sum_of(totals, &STORED_BYTES),
            ..Meters::default()
        }
    }

    /// Without a replica, this node has a copy of the figures that may be months old. Reading the copy renews it in the
    /// background. So it counts only if the reading before has read it too.
    fn totals(&mut self, tenant: TenantId) -> Result<[(LimitCode, u64); 6], ReadError> {
        let (inbox, retain) = (&self.state.inbox, &self.state.retain);
        if inbox.has_copied_figures(tenant) || retain.has_copied_figures(tenant) {
            self.requested.insert(tenant);
            if !self.requested_before.contains(&tenant) {
                drop((inbox.figures(tenant), retain.figures(tenant)));
                return Err(ReadError::NoReplica);
            }
        }
        self.state.totals(tenant)
    }
}

fn sum_of(totals: &[(LimitCode, u64)], codes: &[LimitCode]) -> u64 {
    let wanted = totals.iter().filter(|(code, _)| codes.contains(code));
    wanted.map(|(_, total)| total).sum()
}
