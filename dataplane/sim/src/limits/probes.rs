//! The probe of each row of the registry: what uses it, and what a client sees above it.

use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::LimitCode;

use super::amounts::Amount;
use super::settings::Feature;
use super::traffic::Traffic;

/// What a client does. The limit is set to some units, and use number n needs n of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    /// With the size of a unit.
    Amount(Amount, u64),
    Rate(Traffic),
    /// With the value of the setting that turns it off.
    Feature(Feature, &'static str),
}

/// What a client sees above the limit. See [`Stop`](super::device::Stop).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sees {
    /// For MQTT 3, the reason code of MQTT 5 that means the same as its return code.
    Code(u8),
    /// The same, and MQTT 5 is told when to try again.
    TryLater(u8),
    Closed,
    Dropped,
    Slow,
    Less,
    /// This version of MQTT has no such thing.
    Nothing,
}

/// Says how a client reaches one limit or setting, and what it should see beyond it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Probe {
    pub(super) what: Use,
    pub(super) v5: Sees,
    pub(super) v3: Sees,
}

const CONNECT: [Sees; 2] = [Sees::Code(0x97), Sees::Code(0x88)];
const CONNECT_RATE: [Sees; 2] = [Sees::TryLater(0x9F), Sees::Code(0x88)];
const SUBSCRIBE: [Sees; 2] = [Sees::Code(0x97), Sees::Code(0x80)];
const STORE: [Sees; 2] = [Sees::Code(0x97), Sees::Closed];
const RETAIN: [Sees; 2] = [Sees::Code(0x97), Sees::Dropped];
const WAIT: [Sees; 2] = [Sees::TryLater(0x97), Sees::Slow];
const SLOW: [Sees; 2] = [Sees::Slow; 2];

const fn probe(what: Use, [v5, v3]: [Sees; 2]) -> Probe {
    Probe { what, v5, v3 }
}

const fn never_passes(code: u8) -> [Sees; 2] {
    [Sees::Code(code), Sees::Dropped]
}

/// `None`: no device notices the limit. The tests of the control plane, or those of the event log, show that it holds.
pub(super) fn of_limit(code: LimitCode) -> Option<Probe> {
    use LimitCode as Limit;
    use Sees::{Closed, Code, Dropped, Less, Nothing, Slow};
    let amount = |what, unit, sees| probe(Use::Amount(what, unit), sees);
    let count = |what, sees| amount(what, 1, sees);
    let rate = |what, sees| probe(Use::Rate(what), sees);
    Some(match code {
        Limit::Connections => count(Amount::Connection, CONNECT),
        Limit::CredentialConnectionsMax => count(Amount::ConnectionToOneNode, CONNECT),
        Limit::ClientConnectsPerMinute => count(Amount::Reconnects, CONNECT_RATE),
        Limit::Sessions => count(Amount::Session, CONNECT),
        Limit::Subscriptions => count(Amount::StoredSubscription, SUBSCRIBE),
        Limit::TransientSubscriptions => count(Amount::TransientSubscription, SUBSCRIBE),
        Limit::ClientSubscriptionsMax => count(Amount::SubscriptionOfOneClient, SUBSCRIBE),
        Limit::ShareMembersMax => count(Amount::ShareMember, SUBSCRIBE),
        Limit::SessionBytes => amount(Amount::MessageInNewQueue, 1_000, STORE),
        Limit::QueueMessages => count(Amount::MessageInOneQueue, STORE),
        Limit::QueueBytes => amount(Amount::MessageInOneQueue, 1_000, STORE),
        Limit::MemoryBytes => amount(Amount::MessageInMemory, 8_192, STORE),
        Limit::RetainedMessages => count(Amount::Retained, RETAIN),
        Limit::RetainedBytes => amount(Amount::Retained, 1_000, RETAIN),
        Limit::PacketBytesMax => amount(Amount::PacketBytes, 200, [Code(0x95), Closed]),
        Limit::TopicLevelsMax => count(Amount::TopicLevels, [Code(0x90), Closed]),
        Limit::TopicBytesMax => count(Amount::TopicBytes, [Code(0x90), Closed]),
        Limit::TopicAliasesMax => count(Amount::Alias, [Code(0x94), Nothing]),
        Limit::FiltersPerPacketMax => count(Amount::Filters, SUBSCRIBE),
        Limit::ClientIdBytesMax => count(Amount::ClientIdBytes, [Code(0x85); 2]),
        Limit::WillBytesMax => amount(Amount::WillBytes, 10, [Code(0x95), Code(0x87)]),
        Limit::ReceiveMaximum => count(Amount::InFlight, [Less, Slow]),
        Limit::KeepAliveMaxSeconds => count(Amount::KeepAlive, [Less, Nothing]),
        Limit::SessionExpiryMaxSeconds => count(Amount::SessionExpiry, [Less, Dropped]),
        Limit::MessageExpiryMaxSeconds => count(Amount::MessageExpiry, [Dropped; 2]),
        Limit::PublishesPerSecond | Limit::ClientPublishesPerSecond => rate(Traffic::Publish, WAIT),
        Limit::ConnectsPerSecond => rate(Traffic::Connect, CONNECT_RATE),
        Limit::SubscribesPerSecond => rate(Traffic::Subscribe, SLOW),
        Limit::InboundBytesPerSecond | Limit::ClientInboundBytesPerSecond => {
            rate(Traffic::PublishBytes, SLOW)
        }
        Limit::DeliveriesPerSecond | Limit::ClientDeliveriesPerSecond => {
            rate(Traffic::Deliver, SLOW)
        }
        Limit::OutboundBytesPerSecond => rate(Traffic::DeliverBytes, SLOW),
        Limit::ClientOutboundBytesPerSecond => rate(Traffic::DeliverPacket, SLOW),
        Limit::StoredBytesPerSecond => rate(Traffic::Retain, SLOW),
        Limit::Credentials
        | Limit::ApiRequestsPerSecond
        | Limit::Integrations
        | Limit::EventsKept
        | Limit::ClientsRemembered => return None,
    })
}

/// The settings that no device notices. The tests of the front end show that they hold.
pub(super) const SETTINGS_OF_INTEGRATIONS: [&str; 1] = ["integration_qos0"];

/// `None`: somebody has to write one.
pub(super) fn of_setting(name: &str, version: ProtocolVersion) -> Option<Probe> {
    use Sees::{Code, Less, Nothing};
    let other_version = if version.is_v5() { "only_3" } else { "only_5" };
    let (feature, off, sees) = match name {
        "protocol_versions" => (Feature::Version, other_version, [Code(0x84); 2]),
        "maximum_qos" => (Feature::Qos2, "1", never_passes(0x9B)),
        "retain_available" => (Feature::Retain, "no", never_passes(0x9A)),
        "wildcard_subscriptions_available" => (Feature::Wildcard, "no", [Code(0xA2), Code(0x80)]),
        "shared_subscriptions_available" => (Feature::Share, "no", [Code(0x9E), Code(0x80)]),
        "subscription_ids_available" => (Feature::SubscriptionId, "no", [Code(0xA1), Nothing]),
        "shared_subscription_strategy" => (Feature::MembersTakeTurns, "sticky", [Less; 2]),
        "queue_overflow" => (Feature::FullQueueRefusesNobody, "refuse_publisher", STORE),
        "over_rate" => (Feature::OverRateWaits, "refuse", [Less; 2]),
        "session_handover" => (Feature::Handover, "same_login", [Code(0x85); 2]),
        "wide_subscriptions" => (Feature::WideIsRefused, "filter", [Less; 2]),
        "event_log" => (Feature::EventTopics, "off", [Less; 2]),
        "max_inflight" => (Feature::ManyInFlight, "1", SLOW),
        _ => return None,
    };
    Some(probe(Use::Feature(feature, off), sees))
}
