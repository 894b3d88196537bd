//! Sends requests and reads bounded responses.

use std::collections::HashMap;
use std::error::Error;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::{Bytes, BytesMut};
use reqwest::dns::Resolve;
use reqwest::header::RETRY_AFTER;
use reqwest::{Certificate, Client, ClientBuilder, Method, RequestBuilder, redirect, retry};

use crate::address::is_public;
use crate::lookup::{CheckedLookup, RefusedAddress, Resolver};
use crate::networks::AllowedNetworks;
use crate::proxy::{
    AGENT, AnyError, OutboundProxy, ProxyClient, ProxyTarget, RESPONSE_HEADERS_MAX,
};
use crate::url::{AddressScope, Destination, UrlRefused};

/// How long a request may take, from looking up the name to the last byte of the response.
pub const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);

/// The same for a request that neither a device nor a person waits for. Standard Webhooks recommends 15 to 30 seconds.
pub const BACKGROUND_REQUEST_TIME_MAX: Duration = Duration::from_secs(15);

/// The longest body of a response.
pub const RESPONSE_BYTES_MAX: usize = 256 * 1_024;

/// Connections that are kept for the next request, for each host.
const IDLE_CONNECTIONS_MAX: usize = 2;

/// How long they are kept. After that, the name is looked up again.
const IDLE_TIME_MAX: Duration = Duration::from_secs(30);

/// The response of a web service. A redirect is returned like any other response, and not followed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    /// The status, such as 200.
    pub status: u16,
    /// The pause that its header `Retry-After` asks for. The caller must bound it.
    pub retry_after: Option<Duration>,
    /// Whether the receiver wants many requests: it has sent the header `WebHook-Allowed-Origin`, or is in an allowed network.
    pub is_confirmed: bool,
    /// At most [`RESPONSE_BYTES_MAX`].
    pub body: Bytes,
    /// Whether it came from a private network other than loopback. Its body must then not be shown to a customer: the
    /// operator has allowed sending there, not reading.
    pub is_from_private_network: bool,
}

impl Response {
    /// Whether the status is one of 200 to 299.
    #[must_use]
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }
}

/// Why there is no response. The texts are for the customer who entered the address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The name leads into a private network.
    #[error("{name} leads to {address}, which is not an address of the public internet")]
    LeadsInside {
        /// The name.
        name: String,
        /// Its first address that is not public.
        address: IpAddr,
    },
    /// The name or the port is accepted only in an allowed network, and the name leads to the public internet.
    #[error(
        "{name} leads to {address}, but this name or port is accepted only in a network that the operator allows"
    )]
    LeadsOutside {
        /// The name.
        name: String,
        /// Its first address that is in no allowed network.
        address: IpAddr,
    },
    /// The name has no address, or no name server answered.
    #[error("no address was found for {0}")]
    NoAddress(String),
    /// There is no connection: nobody listens, or the certificate is not valid.
    #[error("no connection to {host}: {reason}")]
    NoConnection {
        /// The name or address.
        host: String,
        /// What went wrong last.
        reason: String,
    },
    /// It took longer than the client allows.
    #[error("{host} did not answer within {} ms", .time.as_millis())]
    TimedOut {
        /// The name or address.
        host: String,
        /// How long it could take.
        time: Duration,
    },
    /// The body is longer than [`RESPONSE_BYTES_MAX`].
    #[error("the answer of {host} is longer than {RESPONSE_BYTES_MAX} bytes")]
    ResponseTooLong {
        /// Who has answered.
        host: String,
        /// For a caller that does not need the body.
        status: u16,
        /// See [`Response::retry_after`].
        retry_after: Option<Duration>,
    },
    /// The status has come, but not the whole body.
    #[error("the answer of {host} is incomplete: {reason}")]
    ResponseIncomplete {
        /// Who has answered.
        host: String,
        /// For a caller that does not need the body.
        status: u16,
        /// See [`Response::retry_after`].
        retry_after: Option<Duration>,
        /// What went wrong last.
        reason: String,
    },
    /// What came was not a response in HTTP, or the connection was lost.
    #[error("the answer of {host} cannot be read: {reason}")]
    Response {
        /// The name or address.
        host: String,
        /// What went wrong last.
        reason: String,
    },
    /// This machine cannot send HTTPS requests, for instance because it has no list of certificate authorities.
    #[error("this server cannot send HTTPS requests: {0}")]
    NoClient(String),
}

/// A certificate of the operator's authorities cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("a certificate cannot be used as an authority: {0}")]
pub struct AuthoritiesError(String);

/// Sends HTTPS requests to addresses that customers entered. Clones share their connections.
#[derive(Clone)]
pub struct HttpsClient {
    lookup: Arc<CheckedLookup>,
    proxy: Option<Arc<ProxyClient>>,
    /// The client for [`AddressScope::PublicOrAllowed`], or why there is none.
    client: Result<Client, String>,
    /// The same for [`AddressScope::AllowedOnly`]. A lookup is not told the port, so each scope needs a client.
    private_client: Result<Client, String>,
    time: Duration,
}

impl fmt::Debug for HttpsClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpsClient")
            .field("time", &self.time)
            .finish_non_exhaustive()
    }
}

impl HttpsClient {
    /// Reaches only the public internet, and finds names with `resolver`.
    #[must_use]
    pub fn new(resolver: Arc<dyn Resolver>) -> Self {
        let lookup = CheckedLookup::new(resolver, AllowedNetworks::default());
        Self::with_lookup(Client::builder, lookup)
    }

    /// Also reaches `networks`, and trusts `authorities` (DER) besides those of the system.
    ///
    /// # Errors
    /// One of the certificates cannot be read.
    pub fn allowing(
        resolver: Arc<dyn Resolver>,
        networks: AllowedNetworks,
        authorities: &[impl AsRef<[u8]>],
    ) -> Result<Self, AuthoritiesError> {
        let authorities =
            read_authorities(authorities).map_err(|error| AuthoritiesError(last_reason(&error)))?;
        let builder = || Client::builder().tls_certs_merge(authorities.clone());
        Ok(Self::with_lookup(
            builder,
            CheckedLookup::new(resolver, networks),
        ))
    }

    /// For tests: may reach `test_servers` though they are on loopback, and trusts only `authorities`.
    #[cfg_attr(
        not(feature = "testing"),
        expect(dead_code, reason = "only tests may do this")
    )]
    pub(crate) fn with_test_servers(
        resolver: Arc<dyn Resolver>,
        test_servers: HashMap<String, SocketAddr>,
        authorities: &[Certificate],
    ) -> Self {
        let lookup = CheckedLookup {
            test_servers,
            ..CheckedLookup::new(resolver, AllowedNetworks::default())
        };
        Self::with_lookup(
            || Client::builder().tls_certs_only(authorities.to_vec()),
            lookup,
        )
    }

    fn with_lookup(builder: impl Fn() -> ClientBuilder, lookup: CheckedLookup) -> Self {
        let private_client = if lookup.networks.is_empty() {
            Err("no private network is allowed".to_owned())
        } else {
            let scope = AddressScope::AllowedOnly;
            build(
                builder(),
                CheckedLookup {
                    scope,
                    ..lookup.clone()
                },
            )
        };
        Self {
            lookup: Arc::new(lookup.clone()),
            proxy: None,
            client: build(builder().https_only(true), lookup),
            private_client,
            time: REQUEST_TIME_MAX,
        }
    }

    /// Judges an address by the networks that this client may reach.
    ///
    /// # Errors
    /// Says what is wrong with it.
    pub fn check_url(&self, text: &str) -> Result<Destination, UrlRefused> {
        self.lookup.networks.check_url(text)
    }

    /// The same client, with another timeout, which is at most [`BACKGROUND_REQUEST_TIME_MAX`].
    #[must_use]
    pub fn with_time(self, time: Duration) -> Self {
        let time = time.min(BACKGROUND_REQUEST_TIME_MAX);
        Self { time, ..self }
    }

    /// The same client, which reaches all but the allowed networks through a proxy. There it trusts `authorities` (DER)
    /// besides those of the system.
    #[must_use]
    pub fn through(
        self,
        proxy: OutboundProxy,
        target: ProxyTarget,
        authorities: &[Vec<u8>],
    ) -> Self {
        let proxy = Some(Arc::new(ProxyClient::new(proxy, target, authorities)));
        Self { proxy, ..self }
    }

    /// Reads what is at an address.
    ///
    /// # Errors
    /// There was no response, or one that is too long.
    pub async fn get(&self, to: &Destination) -> Result<Response, RequestError> {
        self.send(Method::GET, to, &[], Bytes::new()).await
    }

    /// Sends `body` to an address. `headers` are pairs of name and value.
    ///
    /// # Errors
    /// There was no response, or one that is too long. The other side may have got the request all the same.
    pub async fn post(
        &self,
        to: &Destination,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response, RequestError> {
        self.send(Method::POST, to, headers, body).await
    }

    async fn send(
        &self,
        method: Method,
        to: &Destination,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response, RequestError> {
        let client = match to.scope() {
            AddressScope::PublicOrAllowed => &self.client,
            AddressScope::AllowedOnly => &self.private_client,
        };
        let client = client
            .as_ref()
            .map_err(|reason| RequestError::NoClient(reason.clone()))?;
        let mut request = client
            .request(method, to.url())
            .timeout(self.time)
            .body(body);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let Some(proxy) = &self.proxy else {
            return self.send_directly(to, request).await;
        };
        let sending = Box::pin(self.send_through(proxy, to, request));
        let sent = tokio::time::timeout(self.time, sending).await;
        sent.map_err(|_elapsed| RequestError::TimedOut {
            host: to.host().into(),
            time: self.time,
        })?
    }

    async fn send_directly(
        &self,
        to: &Destination,
        request: RequestBuilder,
    ) -> Result<Response, RequestError> {
        let response = request
            .send()
            .await
            .map_err(|error| self.explain(to, &error))?;
        self.read(to, response).await
    }

    async fn send_through(
        &self,
        proxy: &ProxyClient,
        to: &Destination,
        request: RequestBuilder,
    ) -> Result<Response, RequestError> {
        let targets = match proxy.targets(&self.lookup, to).await {
            Ok(Some(targets)) => targets,
            Ok(None) => return self.send_directly(to, request).await,
            Err(error) => {
                return Err(refusal_in(&*error)
                    .unwrap_or_else(|| RequestError::NoAddress(to.host().into())));
            }
        };
        let request = request.build().map_err(|error| self.explain(to, &error))?;
        let response = proxy.send(&targets, request).await;
        let response = response.map_err(|error: AnyError| RequestError::NoConnection {
            host: to.host().into(),
            reason: last_reason(&*error),
        })?;
        self.read(to, response).await
    }

    async fn read(
        &self,
        to: &Destination,
        mut response: reqwest::Response,
    ) -> Result<Response, RequestError> {
        let (status, mut body) = (response.status().as_u16(), BytesMut::new());
        let retry_after = response.headers().get(RETRY_AFTER);
        let retry_after = retry_after
            .and_then(|value| parse_retry_after(value.to_str().ok()?, SystemTime::now()));
        let is_allowed = |peer: SocketAddr| self.lookup.networks.contains(peer.ip());
        let is_confirmed = response.headers().contains_key("webhook-allowed-origin")
            || response.remote_addr().is_some_and(is_allowed);
        let incomplete = |error: reqwest::Error| RequestError::ResponseIncomplete {
            host: to.host().into(),
            status,
            retry_after,
            reason: last_reason(&error),
        };
        while let Some(part) = response.chunk().await.map_err(incomplete)? {
            if body.len() + part.len() > RESPONSE_BYTES_MAX {
                let host = to.host().into();
                return Err(RequestError::ResponseTooLong {
                    host,
                    status,
                    retry_after,
                });
            }
            body.extend_from_slice(&part);
        }
        Ok(Response {
            status,
            retry_after,
            is_confirmed,
            body: body.freeze(),
            is_from_private_network: response
                .remote_addr()
                .is_some_and(|peer| is_in_private_network(peer.ip())),
        })
    }

    fn explain(&self, to: &Destination, error: &reqwest::Error) -> RequestError {
        let host = to.host().to_owned();
        if let Some(refusal) = refusal_in(error) {
            return refusal;
        }
        let reason = last_reason(error);
        if error.is_timeout() {
            let time = self.time;
            RequestError::TimedOut { host, time }
        } else if error.is_dns() {
            RequestError::NoAddress(host)
        } else if error.is_connect() {
            RequestError::NoConnection { host, reason }
        } else {
            RequestError::Response { host, reason }
        }
    }
}

/// The explanation, if the cause of an error is a name that leads where requests must not go.
fn refusal_in(error: &(dyn Error + 'static)) -> Option<RequestError> {
    let refused: &RefusedAddress = causes(error).find_map(|cause| cause.downcast_ref())?;
    let (name, address) = (refused.name.clone(), refused.address);
    Some(if is_public(address) {
        RequestError::LeadsOutside { name, address }
    } else {
        RequestError::LeadsInside { name, address }
    })
}

fn is_in_private_network(address: IpAddr) -> bool {
    !is_public(address) && !address.is_loopback()
}

/// The header has seconds or a date (RFC 9110, 10.2.3).
fn parse_retry_after(text: &str, now: SystemTime) -> Option<Duration> {
    match text.parse() {
        Ok(seconds) => Some(Duration::from_secs(seconds)),
        Err(_) => httpdate::parse_http_date(text)
            .ok()?
            .duration_since(now)
            .ok(),
    }
}

/// A client, or why there is none.
fn build(builder: ClientBuilder, lookup: impl Resolve + 'static) -> Result<Client, String> {
    builder
        .no_proxy()
        .redirect(redirect::Policy::none())
        .retry(retry::never())
        .dns_resolver(lookup)
        .no_hickory_dns()
        // A short body could become a very long one.
        .no_gzip()
        .no_brotli()
        .no_deflate()
        .no_zstd()
        .http1_only()
        .http1_max_headers(RESPONSE_HEADERS_MAX)
        .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
        .pool_idle_timeout(IDLE_TIME_MAX)
        .user_agent(AGENT)
        .build()
        .map_err(|error| last_reason(&error))
}

fn read_authorities(authorities: &[impl AsRef<[u8]>]) -> Result<Vec<Certificate>, reqwest::Error> {
    let authorities = authorities
        .iter()
        .map(|der| Certificate::from_der(der.as_ref()));
    let authorities: Vec<_> = authorities.collect::<Result<_, _>>()?;
    // Certificates are parsed only when a client is built.
    Client::builder()
        .tls_certs_only(authorities.clone())
        .build()?;
    Ok(authorities)
}

fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (*error).source())
}

/// The first cause. Those above it say only where it was noticed, and the address with all its secrets.
fn last_reason(error: &(dyn Error + 'static)) -> String {
    causes(error)
        .last()
        .map(ToString::to_string)
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use reqwest::dns::{Name, Resolving};

    use super::*;
    use crate::testing::{MadeUpNames, client_for};
    use crate::url::check_url;

    /// Refuses every name. So nothing is ever sent.
    struct RefusesAll;

    impl Resolve for RefusesAll {
        fn resolve(&self, name: Name) -> Resolving {
            let refused = RefusedAddress {
                name: name.as_str().into(),
                address: [10, 0, 0, 1].into(),
            };
            Box::pin(std::future::ready(Err(refused.into())))
        }
    }

    #[tokio::test]
    async fn a_refused_name_is_explained_to_who_entered_it() {
        let client = HttpsClient {
            client: build(Client::builder(), RefusesAll),
            ..client_for(&[], Arc::new(MadeUpNames::default()))
        };
        let to = check_url("https://hooks.example.com/secret").unwrap();
        let error = client.get(&to).await.unwrap_err().to_string();
        let text =
            "hooks.example.com leads to 10.0.0.1, which is not an address of the public internet";
        assert_eq!(error, text);
    }

    #[test]
    fn retry_after_has_seconds_or_a_date() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(10);
        for (text, seconds) in [
            ("120", Some(120)),
            ("Thu, 01 Jan 1970 00:01:00 GMT", Some(50)),
            ("Thu, 01 Jan 1970 00:00:01 GMT", None),
            ("-1", None),
            ("soon", None),
        ] {
            assert_eq!(
                parse_retry_after(text, now),
                seconds.map(Duration::from_secs),
                "{text}"
            );
        }
    }
}
