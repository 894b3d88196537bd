//! Policies: what the devices of a credential may do with topics.

use serde::de::{IntoDeserializer, value};
use serde::{Deserialize, Deserializer, Serialize};
use tessera_tenancy::{Action, Effect, Statement};
use utoipa::ToSchema;

use crate::named::TopicFilter;

/// What a statement does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PolicyEffect {
    /// Allows, unless another one denies.
    Allow,
    /// Denies, whatever others allow.
    Deny,
}

/// What devices may do. What no statement allows is denied; what one denies is, whatever others allow. Their order means
/// nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Policy, examples(json!({"statements": [
    {"effect": "allow", "actions": ["publish"], "topics": ["v1/{username}/up/#"]},
    {"effect": "allow", "actions": ["subscribe"], "topics": ["v1/{username}/down/+"]},
]})))]
pub struct PolicyRules {
    /// At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to connect.
    pub statements: Vec<PolicyRule>,
}

/// Allows or denies something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PolicyStatement)]
pub struct PolicyRule {
    /// Which of the two.
    pub effect: PolicyEffect,
    /// What it is about: at least one. `connect` stands alone.
    #[serde(deserialize_with = "known_actions")]
    pub actions: Vec<DeviceAction>,
    /// 1 to 16 topic filters. For `connect` they are optional, and are patterns of client identifiers, such as `{username}`.
    /// A level may be `{username}` or `{client_id}`, which stand
    /// for the device's own, `{label.NAME}` for a label of its credential, or `{claim.NAME}` for a claim of its token.
    /// Such a value has 1 to 128 bytes, no `+ # / { }` or control character, and no `$` in front. Without one, an allowed
    /// filter matches nothing, and a denied one everything from that level on.
    #[serde(default)]
    #[schema(value_type = Vec<TopicFilter>)]
    pub topics: Vec<String>,
}

/// What a device does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = PolicyAction)]
#[non_exhaustive]
pub enum DeviceAction {
    /// Publishes to a topic: at once, as a retained message, as a will.
    Publish,
    /// Publishes a message that the topic keeps.
    PublishRetained,
    /// Leaves a message that is published when the device is gone.
    Will,
    /// Subscribes, alone or shared with others. The whole filter must be allowed, and no topic of it denied.
    Subscribe,
    /// Shares a subscription with others.
    SubscribeShared,
    /// Connects. Allowed unless a statement denies it, or allows only other client identifiers.
    Connect,
}

impl DeviceAction {
    /// Every action.
    pub const ALL: [Self; 6] = [
        Self::Publish,
        Self::PublishRetained,
        Self::Will,
        Self::Subscribe,
        Self::SubscribeShared,
        Self::Connect,
    ];

    /// The word as it stands in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Publish => "publish",
            Self::PublishRetained => "publish_retained",
            Self::Will => "will",
            Self::Subscribe => "subscribe",
            Self::SubscribeShared => "subscribe_shared",
            Self::Connect => "connect",
        }
    }
}

macro_rules! same_actions {
    ($($name:ident)*) => {
        impl From<DeviceAction> for Action {
            fn from(action: DeviceAction) -> Self {
                match action { $(DeviceAction::$name => Self::$name,)* }
            }
        }

        impl From<Action> for DeviceAction {
            fn from(action: Action) -> Self {
                match action { $(Action::$name => Self::$name,)* }
            }
        }
    };
}

same_actions! { Publish PublishRetained Will Subscribe SubscribeShared Connect }

impl From<PolicyRule> for Statement {
    /// Its texts are not checked yet.
    fn from(rule: PolicyRule) -> Self {
        Self {
            effect: match rule.effect {
                PolicyEffect::Allow => Effect::Allow,
                PolicyEffect::Deny => Effect::Deny,
            },
            actions: rule.actions.into_iter().map(Action::from).collect(),
            topics: rule.topics,
        }
    }
}

impl From<Statement> for PolicyRule {
    fn from(statement: Statement) -> Self {
        Self {
            effect: match statement.effect {
                Effect::Allow => PolicyEffect::Allow,
                Effect::Deny => PolicyEffect::Deny,
            },
            actions: statement
                .actions
                .into_iter()
                .map(DeviceAction::from)
                .collect(),
            topics: statement.topics,
        }
    }
}

/// The actions of a list that this version knows. A newer server may send others. The server itself refuses them by its
/// document.
fn known_actions<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<DeviceAction>, D::Error> {
    let words = Vec::<String>::deserialize(from)?.into_iter();
    let known = words.filter_map(|word| {
        let word: value::StringDeserializer<value::Error> = word.into_deserializer();
        DeviceAction::deserialize(word).ok()
    });
    Ok(known.collect())
}

/// `POST /v1/tenants/{tenant}/policies/{policy}/rename`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"name": "sensors"})))]
#[non_exhaustive]
pub struct PolicyRename {
    /// The new name: a-z, 0-9 and -, a letter first, no - last.
    #[schema(pattern = "^[a-z]([a-z0-9-]*[a-z0-9])?$", max_length = 63)]
    pub name: String,
}

impl PolicyRename {
    /// A request for this name.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_policy_is_read_whatever_actions_there_are() {
        let text = r#"{"statements":[
            {"effect":"allow","actions":["publish","will"],"topics":["a"]},
            {"effect":"deny","actions":["connect"],"topics":[]},
            {"effect":"deny","actions":["fly"],"topics":["a"]}]}"#;
        let rules: PolicyRules = serde_json::from_str(text).unwrap();
        let actions = rules.statements.iter().map(|one| one.actions.as_slice());
        let expected: [&[DeviceAction]; 3] = [
            &[DeviceAction::Publish, DeviceAction::Will],
            &[DeviceAction::Connect],
            &[],
        ];
        assert_eq!(actions.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn an_action_has_the_word_that_stands_in_json() {
        for action in DeviceAction::ALL {
            let json = serde_json::to_value(action).unwrap();
            assert_eq!(json, action.as_str());
        }
    }
}
