//! What the event log costs a tenant that has chosen nothing.

use std::time::Duration;

use tessera_mqtt::Qos;
use tessera_shard::StoreKind;
use tessera_tenancy::LimitValues;
use tokio::time::sleep;

use super::{expect_event, log_off};
use crate::client::Hello;
use crate::clock::unix_ms;
use crate::harness::{ACME, Harness, set_tenant};

const HOUR: Duration = Duration::from_hours(1);
const MINUTE: Duration = Duration::from_mins(1);

/// Commits of the inbox, and syncs of the disk, while `work` runs.
async fn cost(harness: &Harness, work: impl Future<Output = ()>) -> [u64; 2] {
    let engine = &harness.engine;
    let commits = || engine.figures(StoreKind::Inbox).commits.so_far().count;
    let before = [commits(), engine.log_syncs()];
    work.await;
    [commits() - before[0], engine.log_syncs() - before[1]]
}

#[tokio::test(start_paused = true)]
async fn idle_tenants_cause_no_commit_and_are_not_looked_at() {
    let harness = Harness::start().await;
    // The start of the node has syncs of its own.
    sleep(MINUTE).await;
    let many = async {
        for tenant in 10..60 {
            harness.change(set_tenant(tenant, LimitValues::UNSET));
        }
        sleep(MINUTE).await;
    };
    assert_eq!(cost(&harness, many).await, [0, 0]);
    assert_eq!(harness.inbox.event_log().next_due(), None);

    harness
        .connected(&Hello::new(ACME, "c"))
        .await
        .farewell()
        .await;
    sleep(MINUTE).await;
    assert_eq!(cost(&harness, sleep(HOUR)).await, [0, 0]);
    let due_ms = harness.inbox.event_log().next_due().unwrap();
    assert!(Duration::from_millis(due_ms - unix_ms()) > 29 * 24 * HOUR);
}

#[tokio::test(start_paused = true)]
async fn a_connection_adds_a_commit_for_each_of_its_ends_at_most() {
    const CONNECTIONS: u64 = 100;
    /// Those that store how far events were published, in the ten seconds of these connections and after them.
    const CURSOR_COMMITS: u64 = 2;
    // With the commits that each connection may add.
    for (hello, added_max) in [
        (Hello::new(ACME, "c"), 2),
        (Hello::persistent(ACME, "c"), 1),
    ] {
        let mut costs = Vec::new();
        for setting in [log_off, set_tenant] {
            let harness = Harness::start().await;
            harness.change(setting(ACME, LimitValues::UNSET));
            let connections = async {
                for _ in 0..CONNECTIONS {
                    harness.connected(&hello).await.farewell().await;
                    sleep(Duration::from_millis(90)).await;
                }
                sleep(MINUTE).await;
            };
            costs.push(cost(&harness, connections).await);
            harness.stop().await;
        }
        println!("commits and syncs without the log and with it: {costs:?}");
        let added = costs[1][0] - costs[0][0];
        assert!(
            added <= added_max * CONNECTIONS + CURSOR_COMMITS,
            "{costs:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscriber_gets_no_event_from_before_it_came_and_none_twice() {
    let harness = Harness::start().await;
    let _early = harness.connected(&Hello::new(ACME, "early")).await;
    let hello = Hello::persistent(ACME, "watcher");
    let mut watcher = harness.connected(&hello).await;
    watcher.expect_nothing().await;
    watcher
        .subscribe("$SYS/events/client/connected/+", Qos::AtLeastOnce)
        .await;
    let _late = harness.connected(&Hello::new(ACME, "late")).await;
    expect_event(&mut watcher, "client/connected/late", "late").await;
    watcher.expect_nothing().await;

    let harness = harness.restart().await;
    let mut watcher = harness.connected(&hello).await;
    expect_event(&mut watcher, "client/connected/watcher", "watcher").await;
    watcher.expect_nothing().await;
}
