//! MQTT over a stream that keeps bytes of both directions in memory, as TLS does.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, BytesMut};
use tessera_frontend::DeviceStream;
use tessera_mqtt::{Ack, Packet, Publish, Qos, ReasonCode, encode};
use tessera_tenancy::LimitCode;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio::net::{TcpSocket, TcpStream};

use crate::client::{Device, Hello, id, message};
use crate::harness::{ACME, Harness, free_but, revoke, set_tenant};
use crate::large_messages::{LARGEST, MIB, picture, with_payload};
use crate::machine::socket_pair;

/// Bytes that the stream reads from the network at once, however few it is asked for.
const RECORD_BYTES: usize = 16 * 1024;
/// Bytes that it gives to one read.
const READ_BYTES_MAX: usize = 700;
/// Bytes that a read may ask for. A socket could give all of them at once, while other tasks wait.
const ASKED_BYTES_MAX: usize = 128 * 1024;
/// Bytes that it takes before they must be flushed.
const WRITTEN_BYTES_MAX: usize = 16 * 1024;

/// Messages of a burst.
const BURST: u16 = 4_000;
/// Messages for a client that does not read yet: more bytes than the network takes, and fewer than wait
/// for a client.
const LARGE_MESSAGES: usize = 150;
const LARGE_BYTES: usize = 20_000;
/// Bytes that the network takes from the server before the client reads.
const SEND_BUFFER_BYTES: u32 = 4 * 1024;

#[tokio::test(start_paused = true)]
async fn messages_go_both_ways() {
    let harness = Harness::start_paced().await.unhurried();
    for hello in Hello::of_every_kind(ACME, "buffered") {
        let mut device = connected(&harness, &hello).await;
        device.subscribe("both", Qos::AtLeastOnce).await;
        for payload in ["first", "second"] {
            let publish = Publish::new(message("both", payload, Qos::AtLeastOnce), Some(id(7)));
            device.send(&Packet::Publish(publish)).await;
            let (mut is_acknowledged, mut is_received) = (false, false);
            while !(is_acknowledged && is_received) {
                match device.next().await {
                    Packet::PubAck(ack) => {
                        assert_eq!((ack.packet_id, ack.reason), (id(7), ReasonCode::Success));
                        is_acknowledged = true;
                    }
                    Packet::Publish(publish) => {
                        assert_eq!(publish.payload, payload);
                        let ack = Ack::new(publish.packet_id.unwrap());
                        device.send(&Packet::PubAck(ack)).await;
                        is_received = true;
                    }
                    other => panic!("{other:?}"),
                }
            }
        }
        device.farewell().await;
    }
    harness.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_burst_is_answered_to_its_last_packet() {
    let harness = Harness::start_paced().await.unhurried();
    let hello = Hello::new(ACME, "buffered");
    let mut device = connected(&harness, &hello).await;
    let mut burst = BytesMut::new();
    for number in 1..=BURST {
        let message = message("burst", &"x".repeat(1_000), Qos::AtLeastOnce);
        let publish = Packet::Publish(Publish::new(message, Some(id(number))));
        encode(&publish, hello.version, &mut burst).unwrap();
    }
    // Nothing comes after it: the last packets are in the stream's memory, and the network is silent.
    device.send_bytes(&burst).await;
    for number in 1..=BURST {
        let Packet::PubAck(ack) = device.next().await else {
            panic!("PUBACK comes next")
        };
        assert_eq!(ack.packet_id, id(number));
    }
    harness.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_client_that_reads_late_gets_everything() {
    let harness = Harness::start_paced().await.unhurried();
    let mut device = connected(&harness, &Hello::new(ACME, "buffered")).await;
    device.subscribe("late", Qos::AtLeastOnce).await;
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let payload = "x".repeat(LARGE_BYTES);
    for _ in 0..LARGE_MESSAGES {
        let ack = publisher.publish_acknowledged("late", &payload).await;
        assert_eq!(ack.reason, ReasonCode::Success);
    }
    let received = device.receive_all(LARGE_MESSAGES).await;
    assert!(received.iter().all(|publish| publish.payload == payload));
    device.farewell().await;
    harness.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_large_packet_is_read_in_small_parts() {
    let harness = Harness::start_paced().await;
    let limits = free_but(LimitCode::PacketBytesMax, LARGEST.into());
    harness.change(set_tenant(ACME, limits));
    let mut device = connected(&harness, &Hello::new(ACME, "buffered")).await;
    let large = with_payload("large", &picture(2 * MIB), Qos::AtLeastOnce);
    device.publish_message(large).await;
    harness.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_last_words_arrive_before_the_close() {
    let harness = Harness::start_paced().await;
    let mut device = connected(&harness, &Hello::new(ACME, "buffered")).await;
    harness.change(revoke(ACME, "one"));
    assert_eq!(device.ended_with().await, ReasonCode::NotAuthorized);
    assert!(device.next_or_end().await.is_none());

    let mut refused = device_of(&harness).await;
    let answer = refused.hello(&Hello::new(ACME, "buffered")).await;
    assert_eq!(answer.reason, ReasonCode::NotAuthorized);
    assert!(refused.next_or_end().await.is_none());
    harness.stop().await;
}

async fn connected(harness: &Harness, hello: &Hello) -> Device {
    let mut device = device_of(harness).await;
    let answer = device.hello(hello).await;
    assert_eq!(answer.reason, ReasonCode::Success);
    device
}

/// A device whose connection the front end has over a [`Buffered`] stream.
async fn device_of(harness: &Harness) -> Device {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_send_buffer_size(SEND_BUFFER_BYTES).unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let listener = socket.listen(1).unwrap();
    let (device, network) = socket_pair(&listener).await;
    let peer = device.local_addr().unwrap();
    harness.frontend.serve(Buffered::new(network), peer);
    Device::new(Box::new(device))
}

/// Reads more than it is asked for, and sends nothing before it is flushed.
#[derive(Debug)]
struct Buffered {
    network: TcpStream,
    input: BytesMut,
    output: BytesMut,
}

impl Buffered {
    fn new(network: TcpStream) -> Self {
        Self {
            network,
            input: BytesMut::new(),
            output: BytesMut::new(),
        }
    }
}

impl AsyncRead for Buffered {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Self { network, input, .. } = self.get_mut();
        assert!(into.remaining() <= ASKED_BYTES_MAX, "{}", into.remaining());
        if input.is_empty() {
            let mut record = vec![0; RECORD_BYTES];
            let mut read = ReadBuf::new(&mut record);
            ready!(Pin::new(network).poll_read(cx, &mut read))?;
            input.extend_from_slice(read.filled());
        }
        let len = input.len().min(into.remaining()).min(READ_BYTES_MAX);
        into.put_slice(&input[..len]);
        input.advance(len);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Buffered {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.output.len() >= WRITTEN_BYTES_MAX {
            ready!(self.as_mut().poll_flush(cx))?;
        }
        let len = bytes.len().min(WRITTEN_BYTES_MAX - self.output.len());
        self.output.extend_from_slice(&bytes[..len]);
        Poll::Ready(Ok(len))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self {
            network, output, ..
        } = self.get_mut();
        while !output.is_empty() {
            let written = ready!(Pin::new(&mut *network).poll_write(cx, output))?;
            output.advance(written);
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.as_mut().poll_flush(cx))?;
        Pin::new(&mut self.network).poll_shutdown(cx)
    }
}

impl DeviceStream for Buffered {
    fn has_buffered_input(&self) -> bool {
        !self.input.is_empty()
    }

    fn has_buffered_output(&self) -> bool {
        !self.output.is_empty()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        self.network.poll_network_ready(cx, interest)
    }
}
