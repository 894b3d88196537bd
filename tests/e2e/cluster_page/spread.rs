//! One tenant on all nodes, by the commands of its page.

use std::collections::BTreeSet;

use rumqttc::QoS;
use serde_json::Value;

use super::Operator;
use crate::clients::{Login, v311};
use crate::cluster::publish;
use crate::dev::{migrated_database, text, until};

const PAGE: &str = include_str!("../../../docs/scale-out.md");
const CREATE: &str = "tenant create fleet --plan free --spread";
const DEVICES: usize = 24;

impl Operator {
    async fn inbox_ranges_with_rows(&self) -> usize {
        let ranges = self.cluster().await.ranges.into_iter();
        ranges
            .filter(|range| range.store == "inbox" && range.bytes > Some(500))
            .count()
    }
}

#[tokio::test]
async fn a_spread_tenant_is_on_all_nodes_and_is_backed_up_copied_and_deleted_as_a_whole() {
    assert!(PAGE.contains(CREATE));
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.start(1, "--init-cluster").await;
    assert_eq!(operator.json(CREATE).await["spread"], true);
    let first = operator.logins("fleet").await.remove(0);
    for number in 0..DEVICES {
        let mut device = v311::Client::connect(&first, &format!("device-{number}"), false).await;
        device.subscribe("all/#", QoS::AtLeastOnce).await;
    }
    publish(&first, "all/before").await;

    operator.add(&[2, 3, 4]).await;
    let at = |(_, login): &(_, Login)| Login {
        port: login.port,
        username: first.username.clone(),
        password: first.password.clone(),
    };
    for (number, login) in operator.running.values().map(at).enumerate() {
        publish(&login, &format!("all/{number}")).await;
    }
    until("each of the four slices has sessions", async || {
        operator.inbox_ranges_with_rows().await == 4
    })
    .await;

    let placement = operator.json("cluster placement fleet").await;
    let nodes = placement["nodes"].as_array().unwrap();
    let takes_part = |node: &Value| node["serves_devices"] == true && node["queued_bytes"] != 0;
    assert!(
        nodes.len() == 4 && nodes.iter().all(takes_part),
        "{placement}"
    );

    let backup = operator.installation.sandbox.path("backup");
    let backup = backup.display();
    operator
        .installation
        .tessera(&format!("backup tenant fleet --to {backup}"))
        .await;
    operator
        .installation
        .tessera(&format!(
            "restore tenant fleet --from {backup} --as copy --yes"
        ))
        .await;
    operator
        .installation
        .tessera("tenant delete fleet --yes")
        .await;

    let logins = operator.logins("copy").await;
    publish(&logins[0], "all/after").await;
    for (number, login) in (0..DEVICES).zip(logins.iter().cycle()) {
        let mut device = v311::Client::connect(login, &format!("device-{number}"), false).await;
        let mut topics = BTreeSet::new();
        while topics.len() < 6 {
            topics.insert(text(&device.next().await.payload));
        }
    }
    operator
        .installation
        .tessera("tenant delete copy --yes")
        .await;
    until("no partition has rows", async || {
        operator.inbox_ranges_with_rows().await == 0
    })
    .await;
}
