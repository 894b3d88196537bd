//! The members of a spread tenant's shared subscription take messages from other partitions.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_inbox::{InsertOutcome, Owner, SharedTarget, Target};
use tessera_mqtt::Qos;
use tessera_tenancy::{Partition, TenantId};
use tokio::time::timeout;

use crate::node::{Connection, HOUR, Node, filter, insert_request, target};

const SHARED: &str = "$share/g/t";

async fn let_wait(node: &Node, at: &Connection, payload: &str) {
    let share = Some(SharedTarget {
        filter: filter(SHARED),
        has_room: false,
        reservation: None,
    });
    let target = Target {
        share,
        ..target(at.session(), Qos::AtLeastOnce)
    };
    let request = insert_request(payload, vec![target]);
    let inserted = node
        .inbox()
        .submit_insert(at.session().tenant, &request)
        .unwrap();
    assert_eq!(inserted.await.unwrap()[0], InsertOutcome::Stored);
}

/// The clock of the stores stands still, so a transfer that is given up would hold its queue for ever.
#[tokio::test]
async fn a_member_that_stops_waiting_leaves_no_transfer_half_done() {
    assert_ne!(Partition::of(b"source"), Partition::of(b"member"));
    let (node, tenant) = (Node::start().await, TenantId::new([7; 16], true));
    let source = node.attach(tenant, "source", HOUR).await;
    let member = node.attach(tenant, "member", HOUR).await;
    node.subscribe(source.session(), SHARED).await;
    node.subscribe(member.session(), SHARED).await;
    let (inbox, shared) = (node.inbox(), filter(SHARED));
    let shares = inbox.shares();
    let _membership = shares.join(tenant, &shared, Arc::clone(&member.calls) as Arc<dyn Owner>);
    let take = || {
        let shares = inbox.shares();
        shares.take_waiting(member.session(), &shared, 10, node.now_ms())
    };

    let mut published = Vec::new();
    for turns in 0..4 {
        published.push(turns.to_string());
        let_wait(&node, &source, &turns.to_string()).await;
        {
            let given_up = pin!(take());
            drop(given_up.now_or_never());
            for _ in 0..turns {
                tokio::task::yield_now().await;
            }
        }
        let arrives = async {
            while node.payloads(&member) != published {
                take().await.unwrap();
                tokio::task::yield_now().await;
            }
        };
        timeout(Duration::from_secs(30), arrives).await.unwrap();
    }
}
