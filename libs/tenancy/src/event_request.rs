//! Requests of the control plane about a tenant's event log, its clients' presence and its event webhooks.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::client_state::CLIENT_ID_LEN_MAX;
use crate::event_cursor::EventCursor;
use crate::ids::ObjectId;
use crate::object::DROPPED_EVENT_TYPE;
use crate::response_size::{ESCAPED_BYTES_MAX, REST_BYTES_MAX, count_fitting};

/// Attempts that are remembered of a webhook.
pub const ATTEMPTS_KEPT: usize = 20;

/// What a node is to do. Kinds may be added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum EventRequest {
    /// Read events of the log: [`EventResponse::Events`].
    Read(EventQuery),
    /// Tell when a client was last seen: [`EventResponse::Presence`], with this client or without any.
    Presence {
        /// Its identifier.
        client_id: String,
    },
    /// Tell that of the next clients: [`EventResponse::Presence`].
    ListPresence {
        /// Only those after this client identifier, in the order of [`crate::client_order`].
        after: Option<String>,
        /// Only those that are connected, or only those that are not.
        online: Option<bool>,
        /// How many.
        limit: u32,
    },
    /// Tell how far a webhook has got: [`EventResponse::WebhookStatus`].
    WebhookStatus {
        /// Which one.
        webhook: ObjectId,
    },
    /// Move a webhook's cursor: [`EventResponse::Done`] or [`EventResponse::EventsGone`].
    Resend {
        /// Which one.
        webhook: ObjectId,
        /// Where it goes on.
        start: ResendStart,
    },
    /// Send a test event to a webhook, once: [`EventResponse::Attempt`].
    TestWebhook {
        /// Which one.
        webhook: ObjectId,
    },
    /// Add this event to the log, or give it to the webhooks if the log is off: [`EventResponse::Done`].
    ReportSpend(SpendReached),
    /// The same for an event about an integration.
    ReportIntegration {
        /// The event.
        alert: Alert,
    },
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// Which events of the log are wanted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventQuery {
    /// Where to begin. `None`: at the oldest event, or at the newest. If the events after it have left the log, a page that
    /// has the oldest first begins with an event that says so.
    pub from: Option<EventCursor>,
    /// The order.
    pub newest_first: bool,
    /// Which of them.
    pub filter: EventFilter,
    /// How many.
    pub limit: u32,
}

/// An event must match every part. The default matches all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventFilter {
    /// One of [`crate::object::LOG_EVENT_TYPES`].
    pub event_type: Option<String>,
    /// The client that it is about.
    pub client_id: Option<String>,
}

impl EventFilter {
    /// Whether an event of this type about this client is wanted. One that says that others are gone always is: they may
    /// have matched.
    pub fn matches(&self, event_type: &str, client_id: Option<&str>) -> bool {
        let has_type = self
            .event_type
            .as_deref()
            .is_none_or(|wanted| wanted == event_type);
        let has_client = self.client_id.is_none() || self.client_id.as_deref() == client_id;
        (has_type && has_client) || event_type == DROPPED_EVENT_TYPE
    }
}

/// Where a webhook is to go on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ResendStart {
    /// At the oldest event that the log has.
    Oldest,
    /// At this position.
    At(EventCursor),
    /// At the first event of this time or later, in Unix milliseconds.
    FromMs(u64),
}

/// A spend limit has reached a share. It has no amounts, because who may read events need not be allowed to read invoices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpendReached {
    /// 50, 80 or 100.
    pub percent: u8,
    /// Such as `2027-01`.
    pub month: String,
    /// Whose limit it is.
    pub limit_of: SpendLimitOwner,
    /// Whether the limit stops the tenant now.
    pub stopped: bool,
}

/// Who has a spend limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SpendLimitOwner {
    /// The tenant that gets the event.
    Tenant,
    /// Its organization.
    Organization,
}

/// Tells a customer that an integration is in trouble, or no longer is. The control plane stores its JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alert {
    /// Decides the type of its event.
    pub kind: AlertKind,
    /// The data of its event.
    pub details: AlertDetails,
}

/// What has happened to an integration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertKind {
    /// It has failed for five minutes.
    Failing,
    /// It has lost messages, or may have.
    Dropping,
    /// It works again.
    Recovered,
}

/// What an [`Alert`] says. It never quotes the target, because who may read events need not be allowed to read payloads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertDetails {
    /// The name of the integration.
    pub integration: String,
    /// Its id.
    pub integration_id: ObjectId,
    /// Counts its alerts from 1, so that a receiver can recognize one that comes again.
    pub alert_number: u64,
    /// What is wrong, for programs: such as `no_worker`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// What has happened, for people.
    pub explanation: String,
    /// How many dropped messages have caused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
}

/// The result of an [`EventRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum EventResponse {
    /// Events of the log.
    Events(EventPage),
    /// When clients were last seen.
    Presence(PresencePage),
    /// What this node knows of a webhook.
    WebhookStatus(WebhookStatus),
    /// What became of a test event.
    Attempt(WebhookAttempt),
    /// It is done.
    Done,
    /// Some of the events that were asked for have left the log.
    EventsGone,
    /// The tenant has no log.
    LogOff,
    /// A kind that this version does not know.
    #[serde(other)]
    Unknown,
}

/// Some events of a log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventPage {
    /// In the order that was asked for.
    pub events: Vec<ListedEvent>,
    /// Where the next page begins.
    pub next: EventCursor,
    /// There are events beyond that.
    pub more: bool,
    /// After the newest event of the log.
    pub end: EventCursor,
}

impl EventPage {
    /// Ends the page earlier if it could be longer than a response may be.
    #[must_use]
    pub fn shortened(mut self, newest_first: bool) -> Self {
        // The text is JSON already, so only quotation marks and backslashes are escaped again.
        let bytes = |event: &ListedEvent| 2 * event.json.len() + REST_BYTES_MAX;
        let count = count_fitting(self.events.iter().map(bytes));
        if count < self.events.len()
            && let Some(last) = self.events[..count].last()
        {
            self.next = if newest_first {
                EventCursor::before(last.cursor.last_sequence())
            } else {
                last.cursor
            };
            self.events.truncate(count);
            self.more = true;
        }
        self
    }
}

/// An event with its position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedEvent {
    /// Right after it.
    pub cursor: EventCursor,
    /// The event as a webhook gets it.
    pub json: String,
}

/// Some clients of a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresencePage {
    /// In the order of [`crate::client_order`].
    pub clients: Vec<ListedPresence>,
    /// The identifier after which the next page begins. `None`: this is the last page.
    pub examined_until: Option<String>,
}

impl PresencePage {
    /// Ends the page earlier if it could be longer than a response may be.
    #[must_use]
    pub fn shortened(mut self) -> Self {
        let bytes = |names: usize| names * ESCAPED_BYTES_MAX + REST_BYTES_MAX;
        let names = self
            .clients
            .iter()
            .map(|client| client.client_id.len() + client.username.len());
        // The first item stands for `examined_until`.
        let count = count_fitting(std::iter::once(CLIENT_ID_LEN_MAX).chain(names).map(bytes))
            .saturating_sub(1);
        if count < self.clients.len() {
            self.clients.truncate(count);
            self.examined_until = self.clients.last().map(|client| client.client_id.clone());
        }
        self
    }
}

/// When a client was last seen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedPresence {
    /// Its identifier.
    pub client_id: String,
    /// Whether it is connected.
    pub online: bool,
    /// When that last changed, in Unix milliseconds.
    pub since_ms: u64,
    /// The user name of its last connection.
    pub username: String,
    /// The address of its last connection.
    pub address: IpAddr,
    /// Why its last connection ended. `None` while it is connected.
    pub cause: Option<String>,
}

/// What one node knows of a webhook.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookStatus {
    /// `None`: this node has no log of the tenant.
    pub progress: Option<WebhookProgress>,
    /// The last ones of this node, at most [`ATTEMPTS_KEPT`].
    pub attempts: Vec<WebhookAttempt>,
}

/// How far a webhook has got in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookProgress {
    /// Where it goes on.
    pub cursor: EventCursor,
    /// Events of all types that the log has after that.
    pub backlog: u64,
}

/// One request to a webhook.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookAttempt {
    /// When it was sent, in Unix milliseconds.
    pub at_ms: u64,
    /// How many events it had.
    pub events: u32,
    /// The status of the response. `None`: there was none.
    pub status: Option<u16>,
    /// Why it has failed, in words for the tenant. `None`: it was accepted.
    pub error: Option<String>,
    /// How long it took.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u32>,
    /// `None`: the node no longer remembers it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchange: Option<Box<WebhookExchange>>,
}

/// What was sent to a webhook and what it responded, without the webhook's secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookExchange {
    /// The headers of the request.
    pub headers: BTreeMap<String, String>,
    /// The body of the request.
    pub request: BodyExcerpt,
    /// The body of the response. `None`: there was none, or it may not be shown.
    pub response: Option<BodyExcerpt>,
}

/// The beginning of a body.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BodyExcerpt {
    /// It has no control characters but tabs and line breaks.
    pub text: String,
    /// Whether the body was longer.
    pub is_truncated: bool,
}

#[cfg(test)]
mod tests {
    use crate::{NodeRequestKind, NodeResponse, ResponseEnvelope};

    use super::*;

    #[test]
    fn the_wire_form_of_requests_is_golden() {
        let webhook = format!(r#""webhook":"{}""#, ObjectId::from_bytes([1; 16]));
        let details = format!(
            r#"{{"integration":"i","integration_id":"{}","alert_number":2,"cause":"c","explanation":"e","count":3}}"#,
            ObjectId::from_bytes([2; 16])
        );
        for request in [
            r#""read","from":"010000000000000007","newest_first":true,"filter":{"event_type":"t","client_id":"c"},"limit":5"#,
            r#""presence","client_id":"c""#,
            r#""list_presence","after":"c","online":true,"limit":5"#,
            &format!(r#""webhook_status",{webhook}"#),
            &format!(r#""resend",{webhook},"start":"oldest""#),
            &format!(r#""resend",{webhook},"start":{{"at":"010000000000000007"}}"#),
            &format!(r#""resend",{webhook},"start":{{"from_ms":7}}"#),
            &format!(r#""test_webhook",{webhook}"#),
            r#""report_spend","percent":80,"month":"2027-01","limit_of":"organization","stopped":false"#,
            &format!(r#""report_integration","alert":{{"kind":"dropping","details":{details}}}"#),
        ] {
            let golden = format!(r#"{{"kind":"events","request":{{"kind":{request}}}}}"#);
            let read: NodeRequestKind = serde_json::from_str(&golden).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), golden);
        }
    }

    #[test]
    fn the_wire_form_of_responses_is_golden() {
        let attempt = r#""at_ms":7,"events":2,"status":500,"error":"e""#;
        let exchange =
            r#"{"headers":{"a":"b"},"request":{"text":"[","is_truncated":true},"response":null}"#;
        let client = r#""client_id":"c","online":false,"since_ms":7,"username":"u","address":"192.0.2.7","cause":"x""#;
        for response in [
            r#""events","events":[{"cursor":"010000000000000007","json":"{}"}],"next":"010000000000000007","more":true,"end":"010000000000000007""#,
            &format!(r#""presence","clients":[{{{client}}}],"examined_until":"d""#),
            &format!(
                r#""webhook_status","progress":{{"cursor":"010000000000000007","backlog":2}},"attempts":[{{{attempt}}}]"#
            ),
            &format!(r#""attempt",{attempt}"#),
            &format!(r#""attempt",{attempt},"duration_ms":9,"exchange":{exchange}"#),
            r#""done""#,
            r#""events_gone""#,
            r#""log_off""#,
        ] {
            let golden = format!(r#"{{"kind":"events","response":{{"kind":{response}}}}}"#);
            let read: NodeResponse = serde_json::from_str(&golden).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), golden);
        }
    }

    #[test]
    fn a_page_of_long_events_ends_before_it_is_too_long() {
        let event = |sequence| ListedEvent {
            cursor: EventCursor::after(sequence),
            json: "\\".repeat(4_000),
        };
        for newest_first in [false, true] {
            let mut events: Vec<_> = (1..=500).map(event).collect();
            if newest_first {
                events.reverse();
            }
            let (next, end) = (EventCursor::START, EventCursor::after(500));
            let page = EventPage {
                events,
                next,
                more: false,
                end,
            }
            .shortened(newest_first);
            assert!(serde_json::to_vec(&page).unwrap().len() < ResponseEnvelope::BYTES_MAX);
            let count = page.events.len() as u64;
            let next = EventCursor::after(if newest_first { 500 - count } else { count });
            assert_eq!((page.more, page.next), (true, next));
        }
    }

    #[test]
    fn a_page_of_long_identifiers_ends_before_it_is_too_long() {
        let long = "\u{1}".repeat(CLIENT_ID_LEN_MAX);
        let client = ListedPresence {
            client_id: long.clone(),
            online: true,
            since_ms: u64::MAX,
            username: long.clone(),
            address: [0xffff_u16; 8].into(),
            cause: None,
        };
        let clients = vec![client; 500];
        let page = PresencePage {
            clients,
            examined_until: None,
        }
        .shortened();
        assert!(serde_json::to_vec(&page).unwrap().len() < ResponseEnvelope::BYTES_MAX);
        assert_eq!(page.examined_until, Some(long));
    }

    #[test]
    fn no_filter_hides_that_events_are_gone() {
        let filter = EventFilter {
            event_type: Some("t".to_owned()),
            client_id: Some("c".to_owned()),
        };
        assert!(filter.matches("t", Some("c")) && filter.matches(DROPPED_EVENT_TYPE, None));
        assert!(
            !filter.matches("u", Some("c"))
                && !filter.matches("t", Some("d"))
                && !filter.matches("t", None)
        );
        assert!(EventFilter::default().matches("t", None));
    }
}
