//! What a server says when it refuses something.

use tessera_mqtt::{MqttString, Packet, UserProperties};

/// A reason code above 0x7F, and what comes with it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Refusal {
    pub code: u8,
    pub text: Option<MqttString>,
    pub properties: UserProperties,
}

/// The refusal in a CONNACK, PUBACK or DISCONNECT, or that of the last filter in a SUBACK.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "other packets refuse nothing here"
)]
pub fn refusal_in(packet: Packet) -> Option<Refusal> {
    let (reason, text, properties) = match packet {
        Packet::ConnAck(ack) => (ack.reason, ack.reason_string, ack.user_properties),
        Packet::PubAck(ack) => (ack.reason, ack.reason_string, ack.user_properties),
        Packet::SubAck(ack) => (*ack.codes.last()?, ack.reason_string, ack.user_properties),
        Packet::Disconnect(end) => (end.reason, end.reason_string, end.user_properties),
        _ => return None,
    };
    reason.is_failure().then(|| Refusal {
        code: reason.as_u8(),
        text,
        properties,
    })
}
