//! The event that tells a tenant that a stored session has ended.

use tessera_events::Event;
use tessera_inbox::SessionEnd;

pub(crate) fn session_ended(client: &[u8], end: SessionEnd) -> Event {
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
pub(crate) fn deleted_session(client: &[u8]) -> Event {
    ended(client, "deleted")
}

fn ended(client: &[u8], reason: &'static str) -> Event {
    Event::SessionEnded {
        client_id: String::from_utf8_lossy(client).into_owned(),
        reason,
    }
}
