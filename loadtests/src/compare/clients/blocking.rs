//! One client with a thread of its own. It wakes up as soon as a packet arrives, so it can measure latencies.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use tessera_mqtt::Qos;

use super::arrivals::{check_connack, check_suback};
use super::frames::{Frame, Split};
use super::packets::{self, Session};
use crate::compare::broker::{Broker, Endpoint};

/// How long the next packet may take.
const PACKET_MAX: Duration = Duration::from_secs(15);
/// Bytes that one read returns at most. No packet is longer.
const READ_BYTES_MAX: usize = 64 * 1_024;

#[derive(Debug)]
pub(crate) struct BlockingClient {
    stream: TcpStream,
    /// What was received and not returned yet.
    received: Vec<u8>,
}

impl BlockingClient {
    pub(crate) fn connect(broker: &Broker, name: &str) -> anyhow::Result<Self> {
        Self::connect_to(&broker.into(), Session::Clean, name)
    }

    pub(crate) fn connect_to(
        node: &Endpoint,
        session: Session,
        name: &str,
    ) -> anyhow::Result<Self> {
        let stream = TcpStream::connect(node.port.address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(PACKET_MAX))?;
        let mut client = Self {
            stream,
            received: Vec::new(),
        };
        client.send(&packets::connect(name, session, node.login.as_ref())?)?;
        client.receive(|packet| check_connack(0, packet))??;
        Ok(client)
    }

    pub(crate) fn subscribe(&mut self, filter: &str) -> anyhow::Result<()> {
        self.subscribe_at(filter, Qos::AtMostOnce)
    }

    pub(crate) fn subscribe_at(&mut self, filter: &str, qos: Qos) -> anyhow::Result<()> {
        self.send(&packets::subscribe(1, [filter], qos)?)?;
        self.receive(|packet| check_suback(0, packet))?
    }

    pub(crate) fn send(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        Ok(self.stream.write_all(bytes)?)
    }

    /// Sends DISCONNECT, and waits until the broker closes the connection.
    pub(crate) fn disconnect(mut self) -> anyhow::Result<()> {
        self.send(&packets::disconnect()?)?;
        let read = self.stream.read(&mut [0])?;
        ensure!(read == 0, "the broker sent something after DISCONNECT");
        Ok(())
    }

    /// Waits for the next packet.
    pub(crate) fn receive<T>(&mut self, read: impl Fn(Frame<'_>) -> T) -> anyhow::Result<T> {
        loop {
            match Frame::split(&self.received) {
                Split::Packet(packet, bytes) => {
                    let value = read(packet);
                    self.received.drain(..bytes);
                    return Ok(value);
                }
                Split::Incomplete => self.fill()?,
                Split::Malformed => bail!("a malformed packet has arrived"),
            }
        }
    }

    fn fill(&mut self) -> anyhow::Result<()> {
        let held = self.received.len();
        ensure!(held < READ_BYTES_MAX, "a packet is too long");
        self.received.resize(READ_BYTES_MAX, 0);
        let read = self.stream.read(&mut self.received[held..]);
        self.received
            .truncate(held + read.as_ref().map_or(0, |read| *read));
        let read = read.context("waiting for a packet")?;
        ensure!(read > 0, "the broker closed the connection");
        Ok(())
    }
}
