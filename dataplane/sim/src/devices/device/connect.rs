//! How a client connects: with a new session, to its old session, or taking over its own connection.

use std::num::NonZeroU16;
use std::pin::pin;

use tessera_mqtt::{
    ClientId, ConnAck, Connect, Message, Packet, ProtocolVersion, Qos, TopicName, Will,
};
use tokio::time::Instant;

use super::{Device, RETRY};
use crate::contract::{self, Act, Client, End};
use crate::devices::client_connection::ClientConnection;
use crate::devices::session::{Session, payload};
use crate::devices::{DeviceError, World, names};

impl<W: World> Device<W> {
    /// Connects, taking over the present connection if there is one.
    pub(super) async fn connect_or_wait(&mut self) -> Result<(), DeviceError> {
        if !self.connect().await? && self.connection.is_none() {
            tokio::time::sleep(RETRY).await;
        }
        Ok(())
    }

    async fn connect(&mut self) -> Result<bool, DeviceError> {
        let client = (self.tenant, Client(self.number));
        let opened =
            ClientConnection::open(&*self.world, &mut self.rng, client, self.kind.version).await;
        let Some(mut connection) = opened else {
            return Ok(false);
        };
        self.stop_waiting();
        let (connect, request) = self.request()?;
        let is_clean = request.clean_start;
        self.offline_since.get_or_insert_with(Instant::now);
        let connecting = connection.connect(connect, request);
        let (connack, answers) = self.read_during(connecting).await?;
        if let Some(connack) = connack? {
            self.connected(connection, &connack, is_clean).await?;
            return Ok(true);
        }
        let end = End::Abrupt;
        connection.log.act(Act::Closed { end });
        if is_clean || self.has_expired() {
            self.discard_session();
        }
        if self.connection.is_some() {
            for answer in &answers {
                self.send(answer).await?;
            }
            self.subscribe_permanent().await?;
        }
        Ok(false)
    }

    /// Reads the present connection while a takeover waits for its CONNACK, because the rules assume that a packet is
    /// recorded when it arrives. Also returns the answers to these packets, which are not sent.
    async fn read_during<T>(
        &mut self,
        connecting: impl Future<Output = T>,
    ) -> Result<(T, Vec<Packet>), DeviceError> {
        let (mut connecting, mut answers) = (pin!(connecting), Vec::new());
        while let Some(present) = &mut self.connection {
            let packet = tokio::select! {
                biased;
                outcome = &mut connecting => return Ok((outcome, answers)),
                packet = present.next() => packet?,
            };
            let Some(packet) = packet else { break };
            answers.extend(self.session.handle_packet(&present.log, packet)?);
        }
        Ok((connecting.await, answers))
    }

    fn request(&mut self) -> Result<(Connect, contract::Connect), DeviceError> {
        let kind = self.kind;
        let id = ClientId::try_from(names::client(self.number).as_str())?;
        let mut connect = Connect::new(kind.version, Some(id));
        connect.clean_start =
            kind.expiry_seconds == 0 || self.rng.chance(40) || self.must_start_clean;
        let expiry_seconds = if kind.is_v5() {
            connect.session_expiry_seconds = kind.expiry_seconds;
            let window = self.rng.pick(&[2, 10, 100]);
            connect.receive_maximum = NonZeroU16::new(window).unwrap_or(NonZeroU16::MAX);
            kind.expiry_seconds
        } else if connect.clean_start {
            // Before MQTT 5, a clean session ends with its connection.
            0
        } else {
            u32::MAX
        };
        let will = self.will();
        if let Some(will) = &will {
            let topic = TopicName::try_from(&*will.topic)?;
            let mut message = Message::new(topic, payload(will.message));
            message.qos = will.qos;
            connect.will = Some(Will {
                message,
                delay_seconds: will.delay_seconds,
            });
        }
        let request = contract::Connect {
            clean_start: connect.clean_start,
            expiry_seconds,
            will,
        };
        Ok((connect, request))
    }

    fn will(&mut self) -> Option<contract::Will> {
        self.rng.chance(500).then(|| contract::Will {
            message: self.world.recorder().message(),
            topic: names::will(self.number),
            qos: self.rng.pick(&[Qos::AtLeastOnce, Qos::ExactlyOnce]),
            retain: false,
            delay_seconds: if self.kind.is_v5() {
                self.rng.pick(&[0, 0, 1, 2])
            } else {
                0
            },
        })
    }

    async fn connected(
        &mut self,
        connection: ClientConnection<W::Wire>,
        connack: &ConnAck,
        is_clean: bool,
    ) -> Result<(), DeviceError> {
        // The server sent these packets on the former connection before this CONNACK, so they have arrived already.
        if let Some(mut old) = self.connection.take() {
            while let Some(packet) = old.receive_arrived()? {
                self.session.handle_packet(&old.log, packet)?;
            }
            self.end_old();
            self.old = Some(old);
        }
        // MQTT 3.1 has no Session Present flag.
        let has_flag = self.kind.version != ProtocolVersion::V31;
        let is_kept = self.is_persistent && !is_clean && (connack.session_present || !has_flag);
        self.is_persistent = self.kind.is_v5() && self.kind.expiry_seconds > 0 || !is_clean;
        self.must_start_clean = false;
        self.offline_since = None;
        let connected = Act::Connected {
            session_present: has_flag.then_some(connack.session_present),
            epoch: None,
        };
        connection.log.act(connected);
        self.session.disconnected();
        if !is_kept {
            // The unfinished messages belonged to the old session, which has ended.
            self.session = Session::default();
        }
        self.old_has_same_session = is_kept;
        self.next = Instant::now() + self.rng.millis(0, 10);
        let again = self.session.resend(&connection.log)?;
        self.connection = Some(connection);
        for packet in again {
            self.send(&packet).await?;
        }
        self.subscribe_permanent().await
    }
}
