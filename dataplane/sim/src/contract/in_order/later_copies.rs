//! The part of C3 about messages that come more than once. A copy that a node has held back must not follow newer messages.
//!
//! MQTT requires two kinds of later copies, and both are allowed:
//! - A publisher sends its unacknowledged messages again on its next connection, before any new one (MQTT-4.4.0-1). So a
//!   copy may follow the messages that were published before its own last PUBLISH, and no others.
//! - The server sends unacknowledged messages again with DUP on the receiver's next connection. Such a copy may follow
//!   what earlier connections got. On its own connection, the rule above holds for it too.

use std::collections::{BTreeMap, BTreeSet};

use super::stream::{Latest, Stream, report_order, stream_of};
use crate::contract::analysis::Analysis;
use crate::contract::history::Connection;
use crate::contract::verdict::Ruling;

pub(super) fn judge(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    let mut seen = BTreeSet::new();
    // For the whole session, and for each of its connections.
    let mut latest: BTreeMap<(Stream<'_>, Option<Connection>), Latest> = BTreeMap::new();
    for received in &analysis.received {
        let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
            continue;
        };
        if received.may_be_replay() || analysis.may_be_shared(received) {
            continue;
        }
        let is_first = seen.insert((message.id, received.key, received.session));
        let stream = stream_of(message, received);
        let this = (message.begun(), received.moment, message.id);
        // C6 checks what a connection gets after its takeover.
        let record = analysis.connections.get(&received.connection);
        let taken_over = record.and_then(|record| record.taken_over_by);
        let is_late = taken_over.is_some_and(|(_, connected)| connected < received.moment);
        let scope = (received.delivery.dup || is_late).then_some(received.connection);
        if let Some(latest) = latest.get(&(stream, scope))
            && (!is_first || message.sends.len() > 1)
        {
            ruling.judge();
            if message.last_sent_before(received.moment) < latest.0 {
                report_order(latest, &this, received, ruling);
            }
        }
        for scope in [None, Some(received.connection)] {
            let latest = latest.entry((stream, scope)).or_insert(this);
            *latest = this.max(*latest);
        }
    }
}
