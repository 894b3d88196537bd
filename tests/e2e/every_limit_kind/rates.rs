//! A rate. The limit is 1, and a device sends what takes minutes at that rate, so the machine's speed does not matter.
//! The tests of `tessera-limits` show how exact rates are.

use futures_util::FutureExt as _;
use tessera_mqtt::{Packet, ProtocolVersion};

use super::device::{message, publish};
use super::tenant::{Product, Tenant};

pub(super) const LIMIT: &str = "publishes_per_second";
const MANY: usize = 300;

pub(super) async fn check(product: &Product, version: ProtocolVersion) {
    let tenant = product.tenant(LIMIT, version).await;
    tenant.limit(Some(1)).await;
    let many = vec![publish(message("t", 1)); MANY];
    if version.is_v5() {
        tenant.set("over_rate", Some("refuse")).await;
        refused(&tenant, many.clone()).await;
        tenant.set("over_rate", Some("wait")).await;
        waits(&tenant, Packet::PingReq, many).await;
    } else {
        waits(&tenant, publish(message("t", 1)), many).await;
    }
}

/// The first packet passes. Some of the others are answered only when the limit is gone, and none is refused.
async fn waits(tenant: &Tenant<'_>, first: Packet, then: Vec<Packet>) {
    let mut device = tenant.device(0, "waits").await;
    device.ask(first).await.unwrap();
    let mut unanswered = then.len();
    device.send(then).await;
    tenant.until_exceeded().await;
    while let Some(answer) = device.next().now_or_never() {
        answer.unwrap();
        unanswered -= 1;
    }
    assert!(unanswered > 0, "{}", tenant.slug);
    tenant.limit(None).await;
    for _ in 0..unanswered {
        device.next().await.unwrap();
    }
}

async fn refused(tenant: &Tenant<'_>, publishes: Vec<Packet>) {
    let mut device = tenant.device(0, "refused").await;
    device.send(publishes).await;
    device.next().await.unwrap();
    let mut refusal = None;
    for _ in 1..MANY {
        refusal = device.next().await.err().or(refusal);
    }
    let refusal = refusal.unwrap();
    assert!(refusal.properties.get("retry_after").is_some());
    tenant.expect_stopped(Err(refusal), 0x97, "1");
}
