//! Sends a stream of server-sent events (SSE).
//!
//! A stream outlives its route, so it holds none of the permits for requests, but a [`FairPermit`]. A task of its own
//! writes it: so the caller is checked again, and the permit is given back, also if the reader takes nothing.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderName, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt as _};
use serde::Serialize;
use tessera_api_types::Problem;
use tessera_domain::Scope;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use crate::access::caller::authenticate;
use crate::access::visible::{open_organization, open_tenant_uncounted};
use crate::admission::fair_permits::{FairPermit, Holder};
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::single;
use crate::telemetry::request_log::RequestSubject;

/// After this time without a frame, a comment is sent. It keeps proxies from closing the connection.
const HEARTBEAT_EVERY: Duration = Duration::from_secs(15);
/// How often the caller is checked again.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// How long a reader may take to make room for a frame.
const FRAME_LIMIT: Duration = Duration::from_secs(30);
/// Frames that wait for the connection.
const FRAMES_QUEUED_MAX: usize = 16;

/// One block of a stream, as it is written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Frame(String);

impl Frame {
    /// An item. JSON escapes line breaks, so no text in it can begin another field.
    pub(crate) fn data(item: &impl Serialize) -> Self {
        // Serialising the API's types cannot fail: no map has keys that are not text.
        let json = serde_json::to_string(item).unwrap_or_default();
        Self(format!("data: {json}\n\n"))
    }

    /// Only the position at which the reader would resume. The server makes the id, and it has no line break.
    pub(crate) fn id(id: &str) -> Self {
        Self("\n".to_owned()).with_id(id)
    }

    /// The last frame of a stream that is complete.
    pub(crate) fn end() -> Self {
        Self("event: end\ndata: {}\n\n".to_owned())
    }

    pub(crate) fn with_id(self, id: &str) -> Self {
        Self(format!("id: {id}\n{}", self.0))
    }

    fn problem(problem: &Problem) -> Self {
        Self(format!("event: problem\n{}", Self::data(problem).0))
    }

    fn heartbeat() -> Self {
        Self(": heartbeat\n\n".to_owned())
    }
}

/// A request for a stream.
pub(crate) struct Sse {
    app: Arc<App>,
    /// With the key or the cookie that is checked again.
    request: Parts,
}

impl FromRequestParts<Arc<App>> for Sse {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, Infallible> {
        let (app, request) = (app.clone(), parts.clone());
        std::future::ready(Ok(Self { app, request })).await
    }
}

impl Sse {
    /// A header of the request that may be there once.
    pub(crate) fn header(&self, name: &HeaderName) -> Result<Option<&str>, ApiError> {
        single(&self.request, name)
    }

    /// Responds with the frames, for as long as the caller has this scope in the tenant or organization. An error is the
    /// last frame. A stream whose permit is preempted just ends, so that its reader resumes it.
    pub(crate) fn respond(
        self,
        holder: Holder,
        scope: Scope,
        permit: FairPermit,
        frames: BoxStream<'static, Result<Frame, ApiError>>,
    ) -> Response {
        let (sender, mut receiver) = mpsc::channel(FRAMES_QUEUED_MAX);
        let (tasks, stopping) = (self.app.tasks.clone(), self.app.stopping.clone());
        tasks.spawn(async move {
            let refused = first_refusal(|| self.check_caller(holder, scope));
            let sending = stopping.run_until_cancelled(send(frames, refused, &sender));
            if let Some(Err(error)) = permit.run(Box::pin(sending)).await.flatten() {
                let last = Frame::problem(&self.problem(&error));
                let sending = sender.send_timeout(last, FRAME_LIMIT);
                stopping.run_until_cancelled(sending).await;
            }
            drop(permit);
        });
        let frames = stream::poll_fn(move |context| receiver.poll_recv(context));
        let body = Body::from_stream(frames.map(|frame| Ok::<_, Infallible>(frame.0)));
        let headers = [
            (header::CONTENT_TYPE, "text/event-stream"),
            // Without this, nginx holds frames back until its buffer is full.
            (HeaderName::from_static("x-accel-buffering"), "no"),
        ];
        (headers, body).into_response()
    }

    async fn check_caller(&self, holder: Holder, scope: Scope) -> Result<(), ApiError> {
        let _permit = self.app.caller_checks.acquire().await;
        let checking = async {
            let caller = authenticate(&mut self.request.clone(), &self.app).await?;
            let (app, scopes) = (&self.app, scope.into());
            let tx = match holder {
                Holder::Tenant(id, _) => {
                    open_tenant_uncounted(app, &caller, scopes, &id.to_string())
                        .await?
                        .0
                }
                Holder::Organization(id) => {
                    open_organization(app, &caller, scopes, &id.to_string())
                        .await?
                        .0
                }
            };
            Ok(tx.commit().await?)
        };
        let checked = timeout(self.app.database_limit, Box::pin(checking)).await;
        checked.unwrap_or_else(|_| Err(ApiError::unavailable()))
    }

    fn problem(&self, error: &ApiError) -> Problem {
        let about = self.request.extensions.get::<RequestSubject>();
        let id = about.map(|about| about.origin().id).unwrap_or_default();
        error.refusal().problem(self.request.uri.path(), &id)
    }
}

/// Repeats a check until it refuses. A database that does not answer refuses nothing, and so ends no stream.
async fn first_refusal<F>(check: impl Fn() -> F) -> ApiError
where
    F: Future<Output = Result<(), ApiError>>,
{
    loop {
        sleep(CHECK_EVERY).await;
        if let Err(error) = check().await
            && error.is_final()
        {
            return error;
        }
    }
}

/// Sends until the frames end, the caller is refused, or the reader has gone or takes nothing.
async fn send(
    mut frames: impl Stream<Item = Result<Frame, ApiError>> + Unpin,
    refused: impl Future<Output = ApiError>,
    sender: &mpsc::Sender<Frame>,
) -> Result<(), ApiError> {
    let sending = async {
        loop {
            let frame = match timeout(HEARTBEAT_EVERY, frames.next()).await {
                Ok(Some(frame)) => frame?,
                Ok(None) => return Ok(()),
                Err(_silent) => Frame::heartbeat(),
            };
            if sender.send_timeout(frame, FRAME_LIMIT).await.is_err() {
                return Ok(());
            }
        }
    };
    tokio::select! {
        sent = sending => sent,
        error = refused => Err(error),
        () = sender.closed() => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::future::{pending, ready};

    use tessera_api_types::ErrorCode;
    use tokio::time::Instant;

    use super::*;

    #[test]
    fn no_text_of_an_item_begins_another_field() {
        let frame = Frame::data(&"a\r\n\nid: 0").with_id("7");
        assert_eq!(frame.0, "id: 7\ndata: \"a\\r\\n\\nid: 0\"\n\n");
        assert_eq!(Frame::id("7").0, "id: 7\n\n");
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_stream_has_heartbeats_until_its_caller_is_refused() {
        let deleted = ApiError::unauthenticated("the key was deleted");
        let passed = std::iter::repeat_n(Ok(()), 16);
        let checks = RefCell::new(passed.chain([Err(ApiError::unavailable()), Err(deleted)]));
        let refused = first_refusal(|| ready(checks.borrow_mut().next().unwrap()));
        let ((sender, mut receiver), began) = (mpsc::channel(FRAMES_QUEUED_MAX), Instant::now());
        let error = send(stream::pending(), refused, &sender).await.unwrap_err();
        assert_eq!(error.refusal().code, ErrorCode::Unauthenticated);
        assert_eq!(began.elapsed(), 18 * CHECK_EVERY);
        for _ in 0..5 {
            assert_eq!(receiver.try_recv(), Ok(Frame::heartbeat()));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_ends_if_its_reader_takes_nothing_or_has_gone() {
        let ((sender, receiver), began) = (mpsc::channel(FRAMES_QUEUED_MAX), Instant::now());
        let endless = stream::repeat(Ok(Frame::id("7")));
        send(endless, pending(), &sender).await.unwrap();
        assert_eq!(began.elapsed(), FRAME_LIMIT);
        drop(receiver);
        send(stream::pending(), pending(), &sender).await.unwrap();
        assert_eq!(began.elapsed(), FRAME_LIMIT);
    }
}
