//! The sockets of all clients of a scenario, served by one thread.
//!
//! A scenario implements [`Clients`]: it gets each packet and appends its answers to [`Outboxes`]. What was appended
//! while several packets were handled is written at once.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use mio::{Events, Interest, Poll, Token, Waker};

use super::frames::{Frame, Split};
use super::stream::Stream;
use super::websocket::WebSocket;
use crate::compare::broker::{Carrier, Port};

/// Bytes that one read returns at most. A longer packet needs [`Connections::allow_payload`].
const READ_BYTES_MAX: usize = 256 * 1024;
/// Sockets that one turn serves at most.
const EVENTS_MAX: usize = 256;
/// After this many connections the clients use the next address of this machine, because ports run out.
const PORTS_PER_ADDRESS: u32 = 20_000;
/// The clients use 127.0.0.1 to 127.0.0.200, and begin again.
const ADDRESSES: u32 = 200;
/// A turn ends at least so often, so that its caller can look at the clock.
const TURN_MAX: Duration = Duration::from_millis(10);
/// The token of the waker. Those of sockets are the numbers of their clients.
const WAKER: Token = Token(usize::MAX);

/// What a scenario does with packets.
pub(crate) trait Clients {
    /// A packet from the broker has arrived at this client.
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()>;

    /// The broker has closed the connection of this client.
    fn handle_end(&mut self, client: usize) -> anyhow::Result<()> {
        bail!("the broker closed the connection of client {client}")
    }
}

/// Bytes that wait to be written, for each client.
#[derive(Debug, Default)]
pub(crate) struct Outboxes {
    waiting: Vec<Vec<u8>>,
    /// Clients whose bytes were not tried to write yet.
    changed: Vec<usize>,
}

impl Outboxes {
    /// Append bytes here to send them to the broker.
    pub(crate) fn of(&mut self, client: usize) -> &mut Vec<u8> {
        let waiting = &mut self.waiting[client];
        // If older bytes wait, the socket is full, and an event will come when it is not.
        if waiting.is_empty() {
            self.changed.push(client);
        }
        waiting
    }
}

#[derive(Debug, Default)]
struct Connection {
    /// `None` after its end.
    stream: Option<Stream>,
    /// The beginning of a packet whose rest has not arrived yet.
    partial: Vec<u8>,
    /// `None` without WebSocket.
    websocket: Option<WebSocket>,
}

/// All connections of a scenario. Clients are numbered from 0 in the order in which they were opened.
#[derive(Debug)]
pub(crate) struct Connections {
    poll: Poll,
    connections: Vec<Connection>,
    pub(crate) out: Outboxes,
    events: Events,
    buffer: Vec<u8>,
    opened: u32,
}

impl Connections {
    pub(crate) fn new() -> anyhow::Result<Self> {
        Ok(Self {
            poll: Poll::new()?,
            connections: Vec::new(),
            out: Outboxes::default(),
            events: Events::with_capacity(EVENTS_MAX),
            buffer: vec![0; READ_BYTES_MAX],
            opened: 0,
        })
    }

    /// Makes room for messages with a payload of this size.
    pub(crate) fn allow_payload(&mut self, bytes: usize) {
        self.buffer.resize(READ_BYTES_MAX + bytes, 0);
    }

    /// How many clients there are, with those whose connections have ended.
    pub(crate) const fn len(&self) -> usize {
        self.connections.len()
    }

    /// Lets another thread end the wait of a turn. There may be only one.
    pub(crate) fn waker(&self) -> anyhow::Result<Waker> {
        Ok(Waker::new(self.poll.registry(), WAKER)?)
    }

    /// Opens the connection of the next client, and sends these bytes first. Returns its number.
    pub(crate) fn open(&mut self, broker: &Port, first: &[u8]) -> anyhow::Result<usize> {
        let client = self.connections.len();
        self.out.waiting.push(Vec::new());
        self.connections.push(Connection::default());
        self.open_again(client, broker, first)?;
        Ok(client)
    }

    /// Opens a new connection for a client whose last one has ended.
    pub(crate) fn open_again(
        &mut self,
        client: usize,
        broker: &Port,
        first: &[u8],
    ) -> anyhow::Result<()> {
        let mut stream = Stream::open(source(self.opened), broker)
            .with_context(|| format!("connecting to {broker:?}"))?;
        self.opened = self.opened.wrapping_add(1);
        let interest = Interest::READABLE | Interest::WRITABLE;
        let registry = self.poll.registry();
        registry.register(stream.socket(), Token(client), interest)?;
        let websocket = match &broker.carrier {
            Carrier::Tcp | Carrier::Tls(_) => None,
            Carrier::WebSocket => Some(WebSocket::default()),
        };
        self.connections[client] = Connection {
            stream: Some(stream),
            partial: Vec::new(),
            websocket,
        };
        self.out.of(client).extend_from_slice(first);
        Ok(())
    }

    /// Serves all clients until `is_done`. Returns an error if that takes longer than `limit`.
    pub(crate) fn serve_until<C: Clients>(
        &mut self,
        clients: &mut C,
        limit: Duration,
        is_done: impl Fn(&C) -> bool,
    ) -> anyhow::Result<()> {
        let deadline = Instant::now() + limit;
        while !is_done(clients) {
            ensure!(
                Instant::now() < deadline,
                "the broker has not done it within {limit:?}"
            );
            self.turn(clients)?;
        }
        Ok(())
    }

    /// Serves all clients for this time.
    pub(crate) fn serve_for(
        &mut self,
        clients: &mut impl Clients,
        time: Duration,
    ) -> anyhow::Result<()> {
        let deadline = Instant::now() + time;
        while Instant::now() < deadline {
            self.turn(clients)?;
        }
        Ok(())
    }

    /// Writes what waits, and handles what has arrived.
    pub(crate) fn turn(&mut self, clients: &mut impl Clients) -> anyhow::Result<()> {
        self.write_changed()?;
        match self.poll.poll(&mut self.events, Some(TURN_MAX)) {
            Err(error) if error.kind() != ErrorKind::Interrupted => {
                return Err(error).context("waiting for the sockets");
            }
            Ok(()) | Err(_) => {}
        }
        let events = std::mem::replace(&mut self.events, Events::with_capacity(0));
        for event in events.iter().filter(|event| event.token() != WAKER) {
            let Token(client) = event.token();
            if event.is_writable() {
                self.write(client)?;
            }
            if event.is_readable() || event.is_read_closed() || event.is_error() {
                while self.read(client, clients)? {}
            }
        }
        self.events = events;
        self.write_changed()
    }

    /// Returns whether there may be more to read.
    fn read(&mut self, client: usize, clients: &mut impl Clients) -> anyhow::Result<bool> {
        let connection = &mut self.connections[client];
        let Some(stream) = &mut connection.stream else {
            return Ok(false);
        };
        let held = connection.partial.len();
        self.buffer[..held].copy_from_slice(&connection.partial);
        let read = match stream.read(&mut self.buffer[held..]) {
            Ok(0) => {
                self.close(client);
                clients.handle_end(client)?;
                return Ok(false);
            }
            Ok(read) => read,
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(false),
            Err(error) => return Err(error).with_context(|| format!("reading of client {client}")),
        };
        let end = held + read;
        let may_have_more = end == self.buffer.len() || !stream.reads_all();
        let kept = match &mut connection.websocket {
            Some(websocket) => websocket.unwrap(&mut self.buffer[held..end])?,
            None => read,
        };
        let mut rest = &self.buffer[..held + kept];
        loop {
            match Frame::split(rest) {
                Split::Packet(packet, bytes) => {
                    clients.handle_packet(client, packet, &mut self.out)?;
                    rest = &rest[bytes..];
                }
                Split::Incomplete => break,
                Split::Malformed => bail!("client {client} received a malformed packet"),
            }
        }
        ensure!(rest.len() < self.buffer.len(), "a packet is too long");
        connection.partial.clear();
        connection.partial.extend_from_slice(rest);
        Ok(may_have_more)
    }

    fn write_changed(&mut self) -> anyhow::Result<()> {
        let mut changed = std::mem::take(&mut self.out.changed);
        for client in changed.drain(..) {
            self.write(client)?;
        }
        // Nothing was appended in between, so the list can be used again.
        self.out.changed = changed;
        Ok(())
    }

    /// If the socket is full, an event comes when it is not any more.
    fn write(&mut self, client: usize) -> anyhow::Result<()> {
        let waiting = &mut self.out.waiting[client];
        let connection = &mut self.connections[client];
        let Some(stream) = &mut connection.stream else {
            waiting.clear();
            return Ok(());
        };
        loop {
            let bytes = match &mut connection.websocket {
                Some(websocket) => websocket.wrap(waiting),
                None => &mut *waiting,
            };
            // With TLS, encrypted bytes may still wait when all others are written.
            let result = match bytes.is_empty() {
                true => stream.flush().map(|()| 0),
                false => stream.write(bytes),
            };
            match result {
                Ok(0) => return Ok(()),
                Ok(written) => drop(bytes.drain(..written)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) => {
                    return Err(error).with_context(|| format!("writing of client {client}"));
                }
            }
        }
    }

    fn close(&mut self, client: usize) {
        self.connections[client] = Connection::default();
        self.out.waiting[client].clear();
    }
}

/// The address of this machine that a connection comes from.
fn source(opened: u32) -> Ipv4Addr {
    let number = 1 + opened / PORTS_PER_ADDRESS % ADDRESSES;
    Ipv4Addr::from_bits(Ipv4Addr::new(127, 0, 0, 0).to_bits() + number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_come_from_the_next_address_before_ports_run_out() {
        let source = |opened| source(opened).octets()[3];
        assert_eq!([0, 19_999, 20_000, 3_999_999].map(source), [1, 1, 2, 200]);
        assert_eq!(source(4_000_000), 1);
    }
}
