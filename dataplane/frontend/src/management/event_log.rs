//! Reads a tenant's event log and sets the cursors of its readers, on behalf of the REST API.
//!
//! Each call is bounded, sees all that was committed before it, and works on any node that has the tenant.

use tessera_events::{Event, LogEvent};
use tessera_inbox::{EventContent, EventSearch, LogState, LoggedEvent, SessionError};
use tessera_tenancy::{CLIENT_ID_LEN_MAX, EventCursor, ObjectId, TenantId};

use crate::event_log::LogError;
use crate::event_log::render::{LastSeen, Renderer};
use crate::frontend::Frontend;

/// Events or clients in one page.
const PAGE_MAX: usize = 1_000;

/// Which events are wanted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EventQuery {
    /// Where the page begins. `None`: at the oldest event, or at the newest.
    pub from: Option<EventCursor>,
    /// The page goes back in time.
    pub newest_first: bool,
    /// Only events of these types. Empty: of all types.
    pub types: Vec<String>,
    /// Only events about this client.
    pub client_id: Option<String>,
    /// How many at most.
    pub limit: usize,
}

/// Some events. Only a bounded number is looked at, so a page may be empty although more follow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventPage {
    /// Stands for the events after [`EventQuery::from`] that have left the log. Only if the oldest come first.
    pub dropped: Option<LogEvent>,
    /// In the order that was asked for.
    pub events: Vec<LogEvent>,
    /// Where the next page begins.
    pub next: EventCursor,
    /// Whether there are events beyond `next`.
    pub has_more: bool,
    /// After the newest event.
    pub end: EventCursor,
}

/// Some clients, in the order of [`tessera_tenancy::client_order`]. It may be empty although more follow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastSeenPage {
    /// When each was last seen.
    pub clients: Vec<LastSeen>,
    /// The client after which the next page begins. `None`: this is the last page.
    pub next: Option<String>,
}

/// How far a reader is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReaderStatus {
    /// After the last event that it has taken.
    pub cursor: EventCursor,
    /// Events after that which the log has, of all types.
    pub backlog: u64,
    /// Before the oldest event that the log has.
    pub oldest: EventCursor,
    /// After the newest one.
    pub end: EventCursor,
}

impl Frontend {
    /// Whether this node runs the readers of the tenant's log.
    pub fn leads_event_log(&self, tenant: TenantId) -> bool {
        self.state.inbox.leads_tenant(tenant)
    }

    /// Adds an event that is about no client to the tenant's log. Without a log it goes to the collectors of events.
    pub async fn note_event(&self, tenant: TenantId, event: Event) -> Result<(), LogError> {
        self.state.note_event(tenant, event).await
    }

    /// One page of events.
    pub async fn events(&self, tenant: TenantId, query: EventQuery) -> Result<EventPage, LogError> {
        let renderer = self.renderer(tenant)?;
        let search = EventSearch {
            from: query.from,
            newest_first: query.newest_first,
            limit: query.limit.min(PAGE_MAX),
        };
        let pick = move |event: LoggedEvent| query.pick(renderer, event);
        let logs = self.state.inbox.event_log();
        let found = logs.search(tenant, search, pick).await?;
        Ok(EventPage {
            dropped: found.gone.map(|gone| renderer.dropped(gone)),
            events: found.events,
            next: found.next,
            has_more: found.has_more,
            end: found.end,
        })
    }

    /// The position before the first event of a date, or of a later one. [`LogError::Gone`]: such an event may have left
    /// the log.
    pub async fn log_cursor_at(
        &self,
        tenant: TenantId,
        date_ms: u64,
    ) -> Result<EventCursor, LogError> {
        self.state.require_log(tenant)?;
        let at_ms = date_ms.saturating_sub_signed(self.state.environment.date_ahead_ms());
        let logs = self.state.inbox.event_log();
        let cursor = logs.cursor_at(tenant, at_ms).await?;
        cursor.ok_or(LogError::Gone)
    }

    /// When a client was last seen. `None`: the log does not know it.
    pub async fn last_seen(
        &self,
        tenant: TenantId,
        client_id: &str,
    ) -> Result<Option<LastSeen>, LogError> {
        let renderer = self.renderer(tenant)?;
        if client_id.len() > CLIENT_ID_LEN_MAX {
            return Ok(None);
        }
        let logs = self.state.inbox.event_log();
        let seen = logs.last_seen(tenant, client_id.as_bytes()).await?;
        Ok(seen.map(|seen| renderer.last_seen(client_id.to_owned(), seen)))
    }

    /// The same for the clients after one, or only for those of them that are online or not.
    pub async fn last_seen_page(
        &self,
        tenant: TenantId,
        after: Option<&str>,
        online: Option<bool>,
        limit: usize,
    ) -> Result<LastSeenPage, LogError> {
        let renderer = self.renderer(tenant)?;
        // Longer identifiers come later, so none follows one that is too long.
        if after.is_some_and(|after| after.len() > CLIENT_ID_LEN_MAX) {
            let (clients, next) = (Vec::new(), None);
            return Ok(LastSeenPage { clients, next });
        }
        let (inbox, after) = (&self.state.inbox, after.map(str::to_owned));
        let page = inbox
            .event_log()
            .last_seen_page(tenant, after, online, limit.clamp(1, PAGE_MAX))
            .await?;
        let clients = page.clients.into_iter();
        Ok(LastSeenPage {
            clients: clients
                .map(|(id, seen)| renderer.last_seen(id, seen))
                .collect(),
            next: page.next,
        })
    }

    /// How far a reader is.
    pub async fn log_reader(
        &self,
        tenant: TenantId,
        reader: ObjectId,
    ) -> Result<ReaderStatus, LogError> {
        let Some(log) = self.open_log(tenant).await? else {
            return Ok(ReaderStatus::WITHOUT_EVENTS);
        };
        let cursor = log.readers.get(&reader);
        Ok(ReaderStatus::of(
            &log,
            cursor.map_or(log.published, |cursor| cursor.position),
        ))
    }

    /// Sets a reader's cursor back or forward. [`EventCursor::START`] stands for the oldest event that the log has.
    pub async fn set_log_cursor(
        &self,
        tenant: TenantId,
        reader: ObjectId,
        to: EventCursor,
    ) -> Result<ReaderStatus, LogError> {
        let log = self.open_log(tenant).await?;
        let readers = self.state.events.log_readers();
        if !readers.is_some_and(|all| all.readers(tenant).contains(&reader)) {
            return Err(LogError::UnknownReader);
        }
        let is_start = to == EventCursor::START;
        let Some(log) = log else {
            return is_start
                .then_some(ReaderStatus::WITHOUT_EVENTS)
                .ok_or(LogError::Gone);
        };
        let to = if is_start { log.oldest } else { to };
        if !(log.oldest..=log.end).contains(&to) {
            return Err(LogError::Gone);
        }
        match self
            .state
            .inbox
            .event_log()
            .set_cursor(tenant, reader, None, to)
            .await
        {
            Ok(()) => Ok(ReaderStatus::of(&log, to)),
            Err(SessionError::Stale) => Err(LogError::Gone),
            Err(error) => Err(error.into()),
        }
    }

    /// `None`: the log is on, but has had no event yet.
    async fn open_log(&self, tenant: TenantId) -> Result<Option<LogState>, LogError> {
        self.state.require_log(tenant)?;
        let log = self.state.inbox.event_log().current_state(tenant).await?;
        Ok(log.filter(|log| log.is_open))
    }

    fn renderer(&self, tenant: TenantId) -> Result<Renderer, LogError> {
        self.state.require_log(tenant)?;
        Ok(Renderer::new(tenant, &self.state.environment))
    }
}

impl EventQuery {
    fn pick(&self, renderer: Renderer, event: LoggedEvent) -> Option<LogEvent> {
        let client = match &event.content {
            EventContent::Client { client, .. } => Some(client),
            EventContent::Note(_) => None,
        };
        if self.client_id.is_some() && self.client_id.as_ref() != client {
            return None;
        }
        let event = renderer.event(event)?;
        let is_wanted =
            self.types.is_empty() || self.types.iter().any(|name| name == event.type_name);
        is_wanted.then_some(event)
    }
}

impl ReaderStatus {
    const WITHOUT_EVENTS: Self = Self {
        cursor: EventCursor::START,
        backlog: 0,
        oldest: EventCursor::START,
        end: EventCursor::START,
    };

    fn of(log: &LogState, cursor: EventCursor) -> Self {
        let next = cursor.max(log.oldest).last_sequence();
        Self {
            cursor,
            backlog: log.end.last_sequence().saturating_sub(next),
            oldest: log.oldest,
            end: log.end,
        }
    }
}
