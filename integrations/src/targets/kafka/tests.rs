//! The Kafka target against brokers that fail or misbehave.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::{Buf as _, BufMut as _};
use parking_lot::Mutex;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::guard::Guard;
use super::producer::PARTITIONS_MAX;
use super::records::partition_of;
use super::relay::{API_VERSIONS, METADATA, PRODUCE, SASL_AUTHENTICATE, frame, put_string};
use super::*;
use crate::record::Record;
use crate::targets::fixtures::{
    MockServer, PASSWORD, Tripwire, assert_unavailable, assignment, egress, record,
};

const SASL_HANDSHAKE: u16 = 17;
const UNKNOWN_TOPIC: u16 = 3;
const MESSAGE_TOO_LARGE: u16 = 10;
const NOT_ENOUGH_REPLICAS: u16 = 19;
const AUTHENTICATION_FAILED: u16 = 58;

/// A cluster of one broker with the topic `t`.
#[derive(Default)]
struct Cluster {
    advertised: Option<SocketAddr>,
    partitions: usize,
    topic_error: u16,
    /// What the first partition answers to records.
    produce_error: u16,
    throttle_ms: u32,
    versions_throttle_ms: u32,
    /// The error code and the challenge.
    login: Option<(u16, &'static str)>,
    /// The partition of each request that was stored.
    stored: Vec<i32>,
}

impl Cluster {
    fn healthy() -> Self {
        Self {
            partitions: 1,
            ..Self::default()
        }
    }

    async fn start(self) -> (MockServer, Arc<Mutex<Self>>, KafkaTarget) {
        let username = self.login.map(|_| "ada");
        let cluster = Arc::new(Mutex::new(self));
        let shared = Arc::clone(&cluster);
        let server = MockServer::start(move |stream| serve(stream, Arc::clone(&shared))).await;
        let target = target(&format!("127.0.0.1:{}", server.port), username);
        (server, cluster, target)
    }

    async fn write(self) -> Result<(), Failure> {
        let (_server, _, mut target) = self.start().await;
        write_one(&mut target).await
    }

    fn respond(&mut self, mut request: &[u8], own: SocketAddr) -> io::Result<Vec<u8>> {
        let (api_key, _version, correlation_id) =
            (request.get_u16(), request.get_u16(), request.get_u32());
        let body = request.strip_prefix(b"\0\x07tessera").unwrap();
        let mut out = Vec::new();
        match api_key {
            API_VERSIONS => self.versions(&mut out),
            METADATA => {
                assert_eq!(
                    body, b"\0\0\0\x01\0\x01t\0",
                    "one topic, which is not created"
                );
                self.metadata(self.advertised.unwrap_or(own), &mut out);
            }
            SASL_HANDSHAKE => out.put_slice(b"\0\0\0\0\0\x01\0\x0dSCRAM-SHA-256"),
            SASL_AUTHENTICATE => {
                let (code, challenge) = self.login.unwrap();
                out.put_u16(code);
                put_string(&mut out, PASSWORD)?;
                out.extend(frame(&[], challenge.as_bytes())?);
            }
            _ => self.produce(body, &mut out),
        }
        frame(&correlation_id.to_be_bytes(), &out)
    }

    fn versions(&self, out: &mut Vec<u8>) {
        out.put_slice(&[0, 0, 5]);
        for (api_key, version) in [
            (PRODUCE, 3),
            (METADATA, 4),
            (SASL_HANDSHAKE, 1),
            (SASL_AUTHENTICATE, 0),
        ] {
            out.put_u16(api_key);
            out.put_slice(&[0, version, 0, version, 0]);
        }
        out.put_u32(self.versions_throttle_ms);
        out.put_u8(0);
    }

    fn metadata(&self, broker: SocketAddr, out: &mut Vec<u8>) {
        out.put_u32(self.throttle_ms);
        out.put_slice(&[0, 0, 0, 1, 0, 0, 0, 0]); // one broker, with the id 0
        put_string(out, &broker.ip().to_string()).unwrap();
        out.put_u32(broker.port().into());
        out.put_bytes(0, 8); // rack, cluster and controller
        out.put_u32(1);
        out.put_u16(self.topic_error);
        out.put_slice(b"\0\x01t\0");
        let partitions = u32::try_from(self.partitions).unwrap();
        out.put_u32(partitions);
        for partition in 0..partitions {
            out.put_u16(0);
            out.put_u32(partition);
            out.put_bytes(0, 12); // leader and replicas
        }
    }

    fn produce(&mut self, mut body: &[u8], out: &mut Vec<u8>) {
        const ONE_PARTITION_OF_THE_TOPIC: &[u8] = b"\0\0\0\x01\0\x01t\0\0\0\x01";
        let (_transaction, acks, _timeout) = (body.get_i16(), body.get_i16(), body.get_u32());
        assert_eq!(acks, -1);
        let partition = body
            .strip_prefix(ONE_PARTITION_OF_THE_TOPIC)
            .unwrap()
            .get_i32();
        let code = if partition == 0 {
            self.produce_error
        } else {
            0
        };
        self.stored.extend((code == 0).then_some(partition));
        out.put_slice(ONE_PARTITION_OF_THE_TOPIC);
        out.put_i32(partition);
        out.put_u16(code);
        out.put_bytes(0, 16); // offset and time
        out.put_u32(std::mem::take(&mut self.throttle_ms));
    }
}

async fn serve(mut stream: TcpStream, cluster: Arc<Mutex<Cluster>>) -> io::Result<()> {
    loop {
        let mut request = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut request).await?;
        let response = cluster.lock().respond(&request, stream.local_addr()?)?;
        stream.write_all(&response).await?;
    }
}

async fn write_one(target: &mut KafkaTarget) -> Result<(), Failure> {
    let record = record("1", "a", b"on");
    target.write(&Batch::new([&record], BATCH_BYTES_MAX)).await
}

fn target(broker: &str, username: Option<&str>) -> KafkaTarget {
    let assignment = assignment(&json!({"kafka": {
        "brokers": [broker], "topic": "t", "tls": false,
        "sasl_mechanism": "scram_sha_256", "username": username, "password": PASSWORD,
    }}));
    KafkaTarget::new(
        assignment.target.kafka.as_ref().unwrap(),
        &assignment,
        &egress(&[]),
    )
}

#[tokio::test]
async fn a_test_stores_nothing_and_a_throttled_request_is_stored_once_and_followed_by_a_pause() {
    let (_server, cluster, mut target) = Cluster {
        throttle_ms: 300_000,
        ..Cluster::healthy()
    }
    .start()
    .await;
    assert!(target.test().await.unwrap().contains("1 partition."));
    assert_eq!(target.asked_pause(), None);
    write_one(&mut target).await.unwrap();
    assert_eq!(cluster.lock().stored, [0]);
    target.disconnect();
    assert!(target.asked_pause().is_some() && target.notice().is_some());
}

#[tokio::test]
async fn a_partition_that_fails_does_not_repeat_the_others() {
    let cluster = Cluster {
        partitions: 20,
        produce_error: NOT_ENOUGH_REPLICAS,
        ..Cluster::default()
    };
    let (_server, cluster, mut target) = cluster.start().await;
    let key_for = |partition| {
        (0..1_000)
            .map(|key| key.to_string())
            .find(|key| partition_of(key.as_bytes(), 20) == partition)
    };
    let records: Vec<Record> = (0..20)
        .filter_map(key_for)
        .map(|key| record(&key, &key, b""))
        .collect();
    let batch = Batch::new(&records, BATCH_BYTES_MAX);
    let failure = target.write(&batch).await.unwrap_err();
    assert!(failure.summary.contains("in-sync replicas"), "{failure}");
    assert_eq!(failure.cause, Cause::Unreached, "no witness may convict");
    cluster.lock().produce_error = 0;
    target.write(&batch).await.unwrap();
    cluster.lock().stored.sort_unstable();
    assert_eq!(cluster.lock().stored, Vec::from_iter(0..20));
    assert_eq!(batch.into_taken(), [true; 20]);
}

#[tokio::test]
async fn only_a_rejected_record_blames_the_content() {
    let strict = Cluster {
        produce_error: MESSAGE_TOO_LARGE,
        ..Cluster::healthy()
    };
    assert_eq!(strict.write().await.unwrap_err().cause, Cause::Content);
    let empty = Cluster {
        topic_error: UNKNOWN_TOPIC,
        ..Cluster::default()
    };
    assert_unavailable(empty.write().await, "the topic t does not exist");
    let locked = Cluster {
        login: Some((AUTHENTICATION_FAILED, "")),
        ..Cluster::healthy()
    };
    assert_unavailable(locked.write().await, "rejected the login");
}

#[tokio::test]
async fn a_broker_cannot_use_up_memory_or_cpu() {
    for (partitions, words) in [(PARTITIONS_MAX + 1, "at most 1024"), (10_000, "too long")] {
        let cluster = Cluster {
            partitions,
            ..Cluster::default()
        };
        assert_unavailable(cluster.write().await, words);
    }
    for (challenge, words) in [
        ("r=a,s=YQ==,i=4000000000", "SCRAM iterations"),
        ("r=a,,", "response"),
    ] {
        let cluster = Cluster {
            login: Some((0, challenge)),
            ..Cluster::healthy()
        };
        assert_unavailable(cluster.write().await, words);
    }
    let endless = Cluster {
        versions_throttle_ms: 1,
        ..Cluster::healthy()
    };
    assert_unavailable(endless.write().await, "more than 16 requests");
}

#[tokio::test]
async fn a_forbidden_address_is_not_reached_directly_by_a_changed_name_or_by_metadata() {
    let (server, cluster, mut advertising) = Cluster::healthy().start().await;
    let forbidden = Tripwire::forbidden(server.port);
    assert_unavailable(
        target(&forbidden.address().to_string(), None).test().await,
        "not a public IP address",
    );
    let mut named = target(&format!("kafka.example.com:{}", server.port), None);
    named.test().await.unwrap();
    assert_unavailable(named.test().await, "was not found");
    cluster.lock().advertised = Some(forbidden.address());
    assert_unavailable(advertising.test().await, "advertises the broker 127.0.0.2");
    forbidden.assert_untouched();
}

#[tokio::test]
async fn the_guard_connects_nobody_who_lacks_its_token() {
    let allowed = Tripwire::at("127.0.0.1", 0);
    let target = target(&allowed.address().to_string(), None);
    let guard = Guard::start(Arc::new(target.relay())).await.unwrap();
    let stranger = rskafka::client::ClientBuilder::new(vec![allowed.address().to_string()])
        .socks5_proxy(guard.address.to_string())
        .client_id("0".repeat(guard.token.len()))
        .backoff_config(rskafka::BackoffConfig {
            deadline: Some(Duration::ZERO),
            ..Default::default()
        });
    assert!(stranger.build().await.is_err());
    allowed.assert_untouched();
}
