//! Requests of the control plane to nodes, about the devices of a tenant, the cluster and backups.
//!
//! Nodes connect to the control plane, never the other way round. So a node always has a [`RequestPoll`] open, which
//! the control plane answers when it has requests. The node sends each [`ResponseEnvelope`] in an HTTP request of its own.
//! The JSON keeps the member names of the first release.

use serde::{Deserialize, Serialize};

use crate::backup::{BackupRequest, BackupResponse};
use crate::cluster_request::ClusterRequest;
use crate::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use crate::event_request::{EventRequest, EventResponse};
use crate::ids::{CredentialId, NodeId, NodeRequestId, ObjectId, TenantId};
use crate::integration::{Backlog, ConsumerFilters};
use crate::message::{MessageError, PublishRequest, PublishResult};
use crate::response_size::{ESCAPED_BYTES_MAX, RESPONSE_BYTES_MAX, REST_BYTES_MAX, count_fitting};
use crate::stored::{StoredRequest, StoredResponse};

pub use crate::client_state::{CLIENT_ID_LEN_MAX, ClientState, Presence, client_order};

/// A node asks for requests. It does so again as soon as it has a [`RequestBatch`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestPoll {
    /// Who asks.
    pub node: NodeId,
    /// A random text, another one in each call. The batch repeats it.
    pub nonce: String,
}

/// The requests for one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestBatch {
    /// That of the call. So nobody can send a signed batch again.
    pub nonce: String,
    /// At most [`RequestBatch::REQUESTS_MAX`]. Empty: there were none for some time.
    #[serde(rename = "questions")]
    pub requests: Vec<NodeRequest>,
}

impl RequestBatch {
    /// Requests in one batch.
    pub const REQUESTS_MAX: usize = 64;
    /// Bytes of one batch as JSON.
    pub const BYTES_MAX: usize = 1 << 20;
}

/// A request about one tenant, or about the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRequest {
    /// Random, so that a response cannot belong to another request.
    pub id: NodeRequestId,
    /// Whose devices it is about. `None` with [`NodeRequestKind::Cluster`].
    pub tenant: Option<TenantId>,
    /// What the node is to do.
    #[serde(rename = "ask")]
    pub kind: NodeRequestKind,
}

/// What a node is to do. Kinds may be added: an older version reads a new one as [`NodeRequestKind::Unknown`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum NodeRequestKind {
    /// The next clients, connected or with a stored session. The response is [`NodeResponse::Clients`].
    Clients {
        /// Only those after this client identifier, in the order of [`client_order`].
        after: Option<String>,
        /// How many.
        limit: u32,
    },
    /// The same as [`Self::Clients`], but only those that match a filter.
    FindClients {
        /// Only those after this client identifier, in the order of [`client_order`].
        after: Option<String>,
        /// How many.
        limit: u32,
        /// Which ones.
        filter: ClientFilter,
    },
    /// Which of these credentials have a connection to the node: [`NodeResponse::ConnectedCredentials`].
    ConnectedCredentials {
        /// At most [`NodeRequestKind::CREDENTIALS_MAX`].
        credentials: Vec<CredentialId>,
    },
    /// Something about one client.
    Client {
        /// Its identifier.
        client_id: String,
        /// What the node is to do.
        #[serde(rename = "act")]
        request: ClientRequest,
    },
    /// Something that helps to find a fault: [`NodeResponse::Diagnosis`].
    Diagnosis {
        /// What the node is to find out.
        request: DiagnosisRequest,
    },
    /// Whether the node serves the tenant now: [`NodeResponse::Done`] or [`NodeResponse::Absent`].
    Serves,
    /// Whether the node has a replica of the tenant's sessions, and so of its event log. The responses are those of
    /// [`Self::Serves`].
    KeepsSessions,
    /// Check a login like that of a device, and open no session. The response is [`NodeResponse::Done`] or
    /// [`NodeResponse::Refused`].
    TryLogin {
        /// The username in CONNECT.
        username: String,
        /// The password in CONNECT.
        password: String,
    },
    /// Publish messages with all rights in the tenant: [`NodeResponse::Published`].
    Publish(PublishRequest),
    /// The same for one retained message that depends on the former one.
    WriteRetained(crate::message::RetainedWrite),
    /// Something about retained messages, a queue or the receivers of a topic: [`NodeResponse::Stored`].
    Stored {
        /// What the node is to do.
        request: StoredRequest,
    },
    /// What waits for an integration: [`NodeResponse::Backlog`], or [`NodeResponse::Absent`] if the node does not serve the
    /// tenant. One node's response is complete.
    Backlog {
        /// Which one.
        integration: ObjectId,
    },
    /// The same for several integrations: [`NodeResponse::Backlogs`].
    Backlogs {
        /// At most [`NodeRequestKind::INTEGRATIONS_MAX`].
        integrations: Vec<ObjectId>,
    },
    /// What waits in all queues of the tenant: [`NodeResponse::Undelivered`], or [`NodeResponse::Absent`] if the node does not
    /// serve the tenant. One node's response is complete.
    Undelivered,
    /// Subscribe the first consumer of an integration as its worker would: [`NodeResponse::Done`].
    SubscribeIntegration(ConsumerFilters),
    /// A request for the cluster: [`NodeResponse::Cluster`], [`NodeResponse::Refused`], or [`NodeResponse::Absent`] if the node is alone.
    Cluster {
        /// What the node is to do.
        #[serde(rename = "order")]
        request: ClusterRequest,
    },
    /// Something about events: [`NodeResponse::Events`], or [`NodeResponse::Absent`] if the node does not have the tenant.
    Events {
        /// What the node is to do.
        request: EventRequest,
    },
    /// A step of a backup or a restore: [`NodeResponse::Backup`]. It may be large, so it is alone in its batch.
    Backup {
        /// What the node is to do.
        #[serde(rename = "order")]
        request: BackupRequest,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

impl NodeRequestKind {
    /// Credentials that one request asks about. A whole batch of such requests still fits [`RequestBatch::BYTES_MAX`].
    pub const CREDENTIALS_MAX: usize = 400;
    /// Integrations that one request asks about.
    pub const INTEGRATIONS_MAX: usize = 100;

    /// Whether it may fill much of a batch. Such a request is alone in its batch.
    pub const fn is_large(&self) -> bool {
        if let Self::Backup { request } = self {
            return request.is_large();
        }
        matches!(self, Self::Publish(_) | Self::SubscribeIntegration(_))
    }
}

/// Which clients are wanted. A client must match every part. The default matches all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientFilter {
    /// Whether it is connected.
    pub online: Option<bool>,
    /// Its user name.
    pub username: Option<String>,
    /// What its identifier begins with.
    pub prefix: String,
}

impl ClientFilter {
    /// Whether this client is wanted.
    pub fn matches(&self, client: &ClientState) -> bool {
        client.client_id.starts_with(&self.prefix)
            && self
                .online
                .is_none_or(|wanted| wanted == client.is_online())
            && (self.username.is_none() || self.username == client.username)
    }
}

/// What a node does for one client. Kinds may be added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ClientRequest {
    /// Tell what it knows: [`NodeResponse::Clients`], with this client or without any.
    Describe,
    /// End its connection to this node: [`NodeResponse::Done`], also if there is none.
    Disconnect,
    /// End its connection, and its stored session with the subscriptions and the queue: [`NodeResponse::Done`], also if there
    /// is none.
    DeleteSession,
    /// Tell its next subscriptions: [`NodeResponse::Subscriptions`], or [`NodeResponse::Absent`] if the node does not know the client.
    Subscriptions {
        /// Only those after this topic filter; shorter ones come first.
        after: Option<String>,
        /// How many.
        limit: u32,
    },
    /// Do what SUBSCRIBE does, if its policy allows it: [`NodeResponse::Done`], [`NodeResponse::Refused`] or [`NodeResponse::Absent`].
    Subscribe {
        /// The topic filter.
        filter: String,
        /// The maximum QoS.
        qos: u8,
    },
    /// Do what UNSUBSCRIBE does: [`NodeResponse::Done`], [`NodeResponse::Refused`] or [`NodeResponse::Absent`].
    Unsubscribe {
        /// The topic filter.
        filter: String,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// A response of one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseEnvelope {
    /// Who answers.
    pub node: NodeId,
    /// The request that it responds to.
    #[serde(rename = "question")]
    pub request_id: NodeRequestId,
    /// What it answers.
    #[serde(rename = "answer")]
    pub response: NodeResponse,
}

impl ResponseEnvelope {
    /// Bytes of one response as JSON. A page of clients that would be longer ends earlier.
    pub const BYTES_MAX: usize = RESPONSE_BYTES_MAX;
}

/// The result of a [`NodeRequest`] on one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum NodeResponse {
    /// The clients that the node knows of.
    Clients(ClientPage),
    /// Credentials that have a connection to the node.
    ConnectedCredentials {
        /// Some of those that were asked about.
        credentials: Vec<CredentialId>,
    },
    /// Subscriptions of a client.
    Subscriptions(SubscriptionPage),
    /// The response to [`NodeRequestKind::Diagnosis`].
    Diagnosis {
        /// What the node has found out.
        response: DiagnosisResponse,
    },
    /// The response to [`NodeRequestKind::Publish`].
    Published {
        /// One for each message. An error: none of them was sent.
        results: Result<Vec<PublishResult>, MessageError>,
    },
    /// A request about stored messages was carried out.
    Stored {
        /// Its result.
        response: StoredResponse,
    },
    /// The response to [`NodeRequestKind::Backlog`].
    Backlog(Backlog),
    /// The response to [`NodeRequestKind::Backlogs`].
    Backlogs {
        /// One for each integration, in the order of the request.
        backlogs: Vec<Backlog>,
    },
    /// The response to [`NodeRequestKind::Undelivered`].
    Undelivered {
        /// In the queues of sessions and shared subscriptions, with those of integrations.
        messages: u64,
        /// Their stored size.
        bytes: u64,
    },
    /// A request for the cluster was carried out.
    Cluster {
        /// The state of the cluster as the REST API shows it, if that was asked for. Otherwise null.
        status: serde_json::Value,
    },
    /// A request about events was handled.
    Events {
        /// Its result.
        response: EventResponse,
    },
    /// A step of a backup or a restore was carried out.
    Backup {
        /// Its result.
        #[serde(rename = "answer")]
        response: BackupResponse,
    },
    /// It is done.
    Done,
    /// It was refused.
    Refused {
        /// Why. For a client: the reason code of MQTT 5, in words.
        reason: String,
    },
    /// The client is not connected to this node. For requests that need no connection: it is not known either.
    Absent,
    /// The node cannot answer now, or does not know this kind of request.
    Unavailable,
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// Some clients of a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientPage {
    /// In the order of [`client_order`].
    pub clients: Vec<ClientState>,
    /// There may be more after the last one.
    pub more: bool,
    /// With `more`: no other client up to this identifier matches the filter. Absent: the page ends at its last client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub examined_until: Option<String>,
}

impl ClientPage {
    /// The identifier after which the next page begins. `None`: this is the last page.
    pub fn end(&self) -> Option<&str> {
        let last = || self.clients.last().map(|client| client.client_id.as_str());
        let end = self.examined_until.as_deref().or_else(last);
        end.filter(|_| self.more)
    }

    /// Ends the page after `count` clients, if it has more.
    #[must_use]
    pub fn truncated(mut self, count: usize) -> Self {
        if count < self.clients.len() {
            self.clients.truncate(count);
            (self.more, self.examined_until) = (true, None);
        }
        self
    }

    /// Ends the page earlier if it could be longer than a response may be.
    #[must_use]
    pub fn shortened(self) -> Self {
        let end_bytes = self.examined_until.as_ref().map_or(0, String::len) * ESCAPED_BYTES_MAX;
        let bytes = self.clients.iter().map(ClientState::json_bytes_max);
        let count = count_fitting(std::iter::once(end_bytes).chain(bytes));
        self.truncated(count.saturating_sub(1))
    }
}

/// Some subscriptions of a client.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubscriptionPage {
    /// The client is connected to the node that answers. Other nodes do not know subscriptions that end with the
    /// connection.
    pub is_connected: bool,
    /// Shorter topic filters come first.
    pub subscriptions: Vec<ListedSubscription>,
    /// There may be more after the last one.
    pub more: bool,
}

impl SubscriptionPage {
    /// Ends the page earlier if it could be longer than a response may be.
    #[must_use]
    pub fn shortened(mut self) -> Self {
        let bytes = |of: &ListedSubscription| of.filter.len() * ESCAPED_BYTES_MAX + REST_BYTES_MAX;
        let count = count_fitting(self.subscriptions.iter().map(bytes));
        self.more |= count < self.subscriptions.len();
        self.subscriptions.truncate(count);
        self
    }
}

/// Longest topic filter of a subscription that can be listed or changed, in bytes: as many as a topic may have, and some for
/// the name of a group.
pub const LISTED_FILTER_LEN_MAX: usize = 1_900;

/// A subscription of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedSubscription {
    /// The topic filter, with the name of the group if it is shared.
    pub filter: String,
    /// The maximum QoS.
    pub qos: u8,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(client_id: &str, presence: Presence) -> ClientState {
        ClientState {
            client_id: client_id.to_owned(),
            username: Some("u".to_owned()),
            presence,
            session_expiry_seconds: 60,
            subscriptions: 2,
            queued_messages: 3,
        }
    }

    #[test]
    fn the_wire_form_of_undelivered_messages_is_golden() {
        let request = serde_json::to_string(&NodeRequestKind::Undelivered);
        assert_eq!(request.unwrap(), r#"{"kind":"undelivered"}"#);
        let (messages, bytes) = (1, 2);
        let response = serde_json::to_string(&NodeResponse::Undelivered { messages, bytes });
        assert_eq!(
            response.unwrap(),
            r#"{"kind":"undelivered","messages":1,"bytes":2}"#
        );
    }

    #[test]
    fn the_wire_form_of_requests_is_golden() {
        let (id, tenant) = (
            NodeRequestId::from_bytes([1; 16]),
            TenantId::from_bytes([2; 16]),
        );
        let client = |request| NodeRequestKind::Client {
            client_id: "c".to_owned(),
            request,
        };
        let after = Some("a".to_owned());
        let kinds = [
            NodeRequestKind::Clients { after, limit: 5 },
            client(ClientRequest::Describe),
            client(ClientRequest::Disconnect),
            client(ClientRequest::DeleteSession),
            client(ClientRequest::Subscriptions {
                after: None,
                limit: 5,
            }),
            client(ClientRequest::Subscribe {
                filter: "f".to_owned(),
                qos: 1,
            }),
            client(ClientRequest::Unsubscribe {
                filter: "f".to_owned(),
            }),
            NodeRequestKind::Cluster {
                request: ClusterRequest::Leave { node: NodeId(7) },
            },
        ];
        let golden = [
            r#"{"kind":"clients","after":"a","limit":5}"#,
            r#"{"kind":"client","client_id":"c","act":{"kind":"describe"}}"#,
            r#"{"kind":"client","client_id":"c","act":{"kind":"disconnect"}}"#,
            r#"{"kind":"client","client_id":"c","act":{"kind":"delete_session"}}"#,
            r#"{"kind":"client","client_id":"c","act":{"kind":"subscriptions","after":null,"limit":5}}"#,
            r#"{"kind":"client","client_id":"c","act":{"kind":"subscribe","filter":"f","qos":1}}"#,
            r#"{"kind":"client","client_id":"c","act":{"kind":"unsubscribe","filter":"f"}}"#,
            r#"{"kind":"cluster","order":{"kind":"leave","node":7}}"#,
        ];
        for (kind, golden) in kinds.into_iter().zip(golden) {
            let batch = RequestBatch {
                nonce: "n".to_owned(),
                requests: vec![NodeRequest {
                    id,
                    tenant: Some(tenant),
                    kind,
                }],
            };
            let golden = format!(
                r#"{{"nonce":"n","questions":[{{"id":"{id}","tenant":"{tenant}","ask":{golden}}}]}}"#
            );
            assert_eq!(serde_json::to_string(&batch).unwrap(), golden);
            let read: RequestBatch = serde_json::from_str(&golden).unwrap();
            assert_eq!(read, batch);
        }
    }

    #[test]
    fn the_wire_form_of_responses_is_golden() {
        let clients = vec![
            state(
                "a",
                Presence::Here {
                    since_ms: 7,
                    protocol: "5".to_owned(),
                    address: [192, 0, 2, 7].into(),
                },
            ),
            state("b", Presence::Elsewhere { node: NodeId(9) }),
            state(
                "c",
                Presence::Offline {
                    since_ms: Some(8),
                    expires_ms: None,
                },
            ),
        ];
        let rest = r#""session_expiry_seconds":60,"subscriptions":2,"queued_messages":3}"#;
        let golden = [
            r#"{"kind":"clients","clients":["#,
            r#"{"client_id":"a","username":"u","presence":{"is":"here","since_ms":7,"protocol":"5","address":"192.0.2.7"},"#,
            rest,
            r#",{"client_id":"b","username":"u","presence":{"is":"elsewhere","node":9},"#,
            rest,
            r#",{"client_id":"c","username":"u","presence":{"is":"offline","since_ms":8,"expires_ms":null},"#,
            rest,
            r#"],"more":true}"#,
        ]
        .concat();
        let response = NodeResponse::Clients(ClientPage {
            clients,
            more: true,
            examined_until: None,
        });
        assert_eq!(serde_json::to_string(&response).unwrap(), golden);
        assert_eq!(
            serde_json::from_str::<NodeResponse>(&golden).unwrap(),
            response
        );
    }

    #[test]
    fn the_wire_form_of_filters_is_golden() {
        let id = CredentialId::from_bytes([3; 16]);
        let connected = format!(r#"{{"kind":"connected_credentials","credentials":["{id}"]}}"#);
        let find = concat!(
            r#"{"kind":"find_clients","after":"a","limit":5,"#,
            r#""filter":{"online":true,"username":"u","prefix":"p"}}"#
        );
        for golden in [find, connected.as_str()] {
            let kind: NodeRequestKind = serde_json::from_str(golden).unwrap();
            assert_eq!(serde_json::to_string(&kind).unwrap(), golden);
        }
        let page = r#"{"kind":"clients","clients":[],"more":true,"examined_until":"z"}"#;
        for golden in [page, connected.as_str()] {
            let response: NodeResponse = serde_json::from_str(golden).unwrap();
            assert_eq!(serde_json::to_string(&response).unwrap(), golden);
        }
    }

    #[test]
    fn the_wire_form_of_backlogs_is_golden() {
        let id = ObjectId::from_bytes([3; 16]);
        let golden = format!(r#"{{"kind":"backlogs","integrations":["{id}"]}}"#);
        let kind: NodeRequestKind = serde_json::from_str(&golden).unwrap();
        assert_eq!(serde_json::to_string(&kind).unwrap(), golden);
        let golden = r#"{"kind":"backlogs","backlogs":[{"messages":1,"bytes":2,"oldest_ms":3,"dropped":4,"dead_letters":5}]}"#;
        let response: NodeResponse = serde_json::from_str(golden).unwrap();
        let counted = golden.replace("5}", r#"5,"acknowledged":0,"set_aside":0}"#);
        assert_eq!(serde_json::to_string(&response).unwrap(), counted);
    }

    #[test]
    fn a_page_that_is_truncated_ends_at_its_last_client() {
        let client = |client_id| state(client_id, Presence::Elsewhere { node: NodeId(9) });
        let page = ClientPage {
            clients: vec![client("a"), client("b")],
            more: true,
            examined_until: Some("z".to_owned()),
        };
        assert_eq!(page.clone().truncated(2).end(), Some("z"));
        assert_eq!(page.truncated(1).end(), Some("a"));
    }

    #[test]
    fn the_wire_form_of_a_backup_step_and_its_envelope_is_golden() {
        let kind = NodeRequestKind::Backup {
            request: BackupRequest::Describe,
        };
        let golden = r#"{"kind":"backup","order":{"order":"describe"}}"#;
        assert_eq!(serde_json::to_string(&kind).unwrap(), golden);
        let id = NodeRequestId::from_bytes([1; 16]);
        let envelope = ResponseEnvelope {
            node: NodeId(7),
            request_id: id,
            response: NodeResponse::Backup {
                response: BackupResponse::Done,
            },
        };
        let done = serde_json::to_string(&BackupResponse::Done).unwrap();
        let golden = format!(
            r#"{{"node":7,"question":"{id}","answer":{{"kind":"backup","answer":{done}}}}}"#
        );
        assert_eq!(serde_json::to_string(&envelope).unwrap(), golden);
    }

    #[test]
    fn kinds_of_a_later_version_are_read_as_unknown() {
        let weather = r#"{"kind":"weather","of":{"a":[1]}}"#;
        let kind: NodeRequestKind = serde_json::from_str(weather).unwrap();
        let request: ClientRequest = serde_json::from_str(weather).unwrap();
        assert_eq!(request, ClientRequest::Unknown);
        let response: NodeResponse =
            serde_json::from_str(r#"{"kind":"sunny","degrees":21}"#).unwrap();
        assert_eq!(
            (kind, response),
            (NodeRequestKind::Unknown, NodeResponse::Unknown)
        );
    }

    #[test]
    fn a_page_of_long_identifiers_ends_before_it_is_too_long() {
        let long = "\u{1}".repeat(CLIENT_ID_LEN_MAX);
        let client = state(
            &long,
            Presence::Elsewhere {
                node: NodeId(u64::MAX),
            },
        );
        for (count, is_cut) in [(400, false), (600, true)] {
            let clients = vec![client.clone(); count];
            let page = ClientPage {
                clients,
                ..ClientPage::default()
            }
            .shortened();
            assert_eq!((page.more, page.clients.len() < count), (is_cut, is_cut));
            let json = serde_json::to_vec(&NodeResponse::Clients(page)).unwrap();
            assert!(json.len() < ResponseEnvelope::BYTES_MAX);
        }
    }

    #[test]
    fn the_longest_requests_fit_a_batch() {
        // Each of these characters takes six bytes in JSON.
        let client_id = "\u{1}".repeat(CLIENT_ID_LEN_MAX);
        let filter = "\u{1}".repeat(LISTED_FILTER_LEN_MAX);
        let subscribe = NodeRequestKind::Client {
            client_id,
            request: ClientRequest::Subscribe { filter, qos: 2 },
        };
        let connected = NodeRequestKind::ConnectedCredentials {
            credentials: vec![CredentialId::from_bytes([3; 16]); NodeRequestKind::CREDENTIALS_MAX],
        };
        for kind in [subscribe, connected] {
            let node_request = NodeRequest {
                id: NodeRequestId::from_bytes([1; 16]),
                tenant: Some(TenantId::from_bytes([2; 16])),
                kind,
            };
            let batch = RequestBatch {
                nonce: "n".repeat(64),
                requests: vec![node_request; RequestBatch::REQUESTS_MAX],
            };
            assert!(serde_json::to_vec(&batch).unwrap().len() < RequestBatch::BYTES_MAX);
        }
    }
}
