//! MQTT clients of another project (rumqttc), for MQTT 3.1.1 and 5.

use std::collections::VecDeque;

use rumqttc::{AsyncClient, EventLoop, MqttOptions, NetworkOptions};
use serde_json::Value;
use tokio::time::timeout;

use crate::dev::TIMEOUT;

/// The largest packet that the clients accept. The default of rumqttc is 10,240 bytes.
const PACKET_BYTES_MAX: u32 = 1024 * 1024;

/// The port and the login of a client.
pub(crate) struct Login {
    pub(crate) port: u16,
    pub(crate) username: String,
    pub(crate) password: String,
}

impl Login {
    pub(crate) fn of(ready: &Value, at: usize) -> Self {
        let credential = &ready["credentials"][at];
        Self {
            port: u16::try_from(ready["mqtt_port"].as_u64().unwrap()).unwrap(),
            username: credential["username"].as_str().unwrap().to_owned(),
            password: credential["password"].as_str().unwrap().to_owned(),
        }
    }

    /// Whether the server accepts a client with this login.
    pub(crate) async fn is_accepted(&self) -> bool {
        use rumqttc::{ConnectReturnCode, ConnectionError, Event, Packet};
        match self.first_event().await {
            Ok(Event::Incoming(Packet::ConnAck(_))) => true,
            Err(ConnectionError::ConnectionRefused(ConnectReturnCode::NotAuthorized)) => false,
            other => panic!("{other:?}"),
        }
    }

    /// Whether the server closes the connection without a CONNACK, so that every client tries again.
    pub(crate) async fn is_closed_unanswered(&self) -> bool {
        use rumqttc::{ConnectionError::MqttState, StateError::ConnectionAborted};
        matches!(self.first_event().await, Err(MqttState(ConnectionAborted)))
    }

    #[expect(clippy::result_large_err, reason = "the error is that of rumqttc")]
    async fn first_event(&self) -> Result<rumqttc::Event, rumqttc::ConnectionError> {
        // Each user has a client identifier of its own. The server may not have noticed yet that the client of the last
        // call has left, and while a client is connected, no other user may take its identifier.
        let client_id = format!("probe-{}", self.username);
        let mut options = MqttOptions::new(client_id, "127.0.0.1", self.port);
        options.set_credentials(&self.username, &self.password);
        let (_client, mut events) = open(options);
        timeout(TIMEOUT, events.poll()).await.unwrap()
    }
}

/// Creates a client of MQTT 3.1.1. It connects when its event loop is polled.
pub(crate) fn open(options: MqttOptions) -> (AsyncClient, EventLoop) {
    let (client, mut events) = AsyncClient::new(options, 16);
    events.set_network_options(network_options());
    (client, events)
}

fn network_options() -> NetworkOptions {
    let mut options = NetworkOptions::new();
    // With Nagle's algorithm, a packet that follows a PUBACK waits 40 ms for a delayed acknowledgement of TCP.
    options.set_tcp_nodelay(true);
    // The default of 5 s is too short for a busy machine.
    options.set_connection_timeout(TIMEOUT.as_secs());
    options
}

/// A client of MQTT 3.1.1.
pub(crate) mod v311 {
    use rumqttc::{AsyncClient, Event, EventLoop, LastWill, MqttOptions, Packet, Publish, QoS};

    use super::{Login, PACKET_BYTES_MAX, TIMEOUT, VecDeque, open, timeout};

    pub(crate) struct Client {
        client: AsyncClient,
        events: EventLoop,
        /// Messages that were received while the client waited for another packet.
        messages: VecDeque<Publish>,
    }

    impl Client {
        /// Connects; `clean` is Clean Session.
        pub(crate) async fn connect(login: &Login, client_id: &str, clean: bool) -> Self {
            Self::connect_with(login, client_id, |options| {
                options.set_clean_session(clean);
            })
            .await
        }

        /// Connects with a clean session and a will of QoS 1.
        pub(crate) async fn connect_with_will(
            login: &Login,
            client_id: &str,
            topic: &str,
            payload: &str,
        ) -> Self {
            Self::connect_with(login, client_id, |options| {
                options.set_last_will(LastWill::new(topic, payload, QoS::AtLeastOnce, false));
            })
            .await
        }

        /// Connects, and retains `online` on a topic. Its will retains `offline` there.
        pub(crate) async fn announce(login: &Login, client_id: &str, topic: &str) -> Self {
            let mut client = Self::connect_with(login, client_id, |options| {
                options.set_last_will(LastWill::new(topic, "offline", QoS::AtLeastOnce, true));
            })
            .await;
            client
                .publish(topic, QoS::AtLeastOnce, true, "online")
                .await;
            client
        }

        async fn connect_with(
            login: &Login,
            client_id: &str,
            set: impl FnOnce(&mut MqttOptions),
        ) -> Self {
            let mut options = MqttOptions::new(client_id, "127.0.0.1", login.port);
            options.set_credentials(&login.username, &login.password);
            let bytes_max = usize::try_from(PACKET_BYTES_MAX).unwrap();
            options.set_max_packet_size(bytes_max, bytes_max);
            // This client sends PINGREQ only while a test waits for it, and a test may do other things for minutes.
            options.set_keep_alive(std::time::Duration::from_mins(10));
            set(&mut options);
            let (client, events) = open(options);
            let mut connected = Self {
                client,
                events,
                messages: VecDeque::new(),
            };
            connected
                .until(|packet| matches!(packet, Packet::ConnAck(_)).then_some(()))
                .await;
            connected
        }

        /// Whether CONNECT is refused.
        pub(crate) async fn refused(login: &Login, client_id: &str) -> bool {
            let mut options = MqttOptions::new(client_id, "127.0.0.1", login.port);
            options.set_credentials(&login.username, &login.password);
            let (_client, mut events) = open(options);
            timeout(TIMEOUT, events.poll()).await.unwrap().is_err()
        }

        pub(crate) async fn subscribe(&mut self, filter: &str, qos: QoS) {
            self.client.subscribe(filter, qos).await.unwrap();
            self.until(|packet| matches!(packet, Packet::SubAck(_)).then_some(()))
                .await;
        }

        /// Publishes and waits for the last packet of the exchange.
        pub(crate) async fn publish(&mut self, topic: &str, qos: QoS, retain: bool, text: &str) {
            self.client.publish(topic, qos, retain, text).await.unwrap();
            match qos {
                // The server handles packets in order: after SUBACK it has the message.
                QoS::AtMostOnce => self.subscribe("barrier", QoS::AtMostOnce).await,
                QoS::AtLeastOnce => {
                    self.until(|packet| matches!(packet, Packet::PubAck(_)).then_some(()))
                        .await;
                }
                QoS::ExactlyOnce => {
                    self.until(|packet| matches!(packet, Packet::PubComp(_)).then_some(()))
                        .await;
                }
            }
        }

        /// Publishes a retained message to each topic and waits for all acknowledgements.
        pub(crate) async fn retain_all(&mut self, topics: Vec<String>) {
            let (client, count) = (self.client.clone(), topics.len());
            let sending = tokio::spawn(async move {
                for topic in topics {
                    let sent = client.publish(topic, QoS::AtLeastOnce, true, "on");
                    sent.await.unwrap();
                }
            });
            for _ in 0..count {
                self.until(|packet| matches!(packet, Packet::PubAck(_)).then_some(()))
                    .await;
            }
            sending.await.unwrap();
        }

        /// Waits until the server has closed the connection.
        pub(crate) async fn until_disconnected(&mut self) {
            while timeout(TIMEOUT, self.events.poll()).await.unwrap().is_ok() {}
        }

        /// Whether any message was received before the next PUBACK.
        pub(crate) async fn has_messages(&mut self) -> bool {
            self.publish("nobody", QoS::AtLeastOnce, false, "").await;
            !self.messages.is_empty()
        }

        pub(crate) async fn next(&mut self) -> Publish {
            while self.messages.is_empty() {
                self.step().await;
            }
            self.messages.pop_front().unwrap()
        }

        async fn until<T>(&mut self, mut wanted: impl FnMut(Packet) -> Option<T>) -> T {
            loop {
                if let Some(packet) = self.step().await
                    && let Some(found) = wanted(packet)
                {
                    return found;
                }
            }
        }

        /// Handles one event. Stores a message in `messages` and returns any other packet.
        async fn step(&mut self) -> Option<Packet> {
            let event = timeout(TIMEOUT, self.events.poll()).await.unwrap().unwrap();
            if let Event::Incoming(packet) = event {
                if let Packet::Publish(publish) = packet {
                    self.messages.push_back(publish);
                } else {
                    return Some(packet);
                }
            }
            None
        }
    }
}

/// A client of MQTT 5.
pub(crate) mod v5 {
    use rumqttc::v5::mqttbytes::QoS;
    use rumqttc::v5::mqttbytes::v5::{LastWill, LastWillProperties, Packet, PubAckReason, Publish};
    use rumqttc::v5::{AsyncClient, Event, EventLoop, MqttOptions};

    use super::{Login, PACKET_BYTES_MAX, TIMEOUT, VecDeque, network_options, timeout};

    pub(crate) struct Client {
        client: AsyncClient,
        events: EventLoop,
        /// Messages that were received while the client waited for another packet.
        messages: VecDeque<Publish>,
    }

    impl Client {
        pub(crate) async fn connect(login: &Login, client_id: &str) -> Self {
            Self::connect_with(login, client_id, true, None).await
        }

        /// Resumes the session, and keeps it after the connection ends.
        pub(crate) async fn resume(login: &Login, client_id: &str) -> Self {
            Self::connect_with(login, client_id, false, None).await
        }

        /// Connects with a will of `QoS` 1, whose payload is the client identifier.
        pub(crate) async fn connect_with_will(
            login: &Login,
            client_id: &str,
            topic: &str,
            delay_seconds: u32,
        ) -> Self {
            let properties = LastWillProperties {
                delay_interval: Some(delay_seconds),
                payload_format_indicator: None,
                message_expiry_interval: None,
                content_type: None,
                response_topic: None,
                correlation_data: None,
                user_properties: Vec::new(),
            };
            let will = LastWill::new(topic, client_id, QoS::AtLeastOnce, false, Some(properties));
            Self::connect_with(login, client_id, true, Some(will)).await
        }

        async fn connect_with(
            login: &Login,
            client_id: &str,
            clean: bool,
            will: Option<LastWill>,
        ) -> Self {
            let mut options = MqttOptions::new(client_id, "127.0.0.1", login.port);
            options.set_credentials(&login.username, &login.password);
            options.set_clean_start(clean);
            if let Some(will) = will {
                options.set_last_will(will);
            }
            options.set_session_expiry_interval(Some(u32::MAX));
            options.set_max_packet_size(Some(PACKET_BYTES_MAX));
            options.set_network_options(network_options());
            options.set_connection_timeout(TIMEOUT.as_secs());
            let (client, events) = AsyncClient::new(options, 16);
            let mut connected = Self {
                client,
                events,
                messages: VecDeque::new(),
            };
            connected
                .until(|packet| matches!(packet, Packet::ConnAck(_)).then_some(()))
                .await;
            connected
        }

        pub(crate) async fn subscribe(&mut self, filter: &str, qos: QoS) {
            self.client.subscribe(filter, qos).await.unwrap();
            self.until(|packet| matches!(packet, Packet::SubAck(_)).then_some(()))
                .await;
        }

        /// Publishes with `QoS` 1 and waits for its PUBACK.
        pub(crate) async fn publish(&mut self, topic: &str, text: &str) {
            self.client
                .publish(topic, QoS::AtLeastOnce, false, text.to_owned())
                .await
                .unwrap();
            self.until(|packet| matches!(packet, Packet::PubAck(_)).then_some(()))
                .await;
        }

        /// Publishes a retained message with `QoS` 1 and returns the reason code of PUBACK.
        pub(crate) async fn retain(&mut self, topic: &str, text: &str) -> PubAckReason {
            self.client
                .publish(topic, QoS::AtLeastOnce, true, text.to_owned())
                .await
                .unwrap();
            self.until(|packet| {
                let Packet::PubAck(answer) = packet else {
                    return None;
                };
                Some(answer.reason)
            })
            .await
        }

        pub(crate) async fn next(&mut self) -> Publish {
            while self.messages.is_empty() {
                self.step().await;
            }
            self.messages.pop_front().unwrap()
        }

        async fn until<T>(&mut self, mut wanted: impl FnMut(Packet) -> Option<T>) -> T {
            loop {
                if let Some(packet) = self.step().await
                    && let Some(found) = wanted(packet)
                {
                    return found;
                }
            }
        }

        /// Handles one event. Stores a message in `messages` and returns any other packet.
        async fn step(&mut self) -> Option<Packet> {
            let event = timeout(TIMEOUT, self.events.poll()).await.unwrap().unwrap();
            if let Event::Incoming(packet) = event {
                if let Packet::Publish(publish) = packet {
                    self.messages.push_back(publish);
                } else {
                    return Some(packet);
                }
            }
            None
        }
    }
}
