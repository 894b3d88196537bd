//! The parts that the sentences of explanations and of advice share.

use tessera_tenancy::names::escape;
use tessera_tenancy::{
    Action, DeviceUsername, Effect, Policy, Statement, VariableValues, WideSubscriptions,
};

use crate::explain::{AccessRequest, explain, variables_of};

/// Why a policy does not allow something.
pub(crate) struct Denial {
    /// The end of a sentence.
    pub(crate) reason: String,
    /// What to do, if a variable lacks its value. Then the policy itself may be right.
    pub(crate) advice: Option<String>,
}

/// A name that a device or a caller has chosen, with its invisible characters spelled out.
pub(crate) fn quoted(name: &str) -> String {
    format!("`{}`", escape(name))
}

/// A name for a command that somebody will paste into a shell, or the placeholder if the name is not safe there.
pub(crate) fn shell_word<'a>(name: &'a str, placeholder: &'a str) -> &'a str {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._:@-".contains(c);
    match name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(is_plain) {
        true => name,
        false => placeholder,
    }
}

/// A number with its noun, such as "1 message" or "2 messages".
pub(crate) fn counted(count: u64, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        _ => format!("{count} {noun}s"),
    }
}

/// The time from one moment to a later one, rounded down.
pub(crate) fn span(from_ms: u64, to_ms: u64) -> String {
    match to_ms.saturating_sub(from_ms) / 1_000 {
        seconds @ ..120 => counted(seconds, "second"),
        seconds @ ..7_200 => counted(seconds / 60, "minute"),
        seconds @ ..172_800 => counted(seconds / 3_600, "hour"),
        seconds => counted(seconds / 86_400, "day"),
    }
}

/// Why a policy does not allow an action with one topic, with the statement that decides or comes nearest. `None`: it
/// allows it.
pub(crate) fn denial(
    policy: &Policy,
    (username, client_id, values): (&DeviceUsername, &str, VariableValues<'_>),
    action: Action,
    topic: &str,
) -> Option<Denial> {
    let access = AccessRequest {
        action,
        username,
        client_id,
        values,
        topic,
        wide_subscriptions: WideSubscriptions::Refuse,
    };
    let decided = explain(policy, &access);
    let reason = match (&decided.statement, &decided.nearest) {
        (Some(denying), _) => format!("the statement {} denies it", statement(denying)),
        (None, Some(near)) => format!("{}, and the nearest is {}", decided.reason, statement(near)),
        (None, None) => decided.reason.to_owned(),
    };
    let advice = decided.missing_variable.map(|variable| {
        format!(
            "Give `{variable}` a value that is one topic level: in the labels of the credential, or in the token and the \
             `variable_claims` of its issuer."
        )
    });
    (!decided.allowed).then_some(Denial { reason, advice })
}

/// A further sentence with the values of a policy's labels and claims. Empty if it has none.
pub(crate) fn values_text(policy: &Policy, values: VariableValues<'_>) -> String {
    let each = variables_of(policy, values)
        .into_iter()
        .map(|(variable, value)| match value {
            Some(value) => format!("`{variable}` is {}", quoted(value)),
            None => format!("`{variable}` has no valid value"),
        });
    match &Vec::from_iter(each)[..] {
        [] => String::new(),
        parts => format!(" For this device, {}.", parts.join(", and ")),
    }
}

/// A statement in the form of the command line.
fn statement(statement: &Statement) -> String {
    let effect = match statement.effect {
        Effect::Allow => "allow",
        Effect::Deny => "deny",
    };
    let actions: Vec<_> = statement.actions.iter().copied().map(action_name).collect();
    let (actions, topics) = (actions.join(","), statement.topics.join(","));
    match topics.is_empty() {
        true => quoted(&format!("{effect} {actions}")),
        false => quoted(&format!("{effect} {actions}={topics}")),
    }
}

pub(crate) const fn action_name(action: Action) -> &'static str {
    match action {
        Action::Publish => "publish",
        Action::PublishRetained => "publish_retained",
        Action::Will => "will",
        Action::Subscribe => "subscribe",
        Action::SubscribeShared => "subscribe_shared",
        Action::Connect => "connect",
    }
}
