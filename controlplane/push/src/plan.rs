//! What a node that asks for the stream gets.

use tessera_tenancy::{ChangeId, HistoryPoint, Revision, TimelineId};

use crate::source::Head;

/// What a node says that it has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    /// The database whose configuration it has; `None` if it has nothing yet.
    pub timeline: Option<TimelineId>,
    /// The last change that it applied.
    pub applied: HistoryPoint,
}

/// How its stream starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// With the whole configuration.
    Snapshot {
        /// The node has applied changes that this history does not have.
        other_history: bool,
    },
    /// With the changes after this one, which both have.
    ChangesAfter(HistoryPoint),
}

/// Decides how the stream of a node starts. `found` is the id that the node's last change has in this
/// history, if that change is kept. Only the same id proves the same history: otherwise the node gets all.
pub fn start_for(position: &Position, head: &Head, found: Option<ChangeId>) -> Start {
    let HistoryPoint { revision, change } = position.applied;
    let (Some(timeline), true) = (position.timeline, revision > Revision::ZERO) else {
        return Start::Snapshot {
            other_history: false,
        };
    };
    let same_database = timeline == head.timeline;
    let ahead = revision > head.newest.revision;
    match (change, found) {
        (Some(ours), Some(theirs)) if ours == theirs && same_database => {
            Start::ChangesAfter(position.applied)
        }
        (Some(ours), Some(theirs)) => Start::Snapshot {
            other_history: ours != theirs,
        },
        (None, _) | (_, None) => Start::Snapshot {
            other_history: ahead || !same_database,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: TimelineId = TimelineId::from_bytes([1; 16]);
    const ELSEWHERE: TimelineId = TimelineId::from_bytes([2; 16]);
    const ALL: Start = Start::Snapshot {
        other_history: false,
    };
    const OTHER: Start = Start::Snapshot {
        other_history: true,
    };

    const fn id(byte: u8) -> ChangeId {
        ChangeId::from_bytes([byte; 16])
    }

    /// A node that applied a revision with an id asks a database that ends at 20.
    fn start(
        timeline: Option<TimelineId>,
        (revision, change): (u64, Option<ChangeId>),
        found: Option<ChangeId>,
    ) -> Start {
        let head = Head {
            timeline: HERE,
            newest: HistoryPoint {
                revision: Revision(20),
                change: Some(id(20)),
            },
            oldest_change: Some(Revision(10)),
            empty_allowed: false,
        };
        let applied = HistoryPoint {
            revision: Revision(revision),
            change,
        };
        let position = Position { timeline, applied };
        start_for(&position, &head, found)
    }

    #[test]
    fn only_the_same_change_proves_the_same_history() {
        let changes = Start::ChangesAfter(HistoryPoint {
            revision: Revision(15),
            change: Some(id(15)),
        });
        let cases = [
            ((15, Some(id(15))), Some(id(15)), changes),
            ((15, Some(id(99))), Some(id(15)), OTHER),
            ((21, Some(id(21))), None, OTHER),
            // Not kept any more; or the node took its configuration before changes had ids.
            ((9, Some(id(9))), None, ALL),
            ((15, None), Some(id(15)), ALL),
            ((21, None), None, OTHER),
            ((0, None), None, ALL),
        ];
        for (applied, found, expected) in cases {
            let decided = start(Some(HERE), applied, found);
            assert_eq!(decided, expected, "{applied:?}");
        }
    }

    #[test]
    fn a_new_node_and_one_of_another_database_get_a_snapshot() {
        assert_eq!(start(None, (0, None), None), ALL);
        let elsewhere = start(Some(ELSEWHERE), (9, Some(id(9))), None);
        assert_eq!(elsewhere, OTHER);
    }
}
