//! Which addresses customers may enter.

use std::fmt;
use std::net::IpAddr;

use reqwest::Url;

use crate::address::is_public;
use crate::networks::AllowedNetworks;

/// The longest address.
pub const URL_BYTES_MAX: usize = 2_048;

/// The ports that requests may go to: those of web services. A database or a mail server is never a webhook.
pub const PORTS: [u16; 3] = [443, 8443, 9443];

/// Last parts of names that only mean something inside a network.
const LOCAL_ENDINGS: [&str; 6] = [
    "localhost",
    "local",
    "internal",
    "intranet",
    "lan",
    "home.arpa",
];

/// An address that requests may be sent to, if its name leads to the public internet or to an allowed network.
///
/// Addresses may hold secrets behind the host. So `Debug` and `Display` show only the host.
#[derive(Clone, PartialEq, Eq)]
pub struct Destination {
    url: Url,
    scope: AddressScope,
}

/// The IP addresses that a destination may be connected to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AddressScope {
    /// Those of the public internet and of the allowed networks.
    PublicOrAllowed,
    /// Only those of the allowed networks: its name, port or scheme would be refused on the public internet.
    AllowedOnly,
}

impl Destination {
    /// The name or IP address in it.
    #[must_use]
    pub fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    /// Whether another address has the same scheme, host and port.
    #[must_use]
    pub fn has_origin_of(&self, other: &str) -> bool {
        Url::parse(other).is_ok_and(|other| other.origin() == self.url.origin())
    }

    /// Whether it is reached only in a network that the operator allows.
    #[must_use]
    pub fn is_private(&self) -> bool {
        self.scope == AddressScope::AllowedOnly
    }

    pub(crate) fn url(&self) -> Url {
        self.url.clone()
    }

    pub(crate) const fn scope(&self) -> AddressScope {
        self.scope
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.host())
    }
}

impl fmt::Debug for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Destination({self})")
    }
}

/// Why nothing is sent to an address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UrlRefused {
    /// Over [`URL_BYTES_MAX`].
    #[error("the address has {0} bytes; at most {URL_BYTES_MAX} are allowed")]
    TooLong(usize),
    /// It cannot be read.
    #[error("this is not an address such as https://example.com/hook: {0}")]
    Form(String),
    /// Plain HTTP, a file, or something else.
    #[error("the address must begin with https://, not with {0}:")]
    Scheme(String),
    /// `https://user:password@…`
    #[error("the address must not contain a user name or a password")]
    UserInfo,
    /// Not one of [`PORTS`].
    #[error("port {0} is not allowed; allowed are 443, 8443 and 9443")]
    Port(u16),
    /// An IP address outside the public internet.
    #[error(
        "{0} is not an address of the public internet, nor in a network that the operator allows"
    )]
    NotPublic(IpAddr),
    /// A name that only means something inside a network.
    #[error("{0} is not a name of the public internet, such as hooks.example.com")]
    LocalName(String),
}

/// Judges an address without looking up its name, where the operator allows no private network.
///
/// # Errors
/// Says what is wrong with it.
pub fn check_url(text: &str) -> Result<Destination, UrlRefused> {
    AllowedNetworks::default().check_url(text)
}

impl AllowedNetworks {
    /// Judges an address without looking up its name.
    ///
    /// # Errors
    /// Says what is wrong with it.
    pub fn check_url(&self, text: &str) -> Result<Destination, UrlRefused> {
        let url = parse(text)?;
        let host = Host::of(&url);
        // Requests carry passwords and answers carry keys, so plain HTTP must not leave this machine.
        let is_local_http = url.scheme() == "http" && host.is_loopback() && self.may_contain(host);
        if url.scheme() != "https" && !is_local_http {
            return Err(UrlRefused::Scheme(url.scheme().into()));
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(UrlRefused::UserInfo);
        }
        let scope = match check_public(&url, host) {
            Ok(()) => AddressScope::PublicOrAllowed,
            Err(_) if self.may_contain(host) => AddressScope::AllowedOnly,
            Err(refused) => return Err(refused),
        };
        Ok(Destination { url, scope })
    }

    /// Whether the host may be in an allowed network. For most names, only the lookup can tell.
    pub(crate) fn may_contain(&self, host: Host<'_>) -> bool {
        match host {
            Host::Address(address) => self.contains(address),
            Host::Name(name) if is_localhost(name) => !self.localhost().is_empty(),
            Host::Name(_) => self.has_remote_addresses(),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Host<'a> {
    Address(IpAddr),
    Name(&'a str),
}

impl<'a> Host<'a> {
    /// The parser has turned an IPv4 address in any spelling (`0x7f.1`, `2130706433`) into `127.0.0.1`.
    pub(crate) fn of(url: &'a Url) -> Self {
        let host = url.host_str().unwrap_or_default();
        let address = host.trim_start_matches('[').trim_end_matches(']').parse();
        address.map_or(Self::Name(host), Self::Address)
    }

    fn is_loopback(self) -> bool {
        match self {
            Self::Address(address) => address.is_loopback(),
            Self::Name(name) => is_localhost(name),
        }
    }
}

fn parse(text: &str) -> Result<Url, UrlRefused> {
    if text.len() > URL_BYTES_MAX {
        return Err(UrlRefused::TooLong(text.len()));
    }
    // The parser would leave them out, so that the address would not be the one that people read.
    if text.chars().any(|c| c.is_control() || c.is_whitespace()) {
        return Err(UrlRefused::Form(
            "it contains spaces or control characters".into(),
        ));
    }
    Url::parse(text).map_err(|error| UrlRefused::Form(error.to_string()))
}

/// Refuses all but web services of the public internet.
fn check_public(url: &Url, host: Host<'_>) -> Result<(), UrlRefused> {
    match host {
        Host::Address(address) if !is_public(address) => {
            return Err(UrlRefused::NotPublic(address));
        }
        Host::Name(name) if is_local_name(name) => return Err(UrlRefused::LocalName(name.into())),
        Host::Address(_) | Host::Name(_) => {}
    }
    match url.port_or_known_default() {
        Some(port) if PORTS.contains(&port) => Ok(()),
        port => Err(UrlRefused::Port(port.unwrap_or(0))),
    }
}

pub(crate) fn is_local_name(name: &str) -> bool {
    let has_one_label = !without_root(name).contains('.');
    has_one_label
        || LOCAL_ENDINGS
            .iter()
            .any(|ending| is_in_domain(name, ending))
}

/// Whether the name always means this machine (RFC 6761, 6.3).
pub(crate) fn is_localhost(name: &str) -> bool {
    is_in_domain(name, "localhost")
}

fn is_in_domain(name: &str, domain: &str) -> bool {
    let rest = without_root(name).strip_suffix(domain);
    rest.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

fn without_root(name: &str) -> &str {
    name.strip_suffix('.').unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::networks::allowing;

    #[test]
    fn addresses_of_web_services_are_allowed() {
        for text in [
            "https://example.com",
            "https://hooks.example.com:8443/a/b?token=1#x",
            "HTTPS://EXAMPLE.com./",
            "https://1.1.1.1/",
            "https://[2606:4700::1111]/",
            "https://internal.example.com",
        ] {
            assert!(check_url(text).is_ok(), "{text}");
        }
    }

    #[test]
    fn ip_addresses_of_private_networks_are_refused_in_any_spelling() {
        for host in [
            "127.0.0.1",
            "127.0.0.1.",
            "127.1",
            "0x7f.1",
            "0x7f000001",
            "2130706433",
            "0177.0.0.1",
            "017700000001",
            "0",
            "0.0.0.0",
            "[::]",
            "[::1]",
            "[0:0:0:0:0:0:0:1]",
            "[::ffff:127.0.0.1]",
            "[::ffff:7f00:1]",
            "[64:ff9b::7f00:1]",
            "[2002:7f00:1::]",
            "169.254.169.254",
            "0xa9fea9fe",
            "[fd00:ec2::254]",
            "10.0.0.1",
            "１２７.0.0.1",
            "127。0。0。1",
            "%31%32%37.0.0.1",
            "①②⑦.0.0.1",
        ] {
            let refused = check_url(&format!("https://{host}/"));
            assert!(
                matches!(refused, Err(UrlRefused::NotPublic(_))),
                "{host}: {refused:?}"
            );
        }
    }

    #[test]
    fn names_inside_a_network_are_refused() {
        for host in [
            "localhost",
            "LOCALHOST.",
            "a.localhost",
            "postgres",
            "metadata.google.internal",
            "printer.local",
        ] {
            let refused = check_url(&format!("https://{host}/"));
            assert!(
                matches!(refused, Err(UrlRefused::LocalName(_))),
                "{host}: {refused:?}"
            );
        }
    }

    #[test]
    fn everything_but_https_to_a_web_port_is_refused() {
        let scheme = |name: &str| Err(UrlRefused::Scheme(name.into()));
        assert_eq!(check_url("http://example.com/"), scheme("http"));
        assert_eq!(check_url("file:///etc/passwd"), scheme("file"));
        assert_eq!(check_url("unix:/run/a.sock"), scheme("unix"));
        assert_eq!(check_url("gopher://example.com/"), scheme("gopher"));
        assert_eq!(
            check_url("https://example.com:5432/"),
            Err(UrlRefused::Port(5432))
        );
        assert_eq!(
            check_url("https://a:b@example.com/"),
            Err(UrlRefused::UserInfo)
        );
        assert_eq!(
            check_url("https://a@example.com/"),
            Err(UrlRefused::UserInfo)
        );
        let long = format!("https://example.com/{}", "a".repeat(URL_BYTES_MAX));
        assert_eq!(check_url(&long), Err(UrlRefused::TooLong(long.len())));
        for text in [
            "",
            "example.com",
            "https://",
            "https:// example.com",
            "https://exam\tple.com",
            "https://a b/",
            "https://[::1",
        ] {
            assert!(
                matches!(check_url(text), Err(UrlRefused::Form(_))),
                "{text:?}"
            );
        }
    }

    #[test]
    fn allowing_loopback_opens_this_machine_and_nothing_else() {
        let networks = allowing(&["127.0.0.0/8", "::1/128"]);
        for text in [
            "http://127.0.0.1:3000/hook",
            "http://[::1]:3000/",
            "http://localhost:3000/",
            "https://app.localhost/",
        ] {
            let scope = networks.check_url(text).map(|to| to.scope());
            assert_eq!(scope, Ok(AddressScope::AllowedOnly), "{text}");
        }
        for text in [
            "http://example.com/",
            "http://localhost.example.com/",
            "https://example.com:5432/",
            "https://10.0.0.1/",
            "https://169.254.169.254/",
            "https://[::ffff:127.0.0.1]/",
            "https://metadata.google.internal/",
            "https://postgres/",
            "http://user@localhost/",
            "ftp://localhost/",
        ] {
            assert!(networks.check_url(text).is_err(), "{text}");
        }
    }

    #[test]
    fn an_allowed_network_takes_any_name_and_port_but_only_https() {
        let networks = allowing(&["10.1.0.0/16"]);
        let scope = |text| networks.check_url(text).map(|to| to.scope());
        for text in [
            "https://10.1.2.3:8080/",
            "https://login.corp.internal/keys",
            "https://login/keys",
            "https://login.example.com:5556/keys",
        ] {
            assert_eq!(scope(text), Ok(AddressScope::AllowedOnly), "{text}");
        }
        let ordinary = scope("https://login.example.com/keys");
        assert_eq!(ordinary, Ok(AddressScope::PublicOrAllowed));
        for text in [
            "http://10.1.2.3/",
            "http://login.corp.internal/",
            "https://10.2.0.1/",
            "https://1.1.1.1:5432/",
            "https://localhost/",
            "http://127.0.0.1/",
        ] {
            assert!(scope(text).is_err(), "{text}");
        }
    }

    #[test]
    fn what_stands_behind_the_host_is_not_shown() {
        let destination = check_url("https://example.com/hook?token=secret").unwrap();
        assert_eq!(
            format!("{destination} {destination:?}"),
            "example.com Destination(example.com)"
        );
    }
}
