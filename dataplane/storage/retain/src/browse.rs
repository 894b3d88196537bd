//! Reads retained messages for those who look at them without subscribing.

use std::ops::Range;

use tessera_mqtt::{TopicFilter, TopicName};
use tessera_shard::{RowError, Rows};
use tessera_store_base::payloads::Excerpt;
use tessera_tenancy::TenantId;

use crate::body::DAMAGED;
use crate::message::{Matches, RetainedMessage, Version};
use crate::path::topic_of;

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
    pub messages: Vec<(RetainedMessage, Excerpt, Version)>,
    /// The topic at which the next page begins. A page can be empty and still have it.
    pub next: Option<TopicName>,
    /// How many rows were read for it.
    pub rows_read: usize,
}

/// Reads the wanted bytes of the payloads.
pub(crate) fn with_excerpts(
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
        let version = Version::of(&retained);
        let inline = std::mem::take(&mut retained.message.payload);
        let large = found.unloaded.filter(|_| at + 1 == count);
        match Excerpt::read(rows, tenant, (&inline, large), payload)? {
            Some(excerpt) => {
                // Otherwise its properties would keep the whole row in memory.
                retained.message = retained.message.detached();
                page.messages.push((retained, excerpt, version));
            }
            // The topic has got another message since an earlier step, so the next page reads it again.
            None => page.next = Some(retained.message.topic),
        }
    }
    Ok(page)
}
