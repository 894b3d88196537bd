//! The life of a cluster, with every command of `docs/cluster.md`.

mod behind;
mod config_file;
mod dedicated;
mod ephemeral;
mod repair;
mod roles;
mod spread;
mod zones;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::process::Stdio;

use rumqttc::QoS;
use rustix::process::Signal;
use serde_json::Value;
use tessera_api_types::{Cluster, ClusterMember};
use tessera_tenancy::ClusterLevel;
use tessera_test_postgres::Database;
use tokio::net::TcpStream;
use tokio::process::{Child, Command};
use tokio::time::timeout;

use crate::clients::{Login, v311};
use crate::cluster::publish;
use crate::dev::{SHORT_DELAYS, TESSERA, TIMEOUT, free_port, kill, migrated_database, text, until};
use crate::installation::Installation;

const PAGE: &str = include_str!("../../docs/cluster.md");
const SCALE_OUT: &str = include_str!("../../docs/scale-out.md");

/// Somebody who follows the page.
struct Operator {
    installation: Installation,
    device: Login,
    /// Machine N has the address 127.0.0.N, with the same port on all.
    cluster_port: u16,
    running: BTreeMap<u8, (Child, Login)>,
    /// The control plane's address for the next node, if it is not reached directly.
    control_url: Option<String>,
    /// Further lines of `node.toml`.
    settings: &'static str,
    has_short_delays: bool,
    /// What `TENANT_ID` stands for.
    tenant_id: String,
    not_run: BTreeSet<&'static str>,
    published: Vec<String>,
}

fn commands(page: &'static str) -> impl Iterator<Item = &'static str> {
    page.lines().filter(|line| line.starts_with("tessera "))
}

/// The section of `docs/scale-out.md` with this heading.
fn scale_out(heading: &str) -> &'static str {
    let (_, rest) = SCALE_OUT.split_once(&format!("\n## {heading}\n")).unwrap();
    rest.split("\n## ").next().unwrap()
}

impl Operator {
    async fn new(database: &Database) -> Self {
        let (installation, device) = Installation::start_without_node(database).await;
        Self {
            installation,
            device,
            cluster_port: free_port(),
            running: BTreeMap::new(),
            control_url: None,
            settings: "",
            has_short_delays: true,
            tenant_id: String::new(),
            not_run: commands(PAGE).collect(),
            published: Vec::new(),
        }
    }

    /// The first command of the page that has `part` in it, for a machine. `values` replace its words in capitals.
    fn command(&mut self, machine: u8, part: &str, values: &[&str]) -> Command {
        let line = commands(PAGE)
            .chain(commands(SCALE_OUT))
            .find(|line| line.contains(part))
            .unwrap_or_else(|| panic!("the page has no {part}"));
        self.not_run.remove(line);
        let member = self.running.keys().next().copied().unwrap_or(machine);
        let mut values = values.iter();
        let words = line.split(' ').map(|word| match word {
            "tessera" => format!("exec '{TESSERA}'"),
            "node.toml" => format!("node-{machine}.toml"),
            "/var/lib/tessera" => format!("machine-{machine}"),
            "10.0.0.1:7882" => self.address(member),
            "10.0.0.2:7882" => self.address(machine),
            "TENANT_ID" => self.tenant_id.clone(),
            "RANGE" | "NODE" | "OTHER" | "LEVEL" => (*values.next().unwrap()).to_owned(),
            _ => word.to_owned(),
        });
        let mut shell = Command::new("sh");
        shell.arg("-c").arg(words.collect::<Vec<_>>().join(" "));
        shell
            .current_dir(self.installation.sandbox.path("."))
            .env(SHORT_DELAYS, self.has_short_delays.to_string())
            .envs(self.installation.client_environment());
        shell.stdin(Stdio::null()).kill_on_drop(true);
        shell
    }

    /// Returns the output of a command, or its errors.
    async fn run(&mut self, machine: u8, part: &str, values: &[&str]) -> Result<String, String> {
        let output = timeout(TIMEOUT, self.command(machine, part, values).output()).await;
        let output = output
            .unwrap_or_else(|_| panic!("{part} does not end"))
            .unwrap();
        output
            .status
            .success()
            .then(|| text(&output.stdout))
            .ok_or_else(|| text(&output.stderr))
    }

    fn address(&self, machine: u8) -> String {
        format!("127.0.0.{machine}:{}", self.cluster_port)
    }

    fn log(&self, machine: u8) -> PathBuf {
        self.installation
            .sandbox
            .path(&format!("node-{machine}.log"))
    }

    fn configure(&self, machine: u8) -> Login {
        let (port, admin) = (free_port(), free_port());
        let control = (self.control_url.clone()).unwrap_or_else(|| self.installation.url());
        let file = format!(
            "data-dir = 'machine-{machine}'\ncontrol-url = '{control}'\n\
             push-key-file = 'push.key'\nserver-key-file = 'server.key'\n\
             mqtt-listen = '127.0.0.1:{port}'\nadmin-listen = '127.0.0.1:{admin}'\n{}",
            self.settings
        );
        fs::write(
            self.installation
                .sandbox
                .path(&format!("node-{machine}.toml")),
            file,
        )
        .unwrap();
        Login {
            port,
            username: self.device.username.clone(),
            password: self.device.password.clone(),
        }
    }

    fn spawn(&mut self, machine: u8, part: &str) {
        let (login, log) = (
            self.configure(machine),
            fs::File::create(self.log(machine)).unwrap(),
        );
        let node = self
            .command(machine, part, &[])
            .stderr(log)
            .spawn()
            .unwrap();
        self.running.insert(machine, (node, login));
    }

    async fn start(&mut self, machine: u8, part: &str) {
        self.spawn(machine, part);
        self.settle().await;
    }

    async fn add(&mut self, machines: &[u8]) {
        let member = *self.running.keys().next().unwrap();
        self.run(member, "cluster token", &[]).await.unwrap();
        machines
            .iter()
            .for_each(|machine| self.spawn(*machine, "--join"));
        self.settle().await;
    }

    async fn settle(&mut self) {
        for (_, login) in self.running.values() {
            until("a node listens", async || {
                TcpStream::connect(("127.0.0.1", login.port)).await.is_ok()
            })
            .await;
        }
        self.run(0, "cluster wait", &[]).await.unwrap();
    }

    async fn stop(&mut self, machine: u8, signal: Signal) {
        let (mut node, _) = self.running.remove(&machine).unwrap();
        kill(node.id().unwrap(), signal);
        node.wait().await.unwrap();
    }

    async fn cluster(&self) -> Cluster {
        let status = self.installation.tessera("cluster status -o json").await;
        serde_json::from_slice(&status).unwrap()
    }

    async fn json(&self, line: &str) -> Value {
        serde_json::from_slice(&self.installation.tessera(&format!("{line} -o json")).await)
            .unwrap()
    }

    async fn member(&self, machine: u8) -> ClusterMember {
        let mut members = self.cluster().await.members.into_iter();
        members
            .find(|member| member.address == self.address(machine))
            .unwrap()
    }

    async fn keeper(&self) -> v311::Client {
        v311::Client::connect(&self.running.values().next().unwrap().1, "keeper", false).await
    }

    /// A new credential of a tenant, at each node.
    async fn logins(&self, tenant: &str) -> Vec<Login> {
        let made = self
            .json(&format!("credential create {tenant} device"))
            .await;
        let field = |name: &str| made[name].as_str().unwrap().to_owned();
        let at = |port| Login {
            port,
            username: field("mqtt_username"),
            password: field("secret"),
        };
        self.running
            .values()
            .map(|(_, login)| at(login.port))
            .collect()
    }

    async fn publish_through_each_node(&mut self) {
        for (_, login) in self.running.values() {
            let topic = format!("kept/{}", self.published.len());
            publish(login, &topic).await;
            self.published.push(topic);
        }
    }

    async fn upgrade(&mut self) {
        let [latest, unknown] = [0, 1].map(|more| (ClusterLevel::LATEST.0 + more).to_string());
        let refused = self.run(0, "raise-level", &[&unknown]).await.unwrap_err();
        assert!(
            refused.contains(&format!("level {latest} at most")),
            "{refused}"
        );
        self.run(0, "raise-level", &[&latest]).await.unwrap();
        self.run(1, "cluster token", &[]).await.unwrap();
        self.settings = "cluster-level-max = 5";
        self.assert_cannot_join(8, "writes no level below").await;
        self.settings = "";
    }

    async fn assert_cannot_join(&mut self, machine: u8, why: &str) {
        self.configure(machine);
        let refused = self.run(machine, "--join", &[]).await.unwrap_err();
        assert!(refused.contains(why), "{refused}");
    }

    async fn fail_to_start(&mut self, machine: u8) {
        let port = self.configure(machine).port;
        let _taken = std::net::TcpListener::bind(("127.0.0.1", port)).unwrap();
        let refused = self.run(machine, "--join", &[]).await.unwrap_err();
        assert!(refused.contains("cannot listen"), "{refused}");
        assert_eq!(self.cluster().await.members.len(), self.running.len());
    }

    async fn look_and_move_a_leader(&mut self) {
        let range = self.cluster().await.ranges.remove(0);
        let other = range
            .voters
            .iter()
            .find(|voter| Some(*voter) != range.leader.as_ref())
            .unwrap();
        for part in [
            "cluster status",
            "cluster status --data-dir",
            "cluster ranges",
        ] {
            assert!(self.run(2, part, &[]).await.unwrap().contains(other));
        }
        let placement = self.run(0, "cluster placement", &[]).await.unwrap();
        assert_eq!(
            placement.matches("dist,inbox,retain").count(),
            3,
            "{placement}"
        );
        let refused = self
            .run(0, "move-leader", &[&range.id, "7"])
            .await
            .unwrap_err();
        assert!(refused.contains("node 7 does not vote"), "{refused}");
        self.run(0, "move-leader", &[&range.id, other])
            .await
            .unwrap();
        until("it leads", async || {
            self.cluster().await.ranges[0].leader.as_ref() == Some(other)
        })
        .await;
    }

    async fn replace_the_first_node(&mut self) {
        let node = self.member(1).await.node;
        let refused = self.run(0, "cluster remove", &[&node]).await.unwrap_err();
        assert!(refused.contains("the node answers"), "{refused}");
        self.stop(1, Signal::KILL).await;
        let removal = self.command(0, "cluster remove", &[&node]).output();
        let removal = timeout(TIMEOUT, removal).await.unwrap().unwrap();
        let said = text(&removal.stderr);
        assert!(removal.status.success(), "{said}");
        assert!(said.contains(&format!("node {node} is removed")), "{said}");
        assert_eq!(text(&removal.stdout), "");
        let cluster = self.cluster().await;
        assert_eq!(cluster.ranges_at_risk, Some(cluster.ranges.len() as u64));
        let status = self.command(0, "cluster status", &[]).output().await;
        assert!(text(&status.unwrap().stderr).contains("would stop if one more node failed"));
        self.run(0, "rotate-key", &[]).await.unwrap();
        self.assert_cannot_join(1, "have another cluster key").await;
        self.add(&[4, 5]).await;
        assert_eq!(self.cluster().await.ranges_at_risk, Some(0));
        let is_spread = async || {
            let Cluster {
                members, ranges, ..
            } = self.cluster().await;
            members.iter().map(|member| member.replicas).sum::<u64>() == 3 * ranges.len() as u64
        };
        until("each range is on three of the four nodes", is_spread).await;
    }

    async fn let_a_node_serve_only_devices(&mut self) {
        let node = self.member(5).await.node;
        for part in ["cluster leave", "cluster stay"] {
            self.run(0, part, &[&node]).await.unwrap();
        }
        self.stop(5, Signal::TERM).await;
        self.start(5, "--roles").await;
        assert!(
            self.cluster()
                .await
                .ranges
                .iter()
                .all(|range| !range.voters.contains(&node))
        );
    }

    async fn lose_all_but_one(&mut self) {
        let lost = [self.member(3).await.node, self.member(4).await.node];
        for machine in [3, 4, 5, 2] {
            self.stop(machine, Signal::KILL).await;
        }
        for (machine, part) in [(2, "--join"), (5, "--roles")] {
            let told = self
                .run(machine, "--lost", &[&lost[0], &lost[1]])
                .await
                .unwrap();
            assert_eq!(told.contains("may be lost"), machine == 2, "{told}");
            self.spawn(machine, part);
        }
        self.settle().await;
        self.publish_through_each_node().await;
        for machine in [5, 2] {
            self.stop(machine, Signal::KILL).await;
        }
        self.run(2, "cluster recover", &[]).await.unwrap();
        self.start(2, "--join").await;
    }
}

impl Drop for Operator {
    #[expect(clippy::print_stderr, reason = "shows why the test has failed")]
    fn drop(&mut self) {
        for machine in self.running.keys().filter(|_| std::thread::panicking()) {
            eprintln!(
                "machine {machine}:\n{}",
                fs::read_to_string(self.log(*machine)).unwrap_or_default()
            );
        }
    }
}

#[tokio::test]
async fn every_command_of_the_page_works_and_no_message_is_lost() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    // A node that was told to leave must still be there when it is told to stay.
    operator.has_short_delays = false;
    operator.start(1, "--init-cluster").await;
    operator
        .keeper()
        .await
        .subscribe("kept/#", QoS::AtLeastOnce)
        .await;
    operator.upgrade().await;
    operator.add(&[2, 3]).await;
    operator.fail_to_start(7).await;
    operator.publish_through_each_node().await;
    operator.run(0, "rotate-key", &[]).await.unwrap();
    operator
        .assert_cannot_join(
            9,
            "does not belong to the cluster that the join token is for",
        )
        .await;
    operator.replace_the_first_node().await;
    // One of the four does not have the tenant.
    operator.publish_through_each_node().await;
    operator.look_and_move_a_leader().await;
    operator.let_a_node_serve_only_devices().await;
    operator.lose_all_but_one().await;

    let mut keeper = operator.keeper().await;
    while !operator.published.is_empty() {
        let arrived = text(&keeper.next().await.payload);
        operator.published.retain(|topic| *topic != arrived);
    }
    assert_eq!(operator.not_run, BTreeSet::new());
}

/// With the package, the operator writes into `node.toml` what the test above gives as options.
#[tokio::test]
async fn a_node_accepts_the_keys_that_the_pages_put_into_its_file() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("node.toml");
    let blocks = [PAGE, SCALE_OUT].map(|page| page.split("```toml\n").skip(1));
    for block in blocks.into_iter().flatten() {
        let (keys, _) = block.split_once("```").unwrap();
        fs::write(&file, format!("data-dir = 'data'\n{keys}")).unwrap();
        let mut node = Command::new(TESSERA);
        node.args(["node", "--print-config", "--config"]).arg(&file);
        let output = node.output().await.unwrap();
        assert!(output.status.success(), "{keys}{}", text(&output.stderr));
    }
}

#[tokio::test]
async fn the_check_before_an_upgrade_refuses_a_level_that_this_version_cannot_hold() {
    let mut node = Command::new(TESSERA);
    node.args([
        "node",
        "--print-config",
        "--data-dir=data",
        "--push-key-file=push.key",
        "--server-key-file=server.key",
        "--cluster-level-max=5",
    ]);
    let output = node.output().await.unwrap();
    assert!(!output.status.success());
    assert!(text(&output.stderr).contains("writes no level below"));
}
