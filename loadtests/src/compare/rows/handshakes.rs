//! TLS connections that end after the handshake.

use std::io::{self, ErrorKind, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use tokio_rustls::rustls::HandshakeKind;

use super::workload::WARM_UP;
use crate::compare::broker::Broker;
use crate::compare::clients::stream;
use crate::compare::figure::{CpuMeter, Figure};
use crate::compare::tls::{Sessions, TlsClient};

/// Clients that do this at the same time, each with a thread and an address of its own.
const CLIENTS: u8 = 8;

pub(crate) fn run(
    sessions: Sessions,
    broker: &Broker,
    time: Duration,
) -> anyhow::Result<Vec<Figure>> {
    let mut clients = (1..=CLIENTS)
        .map(|number| {
            let source = Ipv4Addr::new(127, 0, 0, number);
            let broker = (broker.port.address, broker.ca_file.as_path());
            Client::new(broker, source, sessions)
        })
        .collect::<anyhow::Result<Vec<_>>>()?;
    repeat(&mut clients, WARM_UP)?;
    let meter = CpuMeter::start(broker.pid)?;
    let done = repeat(&mut clients, time)?;
    let name = match sessions {
        Sessions::New => "TLS handshakes, full",
        Sessions::Resumed => "TLS handshakes, resumed",
    };
    Ok(vec![meter.figure(name, done)?])
}

/// Lets all clients connect again and again for this time. Returns how often they did it.
fn repeat(clients: &mut [Client], time: Duration) -> anyhow::Result<u64> {
    let end = Instant::now() + time;
    thread::scope(|scope| {
        let start = |client| scope.spawn(move || Client::repeat_until(client, end));
        let threads: Vec<_> = clients.iter_mut().map(start).collect();
        let ended = threads.into_iter().map(thread::ScopedJoinHandle::join);
        ended
            .map(|done| done.map_err(|_| anyhow!("a client panicked"))?)
            .sum()
    })
}

#[derive(Debug)]
struct Client {
    tls: TlsClient,
    source: Ipv4Addr,
    broker: SocketAddr,
    /// What the next handshake must be.
    expected: HandshakeKind,
}

impl Client {
    /// Connects once if later connections resume a session.
    fn new(
        (broker, ca_file): (SocketAddr, &Path),
        source: Ipv4Addr,
        sessions: Sessions,
    ) -> anyhow::Result<Self> {
        let mut client = Self {
            tls: TlsClient::new(ca_file, sessions)?,
            source,
            broker,
            expected: HandshakeKind::Full,
        };
        if sessions == Sessions::Resumed {
            client.connect()?;
            client.expected = HandshakeKind::Resumed;
        }
        Ok(client)
    }

    fn repeat_until(&mut self, end: Instant) -> anyhow::Result<u64> {
        let mut done = 0;
        while Instant::now() < end {
            self.connect()?;
            done += 1;
        }
        Ok(done)
    }

    /// Opens a connection, and closes it after the handshake.
    fn connect(&self) -> anyhow::Result<()> {
        let socket = stream::connect(self.source, self.broker)?;
        let mut stream = self.tls.shake_hands(socket, self.broker)?;
        let kind = stream.conn.handshake_kind();
        ensure!(
            kind == Some(self.expected),
            "the broker did a handshake of the kind {kind:?} instead of {:?}",
            self.expected
        );
        // The broker sends a ticket for the next handshake when it has finished this one.
        while stream.conn.tls13_tickets_received() == 0 {
            let (read, _) = stream
                .conn
                .complete_io(&mut stream.sock)
                .context("waiting for a ticket to resume the session")?;
            ensure!(read > 0, "the broker sent no ticket to resume the session");
        }
        stream.conn.send_close_notify();
        stream.flush()?;
        wait_for_end(stream.sock)
    }
}

/// The broker must close first. Otherwise the client's port would stay in use for a minute, and ports would run out.
fn wait_for_end(mut socket: TcpStream) -> anyhow::Result<()> {
    match io::copy(&mut socket, &mut io::sink()) {
        Err(error) if error.kind() != ErrorKind::ConnectionReset => {
            Err(error).context("waiting until the broker closes the connection")
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::sync::Arc;

    use tokio_rustls::rustls::crypto::aws_lc_rs::{Ticketer, default_provider};
    use tokio_rustls::rustls::pki_types::PrivateKeyDer;
    use tokio_rustls::rustls::{ServerConfig, ServerConnection, StreamOwned};

    use super::*;

    /// Whether a server knows its tickets when a client comes back.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    enum Tickets {
        Known,
        Forgotten,
    }

    #[test]
    fn a_client_resumes_its_session_at_each_connection() {
        let connected = connect_to_server(Tickets::Known, 3);
        connected.unwrap();
    }

    #[test]
    fn a_full_handshake_does_not_count_as_a_resumed_one() {
        let error = connect_to_server(Tickets::Forgotten, 2).unwrap_err();
        let error = format!("{error:#}");
        assert!(
            error.contains("Full") && error.contains("Resumed"),
            "{error}"
        );
    }

    /// Connects this many times to a server of this test.
    fn connect_to_server(tickets: Tickets, times: usize) -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let ca_file = folder.path().join("ca.pem");
        let mut config = server(&ca_file)?;
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let address = listener.local_addr()?;
        // It is not joined: after an error of the client it would wait for ever.
        thread::spawn(move || {
            for _ in 0..times {
                if tickets == Tickets::Forgotten {
                    config.ticketer = Ticketer::new().unwrap();
                }
                let (socket, _) = listener.accept().unwrap();
                let connection = ServerConnection::new(Arc::new(config.clone())).unwrap();
                // The client may end the connection during the handshake.
                io::copy(&mut StreamOwned::new(connection, socket), &mut io::sink()).ok();
            }
        });
        let broker = (address, ca_file.as_path());
        let client = Client::new(broker, Ipv4Addr::LOCALHOST, Sessions::Resumed)?;
        (1..times).try_for_each(|_| client.connect())
    }

    /// Writes the certificate that clients must trust.
    fn server(ca_file: &Path) -> anyhow::Result<ServerConfig> {
        let made = rcgen::generate_simple_self_signed([Ipv4Addr::LOCALHOST.to_string()])?;
        std::fs::write(ca_file, made.cert.pem())?;
        let key = PrivateKeyDer::try_from(made.signing_key.serialize_der());
        let key = key.map_err(anyhow::Error::msg)?;
        let mut config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key)?;
        config.ticketer = Ticketer::new()?;
        Ok(config)
    }
}
