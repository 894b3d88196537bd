//! A node serves devices without the control plane and its database, also after a restart.

use std::fs;
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::Stdio;

use rumqttc::QoS;
use rustix::process::Signal;
use tokio::process::{Child, Command};

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TESSERA, arguments_of, is_running, kill, text, until};

/// Starts only the node of an installation.
pub(crate) async fn start_node(arguments: &[String], log: &Path, port: u16) -> Child {
    let log = fs::OpenOptions::new()
        .create(true)
        .append(true)
        .open(log)
        .unwrap();
    let node = Command::new(TESSERA)
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(log)
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    listens(port).await;
    node
}

pub(crate) async fn listens(port: u16) {
    let listens = || async move { TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok() };
    until("the node listens", listens).await;
}

#[tokio::test]
async fn devices_exchange_messages_while_control_plane_and_postgres_are_paused() {
    let sandbox = Sandbox::with_defaults();
    let mut dev = sandbox.start().await;
    let [_node, control, postgres] = dev.pids();
    let login = Login::of(&dev.ready, 0);
    let mut before = v311::Client::connect(&login, "before", true).await;
    before.subscribe("still/#", QoS::AtLeastOnce).await;
    kill(control, Signal::STOP);
    kill(postgres, Signal::STOP);
    let mut after = v311::Client::connect(&login, "after", true).await;
    after
        .publish("still/here", QoS::AtLeastOnce, false, "yes")
        .await;
    assert_eq!(text(&before.next().await.payload), "yes");
    kill(postgres, Signal::CONT);
    kill(control, Signal::CONT);
    dev.stop().await;
}

#[tokio::test]
async fn node_and_control_plane_outlive_sighup() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let (node, control) = (dev.node_pid(), dev.control_pid());
    let mut device = v311::Client::connect(&Login::of(&dev.ready, 0), "device", true).await;
    device.subscribe("still/#", QoS::AtLeastOnce).await;
    for (pid, log) in [(node, "logs/node.log"), (control, "logs/control.log")] {
        kill(pid, Signal::HUP);
        let log = sandbox.data().join(log);
        let is_logged = || async {
            fs::read_to_string(&log)
                .unwrap()
                .contains("SIGHUP is ignored")
        };
        until("the server has got the signal", is_logged).await;
    }
    device
        .publish("still/here", QoS::AtLeastOnce, false, "yes")
        .await;
    assert_eq!(text(&device.next().await.payload), "yes");
    assert!(sandbox.tessera("whoami").await.status.success());
    assert!(is_running(node) && is_running(control));
    dev.stop().await;
}

#[tokio::test]
async fn a_node_restarts_without_control_plane_and_postgres() {
    let sandbox = Sandbox::with_defaults();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);
    let arguments = arguments_of(dev.node_pid());
    dev.stop().await;

    let log = sandbox.path("node.log");
    for round in ["first", "second"] {
        let mut node = start_node(&arguments, &log, login.port).await;
        let mut publisher = v311::Client::connect(&login, "publisher", true).await;
        publisher
            .publish("kept/a", QoS::AtLeastOnce, false, round)
            .await;
        kill(node.id().unwrap(), Signal::KILL);
        node.wait().await.unwrap();
    }
    let _node = start_node(&arguments, &log, login.port).await;
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    for round in ["first", "second"] {
        assert_eq!(
            text(&keeper.next().await.payload),
            round,
            "a message was lost"
        );
    }
}

#[tokio::test]
async fn after_a_node_was_killed_it_publishes_the_wills_of_clients_that_do_not_reconnect() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut watcher = v311::Client::connect(&login, "watcher", false).await;
    watcher.subscribe("gone/#", QoS::AtLeastOnce).await;
    drop(watcher);
    let arguments = arguments_of(dev.node_pid());
    dev.stop().await;

    let log = sandbox.path("node.log");
    let mut node = start_node(&arguments, &log, login.port).await;
    let _gone = v311::Client::connect_with_will(&login, "gone", "gone/gone", "gone").await;
    let _back = v311::Client::connect_with_will(&login, "back", "gone/back", "back").await;
    kill(node.id().unwrap(), Signal::KILL);
    node.wait().await.unwrap();

    let _node = start_node(&arguments, &log, login.port).await;
    let _back = v311::Client::connect(&login, "back", true).await;
    let mut watcher = v311::Client::connect(&login, "watcher", false).await;
    assert_eq!(text(&watcher.next().await.payload), "gone");
    // The next message is the marker, so the will of `back` was not published.
    watcher
        .publish("gone/marker", QoS::AtLeastOnce, false, "marker")
        .await;
    assert_eq!(text(&watcher.next().await.payload), "marker");
}
