//! Nodes open the data of all releases.
//! `../released/make` and `../released/make-cluster` created the data and describe it.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;

use rumqttc::QoS;
use serde_json::Value;
use tokio::process::Child;

use crate::clients::{Login, v5, v311};
use crate::dev::{Sandbox, TIMEOUT, text};
use crate::standalone::start_node;

mod backup;
mod cluster;
mod control_plane;
mod customers;
mod devices;
mod integrations;
mod service;
mod templates;

const FIRST: Release = Release("9e0f034");
const SECOND: Release = Release("3d58365");
const THIRD: Release = Release("911f9e46");
const FOURTH: Release = Release("d0131bd2");
const FIFTH: Release = Release("d90abe7f");
const CONNACK: u8 = 0x20;
const PUBREC: u8 = 0x50;
const PUBREL: u8 = 0x62;
const PUBCOMP: u8 = 0x70;

/// The commit of a release.
#[derive(Clone, Copy)]
struct Release(&'static str);

impl Release {
    fn file(self, name: &str) -> PathBuf {
        let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/released");
        folder.join(self.0).join(name)
    }

    fn json(self, name: &str) -> Value {
        serde_json::from_slice(&fs::read(self.file(name)).unwrap()).unwrap()
    }

    fn unpack(self, name: &str, folder: &Path) {
        fs::create_dir(folder).unwrap();
        let mut unpack = Command::new("tar");
        unpack.arg("-xzf").arg(self.file(name));
        assert!(unpack.arg("-C").arg(folder).status().unwrap().success());
    }

    fn login(self, port: u16, name: &str) -> Login {
        let secrets = self.json("secrets.json");
        let member = |member: &str| secrets["logins"][name][member].as_str().unwrap().to_owned();
        Login {
            port,
            username: member("username"),
            password: member("password"),
        }
    }

    /// Asserts that each of these released metrics is on the page, with the same type.
    fn assert_metrics(self, which: &str, page: &str) {
        for metric in self.json("names.json")[which].as_array().unwrap() {
            let line = format!("# TYPE {}", metric.as_str().unwrap());
            assert!(page.lines().any(|found| found == line), "{which}: {line}");
        }
    }
}

fn has_members(now: &Value, recorded: &Value) -> bool {
    let mut members = recorded.as_object().unwrap().iter();
    members.all(|(name, member)| now[name] == *member)
}

/// The arguments of a node without a control plane, for this folder of the unpacked data.
fn node_arguments(sandbox: &Sandbox, folder: &str, mqtt_port: u16, admin_port: u16) -> Vec<String> {
    let data = sandbox.data();
    let file = |name: &str| data.join(name).display().to_string();
    let options = [
        ("--data-dir", file(folder)),
        ("--mqtt-listen", format!("127.0.0.1:{mqtt_port}")),
        ("--admin-listen", format!("127.0.0.1:{admin_port}")),
        (
            "--control-url",
            format!("http://127.0.0.1:{}", sandbox.api_port),
        ),
        ("--push-key-file", file("keys/push.key")),
        ("--server-key-file", file("keys/server.key")),
    ];
    let options = options.into_iter();
    let options = options.flat_map(|(name, value)| [name.to_owned(), value]);
    std::iter::once("node".to_owned()).chain(options).collect()
}

async fn node_of_first_release(sandbox: &Sandbox) -> Child {
    FIRST.unpack("node.tar.gz", &sandbox.data());
    let arguments = node_arguments(sandbox, "node", sandbox.mqtt_port, 0);
    start_node(&arguments, &sandbox.path("node.log"), sandbox.mqtt_port).await
}

/// A text with its length, as MQTT writes it.
fn with_length(text: &str) -> Vec<u8> {
    let length = u16::try_from(text.len()).unwrap();
    [&length.to_be_bytes(), text.as_bytes()].concat()
}

/// These bytes after their length as a Variable Byte Integer.
fn with_variable_length(bytes: &[u8]) -> Vec<u8> {
    let low = u8::try_from(bytes.len() % 128).unwrap();
    match u8::try_from(bytes.len() / 128).unwrap() {
        0 => [&[low], bytes].concat(),
        high @ 1..128 => [&[low | 0x80, high], bytes].concat(),
        128.. => panic!("the length must fit into two bytes"),
    }
}

/// A simple client that can continue a QoS 2 exchange of an earlier connection.
struct Resumed(TcpStream);

impl Resumed {
    fn open(port: u16) -> Self {
        let stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        Self(stream)
    }

    /// Resumes the session with MQTT 3.1.1. It must exist.
    fn connect(login: &Login, client_id: &str) -> Self {
        let mut client = Self::open(login.port);
        let mut body = b"\x00\x04MQTT\x04\xc0\x00\x00".to_vec();
        for field in [client_id, &login.username, &login.password] {
            body.extend(with_length(field));
        }
        client.send(0x10, &body);
        assert_eq!(client.read(), (CONNACK, vec![1, 0]), "{client_id}");
        client
    }

    fn send(&mut self, first: u8, body: &[u8]) {
        let packet = [vec![first], with_variable_length(body)].concat();
        self.0.write_all(&packet).unwrap();
    }

    fn read(&mut self) -> (u8, Vec<u8>) {
        let [first] = self.read_exactly();
        let (mut length, mut shift) = (0, 0);
        loop {
            let [byte] = self.read_exactly();
            length |= usize::from(byte & 0x7F) << shift;
            shift += 7;
            if byte & 0x80 == 0 {
                break;
            }
        }
        let mut body = vec![0; length];
        self.0.read_exact(&mut body).unwrap();
        (first, body)
    }

    fn read_exactly(&mut self) -> [u8; 1] {
        let mut byte = [0];
        self.0.read_exact(&mut byte).unwrap();
        byte
    }

    /// Reads until a packet of this kind comes and returns its body.
    fn until(&mut self, kind: u8) -> Vec<u8> {
        loop {
            let (first, body) = self.read();
            if first == kind {
                return body;
            }
        }
    }
}

#[tokio::test]
async fn a_node_reads_all_sessions_queues_and_retained_messages_of_the_first_release() {
    let sandbox = Sandbox::new();
    let _node = node_of_first_release(&sandbox).await;
    assert_sessions_and_messages(FIRST, sandbox.mqtt_port).await;
}

/// Looks for all that `content.py` has left in the tenant `acme`.
async fn assert_sessions_and_messages(release: Release, port: u16) {
    let device = release.login(port, "device");

    // The release had already sent PUBREC for this QoS 2 message. Sent again, it must not be published twice.
    let mut writer = Resumed::connect(&device, "writer");
    writer.send(0x3C, b"\x00\x07queue/3\x00\x09three");
    assert_eq!(writer.until(PUBREC), [0, 9]);
    writer.send(PUBREL, &[0, 9]);
    assert_eq!(writer.until(PUBCOMP), [0, 9]);
    // The exchange with the subscriber continues with PUBREL.
    let mut old = Resumed::connect(&device, "reader of 3.1.1");
    let number = old.until(PUBREL);
    old.send(PUBCOMP, &number);
    drop((writer, old));

    let mut reader = v5::Client::resume(&device, "reader").await;
    let mut arrived = Vec::new();
    while arrived.len() < 6 {
        let message = reader.next().await;
        arrived.push((text(&message.topic), message.payload.len()));
    }
    let expected = [
        ("queue/1", 3),
        ("queue/2", 3),
        ("queue/3", 5),
        ("queue/4", 100_000),
        ("jobs/1", 5),
        ("steps", 6),
    ];
    assert_eq!(
        arrived,
        expected.map(|(topic, len)| (topic.to_owned(), len))
    );

    // The subscriptions exist too, and no message was delivered twice.
    let mut publisher = v5::Client::connect(&device, "publisher").await;
    for topic in ["queue/new", "jobs/new", "steps", "plain/new"] {
        publisher.publish(topic, "new").await;
        assert_eq!(text(&reader.next().await.topic), topic);
    }

    let mut watcher = v311::Client::connect(&device, "watcher", true).await;
    watcher.subscribe("retained/+", QoS::AtLeastOnce).await;
    let mut retained = Vec::new();
    while retained.len() < 3 {
        let message = watcher.next().await;
        retained.push((message.topic, message.payload.len()));
    }
    retained.sort();
    let expected = [("large", 100_000), ("plain", 10), ("whole", 8)];
    assert_eq!(
        retained,
        expected.map(|(name, len)| (format!("retained/{name}"), len))
    );

    // The client with this will does not reconnect in time, so the will is published.
    let mut watcher = v311::Client::connect(&device, "watcher", true).await;
    watcher.subscribe("wills/now", QoS::AtLeastOnce).await;
    assert_eq!(text(&watcher.next().await.payload), "gone");
}

#[tokio::test]
async fn a_node_accepts_the_same_credentials_as_the_first_release() {
    let sandbox = Sandbox::new();
    let _node = node_of_first_release(&sandbox).await;
    assert_credentials(FIRST, sandbox.mqtt_port).await;
}

async fn assert_credentials(release: Release, port: u16) {
    for name in ["device", "bounded", "rotated, old", "rotated, new"] {
        v311::Client::connect(&release.login(port, name), name, true).await;
    }
    for name in ["paused", "gone"] {
        let refused = v311::Client::refused(&release.login(port, name), name).await;
        assert!(refused, "{name}");
    }
}
