//! What a filter subscribes to, and how a subscription changes the messages that it gets.

use tessera_mqtt::{FilterSpec, Qos, RetainHandling, SubscriptionOptions};

/// How EMQX begins a shared subscription without the name of a group.
pub const QUEUE_PREFIX: &[u8] = b"$queue/";

/// The subscription that a filter stands for: `$queue/FILTER` is `$share/$queue/FILTER`.
pub(crate) fn resolve_queue(spec: &FilterSpec) -> FilterSpec {
    let is_queue = !spec.is_shared() && spec.filter.as_bytes().starts_with(QUEUE_PREFIX);
    let shared = is_queue.then(|| FilterSpec::try_from(format!("$share/{spec}").as_str()));
    shared.and_then(Result::ok).unwrap_or_else(|| spec.clone())
}

/// Why a resolved subscription would never get the messages that its client expects.
pub(crate) fn unsupported(spec: &FilterSpec) -> Option<&'static str> {
    let mut levels = spec.filter.as_bytes().split(|byte| *byte == b'/');
    match levels.next()? {
        b"$queue" => {
            Some("nobody can publish below $queue; $queue/FILTER is a shared subscription")
        }
        b"$exclusive" => Some("exclusive subscriptions are not supported"),
        _ => None,
    }
}

/// The options that a bridge of MQTT 3 cannot ask for. Without them, its own messages come back to its broker, and
/// others are not retained there. A shared subscription cannot have No Local (MQTT-3.8.3-4).
pub(crate) const fn bridge_options(
    asked: SubscriptionOptions,
    is_shared: bool,
) -> SubscriptionOptions {
    SubscriptionOptions {
        no_local: !is_shared,
        retain_as_published: true,
        ..asked
    }
}

/// The lower one of the published and the granted QoS (MQTT-3.8.4-8). If subscriptions overlap, use
/// the highest granted QoS (MQTT-3.3.4-2).
pub fn delivered_qos(published: Qos, granted: Qos) -> Qos {
    published.min(granted)
}

/// The RETAIN flag of a delivery. It is set for messages from the retained store. For other
/// messages it is as published if the subscription has Retain As Published, else 0 (MQTT-3.3.1-12,
/// -13; 3.1.1: MQTT-3.3.1-8, -9).
pub const fn delivered_retain(
    published: bool,
    from_store: bool,
    retain_as_published: bool,
) -> bool {
    from_store || (published && retain_as_published)
}

/// Whether a SUBSCRIBE gets the retained messages (MQTT-3.3.1-9 to -11). `is_new`: the subscription
/// did not exist before. Shared subscriptions get none (MQTT 5, 4.8.2).
pub const fn sends_retained(handling: RetainHandling, is_new: bool, is_shared: bool) -> bool {
    if is_shared {
        return false;
    }
    match handling {
        RetainHandling::Send => true,
        RetainHandling::SendIfNew => is_new,
        RetainHandling::DoNotSend => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn v5_mqtt_3_8_4_8_the_lesser_qos_is_delivered() {
        let all = [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce];
        for published in all {
            for granted in all {
                let delivered = delivered_qos(published, granted);
                assert!(delivered <= published && delivered <= granted);
                assert!(delivered == published || delivered == granted);
            }
        }
    }

    #[test]
    fn v5_mqtt_3_3_1_12_and_13_retain_leaves_as_published_only_if_asked() {
        assert!(!delivered_retain(true, false, false));
        assert!(delivered_retain(true, false, true));
        assert!(!delivered_retain(false, false, true));
    }

    #[test]
    fn v3_mqtt_3_3_1_8_and_9_retain_is_set_on_stored_messages_only() {
        assert!(delivered_retain(true, true, false));
        assert!(!delivered_retain(true, false, false));
    }

    #[test]
    fn v5_mqtt_3_3_1_9_and_10_and_11_retain_handling_says_when_stored_messages_come() {
        use RetainHandling as Handling;
        let cases = [
            (Handling::Send, true, true),
            (Handling::Send, false, true),
            (Handling::SendIfNew, true, true),
            (Handling::SendIfNew, false, false),
            (Handling::DoNotSend, true, false),
            (Handling::DoNotSend, false, false),
        ];
        for (handling, is_new, expected) in cases {
            assert_eq!(sends_retained(handling, is_new, false), expected);
            assert!(!sends_retained(handling, is_new, true));
        }
    }
}
