//! What a connection's packets add to its tenant's traces. Without a trace, none of this runs beyond the test of one flag.

use std::sync::Arc;

use bytes::Bytes;
use tessera_mqtt::{Packet, PublishTopic, TopicName};
use tessera_session::{Event, Violation};
use tessera_tenancy::diagnosis::TraceKind;

use super::link::Link;
use crate::diagnostics::sent::{self, Destination};
use crate::diagnostics::{Trace, records};
use crate::outbox::Outbox;

/// Has the session layer handle a packet, and records it. That comes second, because only the session layer knows the topic of
/// an alias.
#[cold]
pub(super) fn handle_traced(
    link: &mut Link,
    packet: Packet,
    client: &[u8],
    traces: &[Arc<Trace>],
) -> Result<Event, Violation> {
    let event = link.handle_packet(packet.clone());
    let topic = match &event {
        Ok(Event::Publish(publish)) => Some(&publish.message.topic),
        Ok(_) | Err(_) => sent::publish_topic(&packet).and_then(PublishTopic::name),
    };
    for trace in traces.iter().filter(|of| of.wants(Some(client), topic)) {
        trace.record(|| {
            let record = records::of_packet(TraceKind::Received, client, &packet, topic);
            match &event {
                Ok(Event::Refused(reason)) => records::with_reason(record, *reason),
                Ok(Event::RefusedRepeat(repeat)) => {
                    records::with_reason(record, repeat.fault.reason)
                }
                Err(violation) => records::with_reason(record, violation.reason),
                Ok(_) => record,
            }
        });
    }
    event
}

/// Records the packets in `unwritten` that these traces have not examined yet.
pub(super) fn record_unwritten(
    traces: &[Arc<Trace>],
    outbox: &Outbox,
    unwritten: &[u8],
    is_within_packet: bool,
) {
    // If a trace begins within a packet, it finds the next one only after this write.
    let first = (!is_within_packet).then_some(0);
    for trace in traces {
        let from = trace.examined(outbox.id().0).or(first);
        if let Some(new @ [_, ..]) = from.and_then(|from| unwritten.get(from..)) {
            with_destination(outbox, |to| sent::record_packets(trace, to, new));
        }
    }
}

/// Records the large packet whose first bytes were written just now.
pub(super) fn record_large_packet(outbox: &Outbox) {
    for trace in outbox.traces() {
        let packet = outbox.inspect(|outbound, _| Some(outbound.large_packet()?.map(Bytes::clone)));
        if let Some(packet) = packet {
            with_destination(outbox, |to| sent::record_large_packet(&trace, to, &packet));
        }
    }
}

fn with_destination(outbox: &Outbox, record: impl FnOnce(Destination<'_>)) {
    let topic_of = |alias| {
        let topic = outbox.inspect(|outbound, waiting_bytes| {
            // A packet that is still in the outbox may have given the alias another topic.
            let is_certain = waiting_bytes == 0 || !outbound.replaces_aliases();
            outbound.topic_of(alias).filter(|_| is_certain).cloned()
        });
        TopicName::try_from(topic?).ok()
    };
    record(Destination {
        client: outbox.client(),
        version: outbox.inspect(|outbound, _| outbound.version()),
        topic_of: &topic_of,
    });
}
