//! One connection: sends and receives packets.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{
    ClientId, ConnAck, Connect, DecodeLimits, Decoder, Disconnect, MqttString, Packet, Password,
    ProtocolVersion, ReasonCode, encode,
};
use tokio::time::{Instant, timeout, timeout_at};

use super::recorder::ConnectionLog;
use super::session::Session;
use super::{DeviceError, Dialed, Rng, Wire, World};
use crate::contract::{self, Act, Client, End, Tenant};

/// Longest wait for a CONNACK.
const CONNECT_MAX: Duration = Duration::from_secs(10);
/// Longest wait until a packet is sent. After that the connection counts as broken.
const WRITE_MAX: Duration = Duration::from_secs(30);
/// Longest wait until the server closes the connection after a DISCONNECT.
const CLOSE_MAX: Duration = Duration::from_secs(10);
/// Longest time for which a client stops reading. The rules assume that a packet is read when it arrives, so this must
/// be shorter than their tolerance.
pub(super) const READ_PAUSE_MS_MAX: u64 = 300;
/// A client whose send is blocked reads until no packet has come for this time.
const QUIET: Duration = Duration::from_millis(1);

/// What a client still has to do about a packet that it has recorded.
#[derive(Debug)]
pub(super) struct Reaction {
    pub(super) answer: Option<Packet>,
    pub(super) is_suback: bool,
}

/// A client's end of one connection, which sends and receives packets.
#[derive(Debug)]
pub(super) struct ClientConnection<W> {
    pub(super) log: ConnectionLog,
    dialed: Dialed<W>,
    version: ProtocolVersion,
    decoder: Decoder,
    buffer: BytesMut,
    /// When the client must read again, if it has begun to send since it last read. One time holds for all sends in a row,
    /// because each of them may be quick.
    must_read_at: Option<Instant>,
    /// For the packets that were read while a send was blocked, in their order.
    pub(super) deferred: VecDeque<Reaction>,
}

impl<W: Wire> ClientConnection<W> {
    /// Opens a connection, without sending anything. `None` if the node does not accept it.
    pub(super) async fn open(
        world: &impl World<Wire = W>,
        rng: &mut Rng,
        (tenant, client): (Tenant, Client),
        version: ProtocolVersion,
    ) -> Option<Self> {
        let dialed = world.dial(rng, tenant).await?;
        Some(Self {
            log: world.recorder().connection_log(tenant, client, dialed.node),
            dialed,
            version,
            decoder: Decoder::client(version, DecodeLimits::default()),
            buffer: BytesMut::new(),
            must_read_at: None,
            deferred: VecDeque::new(),
        })
    }

    /// Sends a CONNECT with the tenant's credential. `None` if it does not succeed.
    pub(super) async fn connect(
        &mut self,
        mut connect: Connect,
        request: contract::Connect,
    ) -> Result<Option<Box<ConnAck>>, DeviceError> {
        self.log.act(Act::Connect(request));
        connect.username = Some(MqttString::try_from(self.dialed.username.as_str())?);
        connect.password = Some(Password::new(self.dialed.password.clone()));
        if !self.send(&Packet::Connect(Box::new(connect))).await? {
            return Ok(None);
        }
        let first = timeout(CONNECT_MAX, self.next()).await;
        match first.unwrap_or(Ok(None))? {
            Some(Packet::ConnAck(connack)) if connack.reason == ReasonCode::Success => {
                Ok(Some(connack))
            }
            Some(_) | None => Ok(None),
        }
    }

    /// Connects with a new session that ends with the connection. `false` if it does not succeed.
    pub(super) async fn connect_clean(&mut self, id: &str) -> Result<bool, DeviceError> {
        let connect = Connect::new(self.version, Some(ClientId::try_from(id)?));
        let request = contract::Connect {
            clean_start: true,
            expiry_seconds: 0,
            will: None,
        };
        let Some(connack) = self.connect(connect, request).await? else {
            return Ok(false);
        };
        self.log.act(Act::Connected {
            session_present: Some(connack.session_present),
            epoch: None,
        });
        Ok(true)
    }

    /// Sends a packet. `false` if the connection is broken.
    pub(super) async fn send(&mut self, packet: &Packet) -> Result<bool, DeviceError> {
        let mut out = self.begin_send(packet)?;
        let sent = timeout(WRITE_MAX, self.dialed.wire.send(&mut out)).await;
        Ok(matches!(sent, Ok(Ok(()))))
    }

    /// The same, but the client goes on reading if the send blocks. A server reads nothing while a SUBSCRIBE waits, which
    /// can take seconds, and what it writes meanwhile must not be recorded as late.
    pub(super) async fn send_and_read(
        &mut self,
        session: &mut Session,
        packet: &Packet,
    ) -> Result<bool, DeviceError> {
        let mut out = self.begin_send(packet)?;
        let pause = Duration::from_millis(READ_PAUSE_MS_MAX);
        let sending = async {
            loop {
                let read_at = *self
                    .must_read_at
                    .get_or_insert_with(|| Instant::now() + pause);
                if let Ok(sent) = timeout_at(read_at, self.dialed.wire.send(&mut out)).await {
                    return Ok(sent.is_ok());
                }
                if !self.read_until_quiet(session).await? {
                    return Ok(false);
                }
            }
        };
        timeout(WRITE_MAX, sending).await.unwrap_or(Ok(false))
    }

    /// Records packets and defers the reactions to them. `false` if the server ends the connection.
    async fn read_until_quiet(&mut self, session: &mut Session) -> Result<bool, DeviceError> {
        while let Ok(next) = timeout(QUIET, self.next()).await {
            match next? {
                None | Some(Packet::Disconnect(_)) => return Ok(false),
                Some(packet) => {
                    let reaction = self.record(session, packet)?;
                    self.deferred.push_back(reaction);
                }
            }
        }
        Ok(true)
    }

    /// Records a packet of the server.
    pub(super) fn record(
        &self,
        session: &mut Session,
        packet: Packet,
    ) -> Result<Reaction, DeviceError> {
        let is_suback = matches!(packet, Packet::SubAck(_));
        let answer = session.handle_packet(&self.log, packet)?;
        Ok(Reaction { answer, is_suback })
    }

    /// Encodes a packet. The wait for its answer begins.
    fn begin_send(&self, packet: &Packet) -> Result<BytesMut, DeviceError> {
        let mut out = BytesMut::new();
        encode(packet, self.version, &mut out)?;
        if let Some(answers) = self.log.answers() {
            answers.sent(self.log.who, packet);
        }
        Ok(out)
    }

    /// Waits for the next packet. `None` at the end of the connection. Cancel safe.
    pub(super) async fn next(&mut self) -> Result<Option<Packet>, DeviceError> {
        self.must_read_at = None;
        loop {
            if let Some(packet) = self.decode()? {
                return Ok(Some(packet));
            }
            if !self.dialed.wire.receive(&mut self.buffer).await {
                return Ok(None);
            }
        }
    }

    /// The next packet that has arrived already, without waiting.
    pub(super) fn receive_arrived(&mut self) -> Result<Option<Packet>, DeviceError> {
        self.dialed.wire.receive_arrived(&mut self.buffer);
        self.decode()
    }

    fn decode(&mut self) -> Result<Option<Packet>, DeviceError> {
        let packet = self.decoder.decode(&mut self.buffer)?;
        if let (Some(answers), Some(packet)) = (self.log.answers(), &packet) {
            answers.received(self.log.who, self.version, packet);
        }
        Ok(packet)
    }

    /// Resets the connection: the server loses the bytes that it has not read.
    pub(super) fn reset(&mut self) {
        self.dialed.wire.reset();
    }

    /// Sends DISCONNECT, and reads until the server closes the connection.
    pub(super) async fn leave(
        &mut self,
        session: &mut Session,
        with_will: bool,
    ) -> Result<End, DeviceError> {
        let ends = self.log.ends();
        // If messages are not finished, the server may close the connection for another reason, without telling it.
        let is_idle = session.is_settled();
        self.log.act(Act::Disconnect {
            with_will,
            expiry_seconds: None,
        });
        let reason = if with_will {
            ReasonCode::DisconnectWithWill
        } else {
            ReasonCode::Success
        };
        let disconnect = Packet::Disconnect(Disconnect::new(reason));
        let is_closed =
            self.send_and_read(session, &disconnect).await? && self.read_to_end(session).await?;
        Ok(if with_will {
            End::Abrupt
        } else if is_closed && is_idle && self.log.ends() == ends {
            // The server closes the connection only after it has discarded the will.
            End::Normal
        } else {
            End::Unknown
        })
    }

    /// Handles packets until the connection ends. `false` if that takes too long, or if the server sends a DISCONNECT.
    async fn read_to_end(&mut self, session: &mut Session) -> Result<bool, DeviceError> {
        while let Ok(next) = timeout(CLOSE_MAX, self.next()).await {
            match next? {
                Some(Packet::Disconnect(_)) => return Ok(false),
                Some(packet) => {
                    // No answer may follow a DISCONNECT.
                    session.handle_packet(&self.log, packet)?;
                }
                None => return Ok(true),
            }
        }
        Ok(false)
    }
}
