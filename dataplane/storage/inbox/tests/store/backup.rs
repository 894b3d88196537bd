//! The sessions of a tenant are read at one moment, and loaded again.

use tessera_inbox::RoutesCursor;
use tessera_mqtt::{Qos, SubscriptionOptions};

use crate::node::{HOUR, Node, subscription, tenant};

/// More rows than one page has, and than one step reads.
const SUBSCRIPTIONS: usize = 600;

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_has_one_moment_all_subscriptions_and_the_wills() {
    let node = Node::start().await;
    let (inbox, from, to) = (node.inbox(), tenant(1), tenant(2));
    let connection = node.attach_with_will(from, "c", HOUR, "will").await;
    let options = SubscriptionOptions::new(Qos::AtLeastOnce);
    let new = (0..SUBSCRIPTIONS).map(|number| subscription(&format!("many/{number}"), options));
    let new: Vec<_> = new.collect();
    inbox.subscribe(connection.session(), &new).await.unwrap();
    node.subscribe(node.attach(from, "d", HOUR).await.session(), "x")
        .await;
    node.insert(connection.session(), "before").await;

    let (mut pages, figures) = inbox.backups().export(from).await.unwrap();
    while let Some(page) = pages[0].next_page().await.unwrap() {
        node.insert(connection.session(), "after").await;
        inbox.backups().load(to, &page).await.unwrap();
    }
    inbox.backups().finish_load(to).await.unwrap();
    assert_eq!(inbox.figures(to).unwrap(), figures);

    let (mut routes, mut next) = (0, Some(RoutesCursor::default()));
    while let Some(cursor) = next {
        let sessions;
        (sessions, next) = inbox.backups().routes_needed(to, cursor).await.unwrap();
        routes += sessions
            .iter()
            .map(|one| one.subscriptions.len())
            .sum::<usize>();
    }
    assert_eq!(routes, SUBSCRIPTIONS + 1);
    node.expire().await;
    node.wait(60_000);
    assert_eq!(node.due_wills(to).await, ["will"]);
    assert_eq!(node.payloads(&node.attach(to, "c", HOUR).await), ["before"]);
}
