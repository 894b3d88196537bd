//! The header `X-Forwarded-For`: with it, an HTTP proxy says for whom it connects.

use std::net::{IpAddr, SocketAddr};

use ipnet::IpNet;
use tokio_tungstenite::tungstenite::http::HeaderMap;

/// The device's address in a request that came from one of the `proxies`. `None`: the proxy has not named one.
///
/// Each proxy appends the address that it has seen, and the client may have sent any beginning. So the list is read from
/// its end, up to the first address that is not a proxy's.
pub(crate) fn client(headers: &HeaderMap, proxies: &[IpNet]) -> Option<SocketAddr> {
    let lines = headers.get_all("x-forwarded-for").iter().rev();
    let entries = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','));
    let mut client = None;
    for hop in entries.map_while(address) {
        client = Some(hop);
        if !proxies.iter().any(|proxy| proxy.contains(&hop.ip())) {
            break;
        }
    }
    client
}

/// Few proxies name the port. Without it, the port is 0.
fn address(entry: &[u8]) -> Option<SocketAddr> {
    let entry = str::from_utf8(entry).ok()?.trim();
    let without_port = || {
        let address: IpAddr = entry.trim_matches(['[', ']']).parse().ok()?;
        Some(SocketAddr::new(address, 0))
    };
    let address = entry.parse().ok().or_else(without_port)?;
    Some(crate::peer::at(address).address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_client_is_the_last_address_that_is_not_a_proxy() {
        let proxies = ["10.0.0.0/8".parse().unwrap()];
        for (lines, expected) in [
            (&["192.0.2.1"][..], Some("192.0.2.1:0")),
            (&["203.0.113.9, 192.0.2.1, 10.0.0.2"], Some("192.0.2.1:0")),
            (
                &["203.0.113.9", "192.0.2.1", "10.0.0.2"],
                Some("192.0.2.1:0"),
            ),
            (&["forgé,192.0.2.1:5"], Some("192.0.2.1:5")),
            (&["2001:db8::1"], Some("[2001:db8::1]:0")),
            (&["[2001:db8::1]"], Some("[2001:db8::1]:0")),
            (
                &["[2001:db8::1]:5, ::ffff:10.0.0.2"],
                Some("[2001:db8::1]:5"),
            ),
            (&["10.0.0.3, 10.0.0.2"], Some("10.0.0.3:0")),
            (&["203.0.113.9, unknown, 10.0.0.2"], Some("10.0.0.2:0")),
            (&["203.0.113.9, unknown"], None),
            (&[], None),
        ] {
            let mut headers = HeaderMap::new();
            for line in lines {
                headers.append("x-forwarded-for", line.as_bytes().try_into().unwrap());
            }
            let found = client(&headers, &proxies).map(|address| address.to_string());
            assert_eq!(found.as_deref(), expected, "{lines:?}");
        }
    }
}
