//! Lists, reads and purges retained messages, on behalf of the REST API.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join_all;
use tessera_mqtt::{Message, TopicFilter, TopicName};
use tessera_retain::{BrowseRequest, BrowsedPage, LevelPage, PutOutcome, PutRequest, RetainBounds};
use tessera_tenancy::stored::{
    LISTED_PAYLOAD_BYTES_MAX, MessageExcerpt, PAGE_BYTES_MAX, PAYLOAD_PART_BYTES_MAX, REMOVED_MAX,
    StoredResponse, count_within,
};
use tessera_tenancy::{PrincipalId, TenantId};

use super::error::RequestError;
use super::excerpt::ReadTime;
use crate::frontend::Frontend;

/// Pages of the store that one request reads. Such a page ends early at large messages.
const READS_MAX: usize = 16;
/// After so many rows, a request reads no further page of the store.
const ROWS_MAX: usize = 10_000;
/// Commands that a purge has in the tenant's queue at once. The rest of the queue is left to the tenant's devices.
const CLEARS_AT_ONCE: usize = 64;

impl Frontend {
    pub(super) async fn list_retained(
        &self,
        tenant: TenantId,
        filter: TopicFilter,
        from: Option<TopicName>,
        limit: usize,
    ) -> Result<StoredResponse, RequestError> {
        let request = BrowseRequest {
            filter,
            from,
            limit,
            payload: 0..LISTED_PAYLOAD_BYTES_MAX,
        };
        self.show_retained(tenant, request).await
    }

    pub(super) async fn list_retained_levels(
        &self,
        tenant: TenantId,
        prefix: &str,
        from: &str,
        limit: usize,
    ) -> Result<StoredResponse, RequestError> {
        let (retain, now_ms) = (&self.state.retain, self.state.environment.now_ms());
        retain.catch_up(tenant).await?;
        let LevelPage { mut levels, next } =
            retain.levels(tenant, prefix, from, limit, now_ms).await?;
        let left_out = levels.split_off(count_within(&levels, PAGE_BYTES_MAX));
        let next = left_out.into_iter().next().map(|first| first.name).or(next);
        Ok(StoredResponse::RetainedLevels { levels, next })
    }

    pub(super) async fn get_retained(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        offset: usize,
    ) -> Result<StoredResponse, RequestError> {
        let request = BrowseRequest {
            filter: TopicFilter::try_from(topic.as_str())?,
            from: None,
            limit: 1,
            payload: offset..offset.saturating_add(PAYLOAD_PART_BYTES_MAX),
        };
        self.show_retained(tenant, request).await
    }

    /// The store clears the topics by itself, so no subscriber gets a message.
    pub(super) async fn purge_retained(
        &self,
        tenant: TenantId,
        filter: TopicFilter,
        from: Option<TopicName>,
        dry_run: bool,
    ) -> Result<StoredResponse, RequestError> {
        let request = BrowseRequest {
            filter,
            from,
            limit: REMOVED_MAX,
            payload: 0..0,
        };
        let page = self
            .browse_retained(tenant, request, self.state.environment.now_ms())
            .await?;
        let messages = page.messages.into_iter();
        let clears: Vec<_> = messages
            .map(|(found, ..)| clearing(found.message.topic, found.writer))
            .collect();
        let count = match dry_run {
            true => clears.len(),
            false => self.clear_retained(tenant, &clears).await?,
        };
        Ok(StoredResponse::Purged {
            count: u32::try_from(count).unwrap_or(u32::MAX),
            next: page.next.map(|topic| topic.as_str().to_owned()),
        })
    }

    /// Returns how many of the topics still had a message.
    async fn clear_retained(
        &self,
        tenant: TenantId,
        clears: &[PutRequest],
    ) -> Result<usize, RequestError> {
        let mut count = 0;
        for some in clears.chunks(CLEARS_AT_ONCE) {
            let submitted: Vec<_> = some
                .iter()
                .map(|clear| self.state.retain.submit_put(tenant, clear))
                .collect();
            let outcomes = try_join_all(submitted).await?.into_iter();
            count += outcomes
                .filter(|outcome| *outcome == PutOutcome::Cleared { existed: true })
                .count();
        }
        Ok(count)
    }

    async fn show_retained(
        &self,
        tenant: TenantId,
        request: BrowseRequest,
    ) -> Result<StoredResponse, RequestError> {
        let time = ReadTime::now(&self.state.environment);
        let mut page = self.browse_retained(tenant, request, time.now_ms).await?;
        let (mut rights, stored) = (self.state.publisher_rights.of(tenant), page.messages.len());
        page.messages
            .retain(|(found, ..)| !rights.is_purged(found.writer));
        if page.messages.len() < stored {
            // One may have been committed after the search had passed its topic.
            self.state.due_purges.add(tenant);
        }
        let found = page.messages.iter();
        let mut messages: Vec<_> = found
            .map(|(found, payload, version)| MessageExcerpt {
                version: version.0,
                ..time.show(&found.message, payload, found.stored_at_ms, found.left)
            })
            .collect();
        let left_out = messages.split_off(count_within(&messages, PAGE_BYTES_MAX));
        let next = left_out.into_iter().next().map(|first| first.topic);
        Ok(StoredResponse::Retained {
            messages,
            next: next.or_else(|| page.next.map(|topic| topic.as_str().to_owned())),
        })
    }

    /// Sees all that was retained before the call, through any node.
    async fn browse_retained(
        &self,
        tenant: TenantId,
        mut request: BrowseRequest,
        now_ms: u64,
    ) -> Result<BrowsedPage, RequestError> {
        self.state.retain.catch_up(tenant).await?;
        let mut all = BrowsedPage::default();
        for _ in 0..READS_MAX {
            let page = self.state.retain.browse(tenant, &request, now_ms).await?;
            request.limit -= page.messages.len();
            request.from = page.next;
            all.rows_read += page.rows_read;
            all.messages.extend(page.messages);
            if request.from.is_none() || request.limit == 0 || all.rows_read >= ROWS_MAX {
                break;
            }
        }
        all.next = request.from;
        Ok(all)
    }
}

/// The request that clears a topic. The store looks only at its topic.
fn clearing(topic: TopicName, writer: PrincipalId) -> PutRequest {
    PutRequest {
        message: Arc::new(Message::new(topic, Bytes::new())),
        waited: Duration::ZERO,
        sent_at_ms: None,
        writer,
        bounds: RetainBounds::default(),
        has_room: false,
        origin: None,
        if_version: None,
    }
}
