//! A zone fails that has half of the nodes.

use std::collections::BTreeSet;

use rumqttc::QoS;
use rustix::process::Signal;

use super::{Operator, PAGE};
use crate::dev::{migrated_database, text, until};

const ZONE_A: &str = r#"zone = "eu-central-1a""#;

impl Operator {
    async fn status(&mut self) -> String {
        let output = self
            .command(0, "cluster status", &[])
            .output()
            .await
            .unwrap();
        text(&output.stdout) + &text(&output.stderr)
    }
}

#[tokio::test]
async fn every_range_has_its_voters_in_three_zones_and_goes_on_without_one() {
    assert!(PAGE.contains(ZONE_A));
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.settings = ZONE_A;
    operator.start(1, "--init-cluster").await;
    operator.run(1, "cluster token", &[]).await.unwrap();
    operator.spawn(2, "--join");
    operator.settings = "zone = 'b'";
    operator.start(3, "--join").await;
    let warning = "If zone eu-central-1a fails";
    let status = operator.status().await;
    assert!(status.contains(warning), "{status}");
    operator
        .keeper()
        .await
        .subscribe("kept/#", QoS::AtLeastOnce)
        .await;
    operator.publish_through_each_node().await;

    operator.settings = "zone = 'c'";
    operator.add(&[4]).await;
    let cluster = operator.cluster().await;
    for range in &cluster.ranges {
        let voters = cluster
            .members
            .iter()
            .filter(|member| range.voters.contains(&member.node));
        let zones: BTreeSet<_> = voters.map(|member| member.zone.as_ref().unwrap()).collect();
        assert_eq!(zones.len(), 3, "{cluster:?}");
    }
    assert!(!operator.status().await.contains("If zone"));
    operator.publish_through_each_node().await;

    for machine in [1, 2] {
        operator.stop(machine, Signal::KILL).await;
    }
    until("the other zones lead every range", async || {
        let now = operator.cluster().await;
        let is_down = now
            .members
            .iter()
            .filter(|member| !member.is_reachable)
            .count()
            == 2;
        let led = now.ranges.iter().filter(|range| range.leader.is_some());
        is_down && led.count() == cluster.ranges.len()
    })
    .await;
    operator.publish_through_each_node().await;
    let mut keeper = operator.keeper().await;
    while !operator.published.is_empty() {
        let arrived = text(&keeper.next().await.payload);
        operator.published.retain(|topic| *topic != arrived);
    }
}
