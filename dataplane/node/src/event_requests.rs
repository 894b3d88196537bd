//! Carries out the control plane's requests about a tenant's event log, its clients' presence and its event webhooks.

use tessera_events::{Event, LogEvent, LogReaders as _, Webhooks};
use tessera_frontend::{self as frontend, Frontend, LastSeen, LogError};
use tessera_tenancy::event_request::{
    EventPage, EventQuery, EventRequest, EventResponse, ListedEvent, ListedPresence, PresencePage,
    ResendStart, WebhookProgress, WebhookStatus,
};
use tessera_tenancy::{EventCursor, NodeResponse, ObjectId, TenantId};
use tracing::debug;

/// One tenant's events on this node.
pub(crate) struct EventRequests<'a> {
    pub(crate) tenant: TenantId,
    pub(crate) frontend: &'a Frontend,
    pub(crate) webhooks: &'a Webhooks,
}

impl EventRequests<'_> {
    pub(crate) async fn respond(self, request: EventRequest) -> NodeResponse {
        let response = match self.carry_out(request).await {
            Ok(response) => response,
            Err(LogError::Off) => EventResponse::LogOff,
            Err(LogError::Gone) => EventResponse::EventsGone,
            Err(LogError::NotHere) => return NodeResponse::Absent,
            Err(error @ (LogError::UnknownReader | LogError::Unavailable(_))) => {
                debug!(tenant = %self.tenant, %error, "a request about events is not carried out");
                return NodeResponse::Unavailable;
            }
        };
        NodeResponse::Events { response }
    }

    async fn carry_out(&self, request: EventRequest) -> Result<EventResponse, LogError> {
        let (tenant, frontend) = (self.tenant, self.frontend);
        Ok(match request {
            EventRequest::Read(query) => EventResponse::Events(self.read(query).await?),
            EventRequest::Presence { client_id } => {
                presence(frontend.last_seen(tenant, &client_id).await?, None)
            }
            EventRequest::ListPresence {
                after,
                online,
                limit,
            } => {
                let page = frontend
                    .last_seen_page(tenant, after.as_deref(), online, limit as usize)
                    .await?;
                presence(page.clients, page.next)
            }
            EventRequest::WebhookStatus { webhook } => {
                EventResponse::WebhookStatus(WebhookStatus {
                    progress: self.progress(webhook).await?,
                    attempts: self.webhooks.attempts(tenant, webhook),
                })
            }
            EventRequest::Resend { webhook, start } => {
                let to = match start {
                    ResendStart::Oldest => EventCursor::START,
                    ResendStart::At(cursor) => cursor,
                    ResendStart::FromMs(date_ms) => frontend.log_cursor_at(tenant, date_ms).await?,
                };
                frontend.set_log_cursor(tenant, webhook, to).await?;
                self.webhooks.end_pause(tenant, webhook);
                EventResponse::Done
            }
            EventRequest::TestWebhook { webhook } => {
                let attempt = self.webhooks.test(tenant, webhook).await;
                EventResponse::Attempt(attempt.ok_or(LogError::UnknownReader)?)
            }
            EventRequest::ReportSpend(reached) => {
                frontend
                    .note_event(tenant, Event::SpendReached(reached))
                    .await?;
                EventResponse::Done
            }
            EventRequest::ReportIntegration { alert } => {
                frontend.note_event(tenant, alert.into()).await?;
                EventResponse::Done
            }
            EventRequest::Unknown => EventResponse::Unknown,
        })
    }

    async fn read(&self, query: EventQuery) -> Result<EventPage, LogError> {
        let newest_first = query.newest_first;
        let query = frontend::EventQuery {
            from: query.from,
            newest_first,
            types: query.filter.event_type.into_iter().collect(),
            client_id: query.filter.client_id,
            limit: query.limit as usize,
        };
        let found = self.frontend.events(self.tenant, query).await?;
        let listed = |event: LogEvent| ListedEvent {
            cursor: event.cursor,
            json: event.json(),
        };
        let page = EventPage {
            events: found
                .dropped
                .into_iter()
                .chain(found.events)
                .map(listed)
                .collect(),
            next: found.next,
            more: found.has_more,
            end: found.end,
        };
        Ok(page.shortened(newest_first))
    }

    /// `None`: this node has no log of the tenant. It may have sent to the webhook all the same.
    async fn progress(&self, webhook: ObjectId) -> Result<Option<WebhookProgress>, LogError> {
        match self.frontend.log_reader(self.tenant, webhook).await {
            Ok(reader) => Ok(Some(WebhookProgress {
                cursor: reader.cursor,
                backlog: reader.backlog,
            })),
            Err(LogError::Off | LogError::NotHere) => Ok(None),
            Err(error @ (LogError::Gone | LogError::UnknownReader | LogError::Unavailable(_))) => {
                Err(error)
            }
        }
    }
}

fn presence(
    clients: impl IntoIterator<Item = LastSeen>,
    examined_until: Option<String>,
) -> EventResponse {
    let listed = |seen: LastSeen| ListedPresence {
        client_id: seen.client_id,
        online: seen.online,
        since_ms: seen.since_ms,
        username: seen.username,
        address: seen.address,
        cause: seen.last_end.filter(|_| !seen.online).map(|end| end.cause),
    };
    let page = PresencePage {
        clients: clients.into_iter().map(listed).collect(),
        examined_until,
    };
    EventResponse::Presence(page.shortened())
}
