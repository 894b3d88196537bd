//! The feeds of the tenants that have streams of events in this process. A feed is the last page that was read of a log.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tessera_tenancy::{EventCursor, TenantId};
use tokio::sync::watch;

use crate::app::read_events::ReadEvents;
use crate::error::ApiError;

#[derive(Debug, Default)]
pub(crate) struct EventFeeds(Mutex<HashMap<TenantId, watch::Sender<FeedState>>>);

/// The last page of a feed, or the refusal that has ended it.
pub(crate) type FeedState = Result<Arc<FeedPage>, ApiError>;

#[derive(Debug)]
pub(crate) struct FeedPage {
    /// Where the page begins.
    pub(crate) from: EventCursor,
    pub(crate) read: ReadEvents,
}

impl EventFeeds {
    /// If the tenant has no feed, one begins at `end`, and `start` gets it to fill it.
    pub(crate) fn subscribe(
        &self,
        tenant: TenantId,
        end: EventCursor,
        start: impl FnOnce(watch::Sender<FeedState>),
    ) -> watch::Receiver<FeedState> {
        let mut feeds = self.lock();
        let feed = feeds.entry(tenant).or_insert_with(|| {
            let read = ReadEvents {
                events: Vec::new(),
                next: end,
                more: false,
                end,
            };
            let feed = watch::Sender::new(Ok(Arc::new(FeedPage { from: end, read })));
            start(feed.clone());
            feed
        });
        feed.subscribe()
    }

    /// Streams subscribe under the same lock, so none gets a feed that has ended.
    pub(crate) fn remove_if_unused(
        &self,
        tenant: TenantId,
        feed: &watch::Sender<FeedState>,
    ) -> bool {
        let mut feeds = self.lock();
        feed.is_closed() && feeds.remove(&tenant).is_some()
    }

    pub(crate) fn remove(&self, tenant: TenantId) {
        self.lock().remove(&tenant);
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<TenantId, watch::Sender<FeedState>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
