//! One inner connection: the handle of its requests, and the stream that the front end serves.

use std::fmt;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::Mutex;
use tessera_frontend::{DeviceStream, Frontend, HttpLogin, Peer};
use tessera_mqtt::{
    ClientId, ConnAck, Connect, Message, MqttString, PacketId, Password, ProtocolVersion, Qos,
    encoded_publish_len,
};
use tessera_tenancy::message::HTTP_CLIENT_PREFIX;
use tessera_tenancy::{LimitCode, MessageError, MessageErrorCode, PublishResult};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio::sync::{SetOnce, oneshot};
use tokio::time::{Instant, timeout_at};

use crate::protocol::{Outgoing, Protocol, header};
use crate::refusal::{self, of_limit};

/// Bytes of a client identifier. Every server of MQTT must allow so many, so a tenant's limit is hardly lower.
const CLIENT_ID_LEN: usize = 23;

/// What an inner connection logs in with.
#[derive(Debug)]
pub(crate) struct Login {
    pub(crate) username: Option<MqttString>,
    pub(crate) password: Option<Password>,
    pub(crate) peer: Peer,
}

/// An inner connection. It is closed when this is dropped.
#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) id: ClientId,
    pub(crate) login: Arc<Login>,
    /// Counts the requests that have published.
    requests: AtomicU64,
    shared: Arc<Shared>,
}

/// What an accepted connection may do.
#[derive(Debug)]
pub(crate) struct Accepted {
    pub(crate) login: HttpLogin,
    pub(crate) connack: Box<ConnAck>,
}

struct Shared {
    state: Mutex<State>,
    accepted: SetOnce<Result<Accepted, MessageError>>,
}

struct State {
    protocol: Protocol,
    /// The front end's task, while it waits for bytes.
    reader: Option<Waker>,
    /// Between the login and CONNACK.
    login: Option<HttpLogin>,
}

/// The front end's side of an inner connection. It never makes a writer wait.
#[derive(Debug)]
struct Stream(Arc<Shared>);

/// Takes back the unsent messages of a request that is given up.
struct Sending<'a> {
    client: &'a Client,
    request: u64,
    is_complete: bool,
}

impl Client {
    /// Begins to connect. With `session_expiry_seconds` above 0, the session is stored, and resumed if it exists.
    pub(crate) fn open(
        frontend: &Frontend,
        id: ClientId,
        login: Arc<Login>,
        session_expiry_seconds: u32,
    ) -> Self {
        let connect = Connect {
            clean_start: session_expiry_seconds == 0,
            session_expiry_seconds,
            keep_alive_seconds: 0,
            username: login.username.clone(),
            password: login.password.clone(),
            ..Connect::new(ProtocolVersion::V5, Some(id.clone()))
        };
        let state = State {
            protocol: Protocol::new(connect),
            reader: None,
            login: None,
        };
        let shared = Arc::new(Shared {
            state: Mutex::new(state),
            accepted: SetOnce::new(),
        });
        frontend.serve(Stream(Arc::clone(&shared)), login.peer.clone());
        Self {
            id,
            login,
            requests: AtomicU64::new(0),
            shared,
        }
    }

    /// Waits for CONNACK.
    pub(crate) async fn accepted(&self, deadline: Instant) -> Result<&Accepted, MessageError> {
        let waited = timeout_at(deadline, self.shared.accepted.wait()).await;
        let answer = waited.map_err(|_| refusal::not_sent("the login takes too long"))?;
        answer.as_ref().map_err(MessageError::clone)
    }

    /// `None` before CONNACK, and after a refusal.
    pub(crate) fn accepted_now(&self) -> Option<&Accepted> {
        self.shared.accepted.get()?.as_ref().ok()
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.with(|protocol| protocol.is_closed())
    }

    /// Changes the connection's state, and wakes the front end if it has something to read then.
    pub(crate) fn with<T>(&self, change: impl FnOnce(&mut Protocol) -> T) -> T {
        self.shared.with(|state| change(&mut state.protocol))
    }

    /// Publishes messages in their order, and returns a result for each.
    pub(crate) async fn publish(
        &self,
        messages: Vec<Message>,
        deadline: Instant,
    ) -> Result<Vec<PublishResult>, MessageError> {
        let accepted = self.accepted(deadline).await?;
        let request = self.requests.fetch_add(1, Ordering::Relaxed);
        let mut results = Vec::with_capacity(messages.len());
        let mut sendable = Vec::with_capacity(messages.len());
        for (number, message) in (1..=u16::MAX).zip(messages) {
            let (reply, result) = oneshot::channel();
            results.push(result);
            let packet_id = PacketId::new(number).filter(|_| message.qos == Qos::ExactlyOnce);
            match accepted.check(&self.id, &message) {
                Ok(()) => sendable.push(Outgoing {
                    request,
                    message,
                    packet_id,
                    reply,
                }),
                Err(error) => {
                    accepted.login.count_exceeded(error.limit.as_deref());
                    drop(reply.send(Err(error)));
                }
            }
        }
        self.with(|protocol| {
            for outgoing in sendable {
                protocol.publish(outgoing);
            }
        });
        let sending = Sending {
            client: self,
            request,
            is_complete: false,
        };
        Ok(sending.finish(results, deadline).await)
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        self.with(Protocol::close);
    }
}

impl Sending<'_> {
    async fn finish(
        mut self,
        waiting: Vec<oneshot::Receiver<PublishResult>>,
        deadline: Instant,
    ) -> Vec<PublishResult> {
        let mut results = Vec::with_capacity(waiting.len());
        for mut receiver in waiting {
            let result = match timeout_at(deadline, &mut receiver).await {
                Ok(result) => result.ok(),
                Err(_elapsed) => {
                    self.withdraw();
                    receiver.try_recv().ok()
                }
            };
            results.push(result.unwrap_or_else(|| {
                Err(refusal::outcome_unknown("it was not acknowledged in time"))
            }));
        }
        self.is_complete = true;
        results
    }

    fn withdraw(&mut self) {
        if !std::mem::replace(&mut self.is_complete, true) {
            self.client.with(|protocol| protocol.withdraw(self.request));
        }
    }
}

impl Drop for Sending<'_> {
    fn drop(&mut self) {
        self.withdraw();
    }
}

impl Accepted {
    /// The largest PUBLISH packet, in bytes.
    pub(crate) fn packet_bytes_max(&self) -> usize {
        self.connack
            .packet_bytes_max
            .map_or(usize::MAX, |max| max.get() as usize)
    }

    /// Refuses what would end the connection for all its requests. It also refuses what the front end would drop in
    /// silence because it has QoS 0.
    pub(crate) fn check(&self, client: &ClientId, message: &Message) -> Result<(), MessageError> {
        let qos_max = self.connack.maximum_qos;
        if message.qos > qos_max {
            let detail = format!("the tenant's setting maximum_qos is {}", qos_max.as_u8());
            return Err(of_limit(
                "maximum_qos",
                MessageError::invalid("/qos", detail),
            ));
        }
        if message.retain && !self.connack.retain_available {
            let detail = "the tenant's setting retain_available is no";
            return Err(of_limit(
                "retain_available",
                MessageError::invalid("/retain", detail),
            ));
        }
        let len = encoded_publish_len(
            ProtocolVersion::V5,
            message,
            &header(message, PacketId::new(1)),
        );
        let (len, len_max) = (len.unwrap_or(usize::MAX), self.packet_bytes_max());
        if len > len_max {
            let detail = format!(
                "the message has {len} bytes as a packet, and packet_bytes_max is {len_max}"
            );
            let error = MessageError::new(MessageErrorCode::BodyTooLarge, detail);
            return Err(of_limit(LimitCode::PacketBytesMax.name(), error));
        }
        self.check_topic(message)?;
        match message.qos {
            Qos::AtMostOnce => self.check_policy(client, message),
            Qos::AtLeastOnce | Qos::ExactlyOnce => Ok(()),
        }
    }

    pub(crate) fn check_policy(
        &self,
        client: &ClientId,
        message: &Message,
    ) -> Result<(), MessageError> {
        if !self.login.may_publish(client, message) {
            let detail = "the credential's policy does not allow publishing to this topic";
            return Err(MessageError::new(MessageErrorCode::Forbidden, detail));
        }
        Ok(())
    }

    fn check_topic(&self, Message { topic, .. }: &Message) -> Result<(), MessageError> {
        for (limit, count, unit) in [
            (LimitCode::TopicBytesMax, topic.as_bytes().len(), "bytes"),
            (LimitCode::TopicLevelsMax, topic.levels().count(), "levels"),
        ] {
            let (name, max) = (limit.name(), self.login.at_most(limit));
            if count as u64 > max {
                let detail = format!("the topic has {count} {unit}, and {name} is {max}");
                return Err(of_limit(name, MessageError::invalid("/topic", detail)));
            }
        }
        Ok(())
    }
}

impl Shared {
    fn with<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        let result = change(&mut state);
        let is_readable = state.protocol.is_readable();
        let reader = state.reader.take_if(|_| is_readable);
        drop(state);
        if let Some(reader) = reader {
            reader.wake();
        }
        result
    }

    fn end(&self) {
        let cause = "the connection to the node that serves the tenant has ended";
        self.with(|state| state.protocol.end(cause));
        if !self.accepted.initialized() {
            drop(self.accepted.set(Err(refusal::not_sent(cause))));
        }
    }
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shared").finish_non_exhaustive()
    }
}

impl State {
    fn poll_readable(&mut self, cx: &Context<'_>) -> Poll<()> {
        if self.protocol.is_readable() {
            return Poll::Ready(());
        }
        self.reader = Some(cx.waker().clone());
        Poll::Pending
    }

    fn take_connack(&mut self, connack: Box<ConnAck>) -> Result<Accepted, MessageError> {
        match self.login.take() {
            Some(login) if !connack.reason.is_failure() => Ok(Accepted { login, connack }),
            Some(_) | None => {
                let error = refusal::of_connack(&connack);
                self.protocol.end(&error.detail);
                Err(error)
            }
        }
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let mut state = self.0.state.lock();
        state.poll_readable(cx).map(|()| {
            state.protocol.read(into);
            Ok(())
        })
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let answer = self.0.with(|state| {
            let connack = state.protocol.write(bytes)?;
            Some(state.take_connack(connack))
        });
        if let Some(answer) = answer {
            drop(self.0.accepted.set(answer));
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.end();
        Poll::Ready(Ok(()))
    }
}

impl DeviceStream for Stream {
    fn has_buffered_input(&self) -> bool {
        false
    }

    fn has_buffered_output(&self) -> bool {
        false
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        let mut state = self.0.state.lock();
        let mut ready = Ready::EMPTY;
        if interest.is_writable() {
            ready |= Ready::WRITABLE;
        }
        if interest.is_readable() && state.poll_readable(cx).is_ready() {
            ready |= match state.protocol.is_closed() {
                true => Ready::READABLE | Ready::READ_CLOSED,
                false => Ready::READABLE,
            };
        }
        match ready.is_empty() {
            true => Poll::Pending,
            false => Poll::Ready(Ok(ready)),
        }
    }

    fn note_login(&self, login: HttpLogin) {
        self.0.state.lock().login = Some(login);
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.0.end();
    }
}

/// The identifier of an inner connection, made from bytes that nobody can guess.
pub(crate) fn client_id(bytes: &[u8]) -> Result<ClientId, MessageError> {
    let mut text = HTTP_CLIENT_PREFIX.to_owned();
    URL_SAFE_NO_PAD.encode_string(bytes, &mut text);
    text.truncate(CLIENT_ID_LEN);
    ClientId::try_from(text.as_str()).map_err(|error| refusal::not_sent(&error.to_string()))
}

/// Random bytes of the system.
pub(crate) fn random() -> Result<[u8; 16], MessageError> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| refusal::not_sent(&error.to_string()))?;
    Ok(bytes)
}
