//! Follows the event logs of all tenants of an organization, for one stream.
//!
//! The stream reads a few logs at a time, those that have waited longest, and reads on only when its reader has taken their
//! events. So neither its memory nor its requests to nodes grow with the number of tenants.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::{self, BoxStream};
use tessera_api_types::{ErrorCode, Event};
use tessera_store::{Tx, View};
use tessera_tenancy::event_request::{EventFilter, EventQuery};
use tessera_tenancy::{EventCursor, OrganizationId, TenantId};
use tokio::time::{Instant, sleep_until, timeout};

use crate::app::App;
use crate::app::read_events::ReadEvents;
use crate::error::ApiError;
use crate::events::event_streams::{POLL_EVERY, page_after};
use crate::events::organization_cursor::{LOGS_MAX, OrganizationCursor};
use crate::request::sse::Frame;

/// Logs that one stream reads at once.
const READS_MAX: usize = 4;
/// A read keeps its permit for at least this time. So a stream reads 100 logs a second at most.
const READ_PACE: Duration = Duration::from_millis(40);
/// After a failure, a log rests this many times as long as its read took. So a lost node delays the other logs little.
const REST_FACTOR: u32 = 5;

/// One stream.
pub(crate) struct OrganizationFollower {
    app: Arc<App>,
    organization: OrganizationId,
    filter: EventFilter,
    /// After the last frame.
    cursor: OrganizationCursor,
    /// When each log is to be read next.
    due: HashMap<TenantId, Instant>,
    listed_at: Instant,
    /// The logs that the stream begins at the end of, while that is not known.
    unknown_ends: Vec<TenantId>,
    /// Positions that were read, each with the event before it unless the filter has left that out.
    unsent: VecDeque<(TenantId, EventCursor, Option<Event>)>,
}

/// The tenants whose logs a stream of the organization follows. Refuses if there are too many.
pub(crate) async fn followed_tenants(
    mut tx: Tx,
    organization: OrganizationId,
) -> Result<Vec<TenantId>, ApiError> {
    let tenants = tx
        .tenants_with_event_log(organization, LOGS_MAX + 1)
        .await?;
    tx.commit().await?;
    if tenants.len() > LOGS_MAX as usize {
        let detail = format!(
            "a stream follows at most {LOGS_MAX} event logs, and this organization has more; use event webhooks"
        );
        return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(tenants)
}

impl OrganizationFollower {
    /// Without `after`, it begins now.
    pub(crate) fn new(
        app: Arc<App>,
        organization: OrganizationId,
        tenants: &[TenantId],
        filter: EventFilter,
        after: Option<OrganizationCursor>,
    ) -> Self {
        let mut follower = Self {
            app,
            organization,
            filter,
            unknown_ends: if after.is_none() {
                tenants.to_vec()
            } else {
                Vec::new()
            },
            cursor: after.unwrap_or_else(|| OrganizationCursor::start(organization)),
            due: HashMap::new(),
            listed_at: Instant::now(),
            unsent: VecDeque::new(),
        };
        follower.follow_only(tenants);
        follower
    }

    /// The frames of the stream. The first has only the position at which it begins.
    pub(crate) async fn open(
        mut self,
    ) -> Result<BoxStream<'static, Result<Frame, ApiError>>, ApiError> {
        // Many logs need more time than a request has. Their stream finds the rest before its first frame.
        if let Ok(found) = timeout(self.app.database_limit / 2, self.find_ends()).await {
            found?;
        }
        let frames = stream::try_unfold((self, true), |(mut follower, is_first)| async move {
            let frame = if is_first {
                follower.find_ends().await?;
                Frame::id(&follower.cursor.to_string())
            } else {
                follower.next_frame().await?
            };
            Ok::<_, ApiError>(Some((frame, (follower, false))))
        });
        Ok(frames.boxed())
    }

    /// If it is cancelled, the next call goes on where this one was.
    async fn find_ends(&mut self) -> Result<(), ApiError> {
        while !self.unknown_ends.is_empty() {
            let rest = self.unknown_ends.len().saturating_sub(READS_MAX);
            let mut reads = Vec::new();
            for tenant in &self.unknown_ends[rest..] {
                reads.push(read_log(
                    &self.app,
                    *tenant,
                    EventQuery::default(),
                    Duration::ZERO,
                ));
            }
            for (tenant, read) in join_all(reads).await {
                let end = match read {
                    Ok(read) => read.end,
                    // The nodes have not heard yet that the log is on.
                    Err(error) if error.refusal().code == ErrorCode::EventLogOff => {
                        EventCursor::START
                    }
                    Err(error) => return Err(error),
                };
                self.cursor.advance(tenant, end);
            }
            self.unknown_ends.truncate(rest);
        }
        Ok(())
    }

    async fn next_frame(&mut self) -> Result<Frame, ApiError> {
        loop {
            let Some((tenant, position, event)) = self.unsent.pop_front() else {
                self.list_tenants_if_due().await?;
                self.read_due_logs().await;
                continue;
            };
            if self.cursor.advance(tenant, position) {
                let id = self.cursor.to_string();
                let Some(mut event) = event else {
                    return Ok(Frame::id(&id));
                };
                event.cursor = Some(id.clone());
                return Ok(Frame::data(&event).with_id(&id));
            }
        }
    }

    /// Notices tenants that have come or gone. While the database does not answer, the stream keeps those that it has.
    async fn list_tenants_if_due(&mut self) -> Result<(), ApiError> {
        if self.listed_at.elapsed() < POLL_EVERY {
            return Ok(());
        }
        let listing = async {
            let tx = self
                .app
                .store
                .begin(View::organization(self.organization))
                .await?;
            followed_tenants(tx, self.organization).await
        };
        let listed = timeout(self.app.database_limit, Box::pin(listing)).await;
        match listed {
            Ok(Ok(tenants)) => self.follow_only(&tenants),
            Ok(Err(error)) if error.is_final() => return Err(error),
            Ok(Err(_)) | Err(_) => {}
        }
        self.listed_at = Instant::now();
        Ok(())
    }

    fn follow_only(&mut self, tenants: &[TenantId]) {
        let due_of = |id: &TenantId| (*id, self.due.get(id).copied().unwrap_or_else(Instant::now));
        self.due = tenants.iter().map(due_of).collect();
        self.cursor.keep_only(tenants);
    }

    /// Reads a page of some logs, or waits until there is something to do.
    async fn read_due_logs(&mut self) {
        let (began, mut reads) = (Instant::now(), Vec::new());
        for tenant in self.longest_due(began) {
            let query = page_after(self.cursor.position(tenant), self.filter.clone());
            reads.push(read_log(&self.app, tenant, query, READ_PACE));
        }
        if reads.is_empty() {
            let next = self
                .due
                .values()
                .copied()
                .fold(self.listed_at + POLL_EVERY, Instant::min);
            return sleep_until(next).await;
        }
        for (tenant, read) in join_all(reads).await {
            let rest = match &read {
                // So a long way back leaves the nodes to others for half of the time.
                Ok(read) if read.more => began.elapsed(),
                Ok(_) => POLL_EVERY,
                Err(_) => POLL_EVERY.max(began.elapsed() * REST_FACTOR),
            };
            self.due.insert(tenant, Instant::now() + rest);
            if let Ok(read) = read {
                for (position, event) in read.events {
                    self.unsent.push_back((tenant, position, Some(event)));
                }
                self.unsent.push_back((tenant, read.next, None));
            }
        }
    }

    fn longest_due(&self, now: Instant) -> Vec<TenantId> {
        let mut due: Vec<_> = self.due.iter().filter(|(_, at)| **at <= now).collect();
        due.sort_unstable_by_key(|(_, at)| **at);
        due.into_iter().take(READS_MAX).map(|(id, _)| *id).collect()
    }
}

/// Reads one page, in turn with the streams of other organizations. It takes at least the time `pace`.
async fn read_log(
    app: &App,
    tenant: TenantId,
    query: EventQuery,
    pace: Duration,
) -> (TenantId, Result<ReadEvents, ApiError>) {
    let _permit = app.organization_log_reads.acquire().await;
    let until = Instant::now() + pace;
    let read = app.read_events(tenant, query).await;
    sleep_until(until).await;
    (tenant, read)
}
