//! Events that come from a tenant's event log, and who reads them.

use std::fmt;
use std::pin::Pin;
use std::time::Duration;

use serde::Serialize;
use serde_json::{Map, Value};
use tessera_tenancy::object::EVENT_TYPES;
use tessera_tenancy::{EventCursor, ObjectId, TenantId};

use crate::envelope::Envelope;
use crate::event::Event;

/// An event of the log, as customers get it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogEvent {
    /// The position right after it.
    pub cursor: EventCursor,
    /// See [`Event::type_name`].
    pub type_name: &'static str,
    /// The client that it is about, if there is one.
    pub client_id: Option<String>,
    tenant: TenantId,
    at_ms: u64,
    content: Content,
}

/// Most events have no reader, so they become JSON only on demand.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Content {
    Event(Event),
    Stored(Map<String, Value>),
    Dropped(Dropped),
}

/// Who reads the event logs of tenants, each reader with a cursor of its own.
pub trait LogReaders: Send + Sync + fmt::Debug {
    /// The tenant's readers now. A new one gets the events from now on.
    fn readers(&self, tenant: TenantId) -> Vec<ObjectId>;

    /// The index of the last of these events that the reader takes in one call. `None`: it takes all.
    fn batch_end(
        &self,
        _tenant: TenantId,
        _reader: ObjectId,
        _events: &[LogEvent],
    ) -> Option<usize> {
        None
    }

    /// Ends a pause that the reader keeps by itself, because its owner wants events now.
    fn end_pause(&self, _tenant: TenantId, _reader: ObjectId) {}

    /// Takes a reader's next events, of all types. There is one call at a time for each reader, on the node that leads the
    /// tenant's sessions. If events have left the log unread, the first one says so.
    ///
    /// After an error, the same events come again when that time has passed, or sooner if the reader is changed.
    fn deliver(
        &self,
        tenant: TenantId,
        reader: ObjectId,
        events: Vec<LogEvent>,
    ) -> Pin<Box<dyn Future<Output = Result<(), Duration>> + Send + '_>>;
}

#[derive(Serialize)]
struct Numbered<Data> {
    #[serde(flatten)]
    data: Data,
    sequence: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Dropped {
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<u64>,
}

impl LogEvent {
    /// The event with this sequence number and date.
    #[must_use]
    pub fn new(tenant: TenantId, sequence: u64, at_ms: u64, event: Event) -> Self {
        Self {
            cursor: EventCursor::after(sequence),
            type_name: event.type_name(),
            client_id: event.client_id().map(str::to_owned),
            tenant,
            at_ms,
            content: Content::Event(event),
        }
    }

    /// The same for an event that was stored as its type and its [`Event::data`]. `None`: this version does not know it.
    #[must_use]
    pub fn of_data(
        tenant: TenantId,
        sequence: u64,
        at_ms: u64,
        type_name: &str,
        data: &str,
    ) -> Option<Self> {
        Some(Self {
            cursor: EventCursor::after(sequence),
            type_name: EVENT_TYPES.into_iter().find(|known| *known == type_name)?,
            client_id: None,
            tenant,
            at_ms,
            content: Content::Stored(serde_json::from_str(data).ok()?),
        })
    }

    /// Stands for the events before `until` that have left the log. `count` is `None` if their number is not known.
    #[must_use]
    pub fn dropped(tenant: TenantId, until: EventCursor, at_ms: u64, count: Option<u64>) -> Self {
        Self {
            cursor: until,
            type_name: Event::EventsDropped { count: 0 }.type_name(),
            client_id: None,
            tenant,
            at_ms,
            content: Content::Dropped(Dropped { count }),
        }
    }

    /// The whole event as JSON. It has the same `id` each time that it is read.
    #[must_use]
    pub fn json(&self) -> String {
        let sequence = self.cursor.last_sequence();
        match &self.content {
            Content::Event(data) => self.encode("", &Numbered { data, sequence }),
            Content::Stored(data) => self.encode("", &Numbered { data, sequence }),
            Content::Dropped(data) => self.encode("-dropped", data),
        }
    }

    fn encode(&self, id_suffix: &str, data: &impl Serialize) -> String {
        let envelope = Envelope {
            tenant: self.tenant,
            id: &format!("log-{}{id_suffix}", self.cursor.last_sequence()),
            type_name: self.type_name,
            at_ms: self.at_ms,
            subject: self.client_id.as_deref(),
        };
        envelope.encode(data)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const TENANT: TenantId = TenantId::from_bytes([1; 16]);

    fn parsed(event: &LogEvent) -> Value {
        serde_json::from_str(&event.json()).unwrap()
    }

    #[test]
    fn events_of_the_log_are_golden() {
        let ended = Event::SessionEnded {
            client_id: "s7".into(),
            reason: "expired",
        };
        let golden = json!({
            "specversion": "1.0", "id": "log-42", "source": format!("/tenants/{TENANT}"),
            "type": "tessera.session.ended.v1", "time": "1970-01-01T00:00:01Z", "subject": "s7",
            "datacontenttype": "application/json", "data": {"client_id": "s7", "reason": "expired", "sequence": 42},
        });
        assert_eq!(parsed(&LogEvent::new(TENANT, 42, 1_000, ended)), golden);
        for (count, data) in [(Some(7), json!({"count": 7})), (None, json!({}))] {
            let dropped = parsed(&LogEvent::dropped(
                TENANT,
                EventCursor::after(41),
                1_000,
                count,
            ));
            assert_eq!(
                (&dropped["id"], &dropped["data"]),
                (&json!("log-41-dropped"), &data)
            );
        }
    }

    #[test]
    fn an_event_that_is_stored_as_its_data_reads_the_same() {
        let event = Event::LimitUsage {
            limit: "connections",
            value: 10,
            usage: 8,
            percent: 80,
            queue: None,
            integration: None,
            explanation: None,
        };
        let stored = LogEvent::of_data(TENANT, 42, 1_000, event.type_name(), &event.data());
        assert_eq!(
            parsed(&stored.unwrap()),
            parsed(&LogEvent::new(TENANT, 42, 1_000, event))
        );
        assert_eq!(
            LogEvent::of_data(TENANT, 42, 1_000, "tessera.newer.v1", "{}"),
            None
        );
    }
}
