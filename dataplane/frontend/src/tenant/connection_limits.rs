//! The limits and settings that are fixed for a connection when it begins, because CONNACK promises them.

use std::sync::Arc;

use parking_lot::Mutex;
use tessera_limits::TenantLimits;
use tessera_mqtt::{ProtocolVersion, Qos};
use tessera_session::{RefusalCounter, ServerLimits};
use tessera_tenancy::integration::EXTRA_PACKET_BYTES;
use tessera_tenancy::{
    LimitCode, LimitValues, MaximumQos, ProtocolVersions, RetainAvailable,
    SharedSubscriptionsAvailable, SubscriptionIdsAvailable, TenantSettings,
    WildcardSubscriptionsAvailable,
};

/// Those of one tenant, with the generation that they are from. Its connections share them.
#[derive(Debug, Default)]
pub(crate) struct ConnectionLimits(Mutex<Option<(u64, Arc<ServerLimits>)>>);

impl ConnectionLimits {
    pub(crate) fn current(&self, limits: &Arc<TenantLimits>) -> Arc<ServerLimits> {
        // Before the values: if they change in between, they are only read once more.
        let generation = limits.generation();
        let mut known = self.0.lock();
        known.take_if(|(of, _)| *of != generation);
        let (_, current) = known.get_or_insert_with(|| (generation, Arc::new(of_tenant(limits))));
        Arc::clone(current)
    }
}

/// The tenant's limits, which count for it what they refuse.
fn of_tenant(limits: &Arc<TenantLimits>) -> ServerLimits {
    let counted = Arc::clone(limits);
    // A setting has no count.
    let count = move |name: &str| {
        if let Some(code) = LimitCode::named(name) {
            counted.count_exceeded(code);
        }
    };
    ServerLimits {
        refusals: RefusalCounter::new(count),
        ..limits.read(server_limits)
    }
}

/// The limits for an integration of a tenant with these. It keeps only those that decide what the tenant may store.
pub(crate) fn for_integration(of_tenant: &ServerLimits) -> ServerLimits {
    ServerLimits {
        packet_bytes_max: of_tenant
            .packet_bytes_max
            .saturating_add(EXTRA_PACKET_BYTES),
        message_expiry_max_seconds: of_tenant.message_expiry_max_seconds,
        retain_available: of_tenant.retain_available,
        ..before_login()
    }
}

/// What holds until the tenant is known: the limits of an unlimited tenant.
pub(crate) fn before_login() -> ServerLimits {
    server_limits(
        &LimitValues::from_defaults(|_| None),
        &TenantSettings::default(),
    )
}

pub(crate) const fn is_allowed(version: ProtocolVersion, allowed: ProtocolVersions) -> bool {
    match allowed {
        ProtocolVersions::All => true,
        ProtocolVersions::Only3 => !version.is_v5(),
        ProtocolVersions::From311 => !matches!(version, ProtocolVersion::V31),
        ProtocolVersions::Only5 => version.is_v5(),
    }
}

fn server_limits(values: &LimitValues, settings: &TenantSettings) -> ServerLimits {
    let short = |value| u16::try_from(value).unwrap_or(u16::MAX);
    let long = |value| u32::try_from(value).unwrap_or(u32::MAX);
    let size = |code| usize::try_from(values.at_most(code)).unwrap_or(usize::MAX);
    ServerLimits {
        receive_maximum: short(values.at_most(LimitCode::ReceiveMaximum)),
        inflight_max: settings.max_inflight.as_str().parse().unwrap_or(u16::MAX),
        packet_bytes_max: long(values.at_most(LimitCode::PacketBytesMax)),
        topic_alias_maximum: short(values.at_most(LimitCode::TopicAliasesMax)),
        maximum_qos: match settings.maximum_qos {
            MaximumQos::AtMostOnce => Qos::AtMostOnce,
            MaximumQos::AtLeastOnce => Qos::AtLeastOnce,
            MaximumQos::ExactlyOnce => Qos::ExactlyOnce,
        },
        keep_alive_max_seconds: values.get(LimitCode::KeepAliveMaxSeconds).map(short),
        session_expiry_max_seconds: long(values.at_most(LimitCode::SessionExpiryMaxSeconds)),
        message_expiry_max_seconds: values.get(LimitCode::MessageExpiryMaxSeconds).map(long),
        client_id_bytes_max: size(LimitCode::ClientIdBytesMax),
        will_bytes_max: size(LimitCode::WillBytesMax),
        topic_levels_max: size(LimitCode::TopicLevelsMax),
        topic_bytes_max: size(LimitCode::TopicBytesMax),
        filters_per_packet_max: size(LimitCode::FiltersPerPacketMax),
        retain_available: settings.retain_available == RetainAvailable::Yes,
        wildcards_available: settings.wildcard_subscriptions_available
            == WildcardSubscriptionsAvailable::Yes,
        shared_available: settings.shared_subscriptions_available
            == SharedSubscriptionsAvailable::Yes,
        subscription_ids_available: settings.subscription_ids_available
            == SubscriptionIdsAvailable::Yes,
        ..ServerLimits::default()
    }
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::DecodeLimits;

    use super::*;

    #[test]
    fn a_tenant_without_these_limits_may_send_all_that_the_decoder_takes() {
        let expected = ServerLimits {
            packet_bytes_max: DecodeLimits::LARGE_PACKETS.packet_bytes_max,
            topic_levels_max: DecodeLimits::TOPIC_LEVELS_MAX,
            session_expiry_max_seconds: 7 * 24 * 60 * 60,
            will_bytes_max: DecodeLimits::CONNECT_BYTES_MAX as usize,
            ..ServerLimits::default()
        };
        assert_eq!(
            server_limits(&LimitValues::UNSET, &TenantSettings::default()),
            expected
        );
    }
}
