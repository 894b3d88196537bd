//! A node without replicas finds out where the receivers of its messages are connected.

use tessera_mqtt::{ClientId, Qos};

use super::nodes::{Cluster, EPHEMERAL};
use crate::client::{Device, Hello};
use crate::harness::{ACME, tenant_id};

const A: u64 = EPHEMERAL[0];
const B: u64 = EPHEMERAL[1];
/// For so many clients, a node begins to copy all registrations.
const MANY: usize = 70;
/// More than it ever watches one by one.
const TOO_MANY: usize = 1_100;

fn client_ids(count: usize) -> Vec<ClientId> {
    Vec::from_iter((0..count).map(|at| ClientId::try_from(&*at.to_string()).unwrap()))
}

/// A persistent session that gets a topic with its own name, and the topic `all`, at QoS 0.
async fn receiver(cluster: &Cluster, node: u64, number: usize) -> Device {
    let name: &'static str = number.to_string().leak();
    let mut device = cluster
        .connected(node, &Hello::persistent(ACME, name))
        .await;
    let filters = [name.to_owned(), "all".to_owned()];
    device.subscribe_all(&filters, Qos::AtMostOnce).await;
    device
}

#[tokio::test(start_paused = true)]
async fn the_first_messages_of_qos0_arrive_in_order_for_few_receivers_and_for_many() {
    let cluster = Cluster::with_ephemeral().await;
    let mut receivers = Vec::new();
    for number in 0..MANY {
        receivers.push(receiver(&cluster, 1, number).await);
    }
    let mut one_by_one = cluster.connected(A, &Hello::new(ACME, "a")).await;
    for (number, receiver) in receivers.iter_mut().enumerate() {
        for payload in ["first", "second"] {
            one_by_one
                .publish(&number.to_string(), payload, Qos::AtMostOnce, 1)
                .await;
        }
        assert_eq!(receiver.receive_payload().await, "first");
        assert_eq!(receiver.receive_payload().await, "second");
    }
    let mut to_all = cluster.connected(B, &Hello::new(ACME, "b")).await;
    to_all.publish("all", "last", Qos::AtMostOnce, 1).await;
    to_all.farewell().await;
    for receiver in &mut receivers {
        assert_eq!(receiver.receive_payload().await, "last");
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_node_follows_the_clients_that_it_needs_and_knows_no_others_until_it_needs_many() {
    let cluster = Cluster::with_ephemeral().await;
    let ids = client_ids(TOO_MANY);
    let locator = cluster.stores(A).inbox.locator(tenant_id(ACME)).unwrap();
    let node_of = |at: usize| locator.node_of(&ids[at]).map(|session| session.node.0);
    let _connected = (
        receiver(&cluster, 1, 0).await,
        receiver(&cluster, 1, 1).await,
    );
    for (at, needed) in [(0, 1), (1, TOO_MANY)] {
        assert_eq!(node_of(at), None);
        locator.prepare(ids[..needed].iter());
        locator.until_prepared().await;
        assert!(locator.prepare(ids[..needed].iter()));
        assert_eq!(node_of(at), Some(1));
        let moved = receiver(&cluster, B, at).await;
        cluster.until(|| node_of(at) == Some(B)).await;
        moved.farewell().await;
        cluster.until(|| node_of(at).is_none()).await;
    }
    drop(locator);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_message_for_one_more_client_does_not_wait_for_the_copy_of_all_registrations() {
    let cluster = Cluster::with_ephemeral().await;
    let mut publisher = cluster.connected(A, &Hello::new(ACME, "a")).await;
    let asks_for_first_page = |request: &[u8]| request.ends_with(&[1, 2, 6, 0]);
    cluster.block(A, asks_for_first_page);
    for number in 0..MANY {
        let mut receiver = receiver(&cluster, 1, number).await;
        publisher
            .publish(&number.to_string(), "m", Qos::AtMostOnce, 1)
            .await;
        assert_eq!(receiver.receive_payload().await, "m");
    }
    cluster.until_blocked(1).await;
    cluster.stop().await;
}
