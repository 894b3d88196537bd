//! Connects to a server, and defines the types through which an application uses the connection.

use std::sync::{Arc, OnceLock};

use bytes::{Bytes, BytesMut};
use tessera_mqtt::{
    ConnAck, DecodeLimits, Decoder, ForwardedProperties, ForwardedProperty, Message, MqttString,
    Packet, ProtocolVersion, Qos, ReasonCode, SubscribeFilter, SubscriptionOptions, TopicName,
    UnsubscribeFilter, encode,
};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::budget::Charge;
use super::driver::{Driver, Reply, Request};
use super::error::{Closed, ConnectError, RequestError};
use super::machine::{Delivery, Machine, PendingAck, Received, Response, ServerLimits};
use super::options::ConnectOptions;
use super::pings::Pings;
use super::stream::Stream;
use super::transport;

/// Requests that can wait to be sent. Further callers wait until there is room.
const REQUESTS_MAX: usize = 64;
/// The number of packet identifiers. No more messages than this can be unacknowledged at once.
const PACKET_IDS: usize = 65_535;
/// The size of the largest packet that MQTT allows, in bytes.
const PACKET_BYTES_UNLIMITED: u32 = 268_435_460;

/// A connection that the server accepted.
#[derive(Debug)]
pub struct Connected {
    /// Publishes and subscribes. Cloning it is cheap.
    pub client: Client,
    /// The received messages.
    pub messages: Messages,
    /// The server's CONNACK: whether a session was resumed, the client identifier that the server
    /// assigned, and its limits.
    pub acknowledgement: ConnAck,
}

/// The messages received on one connection, in order. The server keeps a message of `QoS` 1 or 2 until it is
/// acknowledged, and sends it again if the session is resumed.
#[derive(Debug)]
pub struct Messages {
    received: mpsc::Receiver<(Delivery, Option<Charge>)>,
    acknowledgements: mpsc::Sender<PendingAck>,
    /// Messages that the application has and that are not acknowledged yet, in order.
    unacknowledged: Vec<PendingAck>,
    closed: Arc<OnceLock<Closed>>,
}

/// Stands for a received message until [`Messages::settle`]. If it is dropped instead, the server keeps the message.
#[derive(Debug)]
pub struct Receipt {
    unacknowledged: Option<PendingAck>,
    charge: Option<Charge>,
}

impl Receipt {
    /// Whether the message has lost its payload and its properties, as [`ReceiveBudget::truncating_above`](super::ReceiveBudget::truncating_above) allows.
    pub fn is_truncated(&self) -> bool {
        self.charge
            .as_ref()
            .is_some_and(|charge| charge.is_truncated)
    }
}

fn with_receipt((delivery, charge): (Delivery, Option<Charge>)) -> (Received, Receipt) {
    let receipt = Receipt {
        unacknowledged: delivery.unacknowledged,
        charge,
    };
    (delivery.received, receipt)
}

impl Messages {
    /// Returns the next message and acknowledges it. Returns `None` when the connection has ended and no
    /// message is left.
    pub async fn next(&mut self) -> Option<Received> {
        let received = self.next_unacknowledged().await;
        self.acknowledge();
        received
    }

    /// Like [`next`](Self::next), but the message is acknowledged only when you call
    /// [`acknowledge`](Self::acknowledge). If this process fails before that, the server sends the message
    /// again when the session is resumed. The server sends no more messages while
    /// [`ConnectOptions::receive_maximum`] of them are unacknowledged.
    pub async fn next_unacknowledged(&mut self) -> Option<Received> {
        let (delivery, _) = self.received.recv().await?;
        self.unacknowledged.extend(delivery.unacknowledged);
        Some(delivery.received)
    }

    /// Acknowledges every message that was returned so far.
    pub fn acknowledge(&mut self) {
        for message in self.unacknowledged.drain(..) {
            // There is room for every packet identifier. If the connection has ended, the server keeps
            // the message.
            self.acknowledgements.try_send(message).unwrap_or_default();
        }
    }

    /// Returns the next message with a receipt, so that a part of a batch can be acknowledged. May be cancelled.
    pub async fn next_with_receipt(&mut self) -> Option<(Received, Receipt)> {
        self.received.recv().await.map(with_receipt)
    }

    /// Like [`next_with_receipt`](Self::next_with_receipt), but returns `None` if no message waits.
    pub fn try_next_with_receipt(&mut self) -> Option<(Received, Receipt)> {
        self.received.try_recv().ok().map(with_receipt)
    }

    /// Acknowledges one message of this connection. MQTT requires the order in which they were received.
    pub fn settle(&self, receipt: Receipt) {
        if let Some(message) = receipt.unacknowledged {
            self.acknowledgements.try_send(message).unwrap_or_default();
        }
    }

    /// Why the connection ended, or `None` while it is open.
    pub fn closed(&self) -> Option<&Closed> {
        self.closed.get()
    }
}

/// Sends requests to the server over one connection. When all clones and the [`Messages`] are dropped,
/// the connection ends with a DISCONNECT.
#[derive(Debug, Clone)]
pub struct Client {
    requests: mpsc::Sender<Request>,
    disconnects: mpsc::Sender<Reply>,
    closed: Arc<OnceLock<Closed>>,
}

/// A message that is queued for sending.
#[derive(Debug)]
pub struct PendingPublish<'a> {
    client: &'a Client,
    response: oneshot::Receiver<Result<Response, RequestError>>,
}

impl PendingPublish<'_> {
    /// Waits for what [`Client::publish`] returns.
    pub async fn acknowledged(self) -> Result<ReasonCode, RequestError> {
        let Self { client, response } = self;
        let response = response.await.map_err(|_| client.closed_error())??;
        let reason = response.codes.first().copied();
        check_reason(reason.unwrap_or(ReasonCode::Success), response.text)
    }
}

impl Client {
    /// Publishes a message and waits for the acknowledgement that its `QoS` requires. `QoS` 0 has none: then
    /// this returns when the message is queued for sending. The reason code says whether there are subscribers.
    pub async fn publish(&self, message: Message) -> Result<ReasonCode, RequestError> {
        self.start_publish(message).await.acknowledged().await
    }

    /// Queues a message without waiting for its acknowledgement. Messages are sent in the order in which these calls return.
    pub async fn start_publish(&self, message: Message) -> PendingPublish<'_> {
        let (reply, response) = oneshot::channel();
        // If the connection has ended, the reply is dropped here, and `acknowledged` says why.
        drop(self.requests.send(Request::Publish(message, reply)).await);
        PendingPublish {
            client: self,
            response,
        }
    }

    /// Like [`Self::publish`], for a message that has only a topic, a payload and a `QoS`.
    pub async fn publish_to(
        &self,
        topic: &str,
        payload: impl Into<Bytes>,
        qos: Qos,
    ) -> Result<ReasonCode, RequestError> {
        self.publish(message_to(topic, payload.into(), qos)?).await
    }

    /// Publishes the response to a request of MQTT 5: to its Response Topic, with its Correlation Data and its `QoS`.
    pub async fn respond(
        &self,
        request: &Message,
        payload: impl Into<Bytes>,
    ) -> Result<ReasonCode, RequestError> {
        let (mut topic, mut correlation) = (None, None);
        for property in request.properties.iter() {
            match property {
                ForwardedProperty::ResponseTopic(text) => topic = Some(text),
                ForwardedProperty::CorrelationData(_) => correlation = Some(property),
                ForwardedProperty::PayloadFormat(_)
                | ForwardedProperty::ContentType(_)
                | ForwardedProperty::User(..) => {}
            }
        }
        let topic = topic
            .ok_or_else(|| RequestError::Invalid("the request has no Response Topic".to_owned()))?;
        let mut response = message_to(topic, payload.into(), request.qos)?;
        response.properties = ForwardedProperties::from_properties(correlation)
            .map_err(|error| RequestError::Invalid(error.to_string()))?;
        self.publish(response).await
    }

    /// Subscribes to one filter and returns the `QoS` that was granted.
    pub async fn subscribe(&self, filter: &str, qos: Qos) -> Result<Qos, RequestError> {
        let options = SubscriptionOptions {
            qos,
            ..SubscriptionOptions::default()
        };
        let filter = SubscribeFilter::new(text(filter)?, options);
        let response = self
            .request(|reply| Request::Subscribe(vec![filter], reply))
            .await?;
        let reason = response
            .codes
            .first()
            .copied()
            .unwrap_or(ReasonCode::UnspecifiedError);
        let granted = check_reason(reason, response.text)?.as_u8();
        Qos::try_from(granted).map_err(|_| RequestError::Invalid("no QoS was granted".to_owned()))
    }

    /// Subscribes to several filters with their options. Returns one reason code for each filter. A refused
    /// filter is not an error: its code says that it was refused.
    pub async fn subscribe_all(
        &self,
        filters: Vec<SubscribeFilter>,
    ) -> Result<Vec<ReasonCode>, RequestError> {
        Ok(self
            .request(|reply| Request::Subscribe(filters, reply))
            .await?
            .codes)
    }

    /// Unsubscribes from one filter.
    pub async fn unsubscribe(&self, filter: &str) -> Result<(), RequestError> {
        let filter = UnsubscribeFilter::new(text(filter)?);
        let response = self
            .request(|reply| Request::Unsubscribe(vec![filter], reply))
            .await?;
        // UNSUBACK has no reason codes in MQTT 3.x.
        let reason = response
            .codes
            .first()
            .copied()
            .unwrap_or(ReasonCode::Success);
        check_reason(reason, response.text).map(|_| ())
    }

    /// Sends PINGREQ and waits for its response. That shows that the server has read all earlier packets, also messages of
    /// `QoS` 0. Tessera answers earlier if these wait for a rate limit for over a second, unless the keep alive is 0.
    pub async fn ping(&self) -> Result<(), RequestError> {
        self.request(Request::Ping).await.map(drop)
    }

    /// Sends DISCONNECT and closes the connection. The server does not publish the will. Requests that the
    /// server has not answered yet fail with an error.
    pub async fn disconnect(&self) {
        let (reply, response) = oneshot::channel();
        // If the connection has ended already, there is nothing to do.
        if self.disconnects.send(reply).await.is_ok() {
            response.await.map(drop).unwrap_or_default();
        }
    }

    /// Why the connection ended, or `None` while it is open.
    pub fn closed(&self) -> Option<&Closed> {
        self.closed.get()
    }

    async fn request(
        &self,
        request: impl FnOnce(Reply) -> Request,
    ) -> Result<Response, RequestError> {
        let (reply, response) = oneshot::channel();
        self.requests
            .send(request(reply))
            .await
            .map_err(|_| self.closed_error())?;
        response.await.map_err(|_| self.closed_error())?
    }

    fn closed_error(&self) -> RequestError {
        RequestError::Closed(self.closed.get().cloned().unwrap_or(Closed::WithoutWord))
    }
}

/// Connects and waits until the server accepts the connection.
///
/// A separate task on the current tokio runtime reads and writes the packets.
pub async fn connect(options: ConnectOptions) -> Result<Connected, ConnectError> {
    connect_in_time(&options, None).await
}

/// Like [`connect`], over a stream that the caller has opened. For `mqtts://` and `wss://`, the stream must be encrypted
/// already: the options for TLS are not used.
pub async fn connect_over(
    options: ConnectOptions,
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> Result<Connected, ConnectError> {
    connect_in_time(&options, Some(Box::new(stream))).await
}

async fn connect_in_time(
    options: &ConnectOptions,
    stream: Option<Box<dyn Stream>>,
) -> Result<Connected, ConnectError> {
    let address = format!("{}:{}", options.server.host(), options.server.port());
    match timeout(options.timeout, open_connection(options, &address, stream)).await {
        Ok(connected) => connected,
        Err(_elapsed) => Err(ConnectError::Timeout {
            address,
            seconds: options.timeout.as_secs(),
        }),
    }
}

async fn open_connection(
    options: &ConnectOptions,
    address: &str,
    stream: Option<Box<dyn Stream>>,
) -> Result<Connected, ConnectError> {
    let connect = options.to_connect()?;
    let version = connect.version;
    let keep_alive = connect.keep_alive_seconds;
    let mut bytes = BytesMut::new();
    encode(&Packet::Connect(Box::new(connect)), version, &mut bytes)?;
    let io = |source| ConnectError::Io {
        address: address.to_owned(),
        source,
    };
    let mut stream = match stream {
        Some(stream) => transport::upgrade(stream, options).await.map_err(io)?,
        None => transport::open(options).await.map_err(io)?,
    };
    stream.write_all(&bytes).await.map_err(io)?;
    stream.flush().await.map_err(io)?;

    // A client cannot tell the server of any other limit, and a session would get the same message again and again.
    let limits = DecodeLimits {
        packet_bytes_max: options.packet_bytes_max,
        ..DecodeLimits::UNLIMITED
    };
    let mut decoder = Decoder::client(version, limits);
    bytes.clear();
    let acknowledgement = read_connack(&mut stream, &mut decoder, &mut bytes)
        .await
        .map_err(|closed| ConnectError::Protocol {
            address: address.to_owned(),
            closed,
        })?;
    if acknowledgement.reason.is_failure() {
        let text = acknowledgement
            .reason_string
            .map(|text| text.as_str().to_owned());
        return Err(ConnectError::Refused {
            reason: acknowledgement.reason,
            text,
        });
    }
    let keep_alive = acknowledgement
        .server_keep_alive_seconds
        .unwrap_or(keep_alive);
    let machine = Machine::new(server_limits(version, &acknowledgement));
    let (requests, asked) = mpsc::channel(REQUESTS_MAX);
    let (deliver, received) = mpsc::channel(options.messages_max);
    let (acknowledgements, acknowledged) = mpsc::channel(PACKET_IDS);
    let closed = Arc::new(OnceLock::new());
    let (disconnects, disconnect_requests) = mpsc::channel(1);
    let socket = (stream, decoder, bytes);
    let driver = Driver::new(
        socket,
        machine,
        Pings::new(keep_alive, options.ping_interval),
        (asked, disconnect_requests),
        (deliver, acknowledged),
        options.budget.clone(),
    );
    tokio::spawn(driver.run(Arc::clone(&closed)));
    Ok(Connected {
        client: Client {
            requests,
            disconnects,
            closed: Arc::clone(&closed),
        },
        messages: Messages {
            received,
            acknowledgements,
            unacknowledged: Vec::new(),
            closed,
        },
        acknowledgement,
    })
}

async fn read_connack(
    stream: &mut Box<dyn Stream>,
    decoder: &mut Decoder,
    bytes: &mut BytesMut,
) -> Result<ConnAck, Closed> {
    loop {
        match decoder.decode(bytes)? {
            Some(Packet::ConnAck(acknowledgement)) => return Ok(*acknowledgement),
            Some(other) => {
                let text = format!("{} before CONNACK", other.packet_type());
                return Err(Closed::Protocol(text));
            }
            None => {}
        }
        if stream.read_buf(bytes).await? == 0 {
            return Err(Closed::WithoutWord);
        }
    }
}

fn server_limits(version: ProtocolVersion, acknowledgement: &ConnAck) -> ServerLimits {
    ServerLimits {
        version,
        receive_maximum: acknowledgement.receive_maximum.get(),
        packet_bytes_max: acknowledgement
            .packet_bytes_max
            .map_or(PACKET_BYTES_UNLIMITED, std::num::NonZeroU32::get),
    }
}

fn text(filter: &str) -> Result<MqttString, RequestError> {
    MqttString::try_from(filter)
        .map_err(|error| RequestError::Invalid(format!("filter {filter:?}: {error}")))
}

fn message_to(topic: &str, payload: Bytes, qos: Qos) -> Result<Message, RequestError> {
    let topic = TopicName::try_from(topic)
        .map_err(|error| RequestError::Invalid(format!("topic {topic:?}: {error}")))?;
    let mut message = Message::new(topic, payload);
    message.qos = qos;
    Ok(message)
}

fn check_reason(reason: ReasonCode, text: Option<String>) -> Result<ReasonCode, RequestError> {
    if reason.is_failure() {
        return Err(RequestError::Refused { reason, text });
    }
    Ok(reason)
}
