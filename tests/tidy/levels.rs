//! Released cluster levels are frozen. A further feature at one of them would send released nodes what they cannot read.

use std::collections::BTreeMap;

use crate::repository::{assert_none, files, read};

const SOURCE: &str = include_str!("../../libs/tenancy/src/cluster_level.rs");
const STORED_FORMS: &str = include_str!("../../libs/tenancy/src/stored_form.rs");

/// The constants of each released level, from level 1 on.
const RELEASED: [&str; 6] = ["FIRST", "", "", "", "FLOOR", LEVEL_6];
const LEVEL_6: &str = "QUEUED_QOS_0 INTEGRATION_EVENTS PEER_SNAPSHOTS WILLS_IN_BACKUPS RESTORED_SUBSCRIPTIONS CAPS \
     WHOLE_QUEUES POLICY_VARIABLES TEMPLATES SHORT_LEASES KEPT_MARKS";

/// The stored forms of the levels 2 to 5.
const RELEASED_FORMS: &str = "Slices 2 Restores 3 LargeMessages Fences Wills Qos2 EventLog DropQueued AcknowledgeAll \
     CountedPublishers Placement EphemeralNodes DedicatedNodes SpreadTenants Logins TwoSecrets 4 \
     PausedExpiry HttpSessions PurgedRetained GrowingIncarnation ComparedReplicas Integrations Conversion \
     WebhookOptions ReservedObjects UnboundedTenants CustomDomains 5";

#[test]
fn released_levels_have_exactly_the_features_of_their_release() {
    let constants = SOURCE.lines().filter_map(|line| {
        line.trim()
            .strip_prefix("pub const ")?
            .split_once(": Self = ")
    });
    let mut levels = BTreeMap::<u16, Vec<&str>>::new();
    // `LATEST` is no feature, and moves on with the next one.
    for (name, value) in constants.filter(|(name, _)| *name != "LATEST") {
        let number = value.trim_start_matches("Self(").trim_end_matches(");");
        let level = number.parse().expect("a level is given by its number");
        levels.entry(level).or_default().push(name);
    }
    for (level, released) in (1..).zip(RELEASED) {
        assert_eq!(
            levels.remove(&level).unwrap_or_default().join(" "),
            released,
            "a new format needs a new level"
        );
    }
}

#[test]
fn stored_forms_keep_the_levels_of_their_release() {
    let (_, arms) = STORED_FORMS.split_once("match self {").unwrap();
    let words = arms.split(|c: char| !c.is_alphanumeric());
    let words = Vec::from_iter(words.filter(|word| !["", "Self"].contains(word)));
    assert_eq!(words.join(" "), RELEASED_FORMS);
}

#[test]
fn stores_and_front_end_ask_for_older_forms_in_one_module_of_each_crate() {
    let mut faults = Vec::new();
    for path in files(".rs").filter(|path| knows_only_current_forms(path)) {
        let text = read(path);
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        for (number, line) in (1..).zip(code.lines()) {
            let line = line.split("//").next().unwrap();
            if line.contains(".may_store(") || line.contains("StoredForm::") {
                faults.push(format!("{path}:{number}: move this to `held_level.rs`"));
            }
        }
    }
    assert_none(&faults);
}

fn knows_only_current_forms(path: &str) -> bool {
    let Some((folder, file)) = path.split_once("/src/") else {
        return false;
    };
    let mut modules = file.trim_end_matches(".rs").split('/');
    (folder.starts_with("dataplane/storage/") || folder == "dataplane/frontend")
        && file != "held_level.rs"
        && !modules.any(|name| name == "tests")
}
