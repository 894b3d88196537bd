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
use tessera_store_base::NodeSession;
use tessera_store_base::fences::SessionStamp;
use tessera_tenancy::NodeId;

use crate::keys::{
    DecodeError, FORGOTTEN_KEY, NodeSessionRow, node_sessions, parse_node_session_key,
    parse_node_session_value,
};

/// The node sessions of one shard.
#[derive(Debug, Default)]
pub(crate) struct NodeSessions {
    /// Applied, but not visible to readers yet.
    applied: Mutex<Vec<Change>>,
    rows: ArcSwap<Sessions>,
    /// Grows with each visible change. All shards of the store share it.
    generation: Arc<AtomicU64>,
}

#[derive(Debug, Clone, Default)]
struct Sessions {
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
    fn is_forgotten(&self, session: NodeSession) -> bool {
        (1..=self.forgotten_up_to).contains(&session.number)
            && !self.last.contains_key(&session.node)
    }
}

impl NodeSessions {
    pub(crate) fn new(generation: Arc<AtomicU64>) -> Self {
        Self {
            generation,
            ..Self::default()
        }
    }

    /// The sessions that have not ended.
    pub(crate) fn live(&self) -> Vec<NodeSession> {
        let rows = self.rows.load();
        let live = rows.last.iter().filter(|(_, row)| !row.has_ended);
        live.map(|(node, row)| NodeSession {
            node: *node,
            number: row.number,
        })
        .collect()
    }

    /// Every node that has had a session, and is not forgotten.
    pub(crate) fn known(&self) -> Vec<NodeId> {
        self.rows.load().last.keys().copied().collect()
    }

    /// Whether a session has not ended.
    pub(crate) fn is_live(&self, session: NodeSession) -> bool {
        let rows = self.rows.load();
        let row = rows.last.get(&session.node);
        row.is_some_and(|row| row.number == session.number && !row.has_ended)
    }

    /// Whether a session has ended. One that is not known yet has not: another node may know it already.
    pub(crate) fn has_ended(&self, session: NodeSession) -> bool {
        let rows = self.rows.load();
        let Some(row) = rows.last.get(&session.node) else {
            return rows.is_forgotten(session);
        };
        match row.number.cmp(&session.number) {
            Ordering::Less => false,
            Ordering::Equal => row.has_ended,
            Ordering::Greater => true,
        }
    }

    /// Whether the session belongs to a node that has left the cluster long ago.
    pub(crate) fn is_forgotten(&self, session: NodeSession) -> bool {
        self.rows.load().is_forgotten(session)
    }

    /// The stamp of the node's last session that has ended, with all before it.
    pub(crate) fn last_ended(&self, node: NodeId) -> Option<SessionStamp> {
        let row = *self.rows.load().last.get(&node)?;
        let number = row.number.saturating_sub(u64::from(!row.has_ended));
        Some(SessionStamp {
            incarnation: row.incarnation,
            session: NodeSession { node, number },
        })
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
        let (from, until) = node_sessions();
        let (mut read, mut end) = (BTreeMap::new(), Ok(()));
        rows.scan_local(
            &from,
            &until,
            &mut |key, value| match parse_node_session_key(key)
                .and_then(|node| Ok((node, parse_node_session_value(value)?)))
            {
                Ok((node, row)) => {
                    read.insert(node, row);
                    ControlFlow::Continue(())
                }
                Err(DecodeError(what)) => {
                    end = Err(RowError::undecodable(what));
                    ControlFlow::Break(())
                }
            },
        )?;
        end?;
        self.applied.lock().clear();
        self.show(Sessions {
            last: read,
            forgotten_up_to: forgotten_up_to(rows)?,
        });
        Ok(())
    }

    fn show(&self, rows: Sessions) {
        self.rows.store(Arc::new(rows));
        self.generation.fetch_add(1, atomic::Ordering::AcqRel);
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
        assert!(!sessions.has_ended(session(2)));
        for has_ended in [false, true] {
            let row = NodeSessionRow {
                incarnation: Incarnation(1),
                number: 2,
                has_ended,
            };
            sessions.note(NodeId(1), row);
            sessions.publish();
            let ended = [1, 2, 3].map(|number| sessions.has_ended(session(number)));
            assert_eq!(ended, [true, has_ended, false]);
            assert_eq!(sessions.is_live(session(2)), !has_ended);
            let last_ended = sessions.last_ended(NodeId(1)).unwrap().session;
            assert_eq!(last_ended, session(1 + u64::from(has_ended)));
        }
    }
}
