//! Presence when a client moves between nodes. The simulation adds the faults.

use tessera_frontend::{EventQuery, LogError};
use tessera_mqtt::Qos;
use tessera_shard::KnownLevel;
use tessera_tenancy::{LimitValues, StoredForm};

use super::nodes::Cluster;
use crate::client::Hello;
use crate::harness::{ACME, tenant_id};
use crate::presence::{CONNECTED, DISCONNECTED, expect_event, log_on, stalled};

#[tokio::test(start_paused = true)]
async fn a_takeover_through_another_node_tells_the_old_end_first_and_the_log_waits_for_its_level() {
    let level = KnownLevel::new(StoredForm::Restores.level());
    let cluster = Cluster::start_at(&level).await;
    cluster.change(&log_on(ACME, LimitValues::UNSET));
    let hello = Hello::new(ACME, "unlogged");
    let _old = stalled::connected(cluster.frontend(1), &hello).await;
    let _new = cluster.connected(2, &hello).await;
    let told = cluster.told.types_of("unlogged");
    assert_eq!(told[..3], [CONNECTED, DISCONNECTED, CONNECTED]);
    let read = cluster
        .frontend(3)
        .events(tenant_id(ACME), EventQuery::default());
    assert_eq!(read.await, Err(LogError::NeedsUpgrade));

    level.raise(StoredForm::EventLog.level());
    let mut watcher = cluster
        .connected(3, &Hello::persistent(ACME, "watcher"))
        .await;
    watcher
        .subscribe("$SYS/events/client/+/c", Qos::AtLeastOnce)
        .await;
    let _old = cluster.connected(1, &hello.named("c")).await;
    let _new = cluster.connected(2, &hello.named("c")).await;
    for kind in ["connected", "disconnected", "connected"] {
        expect_event(
            &mut watcher,
            &format!("client/{kind}/c"),
            r#""subject":"c""#,
        )
        .await;
    }
    cluster.stop().await;
}
