//! The long searches of one tenant do not block another tenant.

use std::ops::ControlFlow;

use futures_util::FutureExt as _;
use tessera_mqtt::Qos;
use tessera_tenancy::LimitValues;
use tokio::task::unconstrained;

use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness, set_tenant, tenant_id};

/// More retained messages than a connection searches in its own task.
const RETAINED: u16 = 600;
/// More walks than a tenant may have at once.
const ENDLESS_WALKS: usize = 200;
/// It is compared with each retained message, and matches only the last one.
const FILTER: &str = "+/+/wanted";

// One thread: a search that blocked it would stop the neighbour too.
#[tokio::test(start_paused = true)]
async fn messages_are_delivered_while_another_tenant_searches_its_retained_messages() {
    // The searches run on the engine's threads, as they do on a node.
    let harness = Harness::start_paced().await;
    for tenant in [ACME, BETA] {
        retain_many(&harness, tenant).await;
    }
    let mut searcher = harness.connected(&Hello::new(ACME, "searcher")).await;
    let mut neighbour = harness.connected(&Hello::new(BETA, "neighbour")).await;

    // The search queues behind these, so it lasts as long as the test wants, on any machine.
    let mut endless = Vec::new();
    for _ in 0..ENDLESS_WALKS {
        let walks = harness.engine.walks();
        let mut walk = Box::pin(walks.run::<()>(tenant_id(ACME), |_| ControlFlow::Continue(())));
        assert!(unconstrained(&mut walk).now_or_never().is_none());
        endless.push(walk);
    }
    searcher.subscribe(FILTER, Qos::AtMostOnce).await;

    neighbour.subscribe(FILTER, Qos::AtMostOnce).await;
    assert_eq!(neighbour.receive_payload().await, "found");
    let mut publisher = harness.connected(&Hello::new(BETA, "publisher")).await;
    for _ in 0..50 {
        publisher.publish_acknowledged("a/b/wanted", "live").await;
        assert_eq!(neighbour.receive_payload().await, "live");
    }

    // A search in the connection's own task would have ended by now.
    searcher.expect_nothing().await;
    drop(endless);
    assert_eq!(searcher.receive_payload().await, "found");
}

async fn retain_many(harness: &Harness, tenant: u8) {
    harness.change(set_tenant(tenant, LimitValues::UNSET));
    let mut writer = harness.connected(&Hello::new(tenant, "writer")).await;
    for number in 1..=RETAINED {
        writer.retain(&format!("r/{number}/other"), "on").await;
    }
    writer.retain("r/last/wanted", "found").await;
}
