//! A Unix socket that passes the connections of this process on to PostgreSQL, over TLS.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::encode_hex;
use tokio::io::{AsyncWriteExt as _, copy, sink, split};
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::tls_client::TlsClient;

/// How long connecting and the handshake may take.
const CONNECT_TIME_MAX: Duration = Duration::from_secs(30);
/// The pause after accepting has failed, as it does while the process has too many open files.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);
/// On Linux the socket has an abstract name. That needs no folder that can be written, and nobody can delete it.
const IS_ABSTRACT: bool = cfg!(target_os = "linux");

/// It accepts connections until it is dropped. Those that are open then go on.
#[derive(Debug)]
pub(crate) struct Relay {
    folder: PathBuf,
    accepting: JoinHandle<()>,
}

impl Relay {
    /// `port` is only a part of the socket's name, as sqlx expects it.
    pub(crate) fn start(client: TlsClient, port: u16) -> io::Result<Self> {
        let mut random = [0; 8];
        getrandom::fill(&mut random).map_err(|error| io::Error::other(error.to_string()))?;
        let name = format!("tessera-{}", encode_hex(&random));
        let folder = if IS_ABSTRACT {
            PathBuf::from(format!("\0{name}"))
        } else {
            let folder = std::env::temp_dir().join(name);
            // Whoever reaches the socket can use the client certificate.
            let mut builder = std::fs::DirBuilder::new();
            std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700).create(&folder)?;
            folder
        };
        let listener = UnixListener::bind(folder.join(format!(".s.PGSQL.{port}")))?;
        let accepting = tokio::spawn(accept(listener, Arc::new(client)));
        Ok(Self { folder, accepting })
    }

    /// What sqlx takes as the folder of the server's socket.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.accepting.abort();
        if !IS_ABSTRACT {
            drop(std::fs::remove_dir_all(&self.folder));
        }
    }
}

/// The pool bounds how many connections there are.
async fn accept(listener: UnixListener, client: Arc<TlsClient>) {
    loop {
        match listener.accept().await {
            Ok((near, _)) if is_from_this_process(&near) => {
                tokio::spawn(pass_on(near, Arc::clone(&client)));
            }
            Ok(_) => {}
            Err(_) => sleep(ACCEPT_AGAIN).await,
        }
    }
}

/// Any other process would log in with our client certificate.
fn is_from_this_process(stream: &UnixStream) -> bool {
    let peer = stream.peer_cred().ok().and_then(|peer| peer.pid());
    peer == Some(std::process::id().cast_signed())
}

async fn pass_on(mut near: UnixStream, client: Arc<TlsClient>) -> io::Result<()> {
    let connected = timeout(CONNECT_TIME_MAX, client.connect()).await;
    let far = match connected.unwrap_or_else(|elapsed| Err(io::Error::from(elapsed).into())) {
        Ok(far) => far,
        Err(error) => return refuse(near, &error).await,
    };
    let ((mut from_near, mut to_near), (mut from_far, mut to_far)) = (near.split(), split(far));
    // It ends with either side: a server that is frozen would never close its own.
    let ended = tokio::select! {
        sent = copy(&mut from_near, &mut to_far) => sent,
        received = copy(&mut from_far, &mut to_near) => received,
    };
    // In TLS 1.3, a server refuses a client certificate only after the handshake. sqlx just sees the connection end.
    if let Err(error) = ended
        && error.kind() == ErrorKind::InvalidData
    {
        tracing::warn!(%error, "TLS with the database has failed");
    }
    Ok(())
}

/// Tells sqlx the cause in an `ErrorResponse`, as the server would.
async fn refuse(mut near: UnixStream, error: &sqlx::Error) -> io::Result<()> {
    // The pool tries again after `cannot_connect_now`, as it does after a refused connection.
    let is_down =
        matches!(error, sqlx::Error::Io(error) if error.kind() == ErrorKind::ConnectionRefused);
    let code = if is_down { "57P03" } else { "08001" };
    let fields = format!("SFATAL\0VFATAL\0C{code}\0M{error}\0\0");
    let length = u32::try_from(fields.len() + 4).map_err(io::Error::other)?;
    let message = [b"E", &length.to_be_bytes()[..], fields.as_bytes()].concat();
    near.write_all(&message).await?;
    // If the socket were closed first, sqlx could fail to write, and report that instead.
    copy(&mut near, &mut sink()).await.map(drop)
}
