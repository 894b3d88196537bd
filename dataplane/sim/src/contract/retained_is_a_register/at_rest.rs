//! The part of C5 about a subscriber that stays. At the first quiet moment after its SUBACK, the last message that it got
//! from a topic's only writer is the retained one. It does not matter whether that came live or from the store.
//!
//! Only topics whose last value is certain are checked, and only subscriptions above QoS 0. There are two exceptions:
//! - A retained message that an earlier connection has put into the session's queue may come at any place.
//! - A live message that was in transit for a subscription that has ended may reach the new one.

use std::collections::BTreeMap;

use tessera_mqtt::Qos;

use crate::contract::analysis::{Analysis, Key, Message, Received, Sub, Subscribe};
use crate::contract::history::{Connection, Moment, Tenant};
use crate::contract::matching::takes;
use crate::contract::verdict::Ruling;

/// The messages of each topic, in the order in which they were published.
type Topics<'f> = BTreeMap<(Tenant, &'f str), Vec<&'f Message>>;

/// A subscription whose connection lasts from its SUBACK until the next quiet moment.
#[derive(Debug, Clone, Copy)]
struct Stay<'f> {
    sub: &'f Sub,
    connection: Connection,
    suback: Moment,
    quiet: Moment,
}

pub(super) fn judge(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    let topics = topics_of_one_writer(analysis);
    let mut deliveries: BTreeMap<(Connection, &str), Vec<&Received<'_>>> = BTreeMap::new();
    for received in &analysis.received {
        let topic = &*received.delivery.topic;
        if topics.contains_key(&(received.key.0, topic)) {
            deliveries
                .entry((received.connection, topic))
                .or_default()
                .push(received);
        }
    }
    let subscribes = analysis.subscribes.iter();
    let subscribes = subscribes.flat_map(|(key, all)| all.iter().map(|one| (*key, one)));
    for stay in subscribes.flat_map(|(key, subscribe)| stays(analysis, key, subscribe)) {
        for ((tenant, topic), messages) in &topics {
            if *tenant == stay.sub.key.0
                && takes(&stay.sub.filter, topic)
                && let Some(retained) = surely_retained(messages, stay.quiet)
            {
                let got = deliveries
                    .get(&(stay.connection, topic))
                    .into_iter()
                    .flatten();
                let last = got.copied().rfind(|one| one.moment < stay.quiet);
                judge_last(analysis, stay, retained, last, ruling);
            }
        }
    }
}

fn judge_last(
    analysis: &Analysis<'_>,
    stay: Stay<'_>,
    retained: &Message,
    last: Option<&Received<'_>>,
    ruling: &mut Ruling<'_>,
) {
    ruling.judge();
    if last.is_some_and(|last| {
        last.message() == Some(retained.id) || is_excepted(analysis, stay, retained, last)
    }) {
        return;
    }
    let what = format!(
        "message {} is retained on {}, but a subscriber {}",
        retained.id.0,
        retained.topic,
        last.map_or("has missed it", |_| "got an older one last")
    );
    let moments = [stay.sub.invoked, stay.suback, retained.begun(), stay.quiet];
    let further = retained
        .acked
        .into_iter()
        .chain(last.map(|last| last.moment));
    let moments: Vec<Moment> = moments.into_iter().chain(further).collect();
    ruling.add_offence(what, &moments);
}

/// Whether an older message may be the last one.
fn is_excepted(
    analysis: &Analysis<'_>,
    stay: Stay<'_>,
    retained: &Message,
    last: &Received<'_>,
) -> bool {
    let Some(older) = last.message().and_then(|id| analysis.messages.get(&id)) else {
        return false;
    };
    let has_ended = |sub: &Sub| {
        sub.key.0 == stay.sub.key.0
            && sub.maybe_ended.is_some_and(|ended| ended < stay.suback)
            && sub.may_exist(older.begun(), stay.suback)
            && takes(&sub.filter, &older.topic)
    };
    match last.may_be_replay() {
        true => analysis.may_be_left_over(older, last),
        false => retained.begun() < stay.suback && analysis.subs.iter().any(has_ended),
    }
}

/// The subscriptions of a packet that can be checked.
fn stays<'f>(analysis: &'f Analysis<'_>, key: Key, subscribe: &Subscribe) -> Vec<Stay<'f>> {
    let connection = subscribe.packet.0;
    let Some((suback, quiet)) = subscribe
        .acked
        .and_then(|acked| Some((acked, analysis.rest_after(acked)?)))
    else {
        return Vec::new();
    };
    let record = analysis.connections.get(&connection);
    if !record.is_some_and(|record| record.lasts_until(quiet))
        || analysis.dropped.contains_key(&key)
    {
        return Vec::new();
    }
    let subs = analysis.subs_of.get(&key).into_iter().flatten();
    let subs = subs.filter_map(|at| analysis.subs.get(*at)).filter(|sub| {
        let gets_all = sub.group.is_none() && !sub.no_local && sub.granted > Qos::AtMostOnce;
        gets_all
            && sub.surely_exists(Moment(suback.0 + 1), quiet)
            && subscribe.filters.iter().any(|one| one.filter == sub.filter)
    });
    subs.map(|sub| Stay {
        sub,
        connection,
        suback,
        quiet,
    })
    .collect()
}

fn topics_of_one_writer<'f>(analysis: &'f Analysis<'_>) -> Topics<'f> {
    let mut topics = Topics::new();
    for message in analysis
        .published
        .iter()
        .filter_map(|id| analysis.messages.get(id))
    {
        topics
            .entry((message.publisher.0, &message.topic))
            .or_default()
            .push(message);
    }
    for origin in analysis.wills.keys().filter_map(|id| analysis.origin(*id)) {
        topics.remove(&(origin.publisher.0, origin.topic));
    }
    topics.retain(|_, messages| {
        let has_one_writer = messages
            .windows(2)
            .all(|two| two[0].publisher == two[1].publisher);
        has_one_writer && messages.iter().any(|message| message.retain)
    });
    topics
}

/// The last of a topic's messages before a quiet moment, if it is surely retained then, and surely follows all others.
fn surely_retained<'f>(messages: &[&'f Message], quiet: Moment) -> Option<&'f Message> {
    let begun = messages.partition_point(|message| message.begun() < quiet);
    let (last, earlier) = messages.get(..begun)?.split_last()?;
    let is_acked_by = |message: &Message, by| message.acked.is_some_and(|acked| acked < by);
    let precedes = |message: &&Message| {
        let is_same_stream = (message.session, message.qos) == (last.session, last.qos);
        is_acked_by(message, if is_same_stream { quiet } else { last.begun() })
    };
    let stays = last.retain && !last.is_empty && last.expiry_seconds.is_none();
    (stays && is_acked_by(last, quiet) && earlier.iter().all(precedes)).then_some(*last)
}
