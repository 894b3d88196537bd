//! A bad day in a random order. `PROPTEST_RNG_SEED` chooses it.
//!
//! After each step, no revoked login works, no empty cluster acknowledges a message, and the last good backup is there.

use std::fs;
use std::process::Output;

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rumqttc::QoS;
use serde_json::Value;
use tessera_sdk::rest::Client;
use tessera_test_postgres::shared::TestDatabase;

use super::operator::retained;
use crate::clients::{Login, v311};
use crate::dev::{TESSERA, migrated_database, text, until};
use crate::installation::Installation;
use crate::single_node::{Node, OTHER_CLUSTER, let_a_minute_pass, next_check_in};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    LoseDisk,
    LoseDatabase,
    StrayNode,
    Timer,
    Revoke,
    Restore,
    RestoreTenant,
}

/// One of each way to lose access.
struct Access {
    name: String,
    deleted: Login,
    rotated: Login,
    denied: Login,
    api_key: Value,
}

struct Drill {
    database: TestDatabase,
    installation: Installation,
    node: Node,
    /// Counts the nodes and messages, whose names follow from it.
    number: usize,
    node_name: String,
    lacks_data: bool,
    lacks_database: bool,
    /// Made before the first backup, so that every backup has them.
    valid: Vec<Access>,
    /// With whether the last backup has the revocation.
    revoked: Vec<(Access, bool)>,
    /// The retained message now, and in the last backup.
    state: String,
    saved_state: String,
}

#[tokio::test]
async fn no_order_of_losses_and_restores_undoes_what_is_known() {
    let seed = std::env::var_os("PROPTEST_RNG_SEED")
        .map_or(1, |seed| seed.to_str().unwrap().parse().unwrap());
    let once = [
        Step::LoseDisk,
        Step::LoseDatabase,
        Step::Timer,
        Step::Revoke,
        Step::Restore,
        Step::Restore,
    ];
    let mut steps = [
        &once[..],
        &once,
        &[Step::StrayNode, Step::RestoreTenant, Step::Revoke],
    ]
    .concat();
    steps.shuffle(&mut StdRng::seed_from_u64(seed));
    // Whatever the seed, a node that is younger than a revocation must give it back, also one that was given back before.
    steps.extend([
        Step::Restore,
        Step::Revoke,
        Step::LoseDatabase,
        Step::Restore,
        Step::LoseDisk,
        Step::Timer,
        Step::Restore,
        Step::LoseDatabase,
        Step::Timer,
        Step::Restore,
    ]);
    let mut drill = Drill::start(steps.iter().filter(|step| **step == Step::Revoke).count()).await;
    for step in steps {
        println!("seed {seed}: {step:?}");
        Box::pin(drill.take(step)).await;
        drill.check().await;
    }
}

impl Drill {
    async fn start(revocations: usize) -> Self {
        let database = migrated_database();
        let (installation, device) = Installation::start_without_node(&database).await;
        let node = Node::start(&installation, "first", "server.key", &device);
        node.serves().await;
        let mut drill = Self {
            database,
            installation,
            node,
            number: 0,
            node_name: "first".to_owned(),
            lacks_data: false,
            lacks_database: false,
            valid: Vec::new(),
            revoked: Vec::new(),
            state: String::new(),
            saved_state: String::new(),
        };
        for number in 0..revocations {
            let access = drill.give_access(format!("a{number}")).await;
            drill.valid.push(access);
        }
        drill.take(Step::Timer).await;
        drill
    }

    async fn take(&mut self, step: Step) {
        self.number += 1;
        let is_whole = !self.lacks_data && !self.lacks_database;
        match step {
            Step::LoseDisk => self.lose_disk().await,
            Step::LoseDatabase => {
                self.empty_database();
                self.installation.start_control().await;
                // As by the page that installs Tessera.
                self.run("tenant create acme").await;
                self.lacks_database = true;
            }
            Step::StrayNode if is_whole => self.stray_node().await,
            Step::Timer => self.timer(is_whole).await,
            Step::Revoke if !self.lacks_database => self.revoke().await,
            Step::Restore => self.restore().await,
            Step::RestoreTenant if is_whole => {
                self.run("restore tenant acme --from nightly --newest --yes")
                    .await;
                self.state.clone_from(&self.saved_state);
            }
            Step::StrayNode | Step::Revoke | Step::RestoreTenant => {}
        }
        if self.lacks_data && self.lacks_database {
            // No living part knows the others.
            self.revoked.retain(|(_, is_saved)| *is_saved);
        }
    }

    async fn check(&self) {
        if self.lacks_data {
            if !self.lacks_database {
                self.node.refuses(OTHER_CLUSTER).await;
            }
            return;
        }
        let found = retained(&self.node.device, "state").await;
        assert_eq!(found, [self.state.clone()].into());
        for (access, _) in &self.revoked {
            for login in [&access.deleted, &access.rotated, &access.denied] {
                assert!(
                    !self.at_node(login).is_accepted().await,
                    "{}",
                    login.username
                );
            }
            let client = Client::builder(self.installation.url())
                .api_key(access.api_key["secret"].as_str().unwrap());
            let refused = client.build().unwrap().api().get_tenant("acme").await;
            assert_eq!(refused.unwrap_err().status(), Some(401));
        }
        for access in &self.valid {
            assert!(self.at_node(&access.rotated).is_accepted().await);
        }
    }

    async fn lose_disk(&mut self) {
        self.node.process.kill().await.unwrap();
        self.node_name = format!("node-{}", self.number);
        self.node = Node::start(
            &self.installation,
            &self.node_name,
            "server.key",
            &self.node.device,
        );
        self.lacks_data = true;
        if !self.lacks_database {
            self.node.refuses(OTHER_CLUSTER).await;
            let_a_minute_pass(&self.database);
        }
    }

    fn empty_database(&mut self) {
        self.installation.stop_control();
        self.database.create_anew().unwrap();
    }

    /// A forgotten node runs while the real one restarts.
    async fn stray_node(&mut self) {
        let name = format!("stray-{}", self.number);
        self.node.process.kill().await.unwrap();
        let mut stray = Node::start(&self.installation, &name, "server.key", &self.node.device);
        stray.refuses(OTHER_CLUSTER).await;
        let_a_minute_pass(&self.database);
        self.timer(false).await;
        next_check_in(&self.database).await;
        stray.refuses(OTHER_CLUSTER).await;
        stray.process.kill().await.unwrap();
        self.node = Node::start(
            &self.installation,
            &self.node_name,
            "server.key",
            &self.node.device,
        );
        self.node.serves().await;
    }

    async fn timer(&mut self, is_whole: bool) {
        if is_whole {
            self.state = self.number.to_string();
            let mut writer = v311::Client::connect(&self.node.device, "writer", true).await;
            writer
                .publish("state/a", QoS::AtLeastOnce, true, &self.state)
                .await;
            self.saved_state.clone_from(&self.state);
            self.revoked
                .iter_mut()
                .for_each(|(_, is_saved)| *is_saved = true);
        }
        let backups = || {
            Vec::from_iter(
                fs::read_dir(self.installation.sandbox.path("nightly"))
                    .into_iter()
                    .flatten()
                    .map(|one| one.unwrap().path()),
            )
        };
        let before = backups();
        let ended = self.output("backup all --to nightly --keep 1").await;
        assert_eq!(ended.status.success(), is_whole, "{}", text(&ended.stderr));
        assert_eq!(backups() != before, is_whole);
    }

    async fn give_access(&self, name: String) -> Access {
        let login = async |kind: &str| {
            let created = self
                .run(&format!(
                    "credential create acme {name}-{kind} --everything"
                ))
                .await;
            Login {
                port: 0,
                username: format!("acme.{name}-{kind}"),
                password: created["secret"].as_str().unwrap().to_owned(),
            }
        };
        Access {
            deleted: login("deleted").await,
            rotated: login("rotated").await,
            denied: login("denied").await,
            api_key: self
                .run(&format!("api-key create {name} --role admin"))
                .await,
            name,
        }
    }

    async fn revoke(&mut self) {
        let access = self.valid.pop().unwrap();
        let (name, key) = (&access.name, access.api_key["id"].as_str().unwrap());
        for line in [
            format!("api-key delete {key}"),
            format!("credential delete acme {name}-deleted"),
            format!("credential rotate acme {name}-rotated"),
            format!("credential rotate acme {name}-rotated"),
            format!("policy set acme {name} --deny connect"),
            format!("credential policy acme {name}-denied --policy {name}"),
        ] {
            self.run(&line).await;
        }
        self.revoked.push((access, false));
    }

    async fn restore(&mut self) {
        if std::mem::take(&mut self.lacks_database) {
            self.empty_database();
            self.run("restore database --from nightly --newest --keys-dir .")
                .await;
            // The dump may be only seconds old.
            self.database
                .sql(
                    "update node_check_ins set checked_in_at = checked_in_at - interval '1 minute'",
                )
                .unwrap();
            self.installation.start_control().await;
            if self.lacks_data {
                self.node.refuses(OTHER_CLUSTER).await;
                next_check_in(&self.database).await;
                let_a_minute_pass(&self.database);
            } else {
                self.check().await;
                self.until_followed().await;
            }
        }
        if std::mem::take(&mut self.lacks_data) {
            self.run("restore node --from nightly --newest --yes").await;
            self.node.serves().await;
            self.state.clone_from(&self.saved_state);
            let has_history = async || {
                self.installation
                    .logged(&self.node_name)
                    .contains("history of the configuration is read")
            };
            until("the node has read the history", has_history).await;
        }
    }

    /// Waits until the node has a credential that the restored database has made.
    async fn until_followed(&self) {
        let name = format!("new-{}", self.number);
        let created = self
            .run(&format!(
                "credential create acme {name} --everything --no-wait"
            ))
            .await;
        let login = self.at_node(&Login {
            port: 0,
            username: format!("acme.{name}"),
            password: created["secret"].as_str().unwrap().to_owned(),
        });
        until("the node follows the restored database", || {
            login.is_accepted()
        })
        .await;
    }

    fn at_node(&self, login: &Login) -> Login {
        Login {
            port: self.node.device.port,
            username: login.username.clone(),
            password: login.password.clone(),
        }
    }

    async fn run(&self, line: &str) -> Value {
        let ended = self.output(&format!("{line} -o json")).await;
        assert!(ended.status.success(), "{line}: {}", text(&ended.stderr));
        serde_json::from_slice(&ended.stdout).unwrap_or_default()
    }

    async fn output(&self, line: &str) -> Output {
        let mut command = tokio::process::Command::new(TESSERA);
        command
            .args(line.split(' '))
            .current_dir(self.installation.sandbox.path("."));
        command
            .envs(self.installation.client_environment())
            .env("DATABASE_URL", self.database.url());
        command.output().await.unwrap()
    }
}
