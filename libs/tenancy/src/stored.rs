//! Requests to nodes about what a tenant has stored: retained messages, queues, and the receivers of a topic.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};

use crate::client_state::client_order;
use crate::queues::{QueueName, QueueSummary};

/// Bytes of each payload in a list.
pub const LISTED_PAYLOAD_BYTES_MAX: usize = 1_024;
/// Bytes of the payload that one request for a single message returns.
pub const PAYLOAD_PART_BYTES_MAX: usize = 256 * 1_024;
/// Bytes of a message's properties up to which they are shown.
pub const PROPERTIES_BYTES_MAX: usize = 32 * 1_024;
/// Bytes of the messages of one page as JSON.
pub const PAGE_BYTES_MAX: usize = 512 * 1_024;
/// Messages that one request purges or drops.
pub const REMOVED_MAX: usize = 1_000;
/// Receivers that are named. The others are only counted.
pub const LISTED_RECEIVERS_MAX: usize = 100;

/// What a node is to do. A node that does not serve the tenant responds with
/// [`NodeResponse::Absent`](crate::NodeResponse::Absent).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum StoredRequest {
    /// Tell the next retained messages that a filter matches: [`StoredResponse::Retained`].
    ListRetained {
        /// The topic filter.
        filter: String,
        /// The `next` of the page before.
        from: Option<String>,
        /// How many at most.
        limit: u32,
    },
    /// Tell the next levels that follow a prefix in the topics of retained messages: [`StoredResponse::RetainedLevels`].
    ListRetainedLevels {
        /// Whole levels, each with its `/`. Empty for the first levels.
        prefix: String,
        /// The `next` of the page before.
        from: Option<String>,
        /// How many at most.
        limit: u32,
    },
    /// Tell the retained message of one topic: [`StoredResponse::Retained`], with this message or without any.
    GetRetained {
        /// The topic.
        topic: String,
        /// The first byte of the payload that is wanted.
        offset: u32,
    },
    /// Clear up to [`REMOVED_MAX`] topics that a filter matches, and tell no subscriber: [`StoredResponse::Purged`].
    PurgeRetained {
        /// The topic filter.
        filter: String,
        /// The `next` of the response before.
        from: Option<String>,
        /// Only count them.
        dry_run: bool,
    },
    /// Tell the next messages in a client's queue: [`StoredResponse::Queue`] or [`StoredResponse::NoSession`].
    ListQueue {
        /// The client.
        client_id: String,
        /// The first sequence number that is wanted.
        from: u64,
        /// How many at most.
        limit: u32,
    },
    /// Tell the next queues that are not empty: [`StoredResponse::Queues`].
    ListQueues {
        /// The `next` of the page before.
        after: Option<String>,
        /// How many at most.
        limit: u32,
    },
    /// Tell the next messages in any queue, each with up to [`PAYLOAD_PART_BYTES_MAX`] of its payload:
    /// [`StoredResponse::QueueEntries`] or [`StoredResponse::NoSession`].
    ReadQueue {
        /// Which one.
        queue: QueueName,
        /// The first sequence number that is wanted.
        from: u64,
        /// How many at most.
        limit: u32,
        /// The first byte of each payload that is wanted.
        offset: u32,
    },
    /// Drop up to [`REMOVED_MAX`] of the oldest messages in a client's queue: [`StoredResponse::Dropped`] or
    /// [`StoredResponse::NoSession`].
    DropQueued {
        /// The client.
        client_id: String,
        /// The last sequence number to drop. `None`: that of the newest message.
        through: Option<u64>,
    },
    /// Tell whose subscriptions match a topic: [`StoredResponse::Receivers`].
    Receivers {
        /// The topic.
        topic: String,
        /// Only this client.
        client_id: Option<String>,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// The result of a [`StoredRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum StoredResponse {
    /// Retained messages, sorted level by level with shorter levels first.
    Retained {
        /// There may be none, although there is a next page.
        messages: Vec<MessageExcerpt>,
        /// The topic at which the next page begins.
        next: Option<String>,
    },
    /// Levels of topics, shorter ones first.
    RetainedLevels {
        /// There may be none, although there is a next page.
        levels: Vec<TopicLevel>,
        /// The level at which the next page begins.
        next: Option<String>,
    },
    /// Topics were cleared, or counted.
    Purged {
        /// How many.
        count: u32,
        /// The topic at which the next request goes on.
        next: Option<String>,
    },
    /// Messages of a queue, the oldest first.
    Queue {
        /// Each with its sequence number. There may be none, although there is a next page.
        messages: Vec<(u64, MessageExcerpt)>,
        /// The sequence number at which the next page begins.
        next: Option<u64>,
    },
    /// Queues that are not empty.
    Queues {
        /// There may be none, although there is a next page.
        queues: Vec<QueueSummary>,
        /// The position after which the next page begins. Only nodes can read it.
        next: Option<String>,
    },
    /// The response to [`StoredRequest::ReadQueue`], the oldest message first.
    QueueEntries {
        /// There may be none, although there is a next page.
        entries: Vec<QueueEntry>,
        /// The sequence number at which the next page begins.
        next: Option<u64>,
    },
    /// Messages of a queue were dropped.
    Dropped {
        /// How many.
        dropped: u64,
        /// How many the queue still has.
        remaining: u64,
        /// Some of these were to be dropped too.
        more: bool,
    },
    /// The receivers that the node knows of.
    Receivers(NodeReceivers),
    /// The client has no stored session.
    NoSession,
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// One level in the tree of a tenant's retained topics.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicLevel {
    /// The text of the level. It may be empty.
    pub name: String,
    /// The topic that ends with this level has a message.
    pub has_message: bool,
    /// Longer topics have messages.
    pub has_children: bool,
}

/// A stored message with a part of its payload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageExcerpt {
    /// Its topic.
    pub topic: String,
    /// Its QoS. In a queue: that of the delivery.
    pub qos: u8,
    /// Bytes of the whole payload.
    pub size: u64,
    /// The part that was asked for.
    pub payload: ShownBytes,
    /// Where the rest of the payload begins, if there is a rest.
    pub next_offset: Option<u64>,
    /// It is the same in every response, and another one for the next message in its place.
    pub version: u64,
    /// When it was stored, in Unix milliseconds.
    pub stored_at_ms: u64,
    /// When it expires, in Unix milliseconds. `None`: never.
    pub expires_at_ms: Option<u64>,
    /// `None`: they have more than [`PROPERTIES_BYTES_MAX`] bytes.
    pub properties: Option<ShownProperties>,
}

/// A message in a queue, with a part of its payload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueEntry {
    /// Its number in the queue.
    pub sequence: u64,
    /// The message.
    pub message: MessageExcerpt,
    /// The RETAIN flag of its delivery.
    pub retain: bool,
    /// In a backlog: the text of its [stamp](crate::integration::Stamp). Among dead letters: the value of its last user
    /// property, which says what the letter was. It is here also if the properties are too large to be shown.
    pub note: Option<String>,
}

/// The properties of MQTT 5 that a message has.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ShownProperties {
    /// The Payload Format Indicator is 1.
    pub payload_is_utf8: bool,
    /// Its Content Type.
    pub content_type: Option<String>,
    /// Its Response Topic.
    pub response_topic: Option<String>,
    /// Its Correlation Data.
    pub correlation_data: Option<ShownBytes>,
    /// Its User Properties, as names and values in their order.
    pub user_properties: Vec<(String, String)>,
}

/// Bytes as JSON can hold them. Neither form takes more than twice their number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ShownBytes {
    /// They are UTF-8, and have no control character but tabs and line breaks.
    Text(String),
    /// Any others.
    Base64(String),
}

impl ShownBytes {
    /// All of these bytes.
    pub fn of(bytes: &[u8]) -> Self {
        let text = str::from_utf8(bytes).ok().filter(|text| is_plain(text));
        text.map_or_else(
            || Self::Base64(STANDARD.encode(bytes)),
            |text| Self::Text(text.to_owned()),
        )
    }

    /// The same for bytes that others follow. A text stays one if its last character was cut: that is left out. Also returns
    /// how many bytes are shown.
    pub fn of_part(bytes: &[u8]) -> (Self, usize) {
        let cut = str::from_utf8(bytes)
            .err()
            .filter(|error| error.error_len().is_none());
        let whole = cut.map(|error| error.valid_up_to()).filter(|len| *len > 0);
        match whole.map(|len| (Self::of(&bytes[..len]), len)) {
            Some(text @ (Self::Text(_), _)) => text,
            Some((Self::Base64(_), _)) | None => (Self::of(bytes), bytes.len()),
        }
    }
}

fn is_plain(text: &str) -> bool {
    !text.contains(|c: char| c.is_control() && !matches!(c, '\t' | '\n' | '\r'))
}

/// How many of the first items have at most `bytes_max` bytes as JSON. The first one always counts, so that a list goes on.
pub fn count_within<T: Serialize>(items: &[T], bytes_max: usize) -> usize {
    let mut sum = 0;
    let fitting = items.iter().take_while(|item| {
        // Serialising these types cannot fail: no map has keys that are not text.
        sum += serde_json::to_vec(item).map_or(bytes_max, |json| json.len()) + 1;
        sum <= bytes_max
    });
    fitting.count().max(items.len().min(1))
}

/// The clients whose subscriptions match a topic, as one node knows them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReceivers {
    /// Those with a persistent session. Every node that serves the tenant knows all of them.
    pub persistent: ReceiverList,
    /// Those with a transient session on this node. No other node names them.
    pub transient: ReceiverList,
    /// The shared subscriptions that match and have a member.
    pub groups: u64,
    /// `false`: so many subscriptions match that not all were examined.
    pub is_complete: bool,
}

/// Counts receivers, and names the first ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiverList {
    /// How many are connected.
    pub online: u64,
    /// How many are not.
    pub offline: u64,
    /// At most [`LISTED_RECEIVERS_MAX`], in the order of [`client_order`].
    pub first: Vec<Receiver>,
}

/// A client whose subscriptions match a topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receiver {
    /// Its identifier.
    pub client_id: String,
    /// Whether it is connected.
    pub online: bool,
    /// The highest QoS of those subscriptions.
    pub qos: u8,
    /// One of them is not shared.
    pub direct: bool,
    /// The filters of the shared ones, each with its group.
    pub groups: Vec<String>,
}

impl ReceiverList {
    /// Adds the receiver that comes next in the order of [`client_order`].
    pub fn push(&mut self, receiver: Receiver) {
        self.online += u64::from(receiver.online);
        self.offline += u64::from(!receiver.online);
        if self.first.len() < LISTED_RECEIVERS_MAX {
            self.first.push(receiver);
        }
    }

    /// Joins lists. A client that is in several of them, because it has just changed its node, is named once.
    pub fn merged(lists: impl IntoIterator<Item = Self>) -> Self {
        let (mut all, mut named) = (Self::default(), Vec::new());
        for list in lists {
            // Those that are named are counted below.
            let online = list.first.iter().filter(|one| one.online).count() as u64;
            all.online += list.online.saturating_sub(online);
            all.offline += list
                .offline
                .saturating_sub(list.first.len() as u64 - online);
            named.extend(list.first);
        }
        named.sort_by(|a, b| client_order(&a.client_id).cmp(&client_order(&b.client_id)));
        named.dedup_by(|a, b| a.client_id == b.client_id);
        for receiver in named {
            all.push(receiver);
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{NodeRequestKind, NodeResponse};

    #[test]
    fn the_wire_forms_about_stored_messages_are_golden() {
        for request in [
            r#"{"kind":"list_retained","filter":"f","from":"t","limit":5}"#,
            r#"{"kind":"list_retained_levels","prefix":"a/","from":"b","limit":5}"#,
            r#"{"kind":"get_retained","topic":"t","offset":5}"#,
            r#"{"kind":"purge_retained","filter":"f","from":null,"dry_run":true}"#,
            r#"{"kind":"list_queue","client_id":"c","from":3,"limit":5}"#,
            r#"{"kind":"drop_queued","client_id":"c","through":3}"#,
            r#"{"kind":"receivers","topic":"t","client_id":null}"#,
        ] {
            let text = format!(r#"{{"kind":"stored","request":{request}}}"#);
            let read: NodeRequestKind = serde_json::from_str(&text).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), text);
        }
        let message = r#"{"topic":"t","qos":1,"size":9,"payload":{"text":"p"},"next_offset":1,"version":2,"stored_at_ms":3,"expires_at_ms":4,"properties":{"payload_is_utf8":true,"content_type":"c","response_topic":"r","correlation_data":{"base64":"AA=="},"user_properties":[["n","v"]]}}"#;
        let list = r#"{"online":1,"offline":2,"first":[{"client_id":"c","online":true,"qos":1,"direct":false,"groups":["$share/g/t"]}]}"#;
        for response in [
            &format!(r#"{{"kind":"retained","messages":[{message}],"next":"u"}}"#),
            r#"{"kind":"retained_levels","levels":[{"name":"b","has_message":true,"has_children":false}],"next":"c"}"#,
            r#"{"kind":"purged","count":2,"next":null}"#,
            &format!(r#"{{"kind":"queue","messages":[[7,{message}]],"next":8}}"#),
            r#"{"kind":"dropped","dropped":1,"remaining":2,"more":false}"#,
            &format!(
                r#"{{"kind":"receivers","persistent":{list},"transient":{list},"groups":1,"is_complete":true}}"#
            ),
            r#"{"kind":"no_session"}"#,
        ] {
            let text = format!(r#"{{"kind":"stored","response":{response}}}"#);
            let read: NodeResponse = serde_json::from_str(&text).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), text);
        }
    }

    #[test]
    fn the_wire_forms_about_queues_are_golden() {
        let share = r#"{"of":"share","filter":"$share/g/t","partition":3}"#;
        for text in [
            r#"{"kind":"list_queues","after":"0/c","limit":5}"#,
            r#"{"kind":"read_queue","queue":{"of":"session","client_id":"c"},"from":3,"limit":5,"offset":7}"#,
        ] {
            let read: StoredRequest = serde_json::from_str(text).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), text);
        }
        let message = r#"{"topic":"t","qos":1,"size":1,"payload":{"text":"p"},"next_offset":null,"version":2,"stored_at_ms":3,"expires_at_ms":null,"properties":null}"#;
        for text in [
            format!(
                r#"{{"kind":"queues","queues":[{{"name":{share},"messages":1,"bytes":2,"last_sequence":3}}],"next":"0/c"}}"#
            ),
            format!(
                r#"{{"kind":"queue_entries","entries":[{{"sequence":7,"message":{message},"retain":true,"note":"n"}}],"next":8}}"#
            ),
        ] {
            let read: StoredResponse = serde_json::from_str(&text).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), text);
        }
    }

    #[test]
    fn a_part_is_text_up_to_its_last_whole_character_and_anything_else_is_base64() {
        let text = |text: &str, len| (ShownBytes::Text(text.to_owned()), len);
        let base64 = |text: &str, len| (ShownBytes::Base64(text.to_owned()), len);
        assert_eq!(ShownBytes::of_part("é\n".as_bytes()), text("é\n", 3));
        assert_eq!(ShownBytes::of_part(b"a\xe2\x82"), text("a", 1));
        assert_eq!(ShownBytes::of_part(b"\xe2\x82"), base64("4oI=", 2));
        assert_eq!(ShownBytes::of_part(b"\x00\xe2\x82"), base64("AOKC", 3));
        assert_eq!(ShownBytes::of_part(b"a\xff"), base64("Yf8=", 2));
        assert_eq!(ShownBytes::of_part(b"\x1b[m"), base64("G1tt", 3));
    }

    #[test]
    fn a_page_ends_before_its_bound_but_never_before_its_first_item() {
        let items = ["abc", "\"\"", "d"];
        let counts = [0, 12, 13, 17].map(|bytes_max| count_within(&items, bytes_max));
        assert_eq!(counts, [1, 1, 2, 3]);
        assert_eq!(count_within::<&str>(&[], 0), 0);
    }

    #[test]
    fn merged_lists_count_all_receivers_and_name_the_first_ones_once() {
        let list = |numbers: std::ops::Range<u32>| {
            let mut list = ReceiverList::default();
            for number in numbers {
                list.push(Receiver {
                    client_id: number.to_string(),
                    online: number < 150,
                    qos: 1,
                    direct: true,
                    groups: Vec::new(),
                });
            }
            list
        };
        assert_eq!(
            ReceiverList::merged([list(40..300), list(0..41)]),
            list(0..300)
        );
    }
}
