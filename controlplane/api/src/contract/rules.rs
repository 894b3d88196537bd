//! Rules of the domain for members whose schema has a name, beyond their types.

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::de::DeserializeOwned;
use serde_json::Value;
use tessera_domain::text::check_label_count;
use tessera_domain::{Caps, Violation, policy, quota, setting};
use tessera_tenancy::{SettingValues, Statement};

/// Members by name. Their values are checked elsewhere.
type Members = BTreeMap<String, Value>;

/// What is wrong with a value of the schema `name` that stands at `at`. One that is not of its type is
/// left to the check of types.
pub(super) fn check(name: &str, value: &Value, at: &dyn Display) -> Vec<Violation> {
    let members = || read::<Members>(value).unwrap_or_default();
    let faults: Vec<Option<Violation>> = match name {
        "Labels" => vec![check_label_count(&at.to_string(), members().len()).err()],
        "TenantSettingsPatch" => {
            let names = members().into_keys();
            let known = |name: String| setting::set(&mut SettingValues::default(), &name, None);
            names.map(|name| known(name).err()).collect()
        }
        "QuotaOverrides" | "QuotaOverridesPatch" | "PlanQuotas" => {
            let quotas = members().into_iter();
            quotas.map(|(name, to)| quota_fault(&name, &to)).collect()
        }
        "Caps" | "CapsChanges" => {
            let caps = members()
                .into_iter()
                .map(|(name, cap)| (name, cap.as_u64()));
            return Caps::default()
                .patched(&at.to_string(), caps)
                .err()
                .unwrap_or_default();
        }
        "Policy" => vec![read(&value["statements"]).and_then(|all| policy_fault(all, at))],
        _ => Vec::new(),
    };
    faults.into_iter().flatten().collect()
}

fn quota_fault(name: &str, to: &Value) -> Option<Violation> {
    let checked = quota::check_name(name);
    let checked = checked.and_then(|code| quota::check_value(code, to["limit"].as_u64()));
    checked.err()
}

fn policy_fault(statements: Vec<Statement>, at: &dyn Display) -> Option<Violation> {
    policy::check(&format!("{at}/statements"), statements).err()
}

fn read<T: DeserializeOwned>(value: &Value) -> Option<T> {
    T::deserialize(value).ok()
}
