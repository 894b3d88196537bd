//! Runs one device of the demo: connects, reports, obeys commands, sleeps, and connects again.

use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use tessera_api_types::context::Login;
use tessera_sdk::mqtt::{
    self, Client, ConnectError, ConnectOptions, Connected, ForwardedProperties, ForwardedProperty,
    Message, Messages, ProtocolVersion, Qos, RequestError, TopicName, Will,
};
use tokio::time::{sleep, timeout};

use super::fleet::{Device, Kind, Outgoing};

/// The pause after a failure. It doubles with each further one.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(30);
const SESSION_EXPIRY_SECONDS: u32 = 24 * 60 * 60;

/// A device with all that it needs to connect.
pub(super) struct Simulation {
    pub(super) device: Device,
    pub(super) login: Login,
    pub(super) host: String,
    /// Those of all nodes, in the order in which it tries them.
    pub(super) ports: Vec<u16>,
}

impl Simulation {
    /// Never returns. Nothing is logged: why a device fails is for the console to show.
    pub(super) async fn run(self) {
        let (mut retry, mut reports) = (RETRY_MIN, 0);
        loop {
            let Ok(Connected {
                client, messages, ..
            }) = self.connect().await
            else {
                sleep(retry).await;
                retry = RETRY_MAX.min(retry * 2);
                continue;
            };
            retry = RETRY_MIN;
            // Both run at once: a client that takes no messages would stop reading its acknowledgements too.
            let is_asleep = tokio::select! {
                worked = self.work(&client, &mut reports) => worked.is_ok(),
                () = self.receive(&client, messages) => false,
            };
            client.disconnect().await;
            sleep(if is_asleep {
                self.device.awake_and_asleep().1
            } else {
                RETRY_MIN
            })
            .await;
        }
    }

    /// Connects to the first node that is up.
    async fn connect(&self) -> anyhow::Result<Connected> {
        let mut outcome = None;
        for port in &self.ports {
            let attempt = outcome.insert(mqtt::connect(self.options(*port)?).await);
            if attempt.as_ref().err().is_none_or(is_about_login) {
                break;
            }
        }
        Ok(outcome.context("there is no node")??)
    }

    fn options(&self, port: u16) -> anyhow::Result<ConnectOptions> {
        let mut options = ConnectOptions::new(&self.host, port)
            .login(&self.login.username, self.login.password.expose())
            .client_id(self.device.client_id());
        if self.device.kind == Kind::Meter {
            options = options.version(ProtocolVersion::V311);
        }
        if self.device.kind == Kind::Tracker {
            options = options.persistent_session(SESSION_EXPIRY_SECONDS);
        }
        if let Some(farewell) = self.device.farewell() {
            options = options.will(Will {
                message: self.message(farewell)?,
                delay_seconds: 0,
            });
        }
        Ok(options)
    }

    /// Does what the device does while it is awake. `reports` counts them over all its connections.
    async fn work(&self, client: &Client, reports: &mut u32) -> anyhow::Result<()> {
        ignore_refusal(
            client
                .subscribe(&self.device.subscription(), Qos::AtLeastOnce)
                .await,
        )?;
        for outgoing in self.device.greeting() {
            self.publish(client, outgoing).await?;
        }
        if let Ok(failed) = timeout(
            self.device.awake_and_asleep().0,
            self.report(client, reports),
        )
        .await
        {
            return failed;
        }
        match self.device.farewell() {
            Some(farewell) => self.publish(client, farewell).await,
            None => Ok(()),
        }
    }

    /// Returns only with an error.
    async fn report(&self, client: &Client, count: &mut u32) -> anyhow::Result<()> {
        loop {
            let now = SystemTime::UNIX_EPOCH
                .elapsed()
                .unwrap_or_default()
                .as_secs_f64();
            self.publish(client, self.device.report(*count, now))
                .await?;
            *count = count.wrapping_add(1);
            sleep(self.device.pause(now)).await;
        }
    }

    /// Returns when the connection has ended. It publishes only with `QoS` 0, so it waits for no acknowledgement.
    async fn receive(&self, client: &Client, mut messages: Messages) {
        while let Some(received) = messages.next().await {
            let message = Message {
                qos: Qos::AtMostOnce,
                ..received.message
            };
            // A request without a Response Topic is ignored, and a connection that has failed ends the loop.
            if self.device.kind == Kind::Gateway {
                let response = self.device.response(&message.payload);
                client
                    .respond(&message, response)
                    .await
                    .map(drop)
                    .unwrap_or_default();
            } else if self.device.kind != Kind::Backend {
                let state = self.device.state(Some(&message.payload));
                self.publish(client, state).await.unwrap_or_default();
            }
        }
    }

    async fn publish(&self, client: &Client, outgoing: Outgoing) -> anyhow::Result<()> {
        Ok(ignore_refusal(
            client.publish(self.message(outgoing)?).await,
        )?)
    }

    fn message(&self, outgoing: Outgoing) -> anyhow::Result<Message> {
        let mut message = Message::new(
            TopicName::try_from(outgoing.topic.as_str())?,
            outgoing.payload,
        );
        (message.qos, message.retain) = (outgoing.qos, outgoing.retain);
        if self.device.kind != Kind::Meter {
            message.properties =
                ForwardedProperties::from_properties([ForwardedProperty::ContentType(
                    outgoing.content_type,
                )])?;
        }
        Ok(message)
    }
}

/// Whether every other node would refuse the device too.
fn is_about_login(error: &ConnectError) -> bool {
    matches!(error, ConnectError::Refused { reason, .. } if *reason != mqtt::ReasonCode::ServerUnavailable)
}

/// A device stays connected if a policy or a limit refuses one of its packets.
fn ignore_refusal<T>(response: Result<T, RequestError>) -> Result<(), RequestError> {
    match response {
        Ok(_) | Err(RequestError::Refused { .. }) => Ok(()),
        Err(error) => Err(error),
    }
}
