//! The same routes over plain HTTP and over TLS, and how a port closes.

use std::fs;

use axum::routing::get;
use tokio::io::AsyncWriteExt as _;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::*;
use crate::certificate::CertificateFiles;
use crate::https::HttpsCertificate;

async fn open(tls: Option<TlsAcceptor>) -> HttpPort {
    HttpPort {
        listener: TcpListener::bind("127.0.0.1:0").await.unwrap(),
        tls,
        connections_max: 256,
        messages: LogMessages {
            accept_failed: "accept failed",
            connection_failed: "connection failed",
        },
    }
}

/// A port that answers "served". Returns its address, and what clients must trust.
async fn port(stopping: &CancellationToken, tls: bool) -> (std::net::SocketAddr, String) {
    let folder = tempfile::tempdir().unwrap();
    let files = CertificateFiles {
        chain: folder.path().join("server.pem"),
        key: folder.path().join("server.key"),
    };
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    fs::write(&files.chain, made.cert.pem()).unwrap();
    fs::write(&files.key, made.signing_key.serialize_pem()).unwrap();
    let acceptor = HttpsCertificate::load(files).unwrap().acceptor().unwrap();
    let port = open(tls.then_some(acceptor)).await;
    let address = port.listener.local_addr().unwrap();
    let router = Router::new().route("/", get(|| async { "served" }));
    let stopping = stopping.clone();
    tokio::spawn(async move {
        port.serve(router, &TaskTracker::new(), &stopping).await;
    });
    (address, made.cert.pem())
}

fn client(trusted: &str) -> reqwest::Client {
    let trusted = reqwest::Certificate::from_pem(trusted.as_bytes()).unwrap();
    let builder = reqwest::Client::builder().no_proxy();
    builder.tls_certs_only([trusted]).build().unwrap()
}

#[tokio::test]
async fn clients_that_trust_the_certificate_are_served_over_tls() {
    let stopping = CancellationToken::new();
    let (address, trusted) = port(&stopping, true).await;
    let (_, other) = port(&stopping, true).await;
    let url = format!("https://localhost:{}/", address.port());
    let response = client(&trusted).get(&url).send().await.unwrap();
    assert_eq!(response.text().await.unwrap(), "served");
    assert!(client(&other).get(&url).send().await.is_err());
    stopping.cancel();
}

/// Neither is served on the other's port, and the port goes on.
#[tokio::test]
async fn plain_text_on_the_port_for_tls_ends_only_its_own_connection() {
    let stopping = CancellationToken::new();
    let (address, trusted) = port(&stopping, true).await;
    let mut plain = TcpStream::connect(address).await.unwrap();
    let request = b"GET / HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer k\r\n\r\n";
    plain.write_all(request).await.unwrap();
    let mut response = Vec::new();
    // The server may close before it has read everything, which is an error here.
    drop(plain.read_to_end(&mut response).await);
    assert!(!response.starts_with(b"HTTP"), "{response:?}");
    let url = format!("https://localhost:{}/", address.port());
    let response = client(&trusted).get(&url).send().await.unwrap();
    assert_eq!(response.status(), 200);

    let (address, trusted) = port(&stopping, false).await;
    let url = format!("https://localhost:{}/", address.port());
    assert!(client(&trusted).get(&url).send().await.is_err());
    let url = format!("http://localhost:{}/", address.port());
    let response = client(&trusted).get(&url).send().await.unwrap();
    assert_eq!(response.text().await.unwrap(), "served");
    stopping.cancel();
}

#[tokio::test]
async fn a_request_is_served_with_and_without_a_proxy_header() {
    let stopping = CancellationToken::new();
    let (plain, _) = port(&stopping, false).await;
    let (encrypted, trusted) = port(&stopping, true).await;
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(tessera_pem::certificates(trusted.as_bytes()).unwrap());
    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let config = config.with_safe_default_protocol_versions().unwrap();
    let tls = TlsConnector::from(Arc::new(
        config.with_root_certificates(roots).with_no_client_auth(),
    ));
    for header in proxy::tests::HEADERS {
        let connect = async |address| {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(header).await.unwrap();
            stream
        };
        assert_served(connect(plain).await).await;
        let name = "localhost".try_into().unwrap();
        assert_served(tls.connect(name, connect(encrypted).await).await.unwrap()).await;
    }
    stopping.cancel();
}

async fn assert_served(mut stream: impl AsyncRead + AsyncWrite + Unpin) {
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n").await.unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).await.unwrap();
    assert_eq!(&status, b"HTTP/1.0 200");
}

/// What clients may have sent: nothing, half a head, half a body, a request that is answered.
const LEFT: [&str; 4] = [
    "",
    "GET / HTTP/1.1\r\nHost: h",
    "GET / HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nhalf",
    "GET / HTTP/1.1\r\nHost: h\r\n\r\n",
];

#[tokio::test]
async fn a_port_closes_soon_whatever_clients_have_left_half_sent() {
    const STOP_LIMIT: Duration = Duration::from_secs(1);
    let port = open(None).await;
    let address = port.listener.local_addr().unwrap();
    let router = Router::new().route("/", get(|| async { "ok" }));
    let stop = CancellationToken::new();
    let stopping = stop.clone();
    let serving =
        tokio::spawn(async move { port.serve_and_close(router, &stopping, STOP_LIMIT).await });
    let mut clients = Vec::new();
    for sent in LEFT {
        let mut client = TcpStream::connect(address).await.unwrap();
        client.write_all(sent.as_bytes()).await.unwrap();
        clients.push(client);
    }
    // The last one has its response, so the others have been accepted.
    let mut response = [0; 15];
    let last = clients.last_mut().unwrap();
    last.read_exact(&mut response).await.unwrap();
    assert_eq!(&response, b"HTTP/1.1 200 OK");
    // From here on, time passes only while the port waits for a timer, however slow the machine is.
    tokio::time::pause();
    stop.cancel();
    let ended = tokio::time::timeout(STOP_LIMIT * 5, serving).await;
    ended.expect("it waits for a client").unwrap();
}

#[tokio::test]
async fn a_full_port_closes_connections_without_a_complete_request_and_no_others() {
    let (stopping, mut port) = (CancellationToken::new(), open(None).await);
    port.connections_max = 6;
    let address = port.listener.local_addr().unwrap();
    let (entered, answer) = (Arc::new(Semaphore::new(0)), CancellationToken::new());
    let slow = {
        let (entered, answer) = (Arc::clone(&entered), answer.clone());
        async move |_body: String| {
            entered.add_permits(1);
            answer.cancelled().await;
            "served"
        }
    };
    let router = Router::new().route("/", get(|| async { "served" }));
    let router = router.route("/slow", axum::routing::any(slow));
    let serving = stopping.clone();
    tokio::spawn(async move { port.serve(router, &TaskTracker::new(), &serving).await });
    let send = async |text: &str| {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(text.as_bytes()).await.unwrap();
        stream
    };
    let slow = [
        "GET /slow HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n",
        "POST /slow HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 1\r\n\r\n1",
    ];
    let mut handled = vec![send(slow[0]).await, send(slow[1]).await];
    entered.acquire_many(2).await.unwrap().forget();
    let mut waiting = Vec::new();
    for text in [
        "",
        "GET / HTTP/1.1\r\nho",
        "GET / HTTP/1.1\r\nhost: x\r\n\r\n",
        "POST /slow HTTP/1.1\r\nhost: x\r\ncontent-length: 2\r\n\r\n1",
    ] {
        waiting.push(send(text).await);
    }
    // Each of these needs the place of one of the four. The limit on a head alone would never free that of the last one.
    for _ in 0..4 {
        handled.push(send(slow[0]).await);
    }
    let all_entered = tokio::time::timeout(HEAD_LIMIT / 2, entered.acquire_many(4)).await;
    all_entered.unwrap().unwrap().forget();
    answer.cancel();
    for mut stream in handled {
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        assert!(response.contains("content-length: 6\r\n"), "{response}");
        assert!(response.ends_with("served"), "{response}");
    }
    for mut stream in waiting {
        // The end may come as a reset.
        drop(stream.read_to_end(&mut Vec::new()).await);
    }
    stopping.cancel();
}

#[tokio::test(start_paused = true)]
async fn only_a_connection_that_was_used_outlasts_the_idle_time_of_load_balancers() {
    for (sent, seconds) in [(LEFT[1], 30), (LEFT[3], 620)] {
        let connection = Connection {
            router: Router::new(),
            stopping: CancellationToken::new(),
            messages: open(None).await.messages,
            wait: Arc::<WaitingConnections>::default().add(CancellationToken::new()),
        };
        let peer = Peer {
            address: [127, 0, 0, 1].into(),
            proxied_for: None,
        };
        let (mut client, server) = tokio::io::duplex(4_096);
        client.write_all(sent.as_bytes()).await.unwrap();
        let began = tokio::time::Instant::now();
        connection.serve_requests(server, peer).await;
        assert_eq!(began.elapsed().as_secs(), seconds, "{sent}");
    }
}
