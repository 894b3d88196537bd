//! The last changes that a node has applied, for peers that the control plane does not reach.

use std::collections::VecDeque;

use tessera_tenancy::Change;

use crate::history::AppliedPoint;

/// The changes that are kept, as JSON. A peer that lacks more needs a snapshot.
pub(crate) const BYTES_MAX: usize = 4 * 1_024 * 1_024;

/// The last writes, in order and without a gap. They have the changes of all tenants, also in a partial configuration.
#[derive(Debug, Default)]
pub(crate) struct RecentChanges {
    writes: VecDeque<Write>,
    bytes: usize,
}

#[derive(Debug, Clone)]
pub(crate) struct Write {
    pub(crate) after: AppliedPoint,
    pub(crate) end: AppliedPoint,
    /// JSON takes less memory than the changes themselves, and its size is known.
    pub(crate) changes: Box<[u8]>,
}

impl RecentChanges {
    pub(crate) fn record(&mut self, after: AppliedPoint, changes: &[Change], end: AppliedPoint) {
        // Serialising cannot fail: no map has keys that are not text.
        let changes = serde_json::to_vec(changes).unwrap_or_default();
        self.bytes += changes.len();
        self.writes.push_back(Write {
            after,
            end,
            changes: changes.into(),
        });
        while self.bytes > BYTES_MAX
            && let Some(oldest) = self.writes.pop_front()
        {
            self.bytes -= oldest.changes.len();
        }
    }

    /// The writes behind the newest of these points, up to the one that reaches `bytes_max`.
    pub(crate) fn behind(&self, points: &[AppliedPoint], bytes_max: usize) -> Vec<Write> {
        let first = (self.writes.iter()).rposition(|write| points.contains(&write.after));
        let mut bytes = 0;
        let has_room = |write: &&Write| {
            let before = bytes;
            bytes += write.changes.len();
            before < bytes_max
        };
        let writes = self.writes.range(first.unwrap_or(self.writes.len())..);
        writes.take_while(has_room).cloned().collect()
    }
}
