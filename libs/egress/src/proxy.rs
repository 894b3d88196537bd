//! Requests through the operator's HTTP proxy, each in a tunnel of its own (RFC 9110, 9.3.6).
//!
//! reqwest always tells a proxy the name. The proxy would then look it up again, and could get another answer than the one
//! that was checked. So the tunnel is opened here.

use std::error::Error;
use std::fmt;
use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use hyper::client::conn::http1;
use hyper::header::{HOST, USER_AGENT};
use hyper_util::rt::TokioIo;
use percent_encoding::percent_decode_str;
use reqwest::dns::Resolve as _;
use reqwest::{Body, Url};
use rustls_platform_verifier::Verifier;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{self, ClientConfig};

use crate::lookup::{CheckedLookup, RefusedAddress};
use crate::url::{AddressScope, Destination};

/// The most headers of a response, with or without a proxy.
pub(crate) const RESPONSE_HEADERS_MAX: usize = 64;
/// What requests name as their sender, with or without a proxy.
pub(crate) const AGENT: &str = "Tessera";
/// The longest answer of the proxy to `CONNECT`.
const ANSWER_BYTES_MAX: usize = 8 * 1_024;
/// Addresses of one name that are tried, one after the other.
pub(crate) const ADDRESSES_MAX: usize = 4;

pub(crate) type AnyError = Box<dyn Error + Send + Sync>;

/// An HTTP proxy: `http://HOST:PORT` or `http://USER:PASSWORD@HOST:PORT`. `Debug` shows no password.
#[derive(Clone)]
pub struct OutboundProxy {
    host_and_port: String,
    /// The line of the header `Proxy-Authorization`, or nothing.
    authorization: String,
}

/// A text is not the address of a proxy. It is not repeated, because it may hold a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the address of a proxy must be http://HOST:PORT or http://USER:PASSWORD@HOST:PORT")]
pub struct ProxyUrlRefused;

/// What a proxy is asked to connect to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyTarget {
    /// An IP address that was looked up and checked here. This is for services that customers control.
    CheckedAddress,
    /// The name, which the proxy looks up, wherever it leads. This is only for services that the operator trusts.
    Name,
}

impl FromStr for OutboundProxy {
    type Err = ProxyUrlRefused;

    fn from_str(text: &str) -> Result<Self, ProxyUrlRefused> {
        let url = Url::parse(text).ok();
        let url = url.filter(|url| url.scheme() == "http" && url.path() == "/");
        let url = url.ok_or(ProxyUrlRefused)?;
        let mut authorization = String::new();
        if !url.username().is_empty() {
            let login = format!("{}:{}", url.username(), url.password().unwrap_or_default());
            let login = BASE64_STANDARD.encode(percent_decode_str(&login).collect::<Vec<u8>>());
            authorization = format!("Proxy-Authorization: Basic {login}\r\n");
        }
        Ok(Self {
            host_and_port: host_and_port(&url),
            authorization,
        })
    }
}

impl fmt::Debug for OutboundProxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "OutboundProxy({})", self.host_and_port)
    }
}

impl OutboundProxy {
    async fn connect_to_any(&self, targets: &[String]) -> Result<TcpStream, AnyError> {
        let mut reason = String::new();
        for target in targets.iter().take(ADDRESSES_MAX) {
            match self.connect_to(target).await {
                Ok(stream) => return Ok(stream),
                Err(error) => reason = format!("the proxy opens no tunnel to {target}: {error}"),
            }
        }
        Err(reason.into())
    }

    pub(crate) async fn connect_to(&self, target: &str) -> Result<TcpStream, AnyError> {
        let mut stream = TcpStream::connect(self.host_and_port.as_str()).await?;
        stream.set_nodelay(true)?;
        let head = format!(
            "CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{}\r\n",
            self.authorization
        );
        stream.write_all(head.as_bytes()).await?;
        let mut answer = Vec::new();
        while !answer.ends_with(b"\r\n\r\n") {
            if answer.len() == ANSWER_BYTES_MAX {
                return Err("its answer is too long".into());
            }
            answer.push(stream.read_u8().await?);
        }
        let answer = String::from_utf8_lossy(&answer);
        match answer.split_whitespace().nth(1).map(str::parse::<u16>) {
            Some(Ok(200..=299)) => Ok(stream),
            Some(Ok(status)) => Err(format!("it answers {status}").into()),
            Some(Err(_)) | None => Err("its answer is not HTTP".into()),
        }
    }
}

/// Sends the requests of one client through a proxy.
pub(crate) struct ProxyClient {
    proxy: OutboundProxy,
    target: ProxyTarget,
    tls: Result<TlsConnector, rustls::Error>,
}

impl ProxyClient {
    /// It trusts `authorities` (DER) besides those of the system.
    pub(crate) fn new(proxy: OutboundProxy, target: ProxyTarget, authorities: &[Vec<u8>]) -> Self {
        Self {
            proxy,
            target,
            tls: tls_connector(authorities),
        }
    }

    /// What to ask the proxy for. `None`: the destination is in an allowed network, which is reached without the proxy.
    pub(crate) async fn targets(
        &self,
        lookup: &CheckedLookup,
        to: &Destination,
    ) -> Result<Option<Vec<String>>, AnyError> {
        if to.scope() == AddressScope::AllowedOnly {
            return Ok(None);
        }
        let url = to.url();
        let as_entered = Some(vec![host_and_port(&url)]);
        let is_by_name = self.target == ProxyTarget::Name;
        // An IP address was checked with the URL. And behind a proxy, there may be no name server for the internet.
        if url.domain().is_none() || (is_by_name && !lookup.networks.has_remote_addresses()) {
            return Ok(as_entered);
        }
        match checked_addresses(lookup, to).await {
            Ok(found) if found.iter().all(|one| lookup.networks.contains(one.ip())) => Ok(None),
            Err(error) if !is_by_name || error.is::<RefusedAddress>() => Err(error),
            Ok(found) if !is_by_name => Ok(Some(found.iter().map(ToString::to_string).collect())),
            Ok(_) | Err(_) => Ok(as_entered),
        }
    }

    /// The server must show a certificate for the host of the request, whatever the proxy is asked for.
    pub(crate) async fn send(
        &self,
        targets: &[String],
        request: reqwest::Request,
    ) -> Result<reqwest::Response, AnyError> {
        let host = request.url().host_str().unwrap_or_default();
        let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned())?;
        let (tls, request) = (self.tls.clone()?, in_origin_form(request)?);
        let tunnel = self.proxy.connect_to_any(targets).await?;
        let stream = TokioIo::new(tls.connect(name, tunnel).await?);
        let mut builder = http1::Builder::new();
        builder.max_headers(RESPONSE_HEADERS_MAX);
        let (mut sender, connection) = builder.handshake::<_, Body>(stream).await?;
        // The task ends when the sender and the response are dropped.
        tokio::spawn(connection);
        let response = sender.send_request(request).await?;
        Ok(response.map(Body::wrap).into())
    }
}

async fn checked_addresses(
    lookup: &CheckedLookup,
    to: &Destination,
) -> Result<Vec<SocketAddr>, AnyError> {
    let port = to.url().port_or_known_default().unwrap_or_default();
    let resolving = lookup.resolve(to.host().parse()?);
    let with_port = |address: SocketAddr| match address.port() {
        0 => SocketAddr::new(address.ip(), port),
        _ => address,
    };
    let mut found: Vec<SocketAddr> = resolving.await?.map(with_port).collect();
    // Many proxies have no IPv6.
    found.sort_by_key(SocketAddr::is_ipv6);
    Ok(found)
}

/// The request as a server expects it: its first line has only the path, and a header has the host.
fn in_origin_form(request: reqwest::Request) -> Result<hyper::Request<Body>, AnyError> {
    let host = request.url().authority().to_owned();
    let mut request = hyper::Request::<Body>::try_from(request)?;
    let path = request.uri().path_and_query().cloned();
    *request.uri_mut() = path.map(hyper::Uri::from).unwrap_or_default();
    request.headers_mut().insert(HOST, host.parse()?);
    request.headers_mut().insert(USER_AGENT, AGENT.parse()?);
    Ok(request)
}

fn tls_connector(authorities: &[Vec<u8>]) -> Result<TlsConnector, rustls::Error> {
    let provider = Arc::new(default_provider());
    let authorities = authorities.iter().cloned().map(CertificateDer::from);
    let verifier = Verifier::new_with_extra_roots(authorities, Arc::clone(&provider))?;
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    Ok(TlsConnector::from(Arc::new(config)))
}

fn host_and_port(url: &Url) -> String {
    let port = url.port_or_known_default().unwrap_or_default();
    format!("{}:{port}", url.host_str().unwrap_or_default())
}
