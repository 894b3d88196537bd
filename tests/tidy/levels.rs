//! Released cluster levels are frozen. A further feature at one of them would send released nodes what they cannot read.

use std::collections::BTreeMap;

const SOURCE: &str = include_str!("../../libs/tenancy/src/cluster_level.rs");

/// The features of each released level, from level 1 on.
const RELEASED: [&str; 5] = [
    "FIRST",
    "SLICES",
    "RESTORE",
    "LARGE_MESSAGES ORDERED_DELIVERY HELD_WILLS CLAIMED_WILLS RELAY REFUSED_PUBLISHES EVENT_LOG \
     DROP_QUEUED ACKNOWLEDGE_ALL QOS2_STEPS SHARED_QOS2_INSERTS JOURNAL ZONES EPHEMERAL_NODES \
     SPREAD_TENANTS DEDICATED_NODES REMOTE_STORES REBALANCING SHARED_CATCH_UP HELD_MESSAGES SHARED_COPIES \
     BOUNDED_RELEASES REPLACED_MEMBERS WILLS_BY_CLIENT COMPARED_CONFIG COUNTED_PUBLISHERS \
     REPLICATED_INDEX",
    "PAUSED_EXPIRY WEBHOOK_OPTIONS RESERVED_OBJECTS HTTP_COUNTED_APART RESPONSE_LOCKS CLUSTER_FIGURES \
     PURGED_RETAINED GROWING_INCARNATION COMPARED_REPLICAS CLIENT_ACTIVITY COPIED_TENANTS UNBOUNDED_TENANTS \
     CUSTOM_DOMAINS INTEGRATIONS CONVERSION LAZY_REPLICATION ONE_WAY_BATCHES",
];

#[test]
fn released_levels_have_exactly_the_features_of_their_release() {
    let constants = SOURCE.lines().filter_map(|line| {
        line.trim()
            .strip_prefix("pub const ")?
            .split_once(": Self = ")
    });
    let mut levels = BTreeMap::<u16, Vec<&str>>::new();
    for (name, value) in constants {
        let number = value.trim_start_matches("Self(").trim_end_matches(");");
        let level = number.parse().expect("a level is given by its number");
        levels.entry(level).or_default().push(name);
    }
    for (level, released) in (1..).zip(RELEASED) {
        assert_eq!(
            levels[&level].join(" "),
            released,
            "a new format needs a new level"
        );
    }
}
