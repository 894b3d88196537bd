//! Callers that are no members: new nodes and operators. They have no certificate, and members tell them
//! from other callers by that. They show a token instead, send one request and get one response.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tessera_tenancy::ClusterId;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::join_token::JoinToken;
use crate::key::MEMBER_NAME;
use crate::tls::{TlsError, guest_config};

/// How long a guest waits for the response of one member, and a member for a guest that takes it.
pub(crate) const RESPONSE_TIME_MAX: Duration = Duration::from_secs(10);
const REQUEST_BYTES_MAX: u64 = 64 * 1024;
const RESPONSE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// What a guest wants. Variants may be added at the end only.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// To become a member.
    Join,
    /// To see or change something. Only the node understands it.
    Operate(Vec<u8>),
}

/// The response of a member. Variants may be added at the end only.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Response {
    /// The guest can become a member.
    Admitted {
        cluster: ClusterId,
        key: String,
        members: Vec<u8>,
    },
    /// The token is not valid.
    Refused,
    /// The member has only just started.
    NotReady,
    Operated(Vec<u8>),
}

/// Calls members with a token.
pub(crate) struct Guest {
    token: String,
    connector: TlsConnector,
}

impl Guest {
    pub(crate) fn new(token: &JoinToken) -> Result<Self, TlsError> {
        let config = guest_config(token.authority()?)?;
        Ok(Self {
            token: token.to_string(),
            connector: TlsConnector::from(Arc::new(config)),
        })
    }

    /// Asks the member at this address.
    pub(crate) async fn ask(&self, address: &str, request: Request) -> io::Result<Response> {
        let answered = timeout(RESPONSE_TIME_MAX, self.exchange(address, request)).await;
        answered.unwrap_or_else(|_elapsed| Err(io::ErrorKind::TimedOut.into()))
    }

    async fn exchange(&self, address: &str, request: Request) -> io::Result<Response> {
        let stream = TcpStream::connect(address).await?;
        let name = ServerName::try_from(MEMBER_NAME).map_err(io::Error::other)?;
        let mut stream = self.connector.connect(name, stream).await?;
        let request = postcard::to_vec(&(&self.token, request)).map_err(io::Error::other)?;
        stream.write_all(&request).await?;
        stream.shutdown().await?;
        let mut response = Vec::new();
        let mut reader = stream.take(RESPONSE_BYTES_MAX);
        reader.read_to_end(&mut response).await?;
        postcard::from_bytes(&response).map_err(io::Error::other)
    }
}

/// Whether a call has failed because the other end has no certificate of the token's cluster.
pub(crate) fn is_other_cluster(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    matches!(cause, Some(rustls::Error::InvalidCertificate(_)))
}

/// Reads the request of a guest. `None`: its token is not valid.
pub(crate) async fn read(
    stream: &mut (impl AsyncRead + Unpin),
    admits: impl FnOnce(&JoinToken) -> bool,
) -> io::Result<Option<Request>> {
    let mut bytes = Vec::new();
    stream
        .take(REQUEST_BYTES_MAX)
        .read_to_end(&mut bytes)
        .await?;
    let (token, request): (String, Request) =
        postcard::from_bytes(&bytes).map_err(io::Error::other)?;
    let is_admitted = token.parse().is_ok_and(|token| admits(&token));
    Ok(is_admitted.then_some(request))
}

/// Answers a guest.
pub(crate) async fn write(
    stream: &mut (impl AsyncWrite + Unpin),
    response: &Response,
) -> io::Result<()> {
    let response = postcard::to_vec(response).map_err(io::Error::other)?;
    stream.write_all(&response).await?;
    stream.shutdown().await
}

#[cfg(test)]
mod golden;
