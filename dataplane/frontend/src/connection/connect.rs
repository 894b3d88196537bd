//! CONNECT: authentication, limits, and the attach to the session.
//!
//! Authentication comes first. A refused client changes nothing, and ends no other connection.

mod admit;
mod attach;
mod inherit;
mod login;
mod open;
mod rate;
mod report;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::{Buf as _, BytesMut};
use futures_util::FutureExt as _;
use tessera_login::{Peer, REFUSAL_STEP};
use tessera_mqtt::{Packet, ReasonCode};
use tessera_session::{ConnectRequest, Event};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, Interest};
use tokio::time::{Instant, timeout};
use tracing::field::Empty;

use self::report::SentNames;
use super::link::{LAST_WRITE_MAX, Link};
use super::scram::Scram;
use super::{End, Serving, Session};
use crate::outbox::buffers;
use crate::state::FrontendState;
use crate::stream::DeviceStream;

/// A connection without a session.
#[derive(Debug)]
pub(super) struct Connecting {
    state: Arc<FrontendState>,
    link: Link,
    peer: Peer,
}

impl Connecting {
    pub(super) fn new(
        state: Arc<FrontendState>,
        stream: Box<dyn DeviceStream>,
        peer: Peer,
    ) -> Self {
        let link = Link::new(&state, stream, peer.address);
        Self { state, link, peer }
    }

    /// Returns the connection with its session. `None`: it has ended without one.
    pub(super) async fn run(mut self: Box<Self>) -> Option<Serving> {
        match self.connect().await {
            Ok(session) => Some(Serving::new(self.state, self.link, session)),
            Err(end) => {
                self.refuse(end).await;
                None
            }
        }
    }

    /// Waits for CONNECT and decides it, within the connect timeout.
    async fn connect(&mut self) -> Result<Box<Session>, End> {
        let time = self.state.session_limits.connect_timeout;
        let state = Arc::clone(&self.state);
        if state.shutdown.is_cancelled() {
            return Err(End::Lost);
        }
        let is_attached = AtomicBool::new(false);
        let too_late = async {
            let _elapsed = timeout(time, state.shutdown.cancelled()).await;
            // The owner of a session must end as such, or its client would stay online.
            if is_attached.load(Ordering::Relaxed) {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            biased;
            // First, because most are accepted without a wait, and so need no timer.
            outcome = self.read_connect(&is_attached) => outcome,
            () = too_late => Err(End::Lost),
        }
    }

    /// `is_attached` is set when the connection owns its session. From then on the future must not be dropped.
    async fn read_connect(&mut self, is_attached: &AtomicBool) -> Result<Box<Session>, End> {
        let (mut scram, began_ms) = (None, self.state.environment.now_ms());
        loop {
            if let Some(packet) = self.link.decode()? {
                let names = SentNames::of(&packet);
                if let Packet::Connect(connect) = &packet
                    && connect.authentication_method.is_some()
                {
                    scram = Some(Box::pin(self.offer_scram(connect)).await?);
                }
                let answer_at = scram.is_some().then(|| Instant::now() + REFUSAL_STEP);
                let event = self.link.handle_packet(packet);
                if let (Err(violation), Some(answer_at)) = (&event, answer_at)
                    && violation.reason == ReasonCode::NotAuthorized
                {
                    // Nor does the time say what was wrong.
                    tokio::time::sleep_until(answer_at).await;
                } else if let (Err(violation), Some(names)) = (&event, &names) {
                    self.report_invalid_connect(names, violation);
                }
                if let Err(violation) = &event
                    && let Some(tenant) = scram.as_deref().and_then(Scram::named_tenant)
                    && self.is_interrupted(Some(tenant), began_ms)
                {
                    // The client is to try again, so it does not get the refusal.
                    self.link
                        .inbound
                        .close(&violation.into(), &mut BytesMut::new());
                }
                // Any other packet belongs to an authentication exchange: its answer is in the write buffer.
                if let Event::Connect(request) = event? {
                    return self.handle_connect(*request, scram, is_attached).await;
                }
                continue;
            }
            self.link.release_unread();
            self.write_all().await?;
            self.link.stream.ready(Interest::READABLE).await?;
            self.read_more().await?;
        }
    }

    async fn handle_connect(
        &mut self,
        request: ConnectRequest,
        scram: Option<Arc<Scram>>,
        is_attached: &AtomicBool,
    ) -> Result<Box<Session>, End> {
        let span = tracing::debug_span!(
            "connect",
            otel.kind = "server",
            messaging.system = "mqtt",
            tessera.tenant = Empty,
            tessera.reason = Empty,
        );
        let version = request.connect.version;
        let outcome = self.open_session(request, scram, &span, is_attached).await;
        let metrics = &self.state.metrics;
        let answer = match &outcome {
            Ok(_) => {
                metrics.connects_accepted.add(1);
                metrics.connections.add(1);
                ReasonCode::Success
            }
            Err(refusal) => refusal.reason,
        };
        metrics.connect_attempts.count(version, answer);
        span.record("tessera.reason", answer.name());
        Ok(outcome?)
    }

    /// Tells the client why, if there is a reason to tell, and closes the stream.
    async fn refuse(&mut self, end: End) {
        tracing::debug!(peer = %self.peer, ?end, "connection ended");
        self.state.metrics.connects_refused.add(1);
        if matches!(end, End::Lost) {
            return;
        }
        self.link.add_last_packet(&end);
        if let Ok(Ok(())) = timeout(LAST_WRITE_MAX, self.write_all()).await {
            self.link.close_stream().await;
        } else {
            tracing::debug!(peer = %self.peer, "the last packets were not written");
        }
    }

    /// Whether this is the node's own connection for HTTP requests.
    fn is_inner(&self) -> bool {
        self.peer.http().is_some()
    }

    /// Returns when the client has closed the connection. If it sends more packets first, which it may do before the
    /// CONNACK (MQTT 5, 3.1.4), this never returns. Cancel safe.
    async fn closed_by_client(&mut self) {
        while self.link.unread.is_empty() {
            let read = match self.link.stream.ready(Interest::READABLE).await {
                Ok(_) => self.read_more().now_or_never(),
                Err(_lost) => return,
            };
            if let Some(Err(_lost)) = read {
                return;
            }
        }
        std::future::pending::<()>().await;
    }

    async fn read_more(&mut self) -> Result<(), End> {
        if self.link.unread.capacity() == 0 {
            self.link.unread = buffers::take_small();
        }
        match self.link.stream.read_buf(&mut self.link.unread).await? {
            0 => Err(End::Lost),
            bytes => {
                self.state.metrics.bytes_received.add(bytes as u64);
                Ok(())
            }
        }
    }

    /// Without a session, no lease and no other connection can forbid a write.
    async fn write_all(&mut self) -> Result<(), End> {
        let link = &mut self.link;
        while !link.unwritten.is_empty() {
            let written = link.stream.write(&link.unwritten).await?;
            if written == 0 {
                return Err(End::Lost);
            }
            link.unwritten.advance(written);
            self.state.metrics.bytes_sent.add(written as u64);
        }
        link.release_unwritten();
        if link.stream.has_buffered_output() {
            link.stream.flush().await?;
        }
        Ok(())
    }
}
