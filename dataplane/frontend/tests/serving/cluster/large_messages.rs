//! Messages above 1 mebibyte between devices on different nodes.

use tessera_mqtt::{Message, Qos};
use tessera_tenancy::LimitCode;

use super::nodes::Cluster;
use crate::client::Hello;
use crate::harness::{ACME, free_but, set_tenant};
use crate::large_messages::{LARGEST, MIB, picture, receives, with_payload};

#[tokio::test(start_paused = true)]
async fn large_messages_pass_also_if_calls_are_repeated() {
    let cluster = Cluster::start().await;
    cluster.change(&set_tenant(
        ACME,
        free_but(LimitCode::PacketBytesMax, LARGEST.into()),
    ));
    let mut transient = cluster.connected(2, &Hello::new(ACME, "transient")).await;
    let mut stored = cluster
        .connected(3, &Hello::persistent(ACME, "stored"))
        .await;
    for receiver in [&mut transient, &mut stored] {
        receiver.subscribe("t", Qos::AtLeastOnce).await;
    }
    let mut camera = cluster.connected(1, &Hello::new(ACME, "camera")).await;
    let mut late = cluster.connected(2, &Hello::new(ACME, "late")).await;
    let (large, small) = (picture(2 * MIB + 1), picture(10));
    let retained = Message {
        retain: true,
        ..with_payload("kept", &large, Qos::AtLeastOnce)
    };
    camera.publish_message(retained).await;
    late.subscribe("kept", Qos::AtLeastOnce).await;
    assert!(receives(&mut late, &[&large]).await);

    cluster.disturb();
    for qos in [Qos::AtMostOnce, Qos::AtLeastOnce] {
        let payloads = [&small, &large, &small];
        for payload in payloads {
            camera
                .publish_message(with_payload("t", payload, qos))
                .await;
        }
        for receiver in [&mut transient, &mut stored] {
            assert!(receives(receiver, &payloads).await, "{qos:?}");
        }
    }
    cluster.stop().await;
}
