//! A small MQTT client for load tests. It connects and subscribes; scenarios can also send raw packets.

use anyhow::{Context as _, ensure};
use bytes::BytesMut;
use tessera_mqtt::{
    Ack, ClientId, Connect, Disconnect, Message, MqttString, Packet, PacketId, Password,
    ProtocolVersion, Publish, Qos, ReasonCode, Subscribe, SubscribeFilter, SubscriptionOptions,
    TopicName, Unsubscribe, UnsubscribeFilter, encode,
};
use tessera_test_support::client::PacketClient;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

use crate::target::Target;

/// The MQTT version of all load clients.
pub(crate) const VERSION: ProtocolVersion = ProtocolVersion::V311;

/// The client identifier of [`Client::leave_subscription`].
pub(crate) const KEEPER: &str = "keeper";

/// Packets from the broker.
pub(crate) type Receiver = PacketClient<OwnedReadHalf>;

/// The result of [`Client::ping`].
#[derive(Debug)]
pub(crate) enum PingResult {
    /// A message came before the PINGRESP.
    Message(Publish),
    /// The PINGRESP came first.
    NoMessage,
}

/// A connected client.
#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) receiver: Receiver,
    pub(crate) sender: OwnedWriteHalf,
}

impl Client {
    /// Connects with a clean session.
    pub(crate) async fn connect(target: &Target, client_id: &str) -> anyhow::Result<Self> {
        Ok(Self::open(target, client_id, |_| {}).await?.0)
    }

    /// Connects with a persistent session. Returns whether the session was present.
    pub(crate) async fn resume(target: &Target, client_id: &str) -> anyhow::Result<(Self, bool)> {
        Self::open(target, client_id, |connect| connect.clean_start = false).await
    }

    /// The same for a client that may stay silent for any time.
    pub(crate) async fn resume_without_keep_alive(
        target: &Target,
        client_id: &str,
    ) -> anyhow::Result<(Self, bool)> {
        let silent =
            |connect: &mut Connect| (connect.clean_start, connect.keep_alive_seconds) = (false, 0);
        Self::open(target, client_id, silent).await
    }

    async fn open(
        target: &Target,
        client_id: &str,
        change: fn(&mut Connect),
    ) -> anyhow::Result<(Self, bool)> {
        let stream = TcpStream::connect(&target.address)
            .await
            .with_context(|| format!("connecting to {}", target.address))?;
        stream.set_nodelay(true)?;
        let (read, sender) = stream.into_split();
        let mut receiver = Receiver::new(read, VERSION);
        receiver.unread.reserve(65_536);
        let mut client = Self { receiver, sender };
        let mut connect = Connect::new(VERSION, Some(ClientId::try_from(client_id)?));
        connect.clean_start = true;
        change(&mut connect);
        connect.username = target
            .username
            .as_deref()
            .map(MqttString::try_from)
            .transpose()?;
        connect.password = target.password.clone().map(Password::new);
        client.send(&Packet::Connect(Box::new(connect))).await?;
        let connack = client.receiver.connack().await?;
        ensure!(
            connack.reason == ReasonCode::Success,
            "CONNECT was answered with {connack:?}"
        );
        Ok((client, connack.session_present))
    }

    /// Subscribes to one filter and waits for the SUBACK.
    pub(crate) async fn subscribe(&mut self, filter: &str, qos: Qos) -> anyhow::Result<()> {
        let id = PacketId::new(1).context("a packet identifier must not be 0")?;
        let filter =
            SubscribeFilter::new(MqttString::try_from(filter)?, SubscriptionOptions::new(qos));
        self.send(&Packet::Subscribe(Subscribe::new(id, vec![filter])))
            .await?;
        let answer = self.receiver.next().await?;
        let granted = matches!(&answer, Packet::SubAck(suback)
            if suback.codes.iter().all(|code| !code.is_failure()));
        ensure!(granted, "SUBSCRIBE was answered with {answer:?}");
        Ok(())
    }

    /// Sets the retained message of a topic and waits for the PUBACK.
    pub(crate) async fn retain(&mut self, topic: &str, payload: &str) -> anyhow::Result<()> {
        let mut message = Message::new(TopicName::try_from(topic)?, payload.to_owned());
        message.retain = true;
        message.qos = Qos::AtLeastOnce;
        self.send(&Packet::Publish(Publish::new(message, PacketId::new(1))))
            .await?;
        let answer = self.receiver.next().await?;
        ensure!(
            matches!(answer, Packet::PubAck(_)),
            "PUBLISH was answered with {answer:?}"
        );
        Ok(())
    }

    /// Unsubscribes from one filter and waits for the UNSUBACK. Messages that come before are lost.
    pub(crate) async fn unsubscribe(&mut self, filter: &str) -> anyhow::Result<()> {
        let id = PacketId::new(2).context("a packet identifier must not be 0")?;
        let filter = UnsubscribeFilter::new(MqttString::try_from(filter)?);
        self.send(&Packet::Unsubscribe(Unsubscribe::new(id, vec![filter])))
            .await?;
        loop {
            if let Packet::UnsubAck(_) = self.receiver.next().await? {
                return Ok(());
            }
        }
    }

    /// Publishes at QoS 0.
    pub(crate) async fn publish(&mut self, topic: &str, payload: &str) -> anyhow::Result<()> {
        let message = Message::new(TopicName::try_from(topic)?, payload.to_owned());
        self.send(&Packet::Publish(Publish::new(message, None)))
            .await
    }

    /// Publishes at QoS 1 and waits for the PUBACK.
    pub(crate) async fn publish_acknowledged(
        &mut self,
        topic: &str,
        payload: &str,
    ) -> anyhow::Result<()> {
        self.publish_burst(topic, payload.as_bytes(), 1).await
    }

    /// Sends equal messages at QoS 1 with one write, and waits for all PUBACKs.
    pub(crate) async fn publish_burst(
        &mut self,
        topic: &str,
        payload: &[u8],
        count: u16,
    ) -> anyhow::Result<()> {
        let mut message = Message::new(TopicName::try_from(topic)?, payload.to_owned());
        message.qos = Qos::AtLeastOnce;
        self.publish_all(std::iter::repeat_n(message, count.into()))
            .await
    }

    /// Sends messages of QoS 1 at once, and waits for their PUBACKs.
    pub(crate) async fn publish_all(
        &mut self,
        messages: impl Iterator<Item = Message>,
    ) -> anyhow::Result<()> {
        let (mut out, mut count) = (BytesMut::new(), 0);
        for message in messages {
            count += 1;
            encode(
                &Packet::Publish(Publish::new(message, PacketId::new(count))),
                VERSION,
                &mut out,
            )?;
        }
        self.sender.write_all(&out).await?;
        for _ in 0..count {
            let answer = self.receiver.next().await?;
            ensure!(
                matches!(answer, Packet::PubAck(_)),
                "PUBLISH was answered with {answer:?}"
            );
        }
        Ok(())
    }

    /// Leaves an offline session that has subscribed to this filter at QoS 1.
    pub(crate) async fn leave_subscription(target: &Target, filter: &str) -> anyhow::Result<()> {
        let (mut keeper, _) = Self::resume(target, KEEPER).await?;
        keeper.subscribe(filter, Qos::AtLeastOnce).await?;
        keeper.disconnect().await
    }

    /// Sends a PINGREQ. Returns the message that comes before the PINGRESP, if there is one.
    pub(crate) async fn ping(&mut self) -> anyhow::Result<PingResult> {
        self.send(&Packet::PingReq).await?;
        let answer = self.receiver.next().await?;
        if let Packet::Publish(publish) = answer {
            return Ok(PingResult::Message(publish));
        }
        ensure!(
            matches!(answer, Packet::PingResp),
            "PINGREQ was answered with {answer:?}"
        );
        Ok(PingResult::NoMessage)
    }

    /// Sends DISCONNECT, and waits for the end of the connection.
    pub(crate) async fn disconnect(mut self) -> anyhow::Result<()> {
        let disconnect = Disconnect::new(ReasonCode::Success);
        self.send(&Packet::Disconnect(disconnect)).await?;
        while self.receiver.fill().await? {}
        Ok(())
    }

    /// Waits for the next message, and ignores other packets.
    pub(crate) async fn next_publish(&mut self) -> anyhow::Result<Publish> {
        loop {
            if let Packet::Publish(publish) = self.receiver.next().await? {
                return Ok(publish);
            }
        }
    }

    /// Waits for the next message, and acknowledges it if it has QoS 1.
    pub(crate) async fn take_publish(&mut self) -> anyhow::Result<Publish> {
        let publish = self.next_publish().await?;
        self.acknowledge(&publish).await?;
        Ok(publish)
    }

    /// Does nothing for QoS 0.
    pub(crate) async fn acknowledge(&mut self, publish: &Publish) -> anyhow::Result<()> {
        match publish.packet_id {
            Some(id) => self.send(&Packet::PubAck(Ack::new(id))).await,
            None => Ok(()),
        }
    }

    async fn send(&mut self, packet: &Packet) -> anyhow::Result<()> {
        let mut out = BytesMut::new();
        encode(packet, VERSION, &mut out)?;
        self.sender.write_all(&out).await?;
        Ok(())
    }
}
