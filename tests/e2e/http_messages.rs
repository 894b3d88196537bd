//! Messages over HTTP: the commands of their page, and a cluster that loses its control plane and a node.

use rumqttc::QoS;
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, kill, text, until};
use crate::pages::follow_in;

/// The page begins where the tutorial does.
const PAGE: [&str; 2] = [
    "```sh\nexport PATH=\"$PWD/target/release:$PATH\"\n```\n",
    include_str!("../../docs/messages-over-http.md"),
];

/// A process that stands still until this is dropped. `dev` would start a killed one again.
struct Stopped(u32);

impl Stopped {
    fn new(pid: u32) -> Self {
        kill(pid, Signal::STOP);
        Self(pid)
    }
}

impl Drop for Stopped {
    fn drop(&mut self) {
        kill(self.0, Signal::CONT);
    }
}

#[tokio::test]
async fn the_commands_of_the_page_work_and_so_does_https() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    follow_in(&sandbox, &PAGE.concat()).await;
    let status = post(
        &dev.ready,
        &dev.ready["https_url"],
        &Login::of(&dev.ready, 0),
        ("t", None),
    )
    .await;
    assert_eq!(status, "200");
    dev.stop().await;
}

/// Of four nodes, three serve a tenant.
#[tokio::test]
async fn a_command_arrives_once_through_any_node_without_the_control_plane_and_after_a_kill() {
    let sandbox = Sandbox::new();
    let mut command = sandbox.command();
    command.args(["--nodes", "4"]);
    let mut dev = sandbox.start_with(command).await;
    let (ready, login, backend) = (
        dev.ready.clone(),
        Login::of(&dev.ready, 0),
        Login::of(&dev.ready, 1),
    );
    let urls = ready["http_urls"].as_array().unwrap();
    let pid = |pid: &Value| u32::try_from(pid.as_u64().unwrap()).unwrap();
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    keeper.subscribe("commands/#", QoS::AtLeastOnce).await;
    drop(keeper);
    // As a backend does it, it repeats a request that has failed on the server's side.
    let send = async |url: &Value, login: &Login, message: (&str, Option<&str>)| {
        until("the node accepts the message", || async {
            let status = post(&ready, url, login, message).await;
            assert!(
                ["200", "000", "503", "504"].contains(&status.as_str()),
                "{status} from {url}"
            );
            status == "200"
        })
        .await;
    };

    let stopped = Stopped::new(pid(&ready["control_pid"]));
    for url in urls {
        send(url, &login, ("commands/first", Some("key"))).await;
    }
    kill(pid(&ready["node_pids"][0]), Signal::KILL);
    for url in &urls[1..] {
        send(url, &login, ("commands/first", Some("key"))).await;
    }
    // `dev` has started the killed node again.
    send(&urls[0], &login, ("commands/second", Some("key"))).await;
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    for topic in ["commands/first", "commands/second"] {
        assert_eq!(keeper.next().await.topic, topic);
    }

    drop((stopped, keeper));
    for url in urls {
        send(url, &backend, ("other", None)).await;
    }
    let name = backend.username.split_once('.').unwrap().1;
    let line = format!("api delete_credential tenant=demo credential={name}");
    let deleted = sandbox.tessera(&line).await;
    assert!(deleted.status.success(), "{}", text(&deleted.stderr));
    for url in urls {
        until("the node refuses the login", || async {
            post(&ready, url, &backend, ("other", None)).await == "401"
        })
        .await;
    }
    dev.stop().await;
}

/// Publishes to a topic, with QoS 2 if there is a key. Returns the status, which is 000 without a response.
async fn post(
    ready: &Value,
    url: &Value,
    login: &Login,
    (topic, key): (&str, Option<&str>),
) -> String {
    let message =
        json!({"topic": topic, "payload": "go", "qos": if key.is_some() { 2 } else { 1 }});
    let mut curl = Command::new("curl");
    curl.args([
        "-s",
        "-o",
        "/dev/null",
        "-w",
        "%{http_code}",
        "--noproxy",
        "*",
    ])
    .args(["--cacert", ready["ca_file"].as_str().unwrap()])
    .args(["-u", &format!("{}:{}", login.username, login.password)])
    .args(["--json", &message.to_string()])
    .args(key.map(|key| format!("-HIdempotency-Key: {key}")))
    .arg(format!("{}/v1/messages", url.as_str().unwrap()));
    text(&curl.output().await.unwrap().stdout)
}
