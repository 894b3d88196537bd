//! Metrics of tenants, the log as JSON, and traces.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::sync::mpsc;

use rumqttc::QoS;
use serde_json::Value;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TESSERA, TIMEOUT, text, until};
use crate::figures::{admin_address, get};

/// Tenants that are added to those of `dev`.
const MORE_TENANTS: usize = 20;
const TRACE_ID: &str = "0123456789abcdef";

#[tokio::test]
async fn a_tenant_reads_its_metrics_and_more_tenants_add_no_series_to_a_node() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut devices = vec![busy_device(&login).await];
    let before = series(&admin_address(&dev));
    for number in 0..MORE_TENANTS {
        json(&sandbox, &format!("tenant create more-{number}")).await;
        let made = json(&sandbox, &format!("credential create more-{number} device")).await;
        let login = Login {
            port: login.port,
            username: format!("more-{number}.device"),
            password: made["secret"].as_str().unwrap().to_owned(),
        };
        devices.push(busy_device(&login).await);
    }
    assert_eq!(series(&admin_address(&dev)), before);
    let accepted = format!(
        "{{proto=\"3.1.1\",reason=\"success\",result=\"accepted\"}} {}\n",
        devices.len()
    );
    let (_, page) = get(&admin_address(&dev), "/metrics");
    assert!(page.contains(&accepted), "{page}");

    let key = dev.ready["tenant_api_key"].as_str().unwrap();
    let own = format!("tenant metrics demo --api-key {key}");
    let connected = "tessera_tenant_quota_usage{quota=\"connections\",tenant=\"demo\"} 1\n";
    until("the tenant sees its device", || async {
        text(&sandbox.tessera(&own).await.stdout).contains(connected)
    })
    .await;
    let foreign = sandbox.tessera(&own.replace("demo", "more-0")).await;
    assert_eq!(foreign.status.code(), Some(4), "{foreign:?}");
    dev.stop().await;
}

#[tokio::test]
async fn messages_commits_and_changes_are_timed() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut stored = v311::Client::connect(&login, "stored", false).await;
    stored.subscribe("private/#", QoS::AtLeastOnce).await;
    let mut device = busy_device(&login).await;
    stored.next().await;
    device.publish("nobody", QoS::AtLeastOnce, false, "x").await;
    let (_, page) = get(&admin_address(&dev), "/metrics");
    for (series, count) in [
        ("mqtt_publish_ack_seconds_count", 2),
        ("mqtt_publish_ack_seconds_bucket{le=\"+Inf\"}", 2),
        ("mqtt_deliver_seconds_count{path=\"transient\"}", 1),
        ("mqtt_deliver_seconds_count{path=\"persistent\"}", 1),
        ("raft_commit_seconds_count{kind=\"retain\"}", 0),
        ("raft_leader_changes_total{kind=\"inbox\"}", 0),
    ] {
        let line = format!("tessera_{series} {count}\n");
        assert!(page.contains(&line), "{line}{page}");
    }
    assert!(!page.contains("commit_seconds_count{kind=\"inbox\"} 0\n"));

    json(&sandbox, "tenant create timed").await;
    until("the control plane has timed the change", || async {
        let page = text(&sandbox.tessera("platform metrics").await.stdout);
        let count = "tessera_config_propagation_seconds_count";
        page.contains(count) && !page.contains(&format!("{count} 0\n"))
    })
    .await;
    dev.stop().await;
}

#[tokio::test]
async fn both_servers_send_traces_and_log_as_json() {
    let (collector, sandbox) = (Collector::start(), Sandbox::new());
    let mut command = sandbox.command();
    command.env("TESSERA_LOG_FORMAT", "json");
    command
        .env("TESSERA_TRACES_URL", &collector.url)
        .env("NO_PROXY", "127.0.0.1");
    let mut dev = sandbox.start_with(command).await;
    let tenant = json(&sandbox, "tenant get demo").await;
    let tenant = tenant["id"].as_str().unwrap();
    let _device = busy_device(&Login::of(&dev.ready, 0)).await;
    let parent: String = TRACE_ID.bytes().map(|byte| format!("{byte:02x}")).collect();
    let mut asked = Command::new("curl");
    asked.args([
        "-sS",
        "--noproxy",
        "*",
        "-H",
        &format!("traceparent: 00-{parent}-00000000000000ff-01"),
    ]);
    asked.arg(format!(
        "{}/healthz",
        dev.ready["api_url"].as_str().unwrap()
    ));
    assert!(asked.output().unwrap().status.success());

    // Protocol Buffers has texts and ids as they are.
    let of_control = [
        "GET /v1/tenants/{tenant}",
        "http.response.status_code",
        tenant,
        TRACE_ID,
    ];
    let of_node = [
        "connect",
        "subscribe",
        "messaging.system",
        "success",
        tenant,
    ];
    let sent = collector.until([
        ("tessera-control", &of_control[..]),
        ("tessera-node", &of_node[..]),
    ]);
    assert!(
        !sent.contains("private"),
        "a topic or a client identifier was sent"
    );
    dev.stop().await;

    for (server, message) in [("node", "configuration applied"), ("control", "request")] {
        let log =
            std::fs::read_to_string(sandbox.data().join(format!("logs/{server}.log"))).unwrap();
        let lines = log.lines().map(|line| serde_json::from_str(line).unwrap());
        let lines: Vec<Value> = lines.collect();
        let is_it = |line: &Value| line["message"] == message && line["level"] == "INFO";
        assert!(lines.iter().any(is_it), "{log}");
        assert!(lines.iter().all(|line| line["level"] != "DEBUG"), "{log}");
    }
}

#[tokio::test]
async fn a_collector_that_is_down_is_logged_and_devices_are_served() {
    let sandbox = Sandbox::new();
    let mut command = sandbox.command();
    let nobody = format!("http://127.0.0.1:{}/v1/traces", crate::dev::free_port());
    command
        .env("TESSERA_TRACES_URL", nobody)
        .env("NO_PROXY", "127.0.0.1");
    let mut dev = sandbox.start_with(command).await;
    let login = Login::of(&dev.ready, 0);
    drop(busy_device(&login).await);
    let log = || std::fs::read_to_string(sandbox.data().join("logs/node.log")).unwrap();
    until("the node warns", || async {
        log().contains("the collector takes no spans")
    })
    .await;
    drop(busy_device(&login).await);
    dev.stop().await;
}

#[test]
fn wrong_options_for_traces_are_refused_at_the_start() {
    for (options, why) in [
        ("--traces-url 127.0.0.1:4318", "must begin with http://"),
        (
            "--traces-url http://127.0.0.1:4318 --traces-percent 101",
            "the most is 100",
        ),
    ] {
        let line = format!("control --data-dir none --database-url none {options}");
        let output = Command::new(TESSERA)
            .args(line.split(' '))
            .output()
            .unwrap();
        assert!(text(&output.stderr).contains(why), "{output:?}");
    }
}

/// A device that has subscribed, and has sent and received a message.
async fn busy_device(login: &Login) -> v311::Client {
    let mut device = v311::Client::connect(login, "private-device", true).await;
    device.subscribe("private/#", QoS::AtLeastOnce).await;
    device
        .publish("private/1", QoS::AtLeastOnce, false, "x")
        .await;
    device.next().await;
    device
}

async fn json(sandbox: &Sandbox, line: &str) -> Value {
    let output = sandbox.tessera(&format!("{line} -o json")).await;
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// The series on a node's page, without their values.
fn series(address: &str) -> BTreeSet<String> {
    let (_, page) = get(address, "/metrics");
    let samples = page.lines().filter(|line| !line.starts_with('#'));
    samples
        .map(|line| line.rsplit_once(' ').unwrap().0.to_owned())
        .collect()
}

/// Takes requests of OTLP over HTTP.
struct Collector {
    url: String,
    bodies: mpsc::Receiver<String>,
}

impl Collector {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/v1/traces", listener.local_addr().unwrap());
        let (sender, bodies) = mpsc::sync_channel(64);
        std::thread::spawn(move || {
            let mut bodies = listener
                .incoming()
                .map(|stream| take_request(&stream.unwrap()));
            bodies.try_for_each(|body| sender.send(body))
        });
        Self { url, bodies }
    }

    /// Waits until each service has sent its texts, and returns all that was sent.
    fn until(self, expected: [(&str, &[&str]); 2]) -> String {
        let mut bodies: Vec<String> = Vec::new();
        for (service, texts) in expected {
            for text in texts {
                while !bodies
                    .iter()
                    .any(|body| body.contains(service) && body.contains(text))
                {
                    let body = self.bodies.recv_timeout(TIMEOUT);
                    assert!(
                        body.is_ok() && bodies.len() < 64,
                        "{service} has not sent {text}"
                    );
                    bodies.extend(body);
                }
            }
        }
        bodies.concat()
    }
}

fn take_request(mut stream: &TcpStream) -> String {
    let mut reader = BufReader::new(stream);
    let lines = reader.by_ref().lines().map(Result::unwrap);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    assert_eq!(head[0], "POST /v1/traces HTTP/1.1");
    let header = |name| {
        head.iter()
            .find_map(|line| line.strip_prefix(name))
            .unwrap()
    };
    assert_eq!(header("content-type: "), "application/x-protobuf");
    let mut body = vec![0; header("content-length: ").parse().unwrap()];
    reader.read_exact(&mut body).unwrap();
    let answer = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
    stream.write_all(answer).unwrap();
    String::from_utf8_lossy(&body).into_owned()
}
