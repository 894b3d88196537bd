//! Reads retained messages for those who look at them without subscribing.

use std::ops::{ControlFlow, Range};

use tessera_mqtt::{TopicFilter, TopicName};
use tessera_shard::{ReadError, RowError, Rows, StepBudget};
use tessera_store_base::payloads::Excerpt;
use tessera_tenancy::TenantId;

use super::Retain;
use crate::body::DAMAGED;
use crate::message::{MatchCursor, Matches, RetainedMessage};
use crate::path::{path_of, topic_of};
use crate::search::Search;

/// Which messages are wanted, and what of them.
#[derive(Debug, Clone)]
pub struct BrowseRequest {
    /// Their topics match it.
    pub filter: TopicFilter,
    /// The [`BrowsedPage::next`] of the page before.
    pub from: Option<TopicName>,
    /// How many at most.
    pub limit: usize,
    /// The bytes of each payload that are wanted.
    pub payload: Range<usize>,
}

/// One page of messages.
#[derive(Debug, Default)]
pub struct BrowsedPage {
    /// Sorted level by level, shorter levels first. Each has an empty payload, and beside it the wanted bytes of its own.
    pub messages: Vec<(RetainedMessage, Excerpt)>,
    /// The topic at which the next page begins. A page can be empty and still have it.
    pub next: Option<TopicName>,
    /// How many rows were read for it.
    pub rows_read: usize,
}

impl Retain {
    /// One page of the messages that a filter matches. Unlike [`Self::matching`], it examines a bounded number of rows even
    /// if none matches, and never loads a whole large payload. It runs on another thread, in turns with other tenants.
    pub async fn browse(
        &self,
        tenant: TenantId,
        request: &BrowseRequest,
        now_ms: u64,
    ) -> Result<BrowsedPage, ReadError> {
        let from = request.from.as_ref().map(path_of).map(MatchCursor);
        let mut search = Search::new(tenant, &request.filter, from, request.limit, now_ms);
        search.allow_empty_page();
        let payload = request.payload.clone();
        let step =
            move |rows: &dyn Rows, budget: &mut StepBudget| match search.step(rows, budget)? {
                ControlFlow::Continue(()) => Ok(ControlFlow::Continue(())),
                ControlFlow::Break(found) => {
                    with_excerpts(rows, tenant, found, &payload).map(ControlFlow::Break)
                }
            };
        self.store.walk(tenant, step).await
    }
}

fn with_excerpts(
    rows: &dyn Rows,
    tenant: TenantId,
    found: Matches,
    payload: &Range<usize>,
) -> Result<BrowsedPage, RowError> {
    let next = found.next.map(|cursor| topic_of(&cursor.0).ok_or(DAMAGED));
    let mut page = BrowsedPage {
        messages: Vec::new(),
        next: next.transpose()?,
        rows_read: found.rows_read,
    };
    let count = found.messages.len();
    for (at, mut retained) in found.messages.into_iter().enumerate() {
        let inline = std::mem::take(&mut retained.message.payload);
        let large = found.unloaded.filter(|_| at + 1 == count);
        match Excerpt::read(rows, tenant, (&inline, large), payload)? {
            Some(excerpt) => {
                // Otherwise its properties would keep the whole row in memory.
                retained.message = retained.message.detached();
                page.messages.push((retained, excerpt));
            }
            // The topic has got another message since an earlier step, so the next page reads it again.
            None => page.next = Some(retained.message.topic),
        }
    }
    Ok(page)
}
