//! Sends HTTPS requests to addresses that customers entered, into a private network only if the operator allows it.
//!
//! [`check_url`] judges an address when a customer enters it, and again before each request. [`HttpsClient`] sends the
//! request. Between the two stands the name: who owns it may let it point to `127.0.0.1` at any time. So the client
//! looks the name up once for each connection, refuses the request if one of the answers is not public
//! ([`is_public`]), and connects to exactly these answers.
//!
//! The operator may open [`AllowedNetworks`]. There, any port and any name is accepted, and on loopback also plain HTTP.
//! An address that needs one of these exceptions is never connected to the public internet.
//!
//! Nothing else leads away from the checked address: redirects are not followed, and proxies from the environment are
//! not used. An [`OutboundProxy`] that the operator names is asked for the checked address ([`ProxyTarget`]). Time, headers
//! and response are bounded.
//!
//! Databases and brokers have the same guard: [`AllowedNetworks::check_endpoint`] judges a host and port, and
//! [`Connector`] opens the connection. Outside the allowed networks it demands verified TLS.
//!
//! Webhooks need two more things: [`SigningKey`] signs a request, so that the receiver knows who sent it, and
//! [`CircuitBreaker`] gives a service that fails some rest.

#![warn(missing_docs)]

mod address;
mod breaker;
mod client;
mod connector;
mod endpoint;
mod lookup;
mod networks;
mod proxy;
mod signing;
#[cfg(feature = "testing")]
pub mod testing;
mod url;

pub use address::is_public;
pub use breaker::{CircuitBreaker, FAILURES_MAX, REST_MAX, REST_MIN};
pub use client::{
    AuthoritiesError, BACKGROUND_REQUEST_TIME_MAX, HttpsClient, REQUEST_TIME_MAX,
    RESPONSE_BYTES_MAX, RequestError, Response,
};
pub use connector::{ConnectError, Connector, Stream, TlsOptions, Transport};
pub use endpoint::{Endpoint, EndpointRefused};
pub use ipnet::IpNet;
pub use lookup::{AddressesFuture, Resolver, SystemResolver};
pub use networks::AllowedNetworks;
pub use proxy::{OutboundProxy, ProxyTarget, ProxyUrlRefused};
pub use signing::{SecretRefused, SigningKey};
pub use url::{Destination, PORTS, URL_BYTES_MAX, UrlRefused, check_url};
