//! Puts together what several nodes have counted for one client.

use tessera_tenancy::client_activity::{
    Activity, ConnectionCounts, EndedConnection, LossCount, LossCounts, WillExcerpt,
};

/// The event log may date the end of a connection so much later than its node does.
const LOG_DELAY_MAX_MS: u64 = 5_000;

/// What the nodes together know of a client's messages and connections.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KnownActivity {
    /// Its open connection.
    pub connection: Option<ConnectionCounts>,
    /// The will of that connection.
    pub will: Option<WillExcerpt>,
    /// The last connection that is known to have ended.
    pub ended: Option<EndedConnection>,
    /// Its denials and drops on all nodes, the latest first.
    pub losses: Vec<LossCount>,
}

impl KnownActivity {
    /// If two nodes have a connection, the later one replaces the other.
    pub fn of_nodes(nodes: &[Activity]) -> Self {
        let connected = nodes
            .iter()
            .max_by_key(|of| of.connection.map(|counts| counts.connected_ms));
        let losses = nodes.iter().flat_map(|of| of.losses.iter().cloned());
        Self {
            connection: connected.and_then(|of| of.connection),
            will: connected.and_then(|of| of.will.clone()),
            ended: last_end(nodes).cloned(),
            losses: LossCounts::sum(losses, false).counts,
        }
    }
}

/// A node's memory has more details. But only the event log knows of connections to a node that has stopped since.
fn last_end(nodes: &[Activity]) -> Option<&EndedConnection> {
    let remembered = nodes
        .iter()
        .filter_map(|of| of.ended.as_ref())
        .max_by_key(|end| end.ended_ms);
    let logged = nodes
        .iter()
        .filter_map(|of| of.logged_end.as_ref())
        .max_by_key(|end| end.ended_ms);
    let (Some(remembered), Some(logged)) = (remembered, logged) else {
        return remembered.or(logged);
    };
    let is_log_later = match logged.ended_ms {
        Some(at_ms) => Some(at_ms.saturating_sub(LOG_DELAY_MAX_MS)) > remembered.ended_ms,
        None => logged.cause != remembered.cause,
    };
    Some(if is_log_later { logged } else { remembered })
}
