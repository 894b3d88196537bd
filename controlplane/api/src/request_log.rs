//! What operators learn of each request: a log line, its time in the metrics, and a span if traces are on.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use axum::extract::{MatchedPath, Request};
use axum::http::Method;
use tessera_tenancy::{ApiKeyId, TenantId};
use tokio::time::Instant;
use tracing::Span;
use tracing::field::Empty;
use tracing_opentelemetry::OpenTelemetrySpanExt as _;

use crate::metrics::RequestTimes;

/// How the paths begin that only nodes call, each about once a second.
const NODES_PATHS: &str = "/internal/";
/// The header with which a caller makes the request a part of its own trace (W3C Trace Context).
const TRACE_PARENT: &str = "traceparent";

/// Which API key and tenant a request is about. Filled in while it is handled, logged at its end.
#[derive(Debug, Clone, Default)]
pub(crate) struct About(Arc<Known>);

#[derive(Debug, Default)]
struct Known {
    tenant: OnceLock<TenantId>,
    api_key: OnceLock<ApiKeyId>,
}

impl About {
    /// The tenant that the path or the body names, once it was found.
    pub(crate) fn tenant(&self, id: TenantId) {
        self.0.tenant.get_or_init(|| id);
    }

    /// The key of the caller, once it was verified.
    pub(crate) fn api_key(&self, id: ApiKeyId) {
        self.0.api_key.get_or_init(|| id);
    }
}

/// Writes one line when it is dropped: also for a caller who goes away before its answer.
///
/// It holds the route and never the path or the query, in which a secret may stand by mistake.
#[derive(Debug)]
pub(crate) struct RequestLog {
    id: String,
    method: Method,
    route: Option<MatchedPath>,
    about: About,
    started: Instant,
    status: Option<u16>,
    times: Option<RequestTimes>,
    span: Span,
}

impl RequestLog {
    pub(crate) fn begin(id: &str, request: &Request, about: About, started: Instant) -> Self {
        let mut log = Self {
            id: id.to_owned(),
            method: request.method().clone(),
            route: request.extensions().get().cloned(),
            about,
            started,
            status: None,
            times: None,
            span: Span::none(),
        };
        // Nodes keep their requests open while they wait for news, so these times say nothing.
        if !log.route().starts_with(NODES_PATHS) {
            log.times = request.extensions().get().cloned();
            log.span = log.new_span(request);
        }
        log
    }

    pub(crate) fn answered(mut self, status: u16) {
        self.status = Some(status);
        if let Some(times) = &self.times {
            times.note(self.route(), status, self.started.elapsed());
        }
        self.span
            .record("http.response.status_code", i64::from(status));
        if status >= 500 {
            self.span.record("otel.status_code", "error");
        }
    }

    fn route(&self) -> &str {
        self.route.as_ref().map_or("none", MatchedPath::as_str)
    }

    fn new_span(&self, request: &Request) -> Span {
        let span = tracing::debug_span!(
            "request",
            otel.kind = "server",
            otel.name = %format_args!("{} {}", self.method, self.route()),
            otel.status_code = Empty,
            http.request.method = %self.method,
            http.route = self.route(),
            http.response.status_code = Empty,
            tessera.request_id = self.id,
            tessera.tenant = Empty,
        );
        let parent = request.headers().get(TRACE_PARENT);
        if let Some(parent) = parent.and_then(|value| value.to_str().ok()) {
            let headers = HashMap::from([(TRACE_PARENT.to_owned(), parent.to_owned())]);
            let parent =
                opentelemetry::global::get_text_map_propagator(|reader| reader.extract(&headers));
            // It fails if traces are off.
            span.set_parent(parent).unwrap_or_default();
        }
        span
    }
}

impl Drop for RequestLog {
    fn drop(&mut self) {
        let millis = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let route = self.route();
        let tenant = self.about.0.tenant.get().map(tracing::field::display);
        self.span.record("tessera.tenant", &tenant);
        let api_key = self.about.0.api_key.get().map(tracing::field::display);
        let (id, method) = (&self.id, &self.method);
        match self.status {
            Some(status) if status < 400 && route.starts_with(NODES_PATHS) => {
                tracing::debug!(request_id = id, %method, route, status, millis, "request");
            }
            Some(status) => {
                tracing::info!(
                    request_id = id, %method, route, status, millis, tenant, api_key, "request"
                );
            }
            None => tracing::info!(
                request_id = id, %method, route, millis, tenant, api_key,
                "request whose caller went away before the answer"
            ),
        }
    }
}
