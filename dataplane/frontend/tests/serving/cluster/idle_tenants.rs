//! A tenant whose background work is done costs no node anything.

use tessera_mqtt::Qos;

use super::nodes::{Cluster, NODES};
use crate::client::Hello;
use crate::harness::ACME;

#[tokio::test(start_paused = true)]
async fn followers_forget_a_tenant_whose_will_the_leader_has_published() {
    let cluster = Cluster::start().await;
    let mut watcher = cluster.connected(1, &Hello::new(ACME, "watcher")).await;
    watcher.subscribe("#", Qos::AtMostOnce).await;
    let hello = Hello::new(ACME, "device").watched();
    cluster.connected(2, &hello).await.hang_up().await;
    assert_eq!(watcher.receive_payload().await, "left");
    let is_idle = |node| cluster.stores(node).inbox.wills().next_due().is_none();
    cluster.until(|| NODES.into_iter().all(is_idle)).await;
    cluster.stop().await;
}
