//! C6: a client identifier has one owner. After the CONNACK of a takeover, the old connection receives no messages
//! and no acknowledgements. Owner epochs, where the server reports them, grow.

use std::collections::BTreeMap;

use super::analysis::{Analysis, ConnectionRecord};
use super::history::{Connection, MessageId, Moment};
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::OneOwner);
    for record in analysis.connections.values() {
        if record.taken_over_by.is_some() {
            ruling.judge();
        }
    }
    judge_epochs(analysis, &mut ruling);
    for (moment, connection, message, what) in activity(analysis) {
        let Some(record) = analysis.connections.get(&connection) else {
            continue;
        };
        let Some((_, taken_over)) = record.taken_over_by else {
            continue;
        };
        if moment > taken_over
            && !is_concurrent(record)
            && !is_flush(analysis, message, moment, taken_over)
        {
            let what = format!("{what} on a connection that had been taken over");
            ruling.add_offence(what, &[record.connect, taken_over, moment]);
        }
    }
    judge_races(analysis, &mut ruling);
    ruling.end()
}

/// Whether the next CONNECT was sent before this one was answered. Then the times do not show which one took over.
fn is_concurrent(record: &ConnectionRecord) -> bool {
    let next = record.taken_over_by.map(|(connect, _)| connect);
    next.is_some_and(|next| record.connected.is_none_or(|connected| next < connected))
}

/// Whether this packet came soon after the takeover, for a message that was published before it.
fn is_flush(
    analysis: &Analysis<'_>,
    message: Option<MessageId>,
    moment: Moment,
    taken_over: Moment,
) -> bool {
    let origin = message.and_then(|id| analysis.origin(id));
    let is_old = origin.is_none_or(|origin| origin.begun < taken_over);
    let late = analysis.at(moment).minus(analysis.at(taken_over));
    is_old && late < analysis.rules.takeover_flush
}

/// All deliveries and acknowledgements, with their connections and messages.
fn activity(
    analysis: &Analysis<'_>,
) -> impl Iterator<Item = (Moment, Connection, Option<MessageId>, &'static str)> {
    let deliveries = analysis.received.iter();
    let deliveries =
        deliveries.map(|one| (one.moment, one.connection, one.message(), "a delivery"));
    let acks = analysis.acks.iter();
    let acks = acks
        .map(|(moment, connection, id)| (*moment, *connection, Some(*id), "an acknowledgement"));
    deliveries.chain(acks)
}

fn judge_epochs(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    for record in analysis.connections.values() {
        let (Some((connect, connected)), Some(ours)) = (record.taken_over_by, record.epoch) else {
            continue;
        };
        let next = analysis.connections.values();
        let mut next = next.filter(|next| next.connect == connect);
        let Some(theirs) = next.next().and_then(|next| next.epoch) else {
            continue;
        };
        let is_wrong = theirs == ours || (theirs < ours && !is_concurrent(record));
        if is_wrong {
            let what = format!("owner epoch {theirs} follows owner epoch {ours}");
            let own = record.connected.unwrap_or(record.connect);
            ruling.add_offence(what, &[own, connect, connected]);
        }
    }
}

/// If two connections of a client were opened at the same time, only one of them may receive messages that were
/// published after both CONNACKs.
fn judge_races(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    let mut fresh: BTreeMap<Connection, (Moment, MessageId)> = BTreeMap::new();
    for received in &analysis.received {
        let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
            continue;
        };
        fresh.insert(received.connection, (message.begun(), message.id));
    }
    for record in analysis
        .connections
        .values()
        .filter(|record| is_concurrent(record))
    {
        let Some((connect, both)) = record.taken_over_by else {
            continue;
        };
        let both = record
            .connected
            .map_or(both, |connected| connected.max(both));
        let mut others = analysis.connections.values();
        let Some(other) = others.find(|other| other.connect == connect) else {
            continue;
        };
        let is_fresh = |connection| {
            let last = fresh.get(&connection);
            last.is_some_and(|(begun, _)| *begun > both)
        };
        if is_fresh(record.connection) && is_fresh(other.connection) {
            let what = "two connections of one client received messages that were published after \
                        both CONNACKs";
            ruling.add_offence(what.to_owned(), &[record.connect, connect, both]);
        }
    }
}
