//! A deleted tenant is removed in steps, also if the process ends between them.

use std::sync::Arc;

use tessera_inbox::{AttachError, TenantFigures, WillEnd};
use tessera_mqtt::{Qos, SubscriptionOptions};

use crate::node::{CallLog, HOUR, Node, OWN, request, subscription, tenant};

/// More rows than one step removes.
const SUBSCRIPTIONS: usize = 450;

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_is_erased_over_a_restart_and_its_neighbours_stay() {
    let mut node = Node::start().await;
    for whose in [1, 2, 3] {
        let connection = node
            .attach_with_will(tenant(whose), "c", HOUR, "will")
            .await;
        node.subscribe(connection.session(), "x").await;
        node.insert(connection.session(), "message").await;
        let options = SubscriptionOptions::new(Qos::AtLeastOnce);
        let count = if whose == 2 { SUBSCRIPTIONS } else { 0 };
        let new = (0..count).map(|number| subscription(&format!("many/{number}"), options));
        let new: Vec<_> = new.collect();
        let subscribed = node.inbox().subscribe(connection.session(), &new);
        subscribed.await.unwrap();
        let left = node
            .inbox()
            .detach(connection.session(), None, WillEnd::Published);
        left.await.unwrap();
    }
    let first = node.inbox().erase(tenant(2)).await.unwrap();
    assert!(first.rows > 0 && first.more);

    node.restart().await;
    assert!(node.inbox().has_data(tenant(2)).unwrap());
    let calls = Arc::new(CallLog::default());
    let refused = node
        .inbox()
        .attach(request(tenant(2), "c", OWN, HOUR, false, &calls));
    assert_eq!(refused.await.unwrap_err(), AttachError::UnexpectedReply);
    // What is left is no reason for other work to fail.
    node.wait(3_600_000 * 2);
    node.expire().await;
    assert_eq!(node.due_wills(tenant(2)).await, [] as [String; 0]);
    while node.inbox().erase(tenant(2)).await.unwrap().more {}

    assert!(!node.inbox().has_data(tenant(2)).unwrap());
    assert_eq!(
        node.inbox().figures(tenant(2)).unwrap(),
        TenantFigures::default()
    );
    for whose in [1, 3] {
        assert_eq!(node.due_wills(tenant(whose)).await, ["will"]);
    }
    let anew = node.attach(tenant(2), "c", HOUR).await;
    assert!(!anew.attached.session_present);
}
