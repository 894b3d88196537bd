//! A node that does not belong to its installation serves no device, and says why.

use std::fs;

use rustix::process::Signal;

use crate::clients::v311;
use crate::dev::{migrated_database, until};
use crate::installation::Installation;
use crate::single_node::{Node, OTHER_CLUSTER, let_a_minute_pass, next_check_in};

#[tokio::test]
async fn only_the_accepted_cluster_serves_devices_and_only_with_the_right_key() {
    let database = migrated_database();
    let (mut installation, device) = Installation::start_without_node(&database).await;
    let first = Node::start(&installation, "first", "server.key", &device);
    first.serves().await;
    let mut connected = v311::Client::connect(&first.device, "connected", true).await;

    let mut second = Node::start(&installation, "second", "server.key", &device);
    second.refuses(OTHER_CLUSTER).await;
    until("the list of nodes and the log say why", async || {
        let listed = String::from_utf8(installation.tessera("platform nodes").await).unwrap();
        listed.contains(OTHER_CLUSTER) && installation.logged("second").contains(OTHER_CLUSTER)
    })
    .await;

    // The first one is lost. The database is told that this was a minute ago.
    first.signal(Signal::STOP);
    // The first of these may have been under way.
    for _ in 0..2 {
        next_check_in(&database).await;
    }
    let_a_minute_pass(&database);
    next_check_in(&database).await;
    second.refuses(OTHER_CLUSTER).await;
    installation.tessera("platform accept-cluster --yes").await;
    second.serves().await;
    first.signal(Signal::CONT);
    first.refuses(OTHER_CLUSTER).await;
    connected.until_disconnected().await;

    // Without the control plane, each goes by what it has last been told.
    installation.stop_control();
    fs::write(installation.sandbox.path("wrong.key"), "33".repeat(32)).unwrap();
    second.process.kill().await.unwrap();
    second = Node::start(&installation, "second", "wrong.key", &device);
    second.refuses("this node has the wrong server.key").await;
    second.process.kill().await.unwrap();
    second = Node::start(&installation, "second", "server.key", &device);
    second.serves().await;
    until("the log names the cause of the outage", async || {
        installation.logged("second").contains("Connection refused")
    })
    .await;
}
