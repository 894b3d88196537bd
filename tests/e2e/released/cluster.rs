//! Three nodes of today on the data of a release. They start without a control plane.

use std::fs;
use std::num::NonZeroU32;
use std::path::Path;
use std::time::UNIX_EPOCH;

use futures_util::future::join_all;
use serde_json::{Value, json};
use tessera_sdk::mqtt::{self, ConnAck, ConnectOptions, Connected};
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
use crate::dev::{Sandbox, TIMEOUT, free_port, text, until};
use crate::figures::get;
use crate::standalone::start_node;

const MIB: u32 = 1 << 20;

struct Cluster {
    servers: Vec<Server>,
    admin_addresses: Vec<String>,
    nodes: Vec<Child>,
    /// The arguments of each node, without `--cluster-level-max`.
    arguments: Vec<Vec<String>>,
    sandbox: Sandbox,
}

impl Cluster {
    /// Returns when the cluster has raised itself.
    async fn start(release: Release) -> Self {
        let cluster = Self::start_with(release, None, &json!({})).await;
        cluster.until_raised().await;
        cluster
    }

    /// `tenant_settings` is the operator's file of limits and settings.
    async fn start_with(release: Release, level_max: Option<u16>, tenant_settings: &Value) -> Self {
        let sandbox = Sandbox::new();
        release.unpack("nodes.tar.gz", &sandbox.data());
        let secrets = release.json("secrets.json");
        let pem = |name: &str| secrets["server"][name].as_str().unwrap();
        let write = |name: &str, content: &str| {
            fs::write(sandbox.path(name), content).unwrap();
            sandbox.path(name).display().to_string()
        };
        let settings = write("tenants.json", &tenant_settings.to_string());
        let config = format!("tenant-settings = {{ from = \"file\", file = {settings:?} }}");
        let common = [
            format!("--config={}", write("node.toml", &config)),
            format!(
                "--tls-certificate-file={}",
                write("server.pem", pem("certificate"))
            ),
            format!("--tls-key-file={}", write("server.key", pem("key"))),
            "--ask-client-certificates".to_owned(),
        ];
        let (mut servers, mut admin_addresses, mut starting) = (Vec::new(), Vec::new(), Vec::new());
        let mut all_arguments = Vec::new();
        for (folder, address) in move_to_free_ports(&sandbox, &secrets["addresses"]) {
            skip_time_since_recording(&sandbox.data().join(&folder));
            let [mqtt_port, mqtts_port, admin_port] = [(); 3].map(|()| free_port());
            let mut arguments = node_arguments(&sandbox, &folder, mqtt_port, admin_port);
            arguments.push(format!("--cluster-listen={address}"));
            arguments.push(format!("--listen=mqtts://127.0.0.1:{mqtts_port}"));
            arguments.extend(common.clone());
            all_arguments.push(arguments.clone());
            arguments.extend(level_max.map(|level| format!("--cluster-level-max={level}")));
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
            nodes,
            arguments: all_arguments,
            sandbox,
        };
        cluster.operate("wait").await;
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

    async fn until_raised(&self) {
        until("the cluster has level 5", async || self.level().await == 5).await;
    }

    /// Every node is ready, and says what holds the cluster at this level.
    async fn assert_held_at(&self, level: u16) {
        let held = format!("; the cluster stays at level {level}, because node ");
        let flag = format!(" has --cluster-level-max {level}");
        for address in &self.admin_addresses {
            until("the node names the flag", async || {
                let (status, text) = get(address, "/readyz");
                status == 200 && text.contains(&held) && text.contains(&flag)
            })
            .await;
        }
        assert_eq!(self.level().await, level);
    }

    async fn restart_without_level_max(&mut self, node: usize) {
        self.nodes[node].kill().await.unwrap();
        let log = self.sandbox.path("restarted.log");
        self.nodes[node] =
            start_node(&self.arguments[node], &log, self.servers[node].mqtt_port).await;
        self.operate("wait").await;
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

    /// Raises the level, and looks for all that `customers.py` has left. That needs a control plane, which it returns.
    async fn raise_and_assert_customers(&self, release: Release) -> ControlPlane {
        let latest = ClusterLevel::LATEST.0;
        self.operate(&format!("raise-level {latest} --yes")).await;
        assert_eq!(self.level().await, latest);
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

/// Connects a device of this tenant.
async fn connect(server: &Server, tenant: &str) -> Connected {
    let secrets = SECOND.json("secrets.json");
    let logins = [&secrets["logins"]["device"], &secrets["devices"][0]];
    let is_of_tenant = |login: &&Value| login["username"].as_str().unwrap().starts_with(tenant);
    let login = logins.into_iter().find(is_of_tenant).unwrap();
    let [username, password] = ["username", "password"].map(|name| login[name].as_str().unwrap());
    let options = ConnectOptions::new("127.0.0.1", server.mqtt_port).login(username, password);
    mqtt::connect(options.timeout(TIMEOUT)).await.unwrap()
}

async fn connack(server: &Server, tenant: &str) -> ConnAck {
    let connected = connect(server, tenant).await;
    connected.client.disconnect().await;
    connected.acknowledgement
}

async fn announced_packet_size(server: &Server, tenant: &str) -> Option<u32> {
    connack(server, tenant)
        .await
        .packet_bytes_max
        .map(NonZeroU32::get)
}

#[tokio::test]
async fn three_nodes_have_all_logins_sessions_and_messages_of_the_second_release() {
    let cluster = Cluster::start(SECOND).await;
    cluster.assert_content(SECOND).await;
}

#[tokio::test]
async fn three_nodes_have_all_data_of_the_third_release_and_can_raise_its_level() {
    let cluster = Cluster::start(THIRD).await;
    cluster.assert_content(THIRD).await;
    cluster.raise_and_assert_customers(THIRD).await;
}

#[tokio::test]
async fn three_nodes_have_all_data_of_the_fourth_release_and_its_integrations_go_on() {
    let cluster = Cluster::start(FOURTH).await;
    cluster.assert_content(FOURTH).await;
    let control = cluster.raise_and_assert_customers(FOURTH).await;
    let port = cluster.servers[0].mqtt_port;
    assert_integrations_go_on(FOURTH, &cluster.sandbox, &control, port).await;
}

#[tokio::test]
async fn three_nodes_have_all_data_of_the_fifth_release_and_its_template_goes_on() {
    let cluster = Cluster::start_with(FIFTH, None, &json!({})).await;
    assert_eq!(cluster.level().await, 6);
    cluster.assert_content(FIFTH).await;
    for server in &cluster.servers {
        assert_node_enforces_copies_and_caps(server.mqtt_port).await;
    }
    let control = cluster.raise_and_assert_customers(FIFTH).await;
    let port = cluster.servers[0].mqtt_port;
    let (mut service, _worker) =
        assert_integrations_go_on(FIFTH, &cluster.sandbox, &control, port).await;
    assert_template_goes_on(&control, &mut service, port).await;
}

#[tokio::test]
async fn clusters_that_are_held_at_the_level_of_their_release_have_all_its_data() {
    for (release, level) in [(SECOND, 3), (THIRD, 4)] {
        let cluster = Cluster::start_with(release, Some(level), &json!({})).await;
        cluster.assert_content(release).await;
        cluster.assert_held_at(level).await;
    }
}

/// The release itself refuses such a limit, so it comes from the operator's file. `fleet` has the override `unlimited`.
#[tokio::test]
async fn a_cluster_of_the_second_release_allows_larger_packets_only_when_no_node_holds_it_back() {
    let limits = json!({"packet_bytes_max": 16 * MIB, "receive_maximum": 7});
    let settings = json!({"acme": {"limits": limits}});
    let mut cluster = Cluster::start_with(SECOND, Some(3), &settings).await;
    cluster.restart_without_level_max(0).await;
    cluster.restart_without_level_max(1).await;
    cluster.assert_held_at(3).await;
    // A node reads the file only for tenants that have connections.
    let _devices = join_all(cluster.servers.iter().map(|server| connect(server, "acme"))).await;
    for server in &cluster.servers {
        let has_read_the_file =
            || async { connack(server, "acme").await.receive_maximum.get() == 7 };
        until("the limits of the file hold", has_read_the_file).await;
        assert_eq!(announced_packet_size(server, "acme").await, Some(MIB));
    }
    cluster.restart_without_level_max(2).await;
    cluster.until_raised().await;
    let _device = connect(&cluster.servers[2], "acme").await;
    for server in &cluster.servers {
        let is_raised = || async { announced_packet_size(server, "acme").await == Some(16 * MIB) };
        until("the node allows 16 MiB", is_raised).await;
        assert_eq!(announced_packet_size(server, "fleet").await, Some(MIB));
    }
    cluster.assert_content(SECOND).await;
    assert_eq!(
        cluster.level().await,
        5,
        "only an operator raises it further"
    );
}
