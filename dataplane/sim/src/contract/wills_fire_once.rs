//! C8: a will is published once if its connection ends without a normal DISCONNECT. This happens after the will
//! delay, unless the session is resumed before. Otherwise a will is never published. Deliveries to its subscribers
//! show whether it was published. [`order`] checks that it comes before the client's next messages.

mod order;

use std::collections::BTreeMap;
use std::sync::Arc;

use tessera_mqtt::Qos;

use super::analysis::{Analysis, ConnectionRecord, Received, Sub};
use super::history::{End, Micros, Moment, Node, Tenant, Will};
use super::matching::takes;
use super::verdict::{Clause, Judged, Ruling};

/// If a node is silent for this long, the other nodes assume that it is dead.
const ASSUMED_DEAD_AFTER: Micros = Micros::from_seconds(4);

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::WillsFireOnce);
    let mut keys: Vec<&ConnectionRecord> = analysis.connections.values().collect();
    keys.sort_by_key(|record| (record.key, record.connect));
    let mut subscribers: BTreeMap<(Tenant, &Arc<str>), Vec<&Sub>> = BTreeMap::new();
    for (at, record) in keys.iter().enumerate() {
        let Some(will) = &record.request.will else {
            continue;
        };
        let next = keys.get(at + 1..).unwrap_or_default();
        let same = next.iter().take_while(|next| next.key == record.key);
        let expected = Expected::new(analysis, record, will, same.copied());
        let seen = Seen::new(analysis, will);
        judge_seen(analysis, record, &expected, &seen, &mut ruling);
        judge_twice(analysis, will, &seen, &mut ruling);
        let subscribers = subscribers
            .entry((record.key.0, &will.topic))
            .or_insert_with(|| subs_taking(analysis, record.key.0, &will.topic));
        judge_due(
            analysis,
            (record, will),
            &expected,
            subscribers,
            &mut ruling,
        );
    }
    order::judge(analysis, &mut ruling);
    ruling.end()
}

/// When a will must be published, and when it must not.
#[derive(Debug)]
struct Expected {
    /// The connection ended with a normal DISCONNECT.
    is_discarded: bool,
    /// The earliest moment when the connection may have ended. `None`: it has not ended.
    ended_first: Option<Moment>,
    /// The earliest time when the server may regard the connection as ended. That can be before the client notices.
    may_end_at: Micros,
    /// The will must not be published before this time.
    earliest: Micros,
    /// The session was resumed before the end of the will delay.
    is_resumed: bool,
    /// The will must be published at this time. `None`: it need not be published.
    due: Option<Micros>,
}

impl Expected {
    fn new<'f>(
        analysis: &Analysis<'_>,
        record: &ConnectionRecord,
        will: &Will,
        later: impl Iterator<Item = &'f ConnectionRecord>,
    ) -> Self {
        // The next CONNECT ends the connection, even if the client does not notice it (MQTT-3.1.4-3).
        let mut later = later.peekable();
        let taken_over = later.peek().map(|next| next.connect);
        let closed = record.closed.map(|(moment, _)| moment);
        let ends = [record.disconnect, record.node_ended, taken_over, closed];
        let ended_first = ends.into_iter().flatten().min();
        let is_discarded = matches!(record.closed, Some((_, End::Normal)));
        let ended_last = surely_abrupt(record).map(|moment| analysis.at(moment));
        let delay = will.delay_seconds.min(record.request.expiry_seconds);
        let delay = Micros::from_seconds(delay.into());
        let first = ended_first.map_or(Micros(u64::MAX), |moment| analysis.at(moment));
        let first = assumed_dead_at(analysis, record).map_or(first, |dead| dead.min(first));
        let returns = returns(ended_first, later);
        let next = returns.first();
        let next_at = next.map_or(Micros(u64::MAX), |next| analysis.at(next.connect));
        let is_clean = next.is_some_and(|next| next.request.clean_start);
        // A clean start ends the session and the will delay, even if the client got no answer.
        let clean = returns.iter().find(|next| next.request.clean_start);
        let clean_at = clean.map_or(Micros(u64::MAX), |next| analysis.at(next.connect));
        let earliest = first.plus(delay).min(clean_at);
        let slack = analysis.rules.clock_slack;
        let resumed_at = next.filter(|_| !is_clean);
        let resumed_at = resumed_at.and_then(|next| next.connected);
        let is_resumed = delay > Micros(0)
            && resumed_at.is_some_and(|at| analysis.at(at).plus(slack) < first.plus(delay));
        let back_at = returns.last().and_then(|next| next.connected);
        let stored = end_stored_by(analysis, record, ended_last, back_at);
        let grace_ends = grace_end(analysis, record, ended_first, stored);
        let due = ended_last.map(|last| last.plus(delay).max(grace_ends));
        let has_grace = grace_ends > Micros(0) && analysis.rules.will_grace > Micros(0);
        let may_be_resumed = (delay > Micros(0) && !is_clean) || has_grace;
        // After its grace, a return still cancels a will until it is published.
        let late = match has_grace {
            true => analysis.rules.will_late.max(slack),
            false => slack,
        };
        let returned_in_time = |due: &Micros| may_be_resumed && next_at <= due.plus(late);
        Self {
            is_discarded,
            ended_first,
            may_end_at: first,
            earliest,
            is_resumed,
            due: due.filter(|due| record.connected.is_some() && !returned_in_time(due)),
        }
    }
}

/// When the other nodes may assume that the node of a connection without CONNACK is dead. Its will may be stored already,
/// and its client waits longer for a CONNACK than they do for the node.
fn assumed_dead_at(analysis: &Analysis<'_>, record: &ConnectionRecord) -> Option<Micros> {
    if record.connected.is_some() {
        return None;
    }
    let connect = analysis.at(record.connect);
    let assumptions = analysis.cut_offs.iter().filter_map(|(from, until)| {
        let dead = connect.max(*from).plus(ASSUMED_DEAD_AFTER);
        (dead <= *until).then_some(dead)
    });
    assumptions.min()
}

/// The CONNECTs after the end of the connection, up to the first one that succeeded.
fn returns<'f>(
    ended: Option<Moment>,
    later: impl Iterator<Item = &'f ConnectionRecord>,
) -> Vec<&'f ConnectionRecord> {
    let Some(ended) = ended else {
        return Vec::new();
    };
    let mut returns = Vec::new();
    for next in later.skip_while(|next| next.connect < ended && next.connected.is_none()) {
        returns.push(next);
        if next.connected.is_some() {
            break;
        }
    }
    returns
}

/// Until when the client may reconnect without its will being published. It gets this time if its node ended, or if
/// other nodes may have assumed so, before the end of the connection was surely stored. Otherwise 0.
fn grace_end(
    analysis: &Analysis<'_>,
    record: &ConnectionRecord,
    ended_first: Option<Moment>,
    stored: Option<Micros>,
) -> Micros {
    let (Some(first), Some(stored)) = (ended_first, stored) else {
        return Micros(0);
    };
    let is_its =
        |node: Option<Node>| node.is_none() || record.node.is_none() || node == record.node;
    let ends = analysis.node_ends.iter();
    let mut ends = ends.filter(|(ended, node)| *ended >= first && is_its(*node));
    let ended = ends
        .next()
        .filter(|(ended, _)| analysis.at(*ended) <= stored);
    let again = ended.map(|(ended, _)| {
        let again = analysis.served_again(*ended);
        again.map_or(Micros(u64::MAX), |again| analysis.at(again))
    });
    let cuts = analysis.cut_offs.iter();
    let (decided, first) = (
        end_decided_from(analysis, record, first),
        analysis.at(first),
    );
    let cuts = cuts.filter(|(from, until)| *from <= stored && decided <= *until);
    let reconnected =
        cuts.map(|(from, until)| first.max(*until).max(from.plus(ASSUMED_DEAD_AFTER)));
    let last = again.into_iter().chain(reconnected).max();
    last.map_or(Micros(0), |again| again.plus(analysis.rules.will_grace))
}

/// From when on a server may have decided on the end that showed at `ended`. It finishes its present request before it closes.
fn end_decided_from(analysis: &Analysis<'_>, record: &ConnectionRecord, ended: Moment) -> Micros {
    let lasts_to_the_end = |(_, answered): &(Moment, Option<Moment>)| {
        let slack = analysis.rules.clock_slack;
        answered.is_none_or(|answered| analysis.at(ended) <= analysis.at(answered).plus(slack))
    };
    let wait = record.last_wait.filter(lasts_to_the_end);
    analysis.at(wait.map_or(ended, |(asked, _)| asked.min(ended)))
}

/// When the end of a connection was surely on disk. `back_at`: when the client's return was answered.
///
/// A server reads the end of a connection after all packets before it. So while it works on a request, it cannot notice
/// the end. But it must know before it answers the client's next CONNECT.
fn end_stored_by(
    analysis: &Analysis<'_>,
    record: &ConnectionRecord,
    ended_last: Option<Micros>,
    back_at: Option<Moment>,
) -> Option<Micros> {
    let noticed = ended_last?.plus(analysis.rules.clock_slack);
    Some(if record.unanswered > 0 {
        back_at.map_or(Micros(u64::MAX), |back_at| analysis.at(back_at))
    } else {
        stored_after(analysis, record, noticed)
    })
}

/// When the end of a connection was surely on disk, if the node noticed it at `noticed`. That is when the node
/// answered a later CONNECT for a persistent session, which it also had to store.
fn stored_after(analysis: &Analysis<'_>, record: &ConnectionRecord, noticed: Micros) -> Micros {
    let connections = analysis.connections.values();
    let later = connections.filter(|other| {
        let is_same = other.node == record.node && other.key.0 == record.key.0;
        is_same && other.request.expiry_seconds > 0 && analysis.at(other.connect) > noticed
    });
    let answered = later.filter_map(|other| other.connected);
    answered
        .min()
        .map_or(Micros(u64::MAX), |answered| analysis.at(answered))
}

/// When the server has surely noticed that the connection ended without a normal DISCONNECT.
fn surely_abrupt(record: &ConnectionRecord) -> Option<Moment> {
    let no_disconnect = record.disconnect.is_none();
    match record.closed {
        Some((moment, End::Abrupt)) => Some(moment),
        Some((_, End::Normal)) => None,
        Some((_, End::Unknown)) | None if no_disconnect => {
            let taken_over = record.taken_over_by.map(|(_, connected)| connected);
            [record.node_ended, taken_over].into_iter().flatten().min()
        }
        Some((_, End::Unknown)) | None => None,
    }
}

/// The entries that show that a will was published.
#[derive(Debug)]
struct Seen<'f, 'a> {
    deliveries: Vec<&'f Received<'a>>,
    fired: &'f [Moment],
}

impl<'f, 'a> Seen<'f, 'a> {
    fn new(analysis: &'f Analysis<'a>, will: &Will) -> Self {
        let deliveries = analysis.deliveries(will.message);
        let fired = analysis.fired.get(&will.message);
        Self {
            deliveries: deliveries.filter(|one| !one.may_be_replay()).collect(),
            fired: fired.map_or(&[], Vec::as_slice),
        }
    }

    fn first(&self) -> Option<Moment> {
        let delivered = self.deliveries.first().map(|one| one.moment);
        let fired = self.fired.first().copied();
        delivered.into_iter().chain(fired).min()
    }
}

fn judge_seen(
    analysis: &Analysis<'_>,
    record: &ConnectionRecord,
    expected: &Expected,
    seen: &Seen<'_, '_>,
    ruling: &mut Ruling<'_>,
) {
    if expected.is_discarded || expected.is_resumed {
        ruling.judge();
    }
    let Some(first) = seen.first() else {
        return;
    };
    ruling.judge();
    // If the server ends the connection, it may publish the will before the client notices the end.
    let at = analysis.at(first).plus(analysis.rules.clock_slack);
    let wrong = if expected.is_discarded {
        "though its connection ended with a normal DISCONNECT"
    } else if at < expected.may_end_at {
        "though its connection has not ended"
    } else if expected.is_resumed {
        "though its session was resumed before the end of the will delay"
    } else if at < expected.earliest {
        "before the end of the will delay"
    } else {
        return;
    };
    let own = record.connected.unwrap_or(record.connect);
    let moments = expected
        .ended_first
        .into_iter()
        .chain([record.connect, own, first]);
    let moments: Vec<Moment> = moments.collect();
    ruling.add_offence(format!("a will was published {wrong}"), &moments);
}

fn judge_twice(analysis: &Analysis<'_>, will: &Will, seen: &Seen<'_, '_>, ruling: &mut Ruling<'_>) {
    let mut twice: Vec<Moment> = Vec::new();
    if seen.fired.len() > 1 {
        twice.extend(seen.fired);
    }
    for (at, one) in seen.deliveries.iter().enumerate() {
        let earlier = seen.deliveries.get(..at).unwrap_or_default();
        let is_again = |other: &&&Received<'_>| {
            let both_exact =
                one.delivery.qos == Qos::ExactlyOnce && other.delivery.qos == Qos::ExactlyOnce;
            let is_sent_again = one.connection == other.connection && !one.delivery.dup;
            // A client with a new session may receive the will again, as with any other message.
            let is_same = one.key == other.key && one.session == other.session;
            is_same && (both_exact || is_sent_again)
        };
        if let Some(other) = earlier.iter().find(is_again) {
            twice.extend([other.moment, one.moment]);
        }
    }
    if !twice.is_empty() {
        let brought = analysis.origin(will.message).map(|origin| origin.begun);
        twice.extend(brought);
        ruling.add_offence("a will was published twice".to_owned(), &twice);
    }
}

/// Checks whether the clients that had subscribed before the end of the connection received the will.
fn judge_due(
    analysis: &Analysis<'_>,
    (record, will): (&ConnectionRecord, &Will),
    expected: &Expected,
    subscribers: &[&Sub],
    ruling: &mut Ruling<'_>,
) {
    let (Some(due), Some(ended)) = (expected.due, expected.ended_first) else {
        return;
    };
    if will.qos == Qos::AtMostOnce {
        return;
    }
    let by = due.plus(analysis.rules.will_late);
    let is_own = |sub: &&&Sub| sub.no_local && sub.key == record.key;
    for sub in subscribers.iter().filter(|sub| !is_own(sub)) {
        let after = analysis
            .quiets
            .partition_point(|quiet| analysis.at(*quiet) < by);
        let quiets = analysis.quiets.get(after..).unwrap_or_default();
        let connected = |quiet: &&Moment| analysis.is_connected(sub.key, **quiet);
        let Some(quiet) = quiets.iter().find(connected) else {
            continue;
        };
        if !sub.surely_exists(ended, *quiet) {
            continue;
        }
        ruling.judge();
        let mut deliveries = analysis.deliveries(will.message);
        if !deliveries.any(|one| one.key == sub.key && one.moment <= *quiet) {
            let what = format!(
                "a will on {} was not delivered to client {} of tenant {}",
                will.topic, sub.key.1.0, sub.key.0.0
            );
            ruling.add_offence(what, &[record.connect, ended, *quiet]);
            return;
        }
    }
}

/// Subscriptions above QoS 0 that match the topic and are not shared.
fn subs_taking<'f>(analysis: &'f Analysis<'_>, tenant: Tenant, topic: &str) -> Vec<&'f Sub> {
    let can_tell = |sub: &&Sub| {
        let is_plain = sub.group.is_none() && sub.granted > Qos::AtMostOnce;
        is_plain && sub.key.0 == tenant && takes(&sub.filter, topic)
    };
    analysis.subs.iter().filter(can_tell).collect()
}
