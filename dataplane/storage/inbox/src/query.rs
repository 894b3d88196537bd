//! Reads the rows of one client: its session, its subscriptions, its queue.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::{Qos, RetainHandling, SubscriptionId, SubscriptionOptions};
use tessera_shard::{RowError, Rows};
use tessera_store_base::Figures;
use tessera_tenancy::TenantId;

use crate::batch::{Batch, Reference};
use crate::body::{decode_body, large_payload_of};
use crate::expiry_clock::ExpiryClock;
use crate::keys::{
    BlockId, Row, SessionPrefix, integration_of, marks_from, queue_from, read_filter,
    rows_of_client, subscriptions_of,
};
use crate::queue::{Fetched, QueueUse, Queued};
use crate::registration::RegistrationRow;
use crate::rows::{
    Mark, ReceivedRow, SessionRow, Stage, SubscriptionRow, TenantRow, body_in_block,
};
use crate::session::{StoredSubscription, SubscriptionState, TenantFigures};

/// Messages that one fetch reads, whether it returns them or not.
const FETCH_READS_MAX: u64 = 4_096;
/// Bytes of the blocks that one fetch reads. They also have expired messages, and those of other queues.
const FETCH_BLOCK_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The stored session of a client.
pub(crate) fn session(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Option<SessionRow>, RowError> {
    match rows.get(&Row::Session { client }.key(tenant))? {
        None => Ok(None),
        Some(value) => decoded(SessionRow::decode(&value), "session").map(Some),
    }
}

/// The registration of a client.
pub(crate) fn registration(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
) -> Result<Option<RegistrationRow>, RowError> {
    match rows.get(&Row::Registration { client }.key(tenant))? {
        None => Ok(None),
        Some(value) => decoded(RegistrationRow::decode(&value), "registration").map(Some),
    }
}

/// Whether an attach has to know about stored rows of this client: a session or a will.
pub(crate) fn is_known(rows: &dyn Rows, tenant: TenantId, client: &[u8]) -> Result<bool, RowError> {
    let (from, until) = rows_of_client(tenant, client);
    let mut found = false;
    rows.scan(&from, &until, &mut |_, _| {
        found = true;
        ControlFlow::Break(())
    })?;
    Ok(found)
}

/// The clock by which the tenant's sessions expire. `None`: the tenant has no rows, or they are being erased or loaded.
pub(crate) fn expiry_clock(
    rows: &dyn Rows,
    tenant: TenantId,
) -> Result<Option<ExpiryClock>, RowError> {
    let key = Row::Tenant.key(tenant);
    let Some(value) = rows.get(&key)? else {
        return Ok(None);
    };
    // A damaged row must not stop the scan of other tenants. No command accepts it, so no session ends by a wrong clock.
    let row = TenantRow::decode(&value).filter(|row| !row.is_erased);
    Ok(row.map(|row| row.expiry_clock))
}

/// What a tenant has.
pub(crate) fn figures(rows: &dyn Rows, tenant: TenantId) -> Result<TenantFigures, RowError> {
    let Some(value) = rows.get(&Row::Tenant.key(tenant))? else {
        return Ok(TenantFigures::default());
    };
    decoded(TenantRow::decode(&value), "tenant").map(TenantFigures::from)
}

impl From<TenantRow> for TenantFigures {
    fn from(row: TenantRow) -> Self {
        Self {
            connections: row.registrations,
            http_connections: row.http_registrations,
            sessions: row.sessions.saturating_sub(row.http_sessions),
            http_sessions: row.http_sessions,
            subscriptions: row.subscriptions,
            queue_messages: row.queue_messages,
            queue_bytes: row.queue_bytes,
        }
    }
}

/// The next subscriptions of a session after the filter `after`, in the order of their keys; at
/// most `max`.
pub(crate) fn subscriptions(
    rows: &dyn Rows,
    tenant: TenantId,
    of: SessionPrefix<'_>,
    after: Option<&[u8]>,
    max: usize,
) -> Result<Vec<StoredSubscription>, RowError> {
    let (start, until) = subscriptions_of(tenant, of);
    let from = after.map_or(start, |filter| {
        let mut next = Row::Subscription { of, filter }.key(tenant);
        next.push(0);
        next
    });
    let span = (&from[..], &until[..]);
    collect(rows, span, max, "subscription", |row, value| {
        let Row::Subscription { filter, .. } = row else {
            return None;
        };
        read_subscription(filter, value)
    })
}

/// The QoS 2 messages from the client that have a number, and wait for their PUBREL.
pub(crate) fn received(
    rows: &dyn Rows,
    tenant: TenantId,
    of: SessionPrefix<'_>,
) -> Result<ReceivedRow, RowError> {
    match rows.get(&Row::Received { of }.key(tenant))? {
        None => Ok(ReceivedRow::default()),
        Some(value) => decoded(ReceivedRow::decode(&value), "received identifiers"),
    }
}

/// The marks of a session in this span of sequence numbers.
pub(crate) fn marks(
    rows: &dyn Rows,
    tenant: TenantId,
    of: SessionPrefix<'_>,
    span: Range<u64>,
) -> Result<Vec<(u64, Mark)>, RowError> {
    let (from, end) = marks_from(tenant, of, span.start);
    let until = match span.end {
        u64::MAX => end,
        sequence => Row::Mark { of, sequence }.key(tenant),
    };
    let span = (&from[..], &until[..]);
    collect(rows, span, usize::MAX, "mark", |row, value| {
        let Row::Mark { sequence, .. } = row else {
            return None;
        };
        Some((sequence, Mark::decode(value)?))
    })
}

/// How much one fetch returns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FetchBounds {
    pub(crate) messages_max: usize,
    /// Bytes of message bodies. The first message is returned whatever its size.
    pub(crate) bytes_max: usize,
}

/// Reads messages of a queue from the sequence number `from` on. It ends with the first large one, which lacks its
/// payload: [`Fetched::to_load`] names that.
pub(crate) fn fetch(
    rows: &dyn Rows,
    tenant: TenantId,
    client: &[u8],
    session: &SessionRow,
    from: u64,
    bounds: FetchBounds,
    now_ms: u64,
) -> Result<Fetched, RowError> {
    let start = from.max(session.cursor);
    let until = session.next.min(start.saturating_add(FETCH_READS_MAX));
    let of = session.prefix(client);
    let marks = marks(rows, tenant, of, from..until.max(from))?;
    let mut fetch = Fetch {
        rows,
        tenant,
        marks: marks.into_iter().collect(),
        bounds,
        now_ms,
        sent_below: session.sent_below,
        skips_expired: integration_of(client).is_none(),
        bytes: 0,
        blocks: BTreeMap::new(),
        block_bytes: 0,
        fetched: Fetched {
            next: from.max(start.min(session.next)),
            dropped: start - from,
            queue_use: QueueUse {
                messages: session.queue_messages(),
                bytes: session.queue_bytes,
                tenant_bytes: figures(rows, tenant)?.queue_bytes,
            },
            ..Fetched::default()
        },
    };
    fetch.skip_dropped(from, start.min(session.next));
    if start < until {
        fetch.take_batches(of, start..until)?;
    }
    fetch.fetched.is_last = fetch.fetched.next >= session.next;
    Ok(fetch.fetched)
}

/// A batch and its last sequence number.
pub(crate) fn read_batch(key: &[u8], value: &[u8]) -> Option<(u64, Batch)> {
    let (_, Row::Queue { last, .. }) = Row::parse(key)? else {
        return None;
    };
    Some((last, Batch::decode(value)?))
}

/// The state of one fetch.
struct Fetch<'a> {
    rows: &'a dyn Rows,
    tenant: TenantId,
    marks: BTreeMap<u64, Mark>,
    bounds: FetchBounds,
    now_ms: u64,
    /// An earlier connection may have sent messages with smaller sequence numbers.
    sent_below: u64,
    /// Not for an integration: only the connection of a consumer can count what is left out.
    skips_expired: bool,
    bytes: usize,
    blocks: BTreeMap<BlockId, Bytes>,
    block_bytes: usize,
    fetched: Fetched,
}

impl Fetch<'_> {
    /// Messages between the requested sequence number and the first one in the queue were dropped.
    fn skip_dropped(&mut self, from: u64, start: u64) {
        let released: Vec<u64> = self
            .marks
            .range(from..start.max(from))
            .map(|(at, _)| *at)
            .collect();
        let mut at = from;
        for sequence in released {
            self.skip(at..sequence);
            if self.marks.get(&sequence) == Some(&Mark::Completed) {
                self.skip(sequence..sequence + 1);
            }
            at = sequence + 1;
        }
        self.skip(at..start);
    }

    /// Reads the batches that hold these sequence numbers, until a limit is reached.
    fn take_batches(
        &mut self,
        of: SessionPrefix<'_>,
        sequences: Range<u64>,
    ) -> Result<(), RowError> {
        let (from, end) = queue_from(self.tenant, of, sequences.start);
        // Expired messages take no room, so the batches need a limit of their own.
        let (rows, mut batches_left) = (self.rows, self.bounds.messages_max);
        let mut take_row = |key: &[u8], value: &[u8]| {
            let (last, batch) = decoded(read_batch(key, value), "batch")?;
            batches_left = batches_left.saturating_sub(1);
            Ok(batch.first(last) < sequences.end
                && self.take_batch(last, &batch, sequences.start)?
                && self.fetched.next < sequences.end
                && self.fetched.messages.len() < self.bounds.messages_max
                && batches_left > 0)
        };
        let mut needs_more = Ok(true);
        rows.scan(&from, &end, &mut |key, value| {
            needs_more = take_row(key, value);
            match needs_more {
                Ok(true) => ControlFlow::Continue(()),
                Ok(false) | Err(_) => ControlFlow::Break(()),
            }
        })?;
        needs_more.map(drop)
    }

    /// Reads the messages of one batch. `false`: a limit is reached.
    fn take_batch(&mut self, last: u64, batch: &Batch, start: u64) -> Result<bool, RowError> {
        for (sequence, reference) in batch.numbered(last) {
            if sequence < start {
                continue;
            }
            if !self.has_room(reference) {
                return Ok(false);
            }
            match self.marks.get(&sequence) {
                Some(Mark::Released) => {}
                Some(Mark::Completed) => self.skip(sequence..sequence + 1),
                None if reference.is_discarded() => {
                    self.skip(sequence..sequence + 1);
                    self.fetched.discarded.push(sequence);
                }
                None => self.take(sequence, batch, reference)?,
            }
            self.fetched.next = sequence + 1;
        }
        Ok(true)
    }

    fn has_room(&self, reference: Reference<'_>) -> bool {
        let len = usize::try_from(reference.len).unwrap_or(usize::MAX);
        self.fetched.to_load.is_none()
            && self.block_bytes < FETCH_BLOCK_BYTES_MAX
            && self.fetched.messages.len() < self.bounds.messages_max
            && (self.fetched.messages.is_empty()
                || self.bytes.saturating_add(len) <= self.bounds.bytes_max)
    }

    fn take(
        &mut self,
        sequence: u64,
        batch: &Batch,
        reference: Reference<'_>,
    ) -> Result<(), RowError> {
        let (index, chunk) = (batch.index, reference.chunk);
        let id = BlockId { index, chunk };
        let block = self.block(id)?;
        let body = match id.is_of_large_message() {
            true => Some(block),
            false => body_in_block(&block, reference.offset, reference.len),
        };
        let large_payload = body.as_deref().and_then(large_payload_of);
        let body = decoded(body.as_ref().and_then(decode_body), "body")?;
        let left = body.left(batch.stored_at_ms, self.now_ms);
        let is_once = reference.delivery.qos == Qos::ExactlyOnce;
        // A QoS 2 message that was sent is completed even if it has expired (MQTT-4.3.3-7).
        if left == Some(Duration::ZERO)
            && self.skips_expired
            && !(is_once && sequence < self.sent_below)
        {
            self.skip(sequence..sequence + 1);
            self.fetched.expired += 1;
            if is_once {
                self.fetched.unsent.push(sequence);
            }
            return Ok(());
        }
        self.bytes += usize::try_from(reference.len).unwrap_or(usize::MAX);
        self.fetched.to_load = large_payload;
        let queued = Queued::new(sequence, body, reference.delivery, batch.stored_at_ms, left);
        self.fetched.messages.push(queued);
        Ok(())
    }

    fn block(&mut self, block: BlockId) -> Result<Bytes, RowError> {
        if let Some(bytes) = self.blocks.get(&block) {
            return Ok(bytes.clone());
        }
        let bytes = decoded(self.rows.get(&Row::Block(block).key(self.tenant))?, "block")?;
        self.block_bytes += bytes.len();
        self.blocks.insert(block, bytes.clone());
        Ok(bytes)
    }

    fn skip(&mut self, span: Range<u64>) {
        if span.is_empty() {
            return;
        }
        match self.fetched.skipped.last_mut() {
            Some(last) if last.end == span.start => last.end = span.end,
            Some(_) | None => self.fetched.skipped.push(span),
        }
    }
}

/// Reads the first rows of a span; at most `max`.
fn collect<T>(
    rows: &dyn Rows,
    (from, until): (&[u8], &[u8]),
    max: usize,
    what: &'static str,
    read: impl Fn(Row<'_>, &[u8]) -> Option<T>,
) -> Result<Vec<T>, RowError> {
    let mut found = Vec::new();
    let mut damaged = false;
    rows.scan(from, until, &mut |key, value| {
        if found.len() >= max {
            return ControlFlow::Break(());
        }
        let item = Row::parse(key).and_then(|(_, row)| read(row, value));
        damaged = item.is_none();
        found.extend(item);
        if damaged {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    })?;
    decoded((!damaged).then_some(found), what)
}

pub(crate) fn read_subscription(filter: &[u8], value: &[u8]) -> Option<StoredSubscription> {
    let row = SubscriptionRow::decode(value)?;
    Some(StoredSubscription {
        filter: read_filter(filter)?,
        options: options_from(row.options)?,
        subscription_id: SubscriptionId::new(row.subscription_id),
        state: match row.stage {
            Stage::Intended => SubscriptionState::Intended,
            Stage::Confirmed => SubscriptionState::Confirmed,
            Stage::Leaving => SubscriptionState::Leaving,
        },
    })
}

/// Reads what [`SubscriptionOptions::as_u8`] returned.
pub(crate) fn options_from(byte: u8) -> Option<SubscriptionOptions> {
    let retain_handling = match byte >> 4 {
        0 => RetainHandling::Send,
        1 => RetainHandling::SendIfNew,
        2 => RetainHandling::DoNotSend,
        _ => return None,
    };
    Some(SubscriptionOptions {
        qos: Qos::try_from(byte & 3).ok()?,
        no_local: byte & 4 != 0,
        retain_as_published: byte & 8 != 0,
        retain_handling,
    })
}

fn decoded<T>(value: Option<T>, what: &'static str) -> Result<T, RowError> {
    value.ok_or_else(|| RowError::undecodable(what))
}

impl Figures for TenantFigures {
    fn key(tenant: TenantId) -> Vec<u8> {
        Row::Tenant.key(tenant)
    }

    fn read(rows: &dyn Rows, tenant: TenantId) -> Result<Self, RowError> {
        figures(rows, tenant)
    }
}
