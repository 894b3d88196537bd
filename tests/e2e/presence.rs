//! Presence is true on three nodes: in a burst of connects, beside a webhook that fails, and when a node is killed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use futures_util::future::join_all;
use rustix::process::Signal;
use serde_json::Value;
use tessera_api_types::Event;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::clients::v311;
use crate::cluster::{logins, start};
use crate::dev::{Sandbox, TIMEOUT, kill, text, until};
use crate::pages::follow_in;

/// The page begins where the tutorial does.
const PAGE: [&str; 2] = [
    "```sh\nexport PATH=\"$PWD/target/release:$PATH\"\n```\n",
    include_str!("../../docs/events.md"),
];
const DEVICES: usize = 150;
/// What the identifiers of these devices begin with.
const PREFIX: &str = "burst-";
/// Bytes of events that could wait in a node's memory for each of two webhooks.
const QUEUE_BYTES: usize = 128 * 1_024;

/// A webhook on loopback.
#[derive(Default)]
pub(crate) struct Receiver {
    /// It takes one event in each request, and only with its key.
    is_single: bool,
    fails: AtomicBool,
    pub(crate) accepted: Mutex<Vec<Event>>,
}

#[tokio::test]
async fn every_device_of_a_killed_node_is_disconnected_by_webhook_and_by_stream() {
    let sandbox = Sandbox::new();
    let mut dev = start(&sandbox).await;
    // The blocks after this heading are no commands, or need a web service.
    let page = PAGE.concat();
    follow_in(&sandbox, page.split_once("## Event types").unwrap().0).await;
    let (healthy, failing) = (
        Receiver::add(&sandbox, "healthy").await,
        Receiver::add(&sandbox, "failing").await,
    );
    let single = Receiver::add(&sandbox, "single").await;
    failing.fails.store(true, Ordering::Relaxed);
    let rest = dev.rest();
    let mut stream = rest.api().stream_events("demo");
    stream.open().await.unwrap();

    let (nodes, ids) = (
        logins(&dev),
        (0..DEVICES).map(client_id).collect::<Vec<_>>(),
    );
    let connecting = ids.iter().zip(nodes.iter().cycle()).enumerate();
    let connecting =
        connecting.map(|(at, (id, node))| v311::Client::connect(node, id, at % 2 == 0));
    let devices = join_all(connecting).await;
    let before = dev.ready.clone();
    kill(dev.node_pid(), Signal::KILL);
    drop(devices);

    let mut streamed = Vec::new();
    while changes(&streamed).len() < 2 * DEVICES {
        streamed.push(
            timeout(TIMEOUT, stream.next())
                .await
                .unwrap()
                .unwrap()
                .unwrap(),
        );
    }
    assert!(serde_json::to_vec(&streamed).unwrap().len() > QUEUE_BYTES);
    let expected = by_client(&streamed);
    for (at, id) in ids.iter().enumerate() {
        let types: Vec<_> = expected[id]
            .iter()
            .map(|event| event.kind.as_str())
            .collect();
        assert_eq!(
            types,
            [
                "tessera.client.connected.v1",
                "tessera.client.disconnected.v1"
            ]
        );
        if at % nodes.len() == 0 {
            assert_eq!(expected[id][1].data.cause.as_deref(), Some("server_failed"));
        }
    }
    healthy.until_it_has(&streamed).await;
    single.until_it_has(&streamed).await;
    dev.until_ready_again(&before).await;
    let seen = run(&sandbox, &format!("presence get demo {} -o json", ids[0])).await;
    assert_eq!(
        (&seen["online"], &seen["cause"]),
        (&false.into(), &"server_failed".into())
    );

    recover_and_resend(&sandbox, (&healthy, &failing), &streamed).await;
    dev.stop().await;
}

/// The failing webhook gets its backlog when it works again, and the healthy one gets everything a second time.
async fn recover_and_resend(
    sandbox: &Sandbox,
    (healthy, failing): (&Receiver, &Receiver),
    streamed: &[Event],
) {
    let call = async |operation: &str, more: &str| {
        run(
            sandbox,
            &format!("api {operation} tenant=demo event_webhook={more}"),
        )
        .await
    };
    assert_eq!(call("test_event_webhook", "failing").await["status"], 500);
    let status = call("get_event_webhook_status", "failing").await;
    assert!(
        status["backlog"].as_u64().unwrap() >= 2 * DEVICES as u64,
        "{status}"
    );
    failing.fails.store(false, Ordering::Relaxed);
    // That only ends its pause.
    call(
        "resend_events",
        &format!("failing after={}", status["cursor"].as_str().unwrap()),
    )
    .await;
    failing.until_it_has(streamed).await;

    let is_idle = async || call("get_event_webhook_status", "healthy").await["backlog"] == 0;
    until("the webhook has no backlog", is_idle).await;
    healthy.accepted.lock().unwrap().clear();
    call("resend_events", "healthy from_time=2020-01-01T00:00:00Z").await;
    healthy.until_it_has(streamed).await;
}

/// It is long, so that the burst is more than a queue in memory takes.
fn client_id(number: usize) -> String {
    format!("{PREFIX}{number:0200}")
}

/// The connects and disconnects of the burst, each once.
fn changes(events: &[Event]) -> Vec<&Event> {
    let mut ids = BTreeSet::new();
    let of_burst = |event: &&Event| {
        event
            .subject
            .as_ref()
            .is_some_and(|id| id.starts_with(PREFIX))
    };
    let is_new_change =
        |event: &&Event| event.kind.starts_with("tessera.client.") && ids.insert(event.id.clone());
    events
        .iter()
        .filter(of_burst)
        .filter(is_new_change)
        .collect()
}

fn by_client(events: &[Event]) -> BTreeMap<String, Vec<&Event>> {
    let mut clients = BTreeMap::<_, Vec<_>>::new();
    for event in changes(events) {
        clients
            .entry(event.subject.clone().unwrap())
            .or_default()
            .push(event);
    }
    clients
}

/// Runs a command that must succeed, and returns its JSON if it prints any.
pub(crate) async fn run(sandbox: &Sandbox, line: &str) -> Value {
    let done = sandbox.tessera(line).await;
    assert!(done.status.success(), "{line}: {}", text(&done.stderr));
    serde_json::from_slice(&done.stdout).unwrap_or_default()
}

impl Receiver {
    /// Starts one, and makes it a webhook of the tenant `demo`.
    pub(crate) async fn add(sandbox: &Sandbox, name: &str) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/events", listener.local_addr().unwrap());
        let is_single = name == "single";
        let options = if is_single {
            "--format single --header X-Key:7"
        } else {
            ""
        };
        let receiver = Arc::new(Self {
            is_single,
            ..Self::default()
        });
        let serving = Arc::clone(&receiver);
        tokio::spawn(async move {
            while let Ok((connection, _)) = listener.accept().await {
                tokio::spawn(Arc::clone(&serving).serve(connection));
            }
        });
        let created = run(
            sandbox,
            &format!("event-webhook set demo {name} --url {url} {options} -o json"),
        )
        .await;
        assert_eq!(created["event_log"], true);
        receiver
    }

    /// Answers one request. `None`: its node was killed.
    async fn serve(self: Arc<Self>, connection: TcpStream) -> Option<()> {
        let (mut connection, mut length) = (BufReader::new(connection), 0);
        let mut has_key = false;
        loop {
            let line = (&mut connection).lines().next_line().await.ok()??;
            match line.strip_prefix("content-length: ") {
                Some(number) => length = number.parse().unwrap(),
                None if line.is_empty() => break,
                None => has_key |= line == "x-key: 7",
            }
        }
        let mut body = vec![0; length];
        connection.read_exact(&mut body).await.ok()?;
        let status = if self.fails.load(Ordering::Relaxed) {
            "500 Internal Server Error"
        } else {
            assert_eq!(has_key, self.is_single);
            let events: Vec<Event> = if self.is_single {
                vec![serde_json::from_slice(&body).unwrap()]
            } else {
                serde_json::from_slice(&body).unwrap()
            };
            self.accepted.lock().unwrap().extend(events);
            "200 OK"
        };
        let response =
            format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
        connection.write_all(response.as_bytes()).await.ok()
    }

    /// Waits until it has as many events as the stream. They must have the same ids, in the same order for each client.
    async fn until_it_has(&self, streamed: &[Event]) {
        let is_complete = async || changes(&self.accepted.lock().unwrap()).len() >= 2 * DEVICES;
        until("the webhook has all events", is_complete).await;
        let ids = |events: &[Event]| -> Vec<String> {
            let all = by_client(events).into_values().flatten();
            all.map(|event| event.id.clone()).collect()
        };
        assert_eq!(ids(&self.accepted.lock().unwrap()), ids(streamed));
    }
}
