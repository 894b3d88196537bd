//! The node sessions of one shard in memory, read from rows.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::mem;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{self, AtomicU64};

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use tessera_shard::{RowError, Rows};
use tessera_store_base::fences::SessionStamp;
use tessera_store_base::{NodeSession, Reader};
use tessera_tenancy::NodeId;
use tokio::sync::Notify;
use tokio::sync::futures::Notified;

use crate::keys::{
    DecodeError, FORGOTTEN_KEY, NodeSessionRow, node_session_value, node_sessions,
    parse_node_session_key, parse_node_session_value,
};

/// Counts the visible changes of node sessions in all shards of a store.
#[derive(Debug, Default)]
pub(crate) struct Generation {
    count: AtomicU64,
    advanced: Notify,
}

impl Generation {
    pub(crate) fn get(&self) -> u64 {
        self.count.load(atomic::Ordering::Acquire)
    }

    pub(crate) fn advance(&self) {
        self.count.fetch_add(1, atomic::Ordering::AcqRel);
        self.advanced.notify_waiters();
    }

    /// Completes at the first change after this call.
    pub(crate) fn next(&self) -> Notified<'_> {
        self.advanced.notified()
    }
}

/// The node sessions of one shard.
#[derive(Debug, Default)]
pub(crate) struct NodeSessions {
    /// Applied, but not visible to readers yet.
    applied: Mutex<Vec<Change>>,
    rows: ArcSwap<Sessions>,
    generation: Arc<Generation>,
}

/// The node sessions of a shard at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Sessions {
    /// The last session of each node.
    last: BTreeMap<NodeId, NodeSessionRow>,
    /// See [`forgotten_up_to`].
    forgotten_up_to: u64,
}

#[derive(Debug)]
enum Change {
    Set(NodeId, NodeSessionRow),
    Forget(NodeSession),
}

/// The largest number that a session of a forgotten node had. The first session of a new node gets a larger one. So the
/// number of an unknown session says whether it is forgotten, or not applied here yet.
pub(crate) fn forgotten_up_to(rows: &dyn Rows) -> Result<u64, RowError> {
    let Some(value) = rows.get_local(&FORGOTTEN_KEY)? else {
        return Ok(0);
    };
    let number = value[..].try_into().map(u64::from_be_bytes);
    number.map_err(|_length| RowError::undecodable("forgotten node sessions"))
}

impl Sessions {
    pub(crate) fn stored_in(rows: &dyn Rows) -> Result<Self, RowError> {
        let (from, until) = node_sessions();
        let (mut last, mut end) = (BTreeMap::new(), Ok(()));
        rows.scan_local(
            &from,
            &until,
            &mut |key, value| match parse_node_session_key(key)
                .and_then(|node| Ok((node, parse_node_session_value(value)?)))
            {
                Ok((node, row)) => {
                    last.insert(node, row);
                    ControlFlow::Continue(())
                }
                Err(DecodeError(what)) => {
                    end = Err(RowError::undecodable(what));
                    ControlFlow::Break(())
                }
            },
        )?;
        end?;
        let forgotten_up_to = forgotten_up_to(rows)?;
        Ok(Self {
            last,
            forgotten_up_to,
        })
    }

    /// The sessions that have not ended.
    pub(crate) fn live(&self) -> Vec<NodeSession> {
        let live = self.last.iter().filter(|(_, row)| !row.has_ended);
        live.map(|(node, row)| NodeSession {
            node: *node,
            number: row.number,
        })
        .collect()
    }

    /// Every node that has had a session, and is not forgotten.
    pub(crate) fn known(&self) -> Vec<NodeId> {
        self.last.keys().copied().collect()
    }

    /// Whether a session has not ended.
    pub(crate) fn is_live(&self, session: NodeSession) -> bool {
        let row = self.last.get(&session.node);
        row.is_some_and(|row| row.number == session.number && !row.has_ended)
    }

    /// Whether the last session of a node was opened without a replica.
    pub(crate) fn is_remote(&self, node: NodeId) -> bool {
        self.last.get(&node).is_some_and(|row| row.is_remote)
    }

    /// Whether a node may use a long lease for its last session.
    pub(crate) fn has_long_lease(&self, node: NodeId) -> bool {
        self.last.get(&node).is_some_and(|row| row.has_long_lease)
    }

    /// Whether a session has ended. One that is not known yet has not: another node may know it already.
    pub(crate) fn has_ended(&self, session: NodeSession) -> bool {
        let Some(row) = self.last.get(&session.node) else {
            return self.is_forgotten(session);
        };
        match row.number.cmp(&session.number) {
            Ordering::Less => false,
            Ordering::Equal => row.has_ended,
            Ordering::Greater => true,
        }
    }

    /// Whether the session belongs to a node that has left the cluster long ago.
    pub(crate) fn is_forgotten(&self, session: NodeSession) -> bool {
        (1..=self.forgotten_up_to).contains(&session.number)
            && !self.last.contains_key(&session.node)
    }

    /// The stamp of the node's last session that has ended, with all before it.
    pub(crate) fn last_ended(&self, node: NodeId) -> Option<SessionStamp> {
        let row = *self.last.get(&node)?;
        let number = row.number.saturating_sub(u64::from(!row.has_ended));
        Some(SessionStamp {
            incarnation: row.incarnation,
            session: NodeSession { node, number },
        })
    }

    /// Takes over what is newer in another state of the same log. The result is the later of the two, whichever that is.
    pub(crate) fn merge(&mut self, other: &Self) {
        let session = |node, row: &NodeSessionRow| NodeSession {
            node,
            number: row.number,
        };
        let progress = |row: &NodeSessionRow| (row.number, row.has_ended);
        for (node, row) in &other.last {
            if !self.is_forgotten(session(*node, row)) {
                let own = self.last.entry(*node).or_insert(*row);
                *own = std::cmp::max_by_key(*own, *row, progress);
            }
        }
        self.last
            .retain(|node, row| !other.is_forgotten(session(*node, row)));
        self.forgotten_up_to = self.forgotten_up_to.max(other.forgotten_up_to);
    }

    /// Writes `forgotten_up_to` (8), and for each node: its id (8), a length (1), and the value of its row.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.forgotten_up_to.to_be_bytes());
        for (node, row) in &self.last {
            let value = node_session_value(*row);
            out.extend_from_slice(&node.0.to_be_bytes());
            out.push(u8::try_from(value.len()).unwrap_or(u8::MAX));
            out.extend_from_slice(&value);
        }
    }

    /// Reads what [`put`](Self::put) wrote.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let mut rest = Reader::new(bytes);
        let (forgotten_up_to, mut last) = (rest.u64()?, BTreeMap::new());
        while !rest.rest().is_empty() {
            let (node, len) = (NodeId(rest.u64()?), rest.u8()?);
            last.insert(node, parse_node_session_value(rest.take(len.into())?).ok()?);
        }
        Some(Self {
            last,
            forgotten_up_to,
        })
    }
}

impl NodeSessions {
    pub(crate) fn new(generation: Arc<Generation>) -> Self {
        Self {
            generation,
            ..Self::default()
        }
    }

    /// Calls `read` with the sessions that readers see.
    pub(crate) fn read<R>(&self, read: impl FnOnce(&Sessions) -> R) -> R {
        read(&self.rows.load())
    }

    /// Whether changes are remembered that readers do not see yet.
    pub(crate) fn has_unpublished(&self) -> bool {
        !self.applied.lock().is_empty()
    }

    /// Remembers a change until its row is visible.
    pub(crate) fn note(&self, node: NodeId, row: NodeSessionRow) {
        self.applied.lock().push(Change::Set(node, row));
    }

    /// The same for the last session of a node that is forgotten.
    pub(crate) fn note_forgotten(&self, last: NodeSession) {
        self.applied.lock().push(Change::Forget(last));
    }

    /// Shows the remembered changes to readers.
    pub(crate) fn publish(&self) {
        let changes = mem::take(&mut *self.applied.lock());
        if !changes.is_empty() {
            let mut rows = Sessions::clone(&self.rows.load());
            for change in changes {
                match change {
                    Change::Set(node, row) => rows.last.extend([(node, row)]),
                    Change::Forget(last) => {
                        rows.last.remove(&last.node);
                        rows.forgotten_up_to = rows.forgotten_up_to.max(last.number);
                    }
                }
            }
            self.show(rows);
        }
    }

    /// Reads all rows again.
    pub(crate) fn rebuild(&self, rows: &dyn Rows) -> Result<(), RowError> {
        let sessions = Sessions::stored_in(rows)?;
        self.applied.lock().clear();
        self.show(sessions);
        Ok(())
    }

    fn show(&self, rows: Sessions) {
        self.rows.store(Arc::new(rows));
        self.generation.advance();
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::Incarnation;

    use super::*;

    #[test]
    fn a_session_that_is_not_known_yet_has_not_ended() {
        let sessions = NodeSessions::default();
        let session = |number| NodeSession {
            node: NodeId(1),
            number,
        };
        assert!(!sessions.read(|now| now.has_ended(session(2))));
        for has_ended in [false, true] {
            let row = NodeSessionRow {
                incarnation: Incarnation(1),
                number: 2,
                has_ended,
                is_remote: false,
                has_long_lease: false,
            };
            sessions.note(NodeId(1), row);
            sessions.publish();
            let sessions = sessions.read(Sessions::clone);
            let ended = [1, 2, 3].map(|number| sessions.has_ended(session(number)));
            assert_eq!(ended, [true, has_ended, false]);
            assert_eq!(sessions.is_live(session(2)), !has_ended);
            let last_ended = sessions.last_ended(NodeId(1)).unwrap().session;
            assert_eq!(last_ended, session(1 + u64::from(has_ended)));
        }
    }

    #[test]
    fn merging_two_states_of_a_log_gives_the_later_one_in_either_order() {
        let sessions = NodeSessions::default();
        let mut states = vec![Sessions::default()];
        let forgotten = NodeSession {
            node: NodeId(1),
            number: 2,
        };
        let set = |node, number, has_ended| {
            let row = NodeSessionRow {
                incarnation: Incarnation(1),
                number,
                has_ended,
                is_remote: node == 1,
                has_long_lease: false,
            };
            Change::Set(NodeId(node), row)
        };
        for change in [
            set(1, 1, false),
            set(2, 1, false),
            set(1, 1, true),
            set(1, 2, false),
            set(1, 2, true),
            Change::Forget(forgotten),
            set(3, 3, false),
            set(1, 3, false),
        ] {
            sessions.applied.lock().push(change);
            sessions.publish();
            states.push(sessions.read(Sessions::clone));
        }
        for (first, known) in states.iter().enumerate() {
            for (second, told) in states.iter().enumerate() {
                let (mut merged, mut bytes) = (known.clone(), Vec::new());
                told.put(&mut bytes);
                merged.merge(&Sessions::parse(&bytes).unwrap());
                assert_eq!(merged, states[first.max(second)], "{first} {second}");
            }
        }
    }
}
