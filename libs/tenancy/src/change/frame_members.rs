//! Reads a frame in one pass. For a tagged enum, serde would first copy the whole frame into a tree of values.

use serde::Deserialize;

use super::{Change, Frame};
use crate::history::{ChangeId, Revision, TimelineId};

/// The members that any kind of [`Frame`] has.
#[derive(Deserialize)]
pub(super) struct FrameMembers<Body> {
    frame: FrameKind,
    timeline: Option<TimelineId>,
    head: Option<Revision>,
    revision: Option<Revision>,
    #[serde(default)]
    other_history: bool,
    #[serde(default)]
    empty_allowed: bool,
    changes: Option<Vec<Change<Body>>>,
    last: Option<ChangeId>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum FrameKind {
    Hello,
    SnapshotBegin,
    Changes,
    SnapshotEnd,
    Heartbeat,
}

impl<Body> TryFrom<FrameMembers<Body>> for Frame<Body> {
    type Error = &'static str;

    fn try_from(members: FrameMembers<Body>) -> Result<Self, Self::Error> {
        let head = members.head.ok_or("missing field `head`");
        let revision = members.revision.ok_or("missing field `revision`");
        Ok(match members.frame {
            FrameKind::Hello => Self::Hello {
                timeline: members.timeline.ok_or("missing field `timeline`")?,
                head: head?,
            },
            FrameKind::SnapshotBegin => Self::SnapshotBegin {
                revision: revision?,
                other_history: members.other_history,
                empty_allowed: members.empty_allowed,
            },
            FrameKind::Changes => Self::Changes {
                changes: members.changes.ok_or("missing field `changes`")?,
                last: members.last,
            },
            FrameKind::SnapshotEnd => Self::SnapshotEnd {
                revision: revision?,
                last: members.last,
            },
            FrameKind::Heartbeat => Self::Heartbeat { head: head? },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_needs_the_members_of_its_kind_and_may_have_unknown_ones() {
        let read = serde_json::from_str::<Frame>;
        for (json, problem) in [
            (r#"{"frame":"hello","head":1}"#, "`timeline`"),
            (r#"{"frame":"heartbeat"}"#, "`head`"),
            (r#"{"frame":"changes"}"#, "`changes`"),
            (r#"{"frame":"snapshot_begin"}"#, "`revision`"),
            (r#"{"frame":"snapshot_end"}"#, "`revision`"),
            (r#"{"frame":"newer"}"#, "unknown variant"),
            (r#"{"head":1}"#, "`frame`"),
        ] {
            let error = read(json).unwrap_err().to_string();
            assert!(error.contains(problem), "{json}: {error}");
        }
        let frame = read(r#"{"head":3,"newer":[],"frame":"heartbeat"}"#).unwrap();
        assert_eq!(frame, Frame::Heartbeat { head: Revision(3) });
    }
}
