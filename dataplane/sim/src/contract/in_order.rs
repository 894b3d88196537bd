//! C3: a receiver gets messages in the order in which they were published, if they have the same publisher session,
//! topic and QoS. That is checked here for the first delivery of each message, and in [`later_copies`] for the others.
//!
//! Messages delivered at QoS 0 are not acknowledged. For them, the order holds only between one connection of the
//! publisher and one of the receiver, and only if they were published once. Messages that may belong to a shared
//! subscription are not checked: if the connection of a member ends, other members get its messages later.
//! Retained messages for new subscriptions have a rule of their own: see [`retained`].

mod later_copies;
mod retained;
mod stream;

use std::collections::{BTreeMap, BTreeSet};

use tessera_mqtt::Qos;

use self::stream::{Latest, Stream, report_order, stream_of};
use super::analysis::{Analysis, Key, Message, Received, Sub};
use super::history::{MessageId, Moment};
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::InOrder);
    let mut seen: BTreeSet<(MessageId, Key, u32)> = BTreeSet::new();
    let mut streams: BTreeMap<Stream<'_>, Latest> = BTreeMap::new();
    for received in &analysis.received {
        let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
            continue;
        };
        let is_first = seen.insert((message.id, received.key, received.session));
        let is_qos_0 = received.delivery.qos == Qos::AtMostOnce;
        let is_excused = analysis.may_be_shared(received)
            || is_older_than_subscription(analysis, message, received)
            || (is_qos_0 && message.sends.len() > 1);
        if !is_first || received.may_be_replay() || is_excused {
            continue;
        }
        let stream = stream_of(message, received);
        let this = (message.begun(), received.moment, message.id);
        match streams.get_mut(&stream) {
            None => drop(streams.insert(stream, this)),
            Some(latest) => {
                ruling.judge();
                if latest.0 < this.0 {
                    *latest = this;
                } else if !may_be_a_later_copy(analysis, message, received, latest) {
                    report_order(latest, &this, received, &mut ruling);
                }
            }
        }
    }
    later_copies::judge(analysis, &mut ruling);
    retained::judge(analysis, &mut ruling);
    ruling.end()
}

/// Whether the message was first published before the receiver subscribed above QoS 0. Then the receiver may have it only
/// because the publisher sent it again.
fn is_older_than_subscription(
    analysis: &Analysis<'_>,
    message: &Message,
    received: &Received<'_>,
) -> bool {
    message.sends.len() > 1 && !is_subscribed(analysis, message, received, message.begun())
}

/// Whether a subscription above QoS 0 surely lasted from the message's first PUBLISH to `until`. One with No Local does not
/// count for its own client's messages.
fn is_subscribed(
    analysis: &Analysis<'_>,
    message: &Message,
    received: &Received<'_>,
    until: Moment,
) -> bool {
    let mut subs = analysis.subs_for(received.key, &message.topic);
    subs.any(|sub: &Sub| {
        let is_own = sub.no_local && sub.key == message.publisher;
        let owes_delivery =
            !is_own && sub.session == received.session && sub.granted > Qos::AtMostOnce;
        owes_delivery && sub.surely_exists(message.begun(), until)
    })
}

/// Whether the first copy may have been lost rightly before the later message was delivered, and this is another copy.
///
/// If it expired, the publisher sent it again, or the server did, with DUP: it must complete a delivery that it began. If the
/// receiver unsubscribed before the server had routed it, only the publisher can have sent it again.
fn may_be_a_later_copy(
    analysis: &Analysis<'_>,
    message: &Message,
    received: &Received<'_>,
    latest: &Latest,
) -> bool {
    let again = message.sends.get(1);
    let was_sent_again = again.is_some_and(|again| *again < received.moment);
    let may_have_expired = analysis.may_have_expired(message, latest.1);
    (may_have_expired && (received.delivery.dup || was_sent_again))
        || (was_sent_again && !is_subscribed(analysis, message, received, latest.1))
}
