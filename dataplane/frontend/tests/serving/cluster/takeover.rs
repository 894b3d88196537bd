//! Connections with the same client identifier on several nodes.

use tessera_mqtt::{Ack, Packet, Publish, Qos, ReasonCode};
use tessera_tenancy::TenantSettings;

use super::nodes::{Cluster, NODES};
use crate::client::{Hello, id, message};
use crate::harness::{ACME, BETA, free, set_tenant_with};
use crate::logins::{between_all_logins, set_issuer, token};
use crate::reconnects::publish_and_leave;
use crate::throttled::{expect, rate};

#[tokio::test(start_paused = true)]
async fn a_client_that_connects_elsewhere_is_taken_over_with_its_session() {
    let cluster = Cluster::start().await;
    for hello in [
        Hello::new(ACME, "transient"),
        Hello::persistent(ACME, "persistent"),
    ] {
        let mut old = cluster.connected(1, &hello).await;
        old.subscribe("news", Qos::AtLeastOnce).await;
        let mut new = cluster.device(2).await;
        let answer = new.hello(&hello).await;
        assert_eq!(answer.reason, ReasonCode::Success);
        assert_eq!(answer.session_present, hello.expiry > 0);
        assert_eq!(old.ended_with().await, ReasonCode::SessionTakenOver);
        if hello.expiry > 0 {
            let mut publisher = cluster.connected(3, &Hello::new(ACME, "publisher")).await;
            let news = message("news", "still", Qos::AtLeastOnce);
            publisher.publish_message(news).await;
            assert_eq!(new.receive_all(1).await[0].payload, "still");
        }
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_connection_that_takes_over_on_any_node_gets_no_message_that_was_just_acknowledged() {
    let cluster = Cluster::start().await;
    let hello = Hello::persistent(ACME, "moving");
    let mut publisher = cluster.connected(3, &Hello::new(ACME, "publisher")).await;
    let mut device = cluster.connected(1, &hello).await;
    device.subscribe("news", Qos::AtLeastOnce).await;
    for (round, node) in [1, 2, 2, 3, 1, 2].into_iter().enumerate() {
        let payload = round.to_string();
        let news = message("news", &payload, Qos::AtLeastOnce);
        publisher.publish_message(news).await;
        assert_eq!(device.receive_payload().await, payload);
        // The server has read the PUBACK when it answers this.
        device.expect_nothing().await;
        let next = cluster.connected(node, &hello).await;
        assert_eq!(device.ended_with().await, ReasonCode::SessionTakenOver);
        device = next;
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn what_a_client_has_sent_before_it_moves_arrives_in_order_and_without_a_will() {
    for limits in [rate(1_000_000), rate(300)] {
        let cluster = Cluster::start().await;
        cluster.change(&set_tenant_with(ACME, limits, TenantSettings::default()));
        let mut dashboard = cluster.connected(3, &Hello::new(ACME, "dashboard")).await;
        dashboard.subscribe("#", Qos::AtMostOnce).await;
        let hello = Hello::new(ACME, "logger").watched();
        for node in [1, 2, 3, 1] {
            publish_and_leave(cluster.connected(node, &hello).await, 600).await;
        }
        for _ in 0..4 {
            expect(&mut dashboard, 0..600).await;
        }
        dashboard.expect_nothing().await;
        cluster.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn of_many_that_race_for_a_client_identifier_one_is_left() {
    let cluster = Cluster::start().await;
    for hello in [
        Hello::new(ACME, "transient"),
        Hello::persistent(ACME, "persistent"),
    ] {
        for _ in 0..5 {
            let racing = (0..9).map(async |at: usize| {
                let mut device = cluster.device(NODES[at % 3]).await;
                device.try_hello(&hello).await.then_some(device)
            });
            let raced = futures_util::future::join_all(racing).await;
            let mut left = 0;
            for mut device in raced.into_iter().flatten() {
                left += usize::from(device.is_served().await);
            }
            assert_eq!(left, 1);
        }
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn another_principal_of_another_node_gets_no_client_identifier_that_is_connected() {
    let cluster = Cluster::start().await;
    for hello in [
        Hello::new(ACME, "transient"),
        Hello::persistent(ACME, "persistent"),
    ] {
        let mut owner = cluster.connected(1, &hello).await;
        let mut thief = cluster.device(2).await;
        let answer = thief.hello(&hello.clone().by("two")).await;
        assert_eq!(answer.reason, ReasonCode::ClientIdentifierNotValid);
        assert!(owner.is_served().await);
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn another_login_of_the_same_user_name_takes_a_client_over_through_another_node() {
    let cluster = Cluster::start().await;
    cluster.change(&set_issuer());
    cluster.change(&set_tenant_with(ACME, free(), between_all_logins()));
    for hello in [
        Hello::new(ACME, "transient"),
        Hello::persistent(ACME, "persistent"),
    ] {
        let mut old = cluster.connected(1, &hello).await;
        let mut new = cluster.device(2).await;
        let answer = new.hello_with_password(&hello, &token("one")).await;
        assert_eq!(answer.reason, ReasonCode::Success);
        assert_eq!(answer.session_present, hello.expiry > 0);
        assert_eq!(old.ended_with().await, ReasonCode::SessionTakenOver);
    }
    cluster.stop().await;
}

/// The nodes that lead the tenant's shards lose the connection to the others, one after the other. Meanwhile
/// clients of another tenant connect with the same client identifier through every node.
#[tokio::test(start_paused = true)]
async fn a_takeover_race_while_the_victim_moves_between_nodes_reaches_nothing_of_it() {
    let cluster = Cluster::start().await;
    let victim = Hello::persistent(BETA, "same");
    let mut device = cluster.connected(1, &victim).await;
    device.subscribe("secret/#", Qos::ExactlyOnce).await;
    device.farewell().await;
    let mut told = Vec::new();
    for away in NODES {
        cluster.isolate(away);
        let racing = (0..9).map(async |at: usize| {
            let hello = match at % 2 {
                0 => Hello::new(ACME, "same"),
                _ => Hello::persistent(ACME, "same"),
            };
            let mut device = cluster.device(NODES[at % 3]).await;
            if device.try_hello(&hello).await {
                device.is_served().await;
            }
        });
        let publishing = async {
            let payload = format!("while {away} is away");
            publish_once(&cluster, away % 3 + 1, &payload).await;
            payload
        };
        let (_, payload) = tokio::join!(futures_util::future::join_all(racing), publishing);
        told.push(payload);
        cluster.heal();
    }
    let mut thief = cluster.connected(2, &Hello::persistent(ACME, "same")).await;
    thief.subscribe("#", Qos::AtLeastOnce).await;
    let mut back = cluster.connected(3, &victim).await;
    let received = back.receive_all(told.len()).await;
    let received: Vec<_> = received
        .iter()
        .map(|publish| publish.payload.clone())
        .collect();
    assert_eq!(received, told);
    back.expect_nothing().await;
    thief.expect_nothing().await;
    cluster.stop().await;
}

/// Publishes like a client with a kept session: it sends the message again until the server has confirmed it.
async fn publish_once(cluster: &Cluster, node: u64, payload: &str) {
    let hello = Hello::persistent(BETA, "publisher");
    let mut publish = Publish::new(message("secret/x", payload, Qos::ExactlyOnce), Some(id(7)));
    loop {
        let mut publisher = cluster.connected(node, &hello).await;
        publisher.send(&Packet::Publish(publish.clone())).await;
        if let Some(Packet::PubRec(ack)) = publisher.next_or_end().await
            && ack.reason == ReasonCode::Success
        {
            publisher.send(&Packet::PubRel(Ack::new(id(7)))).await;
            if let Some(Packet::PubComp(_)) = publisher.next_or_end().await {
                return;
            }
        }
        publish.dup = true;
    }
}

#[tokio::test(start_paused = true)]
async fn a_credential_gets_the_client_identifier_of_its_name_from_any_other_login() {
    let cluster = Cluster::start().await;
    cluster.change(&set_issuer());
    let own = Hello::persistent(ACME, "one");
    for (node, taken) in [
        (1, Hello::new(ACME, "one")),
        (2, Hello::new(ACME, "one")),
        (1, Hello::persistent(ACME, "one")),
        (2, Hello::persistent(ACME, "one")),
    ] {
        let mut app = cluster.device(node).await;
        let answer = app.hello_with_password(&taken, &token("ada")).await;
        assert_eq!(answer.reason, ReasonCode::Success);
        let mut device = cluster.device(1).await;
        let answer = device.hello(&own).await;
        assert_eq!(
            (answer.reason, answer.session_present),
            (ReasonCode::Success, false)
        );
        assert_eq!(app.ended_with().await, ReasonCode::AdministrativeAction);
        let mut app = cluster.device(node).await;
        let answer = app.hello_with_password(&taken, &token("ada")).await;
        assert_eq!(answer.reason, ReasonCode::ClientIdentifierNotValid);
        // Ends the session, for the next round.
        let device = cluster.connected(node, &Hello::new(ACME, "one")).await;
        device.farewell().await;
    }
    cluster.stop().await;
}
