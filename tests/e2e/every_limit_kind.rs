//! One limit of each kind, and one setting, take effect on devices when they are changed over REST: with MQTT 3.1.1 and 5, on
//! one node and on three. Each case has a tenant of its own.
//!
//! `tessera_sim::limits` checks every limit and setting on nodes, and the API's test `registry` that each one reaches them.

#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "a test names the packets that it expects; any other fails it"
)]

mod amounts;
mod device;
mod rates;
mod settings;
mod tenant;

use std::mem::discriminant;

use futures_util::future::join_all;
use rustix::process::Signal;
use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::{LIMITS, LimitKind};

use self::amounts::{Amount, Use};
use self::tenant::Product;
use crate::cluster;
use crate::dev::{Dev, Sandbox, kill};

const VERSIONS: [ProtocolVersion; 2] = [ProtocolVersion::V311, ProtocolVersion::V5];

/// Limits on a count or a size: the name, what uses it up, how much of the limit one use is, and the reason code of MQTT 5
/// above it. There are two totals, because only what is stored still counts after a crash.
const AMOUNTS: [(&str, Use, u64, u8); 4] = [
    ("connections", Use::Connection, 1, 0x97),
    ("retained_messages", Use::Retained, 1, 0x97),
    ("queue_messages", Use::QueuedMessage, 1, 0x97),
    ("packet_bytes_max", Use::PacketBytes, 1_000, 0x95),
];

#[test]
fn each_kind_of_limit_that_devices_notice_has_a_case() {
    let is_tested = |name| name == rates::LIMIT || AMOUNTS.iter().any(|case| case.0 == name);
    let is_noticed = |kind| !matches!(kind, LimitKind::Api | LimitKind::History);
    for row in LIMITS.iter().filter(|row| is_noticed(row.kind)) {
        let mut tested = LIMITS.iter().filter(|other| is_tested(other.name));
        assert!(
            tested.any(|other| discriminant(&other.kind) == discriminant(&row.kind)),
            "{:?}",
            row.kind
        );
    }
}

#[tokio::test]
async fn each_kind_of_limit_holds_on_one_node() {
    let sandbox = Sandbox::new();
    check_all(sandbox.start().await).await;
}

#[tokio::test]
async fn each_kind_of_limit_holds_on_three_nodes() {
    let sandbox = Sandbox::new();
    check_all(cluster::start(&sandbox).await).await;
}

async fn check_all(mut dev: Dev) {
    let product = Product::of(&dev);
    let mut amounts = Vec::new();
    for (name, what, unit, code) in AMOUNTS {
        for version in VERSIONS {
            let tenant = product.tenant(name, version).await;
            amounts.push(Amount::new(tenant, what, unit, code));
        }
    }
    join_all(
        amounts
            .iter_mut()
            .map(Amount::below_at_above_raised_and_lowered),
    )
    .await;
    join_all(VERSIONS.map(|version| rates::check(&product, version))).await;
    join_all(VERSIONS.map(|version| settings::check(&product, version))).await;
    if product.nodes() == 1 {
        let before = dev.ready.clone();
        kill(dev.node_pid(), Signal::KILL);
        dev.until_ready_again(&before).await;
        join_all(amounts.iter_mut().map(Amount::after_a_crash)).await;
    }
    join_all(amounts.iter_mut().map(Amount::removed)).await;
    dev.stop().await;
}
