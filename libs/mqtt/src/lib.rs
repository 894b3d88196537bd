//! Encodes and decodes MQTT 3.1, 3.1.1 and 5, for servers and clients. Without I/O.
//!
//! # Contents
//! - [`Decoder`]: decodes bytes to [`Packet`]s. Each direction of a connection needs its own. The
//!   decoder of a server learns the version from CONNECT. [`DecodeLimits`] limits what it accepts.
//!   [`DecodeError`] says why it refuses bytes, and what may be answered.
//! - [`encode`], [`encode_within`], [`encode_publish`]: encode packets.
//! - [`Message`]: an application message, independent of the version.
//! - [`TopicName`], [`TopicFilter`], [`FilterSpec`], [`ClientId`], [`MqttString`]: checked texts.
//! - [`ForwardedProperties`], [`UserProperties`]: properties that are stored as checked bytes and
//!   parsed when needed.
//! - Each type of packet has its own file, with its fields, decoder and encoder.
//!
//! # Invariants
//! - No I/O, no clock, no randomness, no `unsafe`.
//! - All contents of a decoded [`Packet`] are checked: texts are UTF-8 without U+0000, a
//!   [`TopicName`] has no wildcard, and a packet identifier is not 0.
//! - A limit is checked before the data that it limits is read or allocated. The body of a packet
//!   is read once, when it is complete.
//! - The result does not depend on how the bytes are divided into reads.
//! - Decoding and encoding a PUBLISH allocate no memory: topic, payload and properties are slices
//!   of the read buffer, and are written unchanged.
//! - No input causes a panic.
//!
//! # Decisions
//! - After an error, every later call of the decoder returns the same error.
//! - If a client's PUBLISH can never be accepted, but breaks no rule that requires closing the
//!   connection, this is not an error. The server gets [`Packet::RefusedPublish`] and can continue
//!   with the next packet. Such a PUBLISH has too many topic levels, contains characters that MQTT
//!   5, 1.5.4, disallows, or is sent to `$share/…`. An empty
//!   retained message to a topic with disallowed characters is accepted, because it deletes an
//!   older message.
//! - An invalid topic filter makes the packet malformed (0x81). Too many levels do not: SUBACK
//!   answers such a filter with 0x8F, and each filter above [`DecodeLimits::filters_max`] with
//!   0x97.
//! - `$share/…` and `$oshare/…` are shared subscriptions in all versions. They are never a
//!   [`TopicName`] or a normal [`TopicFilter`].
//! - A known property in a packet that must not contain it makes the packet malformed, 0x81 (MQTT
//!   5, 2.2.2.2). But a Subscription Identifier in a client's PUBLISH is 0x82, as the standard says
//!   there.
//! - A reason code that the standard does not list for a packet is a protocol error, 0x82.
//! - MQTT 3.1 is handled as its text says: DUP may be set on PUBREL, SUBSCRIBE and UNSUBSCRIBE.
//!   Will QoS and will retain are ignored without a will. A user name or password that the flags
//!   announce may be missing at the end. Its limit of 23 characters for a client identifier is not
//!   checked here, because the session can answer a longer one.
//! - `as_str` checks UTF-8 again, because it cannot avoid that without `unsafe`. Code that must be
//!   fast uses `as_bytes`.

#![warn(missing_docs)]

mod ack;
mod auth;
mod connack;
mod connect;
mod cursor;
mod decoder;
mod disconnect;
mod encode;
mod error;
mod filter;
mod forwarded;
mod header;
mod limits;
mod message;
mod packet;
mod packet_type;
mod property;
mod publish;
mod reason;
mod scan;
mod sink;
mod subscribe;
mod text;
mod topic;
mod unsubscribe;
mod user_properties;
mod values;

pub use ack::Ack;
pub use auth::Auth;
pub use connack::ConnAck;
pub use connect::{Connect, Password, Will};
pub use decoder::Decoder;
pub use disconnect::Disconnect;
pub use encode::{Fit, encode, encode_within};
pub use error::{DecodeError, EncodeError, LastPacket};
pub use filter::{
    FilterError, FilterLevel, FilterLevels, FilterSpec, Share, ShareName, TopicFilter,
};
pub use forwarded::{
    ForwardedProperties, ForwardedPropertiesIter, ForwardedProperty, PayloadFormat, PropertyError,
};
pub use header::packet_len;
pub use limits::DecodeLimits;
pub use message::{Message, SMALL_PAYLOAD_BYTES_MAX};
pub use packet::Packet;
pub use packet_type::PacketType;
pub use publish::{
    Publish, PublishHeader, PublishTopic, RefusedAlias, RefusedPublish, TopicAliasUse,
    emptied_publish, encode_publish, encode_publish_head, encoded_publish_len,
    remove_invalid_properties,
};
pub use reason::{ConnectReturnCode, ReasonCode, UnknownReasonCode};
pub use subscribe::{RetainHandling, SubAck, Subscribe, SubscribeFilter, SubscriptionOptions};
pub use text::{ClientId, ClientIdError, MqttString, StringError};
pub use topic::{TopicError, TopicLevels, TopicName};
pub use unsubscribe::{UnsubAck, Unsubscribe, UnsubscribeFilter};
pub use user_properties::{UserProperties, UserPropertiesIter};
pub use values::{
    PacketId, ProtocolVersion, Qos, SubscriptionId, SubscriptionIds, TopicAlias, UnknownQos,
};
