//! Settings that turn something off.

use tessera_mqtt::{Message, Packet, ProtocolVersion, Qos, SubscriptionId};

use super::device::{Outcome, message, retained, subscribe};
use super::tenant::{Product, Tenant};

/// What a device tries.
#[derive(Clone)]
enum Attempt {
    Ask(Packet),
    Publish(Message),
}

pub(super) async fn check(product: &Product, name: &'static str, version: ProtocolVersion) {
    let filter = |filter| Attempt::Ask(subscribe([filter], Qos::AtMostOnce));
    let (off, code, attempt) = match (name, version.is_v5()) {
        ("protocol_versions", true) => ("only_3", 0x84, Attempt::Ask(Packet::PingReq)),
        ("protocol_versions", false) => ("only_5", 0x84, Attempt::Ask(Packet::PingReq)),
        ("maximum_qos", _) => {
            let message = Message {
                qos: Qos::ExactlyOnce,
                ..message("t", 1)
            };
            ("1", 0x9B, Attempt::Publish(message))
        }
        ("retain_available", _) => ("no", 0x9A, Attempt::Publish(retained("t", 1))),
        ("wildcard_subscriptions_available", _) => ("no", 0xA2, filter("t/+")),
        ("shared_subscriptions_available", _) => ("no", 0x9E, filter("$share/g/t")),
        ("subscription_ids_available", true) => ("no", 0xA1, Attempt::Ask(with_identifier())),
        // MQTT 3 has no identifiers. The cases of limits use the next two; the front end's tests have the others.
        (
            "subscription_ids_available"
            | "over_rate"
            | "queue_overflow"
            | "session_handover"
            | "shared_subscription_strategy"
            | "wide_subscriptions",
            _,
        ) => return,
        _ => panic!("the setting {name} has no test"),
    };
    let tenant = product.tenant(name, version).await;
    tenant.set(name, Some(off)).await;
    tenant.expect_stopped(attempt.clone().make(&tenant).await, code, off);
    tenant.set(name, None).await;
    assert_eq!(attempt.make(&tenant).await, Ok(()), "{}", tenant.slug);
}

impl Attempt {
    async fn make(self, tenant: &Tenant<'_>) -> Outcome {
        let mut device = tenant.connect(1, "device", |_| {}).await?;
        match self {
            Self::Ask(packet) => device.ask(packet).await,
            Self::Publish(message) => device.delivers(message).await,
        }
    }
}

fn with_identifier() -> Packet {
    let mut packet = subscribe(["t"], Qos::AtMostOnce);
    if let Packet::Subscribe(subscribe) = &mut packet {
        subscribe.subscription_id = SubscriptionId::new(1);
    }
    packet
}
