//! Policies: what the devices of a credential may do with topics.
//!
//! ```text
//! {"statements":[{"effect":"allow","actions":["publish"],"topics":["v1/{username}/up/#"]},
//!                {"effect":"allow","actions":["subscribe"],"topics":["v1/{username}/down/+"]}]}
//! ```
//! What no statement allows is denied. What one denies stays denied, whatever others allow: their
//! order means nothing. To be allowed, a subscription must lie within one allowed topic filter and
//! share no topic with a denied one; a topic name is judged as the filter that matches it alone.
//! If each message is checked, one allowed topic is enough: see [`Policy::judge_filtered`].
//!
//! `{username}` and `{client_id}` stand for a whole level. A user name or identifier that holds `+ # /` or NUL is no
//! level. No `allow` matches with it, and a `deny` takes in everything from that level on. Nor does an `allow` match
//! whose first level would be one that begins with `$`.
//!
//! `{label.NAME}` and `{claim.NAME}` are levels too, and [`Policy::bound`] fills them in. Without a valid value they are
//! treated like such a name.
//!
//! The topics of `connect` are client identifiers, and it may have none, which means all. It is allowed unless a statement
//! denies it, or statements allow it only for other identifiers.
//!
//! On the wire a policy is the word `allow_all`, its statements, or the id of a shared policy. Another form will have
//! another name, which a version that does not know it refuses.

mod topics;
mod variables;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use topics::{TopicFault, filter_covers};
pub use variables::{NamedValues, Variable, VariableSource, VariableValues};

use crate::ids::ObjectId;
use crate::names::DeviceUsername;
use topics::{Intersection, Variables, covers, overlaps};

/// What a principal may do with topics.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Policy {
    /// Publish and subscribe to everything in its tenant.
    AllowAll,
    /// What these allow.
    Statements(Statements),
    /// What this shared policy of the tenant allows. [`Policy::resolved`] puts its statements here. Until then it
    /// allows nothing.
    Shared(ObjectId),
}

/// Statements within their bounds, well formed. Clones share them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<Statement>")]
pub struct Statements(Arc<[Statement]>);

/// Allows or denies something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Statement {
    /// Which of the two.
    pub effect: Effect,
    /// What it is about.
    pub actions: Vec<Action>,
    /// Topic filters, which may hold variables. Client identifiers if the action is `connect`.
    pub topics: Vec<String>,
}

/// What a statement does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// Allows, unless another one denies.
    Allow,
    /// Denies, whatever others allow.
    Deny,
}

/// What a device does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// Publishes to a topic. In a statement: also as a retained message or as a will.
    Publish,
    /// Receives what is published to a topic. In a statement: also shared with others.
    Subscribe,
    /// Connects. Allowed unless it is denied.
    Connect,
    /// Publishes a message that the topic keeps.
    PublishRetained,
    /// Leaves a message that is published when the device is gone.
    Will,
    /// Receives a part of what is published to a topic, in a group.
    SubscribeShared,
}

/// What a policy says to one action of a device. Statements are named by their index, from 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// Allowed without a statement.
    Allowed,
    /// This one allows it, and none denies it.
    AllowedBy(usize),
    /// This one denies it.
    DeniedBy(usize),
    /// None allows it.
    NotAllowed,
}

impl Verdict {
    /// Whether the device may do it.
    pub const fn is_allowed(self) -> bool {
        match self {
            Self::Allowed | Self::AllowedBy(_) => true,
            Self::DeniedBy(_) | Self::NotAllowed => false,
        }
    }
}

/// Why statements are no policy. Indexes count from 0.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    /// Over [`Statements::COUNT_MAX`].
    #[error(
        "a policy can have at most {} statements, not {count}",
        Statements::COUNT_MAX
    )]
    Count {
        /// How many there are.
        count: usize,
    },
    /// Over [`Statements::JSON_BYTES_MAX`].
    #[error(
        "the statements can have at most {} bytes of JSON, not {bytes}",
        Statements::JSON_BYTES_MAX
    )]
    Size {
        /// How many they have.
        bytes: usize,
    },
    /// A statement is about nothing.
    #[error("a statement needs at least one action")]
    NoAction {
        /// Which one.
        statement: usize,
    },
    /// `connect` beside another action.
    #[error("a `connect` statement cannot have other actions")]
    ConnectAlone {
        /// Which one.
        statement: usize,
    },
    /// None, or over [`Statements::TOPICS_MAX`].
    #[error(
        "a statement needs 1 to {} topics, not {count}",
        Statements::TOPICS_MAX
    )]
    TopicCount {
        /// Which one.
        statement: usize,
        /// How many it names.
        count: usize,
    },
    /// One of its topics is no filter.
    #[error("{fault}")]
    Topic {
        /// Which statement.
        statement: usize,
        /// Which of its topics.
        topic: usize,
        /// What is wrong with it.
        fault: TopicFault,
    },
}

impl Policy {
    /// Whether a device may do this with every topic of `topics`, a topic name or filter.
    pub fn allows(
        &self,
        action: Action,
        username: &DeviceUsername,
        client_id: &[u8],
        topics: &[u8],
    ) -> bool {
        self.judge(action, username, client_id, topics).is_allowed()
    }

    /// The same, and which statement decides. To connect, `topics` means nothing.
    pub fn judge(
        &self,
        action: Action,
        username: &DeviceUsername,
        client_id: &[u8],
        topics: &[u8],
    ) -> Verdict {
        match self {
            Self::AllowAll => Verdict::Allowed,
            Self::Shared(_) => Verdict::NotAllowed,
            Self::Statements(statements) => statements.judge(action, username, client_id, topics),
        }
    }

    /// Judges a subscription whose messages are checked one by one, as the setting `wide_subscriptions` allows it. An
    /// allowed filter must share topics with it, and no denied filter may take in all of those.
    pub fn judge_filtered(
        &self,
        username: &DeviceUsername,
        client_id: &[u8],
        filter: &[u8],
    ) -> Verdict {
        match self {
            Self::AllowAll => Verdict::Allowed,
            Self::Shared(_) => Verdict::NotAllowed,
            Self::Statements(statements) => statements.judge_filtered(username, client_id, filter),
        }
    }

    /// Whether some client identifier may connect: no statement denies it for all.
    pub fn allows_connect(&self) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Shared(_) => false,
            Self::Statements(statements) => statements.allows_connect(),
        }
    }

    /// The policy with the statements of the shared policy that it names. `find` returns these. A policy that is not
    /// found allows nothing.
    #[must_use]
    pub fn resolved(&self, find: impl FnOnce(ObjectId) -> Option<Statements>) -> Self {
        match self {
            Self::AllowAll | Self::Statements(_) => self.clone(),
            Self::Shared(id) => Self::Statements(find(*id).unwrap_or_default()),
        }
    }

    /// Whether some device of the credential may publish to a topic, as `action` says: asked of messages that are
    /// kept, with which only the credential stands. `username` is `None` for devices without a credential, which a token
    /// issuer or a certificate authority names: then it is enough if any name would be allowed.
    pub fn allows_publisher(
        &self,
        action: Action,
        username: Option<&DeviceUsername>,
        topic: &[u8],
    ) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Shared(_) => false,
            Self::Statements(statements) => {
                let known = username.map(|name| name.as_str().as_bytes());
                let mut allowed = statements.topics(Effect::Allow, action);
                allowed.any(|filter| {
                    let username = known.or_else(|| topics::username_in(filter, topic));
                    let client_id = topics::client_id_in(filter, topic);
                    let variables = Variables {
                        username,
                        client_id,
                    };
                    covers(filter, &variables, topic) && !statements.deny(action, &variables, topic)
                })
            }
        }
    }
}

impl Statements {
    /// Statements of one policy.
    pub const COUNT_MAX: usize = 16;
    /// Topics of one statement.
    pub const TOPICS_MAX: usize = 16;
    /// Bytes of them all as JSON without white space. Policies by the million are pushed and stored,
    /// and some 65,000 are in a node's memory.
    pub const JSON_BYTES_MAX: usize = 1_024;

    /// Each of them.
    pub fn as_slice(&self) -> &[Statement] {
        &self.0
    }

    /// See [`Policy::judge`].
    pub fn judge(
        &self,
        action: Action,
        username: &DeviceUsername,
        client_id: &[u8],
        topics: &[u8],
    ) -> Verdict {
        let variables = Variables {
            username: Some(username.as_str().as_bytes()),
            client_id: Some(client_id),
        };
        if action == Action::Connect {
            return self.judge_connect(&variables, client_id);
        }
        let any = |one: &Statement, fits: fn(&[u8], &Variables<'_>, &[u8]) -> bool| {
            let mut filters = one.topics.iter().map(String::as_bytes);
            filters.any(|filter| fits(filter, &variables, topics))
        };
        let allowed = self.find(Effect::Allow, action, |one| any(one, covers));
        let Some(allowed) = allowed else {
            return Verdict::NotAllowed;
        };
        let denied = self.find(Effect::Deny, action, |one| any(one, overlaps));
        denied.map_or(Verdict::AllowedBy(allowed), Verdict::DeniedBy)
    }

    /// See [`Policy::judge_filtered`].
    pub fn judge_filtered(
        &self,
        username: &DeviceUsername,
        client_id: &[u8],
        filter: &[u8],
    ) -> Verdict {
        let variables = Variables {
            username: Some(username.as_str().as_bytes()),
            client_id: Some(client_id),
        };
        let denies_all = |one: &Statement, topics: &Intersection<'_>| {
            let mut denied = one.topics.iter();
            denied.any(|denied| topics.is_denied_by(denied.as_bytes(), &variables))
        };
        let mut verdict = Verdict::NotAllowed;
        for (at, one) in self.0.iter().enumerate() {
            if one.effect != Effect::Allow || !one.is_about(Action::Subscribe) {
                continue;
            }
            let allowed = one.topics.iter().map(String::as_bytes);
            for topics in
                allowed.filter_map(|allowed| Intersection::of(allowed, &variables, filter))
            {
                let fits = |one: &Statement| denies_all(one, &topics);
                match self.find(Effect::Deny, Action::Subscribe, fits) {
                    None => return Verdict::AllowedBy(at),
                    Some(denied) => verdict = Verdict::DeniedBy(denied),
                }
            }
        }
        verdict
    }

    /// See [`Policy::allows_connect`].
    pub fn allows_connect(&self) -> bool {
        let is_for_all = |one: &Statement| one.topics.is_empty();
        self.find(Effect::Deny, Action::Connect, is_for_all)
            .is_none()
    }

    /// Whether a `connect` statement has client identifiers.
    pub fn names_client_ids(&self) -> bool {
        let mut statements = self.0.iter();
        statements.any(|one| one.is_about(Action::Connect) && !one.topics.is_empty())
    }

    fn judge_connect(&self, variables: &Variables<'_>, client_id: &[u8]) -> Verdict {
        let find = |effect, fits: fn(&[u8], &Variables<'_>, &[u8]) -> bool| {
            self.find(effect, Action::Connect, |one| {
                let mut filters = one.topics.iter().map(String::as_bytes);
                one.topics.is_empty() || filters.any(|filter| fits(filter, variables, client_id))
            })
        };
        if let Some(denied) = find(Effect::Deny, overlaps) {
            return Verdict::DeniedBy(denied);
        }
        if self.topics(Effect::Allow, Action::Connect).next().is_none() {
            return Verdict::Allowed;
        }
        find(Effect::Allow, covers).map_or(Verdict::NotAllowed, Verdict::AllowedBy)
    }

    /// The index of the first statement with this effect that is about the action and fits.
    fn find(
        &self,
        effect: Effect,
        action: Action,
        fits: impl Fn(&Statement) -> bool,
    ) -> Option<usize> {
        let is_meant = |one: &Statement| one.effect == effect && one.is_about(action) && fits(one);
        self.0.iter().position(is_meant)
    }

    /// Whether something is denied with a topic of `topics`.
    fn deny(&self, action: Action, variables: &Variables<'_>, topics: &[u8]) -> bool {
        let mut denied = self.topics(Effect::Deny, action);
        denied.any(|filter| overlaps(filter, variables, topics))
    }

    fn topics(&self, effect: Effect, action: Action) -> impl Iterator<Item = &[u8]> {
        let statements = self.0.iter();
        statements
            .filter(move |one| one.effect == effect && one.is_about(action))
            .flat_map(|one| one.topics.iter().map(String::as_bytes))
    }
}

impl Default for Statements {
    /// None: nothing is allowed but to connect.
    fn default() -> Self {
        Self(Arc::new([]))
    }
}

impl Statement {
    fn is_about(&self, action: Action) -> bool {
        self.actions.iter().any(|named| named.includes(action))
    }
}

impl Action {
    /// Whether a statement that names this action is about `other` too.
    fn includes(self, other: Self) -> bool {
        let wider = match other {
            Self::PublishRetained | Self::Will => Self::Publish,
            Self::SubscribeShared => Self::Subscribe,
            Self::Publish | Self::Subscribe | Self::Connect => other,
        };
        self == other || self == wider
    }
}

impl TryFrom<Vec<Statement>> for Statements {
    type Error = PolicyError;

    fn try_from(statements: Vec<Statement>) -> Result<Self, PolicyError> {
        let count = statements.len();
        if count > Self::COUNT_MAX {
            return Err(PolicyError::Count { count });
        }
        for (at, statement) in statements.iter().enumerate() {
            check_statement(at, statement)?;
        }
        // Serialising these types cannot fail: they hold texts and words.
        let bytes = serde_json::to_vec(&statements).map_or(usize::MAX, |json| json.len());
        if bytes > Self::JSON_BYTES_MAX {
            return Err(PolicyError::Size { bytes });
        }
        Ok(Self(statements.into()))
    }
}

fn check_statement(statement: usize, given: &Statement) -> Result<(), PolicyError> {
    if given.actions.is_empty() {
        return Err(PolicyError::NoAction { statement });
    }
    let count = given.topics.len();
    let is_connect = given.actions.contains(&Action::Connect);
    if is_connect && given.actions.len() > 1 {
        return Err(PolicyError::ConnectAlone { statement });
    }
    if (count == 0 && !is_connect) || count > Statements::TOPICS_MAX {
        return Err(PolicyError::TopicCount { statement, count });
    }
    for (topic, text) in given.topics.iter().enumerate() {
        topics::check(text).map_err(|fault| PolicyError::Topic {
            statement,
            topic,
            fault,
        })?;
    }
    Ok(())
}
