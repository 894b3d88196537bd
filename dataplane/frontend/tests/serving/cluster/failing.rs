//! A node that the others cannot reach.

use tessera_mqtt::{Packet, Qos, ReasonCode};

use super::nodes::Cluster;
use crate::client::{Hello, message};
use crate::harness::ACME;

#[tokio::test(start_paused = true)]
async fn the_others_go_on_without_a_node_and_its_devices_find_their_sessions_elsewhere() {
    let cluster = Cluster::start().await;
    let hello = Hello::persistent(ACME, "kept");
    let mut kept = cluster.connected(3, &hello).await;
    kept.subscribe("news", Qos::AtLeastOnce).await;
    let mut gone = cluster.connected(3, &Hello::new(ACME, "gone")).await;
    gone.subscribe("#", Qos::AtLeastOnce).await;
    cluster.isolate(3);
    // Its SUBACK waits until the lost node's session has ended.
    let mut subscriber = cluster.connected(1, &Hello::new(ACME, "new")).await;
    assert_eq!(
        subscriber.subscribe("news", Qos::AtLeastOnce).await,
        [ReasonCode::GrantedQos1]
    );
    let mut publisher = cluster.connected(2, &Hello::new(ACME, "publisher")).await;
    let news = message("news", "one", Qos::AtLeastOnce);
    publisher.publish_message(news).await;
    assert_eq!(subscriber.receive_all(1).await[0].payload, "one");
    let mut moved = cluster.device(2).await;
    let answer = moved.hello(&hello).await;
    assert_eq!(answer.reason, ReasonCode::Success);
    assert!(answer.session_present);
    assert_eq!(moved.receive_all(1).await[0].payload, "one");
    // What is cut off acknowledges nothing, and disconnects its devices.
    let stranded = message("news", "stranded", Qos::AtLeastOnce);
    gone.send_publish(stranded).await;
    for device in [&mut kept, &mut gone] {
        loop {
            match device.next_or_end().await {
                Some(Packet::PubAck(ack)) => assert_ne!(ack.reason, ReasonCode::Success),
                Some(Packet::Disconnect(_)) | None => break,
                Some(_) => {}
            }
        }
    }
    subscriber.expect_nothing().await;
    cluster.heal();
    let mut back = cluster.connected(3, &Hello::new(ACME, "back")).await;
    back.subscribe("news", Qos::AtLeastOnce).await;
    let news = message("news", "two", Qos::AtLeastOnce);
    publisher.publish_message(news).await;
    for device in [&mut back, &mut subscriber, &mut moved] {
        assert_eq!(device.receive_all(1).await[0].payload, "two");
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_will_of_a_device_whose_node_is_gone_is_published_by_another() {
    let cluster = Cluster::start().await;
    let mut watcher = cluster.connected(1, &Hello::new(ACME, "watcher")).await;
    watcher.subscribe("left", Qos::AtMostOnce).await;
    let hello = Hello::new(ACME, "device").watched();
    let _device = cluster.connected(3, &hello).await;
    cluster.isolate(3);
    let will = watcher.receive_all(1).await;
    assert_eq!(will[0].payload, "left");
    watcher.expect_nothing().await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_connect_that_waits_for_the_others_is_refused_when_the_node_is_cut_off() {
    let cluster = Cluster::start().await;
    let _other = cluster.connected(3, &Hello::new(ACME, "other")).await;
    let mut device = cluster.device(3).await;
    cluster.isolate(3);
    let answer = device.hello(&Hello::new(ACME, "device").watched()).await;
    assert_eq!(answer.reason, ReasonCode::ServerUnavailable);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn what_a_member_of_a_lost_node_did_not_acknowledge_goes_to_another() {
    let cluster = Cluster::start().await;
    let mut lost = cluster.connected(3, &Hello::new(ACME, "lost")).await;
    lost.subscribe("$share/g/jobs", Qos::AtLeastOnce).await;
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    let job = message("jobs", "job", Qos::AtLeastOnce);
    publisher.publish_message(job).await;
    assert!(matches!(lost.next().await, Packet::Publish(_)));
    let mut other = cluster.connected(2, &Hello::new(ACME, "other")).await;
    other.subscribe("$share/g/jobs", Qos::AtLeastOnce).await;
    other.expect_nothing().await;
    cluster.isolate(3);
    assert_eq!(other.receive_all(1).await[0].payload, "job");
    other.expect_nothing().await;
    cluster.stop().await;
}
