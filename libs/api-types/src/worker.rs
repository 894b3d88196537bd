//! What the workers of integrations and the control plane say to each other. Not part of the SDK.
//!
//! A worker posts a [`PollRequest`] about once a second, to any control plane. Every request may be repeated. Both sides
//! ignore unknown fields, so that they can be upgraded in any order.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tessera_tenancy::object::WebhookSecret;
use tessera_tenancy::{ObjectId, ObjectName, OrganizationId, ServerKey, TenantId, encode_hex};

use crate::integration_targets::IntegrationTarget;
use crate::integrations::IntegrationTest;
use crate::secret::Secret;

/// Where workers post, with [`IntegrationKey::token`] as their bearer token.
pub const POLL_PATH: &str = "/internal/v1/integrations/poll";
/// Statuses in one request, and also test results. Further ones go into the next.
pub const STATUSES_MAX: usize = 256;
/// Bytes of an error, a notice or the message of a test. The control plane cuts off the rest.
pub const TEXT_BYTES_MAX: usize = 1024;
/// Bytes of a request.
pub const REQUEST_BYTES_MAX: usize = 4 << 20;
/// Bytes of a response.
pub const RESPONSE_BYTES_MAX: usize = 32 << 20;
/// A worker ends a test after so many seconds, because the caller waits only a little longer.
pub const TEST_SECONDS_MAX: u64 = 10;

/// The keys of the file `integration.key`. The first is used, and all are accepted.
#[derive(Clone)]
pub struct IntegrationKey(ServerKey);

impl IntegrationKey {
    const LABEL: &'static [u8] = b"integration worker";

    /// The key that these bytes are.
    pub fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(ServerKey::from_bytes(bytes))
    }

    /// What a worker sends after `Authorization: Bearer`.
    pub fn token(&self) -> Secret {
        Secret::new(encode_hex(self.0.digest(Self::LABEL).as_bytes()))
    }

    /// Whether this is the token of one of the keys. It compares digests, so its time tells nothing of a token.
    pub fn accepts(&self, token: &str) -> bool {
        let given = self.0.digest(token.as_bytes());
        let mut tokens = self
            .0
            .digests(Self::LABEL)
            .map(|digest| encode_hex(digest.as_bytes()));
        tokens.any(|token| self.0.digest(token.as_bytes()).as_bytes() == given.as_bytes())
    }
}

impl FromStr for IntegrationKey {
    type Err = <ServerKey as FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self)
    }
}

impl fmt::Debug for IntegrationKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("IntegrationKey(…)")
    }
}

/// A worker says that it is alive, and asks for work.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct PollRequest {
    /// Random at each start.
    pub worker: u64,
    /// For operators, such as the name of its host.
    pub name: String,
    /// The version of the first page of the last list that it has read to its end.
    pub version: Option<String>,
    /// The `next` of the page before, while it reads a list.
    pub after: Option<ObjectId>,
    /// It can apply a list that has only the changed tenants. For further pages, only if the first one was of such a list.
    #[serde(default)]
    pub accepts_changes: bool,
    /// It can run the copies of templates. A worker that cannot is older than 0.5.0, and is refused.
    #[serde(default)]
    pub accepts_copies: bool,
    /// How many consumers it runs. The control plane cannot count them in a list of changed tenants.
    #[serde(default)]
    pub consumers: Option<usize>,
    /// It stops, so others get its consumers at once.
    #[serde(default)]
    pub leaving: bool,
    /// Those that have changed. A new `revision` or `state` is sent at once, because callers wait for it.
    #[serde(default)]
    pub statuses: Vec<ConsumerStatus>,
    /// The tests that have ended.
    #[serde(default)]
    pub test_results: Vec<TestResult>,
}

/// The work of a worker.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PollResponse {
    /// Absent if the worker's version is current, and it has asked for no further page.
    pub page: Option<AssignmentPage>,
    /// Each is handed out once.
    #[serde(default)]
    pub tests: Vec<TestOrder>,
}

/// A part of the list of a worker's consumers, in the order of the integrations' ids. It may be empty and yet have a `next`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignmentPage {
    /// An opaque text. If it changes between two pages, the worker reads on, and its next poll begins a new list.
    pub version: String,
    /// The list replaces the consumers of only these tenants. The first page decides, and further ones may have more.
    #[serde(default)]
    pub only: Option<Vec<TenantId>>,
    /// The consumers.
    pub assignments: Vec<Assignment>,
    /// The `after` of the next request, to be sent at once. After the last page, consumers that no page has named stop.
    pub next: Option<ObjectId>,
}

/// One consumer of an integration, with all that it needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The tenant.
    pub tenant: TenantId,
    /// Its slug.
    pub tenant_slug: String,
    /// The integration.
    pub integration: ObjectId,
    /// Its name.
    pub name: ObjectName,
    /// Grows when its settings change. Only `resend` can change without it.
    pub revision: u64,
    /// The index of this consumer. From `consumers` on, it is a removed one: see [`ConsumerState::Ended`].
    pub consumer: u8,
    /// How many consumers the integration has.
    pub consumers: u8,
    /// To subscribe to.
    pub filters: Vec<String>,
    /// To unsubscribe from.
    pub former_filters: Vec<String>,
    /// The consumer subscribes, and delivers nothing.
    pub paused: bool,
    /// With its secrets. Those of a paused integration may be missing.
    pub target: IntegrationTarget,
    /// Signs the requests to an HTTP target.
    pub signing_secret: Option<WebhookSecret>,
    /// The managed credential.
    pub login: MqttLogin,
    /// For consumer 0, until it reports the number as `resent`.
    pub resend: Option<ResendOrder>,
    /// Whether this consumer has had a session. An inbound bridge that finds none has then lost it.
    #[serde(default)]
    pub has_session: bool,
    /// Without it, the consumer has its own connection to the target.
    #[serde(default)]
    pub sharing: Option<Sharing>,
}

impl Assignment {
    /// Whether the integration is a copy of a template's.
    pub fn is_copy(&self) -> bool {
        self.sharing.is_some_and(|sharing| sharing.is_copy)
    }
}

/// Consumers share connections to a target only if this is equal, besides the target and its secrets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sharing {
    /// The owner of the tenant.
    pub organization: Option<OrganizationId>,
    /// Whether the integration is a copy of a template's.
    pub is_copy: bool,
}

/// What a consumer sends in its CONNECT. It selects the tenant under any host name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MqttLogin {
    /// The User Name.
    pub username: String,
    /// The Password.
    pub password: Secret,
}

/// An order to deliver the oldest dead letters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendOrder {
    /// Counts the integration's orders, from 1.
    pub number: u64,
    /// How many dead letters there were. Some may have been deleted since.
    pub messages: u64,
}

/// What a consumer does.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConsumerState {
    /// It connects and subscribes.
    #[default]
    Starting,
    /// It delivers.
    Active,
    /// It tries again after an error.
    Failing,
    /// Its assignment is paused.
    Paused,
    /// It has stopped after too many refusals in a row. It is only in statuses that 0.4.0 has stored.
    Refused,
    /// A removed consumer has unsubscribed, delivered its queue and ended its session. It is no longer assigned.
    Ended,
}

/// How far a consumer has got.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ConsumerStatus {
    /// The integration.
    pub integration: ObjectId,
    /// The index of the consumer.
    pub consumer: u8,
    /// Random, and new whenever `delivered` begins at 0.
    pub run: u64,
    /// That of the assignment that it follows.
    pub revision: u64,
    /// What it does.
    pub state: ConsumerState,
    /// Whether it has subscribed to the filters of this revision, and unsubscribed from the former ones.
    pub subscribed: bool,
    /// The total of this run.
    pub delivered: u64,
    /// How many messages the worker itself has dropped in this run.
    #[serde(default)]
    pub dropped: u64,
    /// How many messages a bridge has not passed on in this run, because they had come from its destination.
    #[serde(default)]
    pub looped: u64,
    /// How many retained messages an inbound bridge has copied in this run.
    #[serde(default)]
    pub retained_copied: u64,
    /// How many dead letters it has made in this run.
    #[serde(default)]
    pub set_aside: u64,
    /// How many dead letters it has taken from their queue in this run, to send them again.
    #[serde(default)]
    pub taken_back: u64,
    /// Since its last status. A consumer that becomes idle reports 0 once.
    pub messages_per_second: f64,
    /// In Unix milliseconds.
    pub last_delivered_ms: Option<u64>,
    /// When it last made a dead letter, in Unix milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_dead_letter_ms: Option<u64>,
    /// When the message that it is trying to deliver was published, in Unix milliseconds. `None`: no message waits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest_waiting_ms: Option<u64>,
    /// The latest of this run.
    pub last_error: Option<ConsumerError>,
    /// What else holds it back. It never quotes the target.
    pub notice: Option<String>,
    /// The latest time in this run that messages may have been lost where nobody can count them: at the other broker.
    #[serde(default)]
    pub possible_loss: Option<ConsumerError>,
    /// The number of the last [`ResendOrder`] that it has completed, or 0.
    pub resent: u64,
}

impl ConsumerStatus {
    /// That of a consumer that has done nothing yet.
    pub const fn starting(assignment: &Assignment, run: u64) -> Self {
        Self {
            integration: assignment.integration,
            consumer: assignment.consumer,
            run,
            revision: assignment.revision,
            state: ConsumerState::Starting,
            subscribed: false,
            delivered: 0,
            dropped: 0,
            looped: 0,
            retained_copied: 0,
            set_aside: 0,
            taken_back: 0,
            messages_per_second: 0.0,
            last_delivered_ms: None,
            last_dead_letter_ms: None,
            oldest_waiting_ms: None,
            last_error: None,
            notice: None,
            possible_loss: None,
            resent: 0,
        }
    }
}

/// An error of a consumer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerError {
    /// In Unix milliseconds.
    pub at_ms: u64,
    /// For the customer. It may quote the target, which may quote a payload.
    pub message: String,
    /// The same without the target's own words. An error that 0.4.0 has stored has none.
    #[serde(default)]
    pub summary: Option<String>,
}

/// An order to try a target, also that of a paused integration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestOrder {
    /// Names the result.
    pub id: u64,
    /// That of consumer 0, which another worker may run.
    pub assignment: Assignment,
}

/// The result of a [`TestOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestResult {
    /// That of the order.
    pub id: u64,
    /// What the caller is told. Its message may quote the target, which may quote a payload.
    pub result: IntegrationTest,
    /// That message without the target's own words.
    #[serde(default)]
    pub summary: Option<String>,
}

/// What a dead letter was. Its JSON is the last user property that the worker gives the dead letter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadLetterNote {
    /// The id that the target was given.
    pub id: String,
    /// When it was published, in Unix milliseconds.
    pub time_ms: u64,
    /// Its topic.
    pub topic: String,
    /// Its QoS.
    pub qos: u8,
    /// Its RETAIN flag.
    pub retain: bool,
    /// Of its publisher.
    pub client_id: Option<String>,
    /// Of its publisher.
    pub username: Option<String>,
    /// Why the target has refused it.
    pub error: String,
}

impl DeadLetterNote {
    /// The name of the user property.
    pub const PROPERTY: &'static str = "tessera-dead-letter";
}
