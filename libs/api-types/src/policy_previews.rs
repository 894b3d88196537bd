//! What a change of a shared policy would do.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::policies::DeviceAction;

/// What other statements would do to the connections and queues that use a shared policy. Each connection counts once, for its gravest effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PolicyPreview {
    /// Connections that use the policy, and were judged.
    pub examined: u64,
    /// Among them, those that would end: they may not connect, or may not keep a subscription.
    pub disconnected: u64,
    /// Those that may publish to their last topic now, but could not then.
    pub refused: u64,
    /// Those with a subscription that would get only a part of what it matches, or nothing, while the connection stays.
    pub filtered: u64,
    /// Connections that may use the policy, but were not judged: they were too busy, or beyond the 10,000 of their node.
    pub not_examined: u64,
    /// Live nodes that did not answer. Their connections are in no count.
    pub nodes_missing: u32,
    /// At most 20 of the affected connections, the gravest first.
    pub examples: Vec<AffectedConnection>,
    /// Messages in the queues of sessions, online or offline, that their readers would not be allowed to get. Such a message is
    /// dropped when it is due.
    #[serde(default)]
    pub queued_denied: u64,
    /// There may be more of those, because not all queued messages were judged. A preview judges up to 100,000.
    #[serde(default)]
    pub queued_incomplete: bool,
}

/// A connection that a policy would affect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AffectedConnection {
    /// Its client identifier.
    pub client_id: String,
    /// Its user name.
    pub username: String,
    /// `disconnected`, `refused` or `filtered`. More may be added.
    pub effect: String,
    /// What the policy would not allow.
    pub action: DeviceAction,
    /// The topic or topic filter of that action; null for `connect`.
    pub topic: Option<String>,
}

impl AffectedConnection {
    /// An effect of an action without a topic.
    pub const fn new(
        client_id: String,
        username: String,
        effect: String,
        action: DeviceAction,
    ) -> Self {
        Self {
            client_id,
            username,
            effect,
            action,
            topic: None,
        }
    }
}
