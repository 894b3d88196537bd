//! Tenants are isolated, even if they use the same client identifiers and topics. How the command line manages them.

use rumqttc::QoS;
use serde_json::Value;
use tessera_egress::SigningKey;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpListener;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, text};

#[tokio::test]
async fn tenants_with_the_same_client_identifiers_and_topics_are_isolated() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let created = sandbox.tessera("credential create tiny same -o json").await;
    let created: Value = serde_json::from_slice(&created.stdout).unwrap();
    let demo = Login::of(&dev.ready, 0);
    let tiny = Login {
        port: demo.port,
        username: created["mqtt_username"].as_str().unwrap().to_owned(),
        password: created["secret"].as_str().unwrap().to_owned(),
    };
    // The second client does not take over the session of the first.
    let mut of_demo = v311::Client::connect(&demo, "same", false).await;
    let mut of_tiny = v311::Client::connect(&tiny, "same", false).await;
    for client in [&mut of_demo, &mut of_tiny] {
        client.subscribe("#", QoS::AtLeastOnce).await;
    }
    of_demo
        .publish("topic", QoS::AtLeastOnce, true, "demo")
        .await;
    of_tiny
        .publish("topic", QoS::AtLeastOnce, true, "tiny")
        .await;
    // A message of the other tenant would come before `last`.
    for (client, own) in [(&mut of_demo, "demo"), (&mut of_tiny, "tiny")] {
        assert_eq!(text(&client.next().await.payload), own);
        client
            .publish("last", QoS::AtLeastOnce, false, "last")
            .await;
        assert_eq!(text(&client.next().await.payload), "last");
    }
    // Queued messages of an offline session and retained messages are separate too.
    drop(of_demo);
    of_tiny
        .publish("topic", QoS::AtLeastOnce, true, "tiny again")
        .await;
    let mut of_demo = v311::Client::connect(&demo, "same", false).await;
    of_demo.publish("end", QoS::AtLeastOnce, false, "end").await;
    assert_eq!(text(&of_demo.next().await.payload), "end");
    let mut fresh = v311::Client::connect(&demo, "fresh", true).await;
    fresh.subscribe("topic", QoS::AtLeastOnce).await;
    assert_eq!(text(&fresh.next().await.payload), "demo");
    // The password of one tenant's device is not valid in another tenant.
    let crossed = sandbox
        .tessera(&format!("pub -u tiny.same -P {} a b", demo.password))
        .await;
    assert_eq!(crossed.status.code(), Some(3), "{}", text(&crossed.stderr));
    dev.stop().await;
}

async fn json_of(sandbox: &Sandbox, line: &str) -> Value {
    let output = sandbox.tessera(&format!("{line} -o json")).await;
    assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

#[tokio::test]
async fn tenants_are_listed_by_status_and_protected_and_dots_delete_nothing() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    for line in [
        "client delete tiny ..",
        "credential delete tiny ..",
        "policy delete tiny ..",
    ] {
        assert!(!sandbox.tessera(line).await.status.success(), "{line}");
    }
    json_of(&sandbox, "tenant protect tiny").await;
    json_of(&sandbox, "tenant suspend tiny").await;
    let listed = json_of(&sandbox, "tenant list --status suspended").await;
    let [tiny] = listed.as_array().unwrap().as_slice() else {
        panic!("{listed}")
    };
    assert_eq!(
        (&tiny["slug"], &tiny["deletion_protection"]),
        (&"tiny".into(), &true.into())
    );
    let delete = async || {
        sandbox
            .tessera("tenant delete tiny --yes")
            .await
            .status
            .code()
    };
    assert_eq!(delete().await, Some(5));
    json_of(&sandbox, "tenant unprotect tiny").await;
    assert_eq!(delete().await, Some(0));
    dev.stop().await;
}

#[tokio::test]
async fn dev_sends_events_to_this_machine_and_signs_with_both_secrets_after_a_rotation() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let receiver = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!(
        "http://localhost:{}/",
        receiver.local_addr().unwrap().port()
    );
    let set =
        format!("event-webhook set demo mine --url {url} --event tessera.client.connected.v1");
    let former = json_of(&sandbox, &set).await;
    let new = json_of(
        &sandbox,
        "event-webhook rotate demo mine --overlap-seconds 600",
    )
    .await;
    v311::Client::connect(&Login::of(&dev.ready, 0), "guest", true).await;

    let (mut stream, _) = receiver.accept().await.unwrap();
    let mut request = Vec::new();
    // The body is a list of events.
    while !request.ends_with(b"}]") {
        assert_ne!(stream.read_buf(&mut request).await.unwrap(), 0);
    }
    let request = text(&request);
    let (head, body) = request.split_once("\r\n\r\n").unwrap();
    let header = |name: &str| {
        head.lines()
            .find_map(|line| line.strip_prefix(name))
            .unwrap()
    };
    let seconds = header("webhook-timestamp: ").parse().unwrap();
    let signatures = [new, former].map(|webhook| {
        let key = SigningKey::parse(webhook["secret"].as_str().unwrap()).unwrap();
        key.sign(header("webhook-id: "), seconds, body.as_bytes())
    });
    assert_eq!(header("webhook-signature: "), signatures.join(" "));
    dev.stop().await;
}
