//! The rows of integrations, and how their backlog is read from them.
//!
//! A session or a shared queue is **managed** if it has a [`ManagedRow`]. Its name alone decides nothing in a command, because
//! the data of 0.3.0 may have any client with such a name.
//!
//! An overflow may drop messages that a consumer has in flight and still delivers. So what leaves a consumer's queue
//! unacknowledged counts as dropped only until its owner **settles** these numbers, and says how many of them it has not sent.
//! The others count as acknowledged, in the same command.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows};
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::integration::{Backlog, is_dead_letter_client, owner_of};
use tessera_tenancy::{ObjectId, PrincipalId, TenantId};

use crate::keys::{Row, Span, integrations_after, is_shared_queue_name, managed_of, queue_from};
use crate::query::{read_batch, session};
use crate::rows::SessionRow;

const FORM: u8 = 1;

/// Managed rows of one integration that are read. It has one for each client identifier and each filter.
pub(crate) const MANAGED_ROWS_MAX: usize = 400;

/// What an integration has in one tenant or partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct IntegrationRow {
    /// Its credential. `None`: this partition has had only queues of its group.
    pub(crate) principal: Option<PrincipalId>,
    /// Messages that are dropped for certain.
    pub(crate) dropped: u64,
    /// Messages that consumers have acknowledged. `None` until a [counted](crate::settlement::Settlement::is_counted) settlement
    /// comes, so that the row keeps the form of lower cluster levels.
    pub(crate) acknowledged: Option<u64>,
}

/// How far the queue of a consumer is settled. Other managed queues keep the default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct ManagedRow {
    /// Each message with a smaller sequence number was delivered, or is counted in the [`IntegrationRow`].
    pub(crate) settled_below: u64,
    /// The owner that has settled last.
    pub(crate) epoch: u64,
    /// How many messages that owner has reported as not sent.
    pub(crate) unsent: u64,
}

/// What is stored of an integration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredIntegration {
    /// Its time is that of the stores.
    pub backlog: Backlog,
    /// The credential that each partition has seen last.
    pub principals: Vec<PrincipalId>,
}

impl IntegrationRow {
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut row = Writer::with_capacity(32);
        row.u8(FORM)
            .varint(self.dropped)
            .flag(self.principal.is_some());
        if let Some(principal) = self.principal {
            row.raw(principal.as_bytes());
        }
        if let Some(acknowledged) = self.acknowledged {
            row.varint(acknowledged);
        }
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = Reader::new(value.strip_prefix(&[FORM])?);
        let decoded = Self {
            dropped: row.varint()?,
            principal: match row.flag()? {
                true => Some(PrincipalId::from_bytes(row.id()?)),
                false => None,
            },
            acknowledged: match row.rest() {
                [] => None,
                _ => Some(row.varint()?),
            },
        };
        row.end(decoded)
    }
}

impl ManagedRow {
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut row = Writer::with_capacity(16);
        row.u8(FORM).varint(self.settled_below);
        row.varint(self.epoch).varint(self.unsent);
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = Reader::new(value.strip_prefix(&[FORM])?);
        let decoded = Self {
            settled_below: row.varint()?,
            epoch: row.varint()?,
            unsent: row.varint()?,
        };
        row.end(decoded)
    }

    /// Messages that have left a consumer's queue, and that no owner has settled yet.
    pub(crate) fn unsettled(self, name: &[u8], queue: &SessionRow) -> u64 {
        match is_consumer(name) {
            true => queue.cursor.saturating_sub(self.settled_below),
            false => 0,
        }
    }
}

/// Whether a managed queue is that of a consumer, and not that of the group or of the dead letters.
pub(crate) fn is_consumer(name: &[u8]) -> bool {
    owner_of(name).is_some() && !is_dead_letter_client(name)
}

impl StoredIntegration {
    /// Reads what one tenant or partition has.
    pub(crate) fn read(
        rows: &dyn Rows,
        tenant: TenantId,
        integration: ObjectId,
    ) -> Result<Self, RowError> {
        let mut stored = Self::default();
        let Some(value) = rows.get(&Row::Integration(integration).key(tenant))? else {
            return Ok(stored);
        };
        let row = IntegrationRow::decode(&value).ok_or(RowError::undecodable("integration"))?;
        stored.backlog.dropped = row.dropped;
        stored.backlog.acknowledged = row.acknowledged.unwrap_or_default();
        stored.principals.extend(row.principal);
        let span = managed_of(tenant, integration);
        let read = |key: &[u8], value: &[u8]| {
            Some((managed_name(key)?.to_vec(), ManagedRow::decode(value)?))
        };
        for (name, managed) in first_rows(rows, &span, MANAGED_ROWS_MAX, read)? {
            stored.add(backlog_of(rows, tenant, &name, managed)?);
        }
        Ok(stored)
    }

    /// Both partitions together.
    pub(crate) fn merged(mut self, other: Self) -> Self {
        self.add(other.backlog);
        self.principals.extend(other.principals);
        self
    }

    fn add(&mut self, more: Backlog) {
        let sum = &mut self.backlog;
        sum.messages = sum.messages.saturating_add(more.messages);
        sum.bytes = sum.bytes.saturating_add(more.bytes);
        sum.oldest_ms = sum.oldest_ms.into_iter().chain(more.oldest_ms).min();
        sum.dropped = sum.dropped.saturating_add(more.dropped);
        sum.dead_letters = sum.dead_letters.saturating_add(more.dead_letters);
        sum.acknowledged = sum.acknowledged.saturating_add(more.acknowledged);
        sum.set_aside = sum.set_aside.saturating_add(more.set_aside);
    }
}

fn backlog_of(
    rows: &dyn Rows,
    tenant: TenantId,
    name: &[u8],
    managed: ManagedRow,
) -> Result<Backlog, RowError> {
    let Some(queue) = session(rows, tenant, name)? else {
        return Ok(Backlog::default());
    };
    if !is_consumer(name) && !is_shared_queue_name(name) {
        return Ok(Backlog {
            dead_letters: queue.queue_messages(),
            set_aside: queue.next,
            ..Backlog::default()
        });
    }
    let batches = queue_from(tenant, queue.prefix(name), queue.cursor);
    let oldest = first_rows(rows, &batches, 1, read_batch)?.pop();
    Ok(Backlog {
        messages: queue.queue_messages(),
        bytes: queue.queue_bytes,
        oldest_ms: oldest.map(|(_, batch)| batch.stored_at_ms),
        dropped: managed.unsettled(name, &queue),
        ..Backlog::default()
    })
}

/// The name of the session or shared queue in the key of a [`ManagedRow`].
pub(crate) fn managed_name(key: &[u8]) -> Option<&[u8]> {
    let (_, Row::Managed { name, .. }) = Row::parse(key)? else {
        return None;
    };
    Some(name)
}

/// The next integration that has rows in a tenant or partition, with its credential.
pub(crate) fn next_integration(
    rows: &dyn Rows,
    tenant: TenantId,
    after: Option<ObjectId>,
) -> Result<Option<(ObjectId, Option<PrincipalId>)>, RowError> {
    let read = |key: &[u8], value: &[u8]| {
        let (_, row) = Row::parse(key)?;
        let (Row::Integration(integration) | Row::Managed { integration, .. }) = row else {
            return None;
        };
        let principal = IntegrationRow::decode(value).and_then(|row| row.principal);
        Some((integration, principal))
    };
    Ok(first_rows(rows, &integrations_after(tenant, after), 1, read)?.pop())
}

fn first_rows<T>(
    rows: &dyn Rows,
    (from, until): &Span,
    max: usize,
    read: impl Fn(&[u8], &[u8]) -> Option<T>,
) -> Result<Vec<T>, RowError> {
    let mut found = Vec::new();
    rows.scan(from, until, &mut |key, value| {
        found.push(read(key, value));
        match found.len() < max {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(()),
        }
    })?;
    let found: Option<Vec<T>> = found.into_iter().collect();
    found.ok_or(RowError::undecodable("row of an integration"))
}
