//! Each role on a machine of its own.

use rumqttc::QoS;
use rustix::process::Signal;
use serde_json::Value;
use tessera_api_types::MemberState;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::Operator;
use crate::clients::v311;
use crate::cluster::publish;
use crate::dev::{TIMEOUT, migrated_database, text, until};

const DEVICES: u8 = 2;
const INBOX: u8 = 3;
const RETAIN: u8 = 4;
const DIST: u8 = 5;

impl Operator {
    async fn separate_the_roles(&mut self) {
        self.start(1, "--init-cluster").await;
        self.run(1, "cluster token", &[]).await.unwrap();
        for (machine, settings) in [
            (DEVICES, "roles = ['devices']"),
            (INBOX, "roles = ['inbox']\nusage-interval-seconds = 1"),
            (RETAIN, "roles = ['retain']"),
            (DIST, "roles = ['dist']"),
        ] {
            self.settings = settings;
            self.spawn(machine, "--join");
        }
        until("all have joined", async || {
            let cluster = self.cluster().await;
            cluster.members.len() == 5 && cluster.is_settled
        })
        .await;
        let first = self.member(1).await.node;
        self.run(0, "cluster leave", &[&first]).await.unwrap();
        let (mut first, _) = self.running.remove(&1).unwrap();
        assert!(first.wait().await.unwrap().success());
        let port = self.running[&DEVICES].1.port;
        until("the first node is gone", async || {
            self.member(1).await.state == MemberState::Removed
                && TcpStream::connect(("127.0.0.1", port)).await.is_ok()
        })
        .await;
        self.run(0, "cluster wait", &[]).await.unwrap();
    }

    async fn let_a_node_leave_that_gets_no_routes(&mut self) {
        self.run(DEVICES, "cluster token", &[]).await.unwrap();
        self.stop(DIST, Signal::KILL).await;
        self.settings = "roles = ['devices']";
        self.spawn(6, "--join");
        until("it has joined", async || {
            self.cluster().await.members.len() == 6
        })
        .await;
        let node = self.member(6).await.node;
        self.run(0, "cluster leave", &[&node]).await.unwrap();
        let (mut process, _) = self.running.remove(&6).unwrap();
        assert!(
            timeout(TIMEOUT, process.wait())
                .await
                .unwrap()
                .unwrap()
                .success()
        );
    }

    async fn output(&self, line: &str) -> String {
        text(&self.installation.tessera(line).await)
    }

    /// The machines on which a figure of a tenant is not 0.
    async fn machines_with(&self, tenant: &str, figure: &str) -> Vec<u8> {
        let placement = self.json(&format!("cluster placement {tenant}")).await;
        let has_some = |machine: &u8| {
            let mut nodes = placement["nodes"].as_array().unwrap().iter();
            nodes.any(|node| node["address"] == self.address(*machine) && node[figure] != 0)
        };
        self.running.keys().copied().filter(has_some).collect()
    }
}

#[tokio::test]
async fn sessions_and_retained_messages_are_only_on_the_nodes_with_their_roles() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.separate_the_roles().await;
    for range in operator.cluster().await.ranges {
        assert!(
            range.store == "dist" || (range.voters.len(), range.learners.len()) == (1, 0),
            "{range:?}"
        );
    }

    let login = &operator.running[&DEVICES].1;
    let mut keeper = v311::Client::connect(login, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    assert_eq!(
        operator.machines_with("acme", "connections").await,
        [DEVICES]
    );
    operator.output("client disconnect acme keeper").await;
    publish(login, "kept/queued").await;
    operator.output("retained set acme state/door open").await;
    for (line, expected) in [
        ("client list acme", "keeper"),
        ("client subscriptions acme keeper", "kept/#"),
        ("retained list acme", "state/door"),
        ("retained get acme state/door", "open"),
        ("events list acme", "keeper"),
    ] {
        let output = operator.output(line).await;
        assert!(output.contains(expected), "{line}: {output}");
    }

    let backup = operator.installation.sandbox.path("backup");
    let backup = backup.display();
    operator
        .output(&format!("backup tenant acme --to {backup}"))
        .await;
    operator
        .output(&format!(
            "restore tenant acme --from {backup} --as copy --yes"
        ))
        .await;
    assert_eq!(
        operator.machines_with("copy", "queued_bytes").await,
        [INBOX]
    );
    assert_eq!(
        operator.machines_with("copy", "retained_bytes").await,
        [RETAIN]
    );
    until("what the idle copy stores is metered", async || {
        let steps = operator.json("usage --tenant copy").await;
        let stores = |step: &Value| step["stored_bytes_peak"] != 0;
        steps.as_array().unwrap().iter().any(stores)
    })
    .await;
    operator.output("tenant delete copy --yes --wait").await;

    let mut keeper = v311::Client::connect(login, "keeper", false).await;
    assert_eq!(text(&keeper.next().await.payload), "kept/queued");
    keeper.subscribe("state/#", QoS::AtLeastOnce).await;
    assert_eq!(text(&keeper.next().await.payload), "open");
    operator.let_a_node_leave_that_gets_no_routes().await;
}
