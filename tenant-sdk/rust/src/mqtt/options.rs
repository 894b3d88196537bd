//! Options of a connection.

use std::fmt;
use std::num::NonZeroU16;
use std::time::Duration;

use tessera_mqtt::{ClientId, Connect, MqttString, Password, ProtocolVersion, Will};

use super::budget::ReceiveBudget;
use super::error::ConnectError;
use super::server_url::{InvalidServerUrl, ServerUrl};

/// Default time limit for connecting, CONNACK included.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Default keep alive.
const KEEP_ALIVE_SECONDS: u16 = 60;
/// Default number of `QoS` 1 and 2 messages that the server may send before they are acknowledged.
const RECEIVE_MAXIMUM: NonZeroU16 = NonZeroU16::MIN.saturating_add(255);
/// Default size of the largest packet that the client accepts.
const PACKET_BYTES_MAX: u32 = 16 << 20;
/// Default number of received messages that wait for the application.
const MESSAGES_MAX: usize = 256;

/// How to connect: the server, the login and the limits.
#[derive(Clone)]
pub struct ConnectOptions {
    pub(crate) server: ServerUrl,
    #[cfg(feature = "tls")]
    pub(crate) tls: super::tls::Tls,
    pub(crate) connect: Connect,
    username: Option<String>,
    client_id: Option<String>,
    pub(crate) timeout: Duration,
    pub(crate) ping_interval: Option<Duration>,
    pub(crate) packet_bytes_max: u32,
    pub(crate) messages_max: usize,
    pub(crate) budget: Option<ReceiveBudget>,
}

impl fmt::Debug for ConnectOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConnectOptions")
            .field("server", &self.server.to_string())
            .field("username", &self.username)
            .field("client_id", &self.client_id)
            .finish_non_exhaustive()
    }
}

impl ConnectOptions {
    /// A server for plain TCP, and these defaults: MQTT 5, clean start, a client identifier that the server
    /// assigns, keep alive 60 s, and at most 10 s until CONNACK.
    ///
    /// Others on the network can read the password and every message: use [`from_url`](Self::from_url) with
    /// `mqtts://` unless the server is on this machine.
    pub fn new(host: impl Into<String>, port: u16) -> Self {
        Self::to(ServerUrl::tcp(host.into(), port))
    }

    /// Like [`new`](Self::new), for a server at `mqtt://`, `mqtts://` (TLS), `ws://` or `wss://` (WebSocket).
    ///
    /// ```
    /// # use tessera_sdk::mqtt::ConnectOptions;
    /// let options = ConnectOptions::from_url("mqtts://acme.mqtt.example.com:8883")?.login("sensor", "tsd_…");
    /// # Ok::<(), tessera_sdk::mqtt::InvalidServerUrl>(())
    /// ```
    pub fn from_url(url: &str) -> Result<Self, InvalidServerUrl> {
        url.parse().map(Self::to)
    }

    /// Like [`from_url`](Self::from_url), for an address that was read before.
    pub fn to(server: ServerUrl) -> Self {
        let mut connect = Connect::new(ProtocolVersion::V5, None);
        connect.keep_alive_seconds = KEEP_ALIVE_SECONDS;
        connect.receive_maximum = RECEIVE_MAXIMUM;
        Self {
            server,
            #[cfg(feature = "tls")]
            tls: super::tls::Tls::default(),
            connect,
            username: None,
            client_id: None,
            timeout: CONNECT_TIMEOUT,
            ping_interval: None,
            packet_bytes_max: PACKET_BYTES_MAX,
            messages_max: MESSAGES_MAX,
            budget: None,
        }
    }

    /// Trusts a server only if its certificate comes from one of these authorities (PEM). Default: the
    /// authorities that the system trusts.
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn ca_certificate(mut self, pem: impl AsRef<[u8]>) -> Self {
        self.tls.trust_only(pem.as_ref());
        self
    }

    /// Shows this certificate to the server. `chain` has the client's certificate first, then those between it
    /// and its authority; `key` is its private key (both PEM).
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn client_certificate(mut self, chain: impl AsRef<[u8]>, key: impl AsRef<[u8]>) -> Self {
        self.tls.show(chain.as_ref(), key.as_ref());
        self
    }

    /// The version of MQTT. Default: MQTT 5.
    #[must_use]
    pub const fn version(mut self, version: ProtocolVersion) -> Self {
        self.connect.version = version;
        self
    }

    /// User name and password: `<tenant slug>.<username>` and `tsd_…`.
    #[must_use]
    pub fn login(mut self, username: impl Into<String>, password: impl Into<String>) -> Self {
        self.username = Some(username.into());
        self.connect.password = Some(Password::new(password.into()));
        self
    }

    /// A user name, for a server that wants no password with it.
    #[must_use]
    pub fn username(mut self, username: impl Into<String>) -> Self {
        self.username = Some(username.into());
        self
    }

    /// The client identifier. Default: the server assigns one. MQTT 3.1 requires that you set it.
    #[must_use]
    pub fn client_id(mut self, client_id: impl Into<String>) -> Self {
        self.client_id = Some(client_id.into());
        self
    }

    /// Resumes the session of this client identifier. The server keeps the session for `expiry_seconds` after
    /// the connection ends. In MQTT 3.x the server decides how long it keeps the session. Default: a clean
    /// start, and the session ends with the connection.
    #[must_use]
    pub const fn persistent_session(mut self, expiry_seconds: u32) -> Self {
        self.connect.clean_start = false;
        if self.connect.version.is_v5() {
            self.connect.session_expiry_seconds = expiry_seconds;
        }
        self
    }

    /// Keep alive in seconds; 0 turns it off. Default 60.
    #[must_use]
    pub const fn keep_alive_seconds(mut self, seconds: u16) -> Self {
        self.connect.keep_alive_seconds = seconds;
        self
    }

    /// Sends PINGREQ after this time without sending, and gives the connection up if the server then stays silent for the same
    /// time. Default, and at most: three quarters of the keep alive.
    #[must_use]
    pub const fn ping_interval(mut self, interval: Duration) -> Self {
        self.ping_interval = Some(interval);
        self
    }

    /// The message that the server publishes if the connection ends without a DISCONNECT.
    #[must_use]
    pub fn will(mut self, will: Will) -> Self {
        self.connect.will = Some(will);
        self
    }

    /// The number of `QoS` 1 and 2 messages that the server may send before they are acknowledged (MQTT 5).
    /// Default 256.
    #[must_use]
    pub const fn receive_maximum(mut self, messages: NonZeroU16) -> Self {
        self.connect.receive_maximum = messages;
        self
    }

    /// How long connecting may take, CONNACK included. Default 10 s.
    #[must_use]
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// When this many received messages wait for the application, the client reads no more from the server.
    /// Default 256, at least 1.
    #[must_use]
    pub const fn messages_max(mut self, messages: usize) -> Self {
        self.messages_max = if messages == 0 { 1 } else { messages };
        self
    }

    /// The size of the largest packet that the client accepts, in bytes. Default 16,777,216.
    #[must_use]
    pub const fn packet_bytes_max(mut self, bytes: u32) -> Self {
        self.packet_bytes_max = bytes;
        self
    }

    /// Bounds received messages by their bytes, in place of [`messages_max`](Self::messages_max).
    #[must_use]
    pub fn receive_budget(mut self, budget: ReceiveBudget) -> Self {
        self.budget = Some(budget);
        self.messages_max(tokio::sync::Semaphore::MAX_PERMITS)
    }

    /// The CONNECT packet for these options.
    pub(crate) fn to_connect(&self) -> Result<Connect, ConnectError> {
        let mut connect = self.connect.clone();
        connect.username = self
            .username
            .as_deref()
            .map(MqttString::try_from)
            .transpose()?;
        connect.client_id = match self.client_id.as_deref() {
            None | Some("") => None,
            Some(text) => Some(ClientId::try_from(text)?),
        };
        let truncates = self
            .budget
            .as_ref()
            .is_some_and(|budget| budget.truncates_above.is_some());
        // A frame of WebSocket is read whole, so it cannot be truncated.
        if !truncates || self.server.carrier().is_websocket() {
            connect.packet_bytes_max = std::num::NonZeroU32::new(self.packet_bytes_max);
        }
        Ok(connect)
    }
}
