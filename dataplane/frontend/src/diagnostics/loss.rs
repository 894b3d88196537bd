//! The ways in which a message is lost, in words for the tenant.

use tessera_mqtt::{ClientId, ReasonCode, TopicName};
use tessera_tenancy::LimitCode;

use crate::metrics::DropReason;

/// Why a message did not reach a receiver, or any receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    /// The publisher was refused for good.
    Refused(ReasonCode),
    /// The publisher was refused at this limit with this value.
    RateLimited(LimitCode, u64),
    /// It has QoS 0, and still waited for a rate when its publisher's connection ended.
    LeftWaiting,
    /// One receiver did not get it.
    Dropped(DropReason),
    /// No subscription matches its topic.
    NoReceivers,
    /// It has QoS 0 for a persistent session whose client is offline.
    Offline,
    /// A subscription that is wider than the receiver's policy has matched it.
    Filtered,
}

impl Loss {
    /// Whether the publisher was refused. Otherwise the message was accepted.
    pub(super) const fn is_refusal(self) -> bool {
        matches!(
            self,
            Self::Refused(_) | Self::RateLimited(..) | Self::LeftWaiting
        )
    }

    /// A name for programs.
    pub(super) fn name(self) -> String {
        match self {
            Self::Refused(reason) => return name_of(reason),
            Self::RateLimited(..) | Self::LeftWaiting => DropReason::RateLimited.name(),
            Self::Dropped(reason) => reason.name(),
            Self::NoReceivers => "no_receivers",
            Self::Offline => "offline",
            Self::Filtered => DropReason::NotAuthorized.name(),
        }
        .to_owned()
    }

    /// The reason in words.
    pub(super) fn text(self) -> String {
        match self {
            Self::Refused(ReasonCode::NotAuthorized) => {
                "the policy does not allow publishing to this topic"
            }
            Self::Refused(ReasonCode::PacketTooLarge) => {
                "the packet is too large for the limit `packet_bytes_max`"
            }
            Self::Refused(reason) => return format!("the message is refused: {}", reason.name()),
            Self::RateLimited(limit, value) => {
                return format!("the limit {limit} of {value} is reached");
            }
            Self::LeftWaiting => {
                "the QoS 0 message still waited for a rate limit when its publisher's connection ended"
            }
            Self::Dropped(DropReason::QueueFull) => "the subscriber's queue is full",
            Self::Dropped(DropReason::OutboxFull) => {
                "QoS 0 messages arrive faster than the subscriber reads them"
            }
            Self::Dropped(DropReason::TooLarge) => {
                "the message is larger than the subscriber's Maximum Packet Size"
            }
            Self::Dropped(DropReason::Expired) => "the message expired before it could be sent",
            Self::Dropped(DropReason::NotAuthorized) => {
                "a policy no longer allows the subscriber to read the queued message, or its publisher to publish it"
            }
            Self::Dropped(DropReason::Refused) => "the message is refused",
            Self::Dropped(DropReason::RateLimited) => "a rate limit of the tenant is exceeded",
            Self::Dropped(DropReason::RetainedFull) => {
                "it was not retained, because the limit `retained_messages` or `retained_bytes` is reached"
            }
            Self::Dropped(DropReason::SessionEnded) => {
                "it was still queued when the session expired, or ended in another way"
            }
            Self::Dropped(DropReason::Offline) => {
                "the integration was not connected, and QoS 0 messages wait for it only if the setting `integration_qos0` is `queue`"
            }
            Self::Dropped(DropReason::NotStored) => {
                "the QoS 0 message was not stored for the integration, because the server's storage was full or did not respond"
            }
            Self::NoReceivers => "no subscription matches the topic",
            Self::Offline => "the subscriber is offline, and QoS 0 messages are not queued",
            Self::Filtered => "the subscriber's policy does not allow this topic",
        }
        .to_owned()
    }
}

/// The name of a reason code for programs, such as `not_authorized`.
pub(super) fn name_of(reason: ReasonCode) -> String {
    reason.name().to_ascii_lowercase().replace([' ', '-'], "_")
}

/// What is known of a lost message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Affected<'a> {
    /// The receiver that did not get it. If no receiver did: its publisher.
    pub(crate) client: Option<&'a ClientId>,
    /// `None` if the message is gone already, as after it has left a queue.
    pub(crate) topic: Option<&'a TopicName>,
}

impl<'a> Affected<'a> {
    pub(crate) const fn new(client: &'a ClientId, topic: &'a TopicName) -> Self {
        Self {
            client: Some(client),
            topic: Some(topic),
        }
    }

    pub(crate) const fn client(client: &'a ClientId) -> Self {
        Self {
            client: Some(client),
            topic: None,
        }
    }

    pub(crate) const fn topic(topic: &'a TopicName) -> Self {
        Self {
            client: None,
            topic: Some(topic),
        }
    }
}
