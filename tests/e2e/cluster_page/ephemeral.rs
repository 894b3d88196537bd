//! Ephemeral nodes come and go, with every command that `docs/scale-out.md` has for that.

use rumqttc::QoS;
use rustix::process::Signal;
use tessera_api_types::MemberState;
use tessera_sdk::rest::Wait;
use tokio::net::TcpStream;

use super::{Operator, commands, scale_out};
use crate::clients::v311;
use crate::cluster::publish;
use crate::dev::{migrated_database, text, until};

#[tokio::test]
async fn a_session_outlives_the_ephemeral_nodes_that_have_served_it() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.not_run = commands(scale_out("Ephemeral nodes")).collect();
    operator.start(1, "--init-cluster").await;
    operator.run(1, "--minutes", &[]).await.unwrap();

    operator.spawn(2, "--ephemeral");
    operator.start(3, "--ephemeral").await;
    let cluster = operator.cluster().await;
    let ephemeral = cluster.members.iter().filter(|member| member.is_ephemeral);
    assert_eq!(ephemeral.count(), 2);
    for range in &cluster.ranges {
        assert_eq!((range.voters.len(), range.learners.len()), (1, 0));
    }
    let mut keeper = v311::Client::connect(&operator.running[&2].1, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    let listed = text(&operator.installation.tessera("client list acme").await);
    assert!(listed.contains("keeper"), "{listed}");
    operator.publish_through_each_node().await;

    operator.stop(2, Signal::KILL).await;
    drop(keeper);
    operator.publish_through_each_node().await;
    until("the killed node is known to be down", async || {
        operator.member(2).await.is_dispensable
    })
    .await;
    operator.settle().await;
    operator.run(0, "rotate-key", &[]).await.unwrap();
    assert_eq!(operator.member(2).await.state, MemberState::Removed);
    operator.run(1, "--minutes", &[]).await.unwrap();
    // The same folder and address make a new member.
    operator.start(2, "--ephemeral").await;
    let mut keeper = v311::Client::connect(&operator.running[&2].1, "keeper", false).await;
    while !operator.published.is_empty() {
        let arrived = text(&keeper.next().await.payload);
        operator.published.retain(|topic| *topic != arrived);
    }

    operator.stop(3, Signal::TERM).await;
    until("the stopped node has removed itself", async || {
        operator.member(3).await.state == MemberState::Removed
    })
    .await;
    assert!(operator.not_run.is_empty(), "{:?}", operator.not_run);
    add_a_node_without_the_control_plane(&mut operator).await;
}

async fn add_a_node_without_the_control_plane(operator: &mut Operator) {
    let mut dormant = Vec::new();
    for tenant in ["north", "south"] {
        operator.json(&format!("tenant create {tenant}")).await;
        dormant.push(operator.logins(tenant).await.remove(0));
    }
    revoke(operator, "south").await;
    operator.installation.stop_control();
    operator.spawn(3, "--ephemeral");
    let port = operator.running[&3].1.port;
    until("the new node listens", async || {
        TcpStream::connect(("127.0.0.1", port)).await.is_ok()
    })
    .await;
    dormant.iter_mut().for_each(|login| login.port = port);
    assert!(dormant[0].is_accepted().await);
    assert!(!dormant[1].is_accepted().await, "it was revoked");
    publish(&operator.running[&3].1, "kept/last").await;

    operator.installation.start_control().await;
    revoke(operator, "north").await;
    until("the new node follows the control plane", async || {
        !dormant[0].is_accepted().await
    })
    .await;
}

async fn revoke(operator: &Operator, tenant: &str) {
    let rest = operator.installation.rest();
    rest.api()
        .delete_credential(tenant, "device")
        .wait(Wait::Applied)
        .await
        .unwrap();
}
