//! Finds the packets in the bytes that are written to a client.
//!
//! Packets are encoded in many places, straight into buffers. A trace decodes them again, so that none of those places pays
//! for it, and so that it shows what the client really gets.

use bytes::{BufMut as _, Bytes, BytesMut};
use tessera_mqtt::{
    ClientId, DecodeLimits, Decoder, Packet, ProtocolVersion, PublishTopic, TopicAlias, TopicName,
    packet_len,
};
use tessera_tenancy::diagnosis::{TraceKind, TracedMessage};

use super::records;
use super::trace::Trace;

/// Packets of one write that are decoded. More would keep other connections waiting, so the rest count as skipped.
const PACKETS_MAX: usize = 1_024;
/// The bit of a byte of the Remaining Length which says that another byte follows.
const CONTINUES: u8 = 0x80;

/// The client that bytes are written to.
#[derive(Clone, Copy)]
pub(crate) struct Destination<'a> {
    pub(crate) client: &'a ClientId,
    pub(crate) version: ProtocolVersion,
    /// The topic that an alias stands for after these bytes, if that is known.
    pub(crate) topic_of: &'a dyn Fn(TopicAlias) -> Option<TopicName>,
}

/// Records the whole packets in `bytes`.
pub(crate) fn record_packets(trace: &Trace, to: Destination<'_>, bytes: &[u8]) {
    let mut ends = packet_ends(bytes);
    let examined = ends.by_ref().take(PACKETS_MAX).last().unwrap_or(0);
    let skipped = ends.count() as u64;
    trace.skip(skipped);
    let packets = decode(to.version, BytesMut::from(&bytes[..examined]));
    let defined: Vec<_> = packets.iter().enumerate().filter_map(definition).collect();
    let client = to.client.as_bytes();
    for (at, packet) in packets.iter().enumerate() {
        let topic_of = |alias| {
            let definitions = || defined.iter().filter(move |(_, of, _)| *of == alias);
            match definitions().rfind(|(defined_at, ..)| *defined_at < at) {
                Some((_, _, topic)) => Some(TopicName::clone(topic)),
                // A later packet may have given the alias another topic.
                None if skipped > 0 || definitions().next().is_some() => None,
                None => (to.topic_of)(alias),
            }
        };
        let topic = publish_topic(packet).and_then(|topic| match topic.name() {
            Some(name) => Some(name.clone()),
            None => topic.alias().and_then(topic_of),
        });
        if trace.wants(Some(client), topic.as_ref()) {
            trace.record(|| records::of_packet(TraceKind::Sent, client, packet, topic.as_ref()));
        }
    }
}

/// Records a PUBLISH whose payload is written in parts after its head.
pub(crate) fn record_large_packet(
    trace: &Trace,
    to: Destination<'_>,
    [head, payload]: &[Bytes; 2],
) {
    let Some(packet) = decode(to.version, with_short_payload(head, payload)).pop() else {
        return;
    };
    let topic = publish_topic(&packet).and_then(|topic| match topic.name() {
        Some(name) => Some(name.clone()),
        None => topic.alias().and_then(to.topic_of),
    });
    let client = to.client.as_bytes();
    if trace.wants(Some(client), topic.as_ref()) {
        trace.record(|| {
            let mut record = records::of_packet(TraceKind::Sent, client, &packet, topic.as_ref());
            if let Some(message) = &mut record.message {
                message.payload_bytes = payload.len() as u64;
            }
            record
        });
    }
}

/// The topic of a PUBLISH as it was sent.
pub(crate) const fn publish_topic(packet: &Packet) -> Option<&PublishTopic> {
    let Packet::Publish(publish) = packet else {
        return None;
    };
    Some(&publish.topic)
}

fn definition((at, packet): (usize, &Packet)) -> Option<(usize, TopicAlias, &TopicName)> {
    let topic = publish_topic(packet)?;
    Some((at, topic.alias()?, topic.name()?))
}

/// Where each whole packet ends.
fn packet_ends(bytes: &[u8]) -> impl Iterator<Item = usize> {
    let end_after = |start: usize| {
        let end = start + packet_len(bytes.get(start..)?)?;
        (end <= bytes.len()).then_some(end)
    };
    std::iter::successors(end_after(0), move |start| end_after(*start))
}

fn decode(version: ProtocolVersion, mut bytes: BytesMut) -> Vec<Packet> {
    let mut decoder = Decoder::client(version, DecodeLimits::UNLIMITED);
    std::iter::from_fn(|| decoder.decode(&mut bytes).ok().flatten()).collect()
}

/// The same packet with only as much of its payload as a trace shows.
fn with_short_payload(head: &[u8], payload: &[u8]) -> BytesMut {
    let mut packet = BytesMut::new();
    let Some((first, rest)) = head.split_first() else {
        return packet;
    };
    let continued = rest.iter().take_while(|byte| *byte & CONTINUES != 0);
    let fields = rest.get(continued.count() + 1..).unwrap_or_default();
    let shown = &payload[..payload.len().min(TracedMessage::PAYLOAD_BYTES_MAX)];
    packet.put_u8(*first);
    let mut length = fields.len() + shown.len();
    while length >= usize::from(CONTINUES) {
        packet.put_u8(length.to_le_bytes()[0] | CONTINUES);
        length >>= 7;
    }
    packet.put_u8(length.to_le_bytes()[0]);
    packet.put_slice(fields);
    packet.put_slice(shown);
    packet
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{Message, Publish, TopicFilter, encode};
    use tessera_tenancy::NodeRequestId;
    use tessera_tenancy::diagnosis::TracePage;

    use super::*;
    use crate::clock::Clock;
    use crate::diagnostics::Subject;

    fn topic(name: &str) -> TopicName {
        TopicName::try_from(name).unwrap()
    }

    fn encoded(topics: impl IntoIterator<Item = PublishTopic>, payload: &[u8]) -> BytesMut {
        let mut bytes = BytesMut::new();
        for sent in topics {
            let mut publish = Publish::new(Message::new(topic("t"), payload.to_vec()), None);
            publish.topic = sent;
            encode(&Packet::Publish(publish), ProtocolVersion::V5, &mut bytes).unwrap();
        }
        bytes
    }

    /// What a trace of all topics records. Each alias stands for `now` in the end.
    fn traced(record: impl FnOnce(&Trace, Destination<'_>)) -> TracePage {
        let subject = Subject::Filter(TopicFilter::try_from("#").unwrap());
        let id = NodeRequestId::from_bytes([1; 16]);
        let trace = Trace::new(id, subject, Clock::start(), 0);
        let to = Destination {
            client: &ClientId::try_from("c").unwrap(),
            version: ProtocolVersion::V5,
            topic_of: &|_| Some(topic("now")),
        };
        record(&trace, to);
        trace.take_page()
    }

    #[tokio::test(start_paused = true)]
    async fn an_alias_gets_the_topic_that_it_had_at_its_packet_or_none() {
        let [one, two] = [1, 2].map(|number| TopicAlias::new(number).unwrap());
        let redefined = PublishTopic::Define {
            name: topic("new"),
            alias: two,
        };
        let [one, two] = [one, two].map(PublishTopic::Alias);
        let bytes = encoded([one, two.clone(), redefined, two], b"");
        let page = traced(|trace, to| record_packets(trace, to, &bytes));
        let topics: Vec<_> = page.records.into_iter().flat_map(|of| of.topic).collect();
        assert_eq!(topics, ["now", "new", "new"]);
    }

    #[tokio::test(start_paused = true)]
    async fn packets_beyond_the_bound_are_counted() {
        let bytes = encoded(vec![PublishTopic::Name(topic("t")); 3_000], b"");
        let page = traced(|trace, to| record_packets(trace, to, &bytes));
        assert_eq!((page.records.len(), page.total), (100, 3_000));
    }

    #[tokio::test(start_paused = true)]
    async fn a_large_packet_is_shown_with_its_whole_length() {
        let mut head = encoded([PublishTopic::Name(topic("big"))], &vec![7; 70_000]).freeze();
        let payload = head.split_off(head.len() - 70_000);
        let mut page = traced(|trace, to| record_large_packet(trace, to, &[head, payload]));
        let record = page.records.pop().unwrap();
        assert_eq!(record.topic.as_deref(), Some("big"));
        let message = record.message.unwrap();
        assert_eq!(
            (message.payload, message.payload_bytes),
            (vec![7; 256], 70_000)
        );
    }
}
