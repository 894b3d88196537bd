//! A SOCKS5 server on loopback (RFC 1928), which is the only way to take over the connections of rskafka.
//!
//! Other processes of the machine can reach its port, and rskafka sends no SOCKS5 password. So its Kafka client id is
//! a random token. Nothing is looked up or connected until a request has shown that token, and no broker sees it.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use subtle::ConstantTimeEq as _;
use tessera_tenancy::encode_hex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::relay::{Relay, Request};

/// More than a producer opens.
const CONNECTIONS_MAX: usize = 1_100;

/// How long a caller may take to show the token.
const GREETING_TIME_MAX: Duration = Duration::from_secs(10);

/// The pause when the process has no file descriptor left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

const NO_AUTHENTICATION: [u8; 2] = [5, 0];
const CONNECT_TO_NAME: [u8; 4] = [5, 1, 0, 3];
const SUCCEEDED: [u8; 10] = [5, 0, 0, 1, 0, 0, 0, 0, 0, 0];

/// The token, in hexadecimal digits.
const TOKEN_BYTES: usize = 32;

/// What a request has between its length and its body: API key, version, correlation id, and the token with its length.
const HEADER_BYTES: usize = 2 + 2 + 4 + 2 + TOKEN_BYTES;

/// Dropping it closes its port and all its connections.
pub(super) struct Guard {
    pub(super) address: SocketAddr,
    pub(super) token: Arc<str>,
    _accepting: AbortOnDropHandle<()>,
}

impl Guard {
    pub(super) async fn start(relay: Arc<Relay>) -> io::Result<Self> {
        let mut random = [0; TOKEN_BYTES / 2];
        getrandom::fill(&mut random).map_err(|error| io::Error::other(error.to_string()))?;
        let token: Arc<str> = encode_hex(&random).into();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        Ok(Self {
            address: listener.local_addr()?,
            token: Arc::clone(&token),
            _accepting: AbortOnDropHandle::new(tokio::spawn(accept(listener, token, relay))),
        })
    }
}

/// It never ends by itself: another process could then take the port, and would be sent the password.
async fn accept(listener: TcpListener, token: Arc<str>, relay: Arc<Relay>) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((caller, _)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        if connections.len() < CONNECTIONS_MAX {
            connections.spawn(serve(caller, Arc::clone(&token), Arc::clone(&relay)));
        }
    }
}

async fn serve(mut caller: TcpStream, token: Arc<str>, relay: Arc<Relay>) -> io::Result<()> {
    caller.set_nodelay(true)?;
    let (host, port) = timeout(GREETING_TIME_MAX, read_destination(&mut caller)).await??;
    let mut request = timeout(GREETING_TIME_MAX, read_request(&mut caller, &token)).await??;
    let mut broker = relay.connect(&host, port).await?;
    loop {
        caller
            .write_all(&relay.exchange(&mut broker, request).await?)
            .await?;
        request = read_request(&mut caller, &token).await?;
    }
}

/// rskafka sends IP addresses as names too.
async fn read_destination(caller: &mut TcpStream) -> io::Result<(String, u16)> {
    let _version = caller.read_u8().await?;
    let _methods = read_counted(caller).await?;
    caller.write_all(&NO_AUTHENTICATION).await?;
    if caller.read_u32().await?.to_be_bytes() != CONNECT_TO_NAME {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let host = String::from_utf8(read_counted(caller).await?).map_err(io::Error::other)?;
    let port = caller.read_u16().await?;
    caller.write_all(&SUCCEEDED).await?;
    Ok((host, port))
}

async fn read_counted(caller: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; usize::from(caller.read_u8().await?)];
    caller.read_exact(&mut bytes).await?;
    Ok(bytes)
}

async fn read_request(caller: &mut TcpStream, token: &str) -> io::Result<Request> {
    let length = caller.read_u32().await? as usize;
    let mut header = [0; HEADER_BYTES];
    caller.read_exact(&mut header).await?;
    if !bool::from(header[HEADER_BYTES - TOKEN_BYTES..].ct_eq(token.as_bytes())) {
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    let mut body = vec![0; length.saturating_sub(HEADER_BYTES)];
    caller.read_exact(&mut body).await?;
    Ok(Request {
        api_key: u16::from_be_bytes([header[0], header[1]]),
        version: u16::from_be_bytes([header[2], header[3]]),
        correlation_id: u32::from_be_bytes([header[4], header[5], header[6], header[7]]),
        body,
    })
}
