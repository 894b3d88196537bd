//! Keeps devices out while this node may lack a revocation that its peers have (protocols/control-plane.md, A node that is behind).

use std::sync::Arc;

use tessera_config::Admission;
use tokio::sync::{AcquireError, OwnedSemaphorePermit, Semaphore, watch};

/// Whether the configuration of a member is new enough to let devices in. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct ConfigGate {
    state: watch::Sender<State>,
    /// A push stream and a copy from a peer take turns.
    writer: Arc<Semaphore>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct State {
    stage: Stage,
    /// A push stream is open, and has brought all that the control plane has.
    is_pushed: bool,
    /// That stream has to end, because a peer has more.
    is_dismissed: bool,
}

/// ```text
///                                  v──────────────────── stays behind a peer ──────────────────────────┐
/// CutOff ── has its ranges ──> Comparing ── no peer is ahead, or the control plane has pushed all ──> Open
///    ^─────────────────────────────┴──────────────── has lost all its ranges ──────────────────────────┘
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// The silence of its peers proves nothing.
    CutOff,
    Comparing,
    Open,
}

/// The right to write the configuration, until it is dropped.
#[derive(Debug)]
pub(crate) struct WriterTurn {
    gate: ConfigGate,
    _permit: Result<OwnedSemaphorePermit, AcquireError>,
}

impl Default for ConfigGate {
    fn default() -> Self {
        Self {
            state: watch::Sender::new(State {
                stage: Stage::CutOff,
                is_pushed: false,
                is_dismissed: false,
            }),
            writer: Arc::new(Semaphore::new(1)),
        }
    }
}

impl ConfigGate {
    /// Notes whether the node could serve any tenant, and returns whether it may.
    pub(crate) fn admits(&self, has_ranges: bool) -> bool {
        self.change(|state| match (has_ranges, state.stage) {
            (false, _) => state.stage = Stage::CutOff,
            (true, Stage::CutOff) => state.stage = Stage::Comparing,
            (true, Stage::Comparing | Stage::Open) => {}
        });
        self.is_open()
    }

    pub(crate) fn is_open(&self) -> bool {
        self.admission() == Some(Admission::Open)
    }

    /// `None`: the node is cut off.
    pub(crate) fn admission(&self) -> Option<Admission> {
        match self.state.borrow().stage {
            Stage::CutOff => None,
            Stage::Comparing => Some(Admission::Closed),
            Stage::Open => Some(Admission::Open),
        }
    }

    /// Why the node is not ready, if only its configuration keeps it.
    pub(crate) fn obstacle(&self) -> Option<String> {
        (self.admission() == Some(Admission::Closed))
            .then(|| "the node catches up with the configuration of the other nodes".to_owned())
    }

    /// No peer has a newer configuration.
    pub(crate) fn open(&self) {
        self.change(State::open);
    }

    /// A peer has a newer configuration. That counts for nothing while the control plane has pushed all that it has.
    pub(crate) fn close(&self) {
        self.change(|state| match state.stage {
            Stage::Open => state.stage = Stage::Comparing,
            Stage::CutOff | Stage::Comparing => {}
        });
    }

    /// Returns when devices wait for a comparison.
    pub(crate) async fn until_closed(&self) {
        self.until(|state| state.stage == Stage::Comparing).await;
    }

    /// Whether a push stream is open, and has brought all that the control plane has.
    pub(crate) fn is_pushed(&self) -> bool {
        self.state.borrow().is_pushed
    }

    /// Makes such a stream give up its turn.
    pub(crate) fn dismiss_stream(&self) {
        self.change(|state| state.is_dismissed = state.is_pushed);
    }

    /// Waits until no push stream is open, and no copy runs.
    pub(crate) async fn writer_turn(&self) -> WriterTurn {
        WriterTurn {
            // The semaphore is never closed.
            _permit: Arc::clone(&self.writer).acquire_owned().await,
            gate: self.clone(),
        }
    }

    async fn until(&self, is_wanted: impl FnMut(&State) -> bool + Send) {
        // The sender is `self`, so this cannot fail.
        drop(self.state.subscribe().wait_for(is_wanted).await);
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        self.state.send_if_modified(|state| {
            let former = *state;
            change(state);
            if state.is_pushed {
                state.open();
            }
            *state != former
        });
    }
}

impl State {
    const fn open(&mut self) {
        match self.stage {
            Stage::Comparing => self.stage = Stage::Open,
            Stage::CutOff | Stage::Open => {}
        }
    }
}

impl WriterTurn {
    /// The push stream has brought all that the control plane has.
    pub(crate) fn note_pushed(&self) {
        self.gate.change(|state| state.is_pushed = true);
    }

    /// Returns when the push stream has to end.
    pub(crate) async fn until_dismissed(&self) {
        self.gate.until(|state| state.is_dismissed).await;
    }
}

impl Drop for WriterTurn {
    fn drop(&mut self) {
        self.gate
            .change(|state| (state.is_pushed, state.is_dismissed) = (false, false));
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_node_compares_after_its_start_and_after_each_cut_unless_the_control_plane_pushes() {
        let gate = ConfigGate::default();
        for _start_and_cut in 0..2 {
            assert!(!gate.admits(false));
            gate.open();
            assert!(!gate.admits(true), "it has compared while it was cut off");
            gate.open();
            assert!(gate.admits(true));
        }
        let stream = gate.writer_turn().now_or_never().unwrap();
        assert!(gate.writer_turn().now_or_never().is_none());
        stream.note_pushed();
        assert!(!gate.admits(false) && gate.admits(true));
        drop(stream);
        assert!(
            gate.admits(true),
            "an outage of the control plane is no cut"
        );
        assert!(!gate.admits(false) && !gate.admits(true));
    }

    #[test]
    fn a_node_that_is_behind_admits_nobody_once_its_stream_has_ended() {
        let gate = ConfigGate::default();
        let stream = gate.writer_turn().now_or_never().unwrap();
        gate.dismiss_stream();
        assert!(stream.until_dismissed().now_or_never().is_none());
        stream.note_pushed();
        assert!(gate.admits(true));
        gate.close();
        assert!(gate.admits(true));
        gate.dismiss_stream();
        assert!(stream.until_dismissed().now_or_never().is_some());
        drop(stream);
        gate.close();
        assert!(!gate.admits(true));
    }
}
