//! Presence when a client moves between nodes. The simulation adds the faults.

use tessera_mqtt::Qos;
use tessera_tenancy::LimitValues;

use super::nodes::Cluster;
use crate::client::Hello;
use crate::harness::{ACME, set_tenant};
use crate::presence::{CONNECTED, DISCONNECTED, expect_event, log_off, stalled};

#[tokio::test(start_paused = true)]
async fn a_takeover_through_another_node_tells_the_old_end_first_with_and_without_a_log() {
    let cluster = Cluster::start().await;
    cluster.change(&log_off(ACME, LimitValues::UNSET));
    let hello = Hello::new(ACME, "unlogged");
    let _old = stalled::connected(cluster.frontend(1), &hello).await;
    let _new = cluster.connected(2, &hello).await;
    let told = cluster.told.types_of("unlogged");
    assert_eq!(told[..3], [CONNECTED, DISCONNECTED, CONNECTED]);

    cluster.change(&set_tenant(ACME, LimitValues::UNSET));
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
