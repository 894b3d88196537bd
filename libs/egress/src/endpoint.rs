//! Which hosts and ports of databases and brokers customers may enter.

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};

use reqwest::Url;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::address::is_public;
use crate::networks::AllowedNetworks;
use crate::url::{AddressScope, Host, is_local_name};

/// The longest name (RFC 1035, 2.3.4).
const HOST_BYTES_MAX: usize = 253;

/// The only system port that is accepted: many hosted brokers listen there, to pass firewalls.
const HTTPS_PORT: u16 = 443;

/// Hosted services give each customer any port from this one upward, so a list of accepted ports would not do.
const USER_PORT_MIN: u16 = 1_024;

/// Well-known ports of other services among them.
const REFUSED_PORTS: [u16; 22] = [
    1_080,  // SOCKS
    1_433,  // SQL Server
    1_521,  // Oracle
    2_049,  // NFS
    2_375,  // Docker
    2_376,  // Docker
    2_379,  // etcd
    2_465,  // mail
    2_525,  // mail
    2_587,  // mail
    3_306,  // MySQL
    3_389,  // remote desktop
    5_060,  // SIP
    5_061,  // SIP
    5_900,  // VNC
    6_379,  // Redis
    6_443,  // Kubernetes
    6_667,  // IRC
    6_697,  // IRC
    10_250, // Kubernetes
    11_211, // Memcached
    27_017, // MongoDB
];

/// A host and port that may be connected to, if the name leads to the public internet or to an allowed network.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    pub(crate) name: ServerName<'static>,
    pub(crate) port: u16,
    pub(crate) scope: AddressScope,
    tls: bool,
}

impl Endpoint {
    /// Whether it was checked for use with TLS. Only then may it be on the public internet.
    #[must_use]
    pub const fn uses_tls(&self) -> bool {
        self.tls
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name.to_str() {
            host if host.contains(':') => write!(f, "[{host}]:{}", self.port),
            host => write!(f, "{host}:{}", self.port),
        }
    }
}

/// Why no connection is made to a host and port. A text that cannot be read is not repeated: it may hold a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EndpointRefused {
    /// It is neither a name nor an IP address.
    #[error(
        "the host must be an IP address or a name such as db.example.com, without scheme, port or path, of at most {HOST_BYTES_MAX} bytes"
    )]
    Host,
    /// There is no port behind the host.
    #[error("the address must be a host and a port, such as kafka.example.com:9092")]
    NoPort,
    /// The port is that of another service.
    #[error(
        "port {0} is not allowed; allowed are 443 and 1024 to 65535, except the ports of well-known other services"
    )]
    Port(u16),
    /// An IP address outside the public internet.
    #[error("{0} is not a public IP address, nor in a network that the operator allows")]
    NotPublic(IpAddr),
    /// A name that only means something inside a network.
    #[error("{0} is not a public host name, such as db.example.com")]
    LocalName(String),
    /// Passwords and messages would cross the internet unencrypted.
    #[error("TLS is required, except in a private network that the operator allows")]
    PlainText,
}

impl AllowedNetworks {
    /// Judges a host and port without looking up the name. An IPv6 address may have brackets.
    ///
    /// # Errors
    /// Says what is wrong with them.
    pub fn check_endpoint(
        &self,
        host: &str,
        port: u16,
        tls: bool,
    ) -> Result<Endpoint, EndpointRefused> {
        let url = parse_host(host).ok_or(EndpointRefused::Host)?;
        let host = Host::of(&url);
        let name = match host {
            Host::Address(address) => ServerName::from(address),
            Host::Name(name) => {
                ServerName::try_from(name.to_owned()).map_err(|_invalid| EndpointRefused::Host)?
            }
        };
        let scope = match check_public(host, port, tls) {
            Ok(()) => AddressScope::PublicOrAllowed,
            Err(_) if port == 0 => return Err(EndpointRefused::Port(port)),
            Err(_) if self.may_contain(host) => AddressScope::AllowedOnly,
            Err(refused) => return Err(refused),
        };
        Ok(Endpoint {
            name,
            port,
            scope,
            tls,
        })
    }

    /// Judges `HOST:PORT` without looking up the name.
    ///
    /// # Errors
    /// Says what is wrong with it.
    pub fn check_host_and_port(&self, text: &str, tls: bool) -> Result<Endpoint, EndpointRefused> {
        let (host, port) = text.rsplit_once(':').ok_or(EndpointRefused::NoPort)?;
        let port = port.parse().map_err(|_invalid| EndpointRefused::NoPort)?;
        self.check_endpoint(host, port, tls)
    }
}

/// The parser of URLs knows every spelling of an IP address.
fn parse_host(host: &str) -> Option<Url> {
    let inside = host
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    if let Ok(address) = inside.unwrap_or(host).parse::<Ipv6Addr>() {
        return Url::parse(&format!("https://[{address}]")).ok();
    }
    let is_of_name = |c: char| c.is_alphanumeric() || ".-_".contains(c);
    if host.len() > HOST_BYTES_MAX || !host.chars().all(is_of_name) {
        return None;
    }
    Url::parse(&format!("https://{host}")).ok()
}

fn check_public(host: Host<'_>, port: u16, tls: bool) -> Result<(), EndpointRefused> {
    let is_open = port == HTTPS_PORT || (port >= USER_PORT_MIN && !REFUSED_PORTS.contains(&port));
    match host {
        Host::Address(address) if !is_public(address) => Err(EndpointRefused::NotPublic(address)),
        Host::Name(name) if is_local_name(name) => Err(EndpointRefused::LocalName(name.into())),
        _ if !is_open => Err(EndpointRefused::Port(port)),
        _ if !tls => Err(EndpointRefused::PlainText),
        Host::Address(_) | Host::Name(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::networks::allowing;

    #[test]
    fn ports_of_hosted_services_pass_and_those_of_mail_do_not() {
        let check = |port| allowing(&[]).check_endpoint("db.example.com", port, true);
        for port in [443, 5_432, 6_543, 8_883, 9_092, 9_196, 25_060, 65_535] {
            assert!(check(port).is_ok(), "{port}");
        }
        for port in [0, 22, 25, 53, 80, 465, 587, 1_023, 2_525, 6_379] {
            assert_eq!(check(port), Err(EndpointRefused::Port(port)));
        }
    }

    #[test]
    fn private_addresses_are_refused_in_any_spelling() {
        for host in [
            "127.1",
            "0x7f000001",
            "2130706433",
            "::1",
            "[::ffff:7f00:1]",
            "１２７.0.0.1",
        ] {
            let refused = allowing(&[]).check_endpoint(host, 5_432, true);
            assert!(
                matches!(refused, Err(EndpointRefused::NotPublic(_))),
                "{host}"
            );
        }
    }

    #[test]
    fn a_host_is_nothing_but_a_host() {
        for host in [
            "",
            "/run/db",
            "a:b@example.com",
            "example.com:1",
            "a.example,b.example",
            "a\r\nb",
            "a..b",
        ] {
            let refused = allowing(&["10.0.0.0/8"]).check_endpoint(host, 5_432, true);
            assert_eq!(refused, Err(EndpointRefused::Host), "{host:?}");
        }
    }

    #[test]
    fn plain_text_and_other_ports_stay_in_allowed_networks() {
        let refused = allowing(&["127.0.0.0/8"]).check_host_and_port("db.example.com:5432", false);
        assert_eq!(refused, Err(EndpointRefused::PlainText));
        for (text, tls) in [
            ("db.example.com:5432", false),
            ("db:5432", true),
            ("[fd00::1]:25", true),
        ] {
            let endpoint = allowing(&["fd00::/64"])
                .check_host_and_port(text, tls)
                .unwrap();
            assert_eq!(endpoint.scope, AddressScope::AllowedOnly);
            assert_eq!(endpoint.to_string(), text);
        }
    }
}
