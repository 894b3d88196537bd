//! C2: every delivered message was published before, by a client or as a will, in the same tenant, on the
//! same topic and at no lower QoS. The receiver has a subscription that matches the topic.

use std::collections::BTreeMap;

use super::analysis::{Analysis, Origin, Received, Sub};
use super::history::{MessageId, Moment, Tenant};
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::DeliveryHasACause);
    let empty = empty_publishes(analysis);
    for received in &analysis.received {
        ruling.judge();
        let topic = (received.key.0, &*received.delivery.topic);
        let wrong = match received.message() {
            Some(message) => wrong_message(analysis, received, message),
            None => match empty.get(&topic) {
                Some(begun) if *begun < received.moment => None,
                Some(_) | None => {
                    Some("nobody published an empty payload on this topic".to_owned())
                }
            },
        };
        let wrong = wrong.or_else(|| wrong_receiver(analysis, received));
        if let Some(wrong) = wrong {
            let origin = received.message().and_then(|id| analysis.origin(id));
            let begun = origin.map(|origin| origin.begun);
            let moments: Vec<Moment> = begun.into_iter().chain([received.moment]).collect();
            ruling.add_offence(wrong, &moments);
        }
    }
    ruling.end()
}

/// The first publish without a payload on each topic.
fn empty_publishes<'f>(analysis: &'f Analysis<'_>) -> BTreeMap<(Tenant, &'f str), Moment> {
    let mut first = BTreeMap::new();
    for message in analysis
        .published
        .iter()
        .filter_map(|id| analysis.messages.get(id))
    {
        if message.is_empty {
            let topic = (message.publisher.0, &*message.topic);
            first.entry(topic).or_insert_with(|| message.begun());
        }
    }
    first
}

fn wrong_message(
    analysis: &Analysis<'_>,
    received: &Received<'_>,
    id: MessageId,
) -> Option<String> {
    let Some(origin) = analysis.origin(id) else {
        return Some(format!("nobody published message {}", id.0));
    };
    let delivery = received.delivery;
    if origin.publisher.0 != received.key.0 {
        let (theirs, ours) = (origin.publisher.0.0, received.key.0.0);
        return Some(format!(
            "tenant {ours} received message {} of tenant {theirs}",
            id.0
        ));
    }
    let wrong = if origin.begun > received.moment {
        "was delivered before it was published"
    } else if origin.topic != &delivery.topic {
        "was delivered on another topic"
    } else if delivery.qos > origin.qos {
        "was delivered at a higher QoS than it was published"
    } else if delivery.retain && !origin.retain {
        "was delivered with RETAIN, but published without it"
    } else if is_only_own(analysis, received, &origin) {
        "was delivered to its own publisher, which subscribed with No Local"
    } else {
        return None;
    };
    Some(format!("message {} {wrong}", id.0))
}

/// Whether every subscription that matches the message has No Local, and the receiver published it itself.
fn is_only_own(analysis: &Analysis<'_>, received: &Received<'_>, origin: &Origin<'_>) -> bool {
    if origin.publisher != received.key || received.delivery.retain {
        return false;
    }
    let topic = &received.delivery.topic;
    let mut subs = analysis.subs_for(received.key, topic).peekable();
    subs.peek().is_some() && subs.all(|sub| sub.no_local)
}

fn wrong_receiver(analysis: &Analysis<'_>, received: &Received<'_>) -> Option<String> {
    let topic = &received.delivery.topic;
    let now = received.moment;
    // C6 checks whether a connection that was taken over may still receive messages. Here only the subscriptions
    // of its own session matter.
    let record = analysis.connections.get(&received.connection);
    let taken_over = record.and_then(|record| record.taken_over_by);
    let from = taken_over.map_or(now, |(connect, _)| connect.min(now));
    let subs: Vec<&Sub> = analysis.subs_for(received.key, topic).collect();
    // C7 checks deliveries after an UNSUBACK.
    let was_ended = |sub: &&&Sub| sub.session == received.session && sub.unsubscribed.is_some();
    let exists = |sub: &&&Sub| sub.may_exist(from, now);
    if !subs.iter().any(|sub| exists(&sub) || was_ended(&sub)) {
        return Some(format!(
            "the receiver has no subscription that matches {topic}"
        ));
    }
    let granted = subs.iter().map(|sub| sub.granted).max()?;
    let is_above = received.delivery.qos > granted;
    is_above.then(|| format!("the delivery on {topic} has a higher QoS than was granted"))
}
