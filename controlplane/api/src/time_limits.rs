//! How long a request may take.

use std::time::Duration;

use axum::http::request::Parts;
use tokio::time::Instant;

/// How long the database may take for one request, from its arrival, unless the operator sets another time.
pub const DATABASE_LIMIT: Duration = Duration::from_millis(1_900);
/// How long `?wait=applied` waits for the nodes.
pub const WAIT_LIMIT: Duration = Duration::from_secs(5);

/// The arrival of a request, plus the time that its database has.
#[derive(Debug, Clone, Copy)]
pub(crate) struct DatabaseDeadline(pub(crate) Instant);

/// How long one statement may take: 1.5 s of the default limit. So PostgreSQL gives up before the request does.
pub fn statement_limit(database_limit: Duration) -> Duration {
    database_limit * 15 / 19
}

/// Until when the database may work on the request.
pub(crate) fn database_deadline(parts: &Parts) -> Instant {
    let deadline = parts.extensions.get::<DatabaseDeadline>();
    deadline.map_or_else(|| Instant::now() + DATABASE_LIMIT, |deadline| deadline.0)
}
