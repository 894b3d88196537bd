//! C3: a receiver gets messages in the order in which they were published, if they have the same publisher session,
//! topic and QoS. Only the first delivery of each message counts.
//!
//! Messages delivered at QoS 0 are not acknowledged. For them, the order holds only between one connection of the
//! publisher and one of the receiver, and only if they were published once. Messages that may belong to a shared
//! subscription are not checked: if the connection of a member ends, other members get its messages later.
//! Retained messages for new subscriptions have a rule of their own: see [`retained`].

mod retained;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tessera_mqtt::Qos;

use super::analysis::{Analysis, Key, Message, Received, Sub};
use super::history::{Connection, MessageId, Moment};
use super::verdict::{Clause, Judged, Ruling};

/// Messages with the same key must be in order: publisher and its session, both connections if delivered at QoS 0,
/// topic, QoS published and delivered, receiver and its session.
type Stream<'f> = (
    Key,
    u32,
    Option<(Connection, Connection)>,
    &'f Arc<str>,
    Qos,
    Qos,
    Key,
    u32,
);

/// The message that was published last, of those delivered: when it was published, when it was delivered, its number.
type Latest = (Moment, Moment, MessageId);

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
        let is_excused = may_be_shared(analysis, received)
            || is_older_than_subscription(analysis, message, received)
            || (is_qos_0 && message.sends.len() > 1);
        if !is_first || received.may_be_replay() || is_excused {
            continue;
        }
        let stream = (
            message.publisher,
            message.session,
            is_qos_0.then_some((message.connection, received.connection)),
            &message.topic,
            message.qos,
            received.delivery.qos,
            received.key,
            received.session,
        );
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
    retained::judge(analysis, &mut ruling);
    ruling.end()
}

fn report_order(latest: &Latest, this: &Latest, received: &Received<'_>, ruling: &mut Ruling<'_>) {
    let what = format!(
        "message {} was delivered after message {}, which was published later on {}",
        this.2.0, latest.2.0, received.delivery.topic
    );
    ruling.add_offence(what, &[latest.0, latest.1, this.0, this.1]);
}

fn may_be_shared(analysis: &Analysis<'_>, received: &Received<'_>) -> bool {
    let mut subs = analysis.subs_for(received.key, &received.delivery.topic);
    subs.any(|sub| sub.group.is_some() && sub.invoked < received.moment)
}

/// Whether the message was first published before the receiver subscribed. Then it was delivered only because the
/// publisher sent it again.
fn is_older_than_subscription(
    analysis: &Analysis<'_>,
    message: &Message,
    received: &Received<'_>,
) -> bool {
    let mut subs = analysis.subs_for(received.key, &message.topic);
    let existed = |sub: &Sub| {
        let is_same = sub.session == received.session;
        is_same && sub.surely_exists(message.begun(), message.begun())
    };
    message.sends.len() > 1 && !subs.any(existed)
}

/// Whether the first copy may have expired before the later message was delivered, and this is another copy. The
/// publisher sent it again, or the server did, with DUP: it must complete a delivery that it began.
fn may_be_a_later_copy(
    analysis: &Analysis<'_>,
    message: &Message,
    received: &Received<'_>,
    latest: &Latest,
) -> bool {
    let again = message.sends.get(1);
    (received.delivery.dup || again.is_some_and(|again| *again < received.moment))
        && analysis.may_have_expired(message, latest.1)
}
