//! Reads the event logs of tenants, which only nodes have.
//!
//! - `event_requests` asks for one page. `event_streams` follows one log.
//! - `organization_streams` follows all logs of an organization, from an `organization_cursor`.

pub(crate) mod event_requests;
pub(crate) mod event_streams;
pub(crate) mod organization_cursor;
pub(crate) mod organization_streams;
