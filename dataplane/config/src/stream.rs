//! Reads one push stream, line by line. It does no I/O: the owner of the connection passes the lines.

use std::fmt;

use tessera_tenancy::{Change, ChangeId, Frame, FrameKey, PushEnvelope, Revision, TimelineId};

use crate::config::{Config, expect_timeline};
use crate::refused::{PushRefused, REVISION_MAX};
use crate::snapshot::{Announced, Origin, Staging};

/// How far the stream brought the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// The revision that these lines put in force, if any. It is durable, and every listener has received it: it
    /// may be acknowledged.
    pub applied: Option<Revision>,
    /// The newest revision that the control plane has. If it is above the applied one, this node is behind.
    pub head: Revision,
    /// What is in force is part of the database's history. Not known before changes, a heartbeat or a whole
    /// snapshot came.
    pub same_history: bool,
}

/// Reads the lines of one stream and applies what they say.
///
/// ```text
/// Start ── Hello ──> Open ─┬─ Changes ──> Following ── Changes ──> Following
///                          └─ SnapshotBegin ──> Snapshot ── SnapshotEnd ──> Following
/// any ── refused ──> Over          Heartbeat stays where it is, from Open on
/// ```
pub struct PushStream {
    config: Config,
    key: FrameKey,
    nonce: String,
    /// The number that is due.
    number: u64,
    head: Revision,
    state: State,
    keeps_lost_changes: bool,
}

enum State {
    /// Nothing came yet.
    Start,
    /// Hello came; a snapshot may follow.
    Open(TimelineId),
    /// Inside a snapshot.
    Snapshot(Staging),
    /// Changes came, or a whole snapshot: changes follow.
    Following(TimelineId),
    /// A line was refused.
    Over,
}

impl PushStream {
    /// A reader of the stream that was asked for with `nonce`.
    pub fn new(config: &Config, key: FrameKey, nonce: impl Into<String>) -> Self {
        Self {
            config: config.clone(),
            key,
            nonce: nonce.into(),
            number: 0,
            head: Revision::ZERO,
            state: State::Start,
            keeps_lost_changes: false,
        }
    }

    /// Makes it refuse a snapshot that would undo changes, with [`PushRefused::LostChanges`].
    pub const fn keep_lost_changes(&mut self) {
        self.keeps_lost_changes = true;
    }

    /// Takes one line, without its line feed. Blocks for the disk: when it returns, what the line says is durable
    /// and listeners have received it. After an error every further line is refused.
    pub fn handle_line(&mut self, line: &str) -> Result<Progress, PushRefused> {
        self.handle_lines([line])
    }

    /// The same for several lines. The changes of consecutive frames share one write, so all of them are applied or none.
    pub fn handle_lines<'a>(
        &mut self,
        lines: impl IntoIterator<Item = &'a str>,
    ) -> Result<Progress, PushRefused> {
        let mut state = std::mem::replace(&mut self.state, State::Over);
        if matches!(state, State::Over) {
            return Err(PushRefused::Over);
        }
        let mut frames = Vec::new();
        for line in lines {
            append_frame(&mut frames, self.open(line)?)?;
        }
        let begins = matches!(frames.last(), None | Some(Frame::Hello { .. }));
        let before = self.config.position();
        for frame in frames {
            state = self.step(state, frame)?;
        }
        self.state = state;
        let after = self.config.position();
        Ok(Progress {
            applied: (after != before).then_some(after.1),
            head: self.head,
            same_history: !begins && !matches!(self.state, State::Snapshot(_)),
        })
    }

    fn open(&mut self, line: &str) -> Result<Frame, PushRefused> {
        let PushEnvelope {
            nonce,
            number,
            frame,
        } = self.key.open(line)?;
        if nonce != self.nonce {
            return Err(PushRefused::Nonce);
        }
        if number != self.number {
            return Err(PushRefused::Number {
                expected: self.number,
                found: number,
            });
        }
        // 64 bits of frames are never reached.
        self.number = self.number.wrapping_add(1);
        Ok(frame)
    }

    fn step(&mut self, state: State, frame: Frame) -> Result<State, PushRefused> {
        match frame {
            Frame::Hello { timeline, head } => self.handle_hello(state, timeline, head),
            Frame::SnapshotBegin {
                revision,
                other_history,
                empty_allowed,
            } => {
                let announced = |timeline| Announced {
                    timeline,
                    revision,
                    other_history,
                    empty_allowed,
                    origin: Origin::ControlPlane,
                };
                self.handle_snapshot_begin(state, announced)
            }
            Frame::Changes { changes, last } => self.handle_changes(state, &changes, last),
            Frame::SnapshotEnd { revision, last } => handle_snapshot_end(state, revision, last),
            Frame::Heartbeat { head } => self.handle_heartbeat(state, head),
        }
    }

    fn handle_hello(
        &mut self,
        state: State,
        timeline: TimelineId,
        head: Revision,
    ) -> Result<State, PushRefused> {
        match state {
            State::Start => {}
            State::Open(_) | State::Snapshot(_) | State::Following(_) | State::Over => {
                return Err(state.refuse("hello"));
            }
        }
        self.raise_head(head)?;
        Ok(State::Open(timeline))
    }

    fn handle_snapshot_begin(
        &mut self,
        state: State,
        announced: impl FnOnce(TimelineId) -> Announced,
    ) -> Result<State, PushRefused> {
        match state {
            State::Open(timeline) => {
                let announced = announced(timeline);
                let is_restored =
                    announced.other_history && self.config.position().0 == Some(timeline);
                if is_restored && self.keeps_lost_changes {
                    return Err(PushRefused::LostChanges);
                }
                self.raise_head(announced.revision)?;
                Staging::begin(&self.config, announced).map(State::Snapshot)
            }
            State::Start | State::Snapshot(_) | State::Following(_) | State::Over => {
                Err(state.refuse("a snapshot's begin"))
            }
        }
    }

    fn handle_changes(
        &mut self,
        state: State,
        changes: &[Change],
        last: Option<ChangeId>,
    ) -> Result<State, PushRefused> {
        match state {
            State::Open(timeline) | State::Following(timeline) => {
                self.apply(timeline, changes, last)?;
                Ok(State::Following(timeline))
            }
            State::Snapshot(mut staging) => {
                stage(&mut staging, changes)?;
                Ok(State::Snapshot(staging))
            }
            State::Start | State::Over => Err(state.refuse("changes")),
        }
    }

    fn apply(
        &mut self,
        timeline: TimelineId,
        changes: &[Change],
        last: Option<ChangeId>,
    ) -> Result<(), PushRefused> {
        for change in changes {
            self.raise_head(change.revision)?;
        }
        self.expect_not_behind(self.head)?;
        self.config.apply(timeline, changes, last)?;
        self.config.sweep_step()
    }

    fn handle_heartbeat(&mut self, state: State, head: Revision) -> Result<State, PushRefused> {
        match &state {
            State::Start | State::Over => return Err(state.refuse("a heartbeat")),
            // What is in force is about to be replaced.
            State::Snapshot(_) => {}
            State::Open(timeline) | State::Following(timeline) => {
                expect_timeline(self.config.memory().read().timeline_in_force(), *timeline)?;
                self.expect_not_behind(head)?;
                self.config.sweep_step()?;
            }
        }
        self.raise_head(head)?;
        Ok(state)
    }

    /// A history that ends before what is applied has lost something.
    fn expect_not_behind(&self, found: Revision) -> Result<(), PushRefused> {
        let applied = self.config.position().1;
        if found < applied {
            return Err(PushRefused::HistoryTooShort { applied, found });
        }
        Ok(())
    }

    fn raise_head(&mut self, found: Revision) -> Result<(), PushRefused> {
        if found > REVISION_MAX {
            return Err(PushRefused::RevisionTooLarge { found });
        }
        self.head = self.head.max(found);
        Ok(())
    }
}

/// Merges a frame of changes into the last frame, if that has changes too.
fn append_frame(frames: &mut Vec<Frame>, frame: Frame) -> Result<(), PushRefused> {
    match (frames.last_mut(), frame) {
        (_, Frame::Changes { changes, .. }) if changes.len() > Frame::CHANGES_MAX => {
            let count = changes.len();
            return Err(PushRefused::TooManyChanges { count });
        }
        (
            Some(Frame::Changes { changes, last }),
            Frame::Changes {
                changes: more,
                last: id,
            },
        ) if !more.is_empty() => {
            changes.extend(more);
            *last = id;
        }
        (_, frame) => frames.push(frame),
    }
    Ok(())
}

fn stage(staging: &mut Staging, changes: &[Change]) -> Result<(), PushRefused> {
    for change in changes {
        expect_snapshots(staging, change.revision)?;
    }
    staging.stage(changes)
}

fn handle_snapshot_end(
    state: State,
    revision: Revision,
    last: Option<ChangeId>,
) -> Result<State, PushRefused> {
    match state {
        State::Snapshot(staging) => {
            expect_snapshots(&staging, revision)?;
            let timeline = staging.timeline();
            staging.finish(last)?;
            Ok(State::Following(timeline))
        }
        State::Start | State::Open(_) | State::Following(_) | State::Over => {
            Err(state.refuse("a snapshot's end"))
        }
    }
}

fn expect_snapshots(staging: &Staging, found: Revision) -> Result<(), PushRefused> {
    let snapshot = staging.revision();
    if found != snapshot {
        return Err(PushRefused::SnapshotRevision { snapshot, found });
    }
    Ok(())
}

impl State {
    const fn refuse(&self, frame: &'static str) -> PushRefused {
        let at = match self {
            Self::Start => "before hello",
            Self::Open(_) => "after hello",
            Self::Snapshot(_) => "inside a snapshot",
            Self::Following(_) => "after changes",
            Self::Over => "after a refusal",
        };
        PushRefused::Order { frame, at }
    }
}

impl fmt::Debug for PushStream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PushStream")
            .field("number", &self.number)
            .field("head", &self.head)
            .finish_non_exhaustive()
    }
}
