//! The part of C7 about shared subscriptions: each acknowledged message reaches a member of the group. It reaches
//! only one member if it is delivered at QoS 2, or if the connections of all members last.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tessera_mqtt::Qos;

use super::analysis::{Analysis, ConnectionRecord, Key, Message, Received, Sub};
use super::history::{Moment, Tenant};
use super::matching::{Group, takes};
use super::verdict::Ruling;

/// The members of each group of a tenant.
type Groups<'f> = BTreeMap<(Tenant, &'f Group), Vec<&'f Sub>>;

pub(crate) fn judge(analysis: &Analysis<'_>, ruling: &mut Ruling<'_>) {
    let mut groups: Groups<'_> = BTreeMap::new();
    for sub in &analysis.subs {
        if let Some(group) = &sub.group {
            groups.entry((sub.key.0, group)).or_default().push(sub);
        }
    }
    if groups.is_empty() {
        return;
    }
    let mut topics: BTreeMap<(Tenant, &Arc<str>), Vec<&Vec<&Sub>>> = BTreeMap::new();
    for message in analysis
        .published
        .iter()
        .filter_map(|id| analysis.messages.get(id))
    {
        if message.is_empty || message.qos == Qos::AtMostOnce {
            continue;
        }
        let tenant = message.publisher.0;
        let taking = topics.entry((tenant, &message.topic)).or_insert_with(|| {
            let of_tenant = groups.iter().filter(|((of, _), _)| *of == tenant);
            let taking = of_tenant.filter(|((_, group), _)| takes(&group.filter, &message.topic));
            taking.map(|(_, subs)| subs).collect()
        });
        for members in &*taking {
            judge_at_least_one(analysis, message, members, ruling);
        }
        judge_at_most_one(analysis, message, taking, ruling);
    }
}

/// Members that may belong to the group at some time from `from` to `to`.
fn present<'f>(members: &[&'f Sub], from: Moment, to: Moment) -> Vec<&'f Sub> {
    let members = members.iter().copied();
    members.filter(|sub| sub.may_exist(from, to)).collect()
}

fn judge_at_least_one(
    analysis: &Analysis<'_>,
    message: &Message,
    members: &[&Sub],
    ruling: &mut Ruling<'_>,
) {
    let begun = message.begun();
    let Some(acked) = message.acked else {
        return;
    };
    let Some(quiet) = quiet_of_group(analysis, members, begun, acked) else {
        return;
    };
    let members = present(members, begun, quiet);
    let exists = |sub: &&&Sub| sub.surely_exists(begun, quiet);
    let Some(member) = members.iter().find(exists) else {
        return;
    };
    let has_qos_0_member = members.iter().any(|sub| sub.granted == Qos::AtMostOnce);
    // If the delivery of a QoS 2 message to a member has begun and the session of this member ends, no other member
    // receives the message.
    let may_end_with_member = message.qos == Qos::ExactlyOnce
        && members
            .iter()
            .any(|sub| sub.maybe_ended.is_some_and(|ended| ended < quiet));
    // Messages that wait for a member may be deleted when this member unsubscribes.
    let may_leave = members
        .iter()
        .any(|sub| sub.is_persistent && sub.leaving.is_some_and(|left| left < quiet));
    if has_qos_0_member
        || may_end_with_member
        || may_leave
        || analysis.may_have_expired(message, quiet)
    {
        return;
    }
    ruling.judge();
    let keys: BTreeSet<Key> = members.iter().map(|sub| sub.key).collect();
    let mut deliveries = analysis.deliveries(message.id);
    if !deliveries.any(|one| keys.contains(&one.key) && one.moment <= quiet) {
        let what = format!(
            "message {} on {} was delivered to no member of {}",
            message.id.0, message.topic, member.filter
        );
        let joined = member.acked.unwrap_or(begun);
        ruling.add_offence(what, &[joined, begun, acked, quiet]);
    }
}

/// The first quiet moment after `acked` at which all members with a persistent session are connected. Until then the
/// message may wait for one of them.
fn quiet_of_group(
    analysis: &Analysis<'_>,
    members: &[&Sub],
    begun: Moment,
    acked: Moment,
) -> Option<Moment> {
    let first = analysis.quiets.partition_point(|quiet| *quiet <= acked);
    let mut quiets = analysis.quiets.get(first..)?.iter().copied();
    quiets.find(|quiet| {
        let members = present(members, begun, *quiet);
        let mut holding = members.iter().filter(|sub| sub.is_persistent);
        holding.all(|sub| analysis.is_connected(sub.key, *quiet))
    })
}

fn judge_at_most_one(
    analysis: &Analysis<'_>,
    message: &Message,
    groups: &[&Vec<&Sub>],
    ruling: &mut Ruling<'_>,
) {
    let live = analysis
        .deliveries(message.id)
        .filter(|one| !one.may_be_replay());
    let shared: Vec<&Received<'_>> = live.filter(|one| is_only_shared(analysis, one)).collect();
    let receivers: BTreeSet<Key> = shared.iter().map(|one| one.key).collect();
    if receivers.len() <= groups.len() {
        return;
    }
    let begun = message.begun();
    let last = shared.iter().map(|one| one.moment).max();
    let last = last.unwrap_or(begun);
    let is_qos_2 = shared
        .iter()
        .all(|one| one.delivery.qos == Qos::ExactlyOnce);
    let members = groups
        .iter()
        .flat_map(|members| present(members, begun, last));
    let all_kept_connection = || {
        let mut keys = members.map(|sub| sub.key);
        message.sends.len() == 1 && keys.all(|key| kept_connection(analysis, key, begun, last))
    };
    if is_qos_2 || all_kept_connection() {
        let what = format!(
            "message {} on {} was delivered to {} members of {} groups",
            message.id.0,
            message.topic,
            receivers.len(),
            groups.len()
        );
        let moments = shared.iter().map(|one| one.moment);
        let moments: Vec<Moment> = moments.chain([begun]).collect();
        ruling.add_offence(what, &moments);
    }
}

/// Whether only shared subscriptions of the receiver match the message.
fn is_only_shared(analysis: &Analysis<'_>, received: &Received<'_>) -> bool {
    let mut subs = analysis.subs_for(received.key, &received.delivery.topic);
    subs.all(|sub| sub.group.is_some())
}

/// Whether the client had the same connection all the time, and sent neither another CONNECT nor a DISCONNECT.
fn kept_connection(analysis: &Analysis<'_>, key: Key, from: Moment, to: Moment) -> bool {
    let spans = analysis.connected.get(&key).map_or(&[][..], Vec::as_slice);
    let lasts =
        |begun: Moment, ended: Option<Moment>| begun < from && ended.is_none_or(|ended| ended > to);
    let lasted = spans.iter().any(|(begun, ended)| lasts(*begun, *ended));
    let mut connections = analysis
        .connections
        .values()
        .filter(|record| record.key == key);
    let is_between = |moment: Moment| from < moment && moment < to;
    let interrupts = |record: &ConnectionRecord| {
        let is_leaving = record.disconnect.is_some_and(|left| left < to)
            && record.closed.is_none_or(|(closed, _)| closed > from);
        is_leaving || is_between(record.connect) || record.node_ended.is_some_and(is_between)
    };
    lasted && !connections.any(interrupts)
}
