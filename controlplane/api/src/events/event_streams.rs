//! Follows the event logs of tenants for their streams.
//!
//! ```text
//! node ─ one request a second ─> the tenant's feed ─ its last page ─> each stream of the tenant
//!     └────────────── requests of a stream that is behind that page ──────────┘
//! ```
//! A feed keeps only its last page, and waits for no stream. So a slow reader costs no memory, and misses nothing that the
//! log still has.

use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt as _, TryStreamExt as _};
use tessera_api_types::headers::PAGE_LIMIT_MAX;
use tessera_tenancy::event_request::{EventFilter, EventQuery};
use tessera_tenancy::{EventCursor, TenantId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use crate::app::App;
use crate::app::event_feeds::{FeedPage, FeedState};
use crate::app::read_events::ReadEvents;
use crate::error::ApiError;
use crate::request::sse::Frame;

/// How often a feed asks for new events, and how long a request that has failed waits.
pub(crate) const POLL_EVERY: Duration = Duration::from_secs(1);

/// One stream.
struct Follower {
    app: Arc<App>,
    tenant: TenantId,
    filter: EventFilter,
    position: EventCursor,
    feed: watch::Receiver<FeedState>,
}

/// The frames of all events after `position`. `end` is where the log has ended a moment ago.
pub(crate) fn follow(
    app: &Arc<App>,
    tenant: TenantId,
    filter: EventFilter,
    position: EventCursor,
    end: EventCursor,
) -> BoxStream<'static, Result<Frame, ApiError>> {
    let follower = Follower {
        app: app.clone(),
        tenant,
        filter,
        position,
        feed: subscribe(app, tenant, end),
    };
    let pages = stream::try_unfold(follower, |mut follower| async move {
        let frames = follower.next_frames().await?;
        Ok::<_, ApiError>(frames.map(|frames| (stream::iter(frames).map(Ok), follower)))
    });
    // With this, a reader whose connection breaks before its first event can resume too.
    let first = Frame::id(&position.to_string());
    stream::iter([Ok(first)]).chain(pages.try_flatten()).boxed()
}

/// Starts the tenant's feed at `end` if it has none.
fn subscribe(app: &Arc<App>, tenant: TenantId, end: EventCursor) -> watch::Receiver<FeedState> {
    app.event_feeds.subscribe(tenant, end, |feed| {
        let polling = poll(app.clone(), tenant, end, feed);
        app.tasks
            .spawn(app.stopping.clone().run_until_cancelled_owned(polling));
    })
}

/// Reads the log until the tenant has no stream here, or no log.
async fn poll(
    app: Arc<App>,
    tenant: TenantId,
    mut from: EventCursor,
    feed: watch::Sender<FeedState>,
) {
    let mut due = Instant::now() + POLL_EVERY;
    loop {
        sleep_until(due).await;
        if app.event_feeds.remove_if_unused(tenant, &feed) {
            return;
        }
        let began = Instant::now();
        due = began + POLL_EVERY;
        match read_in_turn(&app, tenant, page_after(from, EventFilter::default())).await {
            Ok(read) if read.next > from => {
                if read.more {
                    due = Instant::now() + began.elapsed();
                }
                let from = std::mem::replace(&mut from, read.next);
                feed.send_modify(|state| *state = Ok(Arc::new(FeedPage { from, read })));
            }
            Err(error) if error.is_final() => {
                app.event_feeds.remove(tenant);
                return feed.send_modify(|state| *state = Err(error));
            }
            Ok(_) | Err(_) => {}
        }
    }
}

/// Without turns, the streams of one customer could take all requests to nodes while those are slow.
async fn read_in_turn(
    app: &App,
    tenant: TenantId,
    query: EventQuery,
) -> Result<ReadEvents, ApiError> {
    let _permit = app.tenant_log_reads.acquire().await;
    app.read_events(tenant, query).await
}

pub(crate) const fn page_after(from: EventCursor, filter: EventFilter) -> EventQuery {
    EventQuery {
        from: Some(from),
        newest_first: false,
        filter,
        limit: PAGE_LIMIT_MAX,
    }
}

impl Follower {
    /// Waits until the log has more after its position. `None`: the process stops.
    async fn next_frames(&mut self) -> Result<Option<Vec<Frame>>, ApiError> {
        loop {
            let page = self.feed.borrow_and_update().clone()?;
            // The first page of a new log does not say that a reader of a former one has missed events.
            let may_be_of_former_log = page.from == EventCursor::START
                && page.from < self.position
                && self.position < page.read.next;
            if self.position < page.from || may_be_of_former_log {
                return self.catch_up().await.map(Some);
            }
            if self.position < page.read.next {
                return Ok(Some(self.advance(&page.read)));
            }
            if self.feed.changed().await.is_err() {
                return Ok(None);
            }
        }
    }

    /// Reads one page for this stream alone. The stream outlasts nodes that do not answer.
    async fn catch_up(&mut self) -> Result<Vec<Frame>, ApiError> {
        let (query, began) = (
            page_after(self.position, self.filter.clone()),
            Instant::now(),
        );
        match read_in_turn(&self.app, self.tenant, query).await {
            Ok(read) if read.next > self.position => {
                // So a long way back leaves the nodes to others for half of the time.
                sleep(began.elapsed()).await;
                return Ok(self.advance(&read));
            }
            Err(error) if error.is_final() => return Err(error),
            Ok(_) | Err(_) => sleep(POLL_EVERY).await,
        }
        Ok(Vec::new())
    }

    /// The frames of a page that begins at its position or before.
    fn advance(&mut self, read: &ReadEvents) -> Vec<Frame> {
        let mut frames = Vec::new();
        for (cursor, event) in &read.events {
            if *cursor > self.position && self.filter.matches(&event.kind, event.subject.as_deref())
            {
                frames.push(Frame::data(event).with_id(&cursor.to_string()));
                self.position = *cursor;
            }
        }
        // A reader with a filter moves on too. Otherwise it would resume at events that have long left the log.
        if self.position < read.next {
            self.position = read.next;
            frames.push(Frame::id(&read.next.to_string()));
        }
        frames
    }
}
