//! Asks nodes about events: only they have a tenant's event log.

use tessera_api_types::{ErrorCode, Event};
use tessera_tenancy::event_request::{EventQuery, EventRequest, EventResponse, ListedEvent};
use tessera_tenancy::{EventCursor, NodeRequestKind, NodeResponse, TenantId};
use time::{Duration, OffsetDateTime};

use crate::app::App;
use crate::app::read_events::ReadEvents;
use crate::error::ApiError;

impl App {
    /// Has a node with the tenant's log carry out a request. Its refusals are errors.
    pub(crate) async fn request_events(
        &self,
        tenant: TenantId,
        request: EventRequest,
    ) -> Result<EventResponse, ApiError> {
        let node = self
            .find_node(tenant, NodeRequestKind::KeepsSessions)
            .await?;
        let kind = NodeRequestKind::Events { request };
        let NodeResponse::Events { response } = self.request_node(Some(tenant), node, kind).await?
        else {
            return Err(unexpected_response());
        };
        refuse_unless_served(&response)?;
        Ok(response)
    }

    /// Has a node do something that has no result.
    pub(crate) async fn order_events(
        &self,
        tenant: TenantId,
        request: EventRequest,
    ) -> Result<(), ApiError> {
        let response = self.request_events(tenant, request).await?;
        (response == EventResponse::Done)
            .then_some(())
            .ok_or_else(unexpected_response)
    }

    /// Reads one page of the tenant's log.
    pub(crate) async fn read_events(
        &self,
        tenant: TenantId,
        query: EventQuery,
    ) -> Result<ReadEvents, ApiError> {
        let EventResponse::Events(page) = self
            .request_events(tenant, EventRequest::Read(query))
            .await?
        else {
            return Err(unexpected_response());
        };
        Ok(ReadEvents {
            events: page.events.iter().map(parse).collect::<Result<_, _>>()?,
            next: page.next,
            more: page.more,
            end: page.end,
        })
    }
}

fn refuse_unless_served(response: &EventResponse) -> Result<(), ApiError> {
    let (code, detail) = if *response == EventResponse::LogOff {
        let detail = "the event log is disabled for this tenant: its setting `event_log` is `off`";
        (ErrorCode::EventLogOff, detail)
    } else if *response == EventResponse::EventsGone {
        let detail = "this position is outside the event log; without `after` and `from_time`, all that the log has is sent again";
        (ErrorCode::EventsGone, detail)
    } else if *response == EventResponse::Unknown {
        let detail = "this request about events is not available until the operator has finished upgrading the cluster";
        (ErrorCode::UpgradeNeeded, detail)
    } else {
        return Ok(());
    };
    Err(ApiError::new(code, detail))
}

/// The refusal for a response that does not belong to its request, as when the tenant has just moved to other nodes.
pub(crate) fn unexpected_response() -> ApiError {
    ApiError::new(
        ErrorCode::NodesUnavailable,
        "this tenant's events are temporarily unavailable",
    )
}

/// Reads a cursor that the caller has given under this name.
pub(crate) fn parse_cursor(name: &str, text: &str) -> Result<EventCursor, ApiError> {
    text.parse().map_err(|_| foreign_cursor(name))
}

pub(crate) fn foreign_cursor(name: &str) -> ApiError {
    let detail = format!("`{name}` is not the `cursor` of an event of this tenant");
    ApiError::new(ErrorCode::InvalidCursor, detail)
}

/// A time that a node has told in Unix milliseconds.
pub(crate) fn time_of(unix_ms: u64) -> OffsetDateTime {
    let since = Duration::milliseconds(i64::try_from(unix_ms).unwrap_or(i64::MAX));
    OffsetDateTime::UNIX_EPOCH.saturating_add(since)
}

fn parse(listed: &ListedEvent) -> Result<(EventCursor, Event), ApiError> {
    let mut event: Event = serde_json::from_str(&listed.json).map_err(|error| {
        tracing::error!(%error, "a node has sent an event that cannot be read");
        ApiError::internal()
    })?;
    event.cursor = Some(listed.cursor.to_string());
    Ok((listed.cursor, event))
}
