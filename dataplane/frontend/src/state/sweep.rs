//! Goes through tenants a page at a time, so that a step costs the same however many of them are idle.

use std::collections::BTreeSet;

use tessera_tenancy::{SPREAD_IDS_START, TenantId};

use crate::state::FrontendState;

/// Tenants of one step.
const PAGE_LEN: usize = 256;

/// A store or the configuration cannot be read.
pub(crate) type SweepError = Box<dyn std::error::Error + Send + Sync>;

/// A position among the tenants, in the order of their ids. After the last one it begins again.
#[derive(Debug, Default)]
pub(crate) struct Sweep {
    after: Option<TenantId>,
}

impl Sweep {
    pub(crate) const fn is_at_start(&self) -> bool {
        self.after.is_none()
    }

    /// The next tenants of the configuration.
    pub(crate) fn next_configured(
        &mut self,
        state: &FrontendState,
    ) -> Result<Vec<TenantId>, SweepError> {
        Ok(self.advance(state.config.tenant_ids(self.after, PAGE_LEN)?))
    }

    /// The next tenants that may have sessions or retained messages, if this node has a replica of either store.
    pub(crate) fn next_storing(
        &mut self,
        state: &FrontendState,
    ) -> Result<Vec<TenantId>, SweepError> {
        // If rows may be on other nodes only, the configuration has to name their tenants.
        let configured_after = match (
            state.inbox.has_no_replicas(),
            state.retain.has_no_replicas(),
        ) {
            (true, true) => return Ok(Vec::new()),
            (false, true) => self.after,
            (_, false) => self.after.max(Some(before_spread_ids())),
        };
        let pages = [
            state.inbox.tenants(self.after, PAGE_LEN)?,
            state.retain.tenants(self.after, PAGE_LEN)?,
            state.config.tenant_ids(configured_after, PAGE_LEN)?,
        ];
        // Each page is as long as the result, so that has no gap.
        let all: BTreeSet<TenantId> = pages.into_iter().flatten().collect();
        let mut page = self.advance(all.into_iter().take(PAGE_LEN).collect());
        page.retain(|tenant| !tenant.is_partition());
        Ok(page)
    }

    fn advance(&mut self, page: Vec<TenantId>) -> Vec<TenantId> {
        self.after = page.get(PAGE_LEN - 1).copied();
        page
    }
}

fn before_spread_ids() -> TenantId {
    let mut first = [0; 16];
    first[..SPREAD_IDS_START.len()].copy_from_slice(&SPREAD_IDS_START);
    TenantId::from_bytes((u128::from_be_bytes(first) - 1).to_be_bytes())
}
