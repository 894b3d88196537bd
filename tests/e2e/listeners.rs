//! Devices connect over TLS, WebSocket, and WebSocket over TLS, as the ready file says.

use std::path::PathBuf;
use std::sync::Arc;

use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::process::Command;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::client::WantsClientCert;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, ConfigBuilder, RootCertStore};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::http::HeaderValue;
use tokio_tungstenite::tungstenite::{Error, Message};

use crate::clients::Login;
use crate::dev::{Sandbox, TIMEOUT, text};

const TOPIC: &str = "room/1";

#[tokio::test]
async fn clients_publish_and_subscribe_on_every_port() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let ready = dev.ready.clone();
    let login = Login::of(&ready, 0);

    round_trip(tcp(&ready, "mqtt_port").await, &login, usize::MAX).await;
    round_trip(tls(&ready, "mqtts_port").await, &login, usize::MAX).await;
    for piece in [1, 7, usize::MAX] {
        let plain = websocket(tcp(&ready, "ws_port").await, "/mqtt", "mqtt").await;
        round_trip(plain.unwrap(), &login, piece).await;
        let secure = websocket(tls(&ready, "wss_port").await, "/mqtt", "mqtt").await;
        round_trip(secure.unwrap(), &login, piece).await;
    }

    let published = Command::new("mosquitto_pub")
        .args(["-h", "localhost", "-p", &ready["mqtts_port"].to_string()])
        .args(["--cafile", ready["ca_file"].as_str().unwrap()])
        .args(["-u", &login.username, "-P", &login.password])
        .args(["-t", TOPIC, "-q", "1", "-m", "21.5"])
        .output()
        .await
        .unwrap();
    assert!(published.status.success(), "{}", text(&published.stderr));

    // Each port with TLS serves both protocols.
    round_trip(tls(&ready, "wss_port").await, &login, usize::MAX).await;
    let secure = websocket(tls(&ready, "mqtts_port").await, "/", "mqtt").await;
    round_trip(secure.unwrap(), &login, usize::MAX).await;

    // The server name of a tenant is verified, and names the tenant. So is that of a tenant that does not exist yet.
    let (tenant, username) = login.username.split_once('.').unwrap();
    let mut without_tenant = Login::of(&ready, 0);
    username.clone_into(&mut without_tenant.username);
    let named =
        async |name: &str| handshake_with(tcp(&ready, "mqtts_port").await, &ready, name).await;
    let own = named(&format!("{tenant}.localhost")).await.unwrap();
    round_trip(own, &without_tenant, usize::MAX).await;
    named("later.localhost").await.unwrap();
    assert!(named("example.com").await.is_err());
    dev.stop().await;
}

#[tokio::test]
async fn other_protocols_are_refused_and_do_not_disturb_mqtt_clients() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let ready = dev.ready.clone();
    let login = Login::of(&ready, 0);

    let refused = websocket(tcp(&ready, "ws_port").await, "/mqtt", "chat").await;
    let Err(Error::Http(response)) = refused else {
        panic!("{refused:?}");
    };
    assert_eq!(response.status().as_u16(), 400);
    let mut texting = websocket(tcp(&ready, "ws_port").await, "/mqtt", "mqtt")
        .await
        .unwrap();
    texting.send(Message::text("hello")).await.unwrap();
    while let Some(Ok(message)) = timeout(TIMEOUT, texting.next()).await.unwrap() {
        assert!(!message.is_binary(), "{message}");
    }
    // MQTT where TLS is expected, and the other way round.
    let mut plain = tcp(&ready, "mqtts_port").await;
    plain.write_all(&connect(&login)).await.unwrap();
    assert!(is_closed(&mut plain).await);
    let port = tcp(&ready, "mqtt_port").await;
    assert!(handshake(port, &ready).await.is_err());

    round_trip(tls(&ready, "mqtts_port").await, &login, usize::MAX).await;
    dev.stop().await;
}

#[tokio::test]
async fn imported_devices_keep_their_host_name_and_login() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let run = async |line: &str| {
        let output = sandbox.tessera(line).await;
        assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    };
    let passwords = sandbox.path("passwords");
    let alice = "alice:$7$101$o47h7qJIoNeFhYo7$qzkbnPJXssQliytIop7MWSjeqr3fJcZ7E2uIuZuz2NfAMBYpjbMFRs36D42HhjDB8RI+6rKAJ+yrSQ7orV1dxA==";
    std::fs::write(&passwords, alice).unwrap();
    run("tenant create moved").await;
    run(&format!(
        "import mosquitto moved --everything --passwords {}",
        passwords.display()
    ))
    .await;
    let (neighbour, mut alice) = (Login::of(&dev.ready, 0), Login::of(&dev.ready, 0));
    (alice.username, alice.password) = ("alice".into(), "secret one".into());
    let is_accepted = async |host: &str, login: &Login| {
        let stream = tcp(&dev.ready, "ws_port").await;
        let mut wire = websocket_at(stream, &format!("ws://{host}/mqtt"), "mqtt")
            .await
            .unwrap();
        wire.send_bytes(&connect(login)).await;
        wire.receive_bytes().await == [0x20, 2, 0, 0]
    };

    assert!(!is_accepted("mqtt.moved.example", &alice).await);
    run("domain set moved old --host mqtt.moved.example").await;
    assert!(is_accepted("MQTT.Moved.example:8083", &alice).await);
    assert!(!is_accepted("mqtt.moved.example", &neighbour).await);
    assert!(is_accepted("other.example", &neighbour).await);
    run("domain delete moved old").await;
    assert!(!is_accepted("mqtt.moved.example", &alice).await);
    dev.stop().await;
}

async fn is_closed(stream: &mut TcpStream) -> bool {
    let mut rest = Vec::new();
    // A TLS alert may come first. A connection reset also means closed.
    timeout(TIMEOUT, stream.read_to_end(&mut rest))
        .await
        .is_ok()
}

async fn tcp(ready: &Value, port: &str) -> TcpStream {
    let port = u16::try_from(ready[port].as_u64().unwrap()).unwrap();
    TcpStream::connect(("127.0.0.1", port)).await.unwrap()
}

async fn tls(ready: &Value, port: &str) -> TlsStream<TcpStream> {
    handshake(tcp(ready, port).await, ready).await.unwrap()
}

async fn handshake(stream: TcpStream, ready: &Value) -> std::io::Result<TlsStream<TcpStream>> {
    handshake_with(stream, ready, "localhost").await
}

async fn handshake_with(
    stream: TcpStream,
    ready: &Value,
    name: &str,
) -> std::io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(name.to_owned()).unwrap();
    let connecting = TlsConnector::from(Arc::new(trust(ready))).connect(name, stream);
    timeout(TIMEOUT, connecting).await.unwrap()
}

/// Trusts only the certificate authority in the ready file.
pub(crate) fn trust(ready: &Value) -> ClientConfig {
    trusting(ready).with_no_client_auth()
}

/// The same for a device that shows a certificate. The files have the certificate and its key.
pub(crate) fn trust_with_certificate(ready: &Value, files: &[PathBuf; 2]) -> ClientConfig {
    let certificate = CertificateDer::from_pem_file(&files[0]).unwrap();
    let key = PrivateKeyDer::from_pem_file(&files[1]).unwrap();
    let trusting = trusting(ready);
    trusting
        .with_client_auth_cert(vec![certificate], key)
        .unwrap()
}

fn trusting(ready: &Value) -> ConfigBuilder<ClientConfig, WantsClientCert> {
    let mut roots = RootCertStore::empty();
    let authority = CertificateDer::from_pem_file(ready["ca_file"].as_str().unwrap());
    roots.add(authority.unwrap()).unwrap();
    let provider = Arc::new(aws_lc_rs::default_provider());
    ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
}

async fn websocket<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    path: &str,
    protocol: &'static str,
) -> Result<WebSocketStream<S>, Error> {
    websocket_at(stream, &format!("ws://localhost{path}"), protocol).await
}

async fn websocket_at<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    url: &str,
    protocol: &'static str,
) -> Result<WebSocketStream<S>, Error> {
    let mut request = url.into_client_request()?;
    let protocol = HeaderValue::from_static(protocol);
    request
        .headers_mut()
        .insert("Sec-WebSocket-Protocol", protocol);
    let connecting = tokio_tungstenite::client_async(request, stream);
    let (socket, _response) = timeout(TIMEOUT, connecting).await.unwrap()?;
    Ok(socket)
}

/// A connection that transports MQTT packets.
trait Wire {
    async fn send_bytes(&mut self, bytes: &[u8]);
    async fn receive_bytes(&mut self) -> Vec<u8>;
}

impl Wire for TcpStream {
    async fn send_bytes(&mut self, bytes: &[u8]) {
        self.write_all(bytes).await.unwrap();
    }

    async fn receive_bytes(&mut self) -> Vec<u8> {
        read_some(self).await
    }
}

impl Wire for TlsStream<TcpStream> {
    async fn send_bytes(&mut self, bytes: &[u8]) {
        self.write_all(bytes).await.unwrap();
        self.flush().await.unwrap();
    }

    async fn receive_bytes(&mut self) -> Vec<u8> {
        read_some(self).await
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Wire for WebSocketStream<S> {
    async fn send_bytes(&mut self, bytes: &[u8]) {
        self.send(Message::binary(bytes.to_vec())).await.unwrap();
    }

    async fn receive_bytes(&mut self) -> Vec<u8> {
        let message = timeout(TIMEOUT, self.next()).await.unwrap();
        let message = message.unwrap().unwrap();
        assert!(message.is_binary(), "{message}");
        message.into_data().to_vec()
    }
}

async fn read_some(stream: &mut (impl AsyncRead + Unpin)) -> Vec<u8> {
    let mut bytes = vec![0; 4_096];
    let read = timeout(TIMEOUT, stream.read(&mut bytes)).await.unwrap();
    let length = read.unwrap();
    assert!(length > 0, "the server closed the connection");
    bytes.truncate(length);
    bytes
}

/// Connects, subscribes, publishes, and checks that the message is received. Sends `piece` bytes at a time.
async fn round_trip(mut wire: impl Wire, login: &Login, piece: usize) {
    let body = [&field(TOPIC)[..], &[0, 9], b"21.5"].concat();
    let publish = framed(0x32, &body);
    let subscribe = framed(0x82, &[&[0, 1][..], &field(TOPIC), &[0]].concat());
    let all = [connect(login), subscribe, publish].concat();
    for piece in all.chunks(piece.min(all.len())) {
        wire.send_bytes(piece).await;
    }
    let back = framed(0x30, &[&field(TOPIC)[..], b"21.5"].concat());
    let mut expected = vec![
        vec![0x20, 2, 0, 0],
        vec![0x90, 3, 0, 1, 0],
        vec![0x40, 2, 0, 9],
        back,
    ];
    let mut received = Vec::new();
    while !expected.is_empty() {
        received.extend(wire.receive_bytes().await);
        // The message may come before its acknowledgement.
        while let Some(at) = expected
            .iter()
            .position(|packet| received.starts_with(packet))
        {
            received.drain(..expected.remove(at).len());
        }
    }
}

/// CONNECT of MQTT 3.1.1 with a clean session.
fn connect(login: &Login) -> Vec<u8> {
    let head = [&field("MQTT")[..], &[4, 0b1100_0010, 0, 60]].concat();
    let texts = ["", &login.username, &login.password].map(field);
    framed(0x10, &[head, texts.concat()].concat())
}

fn field(text: &str) -> Vec<u8> {
    let length = u16::try_from(text.len()).unwrap();
    [&length.to_be_bytes()[..], text.as_bytes()].concat()
}

/// A packet that is shorter than 16,384 bytes.
fn framed(first: u8, body: &[u8]) -> Vec<u8> {
    let length = u8::try_from(body.len() % 128).unwrap();
    let rest = u8::try_from(body.len() / 128).unwrap();
    let length = match rest {
        0 => vec![length],
        _ => vec![length | 0x80, rest],
    };
    [&[first][..], &length, body].concat()
}
