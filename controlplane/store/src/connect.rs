//! Opens the first connection to the database, and so finds the way for all further ones.
//!
//! sqlx does TLS itself where it can. But it refuses certificates of version 1, pins none, trusts the public authorities
//! even with `verify-ca`, and takes no verifier of ours. In those cases it talks plain text to a [`Relay`], which does TLS.

use std::io::ErrorKind;

use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx::{ConnectOptions as _, PgConnection};

use crate::error::StoreError;
use crate::tls_client::{TlsClient, is_unknown_issuer};
use crate::tls_files::{self, TlsFiles};
use crate::tls_relay::Relay;

/// How sqlx reaches the database.
pub(crate) struct Route {
    pub(crate) options: PgConnectOptions,
    /// If there is one, `options` lead to it, and work only while it lives.
    pub(crate) relay: Option<Relay>,
}

/// Why there is no connection.
pub(crate) enum ConnectError {
    /// TLS has failed for a reason that waiting does not change.
    Tls(sqlx::Error),
    Other(sqlx::Error),
}

impl From<ConnectError> for StoreError {
    fn from(error: ConnectError) -> Self {
        let (ConnectError::Tls(error) | ConnectError::Other(error)) = error;
        error.into()
    }
}

/// Connects with no start-up parameter that PgBouncer refuses.
pub(crate) async fn connect(address: &str) -> Result<(PgConnection, Route), ConnectError> {
    let url = address.parse();
    let url =
        url.map_err(|error| ConnectError::Other(sqlx::Error::Configuration(Box::new(error))))?;
    let options = tls_files::options_of(&url).map_err(ConnectError::Other)?;
    let options = options.extra_float_digits(None);
    let options = options.application_name("tessera-control");
    let client = TlsClient::new(&options, TlsFiles::of(&url));
    let connected = match client.filter(|_| !has_socket(&options)) {
        None => direct(&options).await,
        Some(client) if client.verifies_only_the_ca() => relayed(&options, client).await,
        Some(client) => direct_or_relayed(&options, client).await,
    };
    connected.map_err(|error| {
        if is_about_tls(&error, &options) {
            ConnectError::Tls(error)
        } else {
            ConnectError::Other(error)
        }
    })
}

type Connected = Result<(PgConnection, Route), sqlx::Error>;

async fn direct(options: &PgConnectOptions) -> Connected {
    let (options, relay) = (options.clone(), None);
    Ok((options.connect().await?, Route { options, relay }))
}

async fn relayed(options: &PgConnectOptions, client: TlsClient) -> Connected {
    // Through the relay, an error would arrive only as a text.
    client.try_handshake().await?;
    let relay = Relay::start(client, options.get_port())?;
    let options = options.clone().socket(relay.folder());
    let (options, relay) = (options.ssl_mode(PgSslMode::Disable), Some(relay));
    Ok((options.connect().await?, Route { options, relay }))
}

async fn direct_or_relayed(options: &PgConnectOptions, client: TlsClient) -> Connected {
    let refusal = match direct(options).await {
        Err(error) if is_about_tls(&error, options) => error,
        outcome => return outcome,
    };
    match relayed(options, client).await {
        // Only sqlx knows the public authorities, so it may have found another cause.
        Err(error) if is_unknown_issuer(&error) => Err(refusal),
        outcome => outcome,
    }
}

/// sqlx reports a refused certificate, and a file that it cannot read, as errors of I/O.
fn is_about_tls(error: &sqlx::Error, options: &PgConnectOptions) -> bool {
    let sqlx::Error::Io(error) = error else {
        return matches!(error, sqlx::Error::Tls(_));
    };
    // The missing file may also be the socket of a server that still starts.
    let is_about_a_file =
        [ErrorKind::NotFound, ErrorKind::PermissionDenied].contains(&error.kind());
    error.kind() == ErrorKind::InvalidData || (is_about_a_file && !has_socket(options))
}

fn has_socket(options: &PgConnectOptions) -> bool {
    options.get_socket().is_some() || options.get_host().starts_with('/')
}
