//! Lists one level of the tree of topics. Each item costs one seek, however many topics are below it.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows, StepBudget};
use tessera_tenancy::TenantId;
use tessera_tenancy::stored::TopicLevel;

use crate::body::{DAMAGED, due_of, split_value};
use crate::keys::Row;
use crate::path::{level_at, push_level, to_after_subtree};
use crate::search::query_bytes_max;

/// One page of levels.
#[derive(Debug, Default)]
pub struct LevelPage {
    /// Shorter ones first.
    pub levels: Vec<TopicLevel>,
    /// The level at which the next page begins. A page can be empty and still have it.
    pub next: Option<String>,
}

/// Which levels are wanted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LevelQuery {
    /// Whole levels, each with its `/`.
    pub(crate) prefix: String,
    /// The first level after the prefix.
    pub(crate) from: String,
    /// How many are examined at most.
    pub(crate) limit: usize,
    pub(crate) now_ms: u64,
}

impl LevelQuery {
    pub(crate) fn listing(&self, tenant: TenantId) -> Listing {
        let mut parent = Row::Message { path: &[] }.key(tenant);
        for level in self.prefix.split_terminator('/') {
            push_level(&mut parent, level.as_bytes());
        }
        let (mut from, mut until) = (parent.clone(), parent.clone());
        push_level(&mut from, self.from.as_bytes());
        to_after_subtree(&mut until);
        Listing {
            parent_len: parent.len(),
            from,
            until,
            left: self.limit,
            bytes_to_read: usize::MAX,
            now_ms: self.now_ms,
            page: LevelPage::default(),
        }
    }

    /// The page in a single step, which reads the same rows on every node. It may end early.
    pub(crate) fn run(&self, rows: &dyn Rows, tenant: TenantId) -> Result<LevelPage, RowError> {
        let mut listing = self.listing(tenant);
        listing.bytes_to_read = query_bytes_max(tenant);
        loop {
            if let ControlFlow::Break(page) = listing.step(rows, &mut StepBudget::untimed())? {
                return Ok(page);
            }
        }
    }
}

/// The search for one page.
pub(crate) struct Listing {
    /// Bytes of each key before the level that is listed.
    parent_len: usize,
    /// The next key to look at.
    from: Vec<u8>,
    until: Vec<u8>,
    /// How many levels may still be examined.
    left: usize,
    /// No further level is examined when rows with so many bytes were read.
    bytes_to_read: usize,
    now_ms: u64,
    page: LevelPage,
}

impl Listing {
    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<LevelPage>, RowError> {
        while budget.take_row() {
            let may_read = self.left > 0 && self.bytes_to_read > 0;
            match self.next_level(rows)? {
                Some(level) if may_read => {
                    self.left -= 1;
                    if level.has_message || level.has_children {
                        self.page.levels.push(level);
                    }
                }
                beyond => {
                    self.page.next = beyond.map(|level| level.name);
                    return Ok(ControlFlow::Break(std::mem::take(&mut self.page)));
                }
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Reads the next level, and skips all topics below it.
    fn next_level(&mut self, rows: &dyn Rows) -> Result<Option<TopicLevel>, RowError> {
        // The row of the level's own message is directly before the rows of its children.
        let mut first_two = Vec::with_capacity(2);
        rows.scan(&self.from, &self.until, &mut |key, value| {
            first_two.push((key.to_vec(), is_live(value, self.now_ms)));
            self.bytes_to_read = self.bytes_to_read.saturating_sub(key.len() + value.len());
            match first_two.len() {
                1 => ControlFlow::Continue(()),
                _ => ControlFlow::Break(()),
            }
        })?;
        let Some((key, is_live)) = first_two.first() else {
            return Ok(None);
        };
        let level = level_at(key, self.parent_len).ok_or(DAMAGED)?;
        let own_key = &key[..level.end];
        let is_child = |key: &[u8]| key.len() > own_key.len() && key.starts_with(own_key);
        let name = str::from_utf8(&own_key[level.text..]).map_err(|_| DAMAGED)?;
        self.from = own_key.to_vec();
        to_after_subtree(&mut self.from);
        Ok(Some(TopicLevel {
            name: name.to_owned(),
            has_message: key == own_key && is_live.ok_or(DAMAGED)?,
            has_children: first_two.iter().any(|(key, _)| is_child(key)),
        }))
    }
}

/// Whether the message of a row has not expired. `None`: the row is damaged.
fn is_live(value: &[u8], now_ms: u64) -> Option<bool> {
    let (stored_at_ms, body) = split_value(value)?;
    Some(due_of(body, stored_at_ms)?.is_none_or(|due_ms| due_ms > now_ms))
}
