//! The figures and metrics that the node's admin address returns.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use rumqttc::QoS;
use serde_json::{Value, json};

use crate::clients::{Login, v311};
use crate::dev::{Dev, Sandbox, arguments_of, text};

/// Sends a GET request and returns the status and the body.
pub(crate) fn get(address: &str, path: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (
        head.split(' ').nth(1).unwrap().parse().unwrap(),
        body.to_owned(),
    )
}

/// The node's admin address.
pub(crate) fn admin_address(dev: &Dev) -> String {
    let arguments = arguments_of(dev.node_pid());
    let mut options = arguments.iter();
    options.find(|option| *option == "--admin-listen").unwrap();
    options.next().unwrap().clone()
}

#[tokio::test]
async fn the_figures_of_a_tenant_count_its_sessions_and_messages() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);
    let mut publisher = v311::Client::connect(&login, "publisher", true).await;
    publisher.subscribe("live", QoS::AtMostOnce).await;
    for at in 0..3 {
        let payload = at.to_string();
        publisher
            .publish("kept/a", QoS::AtLeastOnce, at == 0, &payload)
            .await;
    }
    let tenant = sandbox.tessera("tenant get demo -o json").await;
    let tenant: Value = serde_json::from_slice(&tenant.stdout).unwrap();
    let id = tenant["id"].as_str().unwrap();
    let address = &admin_address(&dev);
    let (status, body) = get(address, &format!("/tenants/{id}"));
    assert_eq!(status, 200, "{body}");
    let figures: Value = serde_json::from_str(&body).unwrap();
    for (name, value) in [
        ("routes", 2),
        ("sessions", 1),
        ("subscriptions", 1),
        ("queued_messages", 3),
        ("retained_messages", 1),
    ] {
        assert_eq!(figures[name], value, "{name} of {figures}");
    }
    let none = json!({
        "expired": 0,
        "not_authorized": 0,
        "not_stored": 0,
        "offline": 0,
        "outbox_full": 0,
        "queue_full": 0,
        "rate_limited": 0,
        "refused": 0,
        "retained_full": 0,
        "session_ended": 0,
        "too_large": 0,
    });
    assert_eq!(figures["dropped"], none);
    let (status, body) = get(address, "/tenants/nobody");
    assert_eq!((status, body.contains("ten_")), (400, true), "{body}");
    let unknown = format!("ten_{}", "0".repeat(26));
    assert_eq!(get(address, &format!("/tenants/{unknown}")).0, 404);
    let (_, metrics) = get(address, "/metrics");
    let received = "tessera_mqtt_publish_received_total 3\n";
    assert!(metrics.contains(received), "{metrics}");
    let reason = "tessera_mqtt_messages_dropped_total{reason=\"queue_full\"} 0";
    assert!(metrics.contains(reason), "{metrics}");
    assert!(!metrics.contains(id), "{}", text(metrics.as_bytes()));
    dev.stop().await;
}

#[tokio::test]
async fn parallel_reads_of_the_metrics_do_not_change_them() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let address = admin_address(&dev);
    let mut publisher = v311::Client::connect(&login, "publisher", true).await;
    for published in 1..=20 {
        publisher
            .publish("nobody", QoS::AtLeastOnce, false, "x")
            .await;
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(|| get(&address, "/metrics"));
            }
        });
        let (_, metrics) = get(&address, "/metrics");
        let expected = format!("tessera_mqtt_publish_received_total {published}\n");
        assert!(metrics.contains(&expected), "{metrics}");
    }
    dev.stop().await;
}
