//! Restarts after processes or `dev` itself were killed. At the end no process and no file remains.

use std::io::Write as _;
use std::net::TcpStream;

use rumqttc::QoS;
use rustix::process::Signal;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, is_running, kill, processes_of, text, until};
use crate::figures::admin_address;

#[tokio::test]
async fn a_killed_process_is_restarted_and_the_ready_file_is_updated() {
    let sandbox = Sandbox::with_defaults();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);
    for at in [0, 2, 1] {
        let before = dev.ready.clone();
        let pids = dev.pids();
        kill(pids[at], Signal::KILL);
        dev.until_ready_again(&before).await;
        let now = dev.pids();
        assert!(
            !is_running(pids[at]) && is_running(now[at]),
            "{}",
            dev.stderr()
        );
        assert_eq!(before["credentials"], dev.ready["credentials"]);

        let mut publisher = v311::Client::connect(&login, "publisher", true).await;
        publisher
            .publish("kept/a", QoS::AtLeastOnce, false, &at.to_string())
            .await;
        let quotas = sandbox.tessera("quota get demo -o json").await;
        assert!(quotas.status.success(), "{}", text(&quotas.stderr));
    }
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    for at in ["0", "2", "1"] {
        assert_eq!(text(&keeper.next().await.payload), at, "a message was lost");
    }
    dev.signal(Signal::INT);
    assert!(dev.ended().await.success());
    assert_eq!(processes_of(&sandbox.data()), [] as [String; 0]);
}

#[tokio::test]
async fn after_dev_was_killed_the_next_start_ends_its_processes_and_keeps_the_data() {
    let sandbox = Sandbox::with_defaults();
    // Without `setpriv`, PostgreSQL continues to run until the next start.
    let mut command = sandbox.command();
    command.env("PATH", sandbox.path("no programs"));
    let mut dev = sandbox.start_with(command).await;
    let login = Login::of(&dev.ready, 0);
    let mut publisher = v311::Client::connect(&login, "publisher", true).await;
    publisher
        .publish("kept", QoS::AtLeastOnce, true, "retained")
        .await;
    let (before, previous) = (dev.ready.clone(), dev.pids());
    dev.signal(Signal::KILL);
    dev.ended().await;
    assert!(is_running(previous[2]), "PostgreSQL still runs");

    let mut dev = sandbox.start().await;
    assert!(
        previous.into_iter().all(|pid| !is_running(pid)),
        "{}",
        dev.stderr()
    );
    assert!(
        dev.stderr()
            .contains("ended the postgres process of an earlier start"),
        "{}",
        dev.stderr()
    );
    for same in [
        "api_url",
        "mqtt_port",
        "credentials",
        "tenant_api_key",
        "platform_api_key",
    ] {
        assert_eq!(dev.ready[same], before[same], "{same}");
    }
    let mut reader = v311::Client::connect(&login, "reader", true).await;
    reader.subscribe("kept", QoS::AtLeastOnce).await;
    assert_eq!(text(&reader.next().await.payload), "retained");

    // With `setpriv`, all processes end without another start.
    let pids = dev.pids();
    dev.signal(Signal::KILL);
    dev.ended().await;
    until("all children have ended", || async {
        pids.into_iter().all(|pid| !is_running(pid))
    })
    .await;
    assert_eq!(processes_of(&sandbox.data()), [] as [String; 0]);
}

/// Clients that send half a request must not delay the stop. A process that takes longer than 10 s is killed.
#[tokio::test]
async fn incomplete_requests_do_not_delay_the_stop() {
    let sandbox = Sandbox::with_defaults();
    let mut dev = sandbox.start().await;
    let api = format!("127.0.0.1:{}", sandbox.api_port);
    let addresses = [api, admin_address(&dev)];
    let halves = [
        "",
        "GET /readyz HTTP/1.1\r\nHost: h",
        "POST /v1/tenants HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nhalf",
    ];
    let send = |address: &String, half: &str| {
        let mut client = TcpStream::connect(address).unwrap();
        client.write_all(half.as_bytes()).unwrap();
        client
    };
    let clients = addresses
        .iter()
        .flat_map(|to| halves.map(|half| send(to, half)));
    let _waiting: Vec<TcpStream> = clients.collect();
    dev.stop().await;
    for process in ["node", "control"] {
        let log = sandbox.data().join(format!("logs/{process}.log"));
        let log = std::fs::read_to_string(log).unwrap();
        assert!(
            log.ends_with("stopped\n"),
            "the {process} was killed: {log}"
        );
    }
}

#[tokio::test]
async fn an_ephemeral_dev_removes_its_folder() {
    let sandbox = Sandbox::with_defaults();
    let temporary = sandbox.path("tmp");
    std::fs::create_dir(&temporary).unwrap();
    let ephemeral = || {
        let mut command = tokio::process::Command::new(crate::dev::TESSERA);
        command
            .args(["dev", "--ephemeral", "--ready-file"])
            .arg(sandbox.path("ready.json"))
            .args(["--mqtt-port", &sandbox.mqtt_port.to_string()])
            .args(["--api-port", &sandbox.api_port.to_string()])
            .env("TMPDIR", &temporary)
            .env_remove("DATABASE_URL")
            .kill_on_drop(true);
        command
    };
    let mut killed = sandbox.start_with(ephemeral()).await;
    killed.signal(Signal::KILL);
    killed.ended().await;
    let mut dev = sandbox.start_with(ephemeral()).await;
    // The folder of the killed one was removed.
    assert_eq!(std::fs::read_dir(&temporary).unwrap().count(), 1);
    let login = Login::of(&dev.ready, 0);
    v311::Client::connect(&login, "guest", true).await;
    dev.stop().await;
    assert_eq!(std::fs::read_dir(&temporary).unwrap().count(), 0);
    assert_eq!(processes_of(&temporary), [] as [String; 0]);
}
