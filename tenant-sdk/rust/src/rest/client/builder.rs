//! The options of a client.

use std::sync::Arc;
use std::time::Duration;

use tessera_api_types::Secret;

use super::{Caller, Client, Inner};
use crate::rest::error::Error;
use crate::rest::retry::RetryPolicy;

/// How long a call may take with all its retries, unless the builder says otherwise.
pub(crate) const DEADLINE_DEFAULT: Duration = Duration::from_secs(30);
/// How long one connection may take to be made.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// What the client calls itself.
const USER_AGENT: &str = concat!("tessera-sdk-rust/", env!("CARGO_PKG_VERSION"));

/// Options of a [`Client`].
#[derive(Debug, Clone)]
pub struct ClientBuilder {
    address: String,
    #[cfg(feature = "tls")]
    authorities: Option<Vec<u8>>,
    caller: Caller,
    deadline: Duration,
    retry: Option<RetryPolicy>,
}

impl Client {
    /// Options for the API at `address`, for example `http://127.0.0.1:7880`; with or without `/v1`.
    pub fn builder(address: impl Into<String>) -> ClientBuilder {
        ClientBuilder {
            address: address.into(),
            #[cfg(feature = "tls")]
            authorities: None,
            caller: Caller::Anonymous,
            deadline: DEADLINE_DEFAULT,
            retry: None,
        }
    }
}

impl ClientBuilder {
    /// `tsk_…`, sent as `Authorization: Bearer`. Without one only health is answered.
    #[must_use]
    pub fn api_key(mut self, key: impl Into<String>) -> Self {
        self.caller = Caller::Bearer(Secret::new(key.into()));
        self
    }

    /// Acts as the user who has got this session by signing in, in place of an API key. The client's address must be the
    /// `--public-url` of the control plane. See [`Call::with_session`](crate::rest::Call::with_session).
    #[must_use]
    pub fn session(mut self, session: Secret) -> Self {
        self.caller = Caller::Session(session);
        self
    }

    /// Trusts the API only if its certificate comes from one of these authorities (PEM). Default: the
    /// authorities that the system trusts.
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn ca_certificate(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.authorities = Some(pem.into());
        self
    }

    /// How long a call may take with all its retries. Default 30 s.
    #[must_use]
    pub const fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// How often a call is repeated.
    #[must_use]
    pub const fn retry(mut self, retry: RetryPolicy) -> Self {
        self.retry = Some(retry);
        self
    }

    /// The client; fails if the address is not `https://host[:port]` or `http://host[:port]`.
    pub fn build(self) -> Result<Client, Error> {
        let address = without_version(&self.address).to_owned();
        let parsed = reqwest::Url::parse(&address)
            .map_err(|error| Error::Options(format!("{address:?} is no address: {error}")))?;
        let is_http = ["https", "http"].contains(&parsed.scheme());
        if !is_http || parsed.query().is_some() || parsed.fragment().is_some() {
            let text =
                format!("{address:?} is not of the form https://host:port or http://host:port");
            return Err(Error::Options(text));
        }
        let http = self
            .http(parsed.scheme())?
            .user_agent(USER_AGENT)
            .connect_timeout(CONNECT_TIMEOUT)
            // A redirect would carry the key to wherever it points.
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .http1_only()
            .build()
            .map_err(|error| Error::Options(error.to_string()))?;
        let Self {
            caller,
            deadline,
            retry,
            ..
        } = self;
        Ok(Client {
            inner: Arc::new(Inner {
                http,
                address,
                origin: parsed.origin().ascii_serialization(),
                caller,
                deadline,
                retry,
            }),
        })
    }

    pub(crate) fn address(mut self, address: String) -> Self {
        self.address = address;
        self
    }

    pub(crate) fn device_login(mut self, username: String, secret: String) -> Self {
        self.caller = Caller::Device(username, Secret::new(secret));
        self
    }

    #[cfg(feature = "tls")]
    fn http(&self, scheme: &str) -> Result<reqwest::ClientBuilder, Error> {
        let builder = reqwest::Client::builder();
        if scheme == "http" {
            // Nothing is verified, so the system's authorities need not be read.
            return Ok(builder.tls_certs_only([]));
        }
        let Some(pem) = &self.authorities else {
            return Ok(builder);
        };
        let authorities = crate::authorities::read(pem).map_err(Error::Options)?;
        // With rustls, this only copies the bytes.
        let authorities = authorities
            .iter()
            .flat_map(|der| reqwest::Certificate::from_der(der));
        Ok(builder.tls_certs_only(authorities))
    }

    #[cfg(not(feature = "tls"))]
    fn http(&self, scheme: &str) -> Result<reqwest::ClientBuilder, Error> {
        if scheme == "http" {
            return Ok(reqwest::Client::builder());
        }
        let text = format!("{:?} needs the feature `tls`, which is off", self.address);
        Err(Error::Options(text))
    }
}

/// The API's address is often copied with the `/v1` that every path begins with.
fn without_version(address: &str) -> &str {
    let address = address.trim_end_matches('/');
    address
        .strip_suffix("/v1")
        .map_or(address, |address| address.trim_end_matches('/'))
}
