//! Topics, filters and client identifiers. They are the same in every tenant.

use std::sync::Arc;

use tessera_mqtt::Qos;

use super::Rng;
use crate::contract::Subscription;

/// Number of topics for normal messages.
const MESSAGE_TOPICS: u64 = 4;
/// Number of topics for shared subscriptions.
const SHARED_TOPICS: u64 = 2;
/// Number of topics for retained messages.
const RETAINED_TOPICS: u64 = 3;
/// Filters of temporary subscriptions.
const TEMPORARY: [&str; 7] = [
    "c/m/2",
    "c/m/3",
    "c/+/0",
    "+/m/+",
    "c/#",
    "c/r/+",
    "$share/h/c/s/+",
];
/// A topic whose retained message is set once. Readers subscribe to it last, so its message comes after all others.
pub(super) const SENTINEL: &str = "c/z";
/// A topic that no filter matches.
pub(super) const UNSUBSCRIBED: &str = "u";

pub(super) fn message(rng: &mut Rng) -> Arc<str> {
    format!("c/m/{}", rng.below(MESSAGE_TOPICS)).into()
}

pub(super) fn shared(rng: &mut Rng) -> Arc<str> {
    format!("c/s/{}", rng.below(SHARED_TOPICS)).into()
}

pub(super) fn retained(rng: &mut Rng) -> Arc<str> {
    format!("c/r/{}", rng.below(RETAINED_TOPICS)).into()
}

/// A topic of the sensor. Only the dashboard subscribes to it.
pub(super) fn measured(number: u64) -> Arc<str> {
    format!("d/{number}").into()
}

pub(super) fn will(client: u32) -> Arc<str> {
    format!("c/w/{client}").into()
}

pub(super) fn client(client: u32) -> String {
    format!("client-{client}")
}

/// The subscriptions that a client always has. They make lost messages visible.
pub(super) fn permanent(client: u32) -> Vec<Subscription> {
    let (one, two) = (Qos::AtLeastOnce, Qos::ExactlyOnce);
    let filters: &[(&str, Qos)] = match client {
        0 => &[("c/w/#", two), ("c/m/#", two)],
        1 => &[("c/m/+", one), ("c/w/+", one)],
        2 => &[("$share/g/c/s/#", two), ("c/m/0", two)],
        3 => &[("$share/g/c/s/#", one)],
        4 => &[("c/m/#", one), ("c/w/#", two)],
        5 => &[("+/m/1", two)],
        _ => &[],
    };
    let filters = filters.iter();
    filters
        .map(|(filter, qos)| subscription(filter, *qos))
        .collect()
}

/// A random subscription that a client may end again.
pub(super) fn temporary(is_v5: bool, rng: &mut Rng) -> Subscription {
    let filter = rng.pick(&TEMPORARY);
    let is_shared = filter.starts_with("$share/");
    let qos = if is_shared {
        rng.pick(&[Qos::AtLeastOnce, Qos::ExactlyOnce])
    } else {
        rng.pick(&[Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce])
    };
    let mut subscription = subscription(filter, qos);
    // No Local is not allowed in a shared subscription (MQTT-3.8.3-4).
    subscription.no_local = is_v5 && !is_shared && rng.chance(100);
    subscription.retain_as_published = is_v5 && rng.chance(100);
    subscription
}

pub(super) fn subscription(filter: &str, qos: Qos) -> Subscription {
    Subscription {
        filter: filter.into(),
        qos,
        no_local: false,
        retain_as_published: false,
    }
}
