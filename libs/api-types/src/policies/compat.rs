//! Policies with only two actions, for programs that were written for 0.1.0.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{PolicyEffect, known_actions};
use crate::named::TopicFilter;

/// What the devices of a credential may do with topics, as far as these two actions tell. [`PolicyRules`](super::PolicyRules) has them
/// all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"statements": [
    {"effect": "allow", "actions": ["publish"], "topics": ["v1/{username}/up/#"]},
    {"effect": "allow", "actions": ["subscribe"], "topics": ["v1/{username}/down/+"]},
]})))]
pub struct Policy {
    /// At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed.
    pub statements: Vec<PolicyStatement>,
}

/// Allows or denies something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyStatement {
    /// Which of the two.
    pub effect: PolicyEffect,
    /// What it is about: at least one. Actions that [`PolicyAction`] does not have are left out when this is read, so
    /// there may be none. Such a statement is refused when it is sent back.
    #[serde(deserialize_with = "known_actions")]
    pub actions: Vec<PolicyAction>,
    /// 1 to 16 topic filters. A level may be `{username}` or `{client_id}`, which stand for the device's
    /// own.
    #[schema(value_type = Vec<TopicFilter>)]
    pub topics: Vec<String>,
}

/// What a device does with a topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PolicyAction {
    /// Publishes to it: at once, as a retained message, as a will.
    Publish,
    /// Subscribes to it, alone or shared with others. The whole filter must be allowed, and no topic of
    /// it denied.
    Subscribe,
}
