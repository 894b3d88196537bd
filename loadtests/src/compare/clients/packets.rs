//! Packets as prepared bytes. Scenarios send them again and again, and change only numbers in them.

use anyhow::Context as _;
use bytes::BytesMut;
use tessera_mqtt::{
    ClientId, Connect, Disconnect, Message, MqttString, Packet, PacketId, Password,
    ProtocolVersion, Publish, Qos, ReasonCode, Subscribe, SubscribeFilter, SubscriptionOptions,
    TopicName, encode,
};

use crate::compare::broker::Login;

/// All brokers speak this version.
const VERSION: ProtocolVersion = ProtocolVersion::V311;
/// Bytes of the number at the start of each payload.
pub(crate) const NUMBER_BYTES: usize = 8;
/// Idle clients send nothing, so the broker must not close them during a measurement.
const KEEP_ALIVE_SECONDS: u16 = 3_600;

/// Whether the session ends with its connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Session {
    Clean,
    Stored,
}

pub(crate) fn connect(
    client_id: &str,
    session: Session,
    login: Option<&Login>,
) -> anyhow::Result<Vec<u8>> {
    let mut connect = Connect::new(VERSION, Some(ClientId::try_from(client_id)?));
    connect.clean_start = session == Session::Clean;
    connect.keep_alive_seconds = KEEP_ALIVE_SECONDS;
    if let Some(login) = login {
        connect.username = Some(MqttString::try_from(login.username.as_str())?);
        connect.password = login.password.clone().map(Password::new);
    }
    bytes_of(&Packet::Connect(Box::new(connect)))
}

pub(crate) fn subscribe<'a>(
    packet_id: u16,
    filters: impl IntoIterator<Item = &'a str>,
    qos: Qos,
) -> anyhow::Result<Vec<u8>> {
    let options = SubscriptionOptions::new(qos);
    let filters = filters
        .into_iter()
        .map(|filter| Ok(SubscribeFilter::new(MqttString::try_from(filter)?, options)))
        .collect::<anyhow::Result<_>>()?;
    let subscribe = Subscribe::new(nonzero(packet_id)?, filters);
    bytes_of(&Packet::Subscribe(subscribe))
}

pub(crate) fn disconnect() -> anyhow::Result<Vec<u8>> {
    bytes_of(&Packet::Disconnect(Disconnect::new(ReasonCode::Success)))
}

/// PUBACK for a message that was received.
pub(crate) const fn puback(packet_id: u16) -> [u8; 4] {
    acknowledgement(0x40, packet_id)
}

pub(crate) const fn pubrec(packet_id: u16) -> [u8; 4] {
    acknowledgement(0x50, packet_id)
}

pub(crate) const fn pubrel(packet_id: u16) -> [u8; 4] {
    acknowledgement(0x62, packet_id)
}

pub(crate) const fn pubcomp(packet_id: u16) -> [u8; 4] {
    acknowledgement(0x70, packet_id)
}

const fn acknowledgement(first_byte: u8, packet_id: u16) -> [u8; 4] {
    let [high, low] = packet_id.to_be_bytes();
    [first_byte, 2, high, low]
}

/// A PUBLISH whose payload begins with a number.
#[derive(Debug, Clone)]
pub(crate) struct PublishTemplate {
    bytes: Vec<u8>,
    payload_at: usize,
    has_packet_id: bool,
}

impl PublishTemplate {
    /// `payload_bytes` must be at least [`NUMBER_BYTES`].
    pub(crate) fn new(
        topic: &str,
        qos: Qos,
        retain: bool,
        payload_bytes: usize,
    ) -> anyhow::Result<Self> {
        let payload = vec![b'x'; payload_bytes.max(NUMBER_BYTES)];
        let payload_bytes = payload.len();
        let mut message = Message::new(TopicName::try_from(topic)?, payload);
        (message.qos, message.retain) = (qos, retain);
        let has_packet_id = qos > Qos::AtMostOnce;
        let packet_id = has_packet_id.then_some(nonzero(1)?);
        let bytes = bytes_of(&Packet::Publish(Publish::new(message, packet_id)))?;
        Ok(Self {
            payload_at: bytes.len() - payload_bytes,
            bytes,
            has_packet_id,
        })
    }

    /// Appends the message with this number. The packet identifier follows from the number: see [`packet_id_of`].
    pub(crate) fn write(&self, number: u64, out: &mut Vec<u8>) {
        self.write_with_id(number, packet_id_of(number), out);
    }

    /// The same with any packet identifier.
    pub(crate) fn write_with_id(&self, number: u64, packet_id: u16, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(&self.bytes);
        let payload = start + self.payload_at;
        out[payload..payload + NUMBER_BYTES].copy_from_slice(&number.to_be_bytes());
        if self.has_packet_id {
            out[payload - 2..payload].copy_from_slice(&packet_id.to_be_bytes());
        }
    }
}

/// Packet identifiers go from 1 to 65,535 and begin again.
pub(crate) fn packet_id_of(number: u64) -> u16 {
    let low = number % u64::from(u16::MAX);
    u16::try_from(low).map_or(1, |low| low + 1)
}

/// The number in a payload.
pub(crate) fn number_of(payload: &[u8]) -> Option<u64> {
    payload
        .first_chunk()
        .map(|number| u64::from_be_bytes(*number))
}

fn nonzero(packet_id: u16) -> anyhow::Result<PacketId> {
    PacketId::new(packet_id).context("a packet identifier must not be 0")
}

fn bytes_of(packet: &Packet) -> anyhow::Result<Vec<u8>> {
    let mut out = BytesMut::new();
    encode(packet, VERSION, &mut out)?;
    Ok(out.into())
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{DecodeLimits, Decoder};

    use super::*;

    #[test]
    fn a_template_gives_the_same_bytes_as_the_encoder() {
        for qos in [Qos::AtMostOnce, Qos::AtLeastOnce] {
            let template = PublishTemplate::new("a/b", qos, false, 64).unwrap();
            let mut out = Vec::new();
            template.write(65_540, &mut out);
            let mut decoder = Decoder::client(VERSION, DecodeLimits::default());
            let packet = decoder.decode(&mut out.as_slice().into()).unwrap();
            let Some(Packet::Publish(publish)) = packet else {
                panic!("{packet:?} is no PUBLISH")
            };
            assert_eq!(number_of(&publish.payload), Some(65_540));
            assert_eq!(publish.payload.len(), 64);
            let id = (qos == Qos::AtLeastOnce).then_some(6);
            assert_eq!(publish.packet_id.map(PacketId::get), id);
        }
    }

    #[test]
    fn packet_identifiers_are_never_zero() {
        assert_eq!([0, 65_534, 65_535].map(packet_id_of), [1, 65_535, 1]);
    }
}
