//! A node that lacks a change of the configuration drops nothing that this change allows.

use tessera_frontend::DropReason;
use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::{Action, ChangeBody, Effect, Policy, TenantId};

use super::nodes::{Cluster, EPHEMERAL, NODES};
use crate::client::{Device, Hello, message};
use crate::harness::{ACME, BETA, credential, purge, revoke, set_policy, tenant_id};

/// The first byte of the request for a tenant's last change.
const LAST_CHANGE: u8 = 7;
/// The node that gets changes first.
const AHEAD: u64 = EPHEMERAL[0];
const OTHERS: [u64; 4] = [NODES[0], NODES[1], NODES[2], EPHEMERAL[1]];
/// One of the others with replicas, and one without.
const BEHIND: [u64; 2] = [NODES[0], EPHEMERAL[1]];

/// The credential may use only the topic `old`.
fn narrow(name: &str) -> (TenantId, ChangeBody) {
    let actions = [Action::Publish, Action::Subscribe];
    set_policy(ACME, name, &actions.map(|one| (Effect::Allow, one, "old")))
}

fn widen(name: &str) -> (TenantId, ChangeBody) {
    credential(ACME, name, Policy::AllowAll)
}

/// Narrows a policy on all nodes, and then widens it on one.
fn widen_ahead(cluster: &Cluster, name: &str) {
    cluster.change(&narrow(name));
    cluster.change_on(&[AHEAD], &widen(name));
    cluster.take_request_kinds();
}

async fn until_ahead_is_asked(cluster: &Cluster) {
    let is_asked = || cluster.take_request_kinds().contains(&(AHEAD, LAST_CHANGE));
    cluster.until(is_asked).await;
}

async fn publisher(cluster: &Cluster) -> Device {
    let hello = Hello::new(ACME, "publisher").by("two");
    cluster.connected(AHEAD, &hello).await
}

fn denied(cluster: &Cluster, node: u64) -> u64 {
    let live = cluster.frontend(node).tenant_live(tenant_id(ACME)).unwrap();
    let is_denial = |(reason, _): &(DropReason, u64)| *reason == DropReason::NotAuthorized;
    live.dropped.into_iter().find(is_denial).unwrap().1
}

#[tokio::test(start_paused = true)]
async fn a_message_does_not_wait_until_its_receivers_node_has_the_policy_of_its_publisher() {
    let cluster = Cluster::with_ephemeral().await;
    for node in BEHIND {
        let mut reader = cluster.connected(node, &Hello::persistent(ACME, "r")).await;
        reader.subscribe("new", Qos::AtLeastOnce).await;
        widen_ahead(&cluster, "two");
        let mut publisher = publisher(&cluster).await;
        publisher.publish_acknowledged("new", "kept").await;
        assert_eq!(reader.receive_all(1).await[0].payload, "kept");
        reader.farewell().await;
        publisher.farewell().await;
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_stays_behind_leaves_the_message_to_another_one() {
    let cluster = Cluster::with_ephemeral().await;
    let hello = Hello::persistent(ACME, "reader");
    widen_ahead(&cluster, "one");
    let mut reader = cluster.connected(AHEAD, &hello).await;
    reader.subscribe("new", Qos::AtLeastOnce).await;
    let mut publisher = publisher(&cluster).await;
    publisher.publish_acknowledged("new", "kept").await;
    // The message stays unacknowledged, and no subscription is left to judge.
    reader.next().await;
    reader.unsubscribe("new").await;
    reader.hang_up().await;
    let mut reader = cluster.connected(BEHIND[0], &hello).await;
    assert_eq!(reader.ended_with().await, ReasonCode::ServerBusy);
    assert_eq!(denied(&cluster, BEHIND[0]), 0);
    let mut reader = cluster.connected(AHEAD, &hello).await;
    assert_eq!(reader.receive_all(1).await[0].payload, "kept");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_stored_subscription_outlasts_a_connection_to_a_node_that_is_behind() {
    let cluster = Cluster::with_ephemeral().await;
    widen_ahead(&cluster, "one");
    let hello = Hello::persistent(ACME, "reader");
    let mut reader = cluster.connected(AHEAD, &hello).await;
    reader.subscribe("new", Qos::AtLeastOnce).await;
    reader.farewell().await;
    let mut reader = cluster.connected(BEHIND[0], &hello).await;
    assert_eq!(reader.ended_with().await, ReasonCode::ServerBusy);
    cluster.take_request_kinds();
    let mut reader = cluster.connected(BEHIND[1], &hello).await;
    until_ahead_is_asked(&cluster).await;
    cluster.change_on(&OTHERS, &widen("one"));
    reader.expect_nothing().await;
    let mut publisher = publisher(&cluster).await;
    let answer = publisher.publish_acknowledged("new", "kept").await;
    assert_eq!(answer.reason, ReasonCode::Success);
    assert_eq!(reader.receive_payload().await, "kept");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_retained_message_waits_until_the_node_has_the_policy_of_its_publisher() {
    let cluster = Cluster::with_ephemeral().await;
    for node in BEHIND {
        widen_ahead(&cluster, "two");
        let mut publisher = publisher(&cluster).await;
        publisher.retain("new", "kept").await;
        publisher.farewell().await;
        let mut reader = cluster.connected(node, &Hello::new(ACME, "reader")).await;
        reader.subscribe("new", Qos::AtMostOnce).await;
        until_ahead_is_asked(&cluster).await;
        cluster.change_on(&OTHERS, &widen("two"));
        assert_eq!(reader.receive_payload().await, "kept");
        reader.farewell().await;
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_will_of_a_new_credential_waits_until_the_leader_knows_it() {
    let cluster = Cluster::with_ephemeral().await;
    let mut reader = cluster.connected(AHEAD, &Hello::new(ACME, "reader")).await;
    reader.subscribe("wills", Qos::AtMostOnce).await;
    cluster.change_on(&[AHEAD], &widen("new"));
    let hello = Hello {
        will: Some(("wills", "kept")),
        ..Hello::new(ACME, "leaving").by("new")
    };
    cluster.connected(AHEAD, &hello).await.hang_up().await;
    until_ahead_is_asked(&cluster).await;
    cluster.change_on(&OTHERS, &widen("new"));
    assert_eq!(reader.receive_payload().await, "kept");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn one_round_confirms_the_denials_of_a_queue_whatever_other_tenants_change() {
    let cluster = Cluster::with_ephemeral().await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::persistent(ACME, "reader")
    };
    let mut reader = cluster.connected(BEHIND[0], &hello).await;
    reader.subscribe("#", Qos::ExactlyOnce).await;
    reader.farewell().await;
    let mut publisher = publisher(&cluster).await;
    for qos in [Qos::AtLeastOnce, Qos::ExactlyOnce].repeat(10) {
        publisher.publish_message(message("new", "no", qos)).await;
    }
    let mut other = cluster.connected(AHEAD, &Hello::new(ACME, "other")).await;
    other.publish_acknowledged("old", "yes").await;
    cluster.change(&purge(ACME, "two"));
    cluster.change_on(&[AHEAD], &revoke(BETA, "one"));
    cluster.take_request_kinds();
    let mut reader = cluster.connected(BEHIND[0], &hello).await;
    assert_eq!(reader.receive_payload().await, "yes");
    assert_eq!(denied(&cluster, BEHIND[0]), 20);
    let mut requests = cluster.take_request_kinds();
    requests.retain(|request| *request == (AHEAD, LAST_CHANGE));
    assert_eq!(requests.len(), 1);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_client_that_leaves_before_a_denial_is_confirmed_does_not_get_the_message_later() {
    let cluster = Cluster::with_ephemeral().await;
    let hello = Hello::persistent(ACME, "reader");
    for (node, thief) in BEHIND.into_iter().zip(["first", "second"]) {
        let mut reader = cluster.connected(node, &hello).await;
        reader.subscribe("#", Qos::ExactlyOnce).await;
        reader.farewell().await;
        cluster.change(&widen(thief));
        for (writer, topic) in [(thief, "new"), ("two", "old")] {
            let hello = Hello::new(ACME, "publisher").by(writer);
            let mut publisher = cluster.connected(AHEAD, &hello).await;
            let once = message(topic, topic, Qos::ExactlyOnce);
            publisher.publish_message(once).await;
            publisher.farewell().await;
        }
        cluster.change(&purge(ACME, thief));
        cluster.block(node, |request| {
            request[0] == LAST_CHANGE && request[1..] == *tenant_id(ACME).as_bytes()
        });
        let reader = cluster.connected(node, &hello).await;
        cluster.until_blocked(1).await;
        reader.farewell().await;
        cluster.heal();
        let mut reader = cluster.connected(node, &hello).await;
        assert_eq!(reader.receive_all(1).await[0].payload, "old");
        reader.farewell().await;
    }
    cluster.stop().await;
}
