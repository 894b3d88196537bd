//! `/v1/tenants/{tenant}/trace`: a trace is stored nowhere. Its stream takes the nodes' records once a second.

use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use tessera_api_types::{ErrorCode, TraceRecord};
use tessera_domain::Scope;
use tessera_domain::trace::{self, SECONDS_MAX, TraceItem, TraceProgress};
use tessera_tenancy::diagnosis::{
    DiagnosisRequest, DiagnosisResponse, NodeTraceRecord, TracePage, TracedMessage,
};
use tessera_tenancy::{NodeRequestId, TenantId};
use time::OffsetDateTime;
use tokio::time::{Instant, sleep_until};
use utoipa_axum::router::OpenApiRouter;

use crate::admission::fair_permits::Holder;
use crate::app::App;
use crate::error::ApiError;
use crate::events::event_requests::time_of;
use crate::input::extract::{At, Params};
use crate::nodes::node_requests::{ALL_NODES_LIMIT, CollectedResponses};
use crate::random::random_bytes;
use crate::request::read::Read;
use crate::request::sse::{Frame, Sse};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// How often the nodes are asked. A node forgets a trace after five seconds without a request.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// How long they have to respond once the trace runs. The records of a later response are lost.
const ROUND_LIMIT: Duration = Duration::from_secs(3);

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(stream_trace)))
}

/// What to trace, and for how long.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct TraceParams {
    /// Everything about the client with this identifier. Give either this or `filter`.
    client_id: Option<String>,
    /// The messages whose topics match this topic filter.
    filter: Option<String>,
    /// After how many seconds the trace ends: 1 to 600, 600 unless given.
    #[param(minimum = 1, maximum = 600)]
    seconds: Option<u32>,
}

/// Streams what happens to one client, or to the messages of a topic filter, as server-sent events.
///
/// It shows packets in both directions, refused logins, and refused and dropped messages with their reasons, but never a
/// password or a token. It is running on the nodes when the response begins, ends by itself, and cannot be resumed. A node
/// sends 100 records a second, and counts the rest. A tenant has two traces at a time; another one gets 429.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/trace", tag = "diagnosis",
    params(("tenant" = String, Path, description = "Its id or slug"), TraceParams),
    responses((status = 200, content_type = "text/event-stream", body = TraceRecord, description = "The records")))]
async fn stream_trace(
    read: Read,
    sse: Sse,
    At(tenant): At<String>,
    Params(params): Params<TraceParams>,
) -> Result<Response, ApiError> {
    let (tx, row) = read.begin_tenant(Scope::MessagesRead, &tenant).await?;
    tx.commit().await?;
    let (tenant, holder) = (row.id, Holder::from(&row));
    let seconds = params.seconds.unwrap_or(SECONDS_MAX);
    let subject = trace::check(params.client_id, params.filter, seconds)
        .map_err(|fault| ApiError::new(ErrorCode::InvalidParameter, fault))?;
    let permit = read.app.traces.try_acquire(holder)?;
    let (trace, now) = (NodeRequestId::from_bytes(random_bytes()?), Instant::now());
    let mut running = RunningTrace {
        app: read.app,
        tenant,
        request: DiagnosisRequest::Trace { trace, subject },
        progress: TraceProgress::default(),
        asked_at: now,
        ends_at: now + Duration::from_secs(seconds.into()),
    };
    let first = running.start(seconds).await?;
    let frames = stream::iter([first])
        .chain(stream::unfold(running, RunningTrace::next_frames))
        .flat_map(stream::iter)
        .chain(stream::iter([Frame::end()]));
    Ok(sse.respond(holder, Scope::MessagesRead, permit, frames.map(Ok).boxed()))
}

struct RunningTrace {
    app: Arc<App>,
    tenant: TenantId,
    request: DiagnosisRequest,
    progress: TraceProgress,
    asked_at: Instant,
    ends_at: Instant,
}

impl RunningTrace {
    /// Starts the trace on the nodes. Fails if none responds.
    async fn start(&mut self, seconds: u32) -> Result<Vec<Frame>, ApiError> {
        let collected = self.ask_nodes(ALL_NODES_LIMIT).await?;
        let detail = format!("the trace runs for {seconds} s");
        let started = TraceRecord::new("started", OffsetDateTime::now_utc(), detail);
        let items = self
            .progress
            .advance(collected.responses, collected.nodes_missing);
        let records = std::iter::once(started).chain(items.into_iter().map(shape));
        Ok(records.map(|record| Frame::data(&record)).collect())
    }

    /// The frames of the next second. `None`: the last ones were taken.
    async fn next_frames(mut self) -> Option<(Vec<Frame>, Self)> {
        if self.asked_at >= self.ends_at {
            return None;
        }
        sleep_until(self.ends_at.min(self.asked_at + ASK_EVERY)).await;
        self.asked_at = Instant::now();
        // The nodes keep their records for some seconds, so a round that fails ends nothing.
        let items = match self.ask_nodes(ROUND_LIMIT).await {
            Ok(collected) => self
                .progress
                .advance(collected.responses, collected.nodes_missing),
            Err(_) => self.progress.advance_without_nodes(),
        };
        let frames = items.into_iter().map(|item| Frame::data(&shape(item)));
        Some((frames.collect(), self))
    }

    async fn ask_nodes(&self, limit: Duration) -> Result<CollectedResponses<TracePage>, ApiError> {
        let request = (self.request.clone(), limit);
        self.app
            .request_diagnosis(self.tenant, request, page_of)
            .await
    }
}

fn page_of(response: DiagnosisResponse) -> Option<TracePage> {
    let DiagnosisResponse::Trace(page) = response else {
        return None;
    };
    Some(page)
}

fn shape(item: TraceItem) -> TraceRecord {
    let gap = |detail| TraceRecord::new("skipped", OffsetDateTime::now_utc(), detail);
    let (node, mut shown) = match item {
        TraceItem::Record(node, record) => (node, shape_record(*record)),
        TraceItem::Skipped(node, count) => {
            let mut shown = gap(format!("up to {count} records are not shown"));
            shown.count = Some(count);
            (node, shown)
        }
        TraceItem::BeganLate(node) => {
            let detail =
                "a node has begun the trace only now, so some of its records may be missing";
            (node, gap(detail.to_owned()))
        }
        TraceItem::NodesMissing(count) => {
            return gap(format!(
                "{count} of the nodes did not answer, so records may be late or missing"
            ));
        }
    };
    shown.node = Some(node.to_string());
    shown
}

fn shape_record(record: NodeTraceRecord) -> TraceRecord {
    let mut shown = TraceRecord::new(record.kind.as_str(), time_of(record.at_ms), record.detail);
    shown.client_id = record.client_id;
    shown.packet = record.packet;
    shown.packet_id = record.packet_id;
    shown.topic = record.topic;
    shown.reason = record.reason;
    if let Some(message) = record.message {
        (shown.qos, shown.retain) = (Some(message.qos), Some(message.retain));
        shown.payload_bytes = Some(message.payload_bytes);
        match text_of(&message) {
            Some(text) => shown.payload = Some(text.to_owned()),
            None => shown.payload_base64 = Some(STANDARD.encode(&message.payload)),
        }
    }
    shown
}

/// The payload if it is text. One that was cut within a character is text up to that character.
fn text_of(message: &TracedMessage) -> Option<&str> {
    let is_cut = (message.payload.len() as u64) < message.payload_bytes;
    match str::from_utf8(&message.payload) {
        Ok(text) => Some(text),
        Err(error) if is_cut && error.error_len().is_none() => {
            str::from_utf8(&message.payload[..error.valid_up_to()]).ok()
        }
        Err(_) => None,
    }
}
