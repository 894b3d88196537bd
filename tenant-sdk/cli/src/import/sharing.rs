//! Gives users with equal rules one shared policy, so that a rule can later be changed in one place.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use tessera_tenancy::backup::Checksum;
use tessera_tenancy::{Statements, TenantObject};

use super::found::{Device, Rights};

/// Policies that one import creates. The tenant keeps room for its other objects.
const POLICIES_MAX: usize = (TenantObject::RESERVED_PER_TYPE + TenantObject::SHARED_MAX) / 2;

/// The largest groups come first. The others, and users that are alone with their rules, keep policies of their own.
pub(super) fn share_equal_policies(devices: &mut [Device]) {
    let mut groups: BTreeMap<String, Vec<&mut Device>> = BTreeMap::new();
    for device in devices {
        if let Rights::Statements(statements) = &device.rights {
            groups.entry(name_of(statements)).or_default().push(device);
        }
    }
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.retain(|(_, members)| members.len() > 1);
    groups.sort_by_key(|(_, members)| Reverse(members.len()));
    for (name, members) in groups.into_iter().take(POLICIES_MAX) {
        for device in members {
            if let Rights::Statements(statements) = &device.rights {
                let (name, statements) = (name.clone(), statements.clone());
                device.rights = Rights::NewPolicy { name, statements };
            }
        }
    }
}

/// The name follows from the rules, so that a further import finds the policy again.
pub(super) fn name_of(statements: &Statements) -> String {
    // Serialising cannot fail: statements hold texts and words.
    let json = serde_json::to_vec(statements).unwrap_or_default();
    format!("imported-{:.16}", Checksum::of(&json).to_string())
}
