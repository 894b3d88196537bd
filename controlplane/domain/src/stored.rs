//! The topics and filters by which stored messages are asked for, and what several nodes say of a topic's receivers.

use tessera_mqtt::{TopicFilter, TopicName};
use tessera_tenancy::LISTED_FILTER_LEN_MAX;
use tessera_tenancy::stored::{NodeReceivers, ReceiverList};

/// The longest topic that nodes accept, in bytes.
pub const TOPIC_LEN_MAX: usize = 1_024;

/// Checks a topic name. The error says what is wrong with it.
pub fn check_topic(text: &str) -> Result<(), String> {
    check_len(text, TOPIC_LEN_MAX)?;
    TopicName::try_from(text)
        .map(drop)
        .map_err(|error| error.to_string())
}

/// Checks the beginning of a topic: whole levels, each with its `/`. The error says what is wrong with it.
pub fn check_topic_prefix(text: &str) -> Result<(), String> {
    match text.chars().next_back() {
        None => Ok(()),
        Some('/') => check_topic(text),
        Some(_) => Err("must be empty or end with /".to_owned()),
    }
}

/// Checks a topic filter that is not shared. The error says what is wrong with it.
pub fn check_filter(text: &str) -> Result<(), String> {
    check_len(text, LISTED_FILTER_LEN_MAX)?;
    TopicFilter::try_from(text)
        .map(drop)
        .map_err(|error| error.to_string())
}

fn check_len(text: &str, len_max: usize) -> Result<(), String> {
    if text.len() > len_max {
        return Err(format!(
            "must have at most {len_max} bytes, has {}",
            text.len()
        ));
    }
    Ok(())
}

/// The receivers of a topic in a whole cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AllReceivers {
    /// Each client once.
    pub clients: ReceiverList,
    /// The shared subscriptions that match.
    pub groups: u64,
    /// Whether every node has examined all matching subscriptions.
    pub is_complete: bool,
}

impl AllReceivers {
    /// Each node names all persistent sessions and all groups, but only its own transient sessions.
    pub fn of_nodes(nodes: Vec<NodeReceivers>) -> Self {
        let groups = nodes.iter().map(|node| node.groups).max().unwrap_or(0);
        let is_complete = nodes.iter().all(|node| node.is_complete);
        let lists = nodes
            .into_iter()
            .map(|node| (node.persistent, node.transient));
        let (persistent, transient): (Vec<_>, Vec<_>) = lists.unzip();
        let persistent = persistent
            .into_iter()
            .max_by_key(|list| list.online + list.offline);
        Self {
            clients: ReceiverList::merged(transient.into_iter().chain(persistent)),
            groups,
            is_complete,
        }
    }
}
