//! An operator who follows `docs/backup.md`, and the tenant `acme` with something of every kind that a backup has.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use rumqttc::QoS;
use serde_json::Value;
use tokio::process::Command;
use tokio::time::timeout;

use super::s3::{KEY_ID, S3};
use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TESSERA, TIMEOUT, text};

const PAGE: &str = include_str!("../../../docs/backup.md");

/// Messages in the queue of the client `away`. They need several pages.
pub(super) const QUEUED: usize = 140;

/// The commands of the page.
pub(super) fn commands() -> impl Iterator<Item = &'static str> {
    PAGE.lines()
        .filter_map(|line| line.strip_prefix("tessera "))
}

pub(super) struct Operator<'a> {
    pub(super) sandbox: &'a Sandbox,
    /// Stands for `/var/backups/tessera`.
    pub(super) backups: &'a Path,
    pub(super) s3: Option<&'a S3>,
}

impl Operator<'_> {
    /// Runs a command that must succeed. Returns what it prints.
    pub(super) async fn run(&self, line: &str) -> Value {
        self.run_within(TIMEOUT, line).await
    }

    /// The same for a command that may need longer.
    pub(super) async fn run_within(&self, limit: Duration, line: &str) -> Value {
        let mut command = self.command(&format!("{line} -o json"));
        let output = timeout(limit, command.output()).await.unwrap().unwrap();
        assert!(output.status.success(), "{line}: {}", text(&output.stderr));
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }

    /// Runs a command that must fail with this text.
    pub(super) async fn is_refused(&self, line: &str, why: &str) {
        let output = self.output(line).await;
        let error = text(&output.stderr);
        assert!(
            !output.status.success() && error.contains(why),
            "{line}: {error}"
        );
    }

    pub(super) async fn output(&self, line: &str) -> Output {
        timeout(TIMEOUT, self.command(line).output())
            .await
            .unwrap()
            .unwrap()
    }

    pub(super) fn command(&self, line: &str) -> Command {
        let endpoint = self.s3.map_or("", |s3| &s3.endpoint);
        let line = line.replace("/var/backups/tessera", self.backups.to_str().unwrap());
        let line = line.replace("https://s3.example.com", endpoint);
        let mut command = Command::new(TESSERA);
        command.args(line.split(' ')).env_clear();
        command.current_dir(self.backups);
        command.env("PATH", std::env::var_os("PATH").unwrap());
        command.env("TESSERA_CONTEXT", self.sandbox.data().join("dev.json"));
        if self.s3.is_some() {
            command.envs([
                ("AWS_ACCESS_KEY_ID", KEY_ID),
                ("AWS_SECRET_ACCESS_KEY", "secret"),
            ]);
        }
        command.stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    /// Creates a credential of `acme`.
    pub(super) async fn login(&self, name_and_options: &str) -> Login {
        self.login_to("acme", name_and_options).await
    }

    pub(super) async fn login_to(&self, tenant: &str, name_and_options: &str) -> Login {
        let created = self
            .run(&format!("credential create {tenant} {name_and_options}"))
            .await;
        Login {
            port: self.sandbox.mqtt_port,
            username: created["mqtt_username"].as_str().unwrap().to_owned(),
            password: created["secret"].as_str().unwrap().to_owned(),
        }
    }

    /// Creates the tenant `acme`, and returns the login of its device.
    pub(super) async fn create_acme(&self) -> Login {
        for line in [
            "tenant create acme --plan enterprise",
            "tenant label acme stage=live",
            "tenant set acme queue_overflow=refuse_publisher",
            "quota set acme connections=77",
            "policy set acme device --allow publish=# --allow publish_retained=# --allow subscribe=# --allow subscribe_shared=# --allow will=#",
            "api-key create shop --tenant acme",
        ] {
            self.run(line).await;
        }
        let device = self
            .login("sensor --policy device --label site=north")
            .await;
        self.run("credential rotate acme sensor").await;
        for (client, filter) in [("away", "queued/#"), ("worker", "$share/workers/jobs")] {
            let mut session = v311::Client::connect(&device, client, false).await;
            session.subscribe(filter, QoS::ExactlyOnce).await;
            self.run(&format!("client disconnect acme {client}")).await;
        }
        let mut publisher = v311::Client::connect(&device, "publisher", false).await;
        for number in 0..QUEUED {
            let qos = [QoS::AtLeastOnce, QoS::ExactlyOnce][number % 2];
            publisher
                .publish("queued/a", qos, false, &number.to_string())
                .await;
        }
        publisher
            .publish("jobs", QoS::AtLeastOnce, false, "job")
            .await;
        publisher
            .publish("state/door", QoS::AtLeastOnce, true, "open")
            .await;
        let purged = self.login("purged --everything").await;
        let mut purged = v311::Client::connect(&purged, "purged", true).await;
        purged
            .publish("state/purged", QoS::AtLeastOnce, true, "purged")
            .await;
        self.run("credential delete acme purged --purge-messages")
            .await;
        device
    }

    /// All that the REST API shows of the configuration of `acme`, without what a restore changes.
    pub(super) async fn config(&self) -> Vec<Value> {
        let mut shown = Vec::new();
        for line in [
            "tenant get acme",
            "credential list acme",
            "policy list acme",
            "api-key --tenant acme list",
        ] {
            shown.push(without_versions(self.run(line).await));
        }
        let quotas = self.run("quota get acme").await;
        assert!(quotas.to_string().contains(":77"), "{quotas}");
        shown
    }

    /// The files that the nodes keep for backups.
    pub(super) fn files_on_nodes(&self) -> usize {
        let nodes = fs::read_dir(self.sandbox.data()).unwrap();
        let folders =
            nodes.filter_map(|node| fs::read_dir(node.unwrap().path().join("backups")).ok());
        let counts: Vec<usize> = folders.map(Iterator::count).collect();
        assert!(!counts.is_empty(), "no node has a folder for backups");
        counts.iter().sum()
    }
}

/// Takes all that [`Operator::create_acme`] has stored, and checks that there is nothing else.
pub(super) async fn take_everything(device: &Login) {
    // The messages that this adds show that the routes work, and that they do not overwrite restored messages.
    let mut publisher = v311::Client::connect(device, "publisher", false).await;
    publisher
        .publish("queued/a", QoS::ExactlyOnce, false, "new")
        .await;
    publisher
        .publish("jobs", QoS::AtLeastOnce, false, "new job")
        .await;
    let mut away = v311::Client::connect(device, "away", false).await;
    for expected in (0..QUEUED)
        .map(|number| number.to_string())
        .chain(["new".to_owned()])
    {
        assert_eq!(text(&away.next().await.payload), expected);
    }
    let mut worker = v311::Client::connect(device, "worker", false).await;
    for expected in ["job", "new job"] {
        assert_eq!(text(&worker.next().await.payload), expected);
    }
    assert_eq!(
        retained(device, "state").await,
        BTreeSet::from(["open".to_owned()])
    );
}

/// The payloads of the retained messages below a topic.
pub(super) async fn retained(device: &Login, topic: &str) -> BTreeSet<String> {
    let mut reader = v311::Client::connect(device, "reader", true).await;
    reader
        .subscribe(&format!("{topic}/#"), QoS::AtLeastOnce)
        .await;
    // Retained messages come before what is published next.
    reader.publish(topic, QoS::AtLeastOnce, false, "end").await;
    let mut found = BTreeSet::new();
    loop {
        let message = reader.next().await;
        if !message.retain {
            return found;
        }
        found.insert(text(&message.payload));
    }
}

fn without_versions(value: Value) -> Value {
    const CHANGED: [&str; 7] = [
        "id",
        "tenant",
        "revision",
        "config_revision",
        "created_at",
        "updated_at",
        "last_used_at",
    ];
    if let Value::Array(items) = value {
        return items.into_iter().map(without_versions).collect();
    }
    let Value::Object(members) = value else {
        return value;
    };
    let kept = members
        .into_iter()
        .filter(|(name, _)| !CHANGED.contains(&name.as_str()));
    kept.map(|(name, value)| (name, without_versions(value)))
        .collect()
}
