//! Opens MQTT connections, and says in a tenant's words why they fail.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tessera_api_types::worker::{Assignment, MqttLogin};
use tessera_api_types::{MqttTarget, Secret};
use tessera_egress::TlsOptions;
use tessera_outage::Outage;
use tessera_sdk::mqtt::{
    self, Client, Closed, ConnectError, ConnectOptions, Connected, MqttString, ProtocolVersion,
    ReasonCode, RequestError, ServerUrl, SubscribeFilter, SubscriptionOptions,
};
use tessera_tenancy::encode_hex;
use tessera_tenancy::integration::consumer_client_id;
use tokio::sync::Semaphore;

use crate::egress::Egress;

/// Above what any tenant may send. A broker silently drops what is larger, and a backlog can be older than a tenant's limit.
const PACKET_BYTES_MAX: u32 = 17 << 20;
/// The same for a connection that only publishes.
const RESPONSE_BYTES_MAX: u32 = 128 << 10;
const KEEP_ALIVE_SECONDS: u16 = 30;
/// Connections to nodes that are being opened at once. A worker starts thousands of consumers together.
const CONNECTS_MAX: usize = 64;
/// A new credential reaches the nodes within this time, and a killed node is replaced.
const FAILURES_TOLERATED: Duration = Duration::from_secs(3);
/// How long another broker is asked to keep a session. That of a deleted integration must end by itself.
const OTHER_SESSION_SECONDS: u32 = 7 * 24 * 3_600;

/// The installation's ports for devices.
#[derive(Debug)]
pub(crate) struct Nodes {
    ports: Vec<ConnectOptions>,
    next: AtomicUsize,
    connects: Semaphore,
    outage: Outage,
}

/// What a consumer uses a connection to a node for. One that has stopped reading for lack of memory would not see the
/// acknowledgements of its own messages, so each purpose has its own. The value is added to the consumer's index.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose {
    Consuming = 0,
    PublishingInward = 64,
    PublishingDeadLetters = 128,
}

/// A broker, and who connects to it.
#[derive(Debug, Clone)]
pub(crate) struct Broker {
    address: Address,
    pub(crate) client_id: String,
}

#[derive(Debug, Clone)]
enum Address {
    Own(Arc<Nodes>, MqttLogin),
    Other(Arc<MqttTarget>, Egress),
}

/// Adds the options of one kind of connection.
type Configure<'a> = &'a (dyn Fn(ConnectOptions) -> ConnectOptions + Sync);

impl Nodes {
    pub(crate) fn new(ports: Vec<ConnectOptions>) -> Self {
        Self {
            ports,
            next: AtomicUsize::new(0),
            connects: Semaphore::new(CONNECTS_MAX),
            outage: Outage::after(FAILURES_TOLERATED),
        }
    }

    /// Tries each node once. Their addresses are for the log, not for tenants.
    async fn connect(
        &self,
        login: &MqttLogin,
        configure: Configure<'_>,
    ) -> Result<Connected, String> {
        let _turn = self.connects.acquire().await;
        let first = self.next.fetch_add(1, Ordering::Relaxed) % self.ports.len().max(1);
        for port in self.ports.iter().cycle().skip(first).take(self.ports.len()) {
            let options = configure(port.clone()).login(&login.username, login.password.expose());
            match mqtt::connect(options).await {
                Ok(connected) => {
                    if let Some(lasted) = self.outage.note_success() {
                        tracing::warn!(?lasted, "consumers can connect to a node again");
                    }
                    return Ok(connected);
                }
                Err(error) if self.outage.note_failure() => {
                    tracing::warn!(%error, "consumers cannot connect to a node");
                }
                Err(error) => tracing::debug!(%error, "a consumer cannot connect to a node"),
            }
        }
        Err("the worker cannot connect to Tessera's broker, and keeps trying; the target is not at fault".to_owned())
    }
}

impl Broker {
    /// The installation's own broker.
    pub(crate) fn own(nodes: &Arc<Nodes>, assignment: &Assignment, purpose: Purpose) -> Self {
        let index = assignment.consumer.saturating_add(purpose as u8);
        Self {
            address: Address::Own(Arc::clone(nodes), assignment.login.clone()),
            client_id: consumer_client_id(assignment.integration, index),
        }
    }

    /// The broker that a tenant has entered.
    pub(crate) fn other(settings: &MqttTarget, assignment: &Assignment, egress: &Egress) -> Self {
        // Every broker accepts 23 letters and digits.
        let generated = || {
            format!(
                "tessera{}",
                encode_hex(&assignment.integration.as_bytes()[..6])
            )
        };
        let client_id = match (&settings.client_id, assignment.consumer) {
            (Some(given), 0) => given.clone(),
            (Some(given), index) => format!("{given}-{index}"),
            (None, 0) => generated(),
            (None, index) => format!("{}{index}", generated()),
        };
        Self {
            address: Address::Other(Arc::new(settings.clone()), egress.clone()),
            client_id,
        }
    }

    pub(crate) fn with_client_id(&self, client_id: String) -> Self {
        Self {
            address: self.address.clone(),
            client_id,
        }
    }

    pub(crate) const fn is_own(&self) -> bool {
        matches!(self.address, Address::Own(..))
    }

    pub(crate) fn is_version_3(&self) -> bool {
        matches!(&self.address, Address::Other(settings, _) if settings.is_version_3())
    }

    /// What messages to tenants call it.
    pub(crate) const fn name(&self) -> &'static str {
        match self.address {
            Address::Own(..) => "Tessera's broker",
            Address::Other(..) => "the remote broker",
        }
    }

    /// Connects to the persistent session, which is created if it is missing.
    pub(crate) async fn resume(&self, configure: Configure<'_>) -> Result<Connected, String> {
        let seconds = if self.is_own() {
            u32::MAX
        } else {
            OTHER_SESSION_SECONDS
        };
        self.connect(&|options| configure(options.persistent_session(seconds)))
            .await
    }

    /// Connects without a session, only to publish.
    pub(crate) async fn connect_publisher(&self) -> Result<Connected, String> {
        self.connect(&|options| options.packet_bytes_max(RESPONSE_BYTES_MAX))
            .await
    }

    /// Connects with a clean start, unless `configure` says otherwise.
    pub(crate) async fn connect(&self, configure: Configure<'_>) -> Result<Connected, String> {
        let configure = |options: ConnectOptions| {
            let options = options
                .client_id(&self.client_id)
                .keep_alive_seconds(KEEP_ALIVE_SECONDS);
            configure(options.packet_bytes_max(PACKET_BYTES_MAX))
        };
        // The handshakes are large, and must not be part of each idle consumer.
        match &self.address {
            Address::Own(nodes, login) => Box::pin(nodes.connect(login, &configure)).await,
            Address::Other(settings, egress) => {
                Box::pin(connect_other(settings, egress, &configure)).await
            }
        }
    }

    /// Subscribes to one filter. Some brokers take only a few in one request.
    pub(crate) async fn subscribe(
        &self,
        client: &Client,
        filter: &str,
        options: SubscriptionOptions,
    ) -> Result<(), String> {
        let what = format!("the subscription to {filter}");
        let text = MqttString::try_from(filter).map_err(|error| format!("{what}: {error}"))?;
        let codes = client
            .subscribe_all(vec![SubscribeFilter::new(text, options)])
            .await;
        let codes = codes.map_err(|error| self.explain(&what, &error))?;
        match codes.into_iter().find(|code| code.is_failure()) {
            Some(reason) => Err(self.explain(&what, &RequestError::Refused { reason, text: None })),
            None => Ok(()),
        }
    }

    /// Says why the request for `what` has failed.
    pub(crate) fn explain(&self, what: &str, error: &RequestError) -> String {
        let name = self.name();
        match error {
            RequestError::Refused { reason, text } => format!(
                "{name} refused {what}: {}",
                in_words(*reason, text.as_deref())
            ),
            RequestError::Invalid(why) => format!("{name} cannot take {what}: {why}"),
            RequestError::Closed(closed) => self.explain_closed(closed),
        }
    }

    pub(crate) fn explain_closed(&self, closed: &Closed) -> String {
        let name = self.name();
        if is_takeover(closed) {
            return format!(
                "another client has connected to {name} with the client ID {}",
                self.client_id
            );
        }
        if let Closed::ByServer { reason, text } = closed {
            return format!(
                "{name} closed the connection: {}",
                in_words(*reason, text.as_deref())
            );
        }
        format!("the connection to {name} was lost: {closed}")
    }
}

pub(crate) const fn is_takeover(closed: &Closed) -> bool {
    matches!(
        closed,
        Closed::ByServer {
            reason: ReasonCode::SessionTakenOver,
            ..
        }
    )
}

/// Whether a publish has failed because of the message, so that it would fail again.
pub(crate) const fn is_fault_of_message(error: &RequestError) -> bool {
    match error {
        RequestError::Invalid(_) => true,
        RequestError::Refused { reason, .. }
        | RequestError::Closed(Closed::ByServer { reason, .. }) => matches!(
            reason,
            ReasonCode::TopicNameInvalid
                | ReasonCode::PacketTooLarge
                | ReasonCode::PayloadFormatInvalid
                | ReasonCode::MalformedPacket
                | ReasonCode::RetainNotSupported
        ),
        RequestError::Closed(_) => false,
    }
}

async fn connect_other(
    settings: &MqttTarget,
    egress: &Egress,
    configure: Configure<'_>,
) -> Result<Connected, String> {
    let url = settings
        .url
        .parse::<ServerUrl>()
        .map_err(|error| error.to_string())?;
    let key = settings.client_key.as_ref().map(Secret::expose);
    let tls = TlsOptions {
        ca_certificate: settings.ca_certificate.as_deref(),
        identity: settings.client_certificate.as_deref().zip(key),
    };
    let tls = url.carrier().is_encrypted().then_some(tls);
    let stream = egress.connector.connect(url.host(), url.port(), tls).await;
    let stream = stream.map_err(|error| error.to_string())?;
    let options = ConnectOptions::to(url).version(match settings.is_version_3() {
        true => ProtocolVersion::V311,
        false => ProtocolVersion::V5,
    });
    let options = match (settings.username.as_deref(), &settings.password) {
        (username, Some(password)) => {
            options.login(username.unwrap_or_default(), password.expose())
        }
        (Some(username), None) => options.username(username),
        (None, None) => options,
    };
    let connected = mqtt::connect_over(configure(options), stream).await;
    connected.map_err(|error| explain_connect(&error))
}

fn explain_connect(error: &ConnectError) -> String {
    let ConnectError::Refused { reason, text } = error else {
        return format!("{error}; check the URL, the MQTT version and the client certificate");
    };
    let is_login = matches!(
        reason,
        ReasonCode::BadUserNameOrPassword | ReasonCode::NotAuthorized
    );
    let advice = if is_login {
        "; check the username and password"
    } else {
        ""
    };
    format!(
        "the remote broker refused the connection: {}{advice}",
        in_words(*reason, text.as_deref())
    )
}

fn in_words(reason: ReasonCode, text: Option<&str>) -> String {
    match text {
        Some(text) => format!("{} ({text})", reason.name()),
        None => reason.name().to_owned(),
    }
}
