//! Reads the event log.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows, StepBudget};
use tessera_store_base::OwnedRow;
use tessera_tenancy::{EventCursor, TenantId};

use super::keys::{LogKeys, client_of, head_key, reader_of};
use super::rows::HeadRow;
use super::{
    EVENT_AGE_MAX_MS, EventSearch, FoundEvents, GoneEvents, LogState, LoggedEvent, ReaderCursor,
    SeenClient, SeenPage,
};
use crate::keys::Span;

/// Rows that one search looks at.
const SEARCHED_MAX: usize = 5_000;
/// Cursors that are read of one log. The front end removes those of deleted readers well before there are so many.
const CURSORS_MAX: usize = 256;

/// The head of the tenant's log, open or not.
pub(crate) fn head(rows: &dyn Rows, tenant: TenantId) -> Result<Option<HeadRow>, RowError> {
    let value = rows.get(&head_key(tenant))?;
    let head = value.map(|value| decoded(HeadRow::decode(&value), "head of an event log"));
    head.transpose()
}

/// The head of the tenant's log, if that is open.
pub(crate) fn open_head(rows: &dyn Rows, tenant: TenantId) -> Result<Option<HeadRow>, RowError> {
    Ok(head(rows, tenant)?.filter(|head| head.is_open))
}

/// An event that the head says is there.
pub(crate) fn event(
    rows: &dyn Rows,
    keys: LogKeys,
    sequence: u64,
) -> Result<LoggedEvent, RowError> {
    let value = rows.get(&keys.event(sequence))?;
    let event = value.and_then(|value| LoggedEvent::decode(sequence, &value));
    decoded(event, "event")
}

pub(crate) fn seen(
    rows: &dyn Rows,
    keys: LogKeys,
    client: &[u8],
) -> Result<Option<SeenClient>, RowError> {
    let value = rows.get(&keys.seen(client))?;
    let seen = value.map(|value| decoded(SeenClient::decode(&value), "last seen"));
    seen.transpose()
}

/// When a client was last seen, if the tenant's log is open.
pub(crate) fn last_seen(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Option<SeenClient>, RowError> {
    match open_head(rows, tenant)? {
        None => Ok(None),
        Some(head) => seen(rows, head.keys(tenant), client),
    }
}

pub(crate) fn state(rows: &dyn Rows, tenant: TenantId) -> Result<Option<LogState>, RowError> {
    let Some(head) = head(rows, tenant)? else {
        return Ok(None);
    };
    let keys = head.keys(tenant);
    let cursors = first_rows(rows, &keys.all_cursors(), CURSORS_MAX)?;
    let readers = cursors
        .iter()
        .map(|(key, value)| decoded(reader_of(key).zip(ReaderCursor::decode(value)), "cursor"));
    Ok(Some(LogState {
        is_open: head.is_open,
        bounds: head.bounds,
        oldest: head.oldest(),
        end: head.end(),
        published: EventCursor::after(head.published),
        readers: readers.collect::<Result<_, _>>()?,
        used_ms: head.used_ms,
        trim_due_ms: trim_due(rows, &head, keys)?,
    }))
}

fn trim_due(rows: &dyn Rows, head: &HeadRow, keys: LogKeys) -> Result<Option<u64>, RowError> {
    if !head.is_open
        || head.has_too_many_events()
        || head.has_too_many_clients()
        || !first_rows(rows, &keys.earlier_logs(), 1)?.is_empty()
    {
        return Ok(Some(0));
    }
    if head.first == head.next {
        return Ok(None);
    }
    let oldest = event(rows, keys, head.first)?;
    Ok(Some(oldest.at_ms.saturating_add(EVENT_AGE_MAX_MS)))
}

/// The position before the first event of this time or a later one. `None`: such an event may have left the log.
pub(crate) fn cursor_at(
    rows: &dyn Rows,
    tenant: TenantId,
    at_ms: u64,
) -> Result<Option<EventCursor>, RowError> {
    let Some(head) = open_head(rows, tenant)? else {
        return Ok(Some(EventCursor::START));
    };
    let (mut low, mut high) = (head.first, head.next);
    while low < high {
        let middle = low.midpoint(high);
        match event(rows, head.keys(tenant), middle)?.at_ms < at_ms {
            true => low = middle + 1,
            false => high = middle,
        }
    }
    let is_complete = low > head.first || head.first == head.begun;
    Ok(is_complete.then_some(EventCursor::before(low)))
}

/// The first rows of a span.
pub(crate) fn first_rows(
    rows: &dyn Rows,
    (from, until): &Span,
    max: usize,
) -> Result<Vec<OwnedRow>, RowError> {
    let mut found = Vec::new();
    rows.scan(from, until, &mut |key, value| {
        if found.len() >= max {
            return ControlFlow::Break(());
        }
        found.push((key.to_vec(), value.to_vec()));
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

/// A search for events, in steps. `pick` makes the result of each event that is wanted.
pub(crate) struct EventWalk<T, Pick> {
    tenant: TenantId,
    search: EventSearch,
    pick: Pick,
    searched: usize,
    /// `None` before the first step.
    found: Option<FoundEvents<T>>,
}

impl<T, Pick: Fn(LoggedEvent) -> Option<T>> EventWalk<T, Pick> {
    pub(crate) const fn new(tenant: TenantId, search: EventSearch, pick: Pick) -> Self {
        Self {
            tenant,
            search,
            pick,
            searched: 0,
            found: None,
        }
    }

    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<FoundEvents<T>>, RowError> {
        let head = open_head(rows, self.tenant)?;
        let mut found = self
            .found
            .take()
            .unwrap_or_else(|| begin(head.as_ref(), self.search));
        let Some(head) = head else {
            return Ok(ControlFlow::Break(found));
        };
        let newest_first = self.search.newest_first;
        loop {
            let (sequence, has_more) = match newest_first {
                true => (found.next.last_sequence(), found.next > head.oldest()),
                false => (found.next.next_sequence(), found.next < head.end()),
            };
            (found.has_more, found.end) = (has_more, head.end());
            // If the next event was removed since the last step, the next search says that it is gone.
            if !(head.first..head.next).contains(&sequence)
                || found.events.len() >= self.search.limit
                || self.searched >= SEARCHED_MAX
            {
                return Ok(ControlFlow::Break(found));
            }
            if !budget.take_row() {
                self.found = Some(found);
                return Ok(ControlFlow::Continue(()));
            }
            self.searched += 1;
            let event = event(rows, head.keys(self.tenant), sequence)?;
            found.events.extend((self.pick)(event));
            found.next = match newest_first {
                true => EventCursor::before(sequence),
                false => EventCursor::after(sequence),
            };
        }
    }
}

/// Where a search begins, and what it has missed.
fn begin<T>(head: Option<&HeadRow>, search: EventSearch) -> FoundEvents<T> {
    let (next, gone) = match (head, search.from) {
        (None, from) => (from.unwrap_or(EventCursor::START), None),
        (Some(head), from) if search.newest_first => (
            from.map_or_else(|| head.end(), |from| from.min(head.end())),
            None,
        ),
        (Some(head), None) => (head.oldest(), None),
        (Some(head), Some(from)) => resume(head, from),
    };
    FoundEvents {
        gone,
        events: Vec::new(),
        next,
        has_more: false,
        end: EventCursor::START,
    }
}

fn resume(head: &HeadRow, from: EventCursor) -> (EventCursor, Option<GoneEvents>) {
    let from = match from == EventCursor::START {
        true => head.start(),
        false => from,
    };
    let (until, is_own) = (head.oldest(), head.has_had(from));
    if is_own && from >= until {
        return (from, None);
    }
    let count = is_own.then(|| until.last_sequence() - from.last_sequence());
    (until, Some(GoneEvents { count, until }))
}

/// A search for clients that were last seen, in steps.
pub(crate) struct SeenWalk {
    tenant: TenantId,
    online: Option<bool>,
    limit: usize,
    searched: usize,
    page: SeenPage,
}

impl SeenWalk {
    pub(crate) const fn new(
        tenant: TenantId,
        after: Option<String>,
        online: Option<bool>,
        limit: usize,
    ) -> Self {
        Self {
            tenant,
            online,
            limit,
            searched: 0,
            page: SeenPage {
                clients: Vec::new(),
                next: after,
            },
        }
    }

    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<SeenPage>, RowError> {
        let (mut has_more, mut is_damaged) = (false, false);
        if let Some(head) = open_head(rows, self.tenant)? {
            let after = self.page.next.as_deref().map(str::as_bytes);
            let (from, until) = head.keys(self.tenant).seen_after(after);
            rows.scan(&from, &until, &mut |key, value| {
                has_more = self.is_full() || !budget.take_row();
                is_damaged = !has_more && self.add(key, value).is_none();
                match has_more || is_damaged {
                    true => ControlFlow::Break(()),
                    false => ControlFlow::Continue(()),
                }
            })?;
        }
        if is_damaged {
            return Err(RowError::undecodable("last seen"));
        }
        if !has_more {
            self.page.next = None;
        } else if !self.is_full() {
            return Ok(ControlFlow::Continue(()));
        }
        Ok(ControlFlow::Break(std::mem::take(&mut self.page)))
    }

    const fn is_full(&self) -> bool {
        self.page.clients.len() >= self.limit || self.searched >= SEARCHED_MAX
    }

    fn add(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        let client = String::from_utf8_lossy(client_of(key)?).into_owned();
        let seen = SeenClient::decode(value)?;
        if self.online.is_none_or(|wanted| wanted == seen.is_online) {
            self.page.clients.push((client.clone(), seen));
        }
        self.page.next = Some(client);
        self.searched += 1;
        Some(())
    }
}

fn decoded<T>(value: Option<T>, what: &'static str) -> Result<T, RowError> {
    value.ok_or_else(|| RowError::undecodable(what))
}
