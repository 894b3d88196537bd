//! Devices with the TLS libraries of microcontrollers. Their programs are in `small_stacks/`; each test compiles one.

use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use tessera_listeners::{Carrier, ClientCertificates, TlsFailure};
use tessera_mqtt::{
    Message, Packet, PacketId, ProtocolVersion, Publish, Qos, Subscribe, SubscribeFilter,
    SubscriptionOptions,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;
use tokio::time::timeout;

use crate::broker::{Broker, connect};
use crate::client::TIMEOUT;
use crate::line::bytes_of;

const V311: ProtocolVersion = ProtocolVersion::V311;
/// The content type of encrypted records, except for the last one of a TLS 1.2 handshake.
const APPLICATION_DATA: u8 = 0x17;
/// What encryption adds to a record at most: nonce and tag of AES-GCM with TLS 1.2.
const ENCRYPTION_BYTES: usize = 24;

#[tokio::test]
async fn mbed_tls() {
    try_library("mbedtls", &["-lmbedtls", "-lmbedx509", "-lmbedcrypto"]).await;
}

#[tokio::test]
async fn wolf_ssl() {
    try_library("wolfssl", &["-lwolfssl"]).await;
}

#[tokio::test]
async fn bear_ssl() {
    try_library("bearssl", &["-lbearssl"]).await;
}

/// Each device offers an unknown ALPN name, and sends itself a message that is larger than any record. The server's
/// certificate is larger than the smallest record.
async fn try_library(name: &str, libraries: &[&str]) {
    let optional = ClientCertificates::Optional;
    let broker = Broker::start_with(|options| options.client_certificates = optional.clone()).await;
    let device = Device::compile(&broker, name, libraries).await;
    for offer in ["default", "tls12"] {
        for record_bytes in [0, 512, 4_096] {
            let what = format!("{name}, {offer}, records of {record_bytes}");
            let (output, received) = device.run(record_bytes, offer).await;
            let said = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success(), "{what}: {said}");
            assert!(output.stdout.ends_with(payload().as_bytes()), "{what}");
            let allowed = if record_bytes == 0 {
                16_384
            } else {
                record_bytes
            };
            let largest = largest_encrypted_record(&received);
            let expected = allowed..=allowed + ENCRYPTION_BYTES;
            assert!(expected.contains(&largest), "{what}: {largest}");
        }
    }
    let (output, _) = device.run(0, "cbc").await;
    assert!(!output.status.success(), "{name} has connected with CBC");
    let failures = broker.tls_failures();
    let counted = async {
        // The server closes the connection before it counts.
        while TlsFailure::ALL.iter().all(|one| failures.get(*one) == 0) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    timeout(TIMEOUT, counted).await.unwrap();
    assert_eq!(failures.get(TlsFailure::NothingInCommon), 1, "{failures:?}");
    broker.stop().await;
}

struct Device<'a> {
    broker: &'a Broker,
    program: PathBuf,
    authority: PathBuf,
    certificate: PathBuf,
}

impl<'a> Device<'a> {
    async fn compile(broker: &'a Broker, name: &str, libraries: &[&str]) -> Self {
        let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/ports/small_stacks");
        let program = broker.authority.path(name);
        let mut compiler = Command::new("cc");
        compiler.args([
            "-Wall",
            "-Wextra",
            "-Werror",
            "-Wno-deprecated-declarations",
            "-o",
        ]);
        compiler
            .arg(&program)
            .arg(sources.join(format!("{name}.c")));
        let compiled = compiler.args(libraries).status().await.unwrap();
        assert!(compiled.success(), ".ci/prepare installs {name}");
        let authority = broker.authority.path("ca.der");
        std::fs::write(&authority, &broker.authority.certificate).unwrap();
        let (files, _) = broker.authority.write("device.pem", &["device"]);
        Self {
            broker,
            program,
            authority,
            certificate: files.chain,
        }
    }

    /// What the program has written, and the bytes that the server has sent it.
    async fn run(&self, record_bytes: usize, offer: &str) -> (Output, Vec<u8>) {
        let relay = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut command = Command::new(&self.program);
        command.arg(relay.local_addr().unwrap().port().to_string());
        command.arg(&self.authority).arg(record_bytes.to_string());
        command.arg(offer).arg(&self.certificate);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
        let mut input = child.stdin.take().unwrap();
        input.write_all(&packets()).await.unwrap();
        drop(input);
        let both = async { tokio::join!(child.wait_with_output(), self.record(&relay)) };
        let (output, received) = timeout(TIMEOUT, both).await.unwrap();
        (output.unwrap(), received)
    }

    /// Joins the device with the server until the connection ends. Returns what the server has sent.
    async fn record(&self, relay: &TcpListener) -> Vec<u8> {
        let (mut device, _) = relay.accept().await.unwrap();
        let server = TcpStream::connect(self.broker.address(Carrier::Tls));
        let mut server = server.await.unwrap();
        let (mut from_device, mut to_device) = device.split();
        let (mut from_server, mut to_server) = server.split();
        let mut received = Vec::new();
        let down = async {
            while let Ok(length @ 1..) = from_server.read_buf(&mut received).await {
                drop(
                    to_device
                        .write_all(&received[received.len() - length..])
                        .await,
                );
            }
        };
        tokio::select! {
            _end = tokio::io::copy(&mut from_device, &mut to_server) => {}
            () = down => {}
        }
        received
    }
}

fn payload() -> String {
    "x".repeat(20_000) + "\n"
}

fn packets() -> Vec<u8> {
    let options = SubscriptionOptions::new(Qos::AtMostOnce);
    let filter = SubscribeFilter::new("firmware".try_into().unwrap(), options);
    let message = Message::new("firmware".try_into().unwrap(), payload());
    let packets = [
        Packet::Connect(Box::new(connect(V311, "small"))),
        Packet::Subscribe(Subscribe::new(PacketId::new(1).unwrap(), vec![filter])),
        Packet::Publish(Publish::new(message, None)),
    ];
    packets.map(|packet| bytes_of(&packet, V311)).concat()
}

fn largest_encrypted_record(mut bytes: &[u8]) -> usize {
    let mut largest = 0;
    while let [kind, _, _, high, low, rest @ ..] = bytes {
        let length = usize::from(u16::from_be_bytes([*high, *low]));
        if *kind == APPLICATION_DATA {
            largest = largest.max(length);
        }
        bytes = rest.get(length..).unwrap_or_default();
    }
    largest
}
