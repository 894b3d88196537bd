//! A node that does not belong to its installation serves no device, and says why.

use std::fs;
use std::net::{Ipv4Addr, TcpStream};
use std::process::Stdio;

use rustix::process::Signal;
use tokio::process::{Child, Command};

use crate::clients::{Login, v311};
use crate::dev::{TESSERA, free_port, kill, migrated_database, until};
use crate::figures::get;
use crate::installation::Installation;

const OTHER_CLUSTER: &str = "the control plane has accepted the cluster";

/// A node that is alone. It is killed when this value is dropped.
struct Node {
    process: Child,
    admin_port: u16,
    device: Login,
}

impl Node {
    /// Its data folder and its log are named after it.
    fn start(installation: &Installation, name: &str, server_key: &str, device: &Login) -> Self {
        let (port, admin_port) = (free_port(), free_port());
        let log = fs::File::create(installation.sandbox.path(&format!("{name}.log")));
        let line = format!(
            "node --init-cluster --log warning --data-dir {name} --push-key-file push.key --server-key-file {server_key} \
             --control-url {} --mqtt-listen 127.0.0.1:{port} --admin-listen 127.0.0.1:{admin_port}",
            installation.url()
        );
        let mut command = Command::new(TESSERA);
        command
            .args(line.split(' '))
            .current_dir(installation.sandbox.path("."));
        command
            .stdin(Stdio::null())
            .stderr(log.unwrap())
            .kill_on_drop(true);
        let (username, password) = (device.username.clone(), device.password.clone());
        Self {
            process: command.spawn().unwrap(),
            admin_port,
            device: Login {
                port,
                username,
                password,
            },
        }
    }

    /// Waits until `/readyz` answers with this status and this text.
    async fn says(&self, status: u16, text: &str) {
        until(text, async || {
            is_open(self.admin_port) && {
                let (found, body) = get(&format!("127.0.0.1:{}", self.admin_port), "/readyz");
                found == status && body.contains(text)
            }
        })
        .await;
    }

    async fn serves(&self) {
        self.says(200, "ready").await;
        assert!(self.device.is_accepted().await);
    }

    async fn refuses(&self, why: &str) {
        self.says(503, why).await;
        until("the port for devices is closed", async || {
            !is_open(self.device.port)
        })
        .await;
    }

    fn signal(&self, signal: Signal) {
        kill(self.process.id().unwrap(), signal);
    }
}

fn is_open(port: u16) -> bool {
    TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok()
}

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
    until("the second cluster is accepted", async || {
        let age = "update node_check_ins set regular_since = now() - interval '1 hour';
            update node_check_ins set checked_in_at = now() - interval '1 minute' where profile ->> 'problem' is null;
            select roster -> 'accepted' ->> 'generation' from cluster_roster";
        database.sql(age).unwrap().trim() != "1"
    })
    .await;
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
