//! The commands of the guide to integrations, with PostgreSQL, a web service, and a second tenant as the other broker.

use std::fs;

use rumqttc::QoS;
use serde_json::{Value, json};
use tessera_sdk::webhook::{HeaderMap, Verifier};
use tessera_test_postgres::{Server, ServerOptions, Tcp};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TIMEOUT, free_port, text, until};
use crate::pages::{between, follow_in};

/// Tests run in the folder of their crate.
const PAGE: &str = "../../docs/integrations.md";
const PASSWORD: &str = "a-phrase-for-targets";

/// What the web service got.
type Request = (HeaderMap, Vec<u8>);

#[tokio::test]
async fn the_commands_of_the_guide_deliver_messages() {
    let port = free_port();
    let tcp = Tcp::Plain { port };
    let postgres = Server::start(ServerOptions { tcp, folder: None }).unwrap();
    postgres.sql("create role writer login").unwrap();
    postgres.sql("create database iot owner writer").unwrap();
    let iot = postgres.database("iot");
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let old = old_broker(&sandbox).await;
    let (url, mut requests) = web_service().await;
    let page = page_on_loopback(&sandbox, port, &url);
    let (setup, _) = page.split_once("### Remove the bridge").unwrap();
    // `.ci/consumers` follows the rest.
    let removal = between(&page, "### Remove the bridge", "## Telegraf and Node-RED");
    follow_in(&sandbox, setup).await;

    until("the dead letter is resent", || async {
        let rows = iot.sql("select topic from mqtt_messages order by time");
        rows.unwrap() == "sensors/1/climate\nmeters/7\n"
    })
    .await;

    let secret = fs::read_to_string(sandbox.path("signing.secret")).unwrap();
    let verifier = Verifier::new(secret.trim()).unwrap();
    // The first request is the test.
    for payload in [None, Some("open")] {
        let (headers, body) = timeout(TIMEOUT, requests.recv()).await.unwrap().unwrap();
        assert_eq!(headers["authorization"], "Bearer my-token");
        let messages = verifier.messages(&headers, &body).unwrap();
        assert_eq!(
            messages.first().and_then(|one| one.payload.as_deref()),
            payload
        );
    }

    let new = Login::of(&dev.ready, 0);
    for (from, to, topic) in [(&old, &new, "up/1"), (&new, &old, "down/1")] {
        let mut subscriber = v311::Client::connect(to, "subscriber", true).await;
        subscriber.subscribe(topic, QoS::AtLeastOnce).await;
        run(
            &sandbox,
            &format!(
                "pub -u {} -P {} {topic} hello",
                from.username, from.password
            ),
        )
        .await;
        assert_eq!(subscriber.next().await.topic, topic);
    }
    let unknowable = sandbox.tessera("integration wait demo from-old").await;
    assert!(text(&unknowable.stderr).contains("at the other broker"));
    for line in removal
        .lines()
        .filter_map(|line| line.strip_prefix("tessera "))
    {
        run(&sandbox, line).await;
    }

    set_changes_only_what_it_is_given(&sandbox).await;
    mistakes_are_named(&sandbox).await;
    dev.stop().await;
}

async fn set_changes_only_what_it_is_given(sandbox: &Sandbox) {
    let set = async |options: &str| -> Value {
        let line = format!("integration set postgresql demo history --no-wait -o json {options}");
        serde_json::from_str(&run(sandbox, &line).await).unwrap()
    };
    let changed = set("--table absent").await;
    assert_eq!(changed["filters"], json!(["sensors/#", "meters/#"]));
    assert_eq!(changed["target"]["postgresql"]["tls"], false);
    assert_eq!(changed["stored_secrets"], json!(["password"]));
    assert_eq!(set("--unset password").await["stored_secrets"], Value::Null);
}

async fn mistakes_are_named(sandbox: &Sandbox) {
    for (line, code, words) in [
        ("test demo history", 1, "absent"),
        ("get demo to-old", 4, "to-old"),
        ("sql demo backend", 1, "only a PostgreSQL"),
        ("set http demo history", 2, "its target is postgresql"),
        ("set kafka demo new", 2, "needs --filter"),
        (
            "set kafka demo new --filter a",
            2,
            "needs --broker, --topic",
        ),
        ("set kafka demo stream --unset tabel", 2, "`tabel`"),
        (
            "set kafka demo stream --password-file /dev/null",
            2,
            "is empty",
        ),
    ] {
        let output = sandbox.tessera(&format!("integration {line}")).await;
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {error}");
        assert!(error.contains(words), "{line}: {error}");
    }
}

/// The guide with the servers of this test in place of its examples. Nothing listens at the port for Kafka.
fn page_on_loopback(sandbox: &Sandbox, postgres_port: u16, service_url: &str) -> String {
    let page = fs::read_to_string(PAGE)
        .unwrap()
        .replace(
            "db.example.com",
            &format!("127.0.0.1 --port {postgres_port} --no-tls"),
        )
        .replace("https://app.example.com", service_url)
        .replace(
            "kafka.example.com:9093",
            &format!("127.0.0.1:{}", free_port()),
        )
        .replace(
            "mqtts://old.example.com:8883",
            &format!("mqtt://127.0.0.1:{}", sandbox.mqtt_port),
        )
        .replace("--username bridge", "--username old.bridge");
    assert!(!page.contains("example.com"), "the guide has a new host");
    format!(
        "```sh\nexport PATH=\"$PWD/target/release:$PATH\"\n\
         export PGHOST=127.0.0.1 PGPORT={postgres_port} PGUSER=writer PGDATABASE=iot\n\
         echo {PASSWORD} | tee db.password kafka.password\n```\n{page}"
    )
}

async fn old_broker(sandbox: &Sandbox) -> Login {
    let file = sandbox.path("bridge.password");
    fs::write(&file, PASSWORD).unwrap();
    run(sandbox, "tenant create old --plan pro").await;
    run(
        sandbox,
        &format!(
            "credential create old bridge --password-file {}",
            file.display()
        ),
    )
    .await;
    Login {
        port: sandbox.mqtt_port,
        username: "old.bridge".to_owned(),
        password: PASSWORD.to_owned(),
    }
}

pub(crate) async fn web_service() -> (String, mpsc::Receiver<Request>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (sender, requests) = mpsc::channel(16);
    tokio::spawn(async move {
        while let Ok((connection, _)) = listener.accept().await {
            sender.send(accept_request(connection).await).await.unwrap();
        }
    });
    (url, requests)
}

async fn accept_request(connection: TcpStream) -> Request {
    let mut lines = BufReader::new(connection).lines();
    lines.next_line().await.unwrap();
    let mut pairs = Vec::new();
    while let Some((name, value)) = lines.next_line().await.unwrap().unwrap().split_once(": ") {
        pairs.push((name.parse().unwrap(), value.parse().unwrap()));
    }
    let headers: HeaderMap = pairs.into_iter().collect();
    let mut body = vec![0; headers["content-length"].to_str().unwrap().parse().unwrap()];
    let mut connection = lines.into_inner();
    connection.read_exact(&mut body).await.unwrap();
    let response = b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";
    connection.write_all(response).await.unwrap();
    (headers, body)
}

async fn run(sandbox: &Sandbox, line: &str) -> String {
    let output = sandbox.tessera(line).await;
    assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    text(&output.stdout)
}
