//! Looks for what `templates.py` has left in the fifth release: a template with its copies, caps, a suspension, and a
//! backlog with its alert.

use std::num::NonZeroU32;

use serde_json::{Value, json};
use tessera_sdk::mqtt::{self, ConnectOptions, Connected, Qos, ReasonCode, RequestError};
use tessera_sdk::rest::Client;

use super::control_plane::ControlPlane;
use super::service::Service;
use super::{FIFTH, has_members};
use crate::clients::v311;
use crate::dev::{TIMEOUT, text, until};

const ORGANIZATION: &str = "grove";
const TEMPLATE: &str = "customer";
/// The template's cap on `packet_bytes_max`, as it is recorded and after the test has changed it.
const RECORDED_CAP: u32 = 4_096;
const CHANGED_CAP: u32 = 2_048;
/// The cap of `north` on `receive_maximum`.
const OWN_CAP: u16 = 5;

async fn connect(port: u16, name: &str) -> Connected {
    let login = FIFTH.login(port, name);
    let options = ConnectOptions::new("127.0.0.1", port).login(&login.username, &login.password);
    mqtt::connect(options.timeout(TIMEOUT)).await.unwrap()
}

/// The largest packet and the receive maximum, as CONNACK has them.
async fn announced_limits(port: u16, tenant: &str) -> (Option<u32>, u16) {
    let connected = connect(port, tenant).await;
    connected.client.disconnect().await;
    let connack = connected.acknowledgement;
    let packet_bytes_max = connack.packet_bytes_max.map(NonZeroU32::get);
    (packet_bytes_max, connack.receive_maximum.get())
}

/// The policy of this login has a variable, whose value is `hill`.
async fn assert_is_confined_to_its_site(port: u16, name: &str) {
    let device = connect(port, name).await;
    let publish = async |topic: &str| {
        let sent = device.client.publish_to(topic, "new", Qos::AtLeastOnce);
        sent.await
    };
    publish("sites/hill/new").await.unwrap();
    let outside = publish("sites/dale/new").await;
    let is_denied = matches!(
        outside,
        Err(RequestError::Refused {
            reason: ReasonCode::NotAuthorized,
            ..
        })
    );
    assert!(is_denied, "{name}: {outside:?}");
}

async fn is_south_suspended(port: u16) -> bool {
    v311::Client::refused(&FIFTH.login(port, "south"), "device").await
}

/// This needs no control plane.
pub(super) async fn assert_node_enforces_copies_and_caps(port: u16) {
    let limits = announced_limits(port, "north").await;
    assert_eq!(limits, (Some(RECORDED_CAP), OWN_CAP));
    for name in ["north", "north, token"] {
        assert_is_confined_to_its_site(port, name).await;
    }
    assert!(is_south_suspended(port).await);
}

/// A worker must run, and the copies must have the address of `service`.
pub(super) async fn assert_template_goes_on(
    control: &ControlPlane,
    service: &mut Service,
    port: u16,
) {
    let recorded = FIFTH.json("template.json");
    let key = recorded["backend key"].as_str().unwrap();
    let rest = Client::builder(&control.url).api_key(key).build().unwrap();
    assert_log_has_alert(&rest, &recorded["alerts"][0]).await;
    until_status(&rest, &json!({"applied": 2, "failed": 1})).await;

    rest.api().delete_policy("west", "guest").await.unwrap();
    rest.api().delete_owner_suspension("south").await.unwrap();
    change_template(&rest, recorded["definition"].clone(), &service.url).await;
    until_status(&rest, &json!({"applied": 3, "failed": 0})).await;
    until("south is resumed", async || !is_south_suspended(port).await).await;
    for tenant in ["north", "south", "west"] {
        let has_cap = async || announced_limits(port, tenant).await.0 == Some(CHANGED_CAP);
        until(&format!("{tenant} has the changed cap"), has_cap).await;
    }
    assert_eq!(announced_limits(port, "north").await.1, OWN_CAP);
    assert_backlog_is_delivered(service).await;
}

/// Resumes the copies of `feed`, and lowers the cap. The header is left out, so the recorded secrets must open.
async fn change_template(rest: &Client, mut definition: Value, service_url: &str) {
    definition["caps"]["packet_bytes_max"] = json!(CHANGED_CAP);
    let feed = &mut definition["integrations"]["feed"];
    feed["paused"] = json!(false);
    feed["target"] = json!({"http": {"url": format!("{service_url}/")}});
    let body = serde_json::from_value(definition).unwrap();
    let saved = rest.api().put_template(ORGANIZATION, TEMPLATE, &body);
    saved.await.unwrap();
}

async fn until_status(rest: &Client, expected: &Value) {
    until(&format!("the template has {expected}"), || async {
        let status = rest.api().get_template_status(ORGANIZATION, TEMPLATE).await;
        has_members(&json!(status.unwrap()), expected)
    })
    .await;
}

async fn assert_log_has_alert(rest: &Client, recorded: &Value) {
    let mut events = rest.api().list_events("north");
    loop {
        let event = json!(events.next().await.unwrap().unwrap());
        if event["id"] == recorded["id"] {
            assert_eq!(event["type"], "tessera.integration.dropping.v1");
            assert!(has_members(&event["data"], &recorded["data"]), "{event}");
            return;
        }
    }
}

async fn assert_backlog_is_delivered(service: &mut Service) {
    let messages = service.receive("feed", 3).await;
    let found = messages.iter().map(|one| {
        assert_eq!(one.tenant.as_deref(), Some("north"));
        (one.payload.as_deref().unwrap(), one.qos)
    });
    let expected = [("first", 1), ("of QoS 0", 0), ("last", 1)];
    assert_eq!(Vec::from_iter(found), expected);
}

/// The new installation lacks the template. The tenants keep what their owner has imposed on them, and their data.
pub(super) async fn assert_restored_tenants_are_whole(rest: &Client, port: u16) {
    assert_eq!(announced_limits(port, "north").await.1, OWN_CAP);
    assert_is_confined_to_its_site(port, "north").await;
    assert!(is_south_suspended(port).await);
    let status = rest.api().get_integration_status("north", "feed").await;
    assert_eq!(json!(status.unwrap())["backlog_messages"], 3);

    // The device with this will was connected at the backup, and does not come back.
    let mut watcher = v311::Client::connect(&FIFTH.login(port, "north"), "watcher", true).await;
    let at_least_once = rumqttc::QoS::AtLeastOnce;
    watcher.subscribe("sites/hill/state", at_least_once).await;
    assert_eq!(text(&watcher.next().await.payload), "gone");
}
