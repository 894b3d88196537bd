//! PUBLISH. Most packets are of this type, so encoding and decoding allocate no memory and never
//! read the payload.

use bytes::Bytes;

use crate::forwarded::ForwardedProperties;
use crate::message::Message;
use crate::topic::TopicName;
use crate::values::{PacketId, Qos, SubscriptionId, SubscriptionIds, TopicAlias};

mod read;
mod refused;
mod repair;
mod write;

pub(crate) use read::{Checked, qos_of, topic_fault};
pub(crate) use refused::refuse;
pub use refused::{RefusedAlias, RefusedPublish};
pub use repair::{emptied_publish, remove_invalid_properties};
pub(crate) use write::encode;
pub use write::{encode_publish, encode_publish_head, encoded_publish_len};

/// PUBLISH: sends an application message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Publish {
    /// The topic: its name, its alias, or both.
    pub topic: PublishTopic,
    /// The content.
    pub payload: Bytes,
    /// Its QoS.
    pub qos: Qos,
    /// Whether it should be retained, or was retained.
    pub retain: bool,
    /// Whether it was sent before. Never with QoS 0.
    pub dup: bool,
    /// The packet identifier. Set only with QoS 1 and 2, and always then.
    pub packet_id: Option<PacketId>,
    /// Message Expiry Interval in seconds.
    pub expiry_seconds: Option<u32>,
    /// The identifiers of the matching subscriptions. Only from servers.
    pub subscription_ids: SubscriptionIds,
    /// The properties that a server forwards unchanged.
    pub properties: ForwardedProperties,
}

/// How a PUBLISH gives its topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PublishTopic {
    /// By its name.
    Name(TopicName),
    /// By its name, and defines an alias for it.
    Define {
        /// The name.
        name: TopicName,
        /// Its alias.
        alias: TopicAlias,
    },
    /// By an alias that was defined earlier on this connection.
    Alias(TopicAlias),
}

impl Publish {
    /// Sends this message for the first time, with its topic name.
    pub fn new(message: Message, packet_id: Option<PacketId>) -> Self {
        Self {
            topic: PublishTopic::Name(message.topic),
            payload: message.payload,
            qos: message.qos,
            retain: message.retain,
            dup: false,
            packet_id,
            expiry_seconds: message.expiry_seconds,
            subscription_ids: SubscriptionIds::new(),
            properties: message.properties,
        }
    }

    /// Converts the packet to a message. `resolve` returns the topic.
    ///
    /// # Errors
    /// The error of `resolve`: the alias is unknown or not allowed.
    pub fn into_message<E>(
        self,
        resolve: impl FnOnce(PublishTopic) -> Result<TopicName, E>,
    ) -> Result<Message, E> {
        Ok(Message {
            topic: resolve(self.topic)?,
            payload: self.payload,
            qos: self.qos,
            retain: self.retain,
            expiry_seconds: self.expiry_seconds,
            properties: self.properties,
        })
    }
}

impl PublishTopic {
    /// The topic name, if the packet contains it.
    pub const fn name(&self) -> Option<&TopicName> {
        match self {
            Self::Name(name) | Self::Define { name, .. } => Some(name),
            Self::Alias(_) => None,
        }
    }

    /// The alias, if the packet contains one.
    pub const fn alias(&self) -> Option<TopicAlias> {
        match self {
            Self::Define { alias, .. } | Self::Alias(alias) => Some(*alias),
            Self::Name(_) => None,
        }
    }
}

/// The options of one delivery of a message.
#[derive(Debug, Clone, Copy, Default)]
pub struct PublishHeader<'a> {
    /// The delivery's QoS.
    pub qos: Qos,
    /// The RETAIN flag.
    pub retain: bool,
    /// The DUP flag. Only with QoS 1 and 2.
    pub dup: bool,
    /// The packet identifier. Required with QoS 1 and 2, not allowed with QoS 0.
    pub packet_id: Option<PacketId>,
    /// The alias to use. Ignored below MQTT 5, where `with_topic` must be set.
    pub topic_alias: Option<TopicAliasUse>,
    /// Subscription identifiers. Ignored below MQTT 5.
    pub subscription_ids: &'a [SubscriptionId],
    /// The rest of the Message Expiry Interval in seconds. Ignored below MQTT 5.
    pub expiry_seconds: Option<u32>,
}

/// How a delivery uses a topic alias.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TopicAliasUse {
    /// The alias.
    pub alias: TopicAlias,
    /// Whether to send the topic name too, which defines the alias.
    pub with_topic: bool,
}
