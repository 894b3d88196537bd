//! Chooses the queues that give way when their tenant's storage is full.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use tessera_shard::{Query, RowError, Rows, StepBudget, SteppedRead};
use tessera_tenancy::TenantId;

use crate::bounds::{REMOVED_BLOCKS_MAX, REMOVED_BYTES_MAX};
use crate::clients::offline_since;
use crate::expiry_clock::ExpiryClock;
use crate::keys::{Row, Span, client_of, clients_after, is_shared_queue_name, queue_from};
use crate::query::read_batch;
use crate::rows::{Presence, SessionRow};

/// Queues that one search returns.
const VICTIMS_MAX: usize = 1_024;
/// Rows of one read. One command can drop about as many batches.
const PAGE_ROWS_MAX: usize = REMOVED_BLOCKS_MAX;

/// How soon a queue gives way: the smallest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// Its row does not say since when nobody reads it. That is so for shared queues, and for sessions that never expire.
    Undated,
    Offline {
        since_ms: u64,
    },
    Online {
        bytes: Reverse<u64>,
    },
}

/// A queue that may have to give way.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Victim {
    pub(crate) rank: Rank,
    pub(crate) partition: TenantId,
    pub(crate) name: Vec<u8>,
    /// The incarnation and the epoch of its session. If its client has connected since, the rank is outdated.
    pub(crate) owner: (u64, u64),
}

/// Adds the queues of one partition to those that give way first.
pub(crate) struct VictimSearch {
    pub(crate) partition: TenantId,
    pub(crate) clock: ExpiryClock,
    /// Queues with no more bytes are left out.
    pub(crate) protected_bytes: u64,
    /// The last name that was looked at.
    pub(crate) after: Option<Vec<u8>>,
    pub(crate) victims: BTreeSet<Victim>,
}

impl Rank {
    /// `None`: the session has ended.
    fn of(name: &[u8], row: &SessionRow, clock: ExpiryClock) -> Option<Self> {
        Some(match row.presence {
            Presence::Ended => return None,
            Presence::Online if !is_shared_queue_name(name) => Self::Online {
                bytes: Reverse(row.queue_bytes),
            },
            Presence::Online | Presence::Offline { due_ms: None } => Self::Undated,
            Presence::Offline {
                due_ms: Some(due_ms),
            } => Self::Offline {
                since_ms: offline_since(row, due_ms)
                    .and_then(|since_ms| clock.reaches(since_ms))
                    .unwrap_or(u64::MAX),
            },
        })
    }
}

impl VictimSearch {
    fn rest(&self) -> Span {
        clients_after(self.partition, self.after.as_deref(), u16::MAX)
    }

    fn consider(&mut self, name: &[u8], row: &SessionRow) {
        let rank =
            Rank::of(name, row, self.clock).filter(|_| row.queue_bytes > self.protected_bytes);
        self.victims.extend(rank.map(|rank| Victim {
            rank,
            partition: self.partition,
            name: name.to_vec(),
            owner: (row.incarnation, row.epoch),
        }));
        if self.victims.len() > VICTIMS_MAX {
            self.victims.pop_last();
        }
    }
}

impl SteppedRead for VictimSearch {
    type Output = BTreeSet<Victim>;

    fn query(&self) -> Query {
        page_query(self.rest())
    }

    fn step(
        &mut self,
        rows: &dyn Rows,
        _: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError> {
        let has_more = read_page(rows, &self.rest(), "session", |key, value| {
            if let Some((_, Row::Session { client })) = Row::parse(key) {
                self.consider(client, &SessionRow::decode(value)?);
            }
            self.after = Some(client_of(key)?.to_vec());
            Some(())
        })?;
        Ok(match has_more {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(std::mem::take(&mut self.victims)),
        })
    }
}

/// Finds the sequence number below which the oldest messages of a queue have so many bytes. It reads one page, so the
/// messages may have fewer.
pub(crate) struct OldestBytes {
    batches: Span,
    below: u64,
    missing_bytes: u64,
}

impl OldestBytes {
    pub(crate) fn new(victim: &Victim, row: &SessionRow, bytes: u64) -> Self {
        Self {
            batches: queue_from(victim.partition, row.prefix(&victim.name), row.cursor),
            below: row.cursor,
            missing_bytes: bytes,
        }
    }
}

impl SteppedRead for OldestBytes {
    type Output = u64;

    fn query(&self) -> Query {
        page_query(self.batches.clone())
    }

    fn step(&mut self, rows: &dyn Rows, _: &mut StepBudget) -> Result<ControlFlow<u64>, RowError> {
        read_page(rows, &self.batches, "batch", |key, value| {
            let (last, batch) = read_batch(key, value)?;
            for (sequence, reference) in batch.numbered(last) {
                // After a gap nothing is added: somebody else has made room meanwhile.
                if sequence == self.below && self.missing_bytes > 0 {
                    self.below += 1;
                    self.missing_bytes = self.missing_bytes.saturating_sub(reference.len.into());
                }
            }
            Some(())
        })?;
        Ok(ControlFlow::Break(self.below))
    }
}

/// Names the rows that [`read_page`] reads.
fn page_query((from, until): Span) -> Query {
    Query::First {
        from: from.into(),
        until: until.into(),
        rows_max: PAGE_ROWS_MAX,
        bytes_max: REMOVED_BYTES_MAX,
    }
}

/// Visits the first rows of a span, and returns whether it may have more. `visit` returns `None` for a damaged row of this `kind`.
fn read_page(
    rows: &dyn Rows,
    (from, until): &Span,
    kind: &'static str,
    mut visit: impl FnMut(&[u8], &[u8]) -> Option<()>,
) -> Result<bool, RowError> {
    let (mut count, mut bytes, mut has_more) = (0, 0, Some(false));
    rows.scan(from, until, &mut |key, value| {
        (count, bytes) = (count + 1, bytes + key.len() + value.len());
        has_more = visit(key, value).map(|()| count >= PAGE_ROWS_MAX || bytes >= REMOVED_BYTES_MAX);
        match has_more {
            Some(false) => ControlFlow::Continue(()),
            Some(true) | None => ControlFlow::Break(()),
        }
    })?;
    has_more.ok_or_else(|| RowError::undecodable(kind))
}
