//! `/v1/tenants/{tenant}/events`: the tenant's event log, as a list and as a stream. `/v1/organizations/{organization}/events`:
//! the logs of all its tenants, as one stream.

use axum::http::HeaderName;
use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ErrorCode, Event, Page};
use tessera_domain::Scope;
use tessera_tenancy::event_request::{EventFilter, EventQuery};
use tessera_tenancy::object::LOG_EVENT_TYPES;
use tessera_tenancy::{CLIENT_ID_LEN_MAX, EventCursor};
use utoipa_axum::router::OpenApiRouter;

use super::clients::find_tenant;
use crate::admission::fair_permits::Holder;
use crate::error::ApiError;
use crate::events::event_requests::{foreign_cursor, parse_cursor};
use crate::events::event_streams::follow;
use crate::events::organization_cursor::OrganizationCursor;
use crate::events::organization_streams::{OrganizationFollower, followed_tenants};
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::request::sse::Sse;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_events))
        .routes(routes!(stream_events))
        .routes(routes!(stream_organization_events));
    Resource::new(operations)
}

/// Which events, and in which order.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct EventListParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those that came after the event with this `cursor`.
    after: Option<String>,
    /// Only those of this type.
    #[serde(rename = "type")]
    event_type: Option<String>,
    /// Only those about this client.
    client_id: Option<String>,
    /// Which come first; the oldest unless given.
    #[param(value_type = Option<String>)]
    order: Option<Order>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Order {
    Oldest,
    Newest,
}

/// Which events.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct EventStreamParams {
    /// Begins after the event with this `cursor`. Without it, the stream begins now.
    after: Option<String>,
    /// Only those of this type.
    #[serde(rename = "type")]
    event_type: Option<String>,
    /// Only those about this client.
    client_id: Option<String>,
}

/// Lists the events that a tenant's log has.
///
/// The events of each client are in their true order. A node examines 5,000 events for one page, so a page may be empty and
/// yet have a `next_cursor`. If events after `after` have left the log, the list of the oldest begins with one of the type
/// `tessera.events.dropped.v1`, whatever the filters are. 409 `event_log_off`: the tenant has no log.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/events", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"), EventListParams),
    responses((status = 200, body = Page<Event>, description = "A page")))]
async fn list_events(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<EventListParams>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::EventsRead, &tenant).await?;
    let filter = check_filter(params.event_type, params.client_id)?;
    let after = params
        .after
        .map(|text| parse_cursor("after", &text))
        .transpose()?;
    let newest_first = params.order == Some(Order::Newest);
    let name =
        format!("events of {tenant} after {after:?} with {filter:?}, newest first: {newest_first}");
    let (limit, cursor) = (params.limit, params.cursor);
    let paging = Paging::new(&read.app, name, ListParams { limit, cursor })?;
    let first = after.filter(|_| !newest_first);
    let query = EventQuery {
        from: paging.after.parse().ok().or(first),
        newest_first,
        filter,
        limit: paging.limit(),
    };
    let mut found = read.app.read_events(tenant, query).await?;
    if let Some(after) = after.filter(|_| newest_first) {
        found.events.retain(|(cursor, _)| *cursor > after);
        found.more &= found.next > after;
    }
    let end = found.more.then(|| found.next.to_string());
    let key_of = |(cursor, _): &(EventCursor, Event)| cursor.to_string();
    Ok(Json(paging.page_until(found.events, end, key_of, |(_, event)| event)).into_response())
}

/// Follows a tenant's event log, as server-sent events.
///
/// The `id` of each is its `cursor`. A reader that connects again with the last one misses nothing; if events have left the
/// log meanwhile, it gets one of the type `tessera.events.dropped.v1`. A stream that must end says why in an event named
/// `problem`. 409 `event_log_off`: the tenant has no log. 429: it has 10 streams already, or its organization has its share.
///
/// The first block has only an `id`: the position of the stream. After 15 seconds without an event comes the comment
/// `heartbeat`. A reader that takes nothing for 30 seconds is disconnected.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/events/stream", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"), EventStreamParams,
        ("Last-Event-ID" = Option<String>, Header, description = "The last `id` that was received. It overrides `after`")),
    responses((status = 200, content_type = "text/event-stream", body = Event, description = "The events")))]
async fn stream_events(
    read: Read,
    sse: Sse,
    At(tenant): At<String>,
    Params(params): Params<EventStreamParams>,
) -> Result<Response, ApiError> {
    let (tx, row) = read.begin_tenant(Scope::EventsRead, &tenant).await?;
    tx.commit().await?;
    let (tenant, holder) = (row.id, Holder::from(&row));
    let filter = check_filter(params.event_type, params.client_id)?;
    let (name, given) = resumed_after(&sse, params.after.as_deref())?;
    let given = given.map(|text| parse_cursor(name, text)).transpose()?;
    let permit = read.app.event_streams.try_acquire(holder)?;
    let end = read
        .app
        .read_events(tenant, EventQuery::default())
        .await?
        .end;
    let position = given.unwrap_or(end);
    // Such a stream would stay silent, and its reader would think that nothing happens.
    if position > end && end != EventCursor::START {
        return Err(foreign_cursor(name));
    }
    let frames = follow(&read.app, tenant, filter, position, end);
    Ok(sse.respond(holder, Scope::EventsRead, permit, frames))
}

/// Follows the event logs of all tenants of an organization, as server-sent events.
///
/// It is resumed like the stream of a tenant, but has cursors of its own, which grow by 19 characters with each tenant. The
/// `source` of an event names its tenant. Tenants without a log are left out, and one that gets a log later is followed from
/// its oldest event. 403 `quota_exceeded`: more than 1,000 tenants have a log. 429: the organization has 10 such streams
/// already, or its share of all streams.
///
/// Send a long cursor as `Last-Event-ID`, and not as `after`. There is no order between tenants. A tenant that leaves or
/// switches its log off is left out without a notice. A log that cannot be read is caught up later.
#[utoipa::path(get, path = "/v1/organizations/{organization}/events/stream", tag = "events",
    params(("organization" = String, Path, description = "Its id or slug"), EventStreamParams,
        ("Last-Event-ID" = Option<String>, Header, description = "The last `id` that was received. It overrides `after`")),
    responses((status = 200, content_type = "text/event-stream", body = Event, description = "The events")))]
async fn stream_organization_events(
    read: Read,
    sse: Sse,
    At(organization): At<String>,
    Params(params): Params<EventStreamParams>,
) -> Result<Response, ApiError> {
    let (tx, row) = read
        .begin_organization(Scope::EventsRead, &organization)
        .await?;
    let tenants = followed_tenants(tx, row.id).await?;
    let filter = check_filter(params.event_type, params.client_id)?;
    let (name, given) = resumed_after(&sse, params.after.as_deref())?;
    let foreign = || {
        let detail =
            format!("`{name}` is not a whole `cursor` from the stream of this organization");
        ApiError::new(ErrorCode::InvalidCursor, detail)
    };
    let after = given
        .map(|text| OrganizationCursor::parse(row.id, text).ok_or_else(foreign))
        .transpose()?;
    let holder = Holder::Organization(row.id);
    let permit = read.app.event_streams.try_acquire(holder)?;
    let frames = OrganizationFollower::new(read.app, row.id, &tenants, filter, after)
        .open()
        .await?;
    Ok(sse.respond(holder, Scope::EventsRead, permit, frames))
}

/// The name under which the caller gives the cursor that a stream begins after, and its text.
fn resumed_after<'a>(
    sse: &'a Sse,
    after: Option<&'a str>,
) -> Result<(&'static str, Option<&'a str>), ApiError> {
    Ok(match sse.header(&LAST_EVENT_ID)? {
        Some(id) if !id.is_empty() => ("Last-Event-ID", Some(id)),
        Some(_) | None => ("after", after),
    })
}

fn check_filter(
    event_type: Option<String>,
    client_id: Option<String>,
) -> Result<EventFilter, ApiError> {
    let fault = if event_type
        .as_deref()
        .is_some_and(|name| !LOG_EVENT_TYPES.contains(&name))
    {
        format!("`type` must be one of {}", LOG_EVENT_TYPES.join(", "))
    } else if client_id
        .as_ref()
        .is_some_and(|id| !(1..=CLIENT_ID_LEN_MAX).contains(&id.chars().count()))
    {
        format!("`client_id` must have 1 to {CLIENT_ID_LEN_MAX} characters")
    } else {
        return Ok(EventFilter {
            event_type,
            client_id,
        });
    };
    Err(ApiError::new(ErrorCode::InvalidParameter, fault))
}
