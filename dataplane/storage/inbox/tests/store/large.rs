//! Messages whose payload is stored in parts.

use bytes::Bytes;
use tessera_inbox::{BadSessions, InsertOutcome, SessionsCheck, Target};
use tessera_mqtt::{ClientId, Qos};

use crate::node::{Connection, HOUR, Node, insert_request, target, tenant};

fn picture() -> String {
    "picture".repeat(200_000)
}

/// The payloads in a queue, read as a connection reads them.
async fn read_queue(node: &Node, connection: &Connection) -> Vec<Bytes> {
    let (inbox, session) = (node.inbox(), connection.session());
    let (mut from, mut payloads, mut loaded) = (connection.attached.cursor, Vec::new(), None);
    loop {
        let fetched = inbox
            .fetch(session, from, 9, usize::MAX, node.now_ms())
            .unwrap();
        drop(loaded.take());
        payloads.extend(
            fetched
                .messages
                .into_iter()
                .map(|queued| queued.message.payload),
        );
        match fetched.to_load {
            Some(payload) => loaded = inbox.load_payload(session, payload).await.unwrap(),
            None if fetched.next == from => return payloads,
            None => {}
        }
        from = fetched.next;
    }
}

async fn backup_of(node: &Node, whose: u8) -> Vec<Vec<u8>> {
    let (mut pages, _) = node.inbox().backups().export(tenant(whose)).await.unwrap();
    let mut all = Vec::new();
    while let Some(page) = pages[0].next_page().await.unwrap() {
        all.push(page);
    }
    all
}

async fn stored_pictures(node: &Node, whose: u8) -> usize {
    let bytes = backup_of(node, whose).await.concat().len();
    (bytes + picture().len() - 10_000) / picture().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_payload_is_stored_and_read_once_for_all_queues_and_removed_after_the_last() {
    let mut node = Node::start().await;
    let one = node.attach(tenant(1), "one", HOUR).await;
    let two = node.attach(tenant(1), "two", HOUR).await;
    node.insert(one.session(), "before").await;
    let mut request = insert_request(&picture(), Vec::new());
    let inserts = [&one, &two].map(|to| {
        request.targets = [target(to.session(), Qos::AtLeastOnce)].into();
        node.inbox().submit_insert(tenant(1), &request).unwrap()
    });
    node.insert(one.session(), "after").await;
    for insert in inserts {
        assert_eq!(insert.await.unwrap(), [InsertOutcome::Stored]);
    }
    assert_eq!(stored_pictures(&node, 1).await, 1);
    let queue_bytes = node.inbox().figures(tenant(1)).unwrap().queue_bytes;
    assert_eq!(queue_bytes / 1_400_000, 2, "each queue counts it");

    node.restart().await;
    let one = node.attach(tenant(1), "one", HOUR).await;
    let two = node.attach(tenant(1), "two", HOUR).await;
    let (first, second) = (read_queue(&node, &one).await, read_queue(&node, &two).await);
    assert!(first == ["before", &picture(), "after"]);
    assert_eq!(first[1].as_ptr(), second[0].as_ptr());

    node.wait(600_000);
    for (reader, count, left) in [(one, 3, 1), (two, 1, 0)] {
        let below = reader.attached.cursor + count;
        node.inbox()
            .acknowledge(reader.session(), below)
            .await
            .unwrap();
        node.expire().await;
        assert_eq!(stored_pictures(&node, 1).await, left);
    }
    assert_eq!(node.inbox().figures(tenant(1)).unwrap().queue_bytes, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payload_that_no_queue_takes_is_removed_also_after_a_restart() {
    let mut node = Node::start().await;
    let ended = node.attach(tenant(1), "c", HOUR).await;
    node.connect(tenant(1), "c", HOUR, true).await;
    assert_eq!(
        node.insert(ended.session(), &picture()).await,
        InsertOutcome::NoSubscription
    );
    assert_eq!(stored_pictures(&node, 1).await, 1);
    node.restart().await;
    node.wait(60_000);
    node.expire().await;
    assert_eq!(stored_pictures(&node, 1).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_message_is_restored_and_a_backup_without_all_its_parts_is_refused() {
    let node = Node::start().await;
    node.insert(
        node.attach(tenant(1), "c", HOUR).await.session(),
        &picture(),
    )
    .await;
    let pages = backup_of(&node, 1).await;
    let check = |pages: &[Vec<u8>]| {
        let mut check = SessionsCheck::default();
        pages.iter().try_for_each(|page| check.add(page))?;
        check.finish()
    };
    assert_eq!(check(&pages), Ok(()));
    assert_eq!(check(&pages[..pages.len() - 1]), Err(BadSessions::Blocks));
    for page in &pages {
        node.inbox().backups().load(tenant(2), page).await.unwrap();
    }
    node.inbox().backups().finish_load(tenant(2)).await.unwrap();
    assert!(read_queue(&node, &node.attach(tenant(2), "c", HOUR).await).await == [picture()]);
}

/// With a copy in each command, they would be three times as much as a tenant may queue.
#[tokio::test(flavor = "multi_thread")]
async fn a_payload_below_a_mebibyte_reaches_the_last_of_very_many_queues() {
    let node = Node::start().await;
    let last = node.attach(tenant(1), "last", HOUR).await;
    let own = target(last.session(), Qos::AtLeastOnce);
    let other = |number: u32| Target {
        client: ClientId::try_from(number.to_string().as_str()).unwrap(),
        ..own.clone()
    };
    let targets = (0..24_000).map(other).chain([own.clone()]).collect();
    let payload = "x".repeat(1_000_000);
    let request = insert_request(&payload, targets);
    let inserted = node.inbox().submit_insert(tenant(1), &request).unwrap();
    assert_eq!(inserted.await.unwrap().pop(), Some(InsertOutcome::Stored));
    assert!(read_queue(&node, &last).await == [payload]);
}
