//! What a node has counted for a tenant's clients. All times are dates in Unix milliseconds.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::stored::ShownBytes;

/// What one node knows of a client's messages and connections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    /// Its open connection to this node.
    pub connection: Option<ConnectionCounts>,
    /// The will of that connection.
    pub will: Option<WillExcerpt>,
    /// The end of its last connection to this node.
    pub ended: Option<EndedConnection>,
    /// The end of its last connection to any node, if the tenant has an event log.
    pub logged_end: Option<EndedConnection>,
    /// Its denials and drops on this node.
    pub losses: Vec<LossCount>,
}

/// The messages of one connection.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionCounts {
    /// When it began.
    pub connected_ms: u64,
    /// The keep alive that applies. 0: none.
    pub keep_alive_seconds: u16,
    /// Messages from the client, with those that its policy denied.
    pub published: u64,
    /// When the last of them came.
    pub last_published_ms: Option<u64>,
    /// Messages to the client.
    pub delivered: u64,
    /// When the last of them was sent.
    pub last_delivered_ms: Option<u64>,
}

/// How a connection ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndedConnection {
    /// When. The event log does not know that any more once the client is back.
    pub ended_ms: Option<u64>,
    /// Why, by the name that events have for it.
    pub cause: String,
    /// The same in words.
    pub detail: String,
    /// Its messages. The event log does not have them.
    pub counts: Option<ConnectionCounts>,
}

/// A will, with the start of its payload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WillExcerpt {
    /// Its topic.
    pub topic: String,
    /// Its QoS.
    pub qos: u8,
    /// Its RETAIN flag.
    pub retain: bool,
    /// Its Will Delay Interval.
    pub delay_seconds: u32,
    /// The length of the whole payload.
    pub size: u64,
    /// At most [`WillExcerpt::PAYLOAD_BYTES_MAX`] bytes, and only on request.
    pub payload: Option<ShownBytes>,
}

impl WillExcerpt {
    /// Bytes of the payload that are shown.
    pub const PAYLOAD_BYTES_MAX: usize = 1_024;
}

/// What was denied or dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LossKind {
    /// A message from the client was refused.
    Publish,
    /// A subscription was refused.
    Subscribe,
    /// An accepted message was dropped.
    Delivery,
}

impl LossKind {
    /// The word as it stands in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Publish => "publish",
            Self::Subscribe => "subscribe",
            Self::Delivery => "delivery",
        }
    }
}

/// How often something was denied or dropped for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LossCount {
    /// What.
    pub kind: LossKind,
    /// A name for programs.
    pub reason: String,
    /// The reason in words.
    pub detail: String,
    /// How often.
    pub count: u64,
    /// The first time that is counted.
    pub first_ms: u64,
    /// The last time.
    pub last_ms: u64,
    /// The client of the last time, if the node knew it.
    pub client_id: Option<String>,
    /// The topic or topic filter of the last time, if the node knew it.
    pub topic: Option<String>,
}

/// The denials and drops of a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LossCounts {
    /// At most [`LossCounts::LEN_MAX`], the latest first.
    pub counts: Vec<LossCount>,
    /// Whether older ones are left out.
    pub is_truncated: bool,
}

impl LossCounts {
    /// Counts in one response. So many fit, also with the longest names.
    pub const LEN_MAX: usize = 200;

    /// Adds up the counts with the same reason, and keeps the latest. `by_client`: each client keeps counts of its own.
    pub fn sum(counts: impl IntoIterator<Item = LossCount>, by_client: bool) -> Self {
        let mut latest_first = Vec::from_iter(counts);
        latest_first.sort_by_key(|count| Reverse(count.last_ms));
        let (mut counts, mut places) = (Vec::<LossCount>::new(), BTreeMap::new());
        for count in latest_first {
            let client = count.client_id.clone().filter(|_| by_client);
            let key = (client, count.kind, count.reason.clone());
            let place = *places.entry(key).or_insert(counts.len());
            match counts.get_mut(place) {
                None => counts.push(count),
                Some(sum) => {
                    sum.count = sum.count.saturating_add(count.count);
                    sum.first_ms = sum.first_ms.min(count.first_ms);
                }
            }
        }
        let is_truncated = counts.len() > Self::LEN_MAX;
        counts.truncate(Self::LEN_MAX);
        Self {
            counts,
            is_truncated,
        }
    }
}
