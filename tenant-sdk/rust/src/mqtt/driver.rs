//! The task of one connection. It reads packets from the socket, passes them to the state machine, and writes
//! what the state machine wants to send.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{
    Decoder, EncodeError, Message, Packet, ProtocolVersion, ReasonCode, SubscribeFilter,
    UnsubscribeFilter, remove_invalid_properties,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, ReadHalf, WriteHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep_until, timeout};

use super::budget::{Admission, Charge, ReceiveBudget};
use super::error::{Closed, RequestError};
use super::machine::{Delivery, Effect, Machine, PendingAck, Response};
use super::pings::Pings;
use super::stream::Stream;

/// While more bytes than this wait to be written, the driver accepts no new requests.
const OUT_BYTES_MAX: usize = 256 << 10;
/// Bytes of acknowledgements that may wait to be written. With more, the server does not read, and so is not read either.
const UNSENT_RESPONSE_BYTES_MAX: usize = 1 << 20;
/// A buffer that has held more than this is replaced, so that an idle connection is small.
const KEPT_BUFFER_BYTES_MAX: usize = 64 << 10;
/// Free space in the receive buffer before each read, in bytes.
const READ_BYTES: usize = 16 << 10;
/// How long sending the last bytes and DISCONNECT may take.
const DISCONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the server may take after that to close the connection.
const CLOSE_WAIT_MAX: Duration = Duration::from_secs(1);

/// A request of the application, with the channel for its answer.
#[derive(Debug)]
pub(crate) enum Request {
    Publish(Message, Reply),
    Subscribe(Vec<SubscribeFilter>, Reply),
    Unsubscribe(Vec<UnsubscribeFilter>, Reply),
    Ping(Reply),
}

pub(crate) type Reply = oneshot::Sender<Result<Response, RequestError>>;

type Charged = (Delivery, Option<Charge>);

pub(crate) struct Driver {
    reader: ReadHalf<Box<dyn Stream>>,
    writer: WriteHalf<Box<dyn Stream>>,
    /// TLS and WebSocket may still hold bytes that were written.
    needs_flush: bool,
    decoder: Decoder,
    machine: Machine<Reply>,
    received: BytesMut,
    out: BytesMut,
    /// The length of `out` after the last request.
    requested_bytes: usize,
    admission: Admission,
    requests: mpsc::Receiver<Request>,
    /// A separate channel, so that a disconnect does not wait behind other requests.
    disconnects: mpsc::Receiver<Reply>,
    /// False when every [`super::Client`] was dropped.
    are_requests_open: bool,
    /// Like `are_requests_open`, but false even if abandoned requests still wait for room.
    has_clients: bool,
    deliver: mpsc::Sender<Charged>,
    /// Messages that the application has acknowledged.
    acknowledged: mpsc::Receiver<PendingAck>,
    /// A message that waits until the application takes earlier ones. Until then nothing is read.
    waiting: Option<Charged>,
    pings: Pings<Reply>,
    disconnect_reply: Option<Reply>,
}

/// What happened while the driver waited.
enum Event {
    BytesMoved,
    Acknowledged(PendingAck),
    Request(Request),
    NoClientsLeft,
    Disconnect(Reply),
    TimedOut,
}

impl Driver {
    pub(crate) fn new(
        (stream, decoder, received): (Box<dyn Stream>, Decoder, BytesMut),
        machine: Machine<Reply>,
        pings: Pings<Reply>,
        (requests, disconnects): (mpsc::Receiver<Request>, mpsc::Receiver<Reply>),
        (deliver, acknowledged): (mpsc::Sender<Charged>, mpsc::Receiver<PendingAck>),
        budget: Option<ReceiveBudget>,
    ) -> Self {
        let (reader, writer) = tokio::io::split(stream);
        let version = decoder.version().unwrap_or(ProtocolVersion::V5);
        Self {
            reader,
            writer,
            needs_flush: false,
            decoder,
            machine,
            received,
            out: BytesMut::new(),
            requested_bytes: 0,
            admission: Admission::new(budget, version),
            requests,
            disconnects,
            are_requests_open: true,
            has_clients: true,
            deliver,
            acknowledged,
            waiting: None,
            pings,
            disconnect_reply: None,
        }
    }

    /// Runs until the connection ends. Stores the reason in `closed` before the channels close, so that whoever
    /// sees a closed channel also finds the reason.
    pub(crate) async fn run(mut self, closed: Arc<OnceLock<Closed>>) {
        let how = match self.drive().await {
            Ok(()) => self.disconnect().await,
            Err(how) => how,
        };
        closed.get_or_init(|| how);
        if let Some(reply) = self.disconnect_reply.take() {
            send_reply(reply, Ok(Response::default()));
        }
    }

    /// Returns `Ok` when the application wants to disconnect.
    async fn drive(&mut self) -> Result<(), Closed> {
        loop {
            self.handle_received()?;
            let has_room = self.has_room();
            let may_read = !self.waits_for_application()
                && self.out.len() < self.requested_bytes + UNSENT_RESPONSE_BYTES_MAX;
            let is_abandoned = !(self.are_requests_open && (self.has_clients || has_room));
            self.received.reserve(READ_BYTES);
            let event = tokio::select! {
                read = self.reader.read_buf(&mut self.received), if may_read => {
                    if read? == 0 {
                        return Err(Closed::WithoutWord);
                    }
                    self.pings.extend_deadline(Instant::now());
                    Event::BytesMoved
                }
                written = send(&mut self.writer, &mut self.out, &mut self.needs_flush),
                    if !self.out.is_empty() || self.needs_flush =>
                {
                    written?;
                    self.pings.bytes_sent(Instant::now());
                    Event::BytesMoved
                }
                permit = self.deliver.reserve(), if self.waiting.is_some() => {
                    // If the application dropped its `Messages`, this message is dropped too.
                    if let (Ok(permit), Some(message)) = (permit, self.waiting.take()) {
                        permit.send(message);
                    }
                    Event::BytesMoved
                }
                () = self.admission.wait_for_room(), if self.admission.is_waiting() => Event::BytesMoved,
                Some(message) = self.acknowledged.recv() => Event::Acknowledged(message),
                request = self.requests.recv(), if has_room && self.are_requests_open => {
                    request.map_or(Event::NoClientsLeft, Event::Request)
                }
                reply = self.disconnects.recv(), if self.has_clients => {
                    self.has_clients = reply.is_some();
                    reply.map_or(Event::BytesMoved, Event::Disconnect)
                }
                () = self.deliver.closed(), if is_abandoned => return Ok(()),
                () = sleep_until(self.pings.next()) => Event::TimedOut,
            };
            match event {
                Event::BytesMoved => {}
                Event::Acknowledged(message) => {
                    self.machine.acknowledge(message, &mut self.out)?;
                    self.write_acknowledgements()?;
                }
                Event::Request(request) => self.handle_requests(request),
                Event::NoClientsLeft => self.are_requests_open = false,
                Event::TimedOut => self.handle_timeout()?,
                Event::Disconnect(reply) => {
                    self.disconnect_reply = Some(reply);
                    return Ok(());
                }
            }
        }
    }

    fn has_room(&self) -> bool {
        self.out.len() < OUT_BYTES_MAX && self.machine.has_room()
    }

    const fn waits_for_application(&self) -> bool {
        self.waiting.is_some() || self.admission.is_waiting()
    }

    /// Takes all that wait, so that they share one write.
    fn write_acknowledgements(&mut self) -> Result<(), Closed> {
        while let Ok(message) = self.acknowledged.try_recv() {
            self.machine.acknowledge(message, &mut self.out)?;
        }
        Ok(())
    }

    /// Handles the received packets in order. Stops when a message has to wait for the application.
    fn handle_received(&mut self) -> Result<(), Closed> {
        while self.waiting.is_none()
            && self.admission.admit(&mut self.received)
            && let Some(packet) = self.decode()?
        {
            self.handle_packet(packet)?;
        }
        Ok(())
    }

    /// mosquitto refuses a message above its `message_size_limit` with 0x95 in PUBACK or PUBREC, where the standard does not
    /// allow that code. The decoder is shown 0x80 instead, so that only this message fails, and not the connection.
    fn decode(&mut self) -> Result<Option<Packet>, Closed> {
        let is_too_large = match &mut self.received[..] {
            [0x40 | 0x50, 3, _, _, code @ 0x95, ..]
            | [0x40 | 0x50, 4, _, _, code @ 0x95, 0, ..] => {
                *code = 0x80;
                true
            }
            _ => false,
        };
        let mut packet = self.decode_tolerantly()?;
        if is_too_large && let Some(Packet::PubAck(ack) | Packet::PubRec(ack)) = &mut packet {
            ack.reason = ReasonCode::PacketTooLarge;
        }
        Ok(packet)
    }

    /// A message with an invalid property is received without it.
    fn decode_tolerantly(&mut self) -> Result<Option<Packet>, Closed> {
        let version = self.decoder.version().filter(|version| version.is_v5());
        match (self.decoder.decode(&mut self.received), version) {
            (Err(_), Some(version)) if remove_invalid_properties(&mut self.received) => {
                self.decoder = Decoder::client(version, *self.decoder.limits_mut());
                Ok(self.decoder.decode(&mut self.received)?)
            }
            (decoded, _) => Ok(decoded?),
        }
    }

    fn handle_packet(&mut self, packet: Packet) -> Result<(), Closed> {
        let charge = self.admission.take_charge();
        match self.machine.handle_packet(packet, &mut self.out)? {
            Effect::Nothing => {}
            Effect::PingResponse => {
                if let Some(reply) = self.pings.response_received() {
                    send_reply(reply, Ok(Response::default()));
                }
            }
            Effect::Responded(reply, response) => send_reply(reply, Ok(response)),
            Effect::Ended(how) => return Err(how),
            Effect::Deliver(message) => self.hand_over(message, charge),
        }
        Ok(())
    }

    fn hand_over(&mut self, mut delivery: Delivery, charge: Option<Charge>) {
        let message = &mut delivery.received.message;
        if charge.is_some() {
            // A small message would keep a whole read buffer alive, for which it was not charged.
            *message = message.detached();
            if message.body_bytes() > KEPT_BUFFER_BYTES_MAX {
                self.received = BytesMut::from(&self.received[..]);
            }
        }
        match self.deliver.try_send((delivery, charge)) {
            Ok(()) | Err(mpsc::error::TrySendError::Closed(_)) => {}
            Err(mpsc::error::TrySendError::Full(message)) => self.waiting = Some(message),
        }
    }

    /// Also takes the requests that wait behind the first, so that they share one write.
    fn handle_requests(&mut self, first: Request) {
        self.handle_request(first);
        while self.has_room()
            && let Ok(request) = self.requests.try_recv()
        {
            self.handle_request(request);
        }
        self.requested_bytes = self.out.len();
    }

    fn handle_request(&mut self, request: Request) {
        let out = &mut self.out;
        let refused = match request {
            Request::Publish(message, reply) => match self.machine.publish(message, reply, out) {
                Ok(None) => return,
                Ok(Some(reply)) => return send_reply(reply, Ok(Response::default())),
                Err(refused) => refused,
            },
            Request::Subscribe(filters, reply) => {
                match self.machine.subscribe(filters, reply, out) {
                    Ok(()) => return,
                    Err(refused) => refused,
                }
            }
            Request::Unsubscribe(filters, reply) => {
                match self.machine.unsubscribe(filters, reply, out) {
                    Ok(()) => return,
                    Err(refused) => refused,
                }
            }
            Request::Ping(reply) => match self.machine.ping(out) {
                Ok(()) => return self.pings.ping_sent(Instant::now(), Some(reply)),
                Err(error) => (reply, error),
            },
        };
        let (reply, error): (Reply, EncodeError) = refused;
        send_reply(reply, Err(RequestError::from(error)));
    }

    fn handle_timeout(&mut self) -> Result<(), Closed> {
        let now = Instant::now();
        if self.waits_for_application() {
            // PINGRESP may have arrived already, but nothing is read now.
            self.pings.extend_deadline(now);
        } else if self.pings.is_overdue(now) {
            return Err(Closed::Silent);
        }
        if self.pings.is_due(now) {
            self.machine
                .ping(&mut self.out)
                .map_err(|error| Closed::Protocol(error.to_string()))?;
            self.pings.ping_sent(now, None);
        }
        Ok(())
    }

    /// Sends everything that still waits, then DISCONNECT, and closes the connection.
    async fn disconnect(&mut self) -> Closed {
        if let Err(how) = self.write_acknowledgements() {
            return how;
        }
        let sent = self.machine.disconnect(&mut self.out);
        let close = async {
            self.writer.write_all_buf(&mut self.out).await?;
            self.writer.shutdown().await
        };
        match (sent, timeout(DISCONNECT_TIMEOUT, close).await) {
            (Ok(()), Ok(Ok(()))) => {
                self.wait_for_close().await;
                Closed::ByClient
            }
            (Ok(()), Ok(Err(error))) => error.into(),
            (Ok(()), Err(_elapsed)) => Closed::Silent,
            (Err(error), _) => Closed::Protocol(error.to_string()),
        }
    }

    /// Reads until the server closes its side. Closing a socket with unread bytes resets the connection, and the server
    /// could lose the last acknowledgements and the DISCONNECT.
    async fn wait_for_close(&mut self) {
        let mut nowhere = tokio::io::sink();
        let reading = tokio::io::copy(&mut self.reader, &mut nowhere);
        drop(timeout(CLOSE_WAIT_MAX, reading).await);
    }
}

/// Writes some of `out`, and flushes when nothing is left of it. May be cancelled and called again.
async fn send(
    writer: &mut WriteHalf<Box<dyn Stream>>,
    out: &mut BytesMut,
    needs_flush: &mut bool,
) -> std::io::Result<()> {
    if !out.is_empty() {
        writer.write_buf(out).await?;
        *needs_flush = true;
    }
    if out.is_empty() {
        writer.flush().await?;
        *needs_flush = false;
    }
    Ok(())
}

fn send_reply(reply: Reply, response: Result<Response, RequestError>) {
    // Sending fails if the caller no longer waits. Then nobody needs the answer.
    reply.send(response).map_or_else(drop, drop);
}

#[cfg(test)]
mod tests;
