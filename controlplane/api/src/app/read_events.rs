//! One page of a tenant's event log.

use tessera_api_types::Event;
use tessera_tenancy::EventCursor;

/// Some events of a log, as callers get them.
#[derive(Debug)]
pub(crate) struct ReadEvents {
    /// Each with the position right after it.
    pub(crate) events: Vec<(EventCursor, Event)>,
    /// Where the next page begins.
    pub(crate) next: EventCursor,
    /// There are events beyond that.
    pub(crate) more: bool,
    /// After the newest event of the log.
    pub(crate) end: EventCursor,
}
