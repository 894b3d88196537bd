//! The network address of a caller, also behind proxies.

use std::net::{IpAddr, SocketAddr};

use axum::http::HeaderMap;
use axum::http::request::Parts;
use tessera_egress::IpNet;
use tessera_http_server::Peer;

const FORWARDED_FOR: &str = "x-forwarded-for";

/// The network address of a caller. `edge` adds it to the extensions of every request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ClientAddress(pub(crate) IpAddr);

impl ClientAddress {
    pub(crate) fn of(parts: &Parts) -> Option<Self> {
        parts.extensions.get().copied()
    }

    /// Follows the proxies backwards from the socket, for as long as they are trusted. Each proxy names the one before it,
    /// so whatever the caller has written itself comes after its true address.
    pub(crate) fn find(peer: Peer, headers: &HeaderMap, trusted_proxies: &[IpNet]) -> Self {
        let lines = headers.get_all(FORWARDED_FOR).iter().rev();
        let forwarded = lines
            .flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','))
            .map_while(parse_entry);
        let mut address = peer.address.to_canonical();
        for named in peer.proxied_for.into_iter().chain(forwarded) {
            if !trusted_proxies
                .iter()
                .any(|network| network.contains(&address))
            {
                break;
            }
            address = named.to_canonical();
        }
        Self(address)
    }
}

/// Some proxies add the port.
fn parse_entry(entry: &[u8]) -> Option<IpAddr> {
    let text = std::str::from_utf8(entry).ok()?.trim();
    let with_port = || Some(text.parse::<SocketAddr>().ok()?.ip());
    text.parse().ok().or_else(with_port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_trusted_proxy_is_believed() {
        let trusted = ["10.0.0.0/8".parse().unwrap()];
        for (socket, proxied_for, forwarded, expected) in [
            ("192.0.2.1", "", "198.51.100.7", "192.0.2.1"),
            ("192.0.2.1", "198.51.100.7", "", "192.0.2.1"),
            ("10.0.0.1", "", "", "10.0.0.1"),
            ("::ffff:10.0.0.1", "", "192.0.2.1:4711", "192.0.2.1"),
            (
                "10.0.0.1",
                "",
                "198.51.100.7, 192.0.2.1, 10.0.0.2",
                "192.0.2.1",
            ),
            ("10.0.0.1", "", "198.51.100.7\n192.0.2.1", "192.0.2.1"),
            ("10.0.0.1", "", "198.51.100.7, unknown", "10.0.0.1"),
            ("10.0.0.1", "192.0.2.1", "198.51.100.7", "192.0.2.1"),
            ("10.0.0.1", "10.0.0.2", "2001:db8::1", "2001:db8::1"),
        ] {
            let peer = Peer {
                address: socket.parse().unwrap(),
                proxied_for: proxied_for.parse().ok(),
            };
            let mut headers = HeaderMap::new();
            for line in forwarded.lines() {
                headers.append(FORWARDED_FOR, line.parse().unwrap());
            }
            let found = ClientAddress::find(peer, &headers, &trusted);
            assert_eq!(found.0.to_string(), expected, "{socket} {forwarded:?}");
        }
    }
}
