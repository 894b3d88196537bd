//! `tessera tenant spread`. `TESSERA_TEST_SESSIONS=10000` runs it with so many sessions, and on three nodes.

use std::process::Stdio;

use futures_util::{StreamExt as _, stream};
use rumqttc::QoS;
use rustix::process::Signal;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use super::operator::Operator;
use super::{BACKUP_TENANT, RESTORE_TENANT, operator};
use crate::clients::{Login, v5, v311::Client};
use crate::cluster;
use crate::dev::{Dev, Sandbox, TIMEOUT, kill, text};

const SPREAD: &str = "tenant spread acme";
const EVENTS: &str = "events list acme --client-id online";
const SESSIONS_VARIABLE: &str = "TESSERA_TEST_SESSIONS";
const QOS: QoS = QoS::AtLeastOnce;

#[tokio::test]
async fn a_tenant_becomes_spread_through_a_kill_and_loses_nothing() {
    assert!(include_str!("../../../docs/scale-out.md").contains(SPREAD));
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = match std::env::var_os(SESSIONS_VARIABLE) {
        Some(_) => cluster::start(&sandbox).await,
        None => sandbox.start().await,
    };
    let operator = operator(&sandbox, backups.path());
    operator.run("tenant create acme --plan enterprise").await;
    let login = operator.login("sensor").await;
    let mut online = fill(&login).await;
    let limit = TIMEOUT * session_count().div_ceil(1_000);
    operator.run_within(limit, BACKUP_TENANT).await;
    let events = operator.run(EVENTS).await;
    leave_wills(&login).await;

    kill_while_loading(&operator, &mut dev).await;
    online.until_disconnected().await;
    assert_eq!(operator.run_within(limit, SPREAD).await["spread"], true);
    let kept = operator.run(EVENTS).await;
    assert_eq!(kept[0]["cursor"], events[0]["cursor"]);
    assert_eq!(kept[1]["type"], "tessera.client.disconnected.v1");
    expect_wills(&login).await;

    let mut publisher = Client::connect(&login, "publisher", true).await;
    publisher.publish("all", QOS, false, "after").await;
    for_each_device(&login, async |name, device| {
        for expected in [name, &large(), "will", "after"] {
            assert!(
                text(&device.next().await.payload) == expected,
                "{name} lacks {expected:.20}"
            );
        }
    })
    .await;
    let mut worker = Client::connect(&login, "worker", false).await;
    assert_eq!(text(&worker.next().await.payload), "job");
    worker.subscribe("state/#", QOS).await;
    assert_eq!(text(&worker.next().await.payload), "open");

    // A backup from before the conversion is still of use.
    operator.run_within(limit, RESTORE_TENANT).await;
    let mut device = Client::connect(&login, "device-0", false).await;
    assert_eq!(text(&device.next().await.payload), "device-0");
    dev.stop().await;
}

/// A payload that is stored in parts if it goes to many queues.
fn large() -> String {
    "x".repeat(17_000)
}

/// Returns a connected client with a will.
async fn fill(login: &Login) -> Client {
    for_each_device(login, async |name, device| {
        device.subscribe("all", QOS).await;
        device.subscribe(name, QOS).await;
    })
    .await;
    let mut worker = Client::connect(login, "worker", false).await;
    worker.subscribe("$share/workers/jobs", QOS).await;
    drop(worker);
    let mut publisher = Client::connect_with_will(login, "online", "all", "will").await;
    for name in device_names() {
        publisher.publish(&name, QOS, false, &name).await;
    }
    publisher.publish("all", QOS, false, &large()).await;
    publisher.publish("jobs", QOS, false, "job").await;
    publisher.publish("state/door", QOS, true, "open").await;
    publisher
}

/// The will of `soon` becomes due at some point of the conversion, and the others outlast it.
async fn leave_wills(login: &Login) {
    let mut watcher = Client::connect(login, "watcher", false).await;
    watcher.subscribe("wills", QOS).await;
    for (name, delay_seconds) in [("back", 86_400), ("late", 86_400), ("soon", 3)] {
        v5::Client::connect_with_will(login, name, "wills", delay_seconds).await;
    }
}

async fn expect_wills(login: &Login) {
    let mut watcher = Client::connect(login, "watcher", false).await;
    assert_eq!(text(&watcher.next().await.payload), "soon");
    v5::Client::resume(login, "back").await;
    // A clean start ends the delay of a will that was not cancelled.
    for name in ["back", "late"] {
        v5::Client::connect(login, name).await;
    }
    assert_eq!(text(&watcher.next().await.payload), "late");
}

fn session_count() -> u32 {
    let given = std::env::var_os(SESSIONS_VARIABLE);
    given.map_or(90, |count| count.to_str().unwrap().parse().unwrap())
}

fn device_names() -> impl Iterator<Item = String> {
    (0..session_count()).map(|number| format!("device-{number}"))
}

async fn for_each_device(login: &Login, visit: impl AsyncFn(&str, &mut Client)) {
    let connect =
        async |name: String| visit(&name, &mut Client::connect(login, &name, false).await).await;
    let visits = stream::iter(device_names().map(connect));
    visits.buffer_unordered(32).count().await;
}

/// Kills the command, a node and the control plane, and waits until the servers are back.
async fn kill_while_loading(operator: &Operator<'_>, dev: &mut Dev) {
    let mut command = operator
        .command(SPREAD)
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(command.stderr.take().unwrap()).lines();
    let mut printed = String::new();
    while !printed.contains("loading the partitions") {
        let line = lines.next_line().await.unwrap();
        printed += &line.unwrap_or_else(|| panic!("the command has ended: {printed}"));
    }
    command.kill().await.unwrap();
    // Even a device whose credential the node lacks gets no refusal, at which it might give up.
    operator
        .is_refused("pub -u acme.unknown -P any a b", "closed the connection")
        .await;
    for operation in ["delete_client", "drop_queued_messages"] {
        let line = format!("api {operation} tenant=acme client_id=device-0");
        operator.is_refused(&line, "is becoming spread").await;
    }
    let (node, control) = (dev.node_pid(), dev.control_pid());
    kill(node, Signal::KILL);
    kill(control, Signal::KILL);
    while dev.node_pid() == node || dev.control_pid() == control {
        dev.until_ready_again(&dev.ready.clone()).await;
    }
}
