//! The options that describe a policy, and how policies are printed.

use tessera_api_types::{DeviceAction, PolicyEffect, PolicyRule, PolicyRules};

#[derive(Debug, Clone, PartialEq, Eq)]
struct Rule {
    action: DeviceAction,
    /// `None`: `connect` with any client ID.
    topic: Option<String>,
}

/// The options that say what a device may do.
#[derive(Debug, clap::Args)]
pub(crate) struct RuleArgs {
    /// Allow an action on a topic filter: `publish`, `subscribe`, `publish_retained`, `will` or `subscribe_shared`. Filters
    /// can use `{username}`, `{client_id}`, `{label.NAME}` and `{claim.NAME}`. Anything not allowed is denied.
    /// `connect={username}` allows only that client ID. Repeatable.
    #[arg(long, value_name = "ACTION=FILTER", value_parser = rule)]
    allow: Vec<Rule>,
    /// Deny an action on a topic filter, overriding --allow. `--deny connect` denies connecting. Repeatable.
    #[arg(long, value_name = "ACTION=FILTER", value_parser = rule)]
    deny: Vec<Rule>,
}

/// The options that say which policy a login has. Without them it keeps the one that it had.
#[derive(Debug, clap::Args)]
pub(crate) struct PolicyArgs {
    #[command(flatten)]
    rules: RuleArgs,
    /// Attach a shared policy: see `tessera policy`.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["allow", "deny"])]
    policy: Option<String>,
    /// Allow everything in the tenant. Once the tenant has a policy, a new login needs this, --policy or --allow.
    #[arg(long, conflicts_with_all = ["allow", "deny", "policy"])]
    everything: bool,
}

impl RuleArgs {
    /// The policy that the options describe, or `None` if there are none.
    pub(crate) fn policy(&self) -> Option<PolicyRules> {
        let mut statements = Vec::new();
        for (effect, rules) in [
            (PolicyEffect::Allow, &self.allow),
            (PolicyEffect::Deny, &self.deny),
        ] {
            for action in DeviceAction::ALL {
                let of_action = rules.iter().filter(|rule| rule.action == action);
                let topics: Vec<_> = of_action.map(|rule| rule.topic.clone()).collect();
                if !topics.is_empty() {
                    // A rule for any client ID covers those for some.
                    let topics: Option<Vec<String>> = topics.into_iter().collect();
                    statements.push(PolicyRule {
                        effect,
                        actions: vec![action],
                        topics: topics.unwrap_or_default(),
                    });
                }
            }
        }
        (!statements.is_empty()).then_some(PolicyRules { statements })
    }
}

impl PolicyArgs {
    /// The members `policy`, `policy_name` and `everything` of a request. At most one of them is set.
    pub(crate) fn choice(&self) -> (Option<PolicyRules>, Option<String>, bool) {
        (self.rules.policy(), self.policy.clone(), self.everything)
    }
}

/// A policy in the form of the options.
pub(crate) fn policy_text(policy: Option<&PolicyRules>, name: Option<&str>) -> String {
    match (name, policy) {
        (Some(name), _) => format!("policy {name}"),
        (None, None) => "everything".to_owned(),
        (None, Some(policy)) => statements_text(&policy.statements),
    }
}

/// Statements in the form of the options.
pub(crate) fn statements_text(statements: &[PolicyRule]) -> String {
    let rules: Vec<String> = statements.iter().flat_map(statement_texts).collect();
    if rules.is_empty() {
        return "nothing".to_owned();
    }
    rules.join(", ")
}

fn statement_texts(statement: &PolicyRule) -> Vec<String> {
    let effect = match statement.effect {
        PolicyEffect::Allow => "allow",
        PolicyEffect::Deny => "deny",
    };
    let mut rules = Vec::new();
    for action in &statement.actions {
        let name = action.as_str();
        if statement.topics.is_empty() {
            rules.push(format!("{effect} {name}"));
        }
        let topics = statement.topics.iter();
        rules.extend(topics.map(|topic| format!("{effect} {name}={topic}")));
    }
    rules
}

fn rule(text: &str) -> Result<Rule, String> {
    let (name, topic) = match text.split_once('=') {
        Some((name, topic)) => (name, Some(topic.to_owned())),
        None => (text, None),
    };
    let action = DeviceAction::ALL
        .into_iter()
        .find(|action| action.as_str() == name);
    match (action, topic) {
        (None, _) => Err(format!(
            "the action must be one of {}",
            DeviceAction::ALL.map(DeviceAction::as_str).join(", ")
        )),
        (Some(DeviceAction::Connect), None) => Ok(Rule {
            action: DeviceAction::Connect,
            topic: None,
        }),
        (Some(_), None) => Err("must have the form ACTION=FILTER".to_owned()),
        (Some(action), topic) => Ok(Rule { action, topic }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[derive(clap::Parser)]
    struct Line {
        #[command(flatten)]
        policy: PolicyArgs,
    }

    #[test]
    fn options_become_a_policy_and_are_printed_in_the_same_form() {
        let line = "x --allow publish=up/{username} --deny subscribe=a=b --allow publish=up/all --deny connect";
        let (policy, name, _) = Line::parse_from(line.split(' ')).policy.choice();
        assert_eq!(policy.as_ref().unwrap().statements.len(), 3);
        assert_eq!(
            policy_text(policy.as_ref(), name.as_deref()),
            "allow publish=up/{username}, allow publish=up/all, deny subscribe=a=b, deny connect"
        );
        let (policy, name, _) = Line::parse_from(["x", "--policy", "main"]).policy.choice();
        assert_eq!((policy, name.as_deref()), (None, Some("main")));
        assert_eq!(Line::parse_from(["x"]).policy.choice(), (None, None, false));
        for refused in ["publish", "=a", "fly=a"] {
            assert!(Line::try_parse_from(["x", "--allow", refused]).is_err());
        }
    }

    #[test]
    fn connect_takes_client_ids_unless_a_rule_names_none() {
        let line = "x --allow connect={username} --deny connect=a --deny connect";
        let (policy, ..) = Line::parse_from(line.split(' ')).policy.choice();
        assert_eq!(
            policy_text(policy.as_ref(), None),
            "allow connect={username}, deny connect"
        );
    }
}
