//! What the broker, the control plane and the workers agree on about an integration: its reserved names, the policy of its
//! managed credential, and the stamp on its messages.
//!
//! Every reserved name contains the integration's id, so an integration that is created again inherits nothing.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::change::CredentialRecord;
use crate::ids::{CredentialId, ObjectId};
use crate::names::{DeviceUsername, ObjectName};
use crate::policy::{Action, Effect, Policy, PolicyError, Statement, Statements};

#[cfg(test)]
mod tests;

/// Consumers of one integration.
pub const CONSUMERS_MAX: u8 = 16;
/// Bytes by which a packet of a managed credential may exceed its tenant's `packet_bytes_max`, in both directions. This is
/// room for the stamp, and for the note on a dead letter.
pub const EXTRA_PACKET_BYTES: u32 = 16 * 1_024;
/// What the user names, client identifiers, groups and dead-letter topics of integrations begin with.
pub const NAME_PREFIX: &str = "$integration-";

/// Characters of an [`ObjectId`].
const ID_LEN: usize = ObjectId::PREFIX.len() + 26;
/// Levels of a filter that a policy keeps at most, if the whole filters do not fit.
const SHORTENED_LEVELS_MAX: usize = 8;

/// Which way the messages of an integration flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// From the tenant to the target.
    Out,
    /// From another broker to the tenant.
    In,
}

/// What the consumers of an outward integration subscribe to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerFilters {
    /// Which integration.
    pub integration: ObjectId,
    /// Its managed credential.
    pub credential: CredentialId,
    /// Its topic filters.
    pub filters: Vec<String>,
    /// It has several consumers, which subscribe in its [group](share_group).
    pub is_shared: bool,
}

/// The user name of an integration's managed credential. The name gives no rights.
pub fn username(name: &ObjectName) -> DeviceUsername {
    DeviceUsername::with_prefix(NAME_PREFIX, name)
}

/// The client identifier of a consumer. Indexes from [`CONSUMERS_MAX`] on are for its further connections.
pub fn consumer_client_id(id: ObjectId, index: u8) -> String {
    format!("{NAME_PREFIX}{id}-{index}")
}

/// The client identifier of the session that stores the dead letters.
pub fn dead_letter_client_id(id: ObjectId) -> String {
    format!("{NAME_PREFIX}{id}-dead-letters")
}

/// Whether this is the [`dead_letter_client_id`] of some integration.
pub fn is_dead_letter_client(client_id: &[u8]) -> bool {
    client_id.ends_with(b"-dead-letters") && owner_of(client_id).is_some()
}

/// The topic of the dead letters. Its first level begins with `$`, so only a filter that names that level matches it.
pub fn dead_letter_topic(id: ObjectId) -> String {
    format!("{NAME_PREFIX}{id}/dead-letters")
}

/// The group of the shared subscriptions of several consumers: `$share/GROUP/FILTER`.
pub fn share_group(id: ObjectId) -> String {
    format!("{NAME_PREFIX}{id}")
}

/// The integration for which a client identifier, a group, a topic or a filter is reserved.
#[inline]
pub fn owner_of(name: &[u8]) -> Option<ObjectId> {
    id_at_start(name.strip_prefix(NAME_PREFIX.as_bytes())?)
}

fn id_at_start(text: &[u8]) -> Option<ObjectId> {
    str::from_utf8(text.get(..ID_LEN)?).ok()?.parse().ok()
}

/// The integration that manages a credential.
pub fn manager_of(record: &CredentialRecord) -> Option<ObjectId> {
    record.integration.then(|| named_by(&record.policy))?
}

/// The integration for which [`policy`] has made this one. It means something only for a managed credential.
pub fn named_by(policy: &Policy) -> Option<ObjectId> {
    let Policy::Statements(statements) = policy else {
        return None;
    };
    owner_of(statements.as_slice().first()?.topics.first()?.as_bytes())
}

/// The policy of a managed credential. It allows somewhat more than the filters where a policy cannot express them: a level
/// with a brace becomes `+`, and filters that are too long together lose their last levels.
pub fn policy(
    id: ObjectId,
    filters: &[String],
    direction: Direction,
) -> Result<Policy, PolicyError> {
    let action = match direction {
        Direction::Out => Action::Subscribe,
        Direction::In => Action::Publish,
    };
    let allow = |actions: &[Action], topics: Vec<String>| Statement {
        effect: Effect::Allow,
        actions: actions.to_vec(),
        topics,
    };
    let with_levels = |levels: usize| {
        let topics = filters.iter().map(|filter| covering(filter, levels));
        Statements::try_from(vec![
            allow(
                &[Action::Publish, Action::Subscribe],
                vec![dead_letter_topic(id)],
            ),
            allow(&[action], topics.collect()),
        ])
    };
    let mut statements = with_levels(usize::MAX);
    for levels in (1..=SHORTENED_LEVELS_MAX).rev() {
        if matches!(statements, Err(PolicyError::Size { .. })) {
            statements = with_levels(levels);
        }
    }
    statements.map(Policy::Statements)
}

/// What the managed credential of a deleted integration leaves behind. Nodes remove a backlog only if they have this record,
/// because a restored database may lack an integration that was never deleted. It lets what the integration has published be
/// delivered.
pub fn former_statements(filters: &[String]) -> Result<Statements, PolicyError> {
    let publish = |topics| Statement {
        effect: Effect::Allow,
        actions: vec![Action::Publish],
        topics,
    };
    let most = publish(vec!["#".to_owned()]);
    let uncovered = filters.iter().filter(|filter| filter.starts_with('$'));
    let uncovered = publish(uncovered.map(|filter| covering(filter, 1)).collect());
    let all = match uncovered.topics.is_empty() {
        true => None,
        false => Statements::try_from(vec![most.clone(), uncovered]).ok(),
    };
    all.map_or_else(|| Statements::try_from(vec![most]), Ok)
}

/// A filter without variables that covers `filter`, and names at most so many of its levels.
fn covering(filter: &str, levels_max: usize) -> String {
    let levels = filter.split('/').take(levels_max.saturating_add(1));
    let levels = levels.enumerate().map(|(at, level)| match level {
        _ if at == levels_max => "#",
        // No wildcard covers such a level.
        _ if at == 0 && level.starts_with('$') => level,
        _ if level.contains(['{', '}']) && !level.contains(['+', '#', '\0']) => "+",
        _ => level,
    });
    levels.collect::<Vec<&str>>().join("/")
}

/// What the broker says about a message, in the last user property of each PUBLISH to a managed credential.
///
/// Its text has the id, the time, the bytes of the user name, and then both names: `1f-2-0 1700000000000 3 annphone`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stamp {
    /// Unique within the integration, and the same at each redelivery. It consists of letters, digits and hyphens.
    pub id: String,
    /// When the broker took the message, in Unix milliseconds.
    pub time_ms: u64,
    /// The user name of its publisher.
    pub username: Option<String>,
    /// The client identifier of its publisher.
    pub client_id: Option<String>,
}

/// A text is no [`Stamp`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a stamp: expected an id, a time, a length and the names of the publisher")]
pub struct StampError;

impl Stamp {
    /// The name of the user property.
    pub const PROPERTY: &'static str = "tessera-stamp";
    /// What the id ends in if the message was published at QoS 0, and has waited in the backlog.
    pub const QOS_0_SUFFIX: &'static str = "-q0";

    /// Whether the message was published at QoS 0, although it is delivered at QoS 1 and must be acknowledged.
    pub fn was_qos_0(&self) -> bool {
        self.id.ends_with(Self::QOS_0_SUFFIX)
    }

    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.splitn(4, ' ');
        let id = parts.next().filter(|id| !id.is_empty())?;
        let time_ms = parts.next()?.parse().ok()?;
        let username_len = parts.next()?.parse().ok()?;
        let (username, client_id) = parts.next()?.split_at_checked(username_len)?;
        let known = |name: &str| (!name.is_empty()).then(|| name.to_owned());
        Some(Self {
            id: id.to_owned(),
            time_ms,
            username: known(username),
            client_id: known(client_id),
        })
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, time_ms, .. } = self;
        let username = self.username.as_deref().unwrap_or_default();
        let client_id = self.client_id.as_deref().unwrap_or_default();
        write!(f, "{id} {time_ms} {} {username}{client_id}", username.len())
    }
}

impl FromStr for Stamp {
    type Err = StampError;

    fn from_str(text: &str) -> Result<Self, StampError> {
        Self::parse(text).ok_or(StampError)
    }
}

/// What waits for an integration, in the queues of its consumers and of its group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backlog {
    /// Messages that no consumer has acknowledged.
    pub messages: u64,
    /// Their stored size.
    pub bytes: u64,
    /// When the oldest one was stored, in Unix milliseconds.
    pub oldest_ms: Option<u64>,
    /// Messages that were dropped since the integration was created. It falls if a consumer still delivers such a message,
    /// which it had in flight.
    pub dropped: u64,
    /// Messages in the queue of dead letters.
    pub dead_letters: u64,
    /// Messages that consumers have acknowledged, as far as they were counted. Below level 7, none is.
    #[serde(default)]
    pub acknowledged: u64,
    /// Messages that the queue of dead letters has ever taken.
    #[serde(default)]
    pub set_aside: u64,
}
