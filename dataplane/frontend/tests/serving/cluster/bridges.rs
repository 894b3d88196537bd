//! A bridge with the bridge bit, and a client on another node.

use tessera_mqtt::Qos;

use super::nodes::Cluster;
use crate::bridges::{assert_is_bridged, site};
use crate::client::Hello;
use crate::harness::ACME;

#[tokio::test(start_paused = true)]
async fn a_bridge_gets_no_echo_and_keeps_the_retain_flag_through_any_node() {
    let cluster = Cluster::start().await;
    let mut cloud = cluster.connected(1, &Hello::new(ACME, "cloud")).await;
    for clean in [true, false] {
        let mut bridge = cluster.connected(2, &Hello { clean, ..site() }).await;
        bridge.subscribe("home/#", Qos::AtLeastOnce).await;
        assert_is_bridged(&mut bridge, &mut cloud).await;
        bridge.farewell().await;
    }
    let mut resumed = cluster.connected(3, &site()).await;
    assert_is_bridged(&mut resumed, &mut cloud).await;
    cluster.stop().await;
}
