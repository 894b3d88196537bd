//! Asking why a client does not get the messages of a topic.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// `POST /v1/tenants/{tenant}/explain`: would this client get this message now?
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"topic": "v1/sensor-7/down/command", "client_id": "sensor-7"})))]
#[non_exhaustive]
pub struct DeliveryQuestion {
    /// The topic to which the message is published: at most 1,024 bytes, without wildcards.
    pub topic: String,
    /// The client identifier of the device that should get it: at most 256 bytes.
    pub client_id: String,
    /// The QoS at which it is published; 1 if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 2)]
    pub qos: Option<u8>,
    /// Whether it is published as a retained message; false if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retain: Option<bool>,
    /// The id or user name of the credential that publishes it. Without it, no publisher's policy is checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publisher: Option<String>,
    /// The client identifier of the publisher, for policies with `{client_id}` and for subscriptions with No Local.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publisher_client_id: Option<String>,
}

impl DeliveryQuestion {
    /// Asks about a message of QoS 1 from any publisher.
    pub fn new(topic: impl Into<String>, client_id: impl Into<String>) -> Self {
        Self {
            topic: topic.into(),
            client_id: client_id.into(),
            qos: None,
            retain: None,
            publisher: None,
            publisher_client_id: None,
        }
    }
}

/// Whether a client would get a message now, and if not, why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DeliveryExplanation {
    /// The answer in one word.
    pub verdict: DeliveryVerdict,
    /// The answer in a few sentences.
    pub summary: String,
    /// The `name` of the check that decides the verdict, or that warns despite it. Null if there is nothing to note.
    pub cause: Option<String>,
    /// What to do first.
    pub advice: String,
    /// The time whose state was judged. An earlier message may have met another one.
    #[serde(with = "time::serde::rfc3339")]
    pub as_of: OffsetDateTime,
    /// In the order of a publish.
    pub checks: Vec<DeliveryCheck>,
    /// The tenant's last drops, of all clients, the newest first. Each node keeps 64, and at most one a second for each
    /// reason.
    pub drops: Vec<RecentDrop>,
    /// Live nodes that did not answer.
    pub nodes_missing: u32,
}

impl DeliveryExplanation {
    /// An explanation without checks.
    pub const fn new(
        verdict: DeliveryVerdict,
        summary: String,
        advice: String,
        as_of: OffsetDateTime,
    ) -> Self {
        Self {
            verdict,
            summary,
            cause: None,
            advice,
            as_of,
            checks: Vec::new(),
            drops: Vec::new(),
            nodes_missing: 0,
        }
    }
}

/// What would become of a message. Read a value that you do not know as `unknown`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DeliveryVerdict {
    /// The client would get it now.
    Delivered,
    /// It would wait in a queue for the client.
    Queued,
    /// One member of the client's shared subscription would get it.
    Shared,
    /// The client would not get it.
    NotDelivered,
    /// A fact is missing.
    #[serde(other)]
    Unknown,
}

/// One step on the way of a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DeliveryCheck {
    /// `tenant`, `message`, `publisher`, `limits`, `admission`, `connection`, `subscription`, `reader`, `group`, `qos`,
    /// `queue`, `retained` or `drops`. More may be added.
    pub name: String,
    /// Whether the message would pass this step now.
    pub result: CheckResult,
    /// The facts, in whole sentences.
    pub detail: String,
    /// What to do about them; null if there is nothing to do.
    pub advice: Option<String>,
}

impl DeliveryCheck {
    /// A check with its result.
    pub const fn new(
        name: String,
        result: CheckResult,
        detail: String,
        advice: Option<String>,
    ) -> Self {
        Self {
            name,
            result,
            detail,
            advice,
        }
    }
}

/// The result of one check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CheckResult {
    /// The message would pass.
    Passed,
    /// It would be lost here, or have to wait.
    Failed,
    /// A fact is missing, or it differs from one message to the next.
    #[serde(other)]
    Unknown,
}

/// A message that a node has refused or dropped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RecentDrop {
    /// When.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// The node: a number of 64 bits, as text.
    pub node: String,
    /// Whether the publisher was refused. Otherwise one receiver did not get the message.
    pub refused: bool,
    /// That publisher or receiver; null if it is not known.
    pub client_id: Option<String>,
    /// The topic of the message; null if it is not known.
    pub topic: Option<String>,
    /// A name for programs, such as `queue_full` or `rate_limited`. More may be added.
    pub reason: String,
    /// The reason in words.
    pub detail: String,
}

impl RecentDrop {
    /// A drop whose client and topic are not known.
    pub const fn new(at: OffsetDateTime, node: String, reason: String, detail: String) -> Self {
        Self {
            at,
            node,
            refused: false,
            client_id: None,
            topic: None,
            reason,
            detail,
        }
    }
}
