//! Messages in, messages out.

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::{
    AttachRequest, Inbox, InsertError, InsertOutcome, LiveGrant, OverflowPolicy, Owner, QueueBound,
    QueueBounds, SessionIncarnation, Target,
};
use tessera_mqtt::{ClientId, Message, Qos, TopicName};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::node::{HOUR, Node, OWN, id, insert_request, request, target, target_of, tenant};

#[tokio::test(flavor = "multi_thread")]
async fn the_owner_is_woken_once_a_message_is_readable() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let request = insert_request("m", vec![target(owner.session(), Qos::AtLeastOnce)]);
    let stored = node.inbox().submit_insert(tenant(1), &request).unwrap();
    owner.calls.available().await;
    assert_eq!(node.payloads(&owner), ["m"]);
    stored.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_burst_is_stored_in_the_order_of_the_calls_and_wakes_less_than_once_a_message() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let mut waits = Vec::new();
    for at in 0..500 {
        let payload = at.to_string();
        let request = insert_request(&payload, vec![target(owner.session(), Qos::AtLeastOnce)]);
        waits.push(node.inbox().submit_insert(tenant(1), &request).unwrap());
    }
    for wait in waits {
        assert_eq!(wait.await.unwrap(), [InsertOutcome::Stored]);
    }
    let expected: Vec<String> = (0..500).map(|at: u32| at.to_string()).collect();
    assert_eq!(node.payloads(&owner), expected);
    assert!(owner.calls.wakes() < 500, "{} wakes", owner.calls.wakes());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_qos_2_publish_has_begun_from_its_number_until_its_pubrel() {
    let node = Node::start().await;
    let publisher = node.attach(tenant(1), "publisher", HOUR).await;
    let stranger = node.attach(tenant(2), "publisher", HOUR).await;
    let (inbox, session) = (node.inbox(), publisher.session());
    let message = Message::new(TopicName::try_from("t").unwrap(), "payload");
    let has_begun = |session, packet| inbox.qos2_has_begun(session, id(packet), &message).unwrap();
    assert!(!has_begun(session, 5));
    inbox.qos2_publishing(session, id(5)).await.unwrap();
    assert!(has_begun(session, 5));
    assert!(!has_begun(session, 6), "another publish");
    assert!(!has_begun(stranger.session(), 5), "another tenant");
    inbox.qos2_released(session, &[id(5)]).await.unwrap();
    assert!(!has_begun(session, 5));
}

/// The route of a client's former session may still exist beside that of its present one.
#[tokio::test(flavor = "multi_thread")]
async fn two_copies_for_one_client_at_the_end_of_a_full_command_are_stored() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "z", HOUR).await;
    let publisher = node.attach(tenant(1), "publisher", HOUR).await;
    let own = target(owner.session(), Qos::AtLeastOnce);
    let ended = |client: &str| Target {
        client: ClientId::try_from(client).unwrap(),
        incarnation: SessionIncarnation(1_000),
        ..own.clone()
    };
    let origin = node.inbox().qos2_publishing(publisher.session(), id(1));
    for origin in [None, Some(origin.await.unwrap())] {
        let mut targets: Vec<_> = (0..239).map(|at| ended(&format!("c{at}"))).collect();
        targets.extend([ended("z"), own.clone()]);
        let mut request = insert_request("m", targets);
        request.origin = origin;
        let stored = node.inbox().submit_insert(tenant(1), &request).unwrap();
        assert_eq!(stored.await.unwrap()[240], InsertOutcome::Stored);
    }
    assert_eq!(node.payloads(&owner), ["m", "m"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shared_queue_keeps_its_messages_when_its_shard_is_split() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let expected: Vec<String> = (10..90).map(|at: u32| at.to_string()).collect();
    for payload in &expected[..30] {
        node.insert(owner.session(), payload).await;
    }
    node.inbox().split_before(tenant(1)).await.unwrap();
    for payload in &expected[30..] {
        let request = insert_request(payload, vec![target(owner.session(), Qos::AtLeastOnce)]);
        // Until the new shard is there.
        let stored = loop {
            match node.inbox().submit_insert(tenant(1), &request) {
                Ok(stored) => break stored,
                Err(_moved) => tokio::task::yield_now().await,
            }
        };
        assert_eq!(stored.await.unwrap(), [InsertOutcome::Stored]);
    }
    assert_eq!(node.payloads(&owner), expected);
}

/// An owner that reads at the very moment when it is woken.
struct EagerReader {
    inbox: Inbox,
    could_read: watch::Sender<bool>,
}

impl Owner for EagerReader {
    fn taken_over(&self) {}

    fn available(&self) {
        let queues = self.inbox.queues();
        let queued = queues.len(tenant(1), &ClientId::try_from("c").unwrap());
        self.could_read.send_replace(queued.is_ok());
    }

    fn room(&self) -> usize {
        0
    }

    fn notify_shared(&self) -> bool {
        false
    }

    fn deliver_live(&self, _: &Message, _: &LiveGrant<'_>) -> bool {
        false
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_is_woken_once_the_new_shard_of_a_split_can_be_read() {
    let node = Node::start().await;
    let (could_read, mut last_read) = watch::channel(false);
    let inbox = node.inbox().clone();
    let attach = AttachRequest {
        owner: Arc::new(EagerReader { inbox, could_read }),
        ..request(tenant(1), "c", OWN, HOUR, false, &Arc::default())
    };
    let _attached = node.inbox().attach(attach).await.unwrap();
    node.inbox().split_before(tenant(1)).await.unwrap();
    let woken = timeout(Duration::from_secs(30), last_read.wait_for(|could| *could));
    assert!(woken.await.is_ok(), "its messages wait until another comes");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_queue_drops_as_its_policy_says() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let insert = async |payload: &str, overflow| {
        let mut request = insert_request(payload, vec![target(owner.session(), Qos::AtLeastOnce)]);
        request.bounds = QueueBounds {
            messages_max: 2,
            overflow,
            ..QueueBounds::default()
        };
        node.inbox()
            .submit_insert(tenant(1), &request)
            .unwrap()
            .await
            .unwrap()[0]
    };
    for payload in ["1", "2"] {
        assert_eq!(
            insert(payload, OverflowPolicy::DropOldest).await,
            InsertOutcome::Stored
        );
    }
    let newest = insert("3", OverflowPolicy::DropNewest).await;
    assert_eq!(
        newest,
        InsertOutcome::Overflowed {
            dropped: 1,
            stored: false
        }
    );
    assert_eq!(node.payloads(&owner), ["1", "2"]);
    let oldest = insert("4", OverflowPolicy::DropOldest).await;
    assert_eq!(
        oldest,
        InsertOutcome::Overflowed {
            dropped: 1,
            stored: true
        }
    );
    assert_eq!(node.payloads(&owner), ["2", "4"]);
    let refused = insert("5", OverflowPolicy::RefusePublisher).await;
    let full = QueueBound::Messages;
    assert_eq!(refused, InsertOutcome::Refused { full });
    assert_eq!(node.payloads(&owner), ["2", "4"]);
    assert_eq!(node.inbox().figures(tenant(1)).unwrap().queue_messages, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_fan_out_reaches_all_and_a_repeat_none() {
    let node = Node::start().await;
    let publisher = node.attach(tenant(1), "p", HOUR).await;
    let mut targets = Vec::new();
    let mut owners = Vec::new();
    for at in 0..40 {
        let owner = node.attach(tenant(1), &format!("c{at}"), HOUR).await;
        targets.push(target(owner.session(), Qos::ExactlyOnce));
        owners.push(owner);
    }
    // Strangers make it more than one command.
    for at in 0..700 {
        let stranger = ClientId::try_from(&format!("s{at}")[..]).unwrap();
        targets.push(target_of(
            &stranger,
            SessionIncarnation(1),
            Qos::ExactlyOnce,
        ));
    }
    targets.rotate_left(20);
    let mut request = insert_request("m", targets);
    let origin = node
        .inbox()
        .qos2_publishing(publisher.session(), id(1))
        .await
        .unwrap();
    request.origin = Some(origin);
    let count = |outcomes: &[InsertOutcome], wanted| {
        outcomes
            .iter()
            .filter(|outcome| **outcome == wanted)
            .count()
    };
    let first = node
        .inbox()
        .submit_insert(tenant(1), &request)
        .unwrap()
        .await
        .unwrap();
    assert_eq!(count(&first, InsertOutcome::Stored), 40);
    assert_eq!(
        first[0],
        InsertOutcome::Stored,
        "outcomes stand where their targets do"
    );
    assert_eq!(first[30], InsertOutcome::NoSubscription);
    assert_eq!(first[739], InsertOutcome::Stored);
    let second = node
        .inbox()
        .submit_insert(tenant(1), &request)
        .unwrap()
        .await
        .unwrap();
    assert_eq!(count(&second, InsertOutcome::Duplicate), 740);
    for owner in &owners {
        assert_eq!(node.payloads(owner), ["m"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn acknowledgements_of_many_callers_are_committed_together() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    for at in 0..50 {
        node.insert(owner.session(), &at.to_string()).await;
    }
    let mut waits = Vec::new();
    for below in 1..=50 {
        let (inbox, session) = (node.inbox().clone(), owner.session().clone());
        waits.push(tokio::spawn(async move {
            inbox.acknowledge(&session, below).await
        }));
    }
    for wait in waits {
        wait.await.unwrap().unwrap();
    }
    assert!(node.payloads(&owner).is_empty());
    node.inbox().acknowledge(owner.session(), 3).await.unwrap();
    assert_eq!(node.inbox().figures(tenant(1)).unwrap().queue_bytes, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_message_is_refused_before_it_is_logged() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let request = insert_request("m", vec![target(owner.session(), Qos::AtMostOnce)]);
    let refused = node.inbox().submit_insert(tenant(1), &request).err();
    assert_eq!(
        refused,
        Some(InsertError::Qos {
            qos: Qos::AtMostOnce
        })
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn each_full_queue_of_a_fan_out_drops_its_oldest_message() {
    let node = Node::start().await;
    let mut targets = Vec::new();
    for number in 0..240 {
        let owner = node.attach(tenant(1), &format!("c{number}"), HOUR).await;
        node.insert(owner.session(), "old").await;
        targets.push(target(owner.session(), Qos::AtLeastOnce));
    }
    let mut request = insert_request("new", targets);
    (request.bounds.messages_max, request.bounds.overflow) = (1, OverflowPolicy::DropOldest);
    let inserted = node.inbox().submit_insert(tenant(1), &request).unwrap();
    let replaced = InsertOutcome::Overflowed {
        dropped: 1,
        stored: true,
    };
    assert_eq!(inserted.await.unwrap(), [replaced; 240]);
}
