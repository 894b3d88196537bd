//! Every limit and setting that nodes enforce, with MQTT 3.1.1 and 5, on one node and on three. Each case has a tenant of
//! its own, made and changed over REST.

#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "a test names the packets that it expects; any other fails it"
)]

mod amounts;
mod device;
mod rates;
mod settings;
mod tenant;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use rustix::process::Signal;
use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::{LIMITS, LimitCode, SETTINGS};

use self::amounts::{Amount, Use};
use self::rates::Rate;
use self::tenant::Product;
use crate::cluster;
use crate::dev::{Dev, Place, kill};

const VERSIONS: [ProtocolVersion; 2] = [ProtocolVersion::V311, ProtocolVersion::V5];
/// Cases that work at the same time.
const AT_ONCE: usize = 4;

/// How a limit is tested.
enum Case {
    /// What uses it up, how much of the limit one use is, and the reason code of MQTT 5 above it (0: none).
    Amount(Use, u64, u8),
    Rate(Rate),
    /// The control plane enforces it, and its tests show that.
    Rest,
}

const fn case_of(code: LimitCode) -> Case {
    use LimitCode as Limit;
    match code {
        Limit::Connections => Case::Amount(Use::Connection, 1, 0x97),
        Limit::CredentialConnectionsMax => Case::Amount(Use::ConnectionToOneNode, 1, 0x97),
        Limit::Sessions => Case::Amount(Use::Session, 1, 0x97),
        Limit::Subscriptions => Case::Amount(Use::StoredSubscription, 1, 0x97),
        Limit::TransientSubscriptions => Case::Amount(Use::TransientSubscription, 1, 0x97),
        Limit::ClientSubscriptionsMax => Case::Amount(Use::SubscriptionOfOneClient, 1, 0x97),
        Limit::ShareMembersMax => Case::Amount(Use::ShareMember, 1, 0x97),
        Limit::SessionBytes => Case::Amount(Use::MessageInNewQueue, 1_000, 0x97),
        Limit::QueueMessages => Case::Amount(Use::MessageInOneQueue, 1, 0x97),
        Limit::QueueBytes => Case::Amount(Use::MessageInOneQueue, 1_000, 0x97),
        Limit::MemoryBytes => Case::Amount(Use::MessageInMemory, 8_192, 0x97),
        Limit::RetainedMessages => Case::Amount(Use::Retained, 1, 0x97),
        Limit::RetainedBytes => Case::Amount(Use::Retained, 1_000, 0x97),
        Limit::PacketBytesMax => Case::Amount(Use::PacketBytes, 1_000, 0x95),
        Limit::TopicLevelsMax => Case::Amount(Use::TopicLevels, 1, 0x90),
        Limit::TopicBytesMax => Case::Amount(Use::TopicBytes, 1, 0x90),
        Limit::TopicAliasesMax => Case::Amount(Use::Alias, 1, 0x94),
        Limit::FiltersPerPacketMax => Case::Amount(Use::Filters, 1, 0x97),
        Limit::ClientIdBytesMax => Case::Amount(Use::ClientIdBytes, 1, 0x85),
        Limit::WillBytesMax => Case::Amount(Use::WillBytes, 10, 0x95),
        Limit::ReceiveMaximum => Case::Amount(Use::InFlight, 1, 0),
        Limit::KeepAliveMaxSeconds => Case::Amount(Use::KeepAlive, 1_000, 0),
        Limit::SessionExpiryMaxSeconds => Case::Amount(Use::SessionExpiry, 1_000, 0),
        Limit::MessageExpiryMaxSeconds => Case::Amount(Use::MessageExpiry, 1_000, 0),
        Limit::PublishesPerSecond | Limit::ClientPublishesPerSecond => Case::Rate(Rate::Publishes),
        Limit::ConnectsPerSecond | Limit::ClientConnectsPerMinute => Case::Rate(Rate::Connects),
        Limit::SubscribesPerSecond => Case::Rate(Rate::Filters),
        Limit::InboundBytesPerSecond
        | Limit::ClientInboundBytesPerSecond
        | Limit::OutboundBytesPerSecond
        | Limit::StoredBytesPerSecond => Case::Rate(Rate::Bytes),
        Limit::DeliveriesPerSecond => Case::Rate(Rate::Deliveries),
        Limit::ClientDeliveriesPerSecond | Limit::ClientOutboundBytesPerSecond => {
            Case::Rate(Rate::Sent)
        }
        Limit::Credentials | Limit::ApiRequestsPerSecond => Case::Rest,
    }
}

#[tokio::test]
async fn every_limit_and_setting_holds_on_one_node() {
    let place = Place::new();
    check_all(place.start().await).await;
}

#[tokio::test]
async fn every_limit_and_setting_holds_on_three_nodes() {
    let place = Place::new();
    check_all(cluster::start(&place).await).await;
}

async fn check_all(mut dev: Dev) {
    let product = Product::of(&dev);
    let (mut amounts, mut rates) = (Vec::new(), Vec::new());
    for (row, version) in LIMITS
        .iter()
        .flat_map(|row| VERSIONS.map(|version| (row, version)))
    {
        match case_of(row.code) {
            Case::Amount(what, unit, code) if what.exists_in(version) => {
                amounts.push(Amount::new(
                    product.tenant(row.name, version).await,
                    what,
                    unit,
                    code,
                ));
            }
            Case::Rate(rate) => rates.push((rate, product.tenant(row.name, version).await)),
            Case::Amount(..) | Case::Rest => {}
        }
    }
    stream::iter(&mut amounts)
        .for_each_concurrent(AT_ONCE, Amount::below_at_above_raised_and_lowered)
        .await;
    // All at once: most of their time they wait for a report of usage.
    join_all(rates.iter().map(|(rate, tenant)| rate.check(tenant))).await;
    for row in &SETTINGS {
        join_all(VERSIONS.map(|version| settings::check(&product, row.name, version))).await;
    }
    if product.nodes() == 1 {
        let before = dev.ready.clone();
        kill(dev.pids()[0], Signal::KILL);
        dev.until_ready_again(&before).await;
        stream::iter(&mut amounts)
            .for_each_concurrent(AT_ONCE, Amount::after_a_crash)
            .await;
    }
    stream::iter(&mut amounts)
        .for_each_concurrent(AT_ONCE, Amount::removed)
        .await;
    dev.stop().await;
}
