//! The event that tells a tenant that a stored session has ended.

use tessera_events::{Event, short_text};
use tessera_inbox::SessionEnd;
use tessera_mqtt::ClientId;

pub(crate) fn session_ended(client: &ClientId, end: SessionEnd) -> Event {
    ended(
        client,
        match end {
            SessionEnd::Expired => "expired",
            SessionEnd::CleanStart => "clean_start",
            SessionEnd::Disconnected => "disconnected",
        },
    )
}

/// It was deleted over the REST API.
pub(crate) fn deleted_session(client: &ClientId) -> Event {
    ended(client, "deleted")
}

fn ended(client: &ClientId, reason: &'static str) -> Event {
    Event::SessionEnded {
        client_id: short_text(&String::from_utf8_lossy(client.as_bytes())),
        reason,
    }
}
