//! Where an MQTT server is.

use std::fmt;
use std::str::FromStr;

use reqwest::Url;

/// What carries the bytes of MQTT.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Carrier {
    /// Plain TCP, `mqtt://`.
    Tcp,
    /// TLS, `mqtts://`.
    Tls,
    /// WebSocket, `ws://`.
    WebSocket,
    /// WebSocket over TLS, `wss://`.
    SecureWebSocket,
}

/// The address of an MQTT server: `mqtt://`, `mqtts://`, `ws://` or `wss://`, a host, and a port if it is not the
/// usual one. WebSocket has a path too; without one it is `/mqtt`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerUrl {
    carrier: Carrier,
    /// A name or an IP address, without brackets.
    host: String,
    port: u16,
    /// Of WebSocket only.
    path: String,
}

/// A text that is no address of an MQTT server.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidServerUrl {
    /// It is no URL, or one of another kind.
    #[error(
        "`{0}` is no address of an MQTT server: expected mqtt://, mqtts://, ws:// or wss://, then HOST or HOST:PORT, \
         for example mqtts://mqtt.example.com:8883"
    )]
    Form(String),
    /// It has a user name or a password. They are not repeated here.
    #[error("the address of an MQTT server has no user name and no password: give them separately")]
    HasLogin,
}

impl Carrier {
    const ALL: [Self; 4] = [Self::Tcp, Self::Tls, Self::WebSocket, Self::SecureWebSocket];

    const fn scheme_and_port(self) -> (&'static str, u16) {
        match self {
            Self::Tcp => ("mqtt", 1883),
            Self::Tls => ("mqtts", 8883),
            Self::WebSocket => ("ws", 80),
            Self::SecureWebSocket => ("wss", 443),
        }
    }

    /// How its addresses begin, without `://`.
    pub const fn scheme(self) -> &'static str {
        self.scheme_and_port().0
    }

    /// Whether others on the network cannot read what is sent.
    pub const fn is_encrypted(self) -> bool {
        matches!(self, Self::Tls | Self::SecureWebSocket)
    }

    /// Whether the bytes travel in WebSocket messages.
    pub const fn is_websocket(self) -> bool {
        matches!(self, Self::WebSocket | Self::SecureWebSocket)
    }
}

impl ServerUrl {
    /// A server for plain TCP.
    pub const fn tcp(host: String, port: u16) -> Self {
        Self {
            carrier: Carrier::Tcp,
            host,
            port,
            path: String::new(),
        }
    }

    /// What carries the bytes.
    pub const fn carrier(&self) -> Carrier {
        self.carrier
    }

    /// The server's name or IP address.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The server's port.
    pub const fn port(&self) -> u16 {
        self.port
    }
}

impl FromStr for ServerUrl {
    type Err = InvalidServerUrl;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let invalid = || match text.contains('@') {
            true => InvalidServerUrl::HasLogin,
            false => InvalidServerUrl::Form(text.to_owned()),
        };
        let url = Url::parse(text).map_err(|_not_a_url| invalid())?;
        if !url.username().is_empty() || url.password().is_some() {
            return Err(InvalidServerUrl::HasLogin);
        }
        let named = |carrier: &Carrier| carrier.scheme() == url.scheme();
        let carrier = Carrier::ALL.into_iter().find(named).ok_or_else(invalid)?;
        let host = url.host_str().unwrap_or_default();
        let path = match (carrier.is_websocket(), url.path()) {
            (true, "" | "/") => "/mqtt",
            (true, path) => path,
            (false, "" | "/") => "",
            (false, _) => return Err(invalid()),
        };
        if host.is_empty() || url.query().is_some() || url.fragment().is_some() {
            return Err(invalid());
        }
        Ok(Self {
            carrier,
            host: host.trim_matches(['[', ']']).to_owned(),
            port: url.port().unwrap_or_else(|| carrier.scheme_and_port().1),
            path: path.to_owned(),
        })
    }
}

impl fmt::Display for ServerUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            carrier,
            host,
            port,
            path,
        } = self;
        let scheme = carrier.scheme();
        if host.contains(':') {
            write!(f, "{scheme}://[{host}]:{port}{path}")
        } else {
            write!(f, "{scheme}://{host}:{port}{path}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_ports_and_the_path_may_be_left_out() {
        for (text, whole) in [
            ("mqtt://broker", "mqtt://broker:1883"),
            ("mqtts://acme.example.com/", "mqtts://acme.example.com:8883"),
            ("mqtts://[::1]:1", "mqtts://[::1]:1"),
            ("ws://broker", "ws://broker:80/mqtt"),
            ("wss://broker/", "wss://broker:443/mqtt"),
            ("wss://[::1]:8084/other", "wss://[::1]:8084/other"),
        ] {
            let url: ServerUrl = text.parse().unwrap();
            assert_eq!(url.to_string(), whole);
            assert_eq!(whole.parse(), Ok(url));
        }
        let url: ServerUrl = "wss://[::1]:8084".parse().unwrap();
        assert_eq!((url.host(), url.port()), ("::1", 8084));
    }

    #[test]
    fn errors_show_an_example_and_no_password() {
        for text in [
            "",
            "broker:1883",
            "https://broker",
            "mqtts://",
            "mqtt://broker/topic",
            "mqtt://broker:99999",
        ] {
            let error = text.parse::<ServerUrl>().unwrap_err().to_string();
            assert!(error.contains("mqtts://mqtt.example.com:8883"), "{error}");
        }
        for text in [
            "mqtts://acme.x:tsd_secret@broker",
            "acme.x:tsd_secret@broker",
        ] {
            let error = text.parse::<ServerUrl>().unwrap_err();
            assert_eq!(error, InvalidServerUrl::HasLogin);
        }
    }
}
