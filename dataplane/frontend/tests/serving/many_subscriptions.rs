//! Sessions with many subscriptions.

use futures_util::FutureExt as _;
use tessera_mqtt::{Packet, Qos, ReasonCode, SubscriptionOptions};
use tessera_shard::ShardStatus;
use tessera_tenancy::{Action, Effect};

use crate::client::{Device, Hello};
use crate::clock::step;
use crate::harness::{ACME, Harness, set_policy};

const QOS: Qos = Qos::AtLeastOnce;
const GRANTED: ReasonCode = ReasonCode::GrantedQos1;
/// Filters of one packet.
const PACKET: usize = 250;

fn filters(from: usize, count: usize) -> Vec<String> {
    let numbers = from..from + count;
    numbers.map(|number| format!("f/{number}/#")).collect()
}

async fn subscribe_many(device: &mut Device, count: usize) {
    for from in (0..count).step_by(PACKET) {
        let codes = device.subscribe_all(&filters(from, PACKET), QOS).await;
        assert_eq!(codes, [GRANTED; PACKET]);
    }
}

/// The number of log entries of both stores, as a measure of how many commands were waited for.
fn entries(harness: &Harness) -> [u64; 2] {
    let last = |status: ShardStatus| status.last.map_or(0, |last| last.index);
    let [dist, inbox] = [harness.dist.shards(), harness.inbox.shards()];
    [dist, inbox].map(|shards| shards.into_iter().map(last).sum())
}

#[tokio::test(start_paused = true)]
async fn a_packet_of_many_filters_is_one_command_in_each_store_or_none() {
    let kinds = [
        // Only in memory.
        (Hello::new(ACME, "transient"), 0, 0),
        // In the inbox: the intent, and the confirmation that nobody waits for.
        (Hello::persistent(ACME, "stored"), 1, 2),
    ];
    for (hello, of_dist, of_inbox) in kinds {
        let harness = Harness::start().await;
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        let mut device = harness.connected(&hello).await;
        let filters = filters(0, PACKET);
        let before = entries(&harness);
        assert_eq!(device.subscribe_all(&filters, QOS).await, [GRANTED; PACKET]);
        // What goes through the inbox behind the packet is behind its commands too.
        publisher.publish_acknowledged("f/249/x", "there").await;
        assert_eq!(device.receive_payload().await, "there");
        let subscribed = entries(&harness);
        let [dist, inbox] = [0, 1].map(|at| subscribed[at] - before[at]);
        let of_message = if of_inbox > 0 { 2 } else { 0 };
        assert_eq!(dist, of_dist);
        assert!(inbox <= of_inbox + of_message, "{inbox} entries");

        let codes = device.unsubscribe_all(&filters).await;
        assert_eq!(codes, [ReasonCode::Success; PACKET]);
        let unsubscribed = entries(&harness);
        let [dist, inbox] = [0, 1].map(|at| unsubscribed[at] - subscribed[at]);
        assert_eq!(dist, of_dist);
        assert!(inbox <= of_inbox + of_message, "{inbox} entries");
        assert_eq!(harness.routes(ACME).await, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn each_filter_of_a_packet_has_its_own_answer() {
    for hello in [Hello::new(ACME, "c"), Hello::persistent(ACME, "c")] {
        let harness = Harness::start().await;
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        publisher.retain("a", "retained").await;
        let mut device = harness.connected(&hello).await;
        let names = ["a", "b", "a"].map(str::to_owned);
        assert_eq!(device.subscribe_all(&names, QOS).await, [GRANTED; 3]);
        for _ in 0..2 {
            assert_eq!(device.receive_payload().await, "retained");
        }
        let names = ["b", "c", "b", "a"].map(str::to_owned);
        let (gone, none) = (ReasonCode::Success, ReasonCode::NoSubscriptionExisted);
        let codes = device.unsubscribe_all(&names).await;
        assert_eq!(codes, [gone, none, none, gone]);
        assert_eq!(harness.routes(ACME).await, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_clean_start_over_many_subscriptions_leaves_no_route_whenever_the_node_ends() {
    const MANY: usize = 5_000;
    let harness = Harness::start().await;
    let hello = Hello::persistent(ACME, "device");
    let mut device = harness.connected(&hello).await;
    subscribe_many(&mut device, MANY).await;
    device.hang_up().await;
    assert_eq!(harness.routes(ACME).await, MANY);
    let clean = Hello {
        clean: true,
        ..hello.clone()
    };
    let mut device = harness.connected(&clean).await;
    // It has one of the same filters, and only that one stays.
    device.subscribe("f/7/#", QOS).await;
    // The process ends while the former ones are being removed.
    while harness.routes(ACME).await >= MANY {
        step().await;
    }
    let harness = harness.restart().await;
    harness.until_removed(ACME).await;
    assert_eq!(harness.routes(ACME).await, 1);
    let mut device = harness.connected(&hello).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.publish_acknowledged("f/7/x", "once").await;
    assert_eq!(device.receive_payload().await, "once");
    device.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_session_that_ends_by_itself_leaves_no_route() {
    let harness = Harness::start().await;
    let mut watcher = harness.watcher().await;
    let own = harness.routes(ACME).await;
    // MQTT 3.1.1 and 5: both end a stored session by a clean start that keeps none.
    for hello in Hello::of_every_kept_kind(ACME, "device") {
        let mut device = harness.connected(&hello).await;
        subscribe_many(&mut device, PACKET).await;
        device.hang_up().await;
        let last = Hello {
            clean: true,
            expiry: 0,
            ..hello.watched()
        };
        let device = harness.connected(&last).await;
        device.hang_up_before(&mut watcher).await;
        harness.until_removed(ACME).await;
        assert_eq!(harness.routes(ACME).await, own);
    }
}

#[tokio::test(start_paused = true)]
async fn a_session_is_resumed_with_all_its_subscriptions() {
    const MANY: usize = 1_000;
    let harness = Harness::start().await;
    for hello in Hello::of_every_kept_kind(ACME, "device") {
        let mut device = harness.connected(&hello).await;
        subscribe_many(&mut device, MANY).await;
        device.hang_up().await;
        let mut device = harness.connected(&hello).await;
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        publisher.publish_acknowledged("f/999/x", "still").await;
        assert_eq!(device.receive_payload().await, "still");
        for from in (0..MANY).step_by(PACKET) {
            device.unsubscribe_all(&filters(from, PACKET)).await;
        }
        assert_eq!(harness.routes(ACME).await, 0);
        device.hang_up().await;
    }
}

#[tokio::test(start_paused = true)]
async fn many_identifiers_of_one_client_keep_no_message_from_another() {
    let harness = Harness::start().await.unhurried();
    let topic = ["a"; 8].join("/");
    let mut many = harness.connected(&Hello::persistent(ACME, "many")).await;
    for bits in 0..256_u32 {
        let levels = (0..8).map(|at| if (bits >> at) & 1 == 1 { "+" } else { "a" });
        let (filter, options) = (
            Vec::from_iter(levels).join("/"),
            SubscriptionOptions::new(QOS),
        );
        let codes = many.subscribe_with(&filter, options, Some(bits + 1)).await;
        assert_eq!(codes, [GRANTED]);
    }
    let mut other = harness.connected(&Hello::persistent(ACME, "other")).await;
    other.subscribe(&topic, QOS).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let ack = publisher.publish_acknowledged(&topic, "m").await;
    assert_eq!(ack.reason, ReasonCode::Success);
    assert_eq!(other.receive_payload().await, "m");
    assert_eq!(many.receive().await.subscription_ids.len(), 255);
}

// One thread: the other client is served only if the task of the one with the subscriptions waits.
#[tokio::test(start_paused = true)]
async fn others_are_served_while_many_subscriptions_are_checked_against_a_changed_policy() {
    let harness = Harness::start().await;
    let mut busy = harness.connected(&Hello::new(ACME, "busy")).await;
    subscribe_many(&mut busy, 4 * PACKET).await;
    // This one is judged last.
    busy.subscribe("z", QOS).await;
    let mut quiet = harness.connected(&Hello::new(ACME, "q").by("two")).await;
    harness.change(set_policy(
        ACME,
        "one",
        &[(Effect::Allow, Action::Subscribe, "f/#")],
    ));
    let answer = quiet.publish_acknowledged("z", "denied").await;
    assert_eq!(answer.reason, ReasonCode::Success);
    assert!(
        busy.next().now_or_never().is_none(),
        "the check is not over"
    );
    let Packet::Disconnect(disconnect) = busy.next().await else {
        panic!("the client has got a denied message")
    };
    assert_eq!(disconnect.reason, ReasonCode::NotAuthorized);
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_wait_in_order_while_many_subscriptions_are_checked() {
    for hello in Hello::of_every_kind(ACME, "reader") {
        let harness = Harness::start_racing().await;
        let mut reader = harness.connected(&hello).await;
        subscribe_many(&mut reader, PACKET).await;
        let mut publisher = harness.connected(&Hello::new(ACME, "p").by("two")).await;
        for (number, allowed) in ["f/#", "#"].repeat(5).into_iter().enumerate() {
            harness.change(set_policy(
                ACME,
                "one",
                &[(Effect::Allow, Action::Subscribe, allowed)],
            ));
            publisher
                .publish_acknowledged("f/0", &number.to_string())
                .await;
        }
        for number in 0..10 {
            assert_eq!(reader.receive_payload().await, number.to_string());
        }
        reader.expect_nothing().await;
    }
}
