//! A cluster in words and tables.

use std::collections::{BTreeMap, BTreeSet};

use tessera_api_types::{Cluster, ClusterMember, ClusterRange, MemberState, TenantPlacement};

use crate::output::Table;
use crate::units::amount_cell;

pub(super) fn members(cluster: &Cluster) -> Table {
    let mut table = Table::new(&[
        "node", "address", "state", "version", "roles", "devices", "ranges", "votes", "leads",
        "behind", "bytes", "disk", "zone", "tenant",
    ])
    .with_optional(&[
        "votes", "leads", "ranges", "roles", "bytes", "version", "behind", "tenant", "zone",
    ]);
    for member in &cluster.members {
        let node = &member.node;
        let votes = cluster
            .ranges
            .iter()
            .filter(|range| range.voters.contains(node));
        let leads = cluster
            .ranges
            .iter()
            .filter(|range| range.leader.as_ref() == Some(node));
        table.row([
            node.clone(),
            member.address.clone(),
            state(member).to_owned(),
            member.version.clone(),
            if member.is_ephemeral {
                "ephemeral".to_owned()
            } else {
                member.roles.join(",")
            },
            member.connections.to_string(),
            member.replicas.to_string(),
            votes.count().to_string(),
            leads.count().to_string(),
            member.entries_behind.to_string(),
            amount_cell(member.bytes, "bytes"),
            member.disk.clone(),
            member.zone.clone().unwrap_or_default(),
            member.dedicated_to.clone().unwrap_or_default(),
        ]);
    }
    table
}

pub(super) fn ranges(ranges: &[ClusterRange]) -> Table {
    let mut table = Table::new(&[
        "range", "store", "from", "bytes", "state", "leader", "voters", "learners",
    ])
    .with_optional(&["from", "learners", "voters"]);
    for range in ranges {
        table.row([
            range.id.clone(),
            range.store.clone(),
            range.first_key.clone(),
            range
                .bytes
                .map(|bytes| amount_cell(bytes, "bytes"))
                .unwrap_or_default(),
            if range.is_placed { "placed" } else { "moving" }.to_owned(),
            range.leader.clone().unwrap_or_default(),
            range.voters.join(","),
            range.learners.join(","),
        ]);
    }
    table
}

pub(super) fn placement(placement: &TenantPlacement) -> Table {
    let mut table = Table::new(&[
        "node",
        "address",
        "state",
        "stores",
        "leads",
        "devices",
        "in/s",
        "out/s",
        "queued bytes",
        "retained bytes",
        "zone",
    ])
    .with_optional(&["leads", "stores", "address", "zone", "retained bytes"]);
    for one in &placement.nodes {
        let ranges = || placement.ranges.iter();
        let own = ranges()
            .filter(|range| range.voters.contains(&one.node) || range.learners.contains(&one.node));
        let stores = BTreeSet::from_iter(own.map(|range| range.store.as_str()));
        let leads = ranges().filter(|range| range.leader.as_ref() == Some(&one.node));
        let state = match (one.is_reachable, one.serves_devices) {
            (false, _) => "down",
            (true, true) => "serves",
            (true, false) => "stores",
        };
        table.row([
            one.node.clone(),
            one.address.clone(),
            state.to_owned(),
            Vec::from_iter(stores).join(","),
            leads.count().to_string(),
            one.connections.to_string(),
            one.received_per_second.to_string(),
            one.delivered_per_second.to_string(),
            amount_cell(one.queued_bytes, "bytes"),
            amount_cell(one.retained_bytes, "bytes"),
            one.zone.clone().unwrap_or_default(),
        ]);
    }
    table
}

/// What the cluster still waits for.
pub(super) fn progress(cluster: &Cluster) -> String {
    let placed = cluster
        .ranges
        .iter()
        .filter(|range| range.is_placed && range.leader.is_some());
    let mut parts = vec![format!(
        "{} of {} ranges are in place",
        placed.count(),
        cluster.ranges.len()
    )];
    let is_well =
        |member: &&ClusterMember| member.state == MemberState::Active && member.is_reachable;
    let others = present(cluster).filter(|member| !is_well(member) && !member.is_dispensable);
    parts.extend(others.map(|member| format!("node {} is {}", member.node, state(member))));
    let behind = present(cluster).filter(|member| member.is_behind);
    parts.extend(behind.map(|member| {
        format!(
            "node {} is {} entries behind",
            member.node, member.entries_behind
        )
    }));
    parts.extend(present(cluster).flat_map(relayed_pairs));
    parts.join("; ")
}

/// What an operator should know or do.
pub(super) fn advice(cluster: &Cluster) -> Vec<String> {
    let mut advice = Vec::new();
    if !cluster.is_settled {
        advice.push(format!("Not settled: {}.", progress(cluster)));
    }
    if cluster.ranges.iter().any(|range| range.leader.is_none()) {
        let text = "Some ranges have no leader. Their tenants wait until most of the voting nodes answer again.";
        advice.push(text.to_owned());
    }
    if cluster.ranges.iter().any(|range| range.voters.len() == 1) {
        let text = "Some ranges have a single vote: their tenants wait while that node is down. With three nodes, any one may fail.";
        advice.push(text.to_owned());
    }
    if present(cluster).any(|member| !member.relayed.is_empty()) {
        let text = "Some nodes cannot reach each other directly. Repair the network between them before you stop a node.";
        advice.push(text.to_owned());
    }
    advice.extend(missing_nodes(cluster));
    advice.extend(zones_with_a_majority(cluster));
    let possible = present(cluster).map(|member| member.level_max).min();
    if let Some(level) = possible.filter(|level| *level > cluster.level) {
        advice.push(format!(
            "The cluster rises to level {level} a day after the last upgrade, or with `tessera cluster raise-level`."
        ));
    }
    advice
}

/// What even a settled cluster can lack.
pub(super) fn missing_nodes(cluster: &Cluster) -> impl Iterator<Item = String> {
    let at_risk = cluster.ranges_at_risk.filter(|count| *count > 0).map(|count| {
        format!(
            "{count} of {} ranges would stop if one more node failed. Start or replace the missing voters before you stop a node.",
            cluster.ranges.len()
        )
    });
    let dispensable = present(cluster).filter(|member| member.is_dispensable);
    at_risk.into_iter().chain(dispensable.map(|member| {
        let next = match member.is_ephemeral {
            true => "The cluster removes it after a minute",
            false => "Start it, or see `tessera cluster remove`",
        };
        format!(
            "Node {} is down, and no range needs it. {next}.",
            member.node
        )
    }))
}

/// A sentence for each zone whose failure would stop some ranges.
fn zones_with_a_majority(cluster: &Cluster) -> Vec<String> {
    let members = cluster.members.iter();
    let zones = members.filter_map(|member| Some((&member.node, member.zone.as_ref()?)));
    let zones: BTreeMap<&String, &String> = zones.collect();
    let mut ranges_by_zone: BTreeMap<&String, usize> = BTreeMap::new();
    for ClusterRange { voters, .. } in cluster.ranges.iter().filter(|range| range.voters.len() > 1)
    {
        let of_voters = || voters.iter().filter_map(|voter| zones.get(voter).copied());
        let has_majority =
            |zone: &&String| of_voters().filter(|other| other == zone).count() * 2 >= voters.len();
        if let Some(zone) = of_voters().find(has_majority) {
            *ranges_by_zone.entry(zone).or_default() += 1;
        }
    }
    let sentence = |(zone, ranges)| {
        format!(
            "If zone {zone} fails, {ranges} of {} ranges stop. To survive that, a cluster needs level 4, and each role in three zones.",
            cluster.ranges.len()
        )
    };
    ranges_by_zone.into_iter().map(sentence).collect()
}

fn relayed_pairs(member: &ClusterMember) -> impl Iterator<Item = String> {
    member.relayed.iter().map(|other| {
        format!(
            "node {} reaches node {} only through node {}",
            member.node, other.node, other.relay
        )
    })
}

fn present(cluster: &Cluster) -> impl Iterator<Item = &ClusterMember> {
    cluster
        .members
        .iter()
        .filter(|member| member.state != MemberState::Removed)
}

const fn state(member: &ClusterMember) -> &'static str {
    match (member.state, member.is_reachable) {
        (MemberState::Active, true) => "active",
        (MemberState::Active | MemberState::Leaving, false) => "down",
        (MemberState::Leaving, true) => "leaving",
        (MemberState::Removed, _) => "removed",
    }
}
