//! Retained messages for new subscribers while others publish, and messages that match many subscriptions.

use std::sync::Arc;

use tessera_frontend::Frontend;
use tessera_mqtt::{Ack, Message, Packet, Qos, SubscriptionOptions};
use tessera_tenancy::{
    ClientRequest, LimitCode, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse,
};

use crate::client::{Device, Hello, id, message};
use crate::harness::{ACME, Harness, free_but, set_tenant, tenant_id};
use crate::held_disk::HeldDisk;

/// Subscribes for a client, as the control plane asks for it.
pub(crate) async fn subscribe_over_rest(
    frontend: &Frontend,
    client: &str,
    filter: &str,
    qos: Qos,
) -> NodeResponse {
    let request = ClientRequest::Subscribe {
        filter: filter.to_owned(),
        qos: qos.as_u8(),
    };
    let client_id = client.to_owned();
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(ACME)),
        kind: NodeRequestKind::Client { client_id, request },
    };
    frontend.respond(request).await.unwrap()
}

/// Clients that take one message at a time, with both kinds of session, each with every QoS. Each has its own name.
pub(crate) fn slow_clients() -> impl Iterator<Item = (Hello, Qos)> {
    let levels = [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce];
    levels.into_iter().flat_map(|qos| {
        let name = |kind| &*format!("{kind}-{}", qos.as_u8()).leak();
        let kinds = [
            Hello::new(ACME, name("transient")),
            Hello::persistent(ACME, name("stored")),
        ];
        kinds.map(|hello| {
            let receive_maximum = 1;
            let slow = Hello {
                receive_maximum,
                ..hello
            };
            (slow, qos)
        })
    })
}

/// Of two retained topics, the first gets a live message after the SUBACK and before its retained one is sent. `rest`: the
/// subscription is made through this front end's answers.
pub(crate) async fn check_live_supersedes_retained(
    publisher: &mut Device,
    (slow, client): (&mut Device, &str),
    qos: Qos,
    rest: Option<&Frontend>,
) {
    let [first, second, blocking] = ["t/a", "t/b", "block"].map(|end| format!("{client}/{end}"));
    for topic in [&first, &second] {
        let old = Message {
            retain: true,
            ..message(topic, "old", Qos::ExactlyOnce)
        };
        publisher.publish_message(old).await;
    }
    slow.subscribe(&blocking, Qos::AtLeastOnce).await;
    for _ in 0..2 {
        publisher.publish_acknowledged(&blocking, "x").await;
    }
    let unacknowledged = next_unacknowledged(slow).await;
    let filter = format!("{client}/t/+");
    match rest {
        None => drop(slow.subscribe(&filter, qos).await),
        Some(frontend) => {
            let answer = subscribe_over_rest(frontend, client, &filter, qos).await;
            assert_eq!(answer, NodeResponse::Done);
        }
    }
    // A stored session reads the retained messages when it has room for a moment, and then queues them behind the live one.
    slow.send(&unacknowledged).await;
    let unacknowledged = next_unacknowledged(slow).await;
    let new = message(&first, "new", Qos::ExactlyOnce);
    publisher.publish_message(new).await;
    // A QoS 0 message needs no room in the window.
    let mut got = slow.receive_all(usize::from(qos == Qos::AtMostOnce)).await;
    slow.send(&unacknowledged).await;
    got.extend(slow.receive_all(2 - got.len()).await);
    let got: Vec<_> = got
        .iter()
        .map(|publish| (publish.topic.name().unwrap().as_str(), publish.retain))
        .collect();
    assert_eq!(got, [(&*first, false), (&*second, true)]);
    slow.expect_nothing().await;
}

/// Receives a QoS 1 message, and returns its PUBACK without sending it.
async fn next_unacknowledged(device: &mut Device) -> Packet {
    let Packet::Publish(publish) = device.next().await else {
        panic!("PUBLISH comes next")
    };
    Packet::PubAck(Ack::new(publish.packet_id.unwrap()))
}

#[tokio::test(start_paused = true)]
async fn a_retained_message_does_not_come_after_a_live_one_that_was_not_retained() {
    for is_over_rest in [false, true] {
        let harness = Harness::start().await.unhurried();
        let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
        for (hello, qos) in slow_clients() {
            let mut slow = harness.connected(&hello).await;
            let rest = is_over_rest.then_some(&harness.frontend);
            let slow = (&mut slow, hello.client);
            check_live_supersedes_retained(&mut publisher, slow, qos, rest).await;
        }
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_older_message_in_the_queue_does_not_keep_the_retained_one_back() {
    let harness = Harness::start().await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::persistent(ACME, "slow")
    };
    let mut slow = harness.connected(&hello).await;
    slow.subscribe("state", Qos::AtLeastOnce).await;
    slow.farewell().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    for _ in 0..2 {
        publisher.retain("state", "offline").await;
    }
    // At QoS 0 it is retained, but not queued.
    let online = Message {
        retain: true,
        ..message("state", "online", Qos::AtMostOnce)
    };
    publisher.publish_message(online).await;
    publisher.retain("other", "stored after it").await;
    let mut slow = harness.connected(&hello).await;
    let first = next_unacknowledged(&mut slow).await;
    slow.subscribe("state", Qos::AtLeastOnce).await;
    slow.send(&first).await;
    let got = slow.receive_all(2).await;
    assert!(got.iter().any(|publish| publish.payload == "online"));
}

#[tokio::test(start_paused = true)]
async fn live_messages_that_keep_their_retain_flag_all_come_through_a_stored_queue() {
    let harness = Harness::start().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.retain("state", "0").await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::persistent(ACME, "slow")
    };
    let mut slow = harness.connected(&hello).await;
    slow.subscribe("block", Qos::AtLeastOnce).await;
    publisher.publish_acknowledged("block", "x").await;
    let blocking = next_unacknowledged(&mut slow).await;
    let options = SubscriptionOptions {
        retain_as_published: true,
        ..SubscriptionOptions::new(Qos::AtLeastOnce)
    };
    slow.subscribe_with("state", options, None).await;
    for value in ["1", "2", "3"] {
        publisher.retain("state", value).await;
    }
    slow.send(&blocking).await;
    for value in ["1", "2", "3"] {
        assert_eq!(slow.receive_payload().await, value);
    }
}

#[tokio::test(start_paused = true)]
async fn what_was_cleared_at_qos_0_is_not_sent_to_whoever_subscribes_afterwards() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.retain("lamp/1", "old").await;
    let mut watcher = harness.connected(&Hello::new(ACME, "watcher")).await;
    watcher.subscribe("lamp/+", Qos::AtMostOnce).await;
    assert_eq!(watcher.receive_payload().await, "old");
    publisher.retain("lamp/2", "on").await;
    assert_eq!(watcher.receive_payload().await, "on");
    let mut late = harness.connected(&Hello::new(ACME, "late")).await;
    disk.hold();
    let mut clearing = message("lamp/1", "", Qos::AtMostOnce);
    clearing.retain = true;
    publisher.publish_message(clearing).await;
    assert_eq!(
        watcher.receive_payload().await,
        "",
        "the server has read it"
    );
    // The node has the route already: SUBACK waits for no disk, and for no retained message.
    late.subscribe("lamp/+", Qos::AtMostOnce).await;
    disk.release();
    assert_eq!(late.receive_payload().await, "on");
    late.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn the_first_retained_message_of_a_tenant_reaches_whoever_subscribes_while_it_is_stored() {
    let disk = HeldDisk::new();
    let harness = Harness::start_on(Arc::new(disk.clone())).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let mut late = harness.connected(&Hello::new(ACME, "late")).await;
    disk.hold();
    let mut first = message("lamp/1", "on", Qos::AtMostOnce);
    first.retain = true;
    publisher.publish_message(first).await;
    publisher.expect_nothing().await;
    late.subscribe("lamp/+", Qos::AtMostOnce).await;
    disk.release();
    assert_eq!(late.receive_payload().await, "on");
}

#[tokio::test(start_paused = true)]
async fn a_retained_message_does_not_come_after_a_newer_one_of_its_topic() {
    let harness = Harness::start().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.retain("a", "old").await;
    publisher.retain("b", "old").await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "slow")
    };
    let mut slow = harness.connected(&hello).await;
    slow.subscribe("+", Qos::AtLeastOnce).await;
    let Packet::Publish(first) = slow.next().await else {
        panic!("PUBLISH comes next")
    };
    assert_eq!(first.topic.name().unwrap().as_str(), "a");
    // It has room for nothing more: what is retained for `b` was found, and waits.
    publisher.retain("b", "new").await;
    slow.send(&Packet::PubAck(Ack::new(first.packet_id.unwrap())))
        .await;
    for is_retained in [false, true] {
        let publish = slow.receive().await;
        assert_eq!(
            (&publish.payload[..], publish.retain),
            (&b"new"[..], is_retained)
        );
    }
    slow.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn what_is_retained_after_a_suback_comes_once() {
    // The search for retained messages races with the engine's threads, which store the new one.
    let harness = Harness::start_paced().await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let mut subscriber = harness.connected(&Hello::new(ACME, "subscriber")).await;
    for at in 0..50 {
        let topic = format!("lamp/{at}");
        subscriber.subscribe(&topic, Qos::AtMostOnce).await;
        publisher.retain(&topic, "on").await;
        assert!(!subscriber.receive().await.retain);
    }
    subscriber.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_publisher_with_many_receivers_lets_each_have_its_messages_in_order() {
    const RECEIVERS: usize = 300;
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::Connections, 1_000)));
    let mut receivers = Vec::new();
    for at in 0..RECEIVERS {
        let client: &'static str = format!("receiver-{at}").leak();
        // Sessions of both kinds: the message goes on from one to the other.
        let hello = match at % 2 {
            0 => Hello::new(ACME, client),
            _ => Hello::persistent(ACME, client),
        };
        let mut receiver = harness.connected(&hello).await;
        receiver.subscribe("all", Qos::AtLeastOnce).await;
        receivers.push(receiver);
    }
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    for number in 1..=5 {
        let payload = number.to_string();
        publisher
            .publish("all", &payload, Qos::AtLeastOnce, number)
            .await;
    }
    for receiver in &mut receivers {
        for number in 1..=5 {
            assert_eq!(receiver.receive_payload().await, number.to_string());
        }
    }
    for number in 1..=5 {
        let Packet::PubAck(ack) = publisher.next().await else {
            panic!("PUBACK comes next")
        };
        assert_eq!(ack.packet_id, id(number));
    }
}

#[tokio::test(start_paused = true)]
async fn retained_messages_go_on_while_a_live_one_is_always_unacknowledged() {
    let harness = Harness::start().await.unhurried();
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    for number in 0..100 {
        publisher.retain(&format!("r/{number}"), "r").await;
    }
    let mut reader = harness.connected(&Hello::persistent(ACME, "reader")).await;
    reader.subscribe("live", Qos::AtLeastOnce).await;
    publisher.publish_acknowledged("live", "x").await;
    let mut owed = vec![next_unacknowledged(&mut reader).await];
    reader.subscribe("r/+", Qos::AtLeastOnce).await;
    let (mut retained, mut live) = (0, 0);
    publisher.publish_acknowledged("live", "x").await;
    while retained < 100 {
        let Packet::Publish(publish) = reader.next().await else {
            panic!("PUBLISH comes next")
        };
        if publish.retain {
            retained += 1;
        } else {
            live += 1;
            assert!(live < 500, "it stalls at {retained} retained messages");
            for ack in owed.drain(..) {
                reader.send(&ack).await;
            }
            publisher.publish_acknowledged("live", "x").await;
        }
        owed.push(Packet::PubAck(Ack::new(publish.packet_id.unwrap())));
    }
}

/// PUBREL would free the packet identifier, and the client would take the repeated message for a new one.
#[tokio::test(start_paused = true)]
async fn no_pubrel_comes_for_a_message_that_will_be_sent_again() {
    let harness = Harness::start().await;
    let hello = Hello::persistent(ACME, "reader");
    let mut reader = harness.connected(&hello).await;
    reader.subscribe("t", Qos::ExactlyOnce).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    for payload in ["1", "2"] {
        publisher
            .publish_message(message("t", payload, Qos::ExactlyOnce))
            .await;
        reader.next().await;
    }
    reader.hang_up().await;
    let narrow = Hello {
        receive_maximum: 1,
        ..hello
    };
    let mut reader = harness.connected(&narrow).await;
    reader.next().await;
    reader.send(&Packet::PubRec(Ack::new(id(2)))).await;
    reader.expect_nothing().await;
    reader.send(&Packet::PubRec(Ack::new(id(1)))).await;
    assert!(matches!(reader.next().await, Packet::PubRel(ack) if ack.packet_id == id(1)));
    reader.send(&Packet::PubComp(Ack::new(id(1)))).await;
    assert_eq!(reader.receive_all(1).await[0].payload, "2");
}

#[tokio::test(start_paused = true)]
async fn repeated_subscriptions_of_a_client_without_room_do_not_pile_up() {
    let harness = Harness::start().await;
    let limits = free_but(LimitCode::SubscribesPerSecond, 1_000_000);
    harness.change(set_tenant(ACME, limits));
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher.retain("t", "again").await;
    publisher.retain("u", "last").await;
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::new(ACME, "reader")
    };
    let mut reader = harness.connected(&hello).await;
    reader.subscribe("t", Qos::AtLeastOnce).await;
    let Packet::Publish(first) = reader.next().await else {
        panic!("PUBLISH comes next")
    };
    let filters = vec!["t".to_owned(); 1_005];
    for _ in 0..20 {
        reader.subscribe_all(&filters, Qos::AtMostOnce).await;
    }
    reader.subscribe("u", Qos::AtMostOnce).await;
    reader
        .send(&Packet::PubAck(Ack::new(first.packet_id.unwrap())))
        .await;
    let mut copies = 0;
    while reader.receive_payload().await == "again" {
        copies += 1;
    }
    assert!((1..200).contains(&copies), "{copies}");
}
