//! Records the end of a connection: for its tenant's events and traces, what it loses, and whether it was abnormal. From several
//! abnormal ends, an explanation recognizes a client that reconnects in a loop.

use tessera_inbox::{ClientEvent, PendingDisconnect};
use tessera_mqtt::{PacketType, ReasonCode, TopicName};
use tessera_session::Loan;
use tessera_tenancy::client_activity::EndedConnection;
use tessera_tenancy::diagnosis::{BrokenConnection, NodeTraceRecord, TraceKind};

use super::Closing;
use crate::connection::end::{End, connection_end};
use crate::connection::reporter::logged_device;
use crate::connection::{Serving, Session};
use crate::diagnostics::records;
use crate::diagnostics::records::{milliseconds, shortened};
use crate::metrics::DropReason;
use crate::outbox::Outbox;

/// Only a PUBLISH ends a connection with one of these, and it would do so again each time.
const PUBLISH_FAULTS: [ReasonCode; 4] = [
    ReasonCode::TopicNameInvalid,
    ReasonCode::QosNotSupported,
    ReasonCode::RetainNotSupported,
    ReasonCode::TopicAliasInvalid,
];
/// With these the decoder refuses a packet of any type, and leaves it unread.
const DECODE_FAULTS: [ReasonCode; 4] = [
    ReasonCode::TopicAliasInvalid,
    ReasonCode::PacketTooLarge,
    ReasonCode::MalformedPacket,
    ReasonCode::TopicNameInvalid,
];
/// The bit of a byte of the Remaining Length which says that another byte follows.
const CONTINUES: u8 = 0x80;

impl Closing {
    /// Reports or logs the end of the connection. Call it before the outbox is closed: that lets the client's next
    /// connection go on.
    pub(super) fn report_ended(&self) -> Option<Box<PendingDisconnect>> {
        let Self { serving, end } = self;
        let Serving { state, session, .. } = serving;
        let (stored, logged) = (&session.inbox.session, session.inbox.logged);
        let is_log_off = || !state.is_log_configured(session.tenant.id);
        if session.inbox.is_reported || (logged.is_some() && is_log_off()) {
            let event = || ClientEvent::Disconnected {
                device: logged_device(&serving.link, &session.device.identity),
                end: connection_end(end),
            };
            serving.reporter().report_presence(event);
        }
        let (logged, end) = (logged?, connection_end(end));
        Some(Box::new(
            state
                .inbox
                .event_log()
                .submit_disconnect(stored, logged, end),
        ))
    }

    /// Call it before the outbox is closed.
    pub(super) fn note_if_broken(&self) {
        let Self { serving, end } = self;
        let Serving { state, session, .. } = serving;
        let (client, history) = (
            session.outbox.client(),
            &session.tenant.counts.diagnostics.clients,
        );
        let refused = self.refused_publish();
        if let Some((reason, topic)) = &refused {
            serving.reporter().note_refused(*reason, topic.as_ref());
        }
        let unacknowledged = Some(session.acknowledged_below())
            .filter(|first| session.inbox.is_persistent() && *first < session.inbox.next_fetch);
        let is_normal = matches!(end, End::Client(disconnect) if !disconnect.reason.is_failure());
        if (is_normal && unacknowledged.is_none()) || session.is_inner() {
            return history.forget_broken(client);
        }
        let (ended, now_seconds) = (connection_end(end), state.environment.now_ms() / 1_000);
        let broken = BrokenConnection {
            client_id: client.as_str().to_owned(),
            username: session.device.identity.username.to_string(),
            ended_ms: milliseconds(state.clock.now()),
            lasted_seconds: now_seconds.saturating_sub(session.outbox.id().unix_seconds()),
            cause: ended.cause,
            detail: with_limit(ended.reason, end),
            is_publish_refused: refused.is_some(),
            topic: refused.and_then(|(_, topic)| Some(shortened(topic?.as_str()))),
            unacknowledged,
        };
        history.note_broken(client, broken);
    }

    /// If a PUBLISH of the client has ended the connection: the reason, and its topic if that is known.
    pub(super) fn refused_publish(&self) -> Option<(ReasonCode, Option<TopicName>)> {
        let End::Error(refusal) = &self.end else {
            return None;
        };
        if self.serving.link.decoder.version().is_some() {
            return PUBLISH_FAULTS
                .contains(&refusal.reason)
                .then_some((refusal.reason, None));
        }
        let (first, rest) = self.serving.link.unread.split_first()?;
        let is_publish = first >> 4 == PacketType::Publish as u8;
        (is_publish && DECODE_FAULTS.contains(&refusal.reason))
            .then(|| (refusal.reason, topic_of(rest)))
    }
}

/// Remembers why the connection ended, and its messages. Call it before the outbox is closed: that lets the client's next
/// connection go on.
pub(super) fn record_end(session: &Session, end: &End) {
    let (counts, told) = (&session.tenant.counts, connection_end(end));
    let ended = EndedConnection {
        ended_ms: Some(milliseconds(counts.clock.now())),
        cause: told.cause,
        detail: with_limit(told.reason, end),
        counts: Some(session.outbox.message_counts()),
    };
    counts
        .diagnostics
        .records
        .note_end(session.outbox.client(), ended);
}

/// Empties the queue in memory, and counts what a transient session loses with it. Returns the messages that go to other
/// members of their shared subscriptions instead.
pub(super) fn discard_queue(session: &Session) -> Vec<Loan> {
    let queued = session
        .outbox
        .inspect(|outbound, _| outbound.queued_messages());
    let loans = session.outbox.take_loans();
    if !session.inbox.is_persistent() {
        let lost = queued.saturating_sub(loans.len()) as u64;
        session.outbox.note_dropped(DropReason::SessionEnded, lost);
    }
    loans
}

pub(super) fn trace_closed(outbox: &Outbox, end: &End) {
    let client = outbox.client().as_bytes();
    for trace in outbox.traces() {
        trace.note_examined(outbox.id().0, 0);
        if trace.wants(Some(client), None) {
            let ended = connection_end(end);
            trace.record(|| NodeTraceRecord {
                reason: Some(ended.cause),
                ..records::plain(TraceKind::Closed, Some(client), &ended.reason)
            });
        }
    }
}

/// Adds the name of the limit or setting that has ended the connection.
fn with_limit(text: String, end: &End) -> String {
    if let End::Error(refusal) = end
        && let Some(limit) = refusal.detail.user_properties.get("limit")
    {
        return format!("{text} (`{limit}`)");
    }
    text
}

/// The topic of a PUBLISH, from the bytes after its first one. The packet need not be complete.
fn topic_of(bytes: &[u8]) -> Option<TopicName> {
    let length_end = bytes
        .iter()
        .take(4)
        .position(|byte| byte & CONTINUES == 0)?;
    let (len, rest) = bytes.get(length_end + 1..)?.split_first_chunk()?;
    let topic = rest.get(..usize::from(u16::from_be_bytes(*len)))?;
    TopicName::try_from(str::from_utf8(topic).ok()?).ok()
}
