//! What operators learn of each request: a log line, its time in the metrics, and a span if traces are on.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use axum::extract::{MatchedPath, RawPathParams, Request};
use axum::http::Method;
use serde::Deserialize;
use tessera_domain::Actor;
use tessera_tenancy::TenantId;
use tokio::time::Instant;
use tracing::Span;
use tracing::field::Empty;
use tracing_opentelemetry::OpenTelemetrySpanExt as _;

use crate::admission::fair_permits::Holder;
use crate::telemetry::metrics::RequestTimes;

/// How the paths begin that only nodes call, each about once a second.
const NODES_PATHS: &str = "/internal/";
/// The routes that load balancers, supervisors and nodes call every few seconds, whatever the answer is.
const PROBES: [&str; 4] = [
    "/healthz",
    "/readyz",
    "/internal/v1/check-in",
    "/internal/v1/knows-nodes",
];
/// The header with which a caller makes the request a part of its own trace (W3C Trace Context).
const TRACE_PARENT: &str = "traceparent";

/// Parts of paths that do not name the object in the log. The tenant has a field of its own, and client identifiers and
/// topics are never logged above DEBUG.
const UNLOGGED_PARTS: [&str; 3] = ["tenant", "client_id", "filter"];

/// Which caller, tenant and object a request is about. Filled in while it is handled, logged at its end.
#[derive(Debug, Clone, Default)]
pub(crate) struct RequestSubject(Arc<SubjectFields>);

#[derive(Debug, Default)]
struct SubjectFields {
    origin: RequestOrigin,
    tenant: OnceLock<TenantId>,
    holder: OnceLock<Holder>,
    actor: OnceLock<Actor>,
    sponsor: OnceLock<Sponsor>,
    name_in_path: OnceLock<String>,
    answered: OnceLock<Object>,
}

/// What the audit log says of a request.
#[derive(Debug, Clone, Default)]
pub(crate) struct RequestOrigin {
    pub(crate) id: String,
    /// Its `operationId`; empty if the API document does not have it.
    pub(crate) operation: String,
    pub(crate) address: Option<IpAddr>,
}

/// The API key or the user of the platform whose sign-in link has opened a session of somebody else.
#[derive(Debug, Clone)]
pub(crate) struct Sponsor {
    pub(crate) actor: Actor,
    pub(crate) name: String,
}

/// What names the resource in an answer.
#[derive(Debug, Deserialize)]
struct Object {
    id: Option<String>,
    #[serde(alias = "username")]
    slug: Option<String>,
    name: Option<String>,
}

impl RequestSubject {
    pub(crate) fn new(origin: RequestOrigin) -> Self {
        Self(Arc::new(SubjectFields {
            origin,
            ..SubjectFields::default()
        }))
    }

    pub(crate) fn origin(&self) -> RequestOrigin {
        self.0.origin.clone()
    }

    /// The tenant that the path or the body names, once it was found.
    pub(crate) fn tenant(&self, id: TenantId) {
        self.0.tenant.get_or_init(|| id);
    }

    /// The tenant or organization that the path names, once the caller was admitted to it.
    pub(crate) fn set_holder(&self, holder: Holder) {
        self.0.holder.get_or_init(|| holder);
    }

    /// Whose share of lasting work the request takes; `None` if it is about the whole platform.
    pub(crate) fn holder(&self) -> Option<Holder> {
        self.0.holder.get().copied()
    }

    /// Notes the sponsor of the session in which the request acts, if that has one.
    pub(crate) fn set_sponsor(&self, sponsor: Option<&Sponsor>) {
        if let Some(sponsor) = sponsor {
            self.0.sponsor.get_or_init(|| sponsor.clone());
        }
    }

    pub(crate) fn sponsor(&self) -> Option<&Sponsor> {
        self.0.sponsor.get()
    }

    /// The key or the user that calls, once it was verified.
    pub(crate) fn actor(&self, actor: Actor) {
        self.0.actor.get_or_init(|| actor);
    }

    /// The variable parts of the path. The last one names the object.
    pub(crate) fn path(&self, parts: &RawPathParams) {
        let named = parts
            .iter()
            .filter(|(part, _)| !UNLOGGED_PARTS.contains(part));
        if let Some((_, name)) = named.last() {
            self.0.name_in_path.get_or_init(|| name.to_owned());
        }
    }

    /// The body of the answer to a write. Only the id and the name are taken from it.
    pub(crate) fn written(&self, body: &str) {
        if let Ok(object) = serde_json::from_str(body) {
            self.0.answered.get_or_init(|| object);
        }
    }

    /// The name and the id of the object, as far as they are known.
    fn object(&self) -> (Option<&str>, Option<&str>) {
        let answered = self.0.answered.get();
        let name = answered.and_then(|object| object.slug.as_ref().or(object.name.as_ref()));
        let name = name.or_else(|| self.0.name_in_path.get());
        (
            name.map(String::as_str),
            answered.and_then(|object| object.id.as_deref()),
        )
    }
}

/// Writes one line when it is dropped: also for a caller who goes away before its answer.
///
/// It holds the route and never the path or the query, in which a secret may stand by mistake. It names the object
/// only after a write has succeeded: then the name is known to be one.
#[derive(Debug)]
pub(crate) struct RequestLog {
    id: String,
    method: Method,
    route: Option<MatchedPath>,
    about: RequestSubject,
    started: Instant,
    status: Option<u16>,
    times: Option<RequestTimes>,
    span: Span,
}

impl RequestLog {
    pub(crate) fn begin(
        id: &str,
        request: &Request,
        about: RequestSubject,
        started: Instant,
    ) -> Self {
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

/// Whether a request says nothing new. Nodes repeat theirs while the database is down, which is logged once elsewhere, and
/// they leave their polls when they stop.
fn is_routine(route: &str, status: Option<u16>) -> bool {
    let is_refused = status.is_some_and(|status| status >= 400 && status != 503);
    PROBES.contains(&route) || (route.starts_with(NODES_PATHS) && !is_refused)
}

impl Drop for RequestLog {
    fn drop(&mut self) {
        let millis = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let route = self.route();
        let tenant = self.about.0.tenant.get().map(tracing::field::display);
        self.span.record("tessera.tenant", &tenant);
        let (api_key, user) = match self.about.0.actor.get() {
            Some(Actor::Key(id)) => (Some(tracing::field::display(id)), None),
            Some(Actor::User(id)) => (None, Some(tracing::field::display(id))),
            None => (None, None),
        };
        let (id, method) = (&self.id, &self.method);
        match self.status {
            status if is_routine(route, status) => {
                tracing::debug!(request_id = id, %method, route, status, millis, "request");
            }
            Some(status) => {
                let has_written = status < 400 && !method.is_safe();
                let (object, object_id) = if has_written {
                    self.about.object()
                } else {
                    (None, None)
                };
                tracing::info!(
                    request_id = id, %method, route, status, millis, tenant, api_key, user, object, object_id, "request"
                );
            }
            None => tracing::info!(
                request_id = id, %method, route, millis, tenant, api_key, user,
                "request whose caller went away before the answer"
            ),
        }
    }
}
