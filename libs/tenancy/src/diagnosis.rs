//! Requests to nodes that help to find out why a message did not arrive: the inspection of a client, the preview of a policy,
//! and traces.
//!
//! Nodes report facts. The control plane judges them.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::client_activity::{Activity, LossCounts};
use crate::client_list::{ClientListing, ClientQuery};
use crate::client_state::ClientState;
use crate::ids::{NodeRequestId, ObjectId};
use crate::names::DeviceUsername;
use crate::policy::{Action, NamedValues, Policy, Statements};

/// What a node is to find out. Every node responds, also one that does not serve the tenant: logins are refused on any node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DiagnosisRequest {
    /// What decides whether a client gets the messages of a topic: [`DiagnosisResponse::Inspection`].
    Inspect {
        /// The receiver.
        client_id: String,
        /// The topic name.
        topic: String,
    },
    /// What other statements of a shared policy would do to the node's connections: [`DiagnosisResponse::Preview`].
    Preview {
        /// The shared policy.
        policy: ObjectId,
        /// What it would say.
        statements: Statements,
    },
    /// The records of a trace since the last request: [`DiagnosisResponse::Trace`]. The first request starts the trace.
    Trace {
        /// The same in all requests of one trace.
        trace: NodeRequestId,
        /// What it shows.
        subject: TraceSubject,
    },
    /// A page of a sorted or searched list of clients: [`DiagnosisResponse::Clients`].
    Clients {
        /// Which page of which list.
        query: ClientQuery,
    },
    /// What the node has counted for a client: [`DiagnosisResponse::Activity`].
    Activity {
        /// Its identifier.
        client_id: String,
        /// Whether the caller may see the payload of its will.
        with_payload: bool,
    },
    /// The tenant's denials and drops: [`DiagnosisResponse::Losses`].
    Losses {
        /// Whether each client has counts of its own.
        by_client: bool,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// What a node has found out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DiagnosisResponse {
    /// The facts about a client and a topic.
    Inspection(Box<Inspection>),
    /// The effects of a policy.
    Preview(Preview),
    /// Records of a trace.
    Trace(TracePage),
    /// Clients that match a query.
    Clients {
        /// The node's share of them.
        listing: ClientListing,
    },
    /// The messages and connections of a client.
    Activity(Box<Activity>),
    /// Denials and drops.
    Losses(LossCounts),
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// What one node knows about a client and a topic.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inspection {
    /// Whether the node has the tenant's data. If not, it knows only `drops`.
    pub is_serving: bool,
    /// `None`: the client is not connected to this node, and has no stored session.
    pub client: Option<InspectedClient>,
    /// How its last connection ended, if the event log remembers that.
    pub last_connection: Option<LastConnection>,
    /// Whether the topic has a retained message.
    pub is_retained: bool,
    /// A sample of the tenant's last drops on this node, the oldest first.
    pub drops: Vec<RecentDrop>,
    /// The last connections on this node that ended abnormally: those of the client, and those of others whose PUBLISH ended them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub broken_connections: Vec<BrokenConnection>,
    /// The oldest message in the client's stored queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_queued: Option<FirstQueued>,
}

/// A connection that was lost, that the server has ended, or that has left a message unacknowledged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokenConnection {
    /// Its client identifier.
    pub client_id: String,
    /// Its user name.
    pub username: String,
    /// When it ended, in Unix milliseconds.
    pub ended_ms: u64,
    /// How long it lasted.
    pub lasted_seconds: u64,
    /// Why it ended, by the name that events have for it.
    pub cause: String,
    /// The same in words.
    pub detail: String,
    /// Whether the server has ended it because of a message that the client published.
    pub is_publish_refused: bool,
    /// The topic of that message, if the node had read it.
    pub topic: Option<String>,
    /// The sequence number of the first queued message that it was sent, and did not acknowledge.
    pub unacknowledged: Option<u64>,
}

/// The oldest message in a stored queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstQueued {
    /// Its sequence number.
    pub sequence: u64,
    /// Its topic.
    pub topic: String,
    /// The length of its payload.
    pub payload_bytes: u64,
}

/// A client that is connected or has a stored session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InspectedClient {
    /// What lists of clients show of it.
    pub state: ClientState,
    /// `None`: it is offline, and its session does not belong to a credential that exists.
    pub rights: Option<ClientRights>,
    /// Some of its subscriptions that match the topic: those that are not shared first, then by falling QoS.
    pub matching: Vec<MatchingSubscription>,
    /// Of its other subscriptions, the filter that comes nearest to the topic.
    pub nearest: Option<String>,
    /// Whether all of its subscriptions were examined.
    pub is_complete: bool,
    /// Bytes in its stored queue.
    pub queued_bytes: u64,
    /// It is connected here, and must acknowledge a message before it gets another one of QoS 1 or 2.
    pub is_window_full: bool,
    /// It is connected here, and has not read what was written for it. Messages of QoS 0 are dropped.
    pub is_outbox_full: bool,
}

/// What a client may do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientRights {
    /// What `{username}` stands for.
    pub username: DeviceUsername,
    /// The policy of its login, with the statements of a shared policy in their place.
    pub policy: Policy,
    /// The policy of its token, which must allow it too.
    pub token_policy: Option<Policy>,
    /// The labels that `policy` uses. They are not filled in, because the statements could then exceed their bound.
    #[serde(default, skip_serializing_if = "NamedValues::is_empty")]
    pub labels: NamedValues,
    /// The claims that it uses.
    #[serde(default, skip_serializing_if = "NamedValues::is_empty")]
    pub claims: NamedValues,
}

/// A subscription whose filter matches a topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MatchingSubscription {
    /// The topic filter, with the name of the group if it is shared.
    pub filter: String,
    /// The maximum QoS.
    pub qos: u8,
    /// Whether it leaves out the client's own messages.
    pub no_local: bool,
    /// Who else has it.
    pub sharing: Sharing,
}

/// Whether a subscription is shared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sharing {
    /// It is not.
    Own,
    /// Its group has so many members, the client among them.
    Members(u32),
    /// It is, and the topic has too many receivers to count the members.
    Uncounted,
}

/// The last connection of a client that is offline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastConnection {
    /// When it ended, in Unix milliseconds.
    pub ended_ms: u64,
    /// Its user name.
    pub username: Option<String>,
    /// Where it came from.
    pub address: Option<IpAddr>,
    /// Why it ended, by the name that events have for it.
    pub cause: String,
}

/// A message that a node has dropped or refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecentDrop {
    /// When, in Unix milliseconds.
    pub at_ms: u64,
    /// Whether the publisher was refused. Otherwise one receiver did not get the message.
    pub is_refusal: bool,
    /// That publisher or receiver, if the node knows it.
    pub client_id: Option<String>,
    /// The topic of the message, if the node still had it.
    pub topic: Option<String>,
    /// A name for programs.
    pub reason: String,
    /// The reason in words.
    pub detail: String,
}

/// What other statements of a shared policy would do to connections. Each connection counts for its gravest effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    /// Connections that use the policy, and were judged.
    pub examined: u64,
    /// Among them, those with [`PreviewEffect::Disconnected`].
    pub disconnected: u64,
    /// Those with [`PreviewEffect::Refused`].
    pub refused: u64,
    /// Those with [`PreviewEffect::Filtered`].
    pub filtered: u64,
    /// Connections that use the policy or may use it, and were not judged.
    pub not_examined: u64,
    /// At most [`Preview::EXAMPLES_MAX`], the gravest first.
    pub examples: Vec<PreviewExample>,
    /// What it would do to the queues of sessions. Only the node that leads the tenant's sessions judges them.
    #[serde(default)]
    pub queues: QueuesPreview,
}

/// What other statements of a shared policy would do to the queues of the sessions that use it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct QueuesPreview {
    /// Whether all queued messages were judged.
    pub is_complete: bool,
    /// Messages that their readers would not be allowed to get.
    pub denied: u64,
}

impl Preview {
    /// Examples of one preview.
    pub const EXAMPLES_MAX: usize = 20;

    /// Counts a connection that was judged. `None`: nothing would change for it.
    pub fn count(&mut self, example: Option<PreviewExample>) {
        self.examined += 1;
        let Some(example) = example else { return };
        match example.effect {
            PreviewEffect::Disconnected => self.disconnected += 1,
            PreviewEffect::Refused => self.refused += 1,
            PreviewEffect::Filtered => self.filtered += 1,
        }
        self.add_example(example);
    }

    /// Adds the preview of another node.
    pub fn merge(&mut self, other: Self) {
        for (sum, more) in [
            (&mut self.examined, other.examined),
            (&mut self.disconnected, other.disconnected),
            (&mut self.refused, other.refused),
            (&mut self.filtered, other.filtered),
            (&mut self.not_examined, other.not_examined),
        ] {
            *sum = sum.saturating_add(more);
        }
        self.queues = self.queues.max(other.queues);
        for example in other.examples {
            self.add_example(example);
        }
    }

    fn add_example(&mut self, new: PreviewExample) {
        let is_before =
            |old: &PreviewExample| (old.effect, &old.client_id) <= (new.effect, &new.client_id);
        let at = self.examples.partition_point(is_before);
        self.examples.insert(at, new);
        self.examples.truncate(Self::EXAMPLES_MAX);
    }
}

/// A connection that a policy would affect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewExample {
    /// Its client identifier.
    pub client_id: String,
    /// Its user name.
    pub username: String,
    /// What would happen.
    pub effect: PreviewEffect,
    /// What the policy would not allow.
    pub action: Action,
    /// The topic or topic filter of that action. `None` for [`Action::Connect`].
    pub topic: Option<String>,
}

/// What a policy would do to a connection, the gravest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PreviewEffect {
    /// It would end, because the client may not connect or may not keep a subscription.
    Disconnected,
    /// Its next message would be refused if it had the same topic as its last one.
    Refused,
    /// One of its subscriptions would get only a part of what it matches, or nothing.
    Filtered,
}

impl PreviewEffect {
    /// The word as it stands in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Disconnected => "disconnected",
            Self::Refused => "refused",
            Self::Filtered => "filtered",
        }
    }
}

/// What a trace shows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TraceSubject {
    /// Everything about the client with this identifier.
    ClientId(String),
    /// The messages whose topics match this filter.
    Filter(String),
}

/// What a trace has recorded on one node since the last request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracePage {
    /// When the trace began on this node, in Unix milliseconds. It changes if the node has forgotten the trace meanwhile.
    pub began_ms: u64,
    /// How many records there were since then, also those that were skipped. So the control plane can count what it lacks,
    /// also after a lost response.
    pub total: u64,
    /// The oldest first.
    pub records: Vec<NodeTraceRecord>,
}

/// One thing that happened on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeTraceRecord {
    /// When, in Unix milliseconds.
    pub at_ms: u64,
    /// What.
    pub kind: TraceKind,
    /// The client, if the node knows it.
    pub client_id: Option<String>,
    /// The type of the packet, such as `PUBLISH`.
    pub packet: Option<String>,
    /// Its packet identifier.
    pub packet_id: Option<u16>,
    /// The topic of its message.
    pub topic: Option<String>,
    /// The rest of its message.
    pub message: Option<TracedMessage>,
    /// Why something was refused, dropped or closed: a name for programs.
    pub reason: Option<String>,
    /// What else there is to say, for people.
    pub detail: String,
}

/// The kinds of [`NodeTraceRecord`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TraceKind {
    /// A packet came from the client.
    Received,
    /// A packet was written to it.
    Sent,
    /// Its login, connection or message was refused.
    Refused,
    /// A message was dropped.
    Dropped,
    /// Its connection has ended.
    Closed,
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

impl TraceKind {
    /// The word as it stands in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Received => "received",
            Self::Sent => "sent",
            Self::Refused => "refused",
            Self::Dropped => "dropped",
            Self::Closed => "closed",
            Self::Unknown => "unknown",
        }
    }
}

/// The message of a traced PUBLISH.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedMessage {
    /// Its QoS.
    pub qos: u8,
    /// Its RETAIN flag.
    pub retain: bool,
    /// The first [`TracedMessage::PAYLOAD_BYTES_MAX`] bytes of its payload.
    pub payload: Vec<u8>,
    /// The length of the whole payload.
    pub payload_bytes: u64,
}

impl TracedMessage {
    /// Bytes of a payload that a trace shows.
    pub const PAYLOAD_BYTES_MAX: usize = 256;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node_request::{NodeRequestKind, NodeResponse};

    #[test]
    fn the_wire_form_of_requests_is_golden() {
        let (policy, trace) = (
            ObjectId::from_bytes([1; 16]),
            NodeRequestId::from_bytes([2; 16]),
        );
        for request in [
            r#"{"kind":"inspect","client_id":"c","topic":"t"}"#.to_owned(),
            r#"{"kind":"activity","client_id":"c","with_payload":true}"#.to_owned(),
            r#"{"kind":"losses","by_client":true}"#.to_owned(),
            concat!(
                r#"{"kind":"clients","query":{"order":"longest_queue","after":["c",3],"limit":5,"#,
                r#""online":true,"username":"u","prefix":"p","text":"t"}}"#
            )
            .to_owned(),
            format!(r#"{{"kind":"preview","policy":"{policy}","statements":[]}}"#),
            format!(r#"{{"kind":"trace","trace":"{trace}","subject":{{"client_id":"c"}}}}"#),
            format!(r#"{{"kind":"trace","trace":"{trace}","subject":{{"filter":"a/+"}}}}"#),
        ] {
            let golden = format!(r#"{{"kind":"diagnosis","request":{request}}}"#);
            let read: NodeRequestKind = serde_json::from_str(&golden).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), golden);
        }
    }

    #[test]
    fn the_wire_form_of_responses_is_golden() {
        let inspection = concat!(
            r#"{"kind":"inspection","is_serving":true,"client":{"state":{"client_id":"c","username":"u","#,
            r#""presence":{"is":"elsewhere","node":9},"session_expiry_seconds":60,"subscriptions":2,"queued_messages":3},"#,
            r#""rights":{"username":"u","policy":"allow_all","token_policy":null},"matching":["#,
            r#"{"filter":"t","qos":1,"no_local":false,"sharing":"own"},"#,
            r#"{"filter":"$share/g/t","qos":0,"no_local":false,"sharing":{"members":2}}],"#,
            r#""nearest":"T","is_complete":true,"queued_bytes":4,"is_window_full":false,"is_outbox_full":false},"#,
            r#""last_connection":{"ended_ms":5,"username":"u","address":"192.0.2.7","cause":"banned"},"is_retained":false,"#,
            r#""drops":[{"at_ms":6,"is_refusal":false,"client_id":"c","topic":null,"reason":"expired","detail":"d"}]}"#,
        );
        let preview = concat!(
            r#"{"kind":"preview","examined":5,"disconnected":1,"refused":2,"filtered":0,"not_examined":3,"examples":["#,
            r#"{"client_id":"c","username":"u","effect":"disconnected","action":"connect","topic":null}],"#,
            r#""queues":{"is_complete":true,"denied":4}}"#,
        );
        let trace = concat!(
            r#"{"kind":"trace","began_ms":1,"total":2,"records":[{"at_ms":3,"kind":"sent","client_id":"c","#,
            r#""packet":"PUBLISH","packet_id":4,"topic":"t","#,
            r#""message":{"qos":1,"retain":false,"payload":[104,105],"payload_bytes":2},"reason":null,"detail":""}]}"#,
        );
        let clients = concat!(
            r#"{"kind":"clients","listing":{"state":"ready","online":{"clients":[],"more":false,"total":1},"#,
            r#""offline":null,"age_ms":2}}"#,
        );
        let activity = concat!(
            r#"{"kind":"activity","connection":{"connected_ms":1,"keep_alive_seconds":2,"published":3,"#,
            r#""last_published_ms":4,"delivered":0,"last_delivered_ms":null},"#,
            r#""will":{"topic":"t","qos":1,"retain":true,"delay_seconds":5,"size":6,"payload":null},"#,
            r#""ended":{"ended_ms":7,"cause":"banned","detail":"d","counts":null},"logged_end":null,"losses":[]}"#,
        );
        let losses = concat!(
            r#"{"kind":"losses","counts":[{"kind":"delivery","reason":"expired","detail":"d","count":1,"#,
            r#""first_ms":2,"last_ms":3,"client_id":"c","topic":null}],"is_truncated":false}"#,
        );
        for response in [inspection, preview, trace, clients, activity, losses] {
            let golden = format!(r#"{{"kind":"diagnosis","response":{response}}}"#);
            let read: NodeResponse = serde_json::from_str(&golden).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), golden);
        }
    }

    #[test]
    fn merged_previews_add_up_and_keep_the_gravest_examples() {
        let of_node = |effect, clients: u32| {
            let mut preview = Preview::default();
            preview.count(None);
            for client in 0..clients {
                preview.count(Some(PreviewExample {
                    client_id: format!("c{client:02}"),
                    username: "u".to_owned(),
                    effect,
                    action: Action::Publish,
                    topic: None,
                }));
            }
            preview
        };
        let mut all = of_node(PreviewEffect::Refused, 30);
        all.merge(of_node(PreviewEffect::Disconnected, 1));
        assert_eq!((all.examined, all.disconnected, all.refused), (33, 1, 30));
        assert_eq!(all.examples.len(), Preview::EXAMPLES_MAX);
        assert_eq!(all.examples[0].effect, PreviewEffect::Disconnected);
        assert_eq!(all.examples[19].client_id, "c18");
    }
}
