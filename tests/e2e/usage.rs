//! Usage is what the clients counted, although the node and the control plane are killed.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs;
use std::future::ready;
use std::path::{Path, PathBuf};

use rumqttc::QoS;
use serde_json::Value;

use crate::clients::{Login, v311};
use crate::dev::{migrated_database, until};
use crate::installation::Installation;

const EACH_SECOND: [&str; 2] = ["--usage-interval-seconds", "1"];
const TOPIC: &str = "site/log";
const PAYLOAD: &str = "21.5";

#[tokio::test]
async fn usage_is_what_clients_counted_through_kills_and_a_restored_folder() {
    let database = migrated_database();
    let (mut installation, mut login) = Installation::start_without_node(&database).await;
    login.port = installation.sandbox.mqtt_port;
    let folder = installation.sandbox.path("node/usage");
    start_node(&mut installation, &EACH_SECOND).await;
    let mut clients = Clients::connect(&login, Counted::default()).await;
    clients.exchange(20).await;
    expect(&installation, clients.counted).await;

    installation.stop_control();
    clients.exchange(30).await;
    until_saved(&folder).await;
    installation.kill_node();
    let copy = batches(&folder);
    installation.start_control().await;
    start_node(&mut installation, &EACH_SECOND).await;
    expect(&installation, clients.counted).await;

    installation.kill_node();
    for (file, bytes) in copy {
        fs::write(file, bytes).unwrap();
    }
    start_node(&mut installation, &[]).await;
    let mut clients = Clients::connect(&login, clients.counted).await;
    clients.exchange(7).await;
    // The node would report only after a minute, but it does so when it stops.
    installation.stop_node().await;
    // If that report was too slow, the next process sends it.
    start_node(&mut installation, &[]).await;
    let usage = expect(&installation, clients.counted).await;
    assert_eq!(usage["connections_peak"], 2);
    assert!(usage["connection_seconds"].as_u64().unwrap() > 0);
}

/// What clients have sent and received after CONNECT.
#[derive(Debug, Clone, Copy, Default)]
struct Counted {
    messages: usize,
    bytes_sent: usize,
    bytes_received: usize,
}

/// One client publishes with QoS 1, and another receives with QoS 0.
struct Clients {
    writer: v311::Client,
    reader: v311::Client,
    counted: Counted,
}

impl Clients {
    async fn connect(login: &Login, mut counted: Counted) -> Self {
        let writer = v311::Client::connect(login, "writer", true).await;
        let mut reader = v311::Client::connect(login, "reader", true).await;
        reader.subscribe(TOPIC, QoS::AtMostOnce).await;
        let (connack, subscribe, suback) = (4, 7 + TOPIC.len(), 5);
        counted.bytes_sent += subscribe;
        counted.bytes_received += 2 * connack + suback;
        Self {
            writer,
            reader,
            counted,
        }
    }

    async fn exchange(&mut self, messages: usize) {
        let (publish, packet_id, puback) = (4 + TOPIC.len() + PAYLOAD.len(), 2, 4);
        for _ in 0..messages {
            self.writer
                .publish(TOPIC, QoS::AtLeastOnce, false, PAYLOAD)
                .await;
            assert_eq!(self.reader.next().await.payload, PAYLOAD);
            self.counted.messages += 1;
            self.counted.bytes_sent += publish + packet_id;
            self.counted.bytes_received += puback + publish;
        }
    }
}

/// Starts the node, and waits until it knows the device. A login to find that out would count as usage.
async fn start_node(installation: &mut Installation, options: &[&str]) {
    installation.start_node(options).await;
    let rest = installation.rest();
    let head = rest.api().get_config_head().await.unwrap().revision;
    until("the node has the configuration", || async {
        let nodes = rest.api().list_nodes().collect(1).await.unwrap();
        nodes[0].applied_revision >= Some(head)
    })
    .await;
}

/// Waits until the tenant's usage has reached what the clients counted, and checks that it is not more.
async fn expect(installation: &Installation, counted: Counted) -> Value {
    let names = ["messages_in", "messages_out", "bytes_in", "bytes_out"];
    let expected = [
        counted.messages,
        counted.messages,
        counted.bytes_sent,
        counted.bytes_received,
    ];
    let expected = expected.map(|count| Some(count as u64));
    let usage = RefCell::new(Value::Null);
    let meters = || names.map(|name| usage.borrow()[name].as_u64());
    until("the usage has arrived", || async {
        let page = installation
            .tessera("api get_tenant_usage tenant=acme by=tenant")
            .await;
        usage.replace(serde_json::from_slice::<Value>(&page).unwrap()["data"][0].clone());
        meters()
            .iter()
            .zip(&expected)
            .all(|(metered, counted)| metered >= counted)
    })
    .await;
    assert_eq!(meters(), expected);
    usage.take()
}

/// Waits until all usage so far is on disk. Connected clients make each reading write new content, and the second such write
/// from now on is of a reading that began after now.
async fn until_saved(folder: &Path) {
    let (mut seen, mut writes) = (batches(folder), 0);
    until("the node has saved its usage twice", || {
        let present = batches(folder);
        writes += usize::from(!present.is_subset(&seen));
        seen.extend(present);
        ready(writes >= 2)
    })
    .await;
}

/// The files of the node's batches, with their content.
fn batches(folder: &Path) -> BTreeSet<(PathBuf, Vec<u8>)> {
    let files = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let complete = files.filter(|file| file.extension().is_some_and(|end| end == "batch"));
    complete
        .filter_map(|file| Some((file.clone(), fs::read(file).ok()?)))
        .collect()
}
