//! Acknowledgements that are stored a little later.

use tessera_inbox::{QueueBounds, QueueUse};
use tessera_mqtt::Qos;

use crate::node::{Connection, HOUR, Node, insert_request, target, tenant};

/// An owner that has got two messages, and has acknowledged the first one for later.
async fn with_delayed_ack(node: &Node, client: &str) -> Connection {
    let owner = node.attach(tenant(1), client, HOUR).await;
    for payload in ["first", "second"] {
        node.insert(owner.session(), payload).await;
    }
    let below = owner.attached.cursor + 1;
    assert!(node.inbox().acknowledge_later(owner.session(), below));
    owner
}

#[tokio::test(flavor = "multi_thread")]
async fn delayed_acknowledgements_are_stored_without_another_call() {
    let node = Node::start().await;
    let inbox = node.inbox();
    // The second round begins after the task of the first one has ended, or just before.
    for (clients, left) in [(["a", "b"], 2), (["c", "d"], 4)] {
        let mut owners = Vec::new();
        for client in clients {
            owners.push(with_delayed_ack(&node, client).await);
        }
        let is_unstored = |owner: &Connection| inbox.has_unstored_acks(owner.session());
        while owners.iter().any(is_unstored) {
            tokio::task::yield_now().await;
        }
        assert_eq!(inbox.figures(tenant(1)).unwrap().queue_messages, left);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_that_takes_a_session_over_gets_no_acknowledged_message() {
    let node = Node::start().await;
    let _former = with_delayed_ack(&node, "c").await;
    let next = node.attach(tenant(1), "c", HOUR).await;
    assert_eq!(node.payloads(&next), ["second"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_takeover_between_two_steps_of_an_acknowledgement_repeats_no_qos_2_message() {
    // Each has a block of its own, and one step removes 200 blocks.
    const MESSAGES: u64 = 203;
    let node = Node::start().await;
    let former = node.attach(tenant(1), "c", HOUR).await;
    let (inbox, session) = (node.inbox(), former.session());
    for sequence in 0..MESSAGES {
        let request = insert_request("once", vec![target(session, Qos::ExactlyOnce)]);
        let inserting = inbox.submit_insert(tenant(1), &request).unwrap();
        inserting.await.unwrap();
        inbox.received(session, &[sequence]).await.unwrap();
    }
    // The attach has one step of this applied before itself.
    inbox.note_unstored_ack(session, MESSAGES);
    let next = node.attach(tenant(1), "c", HOUR).await;
    assert_eq!(node.payloads(&next), [""; 0]);
    assert_eq!(next.attached.released, [200, 201, 202]);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_acknowledgement_is_delayed_until_those_of_urgent_messages_are_stored() {
    let node = Node::start().await;
    let owner = with_delayed_ack(&node, "c").await;
    let (inbox, session) = (node.inbox(), owner.session());
    inbox.note_urgent(session, 2);
    node.insert(session, "third").await;
    assert!(!inbox.acknowledge_later(session, 3));
    inbox.acknowledge(session, 2).await.unwrap();
    assert!(inbox.acknowledge_later(session, 3));
}

#[test]
fn acknowledgements_wait_only_while_a_queue_is_far_from_each_of_its_limits() {
    let is_far = |(messages, bytes, tenant_bytes), messages_max| {
        let bounds = QueueBounds {
            messages_max,
            bytes_max: 1_600,
            ..QueueBounds::default()
        };
        let queue_use = QueueUse {
            messages,
            bytes,
            tenant_bytes,
        };
        queue_use.is_far_below(&bounds, Some(1_000))
    };
    assert!(is_far((9, 99, 499), 160) && is_far((63, 1, 1), u32::MAX));
    for (near, messages_max) in [
        ((10, 1, 1), 160),
        ((1, 100, 1), 160),
        ((1, 1, 500), 160),
        ((1, 1, 1), 31),
        ((64, 1, 1), u32::MAX),
    ] {
        assert!(!is_far(near, messages_max), "{near:?}");
    }
}
