//! An HTTPS server on loopback for tests, and a client that may reach it.
//!
//! The server has a name of the public internet, so that tests enter ordinary addresses. Only a client that was made
//! for a server finds it under that name.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]

pub mod certificates;

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use rcgen::{CertifiedKey, generate_simple_self_signed};
use reqwest::Certificate;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, JoinSet};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use crate::client::HttpsClient;
use crate::lookup::{AddressesFuture, Resolver};

/// Requests that wait to be read by the test.
const REQUESTS_MAX: usize = 1_024;

/// What the server got.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestRequest {
    /// Such as `POST /hook`.
    pub line: String,
    /// Names in lower case.
    pub headers: HashMap<String, String>,
    /// The body.
    pub body: Vec<u8>,
}

/// What the server does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TestReaction {
    /// Answers with a status and a body.
    Response(u16, Vec<u8>),
    /// Answers 302, with this address.
    Redirect(String),
    /// Answers with a status, and with these seconds in `Retry-After`.
    RetryAfter(u16, u64),
    /// Keeps the connection open and says nothing.
    Silence,
}

/// An HTTPS server on loopback. It ends when it is dropped.
#[derive(Debug)]
pub struct TestServer {
    name: String,
    address: SocketAddr,
    certificate: Vec<u8>,
    requests: mpsc::Receiver<TestRequest>,
    task: JoinHandle<()>,
}

impl Drop for TestServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl TestServer {
    /// A server that is known as `name` and answers as `answer` says.
    pub async fn start(
        name: &str,
        answer: impl Fn(&TestRequest) -> TestReaction + Send + Sync + 'static,
    ) -> Self {
        let CertifiedKey { cert, signing_key } =
            generate_simple_self_signed([name.to_owned()]).unwrap();
        let key = PrivateKeyDer::try_from(signing_key.serialize_der()).unwrap();
        let tls = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![cert.der().clone()], key)
            .unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, requests) = mpsc::channel(REQUESTS_MAX);
        let service = Arc::new(Service { answer, sender });
        Self {
            name: name.into(),
            address,
            certificate: cert.der().to_vec(),
            requests,
            task: tokio::spawn(accept(listener, TlsAcceptor::from(Arc::new(tls)), service)),
        }
    }

    /// Its port on `127.0.0.1`.
    #[must_use]
    pub const fn port(&self) -> u16 {
        self.address.port()
    }

    /// Its certificate, which is its own authority, in DER form.
    #[must_use]
    pub fn certificate(&self) -> &[u8] {
        &self.certificate
    }

    /// The next request that the server got.
    pub async fn next_request(&mut self) -> TestRequest {
        self.requests.recv().await.expect("the server runs")
    }

    /// How many requests nobody has read yet.
    #[must_use]
    pub fn waiting_requests(&self) -> usize {
        self.requests.len()
    }

    /// A client that finds this server under its name, and no other server.
    #[must_use]
    pub fn client(&self) -> HttpsClient {
        client_for(&[self], Arc::new(MadeUpNames::default()))
    }
}

/// An HTTP proxy on loopback. It never connects to what it is asked for. It ends when it is dropped.
#[derive(Debug)]
pub struct TestProxy {
    /// Where it listens.
    pub address: SocketAddr,
    /// What it was asked for.
    pub requests: mpsc::Receiver<TestRequest>,
    _task: JoinSet<io::Result<()>>,
}

impl TestProxy {
    /// Every tunnel leads to `server`. Without one, the proxy answers 403.
    pub async fn start(server: Option<&TestServer>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, requests) = mpsc::channel(REQUESTS_MAX);
        let mut task = JoinSet::new();
        task.spawn(open_tunnels(
            listener,
            server.map(|server| server.address),
            sender,
        ));
        Self {
            address,
            requests,
            _task: task,
        }
    }
}

async fn open_tunnels(
    listener: TcpListener,
    server: Option<SocketAddr>,
    sender: mpsc::Sender<TestRequest>,
) -> io::Result<()> {
    loop {
        let (mut near, _) = listener.accept().await?;
        let request = read_request(&mut near).await?;
        sender.try_send(request).map_err(io::Error::other)?;
        let Some(server) = server else {
            near.write_all(b"HTTP/1.1 403 -\r\n\r\n").await?;
            continue;
        };
        let mut far = TcpStream::connect(server).await?;
        near.write_all(b"HTTP/1.1 200 -\r\n\r\n").await?;
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut near, &mut far).await });
    }
}

/// A client that finds these servers, and all other names with `resolver`.
#[must_use]
pub fn client_for(servers: &[&TestServer], resolver: Arc<dyn Resolver>) -> HttpsClient {
    let addresses = servers
        .iter()
        .map(|server| (server.name.clone(), server.address))
        .collect();
    let trusted: Vec<_> = servers
        .iter()
        .map(|server| Certificate::from_der(&server.certificate).unwrap())
        .collect();
    HttpsClient::with_test_servers(resolver, addresses, &trusted)
}

/// A resolver with made-up answers. It sends nothing.
#[derive(Debug, Default)]
pub struct MadeUpNames {
    /// The addresses of each name.
    pub answers: HashMap<String, Vec<IpAddr>>,
}

impl Resolver for MadeUpNames {
    fn resolve<'a>(&'a self, name: &'a str) -> AddressesFuture<'a> {
        let answers = self.answers.get(name).cloned();
        Box::pin(async move { answers.ok_or_else(|| io::Error::from(io::ErrorKind::NotFound)) })
    }
}

struct Service<A> {
    answer: A,
    sender: mpsc::Sender<TestRequest>,
}

async fn accept<A>(listener: TcpListener, tls: TlsAcceptor, service: Arc<Service<A>>)
where
    A: Fn(&TestRequest) -> TestReaction + Send + Sync + 'static,
{
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        connections.spawn(serve(stream, tls.clone(), Arc::clone(&service)));
        while connections.try_join_next().is_some() {}
    }
}

/// One request for each connection. A client that breaks off is no concern of the test.
async fn serve<A>(stream: TcpStream, tls: TlsAcceptor, service: Arc<Service<A>>) -> io::Result<()>
where
    A: Fn(&TestRequest) -> TestReaction + Send + Sync + 'static,
{
    let mut stream = tls.accept(stream).await?;
    let request = read_request(&mut stream).await?;
    let answer = (service.answer)(&request);
    service.sender.try_send(request).map_err(io::Error::other)?;
    let (status, header, body) = match answer {
        TestReaction::Response(status, body) => (status, String::new(), body),
        TestReaction::Redirect(to) => (302, format!("location: {to}\r\n"), Vec::new()),
        TestReaction::RetryAfter(status, seconds) => {
            (status, format!("retry-after: {seconds}\r\n"), Vec::new())
        }
        TestReaction::Silence => std::future::pending().await,
    };
    let length = body.len();
    let head = format!(
        "HTTP/1.1 {status} -\r\n{header}content-length: {length}\r\nconnection: close\r\n\r\n"
    );
    stream.write_all(head.as_bytes()).await?;
    stream.write_all(&body).await?;
    stream.shutdown().await
}

async fn read_request(stream: &mut (impl AsyncReadExt + Unpin)) -> io::Result<TestRequest> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await?);
    }
    let head = String::from_utf8(head).map_err(io::Error::other)?;
    let mut lines = head.lines();
    let line = lines
        .next()
        .unwrap_or_default()
        .trim_end_matches(" HTTP/1.1")
        .to_owned();
    let headers: HashMap<_, _> = lines
        .filter_map(|line| line.split_once(": "))
        .map(|(name, value)| (name.to_ascii_lowercase(), value.to_owned()))
        .collect();
    let length = headers
        .get("content-length")
        .and_then(|length| length.parse().ok())
        .unwrap_or(0);
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await?;
    Ok(TestRequest {
        line,
        headers,
        body,
    })
}
