//! Opens MQTT connections, and says in a tenant's words why they fail.

mod nodes;
mod stability;

use std::num::NonZeroU16;
use std::sync::Arc;

use tessera_api_types::worker::{Assignment, MqttLogin};
use tessera_api_types::{MqttTarget, Secret};
use tessera_sdk::mqtt::{
    self, Client, Closed, ConnectError, ConnectOptions, Connected, MqttString, ProtocolVersion,
    ReasonCode, RequestError, ServerUrl, SubscribeFilter, SubscriptionOptions,
};
use tessera_tenancy::encode_hex;
use tessera_tenancy::integration::consumer_client_id;

pub(crate) use self::nodes::Nodes;
pub(crate) use self::stability::{STABLE_AFTER, Stability};
use crate::egress::{Egress, tls};
use crate::failure::{Cause, Failure};
use crate::quote::quote;

/// Above what any tenant may send, because a backlog can be older than a tenant's limit. A larger message is dropped.
pub(crate) const PACKET_BYTES_MAX: u32 = 17 << 20;
/// The same for a connection that only publishes.
const RESPONSE_BYTES_MAX: u32 = 128 << 10;
const KEEP_ALIVE_SECONDS: u16 = 30;
/// How long another broker is asked to keep a session. That of a deleted integration must end by itself.
pub(crate) const OTHER_SESSION_SECONDS: u32 = 7 * 24 * 3_600;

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
pub(crate) type Configure<'a> = &'a (dyn Fn(ConnectOptions) -> ConnectOptions + Sync);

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
    pub(crate) async fn resume(&self, configure: Configure<'_>) -> Result<Connected, Failure> {
        self.connect(&|options| configure(self.persistent(options)))
            .await
    }

    /// Connects only to publish or to test, without a session of its own.
    ///
    /// Some brokers take the user name as the client identifier. There, a clean start would erase the session of an inbound
    /// bridge with the same login. So another broker is first asked to resume, and a session that it finds is kept.
    pub(crate) async fn connect_as_guest(
        &self,
        configure: Configure<'_>,
    ) -> Result<Connected, Failure> {
        let guest = |options: ConnectOptions| {
            let options = options.packet_bytes_max(RESPONSE_BYTES_MAX);
            configure(options.receive_maximum(NonZeroU16::MIN))
        };
        if let Address::Other(settings, egress) = &self.address {
            let resuming = |options| guest(self.persistent(self.with_defaults(options)));
            match Box::pin(connect_other(settings, egress, &resuming)).await? {
                Ok(connected) if connected.acknowledgement.session_present => return Ok(connected),
                Ok(connected) => connected.client.disconnect().await,
                // It may allow no persistent sessions.
                Err(ConnectError::Refused { reason, .. }) if !is_about_login(reason) => {}
                Err(error) => return Err(self.explain_connect(&error)),
            }
        }
        self.connect(&guest).await
    }

    /// Connects with a clean start, unless `configure` says otherwise.
    pub(crate) async fn connect(&self, configure: Configure<'_>) -> Result<Connected, Failure> {
        let configure = |options| configure(self.with_defaults(options));
        // The handshakes are large, and must not be part of each idle consumer.
        match &self.address {
            Address::Own(nodes, login) => Box::pin(nodes.connect(login, &configure)).await,
            Address::Other(settings, egress) => {
                let connected = Box::pin(connect_other(settings, egress, &configure)).await?;
                connected.map_err(|error| self.explain_connect(&error))
            }
        }
    }

    fn with_defaults(&self, options: ConnectOptions) -> ConnectOptions {
        options
            .client_id(&self.client_id)
            .keep_alive_seconds(KEEP_ALIVE_SECONDS)
            .packet_bytes_max(PACKET_BYTES_MAX)
    }

    fn persistent(&self, options: ConnectOptions) -> ConnectOptions {
        options.persistent_session(match self.is_own() {
            true => u32::MAX,
            false => OTHER_SESSION_SECONDS,
        })
    }

    /// Subscribes to one filter, and returns what is granted. Some brokers take only a few in one request.
    pub(crate) async fn subscribe(
        &self,
        client: &Client,
        filter: &str,
        options: SubscriptionOptions,
    ) -> Result<ReasonCode, Failure> {
        let what = format!("the subscription to {filter}");
        let text = MqttString::try_from(filter)
            .map_err(|error| Failure::unreached(format!("{what}: {error}")))?;
        let codes = client
            .subscribe_all(vec![SubscribeFilter::new(text, options)])
            .await;
        let codes = codes.map_err(|error| self.explain(&what, &error))?;
        match codes
            .first()
            .copied()
            .unwrap_or(ReasonCode::UnspecifiedError)
        {
            reason if reason.is_failure() => {
                Err(self.explain(&what, &RequestError::Refused { reason, text: None }))
            }
            granted => Ok(granted),
        }
    }

    /// Says why the request for `what` has failed.
    pub(crate) fn explain(&self, what: &str, error: &RequestError) -> Failure {
        let name = self.name();
        let failure = match error {
            RequestError::Refused { reason, text } => self.failure(
                format!("{name} refused {what}: {}", reason.name()),
                text.as_deref(),
            ),
            RequestError::Invalid(why) => {
                Failure::unreached(format!("{name} cannot take {what}: {why}"))
            }
            RequestError::Closed(closed) => self.explain_closed(closed),
        };
        failure.with_cause(self.cause_of(error))
    }

    pub(crate) fn explain_closed(&self, closed: &Closed) -> Failure {
        let name = self.name();
        if is_takeover(closed) && !self.is_own() {
            return Failure::unreached(format!(
                "another client has taken over the connection to {name}; {}",
                self.takeover_advice()
            ));
        }
        if let Closed::ByServer { reason, text } = closed {
            let summary = format!("{name} closed the connection: {}", reason.name());
            return self.failure(summary, text.as_deref());
        }
        Failure::unreached(format!("the connection to {name} was lost: {closed}"))
    }

    /// Says why connections keep ending. Many brokers give no reason for a takeover.
    pub(crate) fn explain_flapping(&self, closed: &Closed) -> Failure {
        let mut failure = self.explain_closed(closed);
        if !self.is_own() && matches!(closed, Closed::WithoutWord | Closed::Io(_)) {
            failure.summary = format!(
                "{} keeps closing the connection without a reason, as brokers do over a message that they reject, or when another client takes over; {}",
                self.name(),
                self.takeover_advice()
            );
        }
        failure
    }

    fn takeover_advice(&self) -> String {
        format!(
            "no other client or bridge may use the client ID {}, nor the same username if that broker takes it as the client ID",
            self.client_id
        )
    }

    fn explain_connect(&self, error: &ConnectError) -> Failure {
        let ConnectError::Refused { reason, text } = error else {
            return Failure::unreached(format!(
                "{error}; check the URL, the MQTT version and the client certificate"
            ));
        };
        let advice = match is_about_login(*reason) {
            true => "; check the username and password",
            false => "",
        };
        let (name, reason) = (self.name(), reason.name());
        self.failure(
            format!("{name} refused the connection: {reason}{advice}"),
            text.as_deref(),
        )
    }

    fn failure(&self, summary: String, reason_string: Option<&str>) -> Failure {
        let password = match &self.address {
            Address::Own(_, login) => Some(&login.password),
            Address::Other(settings, _) => settings.password.as_ref(),
        };
        let quoted = |text| quote(text, password.map(Secret::expose));
        Failure::unreached(summary).with_response(reason_string.map(quoted))
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "most reason codes say nothing of the cause"
    )]
    fn cause_of(&self, error: &RequestError) -> Cause {
        use ReasonCode as Code;
        let (reason, is_disconnect) = match error {
            RequestError::Invalid(_) => return Cause::Content,
            RequestError::Refused { reason, .. } => (*reason, false),
            RequestError::Closed(Closed::ByServer { reason, .. }) => (*reason, true),
            RequestError::Closed(_) if self.is_own() => return Cause::Unreached,
            RequestError::Closed(Closed::Silent) => return Cause::Slow,
            // In MQTT 3.1.1, that is how a broker refuses a message.
            RequestError::Closed(_) => return Cause::Unknown,
        };
        match reason {
            Code::TopicNameInvalid
            | Code::PacketTooLarge
            | Code::PayloadFormatInvalid
            | Code::MalformedPacket
            | Code::RetainNotSupported => Cause::Content,
            Code::NotAuthorized if !is_disconnect => Cause::Content,
            Code::QuotaExceeded | Code::MessageRateTooHigh => Cause::OverRate,
            Code::ServerBusy => Cause::Busy,
            Code::SessionTakenOver | Code::ServerShuttingDown => Cause::Unreached,
            _ if is_disconnect && self.is_own() => Cause::Unreached,
            _ => Cause::Unknown,
        }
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

const fn is_about_login(reason: ReasonCode) -> bool {
    matches!(
        reason,
        ReasonCode::BadUserNameOrPassword | ReasonCode::NotAuthorized
    )
}

/// The outer error is that of the network, and the inner one that of MQTT.
async fn connect_other(
    settings: &MqttTarget,
    egress: &Egress,
    configure: Configure<'_>,
) -> Result<Result<Connected, ConnectError>, Failure> {
    let url: ServerUrl = settings.url.parse().map_err(Failure::unreached)?;
    let tls = url.carrier().is_encrypted().then(|| tls::of_mqtt(settings));
    let stream = egress.connector.connect(url.host(), url.port(), tls).await;
    let stream = stream.map_err(Failure::unreached)?;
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
    Ok(mqtt::connect_over(configure(options), stream).await)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::tests::assignment;

    #[test]
    fn only_what_concerns_one_message_blames_its_content() {
        let nodes = Arc::new(Nodes::new(Vec::new()));
        let broker = Broker::own(&nodes, &assignment(), Purpose::PublishingInward);
        for (reason, in_puback, in_disconnect) in [
            (ReasonCode::TopicNameInvalid, true, true),
            (ReasonCode::NotAuthorized, true, false),
            (ReasonCode::QuotaExceeded, false, false),
            (ReasonCode::UnspecifiedError, false, false),
        ] {
            let puback = RequestError::Refused { reason, text: None };
            let disconnect = RequestError::Closed(Closed::ByServer { reason, text: None });
            let blames_content = |error| broker.cause_of(&error) == Cause::Content;
            assert_eq!(blames_content(puback), in_puback, "{reason:?}");
            assert_eq!(blames_content(disconnect), in_disconnect, "{reason:?}");
        }
    }
}
