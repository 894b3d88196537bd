//! Rates. The limit is 1, and a device sends what takes minutes at that rate, so the machine's speed does not matter.
//! The tests of `tessera-limits` show how exact rates are.

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use tessera_mqtt::{Packet, Qos};

use super::device::{Device, Stopped, message, publish, retained, subscribe};
use super::tenant::Tenant;

const MANY: usize = 300;

#[derive(Debug, Clone, Copy)]
pub(super) enum Rate {
    Connects,
    Publishes,
    Filters,
    Bytes,
    Deliveries,
    /// What is sent to one connection.
    Sent,
}

impl Rate {
    pub(super) async fn check(self, tenant: &Tenant<'_>) {
        tenant.limit(Some(1)).await;
        let many = vec![publish(message("t", 1)); MANY];
        match self {
            Self::Connects => connects(tenant).await,
            Self::Publishes if tenant.version.is_v5() => {
                refused(tenant, many.clone()).await;
                tenant.set("over_rate", Some("wait")).await;
                waits(tenant, Packet::PingReq, many).await;
            }
            Self::Publishes => waits(tenant, publish(message("t", 1)), many).await,
            Self::Filters => {
                let filters = |count| subscribe(vec!["t"; count], Qos::AtMostOnce);
                waits(tenant, filters(MANY), vec![filters(1)]).await;
            }
            Self::Sent => {
                let mut receiver = tenant.device(1, "receiver").await;
                receiver
                    .ask(subscribe(["t"], Qos::AtMostOnce))
                    .await
                    .unwrap();
                let mut publisher = tenant.device(0, "publisher").await;
                publisher.send(many).await;
                expect_slow(tenant, receiver, MANY).await;
            }
            Self::Bytes | Self::Deliveries => {
                let mut receiver = tenant.device(1, "receiver").await;
                receiver
                    .ask(subscribe(["t"], Qos::AtMostOnce))
                    .await
                    .unwrap();
                let then = if matches!(self, Self::Bytes) {
                    many[..1].to_vec()
                } else {
                    many
                };
                waits(tenant, publish(retained("t", MANY)), then).await;
            }
        }
    }
}

/// The first packet passes. The others wait until the limit is gone, and none is refused.
async fn waits(tenant: &Tenant<'_>, first: Packet, then: Vec<Packet>) {
    let mut device = tenant.device(0, "waits").await;
    device.ask(first).await.unwrap();
    let unanswered = then.len();
    device.send(then).await;
    expect_slow(tenant, device, unanswered).await;
}

/// Some of the packets that the device waits for come only when the limit is gone.
async fn expect_slow(tenant: &Tenant<'_>, mut device: Device, mut unanswered: usize) {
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
    expect_told_when(tenant, refusal.unwrap(), 0x97);
}

async fn connects(tenant: &Tenant<'_>) {
    tenant.device(0, "same").await;
    let answers = join_all((0..12).map(|_| tenant.connect(0, "same", |_| {}))).await;
    let code = if tenant.version.is_v5() { 0x9F } else { 0x88 };
    let mut refusals = answers.into_iter().filter_map(Result::err);
    expect_told_when(
        tenant,
        refusals.find(|refusal| refusal.code == code).unwrap(),
        code,
    );
    tenant.until_exceeded().await;
    tenant.limit(None).await;
    for _ in 0..3 {
        tenant.device(0, "same").await;
    }
}

fn expect_told_when(tenant: &Tenant<'_>, refusal: Stopped, code: u8) {
    assert_eq!(
        refusal.properties.get("retry_after").is_some(),
        tenant.version.is_v5()
    );
    tenant.expect_stopped(Err(refusal), code, "1");
}
