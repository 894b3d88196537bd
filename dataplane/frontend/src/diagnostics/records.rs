//! Describes packets and losses for a trace.
//!
//! Each description names the fields that it shows. Passwords, authentication data, user properties and the user name as it
//! was sent are never among them, because each may be a secret.

use std::fmt::{Display, Write as _};
use std::time::Duration;

use tessera_mqtt::{
    Ack, ConnAck, Connect, MqttString, Packet, PacketId, Publish, ReasonCode, TopicName,
};
use tessera_tenancy::diagnosis::{NodeTraceRecord, TraceKind, TracedMessage};

use super::loss::{Affected, Loss, name_of};

/// Bytes of one text. A longer one is cut.
const TEXT_BYTES_MAX: usize = 1_024;
/// Filters or reason codes that are shown of one packet.
const ENTRIES_MAX: usize = 16;
/// Bytes of one byte of a text as JSON at most: `\u0001`.
const ESCAPED_BYTES_MAX: usize = 6;
/// Bytes of the rest of a record as JSON, with its payload.
const REST_BYTES_MAX: usize = 2_048;
/// Bytes of any record as JSON. It has three texts.
pub(super) const JSON_BYTES_MAX: usize = 3 * TEXT_BYTES_MAX * ESCAPED_BYTES_MAX + REST_BYTES_MAX;

/// The most bytes that this record can have as JSON.
pub(super) fn json_bytes_max(record: &NodeTraceRecord) -> usize {
    let optional = record.client_id.iter().chain(&record.topic);
    let text_bytes = optional.map(String::len).sum::<usize>() + record.detail.len();
    text_bytes * ESCAPED_BYTES_MAX + REST_BYTES_MAX
}

/// The text, cut and ended with `…` if it is too long.
pub(crate) fn shortened(text: &str) -> String {
    if text.len() <= TEXT_BYTES_MAX {
        return text.to_owned();
    }
    let end = text.floor_char_boundary(TEXT_BYTES_MAX - '…'.len_utf8());
    format!("{}…", &text[..end])
}

pub(crate) fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// A record about a client that says no more than `detail`. Its trace sets the time.
pub(crate) fn plain(kind: TraceKind, client: Option<&[u8]>, detail: &str) -> NodeTraceRecord {
    NodeTraceRecord {
        at_ms: 0,
        kind,
        client_id: client.map(|client| shortened(&String::from_utf8_lossy(client))),
        packet: None,
        packet_id: None,
        topic: None,
        message: None,
        reason: None,
        detail: shortened(detail),
    }
}

/// The record with a reason code, unless that says that all is well.
pub(crate) fn with_reason(record: NodeTraceRecord, reason: ReasonCode) -> NodeTraceRecord {
    NodeTraceRecord {
        reason: (reason != ReasonCode::Success).then(|| name_of(reason)),
        ..record
    }
}

pub(super) fn of_loss(loss: Loss, count: u64, affected: Affected<'_>) -> NodeTraceRecord {
    let kind = match loss.is_refusal() {
        true => TraceKind::Refused,
        false => TraceKind::Dropped,
    };
    let detail = match count {
        1 => loss.text(),
        _ => format!("{} ({count} messages)", loss.text()),
    };
    NodeTraceRecord {
        packet: Some("PUBLISH".to_owned()),
        topic: affected.topic.map(|topic| shortened(topic.as_str())),
        reason: Some(loss.name()),
        ..plain(kind, affected.client.map(AsRef::as_ref), &detail)
    }
}

/// `topic` is that of a PUBLISH, whose packet may have only an alias.
pub(crate) fn of_packet(
    kind: TraceKind,
    client: &[u8],
    packet: &Packet,
    topic: Option<&TopicName>,
) -> NodeTraceRecord {
    let (packet_id, reason, detail) = summary(packet);
    let message = if let Packet::Publish(publish) = packet {
        Some(message_of(publish))
    } else {
        None
    };
    let record = NodeTraceRecord {
        packet: Some(packet.packet_type().name().to_owned()),
        packet_id: packet_id.map(PacketId::get),
        topic: topic.map(|topic| shortened(topic.as_str())),
        message,
        ..plain(kind, Some(client), &detail)
    };
    with_reason(record, reason)
}

/// The packet identifier, the reason code, and the rest in words.
fn summary(packet: &Packet) -> (Option<PacketId>, ReasonCode, String) {
    let success = ReasonCode::Success;
    match packet {
        Packet::Connect(connect) => (None, success, connect_text(connect)),
        Packet::ConnAck(connack) => (None, connack.reason, connack_text(connack)),
        Packet::Publish(publish) => (publish.packet_id, success, publish_text(publish)),
        Packet::RefusedPublish(refused) => {
            (refused.packet_id, refused.reason, refused.text.to_owned())
        }
        Packet::PubAck(ack) | Packet::PubRec(ack) | Packet::PubRel(ack) | Packet::PubComp(ack) => {
            let Ack {
                packet_id, reason, ..
            } = *ack;
            (Some(packet_id), reason, text_of(ack.reason_string.as_ref()))
        }
        Packet::Subscribe(subscribe) => {
            let filters = subscribe.filters.iter();
            let filters =
                filters.map(|of| format!("{} at QoS {}", of.text(), of.options.qos.as_u8()));
            (Some(subscribe.packet_id), success, listed(filters))
        }
        Packet::Unsubscribe(unsubscribe) => {
            let filters = unsubscribe.filters.iter().map(|of| of.text());
            (Some(unsubscribe.packet_id), success, listed(filters))
        }
        Packet::SubAck(ack) => codes_summary(ack.packet_id, &ack.codes, ack.reason_string.as_ref()),
        Packet::UnsubAck(ack) => {
            codes_summary(ack.packet_id, &ack.codes, ack.reason_string.as_ref())
        }
        Packet::PingReq | Packet::PingResp => (None, success, String::new()),
        Packet::Disconnect(disconnect) => {
            let text = text_of(disconnect.reason_string.as_ref());
            (None, disconnect.reason, text)
        }
        Packet::Auth(auth) => (None, auth.reason, text_of(auth.method.as_ref())),
    }
}

/// The summary of a SUBACK or UNSUBACK. Its reason is the first failure.
fn codes_summary(
    packet_id: PacketId,
    codes: &[ReasonCode],
    reason_string: Option<&MqttString>,
) -> (Option<PacketId>, ReasonCode, String) {
    let failure = codes.iter().copied().find(|code| code.is_failure());
    let text = match reason_string {
        None => listed(codes.iter()),
        Some(text) => format!("{}: {text}", listed(codes.iter())),
    };
    (
        Some(packet_id),
        failure.unwrap_or(ReasonCode::Success),
        text,
    )
}

/// What a CONNECT asks for.
pub(crate) fn connect_text(connect: &Connect) -> String {
    let mut text = format!(
        "MQTT {}, keep alive {} s",
        connect.version, connect.keep_alive_seconds
    );
    if connect.is_bridge {
        text.push_str(", bridge");
    }
    if connect.clean_start {
        text.push_str(", clean start");
    }
    if connect.version.is_v5() {
        let seconds = connect.session_expiry_seconds;
        write!(text, ", session expiry {seconds} s").unwrap_or_default();
    }
    if let Some(will) = &connect.will {
        write!(text, ", will on {}", will.message.topic).unwrap_or_default();
    }
    text
}

fn connack_text(connack: &ConnAck) -> String {
    match connack.session_present {
        true => "its session is resumed",
        false => "its session is new, and has no subscriptions",
    }
    .to_owned()
}

fn publish_text(publish: &Publish) -> String {
    let parts = [
        publish.dup.then(|| "sent again".to_owned()),
        publish
            .expiry_seconds
            .map(|seconds| format!("expires in {seconds} s")),
        publish
            .topic
            .alias()
            .map(|alias| format!("topic alias {}", alias.get())),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn message_of(publish: &Publish) -> TracedMessage {
    let shown = publish.payload.iter().copied();
    TracedMessage {
        qos: publish.qos.as_u8(),
        retain: publish.retain,
        payload: shown.take(TracedMessage::PAYLOAD_BYTES_MAX).collect(),
        payload_bytes: publish.payload.len() as u64,
    }
}

fn text_of(text: Option<&MqttString>) -> String {
    text.map(ToString::to_string).unwrap_or_default()
}

/// The first entries, and how many follow.
fn listed(entries: impl ExactSizeIterator<Item = impl Display>) -> String {
    let more = entries.len().saturating_sub(ENTRIES_MAX);
    let first = entries.take(ENTRIES_MAX).map(|entry| entry.to_string());
    let more = (more > 0).then(|| format!("and {more} more"));
    first.chain(more).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use tessera_mqtt::{Auth, Message, UserProperties};

    use super::*;

    #[test]
    fn authentication_data_is_not_shown() {
        let auth = Packet::Auth(Auth {
            reason: ReasonCode::ReAuthenticate,
            method: MqttString::try_from("SCRAM-SHA-256").ok(),
            data: Some(Bytes::from_static(b"p=proof")),
            reason_string: None,
            user_properties: UserProperties::EMPTY,
        });
        let expected = NodeTraceRecord {
            packet: Some("AUTH".to_owned()),
            reason: Some("re_authenticate".to_owned()),
            ..plain(TraceKind::Received, Some(b"c"), "SCRAM-SHA-256")
        };
        assert_eq!(of_packet(TraceKind::Received, b"c", &auth, None), expected);
    }

    #[test]
    fn long_texts_and_payloads_are_cut() {
        let long = "é".repeat(30_000);
        let topic = TopicName::try_from(long.as_str()).unwrap();
        let publish = Publish::new(Message::new(topic.clone(), vec![7; 9_000]), None);
        let packet = Packet::Publish(publish);
        let record = of_packet(TraceKind::Sent, long.as_bytes(), &packet, Some(&topic));
        assert!(json_bytes_max(&record) <= JSON_BYTES_MAX);
        assert!(record.topic.unwrap().ends_with("é…"));
        let message = record.message.unwrap();
        assert_eq!((message.payload.len(), message.payload_bytes), (256, 9_000));
    }
}
