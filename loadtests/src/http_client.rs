//! A small HTTP client that publishes. It takes little CPU time, because it shares the cores with the broker.

use std::io::Write as _;

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::BytesMut;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::target::Target;

/// The address of a node's port for HTTP, and a login.
#[derive(Debug, Clone)]
pub(crate) struct HttpTarget {
    address: String,
    authorization: String,
}

/// A connection with one request at a time.
#[derive(Debug)]
pub(crate) struct HttpClient {
    stream: TcpStream,
    received: BytesMut,
}

impl HttpTarget {
    /// `url` is `http://host:port`. It has the login of `devices`.
    pub(crate) fn new(url: &str, devices: &Target) -> Self {
        let [username, password] =
            [&devices.username, &devices.password].map(|text| text.as_deref().unwrap_or_default());
        Self {
            address: url.trim_start_matches("http://").to_owned(),
            authorization: STANDARD.encode(format!("{username}:{password}")),
        }
    }

    pub(crate) async fn connect(&self) -> anyhow::Result<HttpClient> {
        let stream = TcpStream::connect(&self.address).await;
        let stream = stream.with_context(|| format!("connecting to {}", self.address))?;
        stream.set_nodelay(true)?;
        Ok(HttpClient {
            stream,
            received: BytesMut::with_capacity(16_384),
        })
    }

    /// The bytes of a POST with a JSON body.
    pub(crate) fn request(
        &self,
        path: &str,
        json: &str,
        idempotency_key: Option<&str>,
    ) -> anyhow::Result<Vec<u8>> {
        let (
            mut bytes,
            Self {
                address,
                authorization,
            },
        ) = (Vec::new(), self);
        write!(
            bytes,
            "POST {path} HTTP/1.1\r\nHost: {address}\r\nAuthorization: Basic {authorization}\r\n"
        )?;
        if let Some(key) = idempotency_key {
            write!(bytes, "Idempotency-Key: {key}\r\n")?;
        }
        write!(
            bytes,
            "Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{json}",
            json.len()
        )?;
        Ok(bytes)
    }
}

impl HttpClient {
    /// Sends a request, and returns the body of its response, whatever the status.
    pub(crate) async fn send(&mut self, request: &[u8]) -> anyhow::Result<BytesMut> {
        self.stream.write_all(request).await?;
        loop {
            if let Some((head, body)) = lengths(&self.received)
                && self.received.len() >= head + body
            {
                return Ok(self.received.split_to(head + body).split_off(head));
            }
            ensure!(
                self.stream.read_buf(&mut self.received).await? > 0,
                "the node closed the connection"
            );
        }
    }
}

/// The bytes of a response's head and of its body, once the head is complete.
fn lengths(received: &[u8]) -> Option<(usize, usize)> {
    let head = received.windows(4).position(|four| four == b"\r\n\r\n")? + 4;
    let mut lines = str::from_utf8(&received[..head]).ok()?.lines();
    let body = lines.find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    Some((head, body.unwrap_or(0)))
}
