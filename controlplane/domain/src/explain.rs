//! Explains what a policy decides, for people who write one.

use std::collections::BTreeSet;

use tessera_tenancy::{
    Action, DeviceUsername, Effect, Policy, Statement, Variable, VariableValues, Verdict,
    WideSubscriptions,
};

/// What a device wants to do.
#[derive(Debug, Clone, Copy)]
pub struct AccessRequest<'a> {
    /// What.
    pub action: Action,
    /// Who it is.
    pub username: &'a DeviceUsername,
    /// Its client identifier.
    pub client_id: &'a str,
    /// Its labels and claims.
    pub values: VariableValues<'a>,
    /// The topic or topic filter; empty to connect.
    pub topic: &'a str,
    /// The tenant's setting.
    pub wide_subscriptions: WideSubscriptions,
}

impl AccessRequest<'_> {
    /// A subscription to `$share/GROUP/FILTER`, `$oshare/GROUP/FILTER` or `$queue/FILTER` is a shared one to its filter.
    fn without_share(&self) -> Self {
        let filter = match self.topic.split_once('/') {
            Some(("$share" | "$oshare", rest)) => {
                rest.split_once('/').map(|(_group, filter)| filter)
            }
            Some(("$queue", filter)) => Some(filter),
            Some(_) | None => None,
        };
        let subscribes = matches!(self.action, Action::Subscribe | Action::SubscribeShared);
        filter.filter(|_| subscribes).map_or(*self, |topic| Self {
            action: Action::SubscribeShared,
            topic,
            ..*self
        })
    }
}

/// What the policy says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    /// Whether the device may do it.
    pub allowed: bool,
    /// Why, in a sentence.
    pub reason: &'static str,
    /// The statement that decides, if one does.
    pub statement: Option<Statement>,
    /// If nothing allows it: the statement that comes nearest.
    pub nearest: Option<Statement>,
    /// If it is not allowed: a label or claim without a valid value in one of these two statements.
    pub missing_variable: Option<String>,
}

/// What a policy, its shared statements in their place, says to an access request. Nodes decide by the same code.
pub fn explain(policy: &Policy, access: &AccessRequest<'_>) -> Explanation {
    let written = statements_of(policy);
    let policy = &policy.clone().bound(access.values);
    let statements = statements_of(policy);
    let access = &access.without_share();
    let (client_id, topic) = (access.client_id.as_bytes(), access.topic.as_bytes());
    let strict = policy.judge(access.action, access.username, client_id, topic);
    let is_filtered = !strict.is_allowed()
        && access.action == Action::Subscribe
        && access.wide_subscriptions == WideSubscriptions::Filter;
    let verdict = match is_filtered {
        true => policy.judge_filtered(access.username, client_id, topic),
        false => strict,
    };
    let (reason, by) = match verdict {
        Verdict::Allowed if access.action == Action::Connect => {
            ("no statement denies the connection", None)
        }
        Verdict::Allowed => ("everything is allowed", None),
        Verdict::AllowedBy(at) if is_filtered => (
            "this statement allows a part of it, and the setting wide_subscriptions filters out the rest",
            Some(at),
        ),
        Verdict::AllowedBy(at) => ("this statement allows it, and none denies it", Some(at)),
        Verdict::DeniedBy(at) => (
            "this statement denies it, and a deny overrides any allow",
            Some(at),
        ),
        Verdict::NotAllowed if access.action == Action::Connect => (
            "statements allow connecting only with other client IDs",
            None,
        ),
        Verdict::NotAllowed if misses_own_level(statements, access.username) => (
            "no statement allows it; `{username}` matches nothing for a name with `+`, `#` or `/`",
            None,
        ),
        Verdict::NotAllowed => ("no statement allows it", None),
    };
    let is_missing = verdict == Verdict::NotAllowed;
    let nearest = is_missing.then(|| nearest(statements, access)).flatten();
    // Binding has left only the variables without a value.
    let named = by.or(nearest).and_then(|at| statements.get(at));
    let missing = named
        .filter(|_| !verdict.is_allowed())
        .and_then(|one| one.variables().next());
    Explanation {
        allowed: verdict.is_allowed(),
        reason: match (missing, by) {
            (None, _) => reason,
            (Some(_), None) => {
                "no statement allows it; a variable without a valid value matches nothing"
            }
            (Some(_), Some(_)) => {
                "this statement denies it; a variable without a valid value denies everything from its level on"
            }
        },
        statement: by.and_then(|at| written.get(at)).cloned(),
        nearest: nearest.and_then(|at| written.get(at)).cloned(),
        missing_variable: missing.map(|variable| variable.to_string()),
    }
}

/// Each label and claim of a policy once, with its value if it has a valid one.
pub fn variables_of<'a>(
    policy: &'a Policy,
    values: VariableValues<'a>,
) -> Vec<(Variable<'a>, Option<&'a str>)> {
    let each = BTreeSet::from_iter(policy.variables()).into_iter();
    each.map(|variable| (variable, values.get(variable)))
        .collect()
}

fn statements_of(policy: &Policy) -> &[Statement] {
    match policy {
        Policy::Statements(statements) => statements.as_slice(),
        Policy::AllowAll | Policy::Shared(_) => &[],
    }
}

/// Whether a statement allows something by `{username}`, but this name is not one level of a topic.
fn misses_own_level(statements: &[Statement], username: &DeviceUsername) -> bool {
    let allowing = statements.iter().filter(|one| one.effect == Effect::Allow);
    let mut topics = allowing.flat_map(|one| &one.topics);
    username.as_str().contains(['+', '#', '/']) && topics.any(|topic| topic.contains("{username}"))
}

/// The index of the statement that allows the most similar: with the longest common beginning of the topic, and the same
/// action if several have that.
fn nearest(statements: &[Statement], access: &AccessRequest<'_>) -> Option<usize> {
    let allowing = statements
        .iter()
        .enumerate()
        .filter(|(_, one)| one.effect == Effect::Allow)
        // Client identifiers and topics have nothing in common.
        .filter(|(_, one)| {
            one.actions.contains(&Action::Connect) == (access.action == Action::Connect)
        });
    let score = |one: &Statement| {
        let levels = one.topics.iter().map(|topic| common(topic, access));
        let has_action = one.actions.contains(&access.action);
        (levels.max().unwrap_or(0), has_action)
    };
    let scored = allowing.map(|(at, one)| (score(one), at));
    // Of equal ones, the first.
    let best = scored.reduce(|best, next| if next.0 > best.0 { next } else { best });
    best.filter(|(score, _)| *score > (0, false))
        .map(|(_, at)| at)
}

/// How many levels a filter and the topic have in common at their beginning.
fn common(filter: &str, access: &AccessRequest<'_>) -> usize {
    let mut topic = access.topic.split('/');
    let mut levels = 0;
    for level in filter.split('/') {
        let wanted = topic.next();
        let fits = match level {
            "#" => return usize::MAX,
            "+" => wanted.is_some(),
            "{username}" => wanted == Some(access.username.as_str()),
            "{client_id}" => wanted == Some(access.client_id),
            // It has no value, and would fit with the right one.
            level if Variable::parse(level).is_some() => wanted.is_some(),
            level => wanted == Some(level),
        };
        if !fits {
            return levels;
        }
        levels += 1;
    }
    levels
}

#[cfg(test)]
mod tests {
    use super::*;

    fn statement(effect: Effect, action: Action, topics: &[&str]) -> Statement {
        Statement {
            effect,
            actions: vec![action],
            topics: topics.iter().map(ToString::to_string).collect(),
        }
    }

    #[test]
    fn the_statement_that_decides_is_named_or_the_nearest() {
        let up = statement(Effect::Allow, Action::Publish, &["v1/{username}/up/#"]);
        let down = statement(Effect::Allow, Action::Subscribe, &["v1/{username}/down/+"]);
        let secret = statement(Effect::Deny, Action::Publish, &["v1/+/up/secret"]);
        let all = vec![up.clone(), down.clone(), secret.clone()];
        let policy = Policy::Statements(all.try_into().unwrap());
        let username: DeviceUsername = "sensor-7".parse().unwrap();
        let ask = |action, topic| {
            explain(
                &policy,
                &AccessRequest {
                    action,
                    username: &username,
                    client_id: "c",
                    values: VariableValues::default(),
                    topic,
                    wide_subscriptions: WideSubscriptions::Refuse,
                },
            )
        };
        let allowed = ask(Action::Publish, "v1/sensor-7/up/x");
        assert_eq!(
            (allowed.allowed, allowed.statement),
            (true, Some(up.clone()))
        );
        let denied = ask(Action::Will, "v1/sensor-7/up/secret");
        assert_eq!((denied.allowed, denied.statement), (false, Some(secret)));
        let missing = ask(Action::Publish, "v1/sensor-7/down/x");
        assert_eq!((missing.allowed, missing.statement), (false, None));
        assert_eq!(missing.nearest, Some(down));
        let other = ask(Action::Publish, "v1/sensor-8/up/x");
        assert_eq!(other.nearest, Some(up));
        assert!(ask(Action::Connect, "").allowed);
        let slashed = AccessRequest {
            action: Action::Publish,
            username: &"site/1".parse().unwrap(),
            client_id: "c",
            values: VariableValues::default(),
            topic: "v1/site/1/up/x",
            wide_subscriptions: WideSubscriptions::Refuse,
        };
        assert!(
            explain(&policy, &slashed)
                .reason
                .contains("`{username}` matches nothing")
        );
        let everything = AccessRequest {
            action: Action::Will,
            username: &username,
            client_id: "",
            values: VariableValues::default(),
            topic: "a",
            wide_subscriptions: WideSubscriptions::Refuse,
        };
        assert!(explain(&Policy::AllowAll, &everything).allowed);
    }

    #[test]
    fn a_wide_subscription_is_allowed_as_nodes_allow_it() {
        use WideSubscriptions::{Filter, Refuse};
        let all = vec![
            statement(Effect::Allow, Action::Subscribe, &["a/#"]),
            statement(Effect::Deny, Action::Subscribe, &["a/secret/#"]),
        ];
        let policy = Policy::Statements(all.try_into().unwrap());
        let username: DeviceUsername = "sensor-7".parse().unwrap();
        for (topic, wide_subscriptions, allowed, reason) in [
            ("#", Refuse, false, "no statement allows it"),
            ("#", Filter, true, "filters out the rest"),
            ("a/open/#", Filter, true, "none denies it"),
            ("+/secret/x", Filter, false, "denies it"),
            ("b/#", Filter, false, "no statement allows it"),
            ("$share/g/a/#", Filter, false, "denies it"),
            ("$queue/a/open", Refuse, true, "none denies it"),
        ] {
            let access = AccessRequest {
                action: Action::Subscribe,
                username: &username,
                client_id: "c",
                values: VariableValues::default(),
                topic,
                wide_subscriptions,
            };
            let explained = explain(&policy, &access);
            assert_eq!(explained.allowed, allowed, "{topic}");
            assert!(explained.reason.contains(reason), "{topic}: {explained:?}");
        }
    }
}
