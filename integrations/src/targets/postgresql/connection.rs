//! A connection to a server that is not trusted.
//!
//! tokio-postgres buffers messages of any length, and keeps every parameter that a server reports. So it reads from a
//! pipe, into which a [`Screen`] copies a bounded number of bytes.

use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tessera_api_types::PostgresqlTarget;
use tessera_egress::{Connector, Endpoint, Stream};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader, DuplexStream, ReadHalf};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};
use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, Error, NoTls};
use tokio_util::task::AbortOnDropHandle;

use super::errors;
use super::jsonb::Storable;
use crate::egress::tls;
use crate::failure::{Cause, Failure};
use crate::targets::scram::ScramLimit;

/// What a server may send on one connection. It is replaced after half of this, which is thousands of batches.
const RECEIVED_BYTES_MAX: u32 = 1 << 20;
const PIPE_BYTES: usize = 4_096;

/// How long a server may take to say whether it has TLS.
const TLS_ANSWER_TIME_MAX: Duration = Duration::from_secs(5);

/// How long a dropped connection may take to say goodbye. Without that, the server logs an error.
const CLOSING_TIME_MAX: Duration = Duration::from_secs(1);

const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xD2, 0x16, 0x2F];
const AUTHENTICATION_TAG: u8 = b'R';

pub(super) struct Connection {
    pub(super) client: Client,
    pub(super) storable: Storable,
    screen: Arc<Screen>,
    _dropped: oneshot::Sender<()>,
}

impl Connection {
    pub(super) async fn open(
        settings: &PostgresqlTarget,
        connector: &Connector,
        scram: ScramLimit,
    ) -> Result<Self, Failure> {
        let stream = open_stream(settings, connector).await;
        let (from_server, to_server) = tokio::io::split(stream.map_err(Failure::unreached)?);
        let (pipe, screened) = tokio::io::duplex(PIPE_BYTES);
        let screen = Arc::new(Screen {
            scram,
            received_bytes: AtomicU32::new(0),
            fault: OnceLock::new(),
        });
        let screening =
            AbortOnDropHandle::new(tokio::spawn(Arc::clone(&screen).copy(from_server, pipe)));
        let (client, driver) = config(settings)
            .connect_raw(tokio::io::join(screened, to_server), NoTls)
            .await
            .map_err(|error| {
                screen
                    .explain(&error, settings)
                    .with_cause(Cause::Unreached)
            })?;
        let storable = match driver.parameter("server_encoding") {
            Some("SQL_ASCII") => Storable::WithoutEscapes,
            Some(_) | None => Storable::All,
        };
        let (dropped, is_dropped) = oneshot::channel::<()>();
        tokio::spawn(async move {
            let given_up = async {
                is_dropped.await.unwrap_or_default();
                sleep(CLOSING_TIME_MAX).await;
            };
            tokio::select! {
                _closed = driver => {}
                () = given_up => {}
            }
            drop(screening);
        });
        Ok(Self {
            client,
            storable,
            screen,
            _dropped: dropped,
        })
    }

    pub(super) fn is_usable(&self) -> bool {
        !self.client.is_closed()
            && self.screen.received_bytes.load(Ordering::Relaxed) < RECEIVED_BYTES_MAX / 2
    }

    pub(super) fn explain(&self, error: &Error, settings: &PostgresqlTarget) -> Failure {
        self.screen.explain(error, settings)
    }
}

fn config(settings: &PostgresqlTarget) -> Config {
    let mut config = Config::new();
    config
        .user(&settings.username)
        .dbname(&settings.database)
        .application_name("tessera");
    // The stream is encrypted already.
    config.ssl_mode(SslMode::Disable);
    if let Some(password) = &settings.password {
        config.password(password.expose());
    }
    config
}

async fn open_stream(settings: &PostgresqlTarget, connector: &Connector) -> Result<Stream, String> {
    let to = connector
        .networks()
        .check_endpoint(&settings.host, settings.port(), settings.tls());
    let to = to.map_err(|error| error.to_string())?;
    let mut stream = connector
        .connect_tcp(&to)
        .await
        .map_err(|error| error.to_string())?;
    if to.uses_tls() {
        ask_for_tls(&mut stream, &to).await?;
    }
    let options = tls::of_postgresql(settings);
    let secured = connector.secure(&to, stream, options).await;
    secured.map_err(|error| error.to_string())
}

/// Reads exactly one byte, so that nothing that was sent in plain text counts as encrypted.
async fn ask_for_tls(stream: &mut TcpStream, to: &Endpoint) -> Result<(), String> {
    let asking = async {
        stream.write_all(&SSL_REQUEST).await?;
        stream.read_u8().await
    };
    match timeout(TLS_ANSWER_TIME_MAX, asking).await {
        Ok(Ok(b'S')) => Ok(()),
        Ok(Ok(b'N')) => Err(format!(
            "PostgreSQL at {to} does not offer TLS; enable it there, or in a private network use `--no-tls` (in the API, set `tls` to false)"
        )),
        Ok(_) | Err(_) => Err(format!(
            "{to} does not answer like PostgreSQL; check the host and the port"
        )),
    }
}

struct Screen {
    scram: ScramLimit,
    received_bytes: AtomicU32,
    /// Why the screen has closed the connection.
    fault: OnceLock<String>,
}

impl Screen {
    async fn copy(
        self: Arc<Self>,
        server: ReadHalf<Stream>,
        mut pipe: DuplexStream,
    ) -> io::Result<()> {
        let mut server = BufReader::with_capacity(PIPE_BYTES, server);
        let fault = loop {
            // The length counts itself, but not the tag.
            let (tag, length) = (server.read_u8().await?, server.read_u32().await?);
            let before = self.received_bytes.fetch_add(length, Ordering::Relaxed);
            if length < 4 || before.saturating_add(length) > RECEIVED_BYTES_MAX {
                break "the server is not PostgreSQL, or its response is too long; check the host and the port".to_owned();
            }
            let mut body = vec![0; length as usize - 4];
            server.read_exact(&mut body).await?;
            if tag == AUTHENTICATION_TAG
                && let Err(fault) = self.scram.admit(&body).await
            {
                break fault;
            }
            pipe.write_all(&[&[tag][..], &length.to_be_bytes(), &body].concat())
                .await?;
        };
        self.fault.get_or_init(|| fault);
        Ok(())
    }

    fn explain(&self, error: &Error, settings: &PostgresqlTarget) -> Failure {
        match self.fault.get() {
            Some(fault) => Failure::unreached(fault),
            None => errors::explain(error, settings),
        }
    }
}
