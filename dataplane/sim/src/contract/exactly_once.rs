//! C4: a message that is published and delivered at QoS 2 reaches each session at most once for its own
//! subscriptions, and at most once for each shared subscription. Two kinds of deliveries do not count: retained
//! messages for new subscriptions, and deliveries on a connection that was taken over, which C6 checks.

use std::collections::{BTreeMap, BTreeSet};

use tessera_mqtt::Qos;

use super::analysis::{Analysis, Key, Message, Received};
use super::history::{MessageId, Moment};
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::ExactlyOnce);
    let mut delivered: BTreeMap<(MessageId, Key, u32), Vec<Moment>> = BTreeMap::new();
    for received in &analysis.received {
        let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
            continue;
        };
        let is_exactly_once =
            message.qos == Qos::ExactlyOnce && received.delivery.qos == Qos::ExactlyOnce;
        if !is_exactly_once || received.may_be_replay() || is_after_takeover(analysis, received) {
            continue;
        }
        let moments = delivered
            .entry((message.id, received.key, received.session))
            .or_default();
        moments.push(received.moment);
        ruling.judge();
        if moments.len() > copies_max(analysis, message, received) {
            let (tenant, client) = received.key;
            let what = format!(
                "message {} was delivered too often to client {} of tenant {}",
                message.id.0, client.0, tenant.0
            );
            let mut moments = moments.clone();
            moments.push(message.begun());
            ruling.add_offence(what, &moments);
        }
    }
    ruling.end()
}

/// Whether the delivery came after the CONNACK of the connection that took over.
fn is_after_takeover(analysis: &Analysis<'_>, received: &Received<'_>) -> bool {
    let record = analysis.connections.get(&received.connection);
    let taken_over = record.and_then(|record| record.taken_over_by);
    taken_over.is_some_and(|(_, taken_over)| taken_over < received.moment)
}

fn copies_max(analysis: &Analysis<'_>, message: &Message, received: &Received<'_>) -> usize {
    let subs = analysis.subs_for(received.key, &message.topic);
    let subs = subs.filter(|sub| sub.may_exist(message.begun(), received.moment));
    let ways: BTreeSet<_> = subs.map(|sub| &sub.group).collect();
    ways.len().max(1)
}
