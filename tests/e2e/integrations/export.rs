//! `tessera tenant export` writes every byte that a tenant has stored, with the key of its organization. It is among the
//! integrations, because backlogs and dead letters need their rig.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Value, json};
use tessera_api_types::{IntegrationState, IntegrationStatus};
use tessera_sdk::mqtt::{self, ForwardedProperties, ForwardedProperty, Message, Qos};

use super::endpoint::{Endpoint, POISON};
use super::rig::Rig;
use crate::dev::{text, until};

const CLIENTS: [&str; 4] = ["../.", "../../outside", "a/b?c=%2F#水 \u{202e}", "CON"];
const SHARE: &str = "$share/g/q/shared";

/// Payloads by their topics.
type Messages = BTreeMap<String, Vec<u8>>;

#[tokio::test]
async fn an_export_has_every_byte_of_a_suspended_tenant_and_no_secret() {
    let (mut rig, endpoint) = (Rig::start().await, Endpoint::start().await);
    rig.run("quota set demo packet_bytes_max=2097152").await;
    let device = rig.device("demo").await.client;
    let (retained, queued) = (retain(&device).await, queue(&rig, &device).await);
    let (letter, backlog) = fill_integrations(&rig, &device, &endpoint).await;
    // This leaves a session of the inner client `$http-…`.
    rig.run("api publish_message tenant=demo topic=nobody payload=p qos:=2 --idempotency-key k")
        .await;
    let hook = "api put_event_webhook tenant=demo event_webhook=hook";
    rig.run(&format!("{hook} url={}hush", endpoint.url)).await;
    let (admin, viewer) = (key(&rig, "admin").await, key(&rig, "viewer").await);
    let parent = rig.sandbox.path("exports");
    fs::create_dir(&parent).unwrap();
    let export = |name: &str, key: &str| {
        let to = parent.join(name);
        format!("tenant export demo --to {} --api-key {key}", to.display())
    };

    let live = rig.sandbox.tessera(&export("live", &admin)).await;
    assert!(live.status.success(), "{}", text(&live.stderr));
    assert!(text(&live.stderr).contains("the tenant was active"));
    rig.run("tenant suspend demo").await;
    rig.run("quota set demo api_requests_per_second=10").await;
    rig.run(&export("out", &admin)).await;
    rig.run("quota reset demo api_requests_per_second").await;

    let out = parent.join("out");
    assert_same(&read(&out, "retained.jsonl"), &retained);
    check_sessions(&out, &queued);
    check_integrations(&out, &letter, &backlog);
    let summary: Value = serde_json::from_str(&file(&out, "export.json")).unwrap();
    assert_eq!(summary["suspended"], true);
    for (name, count) in summary["records"].as_object().unwrap() {
        assert_eq!(read(&out, name).len(), *count, "{name}");
        let all = file(&out, name);
        assert!(!all.contains("hush") && !all.contains("whsec_"), "{name}");
    }
    assert_eq!(summary["records"]["event-webhooks.jsonl"], 1);

    let backup = format!(
        "backup tenant demo --to {}",
        rig.sandbox.path("b").display()
    );
    let only_messages = key_with(
        &rig,
        r#"role=tenant-admin scopes:=["tenants:read","quotas:read","messages:read"]"#,
    );
    for (line, code, expected) in [
        (export("out", &admin), 1, "is never overwritten"),
        (export("refused", &viewer), 3, "messages:read"),
        (export("half", &only_messages.await), 3, "credentials:read"),
        (format!("{backup} --api-key {admin}"), 3, "tenant export"),
    ] {
        let done = rig.sandbox.tessera(&line).await;
        let said = text(&done.stderr);
        assert_eq!(done.status.code(), Some(code), "{said}");
        assert!(
            said.contains(expected) && !said.contains("continues it"),
            "{said}"
        );
    }
    let mut left = Vec::from_iter(
        fs::read_dir(&parent)
            .unwrap()
            .map(|one| one.unwrap().file_name()),
    );
    left.sort();
    assert_eq!(left, ["live", "out"]);
    rig.dev.stop().await;
}

#[tokio::test]
async fn the_addresses_and_errors_of_a_template_reach_neither_an_export_nor_a_backup() {
    let (mut rig, endpoint) = (Rig::start().await, Endpoint::start().await);
    let tenant = rig.json("api get_tenant tenant=demo").await;
    let organization = tenant["organization"].as_str().unwrap();
    let keys_url = format!("{}hush-keys", endpoint.url);
    let template = json!({
        "policies": {"device": {"statements": []}},
        "token_issuers": {"app": {"issuer": "app", "keys_url": keys_url, "algorithms": ["RS256"], "policy_name": "device"}},
        "event_webhooks": {"events": {"url": endpoint.url, "headers": {"x-hush": "1"}, "events": ["tessera.session.expired.v1"]}},
        "integrations": {"hook": {"filters": ["bad/#"], "target": {"http": {"url": endpoint.url}}}},
    });
    let template = serde_json::from_value(template).unwrap();
    let saving = rig
        .rest
        .api()
        .put_template(organization, "customer", &template);
    saving.await.unwrap();
    rig.run("api patch_tenant tenant=demo template=customer")
        .await;
    let is_active = |status: &IntegrationStatus| status.state == IntegrationState::Active;
    rig.until("hook", "it is active", is_active).await;
    send(
        &rig.device("demo").await.client,
        "bad/1",
        POISON.as_bytes(),
        false,
    )
    .await;
    rig.until("hook", "it is set aside", |status| {
        status.dead_letters == Some(1)
    })
    .await;
    let letters = rig.call("list_dead_letters", "hook").await;
    let error = letters
        .pointer("/data/0/error")
        .or_else(|| letters.pointer("/0/error"));
    let error = error.unwrap().as_str().unwrap();
    assert!(error.contains("422"), "the organization reads it: {error}");

    let [export, backup] = ["export", "backup"].map(|name| rig.sandbox.path(name));
    rig.run(&format!("tenant export demo --to {}", export.display()))
        .await;
    rig.run(&format!("backup tenant demo --to {}", backup.display()))
        .await;
    let address = endpoint.url.split('/').nth(2).unwrap();
    for folder in [&export, &backup] {
        let all = all_text(folder);
        assert!(
            all.contains("bad/1"),
            "{} has the dead letter",
            folder.display()
        );
        for withheld in [address, "hush", error] {
            assert!(!all.contains(withheld), "{}: {withheld}", folder.display());
        }
    }
    rig.dev.stop().await;
}

fn all_text(path: &Path) -> String {
    fs::read_dir(path).map_or_else(
        |_a_file| String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned(),
        |entries| entries.map(|one| all_text(&one.unwrap().path())).collect(),
    )
}

/// Bytes without a period that a wrong offset could hit.
fn noise(len: usize) -> Vec<u8> {
    let states = std::iter::successors(Some(len as u64), |state| {
        Some(
            state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1),
        )
    });
    let bytes = states.skip(1).map(|state| state.to_be_bytes()[0]);
    bytes.take(len).collect()
}

async fn send(device: &mqtt::Client, topic: &str, payload: &[u8], retain: bool) {
    let mut message = Message::new(topic.try_into().unwrap(), payload.to_vec());
    (message.qos, message.retain) = (Qos::AtLeastOnce, retain);
    let properties = [ForwardedProperty::User("name", "value")];
    message.properties = ForwardedProperties::from_properties(properties).unwrap();
    device.publish(message).await.unwrap();
}

async fn retain(device: &mqtt::Client) -> Messages {
    let messages = [
        ("../../etc/passwd", noise((1 << 20) + 77)),
        // Each part ends within a character.
        ("/", "水".repeat(100_000).into_bytes()),
        ("a b/\"?&%2F/\u{2028}", noise(1_025)),
        ("$state", b"1".to_vec()),
        ("$state//x", b"line\nbreak".to_vec()),
    ];
    for (topic, payload) in &messages {
        send(device, topic, payload, true).await;
    }
    messages
        .map(|(topic, payload)| (topic.into(), payload))
        .into()
}

/// Each of the [`CLIENTS`] gets all these messages. The shared subscription gets only that of its topic.
async fn queue(rig: &Rig, device: &mqtt::Client) -> Messages {
    let subscribers = CLIENTS.map(|client| (client, "q/#"));
    for (client, filter) in subscribers.into_iter().chain([("member", SHARE)]) {
        let options = rig.options("demo", client).persistent_session(3_600);
        let connected = Box::pin(mqtt::connect(options)).await.unwrap();
        let subscribed = connected.client.subscribe(filter, Qos::AtLeastOnce);
        subscribed.await.unwrap();
        connected.client.disconnect().await;
    }
    until("only the publisher is connected", || async {
        let online = rig.json("api list_clients tenant=demo online=true").await;
        !online
            .to_string()
            .contains("\"session_expiry_seconds\":3600")
    })
    .await;
    let messages = [
        ("q/shared", noise(256 * 1_024 + 1)),
        ("q/..", Vec::new()),
        ("q/水", noise(5_000)),
    ];
    for (topic, payload) in &messages {
        send(device, topic, payload, false).await;
    }
    messages
        .map(|(topic, payload)| (topic.into(), payload))
        .into()
}

/// Returns the payloads of a dead letter, and of a message in the backlogs of `one` and `many`.
async fn fill_integrations(
    rig: &Rig,
    device: &mqtt::Client,
    endpoint: &Endpoint,
) -> (Vec<u8>, Vec<u8>) {
    let target = json!({"http": {"url": format!("{}hush", endpoint.url)}});
    let body =
        |filter, consumers| json!({"filters": [filter], "consumers": consumers, "target": target});
    rig.put("refusing", body("bad/#", 1)).await;
    let letter = format!("{POISON}{}", BASE64.encode(noise(200_000))).into_bytes();
    send(device, "bad/1", &letter, false).await;
    rig.until("refusing", "it is set aside", |status| {
        status.dead_letters == Some(1)
    })
    .await;
    endpoint.answer_others_with(503);
    rig.put("one", body("late/#", 1)).await;
    rig.put("many", body("late/#", 2)).await;
    let backlog = noise(300_000);
    send(device, "late/1", &backlog, false).await;
    (letter, backlog)
}

async fn key(rig: &Rig, role: &str) -> String {
    key_with(rig, &format!("role=tenant-{role}")).await
}

/// A key of the tenant's organization.
async fn key_with(rig: &Rig, rights: &str) -> String {
    let tenant = rig.json("api get_tenant tenant=demo").await;
    let organization = tenant["organization"].as_str().unwrap();
    let line =
        format!("api create_organization_api_key organization={organization} name=k {rights}");
    rig.json(&line).await["secret"].as_str().unwrap().to_owned()
}

fn check_sessions(out: &Path, queued: &Messages) {
    let (all, subscriptions) = (read(out, "queued.jsonl"), read(out, "subscriptions.jsonl"));
    let with = |member: &str, value: &str| {
        Vec::from_iter(
            all.iter()
                .filter(|one| one["queue"][member] == value)
                .cloned(),
        )
    };
    for client in CLIENTS {
        assert_same(&with("client_id", client), queued);
        let subscription = json!({"client_id": client, "filter": "q/#", "qos": 1});
        assert!(subscriptions.contains(&subscription), "{subscriptions:?}");
    }
    let shared = Messages::from([("q/shared".into(), queued["q/shared"].clone())]);
    assert_same(&with("filter", SHARE), &shared);
    assert_eq!(all.len(), CLIENTS.len() * queued.len() + 1);
    let sessions = read(out, "sessions.jsonl");
    let ids = sessions
        .iter()
        .map(|one| one["client_id"].as_str().unwrap());
    let mut ids = Vec::from_iter(ids.filter(|id| *id != "device"));
    ids.sort_unstable();
    assert_eq!(
        ids,
        [CLIENTS[0], CLIENTS[1], CLIENTS[3], CLIENTS[2], "member"]
    );
}

fn check_integrations(out: &Path, letter: &[u8], backlog: &[u8]) {
    let letters = read(out, "dead-letters.jsonl");
    assert_same(&letters, &[("bad/1".into(), letter.to_vec())].into());
    assert!(letters[0]["error"].as_str().unwrap().contains("status 422"));
    let backlogs = read(out, "backlogs.jsonl");
    for waiting in backlogs.chunks(1) {
        assert_same(waiting, &[("late/1".into(), backlog.to_vec())].into());
    }
    let mut owners = Vec::new();
    for one in letters.iter().chain(&backlogs) {
        assert_eq!(one["origin"]["client_id"], "device");
        owners.push(one["queue"]["integration"].as_str().unwrap());
    }
    owners.sort_unstable();
    assert_eq!(owners, ["many", "one", "refusing"]);
}

/// A failed assertion must not print the payloads.
fn assert_same(records: &[Value], expected: &Messages) {
    let mut topics = Vec::from_iter(records.iter().map(|one| one["topic"].as_str().unwrap()));
    topics.sort_unstable();
    assert_eq!(topics, Vec::from_iter(expected.keys()));
    for record in records {
        let topic = record["topic"].as_str().unwrap();
        let payload = match record["payload"].as_str() {
            Some(text) => text.into(),
            None => BASE64
                .decode(record["payload_base64"].as_str().unwrap())
                .unwrap(),
        };
        assert!(payload == expected[topic], "{topic}");
        assert_eq!(record["size"], payload.len());
        assert_eq!(
            record["user_properties"],
            json!([{"name": "name", "value": "value"}])
        );
    }
}

fn file(folder: &Path, name: &str) -> String {
    fs::read_to_string(folder.join(name)).unwrap()
}

fn read(folder: &Path, name: &str) -> Vec<Value> {
    let lines = file(folder, name);
    Vec::from_iter(
        lines
            .lines()
            .map(|line| serde_json::from_str(line).unwrap()),
    )
}
