//! Opens a TLS connection to PostgreSQL without sqlx, and verifies the server as `sslmode` says.

use std::io;
use std::sync::Arc;

use sqlx::Error;
use sqlx::error::BoxDynError;
use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx_core::net::tls::CertificateInput;
use tessera_pem::{ServerFault, ServerTrust};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{self, CertificateError, ClientConfig};
use tokio_util::either::Either;

use crate::tls_files::TlsFiles;

/// The message `SSLRequest`: its length and its code.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xD2, 0x16, 0x2F];

/// What is demanded of the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Demand {
    TlsIfOffered,
    Tls,
    Ca,
    CaAndName,
}

/// It reads its files for each connection, so that a renewal needs no restart.
pub(crate) struct TlsClient {
    host: String,
    port: u16,
    demand: Demand,
    files: TlsFiles,
}

impl TlsClient {
    /// `None`: the options ask for no TLS, or for nothing but a certificate of a public authority.
    pub(crate) fn new(options: &PgConnectOptions, files: TlsFiles) -> Option<Self> {
        let demand = match (options.get_ssl_mode(), &files.authorities) {
            (PgSslMode::Disable | PgSslMode::Allow, _) | (PgSslMode::VerifyCa, None) => {
                return None;
            }
            (PgSslMode::Prefer, _) => Demand::TlsIfOffered,
            // psql, too, verifies with `require` exactly if the file exists.
            (PgSslMode::Require, None) => Demand::Tls,
            (PgSslMode::Require, Some(CertificateInput::File(path))) if !path.exists() => {
                Demand::Tls
            }
            (PgSslMode::Require | PgSslMode::VerifyCa, Some(_)) => Demand::Ca,
            (PgSslMode::VerifyFull, _) => Demand::CaAndName,
        };
        Some(Self {
            host: options.get_host().trim_matches(['[', ']']).to_owned(),
            port: options.get_port(),
            demand,
            files,
        })
    }

    pub(crate) fn verifies_only_the_ca(&self) -> bool {
        self.demand == Demand::Ca
    }

    pub(crate) async fn try_handshake(&self) -> Result<(), Error> {
        // The server may have closed the connection already, which says nothing of the handshake.
        drop(self.connect().await?.shutdown().await);
        Ok(())
    }

    pub(crate) async fn connect(&self) -> Result<Either<TlsStream<TcpStream>, TcpStream>, Error> {
        let tls = TlsConnector::from(Arc::new(self.config().await?));
        let name = ServerName::try_from(self.host.clone()).map_err(refused)?;
        let mut stream = TcpStream::connect((self.host.as_str(), self.port)).await?;
        stream.set_nodelay(true)?;
        stream.write_all(&SSL_REQUEST).await?;
        match stream.read_u8().await? {
            b'S' => {
                let secured = Box::pin(tls.connect(name, stream)).await;
                secured.map(Either::Left).map_err(explained)
            }
            b'N' if self.demand == Demand::TlsIfOffered => Ok(Either::Right(stream)),
            b'N' => Err(refused("server does not support TLS")),
            _ => Err(Error::Protocol(
                "the server has refused the request for TLS".into(),
            )),
        }
    }

    async fn config(&self) -> Result<ClientConfig, Error> {
        let trust = match self.demand {
            Demand::TlsIfOffered | Demand::Tls => ServerTrust::Any,
            Demand::Ca => ServerTrust::CaOnly(self.authorities().await?),
            Demand::CaAndName => ServerTrust::Full(self.authorities().await?),
        };
        let provider = Arc::new(default_provider());
        let identity = match (&self.files.chain, &self.files.key) {
            (Some(chain), Some(key)) => {
                let (chain, key) = (read(chain).await?, read(key).await?);
                Some(tessera_pem::certified_key(&chain, &key, &provider).map_err(refused)?)
            }
            (None, None) => None,
            _ => return Err(refused("sslcert and sslkey must be given together")),
        };
        trust.client_config(provider, identity).map_err(refused)
    }

    async fn authorities(&self) -> Result<Vec<CertificateDer<'static>>, Error> {
        let Some(file) = &self.files.authorities else {
            return Ok(Vec::new());
        };
        let found = tessera_pem::certificates(&read(file).await?);
        found.map_err(|fault| refused(format!("sslrootcert {fault}")))
    }
}

/// Whether none of the authorities in `sslrootcert` has issued the server's certificate.
pub(crate) fn is_unknown_issuer(error: &Error) -> bool {
    let unknown = rustls::Error::from(CertificateError::UnknownIssuer);
    matches!(error, Error::Io(error) if cause_of(error) == Some(&unknown))
}

async fn read(file: &CertificateInput) -> Result<Vec<u8>, Error> {
    match file {
        CertificateInput::Inline(pem) => Ok(pem.clone()),
        CertificateInput::File(path) => {
            let read = tokio::fs::read(path).await;
            read.map_err(|error| refused(format!("{}: {error}", path.display())))
        }
    }
}

fn explained(error: io::Error) -> Error {
    match cause_of(&error).and_then(ServerFault::of) {
        Some(fault) if fault.is_about_the_name() => refused(format!(
            "{fault}; to accept it, use sslmode=verify-ca with its CA in sslrootcert, or put the server's own \
             certificate into sslrootcert"
        )),
        Some(fault) => refused(fault),
        None => Error::Io(error),
    }
}

fn refused(cause: impl Into<BoxDynError>) -> Error {
    Error::Tls(cause.into())
}

fn cause_of(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}
