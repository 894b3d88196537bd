//! Bridges of other brokers that connect with MQTT 3 and the bridge bit, as those of mosquitto do by default.

use tessera_mqtt::{ProtocolVersion, Qos};

use crate::client::{Device, Hello};
use crate::harness::{ACME, Harness};

/// A bridge with a persistent session.
pub(crate) fn site() -> Hello {
    Hello {
        version: ProtocolVersion::V311,
        is_bridge: true,
        ..Hello::persistent(ACME, "site")
    }
}

/// The payload and the retain flag of the next message.
async fn next(device: &mut Device) -> (String, bool) {
    let publish = device.receive().await;
    let payload = String::from_utf8(publish.payload.to_vec()).unwrap();
    (payload, publish.retain)
}

/// `bridge` has subscribed to `home/#`. No retained message is left afterwards.
pub(crate) async fn assert_is_bridged(bridge: &mut Device, cloud: &mut Device) {
    cloud.subscribe("home/lamp", Qos::AtLeastOnce).await;
    bridge.publish_acknowledged("home/lamp", "toggle").await;
    assert_eq!(cloud.receive_payload().await, "toggle");

    cloud.retain("home/mode", "away").await;
    cloud.publish_acknowledged("home/door", "open").await;
    cloud.retain("home/mode", "").await;
    // An echo would come before these.
    for (payload, retain) in [("away", true), ("open", false), ("", true)] {
        assert_eq!(next(bridge).await, (payload.to_owned(), retain));
    }
    bridge.expect_nothing().await;
}

/// `client` has subscribed to `home/#`.
async fn assert_is_not_bridged(client: &mut Device, cloud: &mut Device) {
    client.publish("home/own", "own", Qos::AtMostOnce, 0).await;
    assert_eq!(client.receive_payload().await, "own");
    for payload in ["away", ""] {
        cloud.retain("home/mode", payload).await;
        assert_eq!(next(client).await, (payload.to_owned(), false));
    }
}

#[tokio::test(start_paused = true)]
async fn a_bridge_gets_no_echo_and_the_retain_flag_as_published() {
    let harness = Harness::start().await;
    let mut cloud = harness.connected(&Hello::new(ACME, "cloud")).await;
    for version in [ProtocolVersion::V31, ProtocolVersion::V311] {
        for clean in [false, true] {
            let hello = Hello {
                version,
                clean,
                ..site()
            };
            let mut bridge = harness.connected(&hello).await;
            bridge.subscribe("home/#", Qos::AtLeastOnce).await;
            assert_is_bridged(&mut bridge, &mut cloud).await;
            bridge.farewell().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_subscriptions_and_the_queue_of_a_bridge_outlast_a_restart() {
    let harness = Harness::start().await;
    let mut bridge = harness.connected(&site()).await;
    bridge.subscribe("home/#", Qos::AtLeastOnce).await;
    bridge.farewell().await;
    let mut cloud = harness.connected(&Hello::new(ACME, "cloud")).await;
    cloud.retain("home/mode", "queued").await;
    cloud.farewell().await;

    let harness = harness.restart().await;
    let mut bridge = harness.connected(&site()).await;
    assert_eq!(next(&mut bridge).await, ("queued".to_owned(), true));
    let mut cloud = harness.connected(&Hello::new(ACME, "cloud")).await;
    assert_is_bridged(&mut bridge, &mut cloud).await;
}

#[tokio::test(start_paused = true)]
async fn a_subscription_keeps_its_options_until_a_connection_of_the_other_kind_makes_it_again() {
    let harness = Harness::start().await;
    let mut cloud = harness.connected(&Hello::new(ACME, "cloud")).await;
    let without_bit = Hello {
        is_bridge: false,
        ..site()
    };
    let mut client = harness.connected(&without_bit).await;
    client.subscribe("home/#", Qos::AtLeastOnce).await;
    client.farewell().await;

    let mut bridge = harness.connected(&site()).await;
    assert_is_not_bridged(&mut bridge, &mut cloud).await;
    bridge.subscribe("home/#", Qos::AtLeastOnce).await;
    assert_is_bridged(&mut bridge, &mut cloud).await;
    bridge.farewell().await;

    let mut client = harness.connected(&without_bit).await;
    assert_is_bridged(&mut client, &mut cloud).await;
    client.subscribe("home/#", Qos::AtLeastOnce).await;
    assert_is_not_bridged(&mut client, &mut cloud).await;
}

#[tokio::test(start_paused = true)]
async fn a_shared_subscription_of_a_bridge_keeps_the_retain_flag_and_gets_its_own_messages() {
    let harness = Harness::start().await;
    let mut cloud = harness.connected(&Hello::new(ACME, "cloud")).await;
    for clean in [true, false] {
        let mut bridge = harness.connected(&Hello { clean, ..site() }).await;
        for filter in ["$share/sites/home/#", "$queue/home/#"] {
            bridge.subscribe(filter, Qos::AtLeastOnce).await;
            bridge.publish("home/own", "own", Qos::AtMostOnce, 0).await;
            assert_eq!(bridge.receive_payload().await, "own", "{filter}");
            cloud.retain("home/mode", "away").await;
            assert_eq!(next(&mut bridge).await, ("away".to_owned(), true));
            bridge.unsubscribe(filter).await;
        }
        bridge.farewell().await;
    }
}
