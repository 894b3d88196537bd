//! A node that is a cluster of its own, and may or may not belong to the installation.

use std::fs;
use std::net::{Ipv4Addr, TcpStream};
use std::process::Stdio;

use rustix::process::Signal;
use tessera_test_postgres::Database;
use tokio::process::{Child, Command};

use crate::clients::Login;
use crate::dev::{TESSERA, free_port, kill, until};
use crate::figures::get;
use crate::installation::Installation;

pub(crate) const OTHER_CLUSTER: &str = "the control plane has accepted the cluster";

/// A node that is alone. It is killed when this value is dropped.
pub(crate) struct Node {
    pub(crate) process: Child,
    admin_port: u16,
    pub(crate) device: Login,
}

impl Node {
    /// Its data folder and its log are named after it.
    pub(crate) fn start(
        installation: &Installation,
        name: &str,
        server_key: &str,
        device: &Login,
    ) -> Self {
        let (port, admin_port) = (free_port(), free_port());
        let log = fs::File::create(installation.sandbox.path(&format!("{name}.log")));
        let line = format!(
            "node --init-cluster --log info --data-dir {name} --push-key-file push.key --server-key-file {server_key} \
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
    pub(crate) async fn says(&self, status: u16, text: &str) {
        until(text, async || {
            is_open(self.admin_port) && {
                let (found, body) = get(&format!("127.0.0.1:{}", self.admin_port), "/readyz");
                found == status && body.contains(text)
            }
        })
        .await;
    }

    pub(crate) async fn serves(&self) {
        self.says(200, "ready").await;
        assert!(self.device.is_accepted().await);
    }

    pub(crate) async fn refuses(&self, why: &str) {
        self.says(503, why).await;
        until("the port for devices is closed", async || {
            !is_open(self.device.port)
        })
        .await;
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill(self.process.id().unwrap(), signal);
    }
}

fn is_open(port: u16) -> bool {
    TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok()
}

/// Tells the database that all nodes have been silent for a minute, but for the one that has checked in last.
pub(crate) fn let_a_minute_pass(database: &Database) {
    let statements = "update node_check_ins set regular_since = now() - interval '1 hour';
        update node_check_ins set checked_in_at = now() - interval '1 minute'
        where checked_in_at < (select max(checked_in_at) from node_check_ins)";
    database.sql(statements).unwrap();
}

/// Waits until a node checks in.
pub(crate) async fn next_check_in(database: &Database) {
    let last = || {
        database
            .sql("select max(checked_in_at) from node_check_ins")
            .unwrap()
    };
    let before = last();
    until("a node checks in", async || last() != before).await;
}
