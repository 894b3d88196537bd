//! Reads the messages that a filter matches, one page at a time, in small steps.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::TopicFilter;
use tessera_shard::{RowError, Rows, StepBudget};
use tessera_tenancy::{PARTITIONS, TenantId};

use crate::body::{DAMAGED, decode_value, large_payload_in};
use crate::keys::{MESSAGE_PREFIX_LEN, Row, messages_end};
use crate::message::{MatchCursor, Matches};
use crate::path::topic_of;
use crate::seek::{Step, Walk};

/// After so many rows, a page with any message is returned: few messages match, and the client
/// waits.
const PAGE_ROWS_MAX: usize = 20_000;

/// Bytes of the messages of one page. The first message is returned whatever its size.
const PAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Rows that a scan skips before it seeks instead. A seek costs about as much.
const SKIPS_MAX: usize = 8;

/// Bytes of the rows that one [`PageQuery`] reads, whether they match or not. The first row is read whatever its size.
const QUERY_BYTES_MAX: usize = 1024 * 1024;

/// How many bytes one query reads. All partitions of a tenant are asked at once, so each gets a part.
pub(crate) fn query_bytes_max(tenant: TenantId) -> usize {
    match tenant.is_partition() {
        true => PAGE_BYTES_MAX / PARTITIONS,
        false => QUERY_BYTES_MAX,
    }
}

/// The search for one page in a single step, which reads the same rows on every node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PageQuery {
    pub(crate) filter: TopicFilter,
    pub(crate) after: Option<MatchCursor>,
    pub(crate) limit: usize,
    pub(crate) now_ms: u64,
}

impl PageQuery {
    /// The page may be empty and yet not the last.
    pub(crate) fn run(&self, rows: &dyn Rows, tenant: TenantId) -> Result<Matches, RowError> {
        let after = self.after.clone();
        let mut search = Search::new(tenant, &self.filter, after, self.limit, self.now_ms);
        search.read_at_most(query_bytes_max(tenant));
        Ok(match search.step(rows, &mut StepBudget::untimed())? {
            ControlFlow::Break(page) => page,
            ControlFlow::Continue(()) => Matches {
                next: Some(MatchCursor(search.from)),
                ..search.page.found
            },
        })
    }
}

/// The search for one page.
pub(crate) struct Search {
    tenant: TenantId,
    walk: Walk,
    /// The next path to look at. Smaller ones are done.
    from: Vec<u8>,
    page: Page,
}

struct Page {
    limit: usize,
    now_ms: u64,
    bytes: usize,
    looks: usize,
    /// The step ends when rows with so many bytes were read.
    bytes_to_read: usize,
    /// Whether the page also ends after [`PAGE_ROWS_MAX`] rows if it has no message.
    may_be_empty: bool,
    found: Matches,
}

/// Why a scan ended.
enum Scan {
    /// There are no more rows that may match.
    Over,
    /// Many rows in a row cannot match: seek instead.
    Seeks,
    /// The step is over. The next row was not read.
    Pauses,
    /// The page is full. The next row was not read.
    Full,
    Damaged,
}

impl Search {
    pub(crate) fn new(
        tenant: TenantId,
        filter: &TopicFilter,
        after: Option<MatchCursor>,
        limit: usize,
        now_ms: u64,
    ) -> Self {
        let walk = Walk::new(filter);
        Self {
            tenant,
            from: after.map_or_else(|| walk.start(), |cursor| cursor.0),
            walk,
            page: Page {
                limit,
                now_ms,
                bytes: 0,
                looks: 0,
                bytes_to_read: usize::MAX,
                may_be_empty: false,
                found: Matches::default(),
            },
        }
    }

    /// Ends a step when it has read rows with so many bytes, and a later one at once.
    pub(crate) const fn read_at_most(&mut self, bytes: usize) {
        self.page.bytes_to_read = bytes;
    }

    /// Bounds the rows of the page also if none of them matches.
    pub(crate) const fn allow_empty_page(&mut self) {
        self.page.may_be_empty = true;
    }

    /// Reads the next rows. Breaks with the page when it is complete.
    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<Matches>, RowError> {
        loop {
            match self.scan(rows, budget)? {
                Scan::Seeks => {}
                Scan::Pauses => return Ok(ControlFlow::Continue(())),
                Scan::Over => break,
                Scan::Full => {
                    self.page.found.next = Some(MatchCursor(std::mem::take(&mut self.from)));
                    break;
                }
                Scan::Damaged => return Err(DAMAGED),
            }
        }
        Ok(ControlFlow::Break(std::mem::take(&mut self.page.found)))
    }

    fn scan(&mut self, rows: &dyn Rows, budget: &mut StepBudget) -> Result<Scan, RowError> {
        let Self {
            tenant,
            walk,
            from,
            page,
        } = self;
        let start = Row::Message { path: from }.key(*tenant);
        let (mut skipped, mut ended) = (0, Scan::Over);
        rows.scan(&start, &messages_end(*tenant), &mut |key, value| {
            let path = &key[MESSAGE_PREFIX_LEN..];
            let is_behind = path < &from[..];
            page.found.rows_read += 1;
            let end = if page.bytes_to_read == 0 || !budget.take_row() {
                // A cursor must be the path of a topic, and the target of a seek may be none.
                Some(if is_behind { Scan::Seeks } else { Scan::Pauses })
            } else if is_behind {
                skipped += 1;
                (skipped >= SKIPS_MAX).then_some(Scan::Seeks)
            } else {
                skipped = 0;
                page.look(walk, path, value, from)
            };
            page.bytes_to_read = page.bytes_to_read.saturating_sub(key.len() + value.len());
            let Some(end) = end else {
                return ControlFlow::Continue(());
            };
            if !is_behind && matches!(end, Scan::Pauses | Scan::Full) {
                from.clear();
                from.extend_from_slice(path);
            }
            ended = end;
            ControlFlow::Break(())
        })?;
        Ok(ended)
    }
}

impl Page {
    /// Looks at one row. If the scan must continue elsewhere, `next` says where. `None`: continue
    /// the scan.
    fn look(&mut self, walk: &Walk, path: &[u8], value: &[u8], next: &mut Vec<u8>) -> Option<Scan> {
        self.looks += 1;
        match walk.step(path, next) {
            None => return Some(Scan::Damaged),
            Some(Step::Done) => return Some(Scan::Over),
            Some(Step::Match | Step::Seek) if self.is_full() => return Some(Scan::Full),
            Some(Step::Seek) => return None,
            Some(Step::Match) => {}
        }
        let value = Bytes::copy_from_slice(value);
        let message = topic_of(path).and_then(|topic| decode_value(topic, &value, self.now_ms));
        match message {
            None => return Some(Scan::Damaged),
            Some(None) => {}
            Some(Some(message)) => {
                self.bytes += value.len();
                self.found.messages.push(message);
                self.found.unloaded = large_payload_in(&value);
            }
        }
        None
    }

    fn is_full(&self) -> bool {
        let found = self.found.messages.len();
        found >= self.limit
            || self.found.unloaded.is_some()
            || self.bytes >= PAGE_BYTES_MAX
            || ((found > 0 || self.may_be_empty) && self.looks > PAGE_ROWS_MAX)
    }
}
