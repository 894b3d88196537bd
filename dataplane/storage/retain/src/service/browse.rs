//! Reads retained messages and their topics for those who look at them without subscribing.

use std::ops::ControlFlow;

use tessera_shard::{ReadError, Rows, StepBudget};
use tessera_tenancy::TenantId;

use super::Retain;
use crate::browse::{BrowseRequest, BrowsedPage, with_excerpts};
use crate::levels::{LevelPage, LevelQuery};
use crate::message::MatchCursor;
use crate::path::path_of;
use crate::search::{PageQuery, Search};

impl Retain {
    /// One page of the messages that a filter matches. Unlike [`Self::matching`], it examines a bounded number of rows even
    /// if none matches, and never loads a whole large payload. It runs on another thread, in turns with other tenants.
    pub async fn browse(
        &self,
        tenant: TenantId,
        request: &BrowseRequest,
        now_ms: u64,
    ) -> Result<BrowsedPage, ReadError> {
        let after = request.from.as_ref().map(path_of).map(MatchCursor);
        let (filter, limit, payload) = (
            request.filter.clone(),
            request.limit,
            request.payload.clone(),
        );
        if tenant.is_spread() || self.is_remote() {
            let query = PageQuery {
                filter,
                after,
                limit,
                now_ms,
            };
            return self.browse_partitions(tenant, &query, &payload).await;
        }
        let mut search = Search::new(tenant, &filter, after, limit, now_ms);
        search.allow_empty_page();
        let step =
            move |rows: &dyn Rows, budget: &mut StepBudget| match search.step(rows, budget)? {
                ControlFlow::Continue(()) => Ok(ControlFlow::Continue(())),
                ControlFlow::Break(found) => {
                    with_excerpts(rows, tenant, found, &payload).map(ControlFlow::Break)
                }
            };
        self.store.walk(tenant, step).await
    }

    /// One page of the levels that follow `prefix`, which has whole levels, each with its `/`. It begins at the level `from`, and
    /// examines at most `limit`. It runs on another thread, in turns with other tenants.
    ///
    /// A level counts as having children until their expired messages are removed.
    pub async fn levels(
        &self,
        tenant: TenantId,
        prefix: &str,
        from: &str,
        limit: usize,
        now_ms: u64,
    ) -> Result<LevelPage, ReadError> {
        let (prefix, from) = (prefix.to_owned(), from.to_owned());
        let query = LevelQuery {
            prefix,
            from,
            limit,
            now_ms,
        };
        if tenant.is_spread() || self.is_remote() {
            return self.levels_of_partitions(tenant, &query).await;
        }
        let mut listing = query.listing(tenant);
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| listing.step(rows, budget);
        self.store.walk(tenant, step).await
    }
}
