//! Looks for what `customers.py` has left on the nodes from the third release on: a spread tenant, a ban and an event log.

use std::collections::BTreeSet;

use rumqttc::QoS;
use serde_json::Value;
use tokio::process::Command;

use super::Release;
use super::control_plane::ControlPlane;
use crate::clients::{v5, v311};
use crate::dev::{TESSERA, text, until};

const SPREAD_DEVICES: usize = 48;

/// Each device finds these payloads in its queue, and still has its subscription. The last payload is retained.
pub(super) async fn assert_spread_tenant_has(release: Release, payloads: &[&str], ports: &[u16]) {
    for (number, port) in (0..SPREAD_DEVICES).zip(ports.iter().cycle()) {
        let (login, client_id) = (release.login(*port, "spread"), format!("tree-{number}"));
        let mut device = v5::Client::resume(&login, &client_id).await;
        device.publish(&format!("trees/{number}"), "new").await;
        for payload in payloads.iter().chain(&["new"]) {
            assert_eq!(text(&device.next().await.payload), *payload, "{client_id}");
        }
    }
    let login = release.login(ports[0], "spread");
    let mut watcher = v311::Client::connect(&login, "watcher", true).await;
    watcher.subscribe("trees/+", QoS::AtLeastOnce).await;
    let mut topics = BTreeSet::new();
    while topics.len() < SPREAD_DEVICES {
        let message = watcher.next().await;
        assert_eq!(text(&message.payload), *payloads.last().unwrap());
        topics.insert(message.topic);
    }
}

pub(super) async fn assert_ban_holds(release: Release, port: u16) {
    let login = release.login(port, "logged");
    assert!(v311::Client::refused(&login, "stolen").await);
    assert!(!v311::Client::refused(&login, "not stolen").await);
}

/// The log begins with the recorded events, under their recorded cursors, and then tells of the kill.
pub(super) async fn assert_event_log_goes_on(release: Release, control: &ControlPlane) {
    let list_events = || async {
        let mut command = Command::new(TESSERA);
        command
            .args(["api", "list_events", "tenant=logged"])
            .args(["--api-url", &control.url, "--api-key", &control.key])
            .env_remove("TESSERA_CONTEXT");
        text(&command.output().await.unwrap().stdout)
    };
    let tells_of_kill = || async { list_events().await.contains("server_failed") };
    until(
        "the log has the end of the killed connection",
        tells_of_kill,
    )
    .await;

    let page: Value = serde_json::from_str(&list_events().await).unwrap();
    let recorded = release.json("events.json");
    let recorded = recorded.as_array().unwrap();
    assert_eq!(recorded.len(), 5);
    for (position, event) in recorded.iter().enumerate() {
        // The time is left out, because this test has moved the clocks of the nodes.
        for field in ["id", "cursor", "type", "data"] {
            assert_eq!(page["data"][position][field], event[field], "{event}");
        }
    }
}
