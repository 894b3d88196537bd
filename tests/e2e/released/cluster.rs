//! Three nodes of today on the data of a release. They start without a control plane.

use std::fs;
use std::path::Path;
use std::time::UNIX_EPOCH;

use futures_util::future::join_all;
use serde_json::Value;
use tessera_tenancy::ClusterLevel;
use tokio::process::Child;

use super::control_plane::ControlPlane;
use super::customers::{assert_ban_holds, assert_event_log_goes_on, assert_spread_tenant_has};
use super::devices::{Server, assert_all_resume};
use super::integrations::assert_integrations_go_on;
use super::templates::{assert_node_enforces_copies_and_caps, assert_template_goes_on};
use super::{
    FIFTH, FOURTH, Release, SECOND, THIRD, assert_credentials, assert_sessions_and_messages,
    node_arguments,
};
use crate::dev::{Sandbox, free_port, text, until};
use crate::figures::get;
use crate::standalone::start_node;

struct Cluster {
    servers: Vec<Server>,
    admin_addresses: Vec<String>,
    _nodes: Vec<Child>,
    sandbox: Sandbox,
}

impl Cluster {
    async fn start(release: Release) -> Self {
        let sandbox = Sandbox::new();
        release.unpack("nodes.tar.gz", &sandbox.data());
        let secrets = release.json("secrets.json");
        let pem = |name: &str| secrets["server"][name].as_str().unwrap();
        let write = |name: &str, content: &str| {
            fs::write(sandbox.path(name), content).unwrap();
            sandbox.path(name).display().to_string()
        };
        let common = [
            format!(
                "--tls-certificate-file={}",
                write("server.pem", pem("certificate"))
            ),
            format!("--tls-key-file={}", write("server.key", pem("key"))),
            "--ask-client-certificates".to_owned(),
        ];
        let (mut servers, mut admin_addresses, mut starting) = (Vec::new(), Vec::new(), Vec::new());
        for (folder, address) in move_to_free_ports(&sandbox, &secrets["addresses"]) {
            skip_time_since_recording(&sandbox.data().join(&folder));
            let [mqtt_port, mqtts_port, admin_port] = [(); 3].map(|()| free_port());
            let mut arguments = node_arguments(&sandbox, &folder, mqtt_port, admin_port);
            arguments.push(format!("--cluster-listen={address}"));
            arguments.push(format!("--listen=mqtts://127.0.0.1:{mqtts_port}"));
            arguments.extend(common.clone());
            let log = sandbox.path(&format!("{folder}.log"));
            starting.push(async move { start_node(&arguments, &log, mqtt_port).await });
            servers.push(Server {
                mqtt_port,
                mqtts_port,
                authority: pem("authority").to_owned(),
            });
            admin_addresses.push(format!("127.0.0.1:{admin_port}"));
        }
        let nodes = join_all(starting).await;
        for address in &admin_addresses {
            until("the node is ready", || async {
                get(address, "/readyz").0 == 200
            })
            .await;
        }
        let cluster = Self {
            servers,
            admin_addresses,
            _nodes: nodes,
            sandbox,
        };
        cluster.operate("wait").await;
        assert_eq!(cluster.level().await, ClusterLevel::FLOOR.0);
        cluster
    }

    /// Runs a subcommand of `tessera cluster`, and returns its output.
    async fn operate(&self, command: &str) -> String {
        let folder = self.sandbox.data().join("node");
        let line = format!("cluster {command} --data-dir {}", folder.display());
        let output = self.sandbox.tessera(&line).await;
        assert!(output.status.success(), "{line}: {}", text(&output.stderr));
        text(&output.stdout)
    }

    async fn level(&self) -> Value {
        let mut status: Value =
            serde_json::from_str(&self.operate("status -o json").await).unwrap();
        status["level"].take()
    }

    /// Looks for all that `content.py` and `logins.py` have left.
    async fn assert_content(&self, release: Release) {
        assert_sessions_and_messages(release, self.servers[0].mqtt_port).await;
        for server in &self.servers {
            assert_credentials(release, server.mqtt_port).await;
        }
        assert_all_resume(release, &self.servers).await;
        release.assert_metrics("node metrics", &get(&self.admin_addresses[0], "/metrics").1);
    }

    /// Looks for all that `customers.py` has left. That needs a control plane, which it returns.
    async fn assert_customers(&self, release: Release) -> ControlPlane {
        let ports: Vec<u16> = self.servers.iter().map(|server| server.mqtt_port).collect();
        // For most devices, only the journals have the second message.
        assert_spread_tenant_has(release, &["before the backup", "before the kill"], &ports).await;
        assert_ban_holds(release, ports[0]).await;
        let control = ControlPlane::start(release, &self.sandbox).await;
        assert_event_log_goes_on(release, &control).await;
        control
    }
}

/// Lets a node's clock go on where it stopped, because events leave their log after 30 days.
fn skip_time_since_recording(folder: &Path) {
    // The second release has neither this file nor an event log.
    let Ok(saved) = fs::read_to_string(folder.join("clock-time")) else {
        return;
    };
    let saved_ms: i128 = saved.split_whitespace().last().unwrap().parse().unwrap();
    let ahead_ms = saved_ms - i128::try_from(UNIX_EPOCH.elapsed().unwrap().as_millis()).unwrap();
    let line = format!("tessera clock, milliseconds ahead of the system's: {ahead_ms}\n");
    fs::write(folder.join("clock"), line).unwrap();
}

/// Changes the ports in each node's list of members, because the recorded ones may be in use. A node would otherwise call
/// the others there. Returns the folder and the new address of each node.
fn move_to_free_ports(sandbox: &Sandbox, recorded: &Value) -> Vec<(String, String)> {
    let recorded = recorded.as_object().unwrap();
    let mut moved = Vec::new();
    for (folder, former) in recorded {
        let former = former.as_str().unwrap();
        // Both ports have five digits.
        let address = format!("{}:{}", former.rsplit_once(':').unwrap().0, free_port());
        for holder in recorded.keys() {
            let file = sandbox.data().join(holder).join("members");
            let mut list = fs::read(&file).unwrap();
            let at = list
                .windows(former.len())
                .position(|bytes| bytes == former.as_bytes())
                .unwrap();
            list[at..at + former.len()].copy_from_slice(address.as_bytes());
            fs::write(&file, list).unwrap();
        }
        moved.push((folder.clone(), address));
    }
    moved
}

#[tokio::test]
async fn three_nodes_have_all_logins_sessions_and_messages_of_the_second_release() {
    let cluster = Cluster::start(SECOND).await;
    cluster.assert_content(SECOND).await;
}

#[tokio::test]
async fn three_nodes_have_all_data_of_the_third_release() {
    let cluster = Cluster::start(THIRD).await;
    cluster.assert_content(THIRD).await;
    cluster.assert_customers(THIRD).await;
}

#[tokio::test]
async fn three_nodes_have_all_data_of_the_fourth_release_and_its_integrations_go_on() {
    let cluster = Cluster::start(FOURTH).await;
    cluster.assert_content(FOURTH).await;
    let control = cluster.assert_customers(FOURTH).await;
    let port = cluster.servers[0].mqtt_port;
    assert_integrations_go_on(FOURTH, &cluster.sandbox, &control, port).await;
}

#[tokio::test]
async fn three_nodes_have_all_data_of_the_fifth_release_and_its_template_goes_on() {
    let cluster = Cluster::start(FIFTH).await;
    cluster.assert_content(FIFTH).await;
    for server in &cluster.servers {
        assert_node_enforces_copies_and_caps(server.mqtt_port).await;
    }
    let control = cluster.assert_customers(FIFTH).await;
    let port = cluster.servers[0].mqtt_port;
    let (mut service, _worker) =
        assert_integrations_go_on(FIFTH, &cluster.sandbox, &control, port).await;
    assert_template_goes_on(&control, &mut service, port).await;
}
