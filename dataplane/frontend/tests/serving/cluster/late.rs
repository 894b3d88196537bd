//! Nothing of a client's former connection takes effect after its next one has begun.

use tessera_mqtt::{ClientId, Message, Packet, Qos, ReasonCode, SubscriptionOptions};

use super::nodes::{Cluster, contains};
use crate::client::{Device, Hello, message, subscription};
use crate::harness::{ACME, tenant_id};

/// So often a request is blocked before it may pass. A client that did not have to wait would be done by then.
const REPEATS: usize = 20;

#[tokio::test(start_paused = true)]
async fn what_a_node_held_while_it_was_cut_off_does_not_arrive_behind_newer_messages() {
    let cluster = Cluster::start().await;
    let mut readers = [
        reader(&cluster, 1, Hello::persistent(ACME, "stored")).await,
        reader(&cluster, 2, Hello::new(ACME, "transient")).await,
    ];
    let hello = Hello::persistent(ACME, "writer");
    let mut old = cluster.connected(3, &hello).await;
    cluster.block(3, |request| contains(request, "held copy"));
    old.send_publish(retained("held copy")).await;
    cluster.until(|| cluster.has_blocked_frontend_call()).await;
    cluster.isolate(3);
    let mut new = cluster.connected(1, &hello).await;
    new.publish_message(retained("held copy")).await;
    new.publish_message(retained("newer")).await;
    cluster.deliver_blocked().await;
    cluster.heal();
    // Whatever node 3 still has is sent before these.
    let mut back = cluster.connected(3, &Hello::new(ACME, "back")).await;
    let mut last = retained("last");
    last.topic = "state/last".try_into().unwrap();
    back.publish_message(last).await;
    for reader in &mut readers {
        assert_eq!(payloads(reader, 3).await, ["held copy", "newer", "last"]);
    }
    back.subscribe("state", Qos::AtLeastOnce).await;
    assert_eq!(payloads(&mut back, 1).await, ["newer"]);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_client_goes_on_elsewhere_only_when_its_former_node_has_delivered_its_messages() {
    // The old connection is taken over, is lost before that, or is replaced on its own node first.
    for (is_lost, is_replaced) in [(false, false), (true, false), (false, true)] {
        let cluster = Cluster::start().await;
        let mut reader = reader(&cluster, 2, Hello::new(ACME, "reader")).await;
        let hello = Hello::persistent(ACME, "writer");
        let mut old = cluster.connected(3, &hello).await;
        cluster.block(3, |request| contains(request, "held copy"));
        old.send_publish(plain("held copy")).await;
        cluster.until_blocked(1).await;
        if is_lost {
            old.hang_up().await;
        } else if is_replaced {
            cluster.connected(3, &hello).await.hang_up().await;
        }
        let going_on = async {
            let mut new = cluster.connected(1, &hello).await;
            new.publish_message(plain("held copy")).await;
            new.publish_message(plain("newer")).await;
        };
        tokio::join!(going_on, heal_later(&cluster));
        let expected = ["held copy", "held copy", "newer"];
        assert_eq!(payloads(&mut reader, 3).await, expected);
        cluster.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscribe_does_not_take_effect_after_an_unsubscribe_on_the_next_connection() {
    let cluster = Cluster::start().await;
    let hello = Hello::persistent(ACME, "device");
    let mut old = cluster.connected(3, &hello).await;
    // The route has the levels of the filter one by one. The session's record of the subscription passes.
    cluster.block(3, |request| {
        contains(request, "unanswered") && !contains(request, "unanswered/filter")
    });
    let options = SubscriptionOptions::new(Qos::AtLeastOnce);
    old.send(&subscription("unanswered/filter", options, None))
        .await;
    cluster.until_blocked(1).await;
    let going_on = async {
        let mut new = cluster.connected(2, &hello).await;
        let codes = new.unsubscribe("unanswered/filter").await;
        assert_eq!(codes, [ReasonCode::Success]);
        new
    };
    let (_new, ()) = tokio::join!(going_on, heal_later(&cluster));
    // This route follows all that node 3 still had.
    let mut writer = reader(&cluster, 3, Hello::new(ACME, "writer")).await;
    let ack = writer.publish_acknowledged("unanswered/filter", "m").await;
    assert_eq!(ack.reason, ReasonCode::NoMatchingSubscribers);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_client_that_left_before_its_attach_was_applied_does_not_stay_online() {
    let cluster = Cluster::start().await;
    cluster.block(3, |request| contains(request, "impatient"));
    let mut device = cluster.device(3).await;
    let connect = Hello::persistent(ACME, "impatient").packet();
    device.send(&Packet::Connect(Box::new(connect))).await;
    cluster.until_blocked(1).await;
    drop(device);
    heal_later(&cluster).await;
    let locator = cluster.stores(3).inbox.locator(tenant_id(ACME)).unwrap();
    let is_online = |client| {
        let client = ClientId::try_from(client).unwrap();
        let is_known = locator.prepare([&client].into_iter());
        is_known.then(|| locator.node_of(&client).is_some())
    };
    // This attach is applied behind the other one.
    let _later = cluster.connected(3, &Hello::new(ACME, "later")).await;
    cluster.until(|| is_online("later") == Some(true)).await;
    cluster
        .until(|| is_online("impatient") == Some(false))
        .await;
    cluster.stop().await;
}

async fn heal_later(cluster: &Cluster) {
    cluster.until_blocked(REPEATS).await;
    cluster.heal();
}

async fn reader(cluster: &Cluster, node: u64, hello: Hello) -> Device {
    let mut reader = cluster.connected(node, &hello).await;
    reader.subscribe("state/#", Qos::AtLeastOnce).await;
    reader
}

async fn payloads(reader: &mut Device, count: usize) -> Vec<bytes::Bytes> {
    let received = reader.receive_all(count).await.into_iter();
    received.map(|publish| publish.payload).collect()
}

fn plain(payload: &str) -> Message {
    message("state", payload, Qos::AtLeastOnce)
}

fn retained(payload: &str) -> Message {
    Message {
        retain: true,
        ..plain(payload)
    }
}
