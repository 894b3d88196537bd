//! The MQTT target against a broker that throttles.

use std::io;

use bytes::BytesMut;
use parking_lot::Mutex;
use serde_json::json;
use tessera_mqtt::{Ack, ConnAck, DecodeLimits, Decoder, Packet, ProtocolVersion, encode};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::*;
use crate::targets::fixtures::{MockServer, assignment, egress, record};

#[derive(Default)]
struct Remote {
    /// It takes the user name as the client identifier, and has a session for it.
    has_session: bool,
    only_qos_0: bool,
    /// It refuses each of these payloads once.
    over_rate: Vec<&'static str>,
    taken: Vec<String>,
    subscriptions: usize,
}

impl Remote {
    async fn start(self, direction: &str) -> (MockServer, Arc<Mutex<Self>>, MqttTarget) {
        let remote = Arc::new(Mutex::new(self));
        let shared = Arc::clone(&remote);
        let server = MockServer::start(move |stream| serve(stream, Arc::clone(&shared))).await;
        let url = format!("mqtt://127.0.0.1:{}", server.port);
        let assignment = assignment(&json!({"mqtt": {"url": url, "direction": direction}}));
        let settings = assignment.target.mqtt.as_ref().unwrap();
        let nodes = Arc::new(Nodes::new(Vec::new()));
        let target = MqttTarget::new(settings, &assignment, &egress(&[]), &nodes);
        (server, remote, target)
    }

    /// `Err` closes the connection.
    fn respond(&mut self, packet: Packet) -> io::Result<Option<Packet>> {
        if let Packet::Connect(connect) = &packet {
            self.has_session &= !connect.clean_start && connect.session_expiry_seconds > 0;
            let mut welcome = ConnAck::new(ReasonCode::Success);
            welcome.session_present = self.has_session;
            welcome.maximum_qos = if self.only_qos_0 {
                Qos::AtMostOnce
            } else {
                Qos::ExactlyOnce
            };
            return Ok(Some(Packet::ConnAck(Box::new(welcome))));
        }
        if let Packet::Publish(publish) = &packet {
            let payload = String::from_utf8_lossy(&publish.payload).into_owned();
            let refused = self.over_rate.extract_if(.., |one| *one == payload).count();
            self.taken.extend((refused == 0).then_some(payload));
            let reason = if refused == 0 {
                ReasonCode::Success
            } else {
                ReasonCode::QuotaExceeded
            };
            return Ok(publish.packet_id.map(|id| {
                Packet::PubAck(Ack {
                    reason,
                    ..Ack::new(id)
                })
            }));
        }
        if let Packet::Subscribe(subscribe) = &packet {
            self.subscriptions += 1;
            let granted = tessera_mqtt::SubAck::new(subscribe.packet_id, vec![ReasonCode::Success]);
            return Ok(Some(Packet::SubAck(granted)));
        }
        match packet == Packet::PingReq {
            true => Ok(Some(Packet::PingResp)),
            false => Err(io::ErrorKind::ConnectionAborted.into()),
        }
    }
}

async fn serve(mut stream: TcpStream, remote: Arc<Mutex<Remote>>) -> io::Result<()> {
    let (mut decoder, mut bytes) = (Decoder::server(DecodeLimits::default()), BytesMut::new());
    while stream.read_buf(&mut bytes).await? > 0 {
        while let Some(packet) = decoder.decode(&mut bytes).unwrap() {
            let (response, mut out) = (remote.lock().respond(packet)?, BytesMut::new());
            if let Some(response) = response {
                encode(&response, ProtocolVersion::V5, &mut out).unwrap();
            }
            stream.write_all(&out).await?;
        }
    }
    Ok(())
}

/// The first letter of each payload is its topic.
fn records(payloads: &[&str], qos: Qos) -> Vec<Record> {
    let one = |payload: &&str| {
        let mut record = record(payload, &payload[..1], payload.as_bytes());
        record.message.qos = qos;
        record
    };
    payloads.iter().map(one).collect()
}

/// Writes one batch, and removes what was taken.
async fn write(target: &mut MqttTarget, records: &mut Vec<Record>) -> Result<(), Failure> {
    let batch = Batch::new(target.in_flight_together(records.iter()), usize::MAX);
    let outcome = target.write(&batch).await;
    let mut taken = batch.into_taken().into_iter();
    records.retain(|_| taken.next() != Some(true));
    outcome
}

#[tokio::test]
async fn after_the_first_refusal_each_topic_keeps_its_order() {
    let remote = Remote {
        over_rate: vec!["a1", "a3"],
        ..Remote::default()
    };
    let (_server, remote, mut target) = remote.start("out").await;
    let mut waiting = records(&["a1", "b1", "a2"], Qos::AtLeastOnce);
    let failure = write(&mut target, &mut waiting).await.unwrap_err();
    assert_eq!(failure.cause, Cause::OverRate);
    waiting.extend(records(&["a3", "b2", "a4"], Qos::AtLeastOnce));
    while !waiting.is_empty() {
        drop(write(&mut target, &mut waiting).await);
    }
    assert_eq!(
        remote.lock().taken,
        ["b1", "a2", "a1", "a2", "b2", "a3", "a4"]
    );
}

#[tokio::test]
async fn a_retained_message_never_overtakes() {
    let remote = Remote {
        over_rate: vec!["a1"],
        ..Remote::default()
    };
    let (_server, remote, mut target) = remote.start("out").await;
    let mut waiting = records(&["a1", "b1", "a2"], Qos::AtLeastOnce);
    waiting.iter_mut().for_each(|one| one.message.retain = true);
    while !waiting.is_empty() {
        drop(write(&mut target, &mut waiting).await);
    }
    assert_eq!(remote.lock().taken, ["b1", "a1", "a2"]);
}

#[tokio::test]
async fn qos_0_counts_as_delivered_only_when_the_broker_has_acknowledged_it() {
    let remote = Remote {
        over_rate: vec!["a1"],
        ..Remote::default()
    };
    let (_server, _, mut target) = remote.start("out").await;
    let mut waiting = records(&["a1", "a2"], Qos::AtMostOnce);
    assert!(write(&mut target, &mut waiting).await.is_err());
    assert_eq!(waiting.len(), 2);
    while !waiting.is_empty() {
        write(&mut target, &mut waiting).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_that_is_discarded_without_a_response_slows_the_bridge_down() {
    let (_server, _, mut target) = Remote::default().start("out").await;
    let waiting = records(&["a1", "b1"], Qos::AtLeastOnce);
    let batch = Batch::new(&waiting, usize::MAX);
    let failure = target.settle(&batch, vec![Some(Ok(())), None]).unwrap_err();
    assert_eq!(failure.cause, Cause::OverRate);
    assert_eq!(batch.into_taken(), [true, false]);
    assert!(target.is_careful());
    tokio::time::advance(CAREFUL_FOR).await;
    assert!(!target.is_careful());
}

#[tokio::test]
async fn neither_a_test_nor_an_outbound_bridge_touches_the_session_of_their_login() {
    for direction in ["in", "out"] {
        let remote = Remote {
            has_session: true,
            ..Remote::default()
        };
        let (_server, remote, mut target) = remote.start(direction).await;
        target.test().await.unwrap();
        if direction == "out" {
            target.probe().await.unwrap();
        }
        let remote = remote.lock();
        assert!(remote.has_session && remote.subscriptions == 0);
    }
}

#[tokio::test]
async fn only_an_outbound_bridge_needs_qos_1() {
    for (direction, works) in [("in", true), ("out", false)] {
        let remote = Remote {
            only_qos_0: true,
            ..Remote::default()
        };
        let (_server, _, target) = remote.start(direction).await;
        assert_eq!(target.test().await.is_ok(), works);
    }
}
