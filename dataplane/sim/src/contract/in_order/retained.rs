//! The part of C3 about retained messages. Once a connection has a live message that was published after its SUBACK,
//! it gets no older retained message of this topic for that subscription. It does not matter who published the two.
//!
//! There are three exceptions:
//! - A live message at QoS 0 may overtake a retained one that waits for room in the client's window.
//! - A retained message that an earlier connection has put into the session's queue may come at any place.
//! - The value that the client has got last may come again as the retained one.

use std::collections::BTreeMap;

use tessera_mqtt::Qos;

use crate::contract::analysis::{Analysis, Message, Received};
use crate::contract::history::{Connection, MessageId, Moment};
use crate::contract::matching::takes;
use crate::contract::verdict::Ruling;

/// A live message that a connection got. They are ordered by when they were published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Live {
    published: Moment,
    delivered: Moment,
    id: MessageId,
}

/// What one connection has got on one topic.
#[derive(Debug, Default)]
struct Seen {
    /// The live message that was published last.
    newest: Option<Live>,
    /// The same of those that were delivered at QoS 1 or 2.
    newest_acknowledged: Option<Live>,
    /// The message that was delivered last, live or not.
    last: Option<MessageId>,
}

pub(super) fn judge(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    let mut topics: BTreeMap<(Connection, &str), Seen> = BTreeMap::new();
    for received in &analysis.received {
        let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
            continue;
        };
        let key = (received.connection, &*received.delivery.topic);
        let seen = topics.entry(key).or_default();
        let is_repeated = seen.last.replace(message.id) == Some(message.id);
        let is_qos_0 = received.delivery.qos == Qos::AtMostOnce;
        if received.may_be_replay() {
            let live = match is_qos_0 {
                true => seen.newest,
                false => seen.newest_acknowledged,
            };
            if let Some(live) = live.filter(|_| !is_repeated) {
                judge_retained(analysis, (message, received), live, ruling);
            }
        } else if !analysis.may_be_shared(received) {
            let live = Some(Live {
                published: message.begun(),
                delivered: received.moment,
                id: message.id,
            });
            seen.newest = seen.newest.max(live);
            if !is_qos_0 {
                seen.newest_acknowledged = seen.newest_acknowledged.max(live);
            }
        }
    }
}

/// Judges a delivery with RETAIN that follows a live message of its topic.
fn judge_retained(
    analysis: &Analysis<'_>,
    (message, received): (&Message, &Received<'_>),
    live: Live,
    ruling: &mut Ruling<'_>,
) {
    let Some(suback) = last_suback(analysis, received).filter(|suback| *suback < live.published)
    else {
        return;
    };
    if may_be_live(analysis, message, received) || analysis.may_be_left_over(message, received) {
        return;
    }
    ruling.judge();
    if message.begun() < live.published {
        let what = format!(
            "the retained message {} was delivered after message {}, which was published later on {}",
            message.id.0, live.id.0, message.topic
        );
        let (published, delivered) = (message.begun(), received.moment);
        let moments = [published, suback, live.published, live.delivered, delivered];
        ruling.add_offence(what, &moments);
    }
}

/// The SUBACK of the client's last SUBSCRIBE that may have caused a delivery. `None`: it was on another connection, or
/// has no answer.
fn last_suback(analysis: &Analysis<'_>, received: &Received<'_>) -> Option<Moment> {
    let all = analysis.subscribes.get(&received.key)?;
    let before = all.partition_point(|subscribe| subscribe.sent < received.moment);
    let takes_it = |filter: &str| takes(filter, &received.delivery.topic);
    let last = all.get(..before)?.iter().rfind(|subscribe| {
        let mut filters = subscribe.filters.iter();
        filters.any(|one| takes_it(&one.filter))
    })?;
    last.acked.filter(|_| last.packet.0 == received.connection)
}

/// With Retain As Published, a live message has RETAIN too.
fn may_be_live(analysis: &Analysis<'_>, message: &Message, received: &Received<'_>) -> bool {
    let mut subs = analysis.subs_for(received.key, &message.topic);
    subs.any(|sub| sub.retain_as_published && sub.may_exist(message.begun(), received.moment))
}
