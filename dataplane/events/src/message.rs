//! Encodes an event that does not go through a tenant's event log.

use tessera_tenancy::TenantId;

use crate::collector::Occurrence;
use crate::envelope::Envelope;

/// One event. `id` names it among all events of the tenant.
pub(crate) fn encode(tenant: TenantId, id: &str, occurrence: &Occurrence) -> String {
    let Occurrence { at_ms, event } = occurrence;
    let envelope = Envelope {
        tenant,
        id,
        type_name: event.type_name(),
        at_ms: *at_ms,
        subject: event.client_id(),
    };
    envelope.encode(event)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::event::{Device, EndedBy, Event, RefusedConnection};

    fn encoded(event: Event) -> Value {
        let occurrence = Occurrence {
            at_ms: 1_766_432_096_789,
            event,
        };
        let tenant = TenantId::from_bytes([1; 16]);
        serde_json::from_str(&encode(tenant, "7", &occurrence)).unwrap()
    }

    fn device() -> Device {
        Device {
            client_id: "s7".into(),
            username: "sensor-7".into(),
            address: "192.0.2.7".parse().unwrap(),
        }
    }

    #[test]
    fn an_event_of_a_device_is_golden() {
        let event = Event::ClientDisconnected {
            device: device(),
            ended_by: EndedBy::Server,
            reason: "the credential was revoked".into(),
            cause: "credential_revoked".into(),
        };
        let golden = json!({
            "specversion": "1.0",
            "id": "7",
            "source": format!("/tenants/{}", TenantId::from_bytes([1; 16])),
            "type": "tessera.client.disconnected.v1",
            "time": "2025-12-22T19:34:56.789Z",
            "subject": "s7",
            "datacontenttype": "application/json",
            "data": {"client_id": "s7", "username": "sensor-7", "address": "192.0.2.7",
                "ended_by": "server", "reason": "the credential was revoked", "cause": "credential_revoked"},
        });
        assert_eq!(encoded(event), golden);
    }

    #[test]
    fn what_events_say_is_golden() {
        let refused = RefusedConnection {
            client_id: String::new(),
            username: "sensor-7".into(),
            address: "192.0.2.7".parse().unwrap(),
            cause: "wrong_password",
            explanation: "The password is wrong.".into(),
        };
        let told = encoded(Event::ConnectionRefused(refused));
        assert_eq!(told["subject"], Value::Null);
        assert_eq!(
            told["data"],
            json!({"client_id": "", "username": "sensor-7", "address": "192.0.2.7", "cause": "wrong_password",
                "explanation": "The password is wrong."})
        );
        let (reason, count) = ("queue_full", 7);
        let told = encoded(Event::MessagesDropped { reason, count });
        assert_eq!(told["data"], json!({"reason": "queue_full", "count": 7}));
    }
}
