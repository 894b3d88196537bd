//! Members of a cluster that are started one by one, as operators do.

use std::fs;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::process::Stdio;

use rumqttc::QoS;
use tessera_api_types::HealthProblemKind;
use tessera_sdk::rest::Wait;
use tokio::process::{Child, Command};

use crate::clients::{Login, v311};
use crate::dev::{TESSERA, free_port, migrated_database, until};
use crate::figures::get;
use crate::installation::Installation;

/// A member. Its process is killed when this value is dropped.
struct Member<'a> {
    name: &'a str,
    options: String,
    mqtt_port: u16,
    admin_port: u16,
    cluster_port: u16,
    process: Option<Child>,
}

impl<'a> Member<'a> {
    /// Its data folder and its log are named after it.
    fn start(installation: &Installation, name: &'a str, options: &str) -> Self {
        let mut member = Self::new(name, options);
        member.spawn(installation);
        member
    }

    fn new(name: &'a str, options: &str) -> Self {
        Self {
            name,
            options: options.to_owned(),
            mqtt_port: free_port(),
            admin_port: free_port(),
            cluster_port: free_port(),
            process: None,
        }
    }

    fn spawn(&mut self, installation: &Installation) {
        let Self { name, options, .. } = &*self;
        let line = format!(
            "node --log warning --data-dir {name} --push-key-file push.key --server-key-file server.key --control-url {} \
             --mqtt-listen 127.0.0.1:{} --admin-listen 127.0.0.1:{} --cluster-listen 127.0.0.1:{} {options}",
            installation.url(),
            self.mqtt_port,
            self.admin_port,
            self.cluster_port,
        );
        let log = fs::File::create(installation.sandbox.path(&format!("{name}.log")));
        let mut command = Command::new(TESSERA);
        command.args(line.split(' '));
        command.current_dir(installation.sandbox.path("."));
        command.stdin(Stdio::null()).stderr(log.unwrap());
        self.process = Some(command.kill_on_drop(true).spawn().unwrap());
    }

    async fn kill(&mut self) {
        self.process.take().unwrap().kill().await.unwrap();
    }

    /// Kills the node, and starts it with an empty data folder.
    async fn lose_disk(&mut self, installation: &Installation) {
        if self.process.is_some() {
            self.kill().await;
        }
        fs::remove_dir_all(installation.sandbox.path(self.name)).unwrap();
        self.spawn(installation);
    }

    /// Waits until the node gives this reason, and checks that it has begun no cluster.
    async fn waits_because(&self, installation: &Installation, why: &str) {
        self.logs(installation, why).await;
        assert!(!installation.logged(self.name).contains("this node begins"));
    }

    /// Waits until the node is ready, and `/readyz` has this text.
    async fn says(&self, text: &str) {
        until(text, async || {
            is_open(self.admin_port) && {
                let (status, body) = get(&format!("127.0.0.1:{}", self.admin_port), "/readyz");
                status == 200 && body.contains(text)
            }
        })
        .await;
    }

    /// The options with which other nodes join.
    async fn invite(&self, installation: &Installation) -> String {
        self.says("ready").await;
        let folder = installation.sandbox.path(self.name);
        let line = format!("cluster token --data-dir {}", folder.display());
        let token = installation.tessera(&line).await;
        fs::write(installation.sandbox.path("join.token"), token).unwrap();
        let port = self.cluster_port;
        format!("--join 127.0.0.1:{port} --join-token-file join.token")
    }

    async fn accepts(&self, login: &Login) -> bool {
        self.here(login).is_accepted().await
    }

    fn here(&self, login: &Login) -> Login {
        Login {
            port: self.mqtt_port,
            username: login.username.clone(),
            password: login.password.clone(),
        }
    }

    async fn logs(&self, installation: &Installation, text: &str) {
        until(text, async || installation.logged(self.name).contains(text)).await;
    }
}

fn is_open(port: u16) -> bool {
    TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok()
}

#[tokio::test]
async fn a_node_that_returns_without_the_control_plane_has_what_its_peers_have() {
    let database = migrated_database();
    let (mut installation, stolen) = Installation::start_without_node(&database).await;
    let first = Member::start(&installation, "first", "--init-cluster");
    let join = first.invite(&installation).await;
    let second = Member::start(&installation, "second", &join);
    let mut away = Member::start(&installation, "away", &join);
    second.says("ready").await;
    away.says("ready").await;
    installation.tessera("cluster wait").await;
    installation.tessera("tenant create gone --plan free").await;
    assert!(away.accepts(&stolen).await);

    away.kill().await;
    let rest = installation.rest();
    let deletion = rest.api().delete_tenant("gone").wait(Wait::Committed);
    let deletion = deletion.with_operation().await.unwrap().operation.unwrap();
    let created = installation.tessera("credential create acme new --no-wait -o json");
    let created: serde_json::Value = serde_json::from_slice(&created.await).unwrap();
    let new = Login {
        port: 0,
        username: "acme.new".to_owned(),
        password: created["secret"].as_str().unwrap().to_owned(),
    };
    installation
        .tessera("credential delete acme device --no-wait")
        .await;
    until("a peer has the deletion", async || {
        !first.accepts(&stolen).await
    })
    .await;
    installation.stop_control();
    away.spawn(&installation);
    until("the port is open", async || is_open(away.mqtt_port)).await;
    assert!(!away.accepts(&stolen).await);
    assert!(away.accepts(&new).await);

    // The control plane goes on where the copy has ended.
    installation.start_control().await;
    installation.tessera("credential delete acme new").await;
    until("it is pushed", async || !away.accepts(&new).await).await;
    assert!(!installation.logged("away").contains("another history"));
    let line = format!("operation get {deletion} -o json");
    until("the deletion that it has skipped ends", async || {
        let operation = installation.tessera(&line).await;
        serde_json::from_slice::<serde_json::Value>(&operation).unwrap()["finished_at"].is_string()
    })
    .await;
}

#[tokio::test]
async fn a_node_with_a_wrong_advertised_address_says_so() {
    let database = migrated_database();
    let (installation, _) = Installation::start_without_node(&database).await;
    let silent = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let wrong = format!("--cluster-advertise {}", silent.local_addr().unwrap());
    let mut first = Member::start(&installation, "first", &format!("--init-cluster {wrong}"));
    first.says(&format!("{wrong} seems wrong")).await;

    first.kill().await;
    "--init-cluster".clone_into(&mut first.options);
    first.spawn(&installation);
    let join = first.invite(&installation).await;
    let _second = Member::start(&installation, "second", &format!("{join} {wrong}"));
    until("the log of the node that has joined says so", async || {
        let logged = installation.logged("second");
        logged.contains(&format!("{wrong} seems wrong")) && logged.contains("none calls it")
    })
    .await;
    assert!(!installation.logged("first").contains("seems wrong"));
}

#[tokio::test]
async fn a_node_without_a_quorum_names_the_member_that_it_waits_for() {
    let database = migrated_database();
    let (installation, _) = Installation::start_without_node(&database).await;
    let mut first = Member::start(&installation, "first", "--init-cluster");
    let second = Member::start(&installation, "second", &first.invite(&installation).await);
    second.says("ready").await;
    first.kill().await;
    let awaited = format!("at 127.0.0.1:{}", first.cluster_port);
    let names_it = |text: &str| {
        (text.lines()).any(|line| line.contains("have no quorum") && line.contains(&awaited))
    };
    until("the log and /readyz name it", async || {
        let (_, body) = get(&format!("127.0.0.1:{}", second.admin_port), "/readyz");
        names_it(&body) && names_it(&installation.logged("second"))
    })
    .await;
    until("the tenant is not healthy", async || {
        let health = installation.rest().api().get_tenant_health("acme").await;
        let problems = health.unwrap().problems;
        (problems.iter()).any(|problem| problem.kind == HealthProblemKind::NoQuorum)
    })
    .await;
}

/// Three nodes with the same options, which have not started.
fn founders(installation: &Installation) -> [Member<'static>; 3] {
    fs::write(installation.sandbox.path("join.secret"), "s".repeat(32)).unwrap();
    let mut members = ["first", "second", "third"].map(|name| Member::new(name, ""));
    let addresses = (members.each_ref()).map(|one| format!("127.0.0.1:{}", one.cluster_port));
    for member in &mut members {
        member.options = format!(
            "--join-secret-file join.secret --join {} --founders {}",
            addresses[0],
            addresses.join(",")
        );
    }
    members
}

#[tokio::test]
async fn founders_begin_a_cluster_once_and_another_only_with_permission() {
    let database = migrated_database();
    let (mut installation, login) = Installation::start_without_node(&database).await;
    let [mut first, mut second, mut third] = founders(&installation);
    // The database knows no node, but the third disk could have a cluster.
    first.spawn(&installation);
    second.spawn(&installation);
    let silent = format!("a cluster: 127.0.0.1:{}: ", third.cluster_port);
    first.waits_because(&installation, &silent).await;

    installation.stop_control();
    third.spawn(&installation);
    let unanswered = "the control plane has not said";
    first.waits_because(&installation, unanswered).await;

    installation.start_control().await;
    for member in [&first, &second, &third] {
        member.says("ready").await;
    }
    assert!(third.accepts(&login).await);

    for member in [&mut first, &mut second, &mut third] {
        member.kill().await;
    }
    for member in [&mut first, &mut second, &mut third] {
        member.lose_disk(&installation).await;
    }
    let known = "the control plane knows a former cluster";
    first.waits_because(&installation, known).await;
    let permission = installation.sandbox.path("first/init-cluster");
    fs::create_dir_all(installation.sandbox.path("first")).unwrap();
    fs::write(&permission, "").unwrap();
    until("the third node has joined a new cluster", async || {
        installation.sandbox.path("third/identity").exists()
    })
    .await;
    assert!(!permission.exists());
}

#[tokio::test]
async fn founders_replace_one_lost_disk_by_themselves_and_two_after_a_recovery() {
    let database = migrated_database();
    let (mut installation, login) = Installation::start_without_node(&database).await;
    let mut members = founders(&installation);
    for member in &mut members {
        member.spawn(&installation);
    }
    for member in &members {
        member.says("ready").await;
    }
    installation.tessera("cluster wait").await;
    let mut device = v311::Client::connect(&members[1].here(&login), "device", true).await;
    device.publish("kept", QoS::AtLeastOnce, true, "yes").await;
    drop(device);

    installation.stop_control();
    members[0].lose_disk(&installation).await;
    members[0].logs(&installation, "replaces the former").await;
    installation.start_control().await;
    members[0].says("ready").await;
    installation.tessera("cluster wait").await;

    for member in &mut members {
        member.kill().await;
    }
    let folder = installation.sandbox.path("first");
    let line = format!("cluster recover --yes --data-dir {}", folder.display());
    installation.tessera(&line).await;
    let [first, second, third] = &mut members;
    first.spawn(&installation);
    second.lose_disk(&installation).await;
    third.lose_disk(&installation).await;
    third.says("ready").await;
    let mut device = v311::Client::connect(&third.here(&login), "device", true).await;
    device.subscribe("kept", QoS::AtLeastOnce).await;
    assert_eq!(device.next().await.payload, "yes");
}

#[tokio::test]
async fn a_single_founder_begins_with_permission_and_admits_only_the_present_secret() {
    let database = migrated_database();
    let (installation, _) = Installation::start_without_node(&database).await;
    let write = |file, text: &str| fs::write(installation.sandbox.path(file), text).unwrap();
    write("join.secret", &"a".repeat(32));
    write("next.secret", &"b".repeat(32));
    let mut first = Member::new("first", "");
    let address = format!("127.0.0.1:{}", first.cluster_port);
    // As in the Helm chart, `--join` names a node that does not exist yet.
    let absent = format!("127.0.0.1:{}", free_port());
    first.options = format!("--join-secret-file join.secret --join {absent} --founders {address}");
    first.spawn(&installation);
    first.waits_because(&installation, "fewer than 3").await;
    fs::create_dir_all(installation.sandbox.path("first")).unwrap();
    write("first/init-cluster", "");
    first.says("ready").await;

    let options = format!("--ephemeral --join-secret-file next.secret --join {address}");
    let ephemeral = Member::start(&installation, "ephemeral", &options);
    ephemeral.logs(&installation, "another join secret").await;
    write("join.secret", &"b".repeat(32));
    ephemeral.says("ready").await;
}
