//! A small asynchronous MQTT client over TCP, TLS and WebSocket: MQTT 5, 3.1.1 and 3.1.
//!
//! ```no_run
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! use tessera_sdk::mqtt::{self, ConnectOptions, Qos};
//!
//! let options = ConnectOptions::new("127.0.0.1", 1883).login("demo.device-1", "tsd_…");
//! let mut connected = mqtt::connect(options).await?;
//! connected.client.subscribe("sensors/#", Qos::AtLeastOnce).await?;
//! while let Some(received) = connected.messages.next().await {
//!     println!("{}", received.message.topic);
//! }
//! # Ok(()) }
//! ```
//!
//! # Invariants
//! - Publishing waits for the acknowledgement that its `QoS` asks for: `Ok` means that the server
//!   has accepted the message.
//! - A received message is acknowledged only after the application has taken it.
//! - A `QoS` 2 message is delivered to the application once, even if the server sends it again on this connection.
//! - A received message with an invalid property is delivered without that property.
//! - Memory is bounded: [`ConnectOptions`] limits received messages, and the server's Receive Maximum limits
//!   published ones. If the application takes no messages, the client stops reading from the server.

mod budget;
mod client;
mod driver;
mod error;
mod machine;
mod options;
mod pings;
mod server_url;
mod stream;
#[cfg(feature = "tls")]
mod tls;
mod transport;
mod websocket;

pub use budget::{BytePool, ReceiveBudget};
pub use client::{Client, Connected, Messages, PendingPublish, Receipt, connect, connect_over};
pub use error::{Closed, ConnectError, RequestError};
pub use machine::Received;
pub use options::ConnectOptions;
pub use server_url::{Carrier, InvalidServerUrl, ServerUrl};
pub use tessera_mqtt::{
    ClientId, ConnAck, ForwardedProperties, ForwardedProperty, Message, MqttString,
    ProtocolVersion, Qos, ReasonCode, RetainHandling, SubscribeFilter, SubscriptionOptions,
    TopicFilter, TopicName, UserProperties, Will,
};
