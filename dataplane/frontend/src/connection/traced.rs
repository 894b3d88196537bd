//! What a connection adds to its tenant's traces. Without a trace, none of this runs beyond the test of one flag.

use std::sync::Arc;

use bytes::Bytes;
use tessera_login::{Attempt, Identity, Refused};
use tessera_mqtt::{ClientId, Packet, PublishTopic, TopicName};
use tessera_session::{ConnectRequest, Event, Refusal, Violation};
use tessera_tenancy::TenantId;
use tessera_tenancy::diagnosis::{NodeTraceRecord, TraceKind};

use super::presence::connection_end;
use super::session::Session;
use super::{Connection, End, WritePosition};
use crate::diagnostics::sent::{self, Destination};
use crate::diagnostics::{Trace, records};
use crate::outbox::Outbox;
use crate::state::FrontendState;

impl Connection {
    /// The traces that may want this connection's packets.
    #[inline]
    pub(super) fn traces(&self) -> Vec<Arc<Trace>> {
        let session = self.session.as_deref();
        session.map_or_else(Vec::new, |session| session.outbox.traces())
    }

    /// Has the session layer handle a packet, and records it for these traces.
    #[inline]
    pub(super) fn handle_packet(
        &mut self,
        packet: Packet,
        traces: &[Arc<Trace>],
    ) -> Result<Event, Violation> {
        match traces {
            [] => self.inbound.handle_packet(packet, &mut self.unwritten),
            [_, ..] => self.handle_traced(packet, traces),
        }
    }

    /// The packet is recorded afterwards, because only the session layer knows the topic of an alias.
    #[cold]
    fn handle_traced(&mut self, packet: Packet, traces: &[Arc<Trace>]) -> Result<Event, Violation> {
        let event = self
            .inbound
            .handle_packet(packet.clone(), &mut self.unwritten);
        let Some(session) = &self.session else {
            return event;
        };
        let client = session.outbox.client().as_bytes();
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

    /// The device has logged in. Before that, its tenant and so its traces were not known.
    pub(super) fn trace_connect(&self, identity: &Identity, request: &ConnectRequest) {
        let client = request.client_id.as_ref().map(ClientId::as_bytes);
        self.state.trace_login(identity.tenant, client, || {
            let detail = format!(
                "{} from {}, {}",
                identity.username,
                self.peer.address.ip().to_canonical(),
                records::connect_text(&request.connect)
            );
            records::plain(TraceKind::Received, client, &detail)
        });
    }

    /// The device has logged in, but gets no session.
    pub(super) fn trace_refused(
        &self,
        identity: &Identity,
        client: Option<&ClientId>,
        refusal: &Refusal,
    ) {
        let client = client.map(ClientId::as_bytes);
        self.state.trace_login(identity.tenant, client, || {
            let text = refusal.detail.text.as_deref().unwrap_or_default();
            let record = records::plain(TraceKind::Refused, client, text);
            records::with_reason(record, refusal.reason)
        });
    }
}

impl Session {
    /// The connection writes nothing more.
    pub(super) fn trace_closed(&self, end: &End) {
        let client = self.outbox.client().as_bytes();
        for trace in self.outbox.traces() {
            trace.note_examined(self.outbox.id().0, 0);
            if trace.wants(Some(client), None) {
                let ended = connection_end(end);
                trace.record(|| NodeTraceRecord {
                    reason: Some(ended.cause),
                    ..records::plain(TraceKind::Closed, Some(client), &ended.reason)
                });
            }
        }
    }
}

impl FrontendState {
    /// Records the cause, but nothing that the device has sent to log in: its user name may be a misplaced secret.
    pub(super) fn trace_refused_login(&self, attempt: &Attempt<'_>, refused: &Refused) {
        let Some(tenant) = refused.tenant else { return };
        self.trace_login(tenant, attempt.client_id, || {
            let address = attempt.peer.address.ip().to_canonical();
            let detail = format!("the login from {address} failed: {}", refused.cause);
            NodeTraceRecord {
                reason: Some(refused.cause.name().to_owned()),
                ..records::plain(TraceKind::Refused, attempt.client_id, &detail)
            }
        });
    }

    /// Adds a record about a CONNECT to the traces of its client.
    fn trace_login(
        &self,
        tenant: TenantId,
        client: Option<&[u8]>,
        record: impl Fn() -> NodeTraceRecord,
    ) {
        if let Some((counts, client)) = self.counts.get(tenant).zip(client) {
            counts.diagnostics.record_of(client, || NodeTraceRecord {
                packet: Some("CONNECT".to_owned()),
                ..record()
            });
        }
    }
}

/// Records the packets in `unwritten` that these traces have not examined yet.
pub(super) fn record_unwritten(
    traces: &[Arc<Trace>],
    outbox: &Outbox,
    (unwritten, position): (&[u8], WritePosition),
) {
    // If a trace begins within a packet, it finds the next one only after this write.
    let first = (position != WritePosition::WithinPacket).then_some(0);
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
