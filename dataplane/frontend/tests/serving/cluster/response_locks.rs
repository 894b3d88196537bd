//! Of a tenant's inner connections on all nodes, one has a response lock.

use tessera_frontend::{HttpCaller, Peer};
use tessera_mqtt::{Qos, ReasonCode};

use super::nodes::Cluster;
use crate::client::{Device, Hello};
use crate::harness::{ACME, BETA, tenant_id};
use crate::pipe::{PEER, Pipe};

const LOCK: &str = "$http-lock-a";

async fn inner_connection(cluster: &Cluster, node: u64, hello: &Hello) -> Device {
    let (device, stream) = Pipe::pair();
    let mut device = Device::new(Box::new(device));
    let mut peer = Peer::from(PEER);
    peer.details.get_or_insert_default().http = Some(HttpCaller::Device);
    cluster.frontend(node).serve(stream, peer);
    assert_eq!(device.hello(hello).await.reason, ReasonCode::Success);
    device
}

async fn locks(connection: &mut Device) -> bool {
    connection.subscribe(LOCK, Qos::AtMostOnce).await == [ReasonCode::Success]
}

#[tokio::test(start_paused = true)]
async fn a_lock_is_held_until_it_is_released_or_its_connection_ends() {
    let cluster = Cluster::start().await;
    let mut first = inner_connection(&cluster, 1, &Hello::new(ACME, "$http-1")).await;
    let mut near = inner_connection(&cluster, 1, &Hello::new(ACME, "$http-2").by("two")).await;
    let mut far = inner_connection(&cluster, 2, &Hello::new(ACME, "$http-3")).await;
    let mut neighbour = inner_connection(&cluster, 2, &Hello::new(BETA, "$http-4")).await;
    // For a device it is a topic like any other.
    let mut device = cluster.connected(2, &Hello::new(ACME, "device")).await;
    device.subscribe(LOCK, Qos::AtMostOnce).await;

    assert!(locks(&mut first).await && locks(&mut neighbour).await);
    near.unsubscribe(LOCK).await;
    assert!(!locks(&mut near).await && !locks(&mut far).await);
    first.unsubscribe(LOCK).await;
    assert!(locks(&mut far).await && !locks(&mut first).await);
    far.farewell().await;
    cluster
        .until(|| {
            cluster
                .frontend(2)
                .tenant_live(tenant_id(ACME))
                .unwrap()
                .connections
                == 1
        })
        .await;
    assert!(locks(&mut near).await);
    cluster.stop().await;
}
