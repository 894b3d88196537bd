//! What the rows of a tenant become in a backup, and the check of them before they are loaded.
//!
//! A backup has no registrations: they belong to connections, which a restore does not bring back. So to a will, a restore is
//! the failure of its node. Only the export for a conversion has the event log, which tells of such connections.

use std::hash::{BuildHasher as _, RandomState};

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::RowError;
use tessera_store_base::payloads::{PayloadsCheck, is_payload_key};
use tessera_store_base::{OwnedRow, read_page, row_in_page};
use tessera_tenancy::TenantId;

use crate::batch::Batch;
use crate::body::{decode_body, large_payload_of};
use crate::event_log::PUBLISHER_INCARNATION;
use crate::event_log::keys::is_log_key;
use crate::integration::{IntegrationRow, ManagedRow};
use crate::keys::{BlockId, Row, is_shared_queue_name, read_filter};
use crate::partition::{Review, TransferRow, is_foreign};
use crate::query::options_from;
use crate::rows::{
    EndedRow, Mark, Presence, PublisherRow, ReceivedRow, SessionRow, SubscriptionRow, TenantRow,
    decode_position, decode_refs,
};
use crate::will::{WILL_PUBLISH, WillRow, WillState};

/// A block is named by its log index, and the shard that loads a backup has another log. So a backup adds this number to
/// each index. No log becomes so long.
const INDEX_OFFSET: u64 = 1 << 48;

/// Stands in keys, because a page does not name its tenant.
const ANY_TENANT: TenantId = TenantId::from_bytes([0; 16]);

/// Why the sessions of a backup cannot be loaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BadSessions {
    /// It is damaged, or a later version has written it.
    #[error("this version cannot read a row of its sessions")]
    Row,
    /// Queues refer to messages that are missing, or messages belong to no queue.
    #[error("its queues and their messages do not fit together")]
    Blocks,
    /// Its [`Division`](crate::Division) would take too much memory.
    #[error("its partitions would have more than {max} sessions and blocks of queued messages")]
    TooLargeToDivide {
        /// The bound.
        max: usize,
    },
}

/// Checks the pages of a backup, in their order, with constant memory.
///
/// Without it, a row that cannot be read would stop every replica when a command meets it.
#[derive(Debug, Default)]
pub struct SessionsCheck {
    last_key: Vec<u8>,
    hasher: RandomState,
    /// The sum of the hashes of the blocks that batches refer to, minus those that were counted for them.
    references: u64,
    /// The sum of the hashes of the blocks, minus those of the rows that count references.
    blocks: u64,
    /// The sum of the hashes of the wills that have a time, minus those of the rows that find them by it.
    wills: u64,
    payloads: PayloadsCheck,
    /// The tenant's own row allows rows of integrations.
    has_had_integrations: bool,
    is_for_conversion: bool,
}

impl SessionsCheck {
    /// A check that also accepts an event log. It does not read the log, which the same cluster has just written.
    pub fn for_conversion() -> Self {
        Self {
            is_for_conversion: true,
            ..Self::default()
        }
    }

    /// Checks the next page.
    pub fn add(&mut self, page: &[u8]) -> Result<(), BadSessions> {
        for (rest, value) in read_page(page).ok_or(BadSessions::Row)? {
            let key = [&[0; 16][..], rest].concat();
            let checked = match is_payload_key(&key) {
                true => self.payloads.add_row(&key, value),
                false if is_log_key(&key) => self.is_for_conversion.then_some(()),
                false => Row::parse(&key).and_then(|(_, row)| self.add_row(row, value)),
            };
            // Loading begins with the tenant's own row, after the present data is erased. So it must not be missing.
            let is_in_order = match self.last_key.is_empty() {
                true => matches!(Row::parse(&key), Some((_, Row::Tenant))),
                false => key > self.last_key,
            };
            checked.filter(|()| is_in_order).ok_or(BadSessions::Row)?;
            self.last_key = key;
        }
        Ok(())
    }

    /// Checks that the rows of all pages fit together.
    pub const fn finish(&self) -> Result<(), BadSessions> {
        if self.wills != 0 {
            return Err(BadSessions::Row);
        }
        match (self.references, self.blocks, self.payloads.is_complete()) {
            (0, 0, true) => Ok(()),
            _ => Err(BadSessions::Blocks),
        }
    }

    fn add_row(&mut self, row: Row<'_>, value: &[u8]) -> Option<()> {
        match row {
            Row::Tenant => {
                let row = TenantRow::decode(value)?;
                self.has_had_integrations = row.has_had_integrations;
                check_tenant(&row)
            }
            Row::Session { .. } => check_session(&SessionRow::decode(value)?),
            Row::Ended { .. } => check_session(&EndedRow::decode(value)?.session),
            Row::Received { .. } => ReceivedRow::decode(value).map(drop),
            Row::Mark { .. } => Mark::decode(value).map(drop),
            Row::Publisher { .. } => PublisherRow::decode(value).map(drop),
            Row::Subscription { filter, .. } => {
                read_filter(filter)?;
                options_from(SubscriptionRow::decode(value)?.options).map(drop)
            }
            Row::Transfer { .. } => TransferRow::decode(value).map(drop),
            Row::Review(_) => Some(()),
            Row::Integration(_) => IntegrationRow::decode(value)
                .filter(|_| self.has_had_integrations)
                .map(drop),
            Row::Managed { .. } => ManagedRow::decode(value)
                .filter(|_| self.has_had_integrations)
                .map(drop),
            Row::Due { .. } | Row::Online { .. } if value.is_empty() => Some(()),
            Row::Due { .. } => decode_position(value).map(drop),
            Row::Queue { last, .. } => {
                check_counters(&[last])?;
                for block in Batch::decode(value)?.blocks() {
                    self.references = self.references.wrapping_add(self.hash(block)?);
                }
                Some(())
            }
            Row::Block(block) => {
                if block.is_of_large_message() {
                    self.payloads.add_reference(large_payload_of(value)?);
                }
                self.blocks = self.blocks.wrapping_add(self.hash(block)?);
                Some(())
            }
            Row::BlockRefs(block) => {
                let (hash, count) = (self.hash(block)?, u64::from(decode_refs(value)?));
                self.references = self.references.wrapping_sub(hash.wrapping_mul(count));
                self.blocks = self.blocks.wrapping_sub(hash);
                Some(())
            }
            Row::Will { client, .. } => {
                let will = WillRow::decode(value)?;
                check_will(client, &will)?;
                let due = will
                    .state
                    .due_ms()
                    .map(|due_ms| self.hash_of_will(row, due_ms));
                self.wills = self.wills.wrapping_add(due.unwrap_or_default());
                Some(())
            }
            Row::WillDue {
                due_ms,
                client,
                number,
            } => {
                let due = self.hash_of_will(Row::Will { client, number }, due_ms);
                self.wills = self.wills.wrapping_sub(due);
                Some(())
            }
            Row::Online { .. } | Row::Registration { .. } | Row::TransferPause => None,
        }
    }

    fn hash_of_will(&self, will: Row<'_>, due_ms: u64) -> u64 {
        self.hasher.hash_one((will.key(ANY_TENANT), due_ms))
    }

    /// `None`: a later log entry could have the block's index.
    fn hash(&self, BlockId { index, chunk }: BlockId) -> Option<u64> {
        (index >= INDEX_OFFSET).then(|| self.hasher.hash_one((index, chunk)))
    }
}

fn check_tenant(row: &TenantRow) -> Option<()> {
    let counters = [
        row.sessions,
        row.subscriptions,
        row.queue_messages,
        row.queue_bytes,
        row.last_incarnation,
        row.registrations,
        row.http_sessions,
        row.http_registrations,
    ];
    check_counters(&counters).filter(|()| row.is_erased && !row.has_log)
}

fn check_session(row: &SessionRow) -> Option<()> {
    let small = [row.subscriptions, row.shares].map(|count| u64::from(count) << u32::BITS);
    check_counters(&small)?;
    check_counters(&[row.epoch, row.next, row.queue_bytes, row.publish_next])
}

fn check_will(client: &[u8], row: &WillRow) -> Option<()> {
    ClientId::try_from(Bytes::copy_from_slice(client)).ok()?;
    decode_body(&Bytes::copy_from_slice(&row.body)).map(drop)
}

/// Commands add to counters without a check, because none ever reaches the upper half of its range.
fn check_counters(counters: &[u64]) -> Option<()> {
    counters
        .iter()
        .all(|counter| *counter <= u64::MAX / 2)
        .then_some(())
}

/// What a row becomes in a backup. Wills stay, or a retained `online` would stay for a device that does not return.
pub(crate) fn to_backup(key: &[u8], value: &[u8]) -> Result<Option<OwnedRow>, RowError> {
    if is_payload_key(key) {
        return Ok(Some((key.to_vec(), value.to_vec())));
    }
    if is_log_key(key) {
        return Ok(None);
    }
    let (tenant, row) = Row::parse(key).ok_or_else(|| RowError::undecodable("key"))?;
    let converted = match row {
        Row::Registration { .. } | Row::TransferPause => return Ok(None),
        // The publisher's own partition may be frozen earlier. Its session would then use these numbers again.
        Row::Publisher {
            client,
            incarnation,
        } if is_foreign(tenant, incarnation) && !is_shared_queue_name(client) => return Ok(None),
        Row::Publisher { incarnation, .. }
            if incarnation == PUBLISHER_INCARNATION || is_of_will(value) =>
        {
            return Ok(None);
        }
        Row::Tenant => marked(value).map(|value| (row, value)),
        Row::Block(block) => moved(block).map(|block| (Row::Block(block), value.to_vec())),
        Row::BlockRefs(block) => moved(block).map(|block| (Row::BlockRefs(block), value.to_vec())),
        Row::Queue { .. } => Batch::for_backup(value, INDEX_OFFSET).map(|value| (row, value)),
        Row::Received { .. } => match without_refused(value) {
            Some(received) if received.0.is_empty() => return Ok(None),
            received => received.map(|received| (row, received.encode())),
        },
        // A cluster of a lower level could not read the count. It begins again with what the queue has settled.
        Row::Integration(_) => IntegrationRow::decode(value).map(|mut integration| {
            integration.acknowledged = None;
            (row, integration.encode())
        }),
        Row::Session { .. }
        | Row::Subscription { .. }
        | Row::Mark { .. }
        | Row::Due { .. }
        | Row::Online { .. }
        | Row::Publisher { .. }
        | Row::Ended { .. }
        | Row::Review(_)
        | Row::Managed { .. }
        | Row::Will { .. }
        | Row::WillDue { .. }
        | Row::Transfer { .. } => Some((row, value.to_vec())),
    };
    let (row, value) = converted.ok_or_else(|| RowError::undecodable("row of a session"))?;
    Ok(Some((row.key(tenant), value)))
}

/// What a row becomes in the export for a conversion. Events stay too, and the records of who has got them and the wills.
pub(crate) fn to_conversion(key: &[u8], value: &[u8]) -> Result<Option<OwnedRow>, RowError> {
    let row = Row::parse(key).map(|(_, row)| row);
    let is_kept =
        is_log_key(key) || matches!(row, Some(Row::Publisher { .. } | Row::Integration(_)));
    match is_kept {
        true => Ok(Some((key.to_vec(), value.to_vec()))),
        false => to_backup(key, value),
    }
}

/// Refused publishes are left out, because a cluster of a lower level could not read them.
fn without_refused(value: &[u8]) -> Option<ReceivedRow> {
    let mut received = ReceivedRow::decode(value)?;
    received.0.retain(|known| !known.state.is_refused());
    Some(received)
}

/// A page without the packet identifiers of unfinished QoS 2 publishes. Their clients have used them for other messages since
/// the backup, and the next one would be taken for a repetition. `None`: the page cannot be read.
pub(crate) fn without_received(page: &[u8]) -> Option<Vec<u8>> {
    let mut kept = Vec::with_capacity(page.len());
    for (rest, value) in read_page(page)? {
        let key = [&[0; 16][..], rest].concat();
        if is_payload_key(&key) || !matches!(Row::parse(&key), Some((_, Row::Received { .. }))) {
            kept.extend(row_in_page(&(key, value.to_vec())));
        }
    }
    Some(kept)
}

/// A page of a backup in which sessions and messages expire so much later. `None`: it cannot be read.
pub fn with_times_shifted(page: &[u8], by_ms: i64) -> Option<Vec<u8>> {
    map_rows(page, |key, value| shifted_row(key, value, by_ms))
}

/// A page of a backup in which wills are due so much later. `None`: it cannot be read.
pub fn with_wills_shifted(page: &[u8], by_ms: i64) -> Option<Vec<u8>> {
    map_rows(page, |key, value| shifted_will(key, value, by_ms))
}

fn map_rows(page: &[u8], map: impl Fn(Vec<u8>, &[u8]) -> Option<OwnedRow>) -> Option<Vec<u8>> {
    let mut mapped = Vec::with_capacity(page.len());
    for (rest, value) in read_page(page)? {
        let key = [&[0; 16][..], rest].concat();
        mapped.extend(row_in_page(&map(key, value)?));
    }
    Some(mapped)
}

fn shifted_will(key: Vec<u8>, value: &[u8], by_ms: i64) -> Option<OwnedRow> {
    Some(match Row::parse(&key).filter(|_| !is_payload_key(&key)) {
        Some((
            tenant,
            Row::WillDue {
                due_ms,
                client,
                number,
            },
        )) => {
            let due_ms = due_ms.saturating_add_signed(by_ms);
            (
                Row::WillDue {
                    due_ms,
                    client,
                    number,
                }
                .key(tenant),
                value.to_vec(),
            )
        }
        Some((_, Row::Will { .. })) => {
            let mut will = WillRow::decode(value)?;
            if let WillState::Waiting { due_ms } | WillState::Grace { due_ms } = &mut will.state {
                *due_ms = due_ms.saturating_add_signed(by_ms);
            }
            (key, will.encode())
        }
        Some(_) | None => (key, value.to_vec()),
    })
}

fn shifted_row(key: Vec<u8>, value: &[u8], by_ms: i64) -> Option<OwnedRow> {
    // 0 is no time. It marks work that is due at once.
    let shifted = |due_ms: u64| due_ms.saturating_add_signed(by_ms).max(1);
    Some(match Row::parse(&key).filter(|_| !is_payload_key(&key)) {
        Some((tenant, Row::Due { due_ms, client })) if due_ms > 0 => {
            let due_ms = shifted(due_ms);
            (Row::Due { due_ms, client }.key(tenant), value.to_vec())
        }
        Some((tenant, Row::Review(review))) => {
            let due_ms = shifted(review.due_ms);
            (
                Row::Review(Review { due_ms, ..review }).key(tenant),
                value.to_vec(),
            )
        }
        Some((_, Row::Tenant)) => {
            let mut row = TenantRow::decode(value)?;
            row.expiry_clock = row.expiry_clock.shifted(by_ms);
            (key, row.encode())
        }
        Some((_, Row::Session { .. })) => {
            let mut session = SessionRow::decode(value)?;
            if let Presence::Offline { due_ms } = &mut session.presence {
                *due_ms = due_ms.map(shifted);
            }
            (key, session.encode())
        }
        Some((_, Row::Queue { .. })) => (key, Batch::with_time_shifted(value, by_ms)?),
        Some(_) | None => (key, value.to_vec()),
    })
}

/// The tenant's own row is the first one that is loaded. Its mark keeps other commands away from the half-loaded rows.
fn marked(value: &[u8]) -> Option<Vec<u8>> {
    let row = TenantRow {
        is_erased: true,
        registrations: 0,
        http_registrations: 0,
        has_log: false,
        block_index: 0,
        block_chunk: 0,
        ..TenantRow::decode(value)?
    };
    Some(row.encode())
}

fn moved(block: BlockId) -> Option<BlockId> {
    let index = block.index.checked_add(INDEX_OFFSET)?;
    Some(BlockId { index, ..block })
}

/// Such a row is removed with its will, so it would stay for ever without that.
pub(crate) fn is_of_will(publisher: &[u8]) -> bool {
    let mut stored = PublisherRow::decode(publisher).into_iter();
    stored.any(|row| row.stored.iter().any(|(number, _)| *number == WILL_PUBLISH))
}
