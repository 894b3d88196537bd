//! The Content Security Policy of the console: no script or style runs but its own, and it connects only to its installation.

use std::collections::BTreeSet;

use axum::http::HeaderValue;

/// It ends with `connect-src`, so that addresses can follow.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; \
    base-uri 'none'; form-action 'self'; frame-ancestors 'none'; connect-src 'self'";

/// Where tenants reach MQTT over WebSocket.
#[derive(Debug, Clone)]
pub struct WebSocketAddress {
    /// Whether its scheme is `wss`.
    pub has_tls: bool,
    /// A name or an IP address. It may have variables such as `{tenant}`.
    pub host: String,
    /// Its TCP port.
    pub port: u16,
}

pub(crate) fn header(websockets: &[WebSocketAddress]) -> HeaderValue {
    let sources: BTreeSet<_> = websockets.iter().map(WebSocketAddress::source).collect();
    let policy = sources
        .iter()
        .fold(POLICY.to_owned(), |policy, source| policy + " " + source);
    HeaderValue::try_from(policy).unwrap_or_else(|_| HeaderValue::from_static(POLICY))
}

impl WebSocketAddress {
    /// The narrowest source that allows it for every tenant. A policy can name neither a variable nor an IPv6 address, but it
    /// can have a wildcard in place of the first labels, or of all.
    fn source(&self) -> String {
        let is_literal = |label: &&str| {
            label
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        };
        let mut labels: Vec<_> = self.host.rsplit('.').take_while(is_literal).collect();
        if labels.len() < self.host.split('.').count() {
            labels.push("*");
        }
        labels.reverse();
        let scheme = if self.has_tls { "wss" } else { "ws" };
        format!("{scheme}://{}:{}", labels.join("."), self.port)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_may_connect_to_the_address_of_any_tenant() {
        for (host, allowed) in [
            ("127.0.0.1", "127.0.0.1"),
            ("mqtt-1.example.com", "mqtt-1.example.com"),
            ("{tenant}.mqtt.example.com", "*.mqtt.example.com"),
            ("eu.mqtt-{tenant}.example.com", "*.example.com"),
            ("{tenant}", "*"),
            ("::1", "*"),
            ("a; script-src b.example.com", "*.example.com"),
        ] {
            let address = |has_tls, port| WebSocketAddress {
                has_tls,
                host: host.to_owned(),
                port,
            };
            let policy = header(&[address(true, 443), address(false, 8083), address(true, 443)]);
            assert_eq!(
                policy,
                format!("{POLICY} ws://{allowed}:8083 wss://{allowed}:443")
            );
        }
    }
}
