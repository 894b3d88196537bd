//! Members repair damaged files without an operator, and a node without others says what is damaged.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use rumqttc::QoS;
use rustix::process::Signal;
use tessera_test_postgres::Database;
use tokio::net::TcpStream;

use super::Operator;
use crate::clients::v311;
use crate::dev::{TESSERA, migrated_database, text, until};

fn copy(from: &Path, to: &Path) {
    let copied = Command::new("cp")
        .args(["-a", "--sparse=always"])
        .args([from, to])
        .status();
    assert!(copied.unwrap().success());
}

fn damage_a_message(shards: &Path) {
    flip_bits(shards, "kept/0", 1);
}

/// Flips these bits in the first byte of a text, in each state file that has it.
fn flip_bits(shards: &Path, stored: &str, bits: u8) {
    let mut flipped = 0;
    for file in fs::read_dir(shards).unwrap().map(Result::unwrap) {
        if file
            .file_name()
            .to_string_lossy()
            .starts_with("state-inbox")
        {
            let mut bytes = fs::read(file.path()).unwrap();
            for at in 0..bytes.len() {
                if bytes[at] == b'k' && bytes[at..].starts_with(stored.as_bytes()) {
                    bytes[at] ^= bits;
                    flipped += 1;
                }
            }
            fs::write(file.path(), bytes).unwrap();
        }
    }
    assert!(flipped > 0);
}

fn zero_first_block(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes.iter_mut().take(4096).for_each(|byte| *byte = 0);
    fs::write(path, bytes).unwrap();
}

impl Operator {
    async fn with_a_keeper(database: &Database) -> Self {
        let mut operator = Self::new(database).await;
        operator.start(1, "--init-cluster").await;
        operator
            .keeper()
            .await
            .subscribe("kept/#", QoS::AtLeastOnce)
            .await;
        operator
    }

    fn data_dir(&self, machine: u8) -> PathBuf {
        self.installation
            .sandbox
            .path(&format!("machine-{machine}"))
    }

    /// Starts a machine, and waits until it is a new member that votes in place of the former one.
    async fn start_and_await_repair(&mut self, machine: u8, cause: &str) {
        self.spawn(machine, "--join");
        self.await_repair(machine, cause).await;
    }

    /// Waits until a device can log in at a machine. This needs no control plane.
    async fn await_login(&self, machine: u8) {
        let login = &self.running[&machine].1;
        until("a device logs in", async || {
            TcpStream::connect(("127.0.0.1", login.port)).await.is_ok() && login.is_accepted().await
        })
        .await;
    }

    async fn salvage(&self, machine: u8) -> String {
        let line = format!(
            "salvage --data-dir {} --yes",
            self.data_dir(machine).display()
        );
        text(&self.installation.tessera(&line).await)
    }

    async fn await_repair(&mut self, machine: u8, cause: &str) {
        let log = || fs::read_to_string(self.log(machine)).unwrap();
        until("the former member is removed", async || {
            log().contains("replaces the former member")
        })
        .await;
        assert!(log().contains(cause));
        self.settle().await;
        let cluster = self.cluster().await;
        let answering = cluster.members.iter().filter(|member| member.is_reachable);
        let answering = Vec::from_iter(answering.map(|member| member.node.clone()));
        assert_eq!(answering.len(), 3);
        assert!(cluster.ranges.iter().all(|range| range.voters == answering));
        self.publish_through_each_node().await;
    }

    async fn assert_all_arrive_through(&mut self, machine: u8) {
        let mut keeper = v311::Client::connect(&self.running[&machine].1, "keeper", false).await;
        while !self.published.is_empty() {
            let arrived = text(&keeper.next().await.payload);
            self.published.retain(|topic| *topic != arrived);
        }
    }
}

#[tokio::test]
async fn each_member_in_turn_loses_data_and_all_messages_arrive_without_an_operator() {
    let database = migrated_database();
    let mut operator = Operator::with_a_keeper(&database).await;
    operator.add(&[2, 3]).await;
    operator.publish_through_each_node().await;
    operator.settle().await;

    operator.stop(1, Signal::TERM).await;
    damage_a_message(&operator.data_dir(1).join("shards"));
    operator.start_and_await_repair(1, "wrong checksum").await;
    assert!(
        operator
            .data_dir(1)
            .join("set-aside/1/shards/log.redb")
            .exists()
    );

    operator.stop(2, Signal::KILL).await;
    fs::write(operator.data_dir(2).join("shards/log.journal"), "").unwrap();
    operator
        .start_and_await_repair(2, "journal has lost its end")
        .await;

    operator.stop(3, Signal::TERM).await;
    copy(&operator.data_dir(3), &operator.data_dir(4));
    operator.start(3, "--join").await;
    operator
        .assert_cannot_join(4, "this node runs already")
        .await;
    operator.publish_through_each_node().await;
    operator.stop(3, Signal::TERM).await;
    fs::remove_dir_all(operator.data_dir(3)).unwrap();
    fs::rename(operator.data_dir(4), operator.data_dir(3)).unwrap();
    operator
        .start_and_await_repair(3, "restored from a snapshot")
        .await;

    operator.stop(2, Signal::TERM).await;
    fs::remove_dir_all(operator.data_dir(2)).unwrap();
    operator.start_and_await_repair(2, "").await;
    operator.assert_all_arrive_through(1).await;
}

#[tokio::test]
async fn members_with_a_zeroed_file_repair_themselves_and_what_they_set_aside_can_be_read() {
    let database = migrated_database();
    let mut operator = Operator::with_a_keeper(&database).await;
    operator.add(&[2, 3]).await;
    operator.publish_through_each_node().await;
    let set_aside = operator.published.clone();

    // No other node and no control plane has to give it a configuration.
    operator.stop(1, Signal::TERM).await;
    operator.installation.stop_control();
    zero_first_block(&operator.data_dir(1).join("members"));
    operator.spawn(1, "--join");
    operator.await_login(1).await;
    operator.installation.start_control().await;
    operator.await_repair(1, "members is damaged").await;

    for (machine, file) in [(2, "shards/format"), (3, "identity")] {
        operator.stop(machine, Signal::TERM).await;
        zero_first_block(&operator.data_dir(machine).join(file));
        let cause = format!("{file} is damaged");
        operator.start_and_await_repair(machine, &cause).await;
    }
    operator.assert_all_arrive_through(1).await;

    for machine in [1, 2, 3] {
        operator.stop(machine, Signal::KILL).await;
    }
    let former = operator.data_dir(2).join("set-aside/1");
    copy(&former, &operator.data_dir(4));
    assert!(operator.salvage(4).await.contains("`format` was damaged"));
    operator.run(4, "cluster recover", &[]).await.unwrap();
    operator.installation.stop_control();
    operator.spawn(4, "--init-cluster");
    operator.await_login(4).await;
    operator.published = set_aside;
    operator.assert_all_arrive_through(4).await;
}

#[tokio::test]
async fn a_salvage_of_the_routes_loses_no_message_no_subscription_and_no_will() {
    let database = migrated_database();
    let mut operator = Operator::with_a_keeper(&database).await;
    let routes = operator.data_dir(1).join("shards/state-dist-0.redb");
    let faults: [fn(&Path); 2] = [zero_first_block, |path| fs::remove_file(path).unwrap()];
    for fault in faults {
        // So the file has rows that the log has not, and the node's session is not its first.
        operator.stop(1, Signal::TERM).await;
        operator.start(1, "--init-cluster").await;
        operator.publish_through_each_node().await;
        let login = &operator.running[&1].1;
        let _device = v311::Client::connect_with_will(login, "device", "kept/will", "will").await;
        operator.stop(1, Signal::KILL).await;
        fault(&routes);

        operator.salvage(1).await;
        operator.start(1, "--init-cluster").await;
        operator.publish_through_each_node().await;
        operator.published.push("will".to_owned());
        operator.assert_all_arrive_through(1).await;
    }
    assert!(routes.with_extension("redb.damaged").exists());

    operator.publish_through_each_node().await;
    operator.stop(1, Signal::KILL).await;
    fs::write(operator.data_dir(1).join("identity"), [0; 100]).unwrap();
    assert!(operator.salvage(1).await.contains("`identity` was damaged"));
    operator.start(1, "--init-cluster").await;
    operator.assert_all_arrive_through(1).await;
}

#[tokio::test]
async fn the_only_node_starts_with_a_cut_journal_only_after_it_was_salvaged() {
    let database = migrated_database();
    let mut operator = Operator::with_a_keeper(&database).await;
    operator.publish_through_each_node().await;
    operator.stop(1, Signal::KILL).await;
    let journal = operator.data_dir(1).join("shards/log.journal");
    let bytes = fs::read(&journal).unwrap();
    let end = bytes
        .chunks(4096)
        .position(|block| block.starts_with(b"end of"));
    fs::write(&journal, &bytes[..end.unwrap() * 4096]).unwrap();

    let refused = operator.run(1, "--init-cluster", &[]).await.unwrap_err();
    assert!(refused.contains("tessera salvage"), "{refused}");
    let report = operator.salvage(1).await;
    assert!(
        report.contains("the end of the file is missing"),
        "{report}"
    );
    operator.start(1, "--init-cluster").await;
    operator.assert_all_arrive_through(1).await;
}

#[tokio::test]
async fn a_salvage_corrects_a_bit_and_resets_a_tenant_with_worse_damage_only_when_told_to() {
    let database = migrated_database();
    let mut operator = Operator::with_a_keeper(&database).await;
    let shards = operator.data_dir(1).join("shards");
    let salvage = format!(
        "salvage --data-dir {} --yes",
        operator.data_dir(1).display()
    );
    operator.publish_through_each_node().await;
    operator.stop(1, Signal::TERM).await;
    // The payload repeats the topic, and only one of them is to change.
    flip_bits(&shards, "kept/0\0kept/0", 1);
    let report = text(&operator.installation.tessera(&salvage).await);
    assert!(report.contains("can be corrected: 1."), "{report}");
    operator.start(1, "--init-cluster").await;
    operator.assert_all_arrive_through(1).await;

    super::publish(&operator.running[&1].1, "kept/lost").await;
    operator.stop(1, Signal::TERM).await;
    flip_bits(&shards, "kept/", 3);
    let refused = Command::new(TESSERA)
        .args(salvage.split(' '))
        .output()
        .unwrap();
    assert_eq!(refused.status.code(), Some(1));
    assert!(text(&refused.stdout).contains("event log of tenant ten_"));
    assert!(text(&refused.stderr).contains("--reset-tenants"));
    operator
        .installation
        .tessera(&format!("{salvage} --reset-tenants"))
        .await;
    operator.start(1, "--init-cluster").await;
    assert!(!shards.join("lost-tenants").exists());
    // The new session gets neither the former messages nor those of the former subscription.
    let mut keeper = operator.keeper().await;
    keeper.subscribe("new", QoS::AtLeastOnce).await;
    for topic in ["kept/unwanted", "new"] {
        super::publish(&operator.running[&1].1, topic).await;
    }
    assert_eq!(text(&keeper.next().await.payload), "new");
}

#[tokio::test]
async fn a_backup_of_the_only_node_names_the_damaged_tenant_and_has_the_others() {
    let database = migrated_database();
    let mut operator = Operator::with_a_keeper(&database).await;
    operator.json("tenant create intact").await;
    operator.publish_through_each_node().await;
    let series = operator.installation.sandbox.path("nightly");
    let all = format!(
        "backup all --keep 1 --to {} --database-url {}",
        series.display(),
        database.url()
    );
    let complete = operator.json(&all).await;
    operator.stop(1, Signal::TERM).await;
    damage_a_message(&operator.data_dir(1).join("shards"));
    operator.start(1, "--init-cluster").await;

    let mut scheduled = tokio::process::Command::new(TESSERA);
    scheduled
        .args(all.split(' '))
        .envs(operator.installation.client_environment());
    assert_eq!(scheduled.output().await.unwrap().status.code(), Some(1));
    // The incomplete backup is kept, but does not push the complete one out.
    assert_eq!(fs::read_dir(&series).unwrap().count(), 2);
    let check = format!("backup check --newest --from {}", series.display());
    assert_eq!(operator.json(&check).await, complete);

    let place = operator.installation.sandbox.path("backup");
    let mut backup = tokio::process::Command::new(TESSERA);
    backup.args(["backup", "node", "--to"]).arg(&place);
    let ended = backup
        .envs(operator.installation.client_environment())
        .output()
        .await
        .unwrap();
    assert_eq!(ended.status.code(), Some(1));
    let errors = text(&ended.stderr);
    assert!(
        errors.contains("stored data is damaged") && errors.contains("unavailable tenant ten_"),
        "{errors}"
    );
    let restored = operator
        .json(&format!("restore node --from {} --yes", place.display()))
        .await;
    assert_eq!(
        Vec::from_iter(
            restored
                .as_array()
                .unwrap()
                .iter()
                .map(|tenant| &tenant["slug"])
        ),
        ["intact"]
    );
}
