//! Tests the client against a small test server over a real socket.

use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{
    Ack, ConnAck, Connect, DecodeLimits, Decoder, Disconnect, Message, MqttString, Packet,
    PacketId, ProtocolVersion, Publish, Qos, ReasonCode, TopicName, encode,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::mqtt::{Closed, ConnectError, ConnectOptions, Connected, RequestError, connect};

/// The server's side of one connection.
struct Server {
    stream: TcpStream,
    decoder: Decoder,
    bytes: BytesMut,
    version: ProtocolVersion,
}

impl Server {
    async fn next(&mut self) -> Option<Packet> {
        loop {
            if let Some(packet) = self.decoder.decode(&mut self.bytes).unwrap() {
                return Some(packet);
            }
            if self.stream.read_buf(&mut self.bytes).await.unwrap() == 0 {
                return None;
            }
        }
    }

    async fn send(&mut self, packet: Packet) {
        let mut out = BytesMut::new();
        encode(&packet, self.version, &mut out).unwrap();
        self.stream.write_all(&out).await.unwrap();
    }

    async fn accept(listener: &TcpListener, answer: ConnAck) -> (Self, Connect) {
        let (stream, _) = listener.accept().await.unwrap();
        let mut server = Self {
            stream,
            decoder: Decoder::server(DecodeLimits::default()),
            bytes: BytesMut::new(),
            version: ProtocolVersion::V5,
        };
        let Some(Packet::Connect(connect_packet)) = server.next().await else {
            panic!("no CONNECT")
        };
        server.version = connect_packet.version;
        server.send(Packet::ConnAck(Box::new(answer))).await;
        (server, *connect_packet)
    }
}

async fn listen() -> (TcpListener, ConnectOptions) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    (
        listener,
        ConnectOptions::new("127.0.0.1", port).login("demo.device-1", "tsd_secret"),
    )
}

async fn connected() -> (Server, Connected) {
    let (listener, options) = listen().await;
    let accepted = Server::accept(&listener, ConnAck::new(ReasonCode::Success));
    let ((server, _), connected) = tokio::join!(accepted, connect(options));
    (server, connected.unwrap())
}

fn message(number: usize, qos: Qos) -> Message {
    let mut message = Message::new(TopicName::try_from("a").unwrap(), number.to_string());
    message.qos = qos;
    message
}

#[tokio::test]
async fn user_name_password_and_version_are_sent() {
    let (listener, options) = listen().await;
    let options = options
        .version(ProtocolVersion::V311)
        .client_id("c1")
        .persistent_session(60);
    let accepted = Server::accept(&listener, ConnAck::new(ReasonCode::Success));
    let ((_server, connect_packet), connected) = tokio::join!(accepted, connect(options));
    connected.unwrap();
    assert_eq!(connect_packet.version, ProtocolVersion::V311);
    assert_eq!(connect_packet.username.unwrap().as_str(), "demo.device-1");
    assert_eq!(connect_packet.password.unwrap().as_bytes(), b"tsd_secret");
    assert_eq!(connect_packet.client_id.unwrap().as_str(), "c1");
    assert!(!connect_packet.clean_start);
}

#[tokio::test]
async fn a_refused_connection_returns_the_reason() {
    let (listener, options) = listen().await;
    let mut answer = ConnAck::new(ReasonCode::QuotaExceeded);
    answer.reason_string = Some(MqttString::try_from("connections 100 reached").unwrap());
    let (_, refused) = tokio::join!(Server::accept(&listener, answer), connect(options));
    let text = refused.unwrap_err().to_string();
    assert_eq!(
        text,
        "connection refused: connections 100 reached (quota exceeded, 0x97)"
    );
}

#[tokio::test]
async fn no_server_and_a_server_that_does_not_answer_are_different_errors() {
    let (listener, options) = listen().await;
    let silent = connect(options.clone().timeout(Duration::from_millis(50))).await;
    assert!(
        matches!(silent, Err(ConnectError::Timeout { .. })),
        "{silent:?}"
    );
    drop(listener);
    let refused = connect(options).await;
    assert!(
        matches!(refused, Err(ConnectError::Io { .. })),
        "{refused:?}"
    );
}

#[tokio::test]
async fn a_publish_waits_for_its_acknowledgement_and_a_refusal_is_an_error() {
    let (mut server, Connected { client, .. }) = connected().await;
    let publishing = client.publish(message(1, Qos::AtLeastOnce));
    let serving = async {
        let Some(Packet::Publish(publish)) = server.next().await else {
            panic!("no PUBLISH")
        };
        let ack = Ack {
            reason: ReasonCode::QuotaExceeded,
            reason_string: Some(MqttString::try_from("publishes_per_second 100 reached").unwrap()),
            ..Ack::new(publish.packet_id.unwrap())
        };
        server.send(Packet::PubAck(ack)).await;
    };
    let (published, ()) = tokio::join!(publishing, serving);
    let RequestError::Refused { reason, text } = published.unwrap_err() else {
        panic!("refused")
    };
    assert_eq!(reason, ReasonCode::QuotaExceeded);
    assert_eq!(text.as_deref(), Some("publishes_per_second 100 reached"));
}

#[tokio::test]
async fn a_waiting_request_fails_with_the_reason_why_the_connection_ended() {
    let (
        mut server,
        Connected {
            client,
            mut messages,
            ..
        },
    ) = connected().await;
    let publishing = client.publish(message(1, Qos::ExactlyOnce));
    let serving = async {
        server.next().await;
        server
            .send(Packet::Disconnect(Disconnect::new(
                ReasonCode::SessionTakenOver,
            )))
            .await;
    };
    let (published, ()) = tokio::join!(publishing, serving);
    let taken_over = Closed::ByServer {
        reason: ReasonCode::SessionTakenOver,
        text: None,
    };
    assert_eq!(published, Err(RequestError::Closed(taken_over.clone())));
    assert_eq!(messages.next().await, None);
    assert_eq!(messages.closed(), Some(&taken_over));
    let later = client.publish(message(2, Qos::AtMostOnce)).await;
    assert_eq!(later, Err(RequestError::Closed(taken_over)));
}

#[tokio::test]
async fn a_slow_application_pauses_the_server_and_loses_no_message() {
    const MESSAGES: usize = 2_000;
    let (listener, options) = listen().await;
    let accepted = Server::accept(&listener, ConnAck::new(ReasonCode::Success));
    let ((mut server, _), connected) = tokio::join!(accepted, connect(options.messages_max(1)));
    let mut connected = connected.unwrap();
    let serving = tokio::spawn(async move {
        for number in 0..MESSAGES {
            server
                .send(Packet::Publish(Publish::new(
                    message(number, Qos::AtMostOnce),
                    None,
                )))
                .await;
        }
        server
    });
    for number in 0..MESSAGES {
        let received = connected.messages.next().await.unwrap();
        assert_eq!(received.message.payload, number.to_string());
    }
    drop(serving.await.unwrap());
    assert_eq!(connected.messages.next().await, None);
}

#[tokio::test]
async fn only_messages_that_the_application_acknowledged_are_acknowledged_to_the_server() {
    let (mut server, connected) = connected().await;
    let Connected {
        client,
        mut messages,
        ..
    } = connected;
    let id = |number: u16| PacketId::new(number).unwrap();
    for number in 1..=4 {
        let qos = if number == 2 {
            Qos::ExactlyOnce
        } else {
            Qos::AtLeastOnce
        };
        let publish = Publish::new(message(usize::from(number), qos), Some(id(number)));
        server.send(Packet::Publish(publish)).await;
    }
    messages.next().await.unwrap();
    messages.next_unacknowledged().await.unwrap();
    messages.acknowledge();
    // The application disconnects before it acknowledges this message.
    messages.next_unacknowledged().await.unwrap();
    client.disconnect().await;
    assert_eq!(server.next().await, Some(Packet::PubAck(Ack::new(id(1)))));
    assert_eq!(server.next().await, Some(Packet::PubRec(Ack::new(id(2)))));
    assert!(matches!(server.next().await, Some(Packet::Disconnect(_))));
}

#[tokio::test]
async fn published_messages_are_sent_before_disconnect() {
    let (mut server, Connected { client, .. }) = connected().await;
    client.publish(message(1, Qos::AtMostOnce)).await.unwrap();
    client.disconnect().await;
    assert_eq!(client.closed(), Some(&Closed::ByClient));
    assert!(matches!(server.next().await, Some(Packet::Publish(_))));
    assert!(matches!(server.next().await, Some(Packet::Disconnect(_))));
    assert_eq!(server.next().await, None);
}

#[tokio::test]
async fn messages_that_arrive_after_disconnect_do_not_reset_the_connection() {
    let (mut server, Connected { client, .. }) = connected().await;
    let serving = async move {
        assert!(matches!(server.next().await, Some(Packet::Disconnect(_))));
        // After a reset, the second write would fail.
        for number in 0..3 {
            let publish = Publish::new(message(number, Qos::AtMostOnce), None);
            server.send(Packet::Publish(publish)).await;
            tokio::task::yield_now().await;
        }
    };
    tokio::join!(serving, client.disconnect());
    assert_eq!(client.closed(), Some(&Closed::ByClient));
}

#[tokio::test]
async fn dropping_client_and_messages_sends_disconnect() {
    let (mut server, connected) = connected().await;
    drop(connected);
    assert!(matches!(server.next().await, Some(Packet::Disconnect(_))));
}

#[tokio::test]
async fn a_missing_pingresp_ends_the_connection() {
    let (listener, options) = listen().await;
    let accepted = Server::accept(&listener, ConnAck::new(ReasonCode::Success));
    let ((mut server, _), connected) =
        tokio::join!(accepted, connect(options.keep_alive_seconds(1)));
    let mut messages = connected.unwrap().messages;
    assert!(matches!(server.next().await, Some(Packet::PingReq)));
    server.send(Packet::PingResp).await;
    assert!(matches!(server.next().await, Some(Packet::PingReq)));
    assert_eq!(messages.next().await, None);
    assert_eq!(messages.closed(), Some(&Closed::Silent));
}

#[tokio::test]
async fn started_publishes_keep_their_order_and_a_dropped_client_leaves_a_full_window() {
    let (listener, options) = listen().await;
    let stream = TcpStream::connect(listener.local_addr().unwrap()).await;
    let mut answer = ConnAck::new(ReasonCode::Success);
    answer.receive_maximum = 3.try_into().unwrap();
    let connecting = crate::mqtt::connect_over(options, stream.unwrap());
    let ((mut server, _), connected) = tokio::join!(Server::accept(&listener, answer), connecting);
    let connected = connected.unwrap();
    for number in 0..4 {
        let message = message(number, Qos::AtLeastOnce);
        connected.client.start_publish(message).await;
    }
    for number in ["0", "1", "2"] {
        let Some(Packet::Publish(publish)) = server.next().await else {
            panic!("no PUBLISH")
        };
        assert_eq!(publish.payload, number);
    }
    drop(connected);
    assert!(matches!(server.next().await, Some(Packet::Disconnect(_))));
}

#[tokio::test]
async fn a_puback_with_packet_too_large_fails_only_its_message() {
    let (mut server, connected) = connected().await;
    for puback in [&[0x40, 3, 0, 1, 0x95][..], &[0x40, 4, 0, 2, 0x95, 0]] {
        let refusing = async {
            server.next().await.unwrap();
            server.stream.write_all(puback).await.unwrap();
        };
        let (outcome, ()) = tokio::join!(
            connected.client.publish(message(0, Qos::AtLeastOnce)),
            refusing
        );
        assert!(
            matches!(
                outcome,
                Err(RequestError::Refused {
                    reason: ReasonCode::PacketTooLarge,
                    ..
                })
            ),
            "{outcome:?}"
        );
    }
}

#[tokio::test]
async fn a_message_with_an_invalid_property_arrives_without_it() {
    let (mut server, Connected { mut messages, .. }) = connected().await;
    let with_empty_response_topic = b"\x30\x08\0\x01a\x03\x08\0\0\x31";
    server
        .stream
        .write_all(with_empty_response_topic)
        .await
        .unwrap();
    let later = Publish::new(message(2, Qos::AtMostOnce), None);
    server.send(Packet::Publish(later)).await;
    for number in [1, 2] {
        let received = messages.next().await.unwrap();
        assert_eq!(received.message, message(number, Qos::AtMostOnce));
    }
}
