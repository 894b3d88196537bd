//! The node removes all data of a deleted tenant, even if it is killed while it does that. Messages of a deleted device are
//! kept unless they are purged.

use rumqttc::QoS;
use rustix::process::Signal;
use serde_json::Value;

use crate::clients::{Login, v311};
use crate::dev::{Dev, Sandbox, TIMEOUT, kill, text, until};
use crate::figures::{admin_address, get};

/// The number of sessions with a queue, and of retained messages. The node needs several steps to remove them.
const SESSIONS: usize = 300;

/// Runs a command that prints JSON.
async fn json(sandbox: &Sandbox, line: &str) -> Value {
    let output = sandbox.tessera(&format!("{line} -o json")).await;
    assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

async fn login(sandbox: &Sandbox, tenant: &str, device: &str) -> Login {
    let created = json(sandbox, &format!("credential create {tenant} {device}")).await;
    Login {
        port: sandbox.mqtt_port,
        username: created["mqtt_username"].as_str().unwrap().to_owned(),
        password: created["secret"].as_str().unwrap().to_owned(),
    }
}

/// The node's figures of a tenant, or `None` if it has no data of it.
fn figures(dev: &Dev, tenant: &str) -> Option<Value> {
    let (status, body) = get(&admin_address(dev), &format!("/tenants/{tenant}"));
    match status {
        200 => Some(serde_json::from_str(&body).unwrap()),
        404 => None,
        _ => panic!("{status}: {body}"),
    }
}

#[tokio::test]
async fn all_data_of_a_deleted_tenant_is_removed_even_if_the_node_is_killed() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let tenant = json(&sandbox, "tenant create gone --plan dev").await;
    let id = tenant["id"].as_str().unwrap();
    let device = login(&sandbox, "gone", "device").await;
    for number in 0..SESSIONS {
        let name = format!("keeper-{number}");
        let mut keeper = v311::Client::connect(&device, &name, false).await;
        keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    }
    let mut publisher = v311::Client::connect(&device, "publisher", true).await;
    let topics = (0..SESSIONS).map(|number| format!("kept/{number}"));
    publisher.retain_all(topics.collect()).await;
    let kept = figures(&dev, id).unwrap();
    assert_eq!(kept["sessions"], SESSIONS);
    assert_eq!(kept["retained_messages"], SESSIONS);

    let deleted = sandbox.tessera("tenant delete gone --yes").await;
    let message = text(&deleted.stderr);
    assert!(deleted.status.success(), "{message}");
    let (_, operation) = message.rsplit_once("operation get ").unwrap();
    // The routes are removed first. When they are gone, the node still removes the rest.
    let has_begun =
        || async { figures(&dev, id).is_none_or(|left| left["routes"].as_u64() == Some(0)) };
    until("the node removes its data", has_begun).await;
    let before = dev.ready.clone();
    kill(dev.node_pid(), Signal::KILL);
    dev.until_ready_again(&before).await;

    let finished = json(
        &sandbox,
        &format!("operation get --wait {}", operation.trim()),
    )
    .await;
    assert_eq!(finished["state"], "finished");
    assert_eq!(finished["tenant"], id);
    assert_eq!(finished["nodes"].as_array().unwrap().len(), 1);
    assert_eq!(figures(&dev, id), None);

    // A new tenant with the same slug gets no data of the old one.
    let next = json(&sandbox, "tenant create gone --plan dev").await;
    assert_ne!(next["id"], id);
    let device = login(&sandbox, "gone", "device").await;
    let mut keeper = v311::Client::connect(&device, "keeper-0", false).await;
    keeper.subscribe("#", QoS::AtLeastOnce).await;
    keeper
        .publish("first", QoS::AtLeastOnce, false, "first")
        .await;
    assert_eq!(text(&keeper.next().await.payload), "first");
    dev.stop().await;
}

#[tokio::test]
async fn messages_of_a_deleted_device_are_kept_unless_they_are_purged() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    for (device, purge, left) in [("kept", "", true), ("purged", " --purge-messages", false)] {
        let writer = login(&sandbox, "demo", device).await;
        let topic = format!("messages/{device}");
        let mut writer = v311::Client::connect(&writer, device, true).await;
        writer.publish(&topic, QoS::AtLeastOnce, true, device).await;
        let line = format!("credential delete demo {device}{purge}");
        let deleted = sandbox.tessera(&line).await;
        assert!(deleted.status.success(), "{}", text(&deleted.stderr));
        let reader = Login::of(&dev.ready, 0);
        let mut reader = v311::Client::connect(&reader, "reader", true).await;
        reader.subscribe(&topic, QoS::AtLeastOnce).await;
        // Retained messages come before what is published next.
        reader.publish(&topic, QoS::AtLeastOnce, false, "new").await;
        let next = tokio::time::timeout(TIMEOUT, reader.next()).await.unwrap();
        let expected = if left { device } else { "new" };
        assert_eq!(text(&next.payload), expected);
    }
    dev.stop().await;
}
