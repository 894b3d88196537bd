//! Reads the retained messages of a tenant for a backup, and loads them from one.
//!
//! A backup has only the rows of messages. They are loaded as new puts, which make all other rows again.
//! A large message has a page of its own, in which its row has the whole payload.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join_all;
use tessera_shard::{Frozen, Query, ReadError, StepBudget};
use tessera_store_base::payloads::{PayloadReader, PayloadRef};
use tessera_store_base::{OwnedRow, Pages, ToBackup, frozen_figures, read_page, row_in_page};
use tessera_tenancy::TenantId;

use super::Retain;
use crate::body::{
    DAMAGED, decode_value, encode_value, large_payload_in, split_value, with_payload,
};
use crate::error::PutError;
use crate::keys::{Row, messages_end};
use crate::message::{PUTS_MAX, PutRequest, RetainBounds, RetainedMessage, TenantFigures};
use crate::path::topic_of;

/// A restore brings back everything, also if the tenant's limits are lower now.
const NO_BOUNDS: RetainBounds = RetainBounds {
    messages_max: u64::MAX,
    bytes_max: u64::MAX,
};

/// Reads the retained messages of a tenant as they were at one moment, page by page.
#[derive(Debug)]
pub struct RetainedPages {
    /// The partitions that are not read to their end.
    partitions: VecDeque<Pages>,
    /// The large messages of the last page, which come next.
    large: VecDeque<(OwnedRow, PayloadRef)>,
}

impl RetainedPages {
    /// The next page, which may be empty; `None` after the last one.
    pub async fn next_page(&mut self) -> Result<Option<Vec<u8>>, ReadError> {
        let Some(rows) = self.partitions.front_mut() else {
            return Ok(None);
        };
        if let Some(((key, value), reference)) = self.large.front() {
            let payload = read_payload(rows.frozen(), *reference).await?;
            let value = payload.and_then(|payload| with_payload(value, *reference, &payload));
            let page = row_in_page(&(key.clone(), value.ok_or(DAMAGED)?));
            self.large.pop_front();
            return Ok(Some(page));
        }
        let Some(page) = rows.next_page().await? else {
            self.partitions.pop_front();
            return Ok((!self.partitions.is_empty()).then(Vec::new));
        };
        let (tenant, mut small) = (rows.frozen().tenant(), Vec::with_capacity(page.len()));
        for (rest, value) in read_page(&page).ok_or(DAMAGED)? {
            let row = ([tenant.as_bytes(), rest].concat(), value.to_vec());
            match large_payload_in(value) {
                None => small.extend(row_in_page(&row)),
                Some(reference) => self.large.push_back((row, reference)),
            }
        }
        Ok(Some(small))
    }
}

async fn read_payload(frozen: &Frozen, payload: PayloadRef) -> Result<Option<Vec<u8>>, ReadError> {
    let mut reader = PayloadReader::new(frozen.tenant(), payload);
    loop {
        let part = frozen.extract(Query::key(reader.next_key())).await?;
        if let ControlFlow::Break(read) = reader.step(&part, &mut StepBudget::untimed())? {
            return Ok(read);
        }
    }
}

/// A page of a backup in which messages expire so much later. `None`: it cannot be read.
pub fn with_times_shifted(page: &[u8], by_ms: i64) -> Option<Vec<u8>> {
    let mut shifted_page = Vec::with_capacity(page.len());
    for (rest, value) in read_page(page)? {
        let (stored_at_ms, body) = split_value(value)?;
        let value = encode_value(body, stored_at_ms.saturating_add_signed(by_ms));
        shifted_page.extend(row_in_page(&([&[0; 16][..], rest].concat(), value)));
    }
    Some(shifted_page)
}

/// The messages in a page of a backup.
#[derive(Debug)]
pub struct RetainedPage(pub(crate) Vec<PutRequest>);

impl RetainedPage {
    /// Reads a page, without the messages that have expired by now. `None`: this version cannot read it.
    pub fn read(page: &Bytes, now_ms: u64) -> Option<Self> {
        let mut puts = Vec::new();
        for (rest, value) in read_page(page)? {
            let key = [&[0; 16][..], rest].concat();
            let (_, Row::Message { path }) = Row::parse(&key)? else {
                return None;
            };
            if large_payload_in(value).is_some() {
                return None;
            }
            let message = decode_value(topic_of(path)?, &page.slice_ref(value), now_ms)?;
            puts.extend(message.map(put_of));
        }
        let page = Self(puts);
        let can_share = page.0.iter().all(PutRequest::can_share_a_command);
        (can_share || page.is_large_message()).then_some(page)
    }

    /// Whether it is the page of a large message.
    pub fn is_large_message(&self) -> bool {
        matches!(&self.0[..], [put] if put.message.is_large())
    }
}

impl Retain {
    /// The retained messages of a tenant at one moment after the call, and their figures. They include everything that
    /// was committed before the call.
    pub async fn export(
        &self,
        tenant: TenantId,
    ) -> Result<(RetainedPages, TenantFigures), ReadError> {
        let frozen = try_join_all(tenant.partitions().map(|id| self.store.freeze(id))).await?;
        let figures = frozen_figures(&frozen).await?;
        let partitions = frozen.into_iter().map(|frozen| {
            let id = frozen.tenant();
            let same: ToBackup = |key, value| Ok(Some((key.to_vec(), value.to_vec())));
            Pages::new(
                frozen,
                (Row::Message { path: &[] }.key(id), messages_end(id)),
                same,
            )
        });
        let pages = RetainedPages {
            partitions: partitions.collect(),
            large: VecDeque::new(),
        };
        Ok((pages, figures))
    }

    /// Stores the messages of a page. It may be repeated.
    pub async fn load(&self, tenant: TenantId, page: &RetainedPage) -> Result<(), PutError> {
        let commands = page.0.chunks(PUTS_MAX);
        let commands: Vec<_> = commands
            .map(|puts| self.submit_puts(tenant, puts))
            .collect();
        for command in commands {
            command.await?;
        }
        Ok(())
    }
}

/// The put after which the message expires at the same time as before.
fn put_of(stored: RetainedMessage) -> PutRequest {
    let seconds = stored.message.expiry_seconds.unwrap_or_default();
    let interval = Duration::from_secs(seconds.into());
    PutRequest {
        waited: interval.saturating_sub(stored.left.unwrap_or_default()),
        sent_at_ms: None,
        message: Arc::new(stored.message),
        writer: stored.writer,
        bounds: NO_BOUNDS,
        has_room: false,
        origin: None,
        if_version: None,
    }
}
