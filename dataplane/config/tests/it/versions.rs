//! Pushes of older and newer control planes.

use tessera_config::{Config, MemoryDisk};
use tessera_tenancy::{LimitCode, QueueOverflow, Revision, SharedSubscriptionStrategy};

use crate::support::*;

/// As the first release pushes a tenant.
const FIRST_RELEASE: &str = concat!(
    r#""limits":{"connections":50,"publishes_per_second":null},"#,
    r#""settings":{"shared_subscription_strategy":"round_robin","queue_overflow":"drop_newest"}"#
);
/// With a limit, a setting and a value that this version does not know, and a limit above its largest.
const NEWER: &str = concat!(
    r#""limits":{"connections":18446744073709551615,"rooms":7},"#,
    r#""settings":{"queue_overflow":"spill","retain_for_ever":false,"shared_subscription_strategy":"sticky"}"#
);

/// Applies a push whose one tenant has these members.
fn push(config: &Config, members: &str) {
    let mut stream = Stream::open(config, 1);
    let frame = format!(
        r#"{{"nonce":"{NONCE}","number":1,"frame":{{"frame":"changes","changes":[{{"revision":1,"tenant":"{ACME}","body":{{"kind":"tenant","slug":"acme","status":"active","plan":"free",{members}}}}}]}}}}"#
    );
    let applied = stream.send_text(&frame).unwrap().applied;
    assert_eq!(applied, Some(Revision(1)));
}

#[test]
fn a_push_of_the_first_release_is_applied_and_opens_again() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    push(&config, FIRST_RELEASE);
    for config in [config, open(&disk)] {
        let record = config.tenant(ACME).unwrap();
        assert_eq!(record.limits.get(LimitCode::Connections), Some(50));
        assert_eq!(record.limits.get(LimitCode::PublishesPerSecond), None);
        let settings = record.settings.effective();
        assert_eq!(settings.queue_overflow, QueueOverflow::DropNewest);
    }
}

#[test]
fn a_push_with_unknown_limits_settings_and_values_is_applied_and_kept_whole() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    push(&config, NEWER);
    for config in [config, open(&disk)] {
        let record = config.tenant(ACME).unwrap();
        let connections = LimitCode::Connections.row();
        let granted = record.limits.get(connections.code);
        assert_eq!(granted, Some(connections.value_max), "cut to the largest");
        let if_unset = LimitCode::PublishesPerSecond.row().if_unset;
        assert_eq!(record.limits.get(LimitCode::PublishesPerSecond), if_unset);
        let settings = record.settings.effective();
        assert_eq!(settings.queue_overflow, QueueOverflow::Wait);
        let strategy = settings.shared_subscription_strategy;
        assert_eq!(strategy, SharedSubscriptionStrategy::Sticky);
        // The next version finds all of it.
        let kept = serde_json::to_value(&*record).unwrap();
        let told: serde_json::Value = serde_json::from_str(&format!("{{{NEWER}}}")).unwrap();
        assert_eq!(
            (&kept["limits"], &kept["settings"]),
            (&told["limits"], &told["settings"])
        );
    }
}
