//! The load of one tenant must not block another tenant.

use std::fs;
use std::thread::available_parallelism;

use rumqttc::QoS;
use serde_json::Value;

use crate::clients::Login;
use crate::clients::v311::Client;
use crate::dev::Sandbox;

/// The number of retained messages. Each filter is compared with all of them.
const RETAINED: usize = 20_000;
/// The number of filters in one SUBSCRIBE.
const FILTERS: usize = 250;

/// A login of the second tenant.
fn neighbour(sandbox: &Sandbox, ready: &Value) -> Login {
    let context = fs::read(sandbox.data().join("dev.json")).unwrap();
    let context: Value = serde_json::from_slice(&context).unwrap();
    let credential = &context["tenants"][1]["credentials"][0];
    Login {
        username: credential["username"].as_str().unwrap().to_owned(),
        password: credential["password"].as_str().unwrap().to_owned(),
        ..Login::of(ready, 0)
    }
}

#[tokio::test]
async fn messages_are_delivered_while_another_tenant_searches_its_retained_messages() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut writer = Client::connect(&login, "writer", true).await;
    let topics = (0..RETAINED).map(|at| format!("r/{}/{}", at / 100, at % 100));
    writer.retain_all(topics.collect()).await;
    let mut neighbour = Client::connect(&neighbour(&sandbox, &dev.ready), "neighbour", true).await;
    neighbour.subscribe("echo", QoS::AtMostOnce).await;
    // There are more clients than threads in the node. If each search blocked a thread, no thread would be left.
    let mut searchers = Vec::new();
    for at in 0..=available_parallelism().unwrap().get() {
        let mut searcher = Client::connect(&login, &format!("searcher-{at}"), true).await;
        // Only the last filter matches a message.
        let filters = (1..FILTERS).map(|of| format!("+/+/+/{at}-{of}"));
        let filters = filters.chain(["r/0/0".to_owned()]);
        searcher.subscribe_all(filters).await;
        searchers.push(searcher);
    }
    for _ in 0..50 {
        neighbour.publish("echo", QoS::AtLeastOnce, false, "").await;
        neighbour.next().await;
    }
    let last = searchers.last_mut().unwrap();
    assert!(
        !last.has_messages().await,
        "the search ended too early for this test"
    );
    dev.stop().await;
}
