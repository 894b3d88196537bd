//! A tenant moves to nodes of its own, with every command that `docs/scale-out.md` has for that.

use std::collections::BTreeSet;

use rumqttc::QoS;
use rustix::process::Signal;

use super::{Operator, commands, scale_out};
use crate::clients::v311;
use crate::cluster::publish;
use crate::dev::{TESSERA, migrated_database, text, until};

impl Operator {
    async fn addresses_with(&self, tenant: &str) -> BTreeSet<String> {
        let placement = self.json(&format!("cluster placement {tenant}")).await;
        let nodes = placement["nodes"].as_array().unwrap().iter();
        nodes
            .map(|node| node["address"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Restores `acme`, and returns what the command says on standard error.
    async fn restore_from(&self, place: &str) -> String {
        let mut restore = tokio::process::Command::new(TESSERA);
        restore.args(["restore", "tenant", "acme", "--yes", "--from", place]);
        restore.envs(self.installation.client_environment());
        let ended = restore.output().await.unwrap();
        assert!(ended.status.success(), "{}", text(&ended.stderr));
        text(&ended.stderr)
    }

    async fn restore_before_and_after_a_deletion(&self, dedicated: &BTreeSet<String>) {
        let place = self.installation.sandbox.path("backup");
        let place = place.to_str().unwrap();
        self.json(&format!("backup tenant acme --to {place}")).await;
        let told = self.restore_from(place).await;
        assert!(!told.contains("dedicated"), "{told}");
        assert_eq!(self.addresses_with("acme").await, *dedicated);

        self.installation.tessera("tenant delete acme --yes").await;
        let told = self.restore_from(place).await;
        let tenant = self.json("tenant get acme").await;
        let advice = format!("--dedicated-to {}", tenant["id"].as_str().unwrap());
        assert!(
            told.contains(&self.tenant_id) && told.contains(&advice),
            "{told}"
        );
    }
}

#[tokio::test]
async fn a_tenant_moves_to_its_dedicated_nodes_and_its_neighbour_stays_connected() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.not_run = commands(scale_out("Dedicated nodes")).collect();
    operator.start(1, "--init-cluster").await;
    operator.json("tenant create neighbour --plan free").await;
    let login = operator.logins("neighbour").await.remove(0);
    let mut neighbour = v311::Client::connect(&login, "neighbour", true).await;
    neighbour.subscribe("news", QoS::AtLeastOnce).await;
    operator
        .keeper()
        .await
        .subscribe("kept/#", QoS::AtLeastOnce)
        .await;
    operator.publish_through_each_node().await;

    let shown = operator.run(0, "tenant get", &[]).await.unwrap();
    let id = shown
        .split_whitespace()
        .find(|word| word.starts_with("ten_"));
    operator.tenant_id = id.unwrap().to_owned();
    operator.run(1, "cluster token", &[]).await.unwrap();
    for machine in 2..=4 {
        operator.spawn(machine, "--dedicated-to");
    }
    operator.settle().await;
    let dedicated = BTreeSet::from([2, 3, 4].map(|machine| operator.address(machine)));
    until("only the dedicated nodes have the tenant", async || {
        operator.addresses_with("acme").await == dedicated
    })
    .await;
    assert_eq!(
        operator.addresses_with("neighbour").await,
        BTreeSet::from([operator.address(1)])
    );
    assert_eq!(operator.member(2).await.replicas, 3);
    operator.publish_through_each_node().await;
    // This client does not connect again.
    publish(&login, "news").await;
    assert_eq!(text(&neighbour.next().await.payload), "news");

    operator.stop(4, Signal::KILL).await;
    operator.publish_through_each_node().await;
    // A backup does not need the replica that is down.
    let place = operator.installation.sandbox.path("backup");
    let taken = operator
        .json(&format!("backup node --to {}", place.display()))
        .await;
    assert_eq!(taken[0]["data"]["sessions"], 1, "{taken}");
    let refused = operator.run(4, "--join", &[]).await.unwrap_err();
    assert!(
        refused.contains("--dedicated-to cannot change"),
        "{refused}"
    );
    let mut keeper = operator.keeper().await;
    while !operator.published.is_empty() {
        let arrived = text(&keeper.next().await.payload);
        operator.published.retain(|topic| *topic != arrived);
    }
    assert!(operator.not_run.is_empty(), "{:?}", operator.not_run);
}

#[tokio::test]
async fn a_tenant_moves_although_a_mistyped_id_has_its_slot() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.start(1, "--init-cluster").await;
    let shown = operator.run(0, "tenant get", &[]).await.unwrap();
    let mut words = shown.split_whitespace();
    let id = words.find(|word| word.starts_with("ten_")).unwrap();
    let typo = if id.ends_with('0') { '1' } else { '0' };
    operator.tenant_id = format!("{}{typo}", &id[..id.len() - 1]);
    operator.run(1, "cluster token", &[]).await.unwrap();
    operator.spawn(2, "--dedicated-to");
    operator.tenant_id = id.to_owned();
    for machine in 3..=5 {
        operator.spawn(machine, "--dedicated-to");
    }
    operator.settle().await;
    let dedicated = BTreeSet::from([3, 4, 5].map(|machine| operator.address(machine)));
    until("only the dedicated nodes have the tenant", async || {
        operator.addresses_with("acme").await == dedicated
    })
    .await;
    operator
        .restore_before_and_after_a_deletion(&dedicated)
        .await;
}
