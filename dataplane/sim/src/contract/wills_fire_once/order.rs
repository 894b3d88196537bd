//! The part of C8 about order: a session gets a will before the messages of the client's later connections.
//!
//! Only first deliveries above QoS 0 are compared, and none of a shared subscription, because the others take different
//! paths. While a disk is full, a will may have to wait for room, and a later message may find room first.

use std::collections::{BTreeMap, BTreeSet};

use tessera_mqtt::Qos;

use crate::contract::analysis::{Analysis, ConnectionRecord, Key, Received, Sub};
use crate::contract::history::{Health, Moment};
use crate::contract::verdict::Ruling;

/// Of a publisher's connections from which a session got messages, the latest: its CONNECT, and such a delivery.
type Latest = (Moment, Moment);

pub(super) fn judge(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    let mut seen = BTreeSet::new();
    // By receiver, its session, and publisher.
    let mut latest: BTreeMap<(Key, u32, Key), Latest> = BTreeMap::new();
    for received in analysis.received.iter().filter(|one| !one.may_be_replay()) {
        let Some(id) = received.message() else {
            continue;
        };
        let will = analysis.wills.get(&id).map(|(connection, _)| connection);
        let is_repeated = will.is_some() && !seen.insert((id, received.key, received.session));
        let connection = will.or_else(|| {
            analysis
                .messages
                .get(&id)
                .map(|message| &message.connection)
        });
        let Some(from) = connection.and_then(|connection| analysis.connections.get(connection))
        else {
            continue;
        };
        if is_repeated
            || received.delivery.qos == Qos::AtMostOnce
            || analysis.may_be_shared(received)
        {
            continue;
        }
        let pair = (received.key, received.session, from.key);
        if will.is_none() {
            let this = (from.connect, received.moment);
            let latest = latest.entry(pair).or_insert(this);
            *latest = this.max(*latest);
        } else if let Some(latest) = latest.get(&pair) {
            judge_will(analysis, from, received, *latest, ruling);
        }
    }
}

fn judge_will(
    analysis: &Analysis<'_>,
    from: &ConnectionRecord,
    will: &Received<'_>,
    (connect, delivered): Latest,
    ruling: &mut Ruling<'_>,
) {
    ruling.judge();
    let is_later = from.connected.is_some_and(|connected| connected < connect);
    let mut health = analysis.health_between(analysis.at(connect), analysis.at(delivered));
    // A later subscription may get the will from another node that still publishes it.
    let had_subscribed =
        |sub: &Sub| sub.granted > Qos::AtMostOnce && sub.surely_exists(from.connect, will.moment);
    if is_later
        && !health.any(|health| health == Health::DiskFull)
        && analysis
            .subs_for(will.key, &will.delivery.topic)
            .any(had_subscribed)
    {
        let what = "a will was delivered after a message of the client's next connection";
        ruling.add_offence(
            what.to_owned(),
            &[from.connect, connect, delivered, will.moment],
        );
    }
}
