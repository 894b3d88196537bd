//! Opens the stream that carries MQTT: over TCP, TLS or WebSocket.

use std::io;

use tokio::net::TcpStream;

use super::options::ConnectOptions;
use super::server_url::ServerUrl;
use super::stream::Stream;
use super::websocket::WebSocket;

/// The protocol inside TLS, as the client names it in the handshake.
#[cfg(feature = "tls")]
const MQTT: &[u8] = b"mqtt";
/// The same for WebSocket, which begins as HTTP.
#[cfg(feature = "tls")]
const HTTP: &[u8] = b"http/1.1";

/// Connects, with all handshakes before MQTT.
pub(crate) async fn open(options: &ConnectOptions) -> io::Result<Box<dyn Stream>> {
    let server = &options.server;
    let tcp = TcpStream::connect((server.host(), server.port())).await?;
    tcp.set_nodelay(true)?;
    let stream: Box<dyn Stream> = match server.carrier().is_encrypted() {
        true => encrypt(options, tcp).await?,
        false => Box::new(tcp),
    };
    upgrade(stream, options).await
}

/// Makes the handshake of WebSocket, if the server's URL asks for it.
pub(crate) async fn upgrade(
    stream: Box<dyn Stream>,
    options: &ConnectOptions,
) -> io::Result<Box<dyn Stream>> {
    let server = &options.server;
    if server.carrier().is_websocket() {
        return Ok(Box::new(
            WebSocket::connect(stream, server, options.packet_bytes_max).await?,
        ));
    }
    Ok(stream)
}

#[cfg(feature = "tls")]
async fn encrypt(options: &ConnectOptions, tcp: TcpStream) -> io::Result<Box<dyn Stream>> {
    let server: &ServerUrl = &options.server;
    let protocol = match server.carrier().is_websocket() {
        true => HTTP,
        false => MQTT,
    };
    let stream = options.tls.connect(server.host(), protocol, tcp).await?;
    Ok(Box::new(stream))
}

#[cfg(not(feature = "tls"))]
fn encrypt(
    options: &ConnectOptions,
    _tcp: TcpStream,
) -> std::future::Ready<io::Result<Box<dyn Stream>>> {
    let server: &ServerUrl = &options.server;
    let text = format!("{server} needs the feature `tls` of tessera-sdk, which is off");
    std::future::ready(Err(io::Error::new(io::ErrorKind::Unsupported, text)))
}

#[cfg(all(test, feature = "tls"))]
mod tests;
