//! Gathers evidence against a message that has failed alone.

use std::time::{Duration, Instant};

use super::{PATIENCE, Waiting, witness};
use crate::failure::Failure;

/// What it takes to convict a suspect.
#[derive(Debug, Clone, Copy)]
pub(super) struct Proof {
    /// Before the search begins, it is repeated so often, and for so long.
    repeats: u32,
    patience: Duration,
    pub(super) witnesses: u32,
    pub(super) is_probe_enough: bool,
}

impl Proof {
    pub(super) const QUICK: Self = Self {
        repeats: 0,
        patience: Duration::ZERO,
        witnesses: 1,
        is_probe_enough: false,
    };
    pub(super) const CAREFUL: Self = Self {
        repeats: 5,
        witnesses: 3,
        ..Self::QUICK
    };
    pub(super) const PATIENT: Self = Self {
        patience: PATIENCE,
        ..Self::CAREFUL
    };
}

#[derive(Debug)]
pub(super) struct Suspect {
    /// Its latest.
    pub(super) failure: Failure,
    since: Instant,
    repeats: u32,
    /// Those that were taken, after each of which it has failed again.
    witnesses: u32,
    stage: Stage,
}

#[derive(Debug, Clone, Copy)]
enum Stage {
    /// It is written next, after this evidence.
    Repeating(Evidence),
    /// It has failed after this evidence.
    Failed(Evidence),
    Probing,
    Witnessing {
        is_untried: bool,
    },
    /// A witness has failed.
    Unwitnessed {
        may_go_on: bool,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Evidence {
    None,
    WitnessTaken,
    ProbePassed,
    /// That says little: some services refuse every probe.
    ProbeRefused,
    /// The probe has timed out, or the like. A witness could then only overtake the suspect when the outage ends.
    Outage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Repeat,
    Probe,
    Witness(usize),
    BackOff,
    Convict { is_by_probe: bool },
}

impl Suspect {
    pub(super) const fn new(failure: Failure, now: Instant) -> Self {
        Self {
            failure,
            since: now,
            repeats: 0,
            witnesses: 0,
            stage: Stage::Failed(Evidence::None),
        }
    }

    pub(super) fn next(&mut self, now: Instant, proof: Proof, waiting: &mut [Waiting]) -> Action {
        let is_searching = self.repeats >= proof.repeats && now >= self.since + proof.patience;
        match self.stage {
            Stage::Repeating(_) => Action::Repeat,
            Stage::Probing | Stage::Witnessing { .. } => Action::Probe,
            Stage::Failed(_) if !is_searching => self.back_off(Stage::Repeating(Evidence::None)),
            Stage::Failed(_) if self.witnesses >= proof.witnesses => {
                Action::Convict { is_by_probe: false }
            }
            Stage::Failed(Evidence::ProbePassed) if proof.is_probe_enough => {
                Action::Convict { is_by_probe: true }
            }
            Stage::Failed(Evidence::None) => {
                self.stage = Stage::Probing;
                Action::Probe
            }
            Stage::Failed(Evidence::Outage) | Stage::Unwitnessed { may_go_on: false } => {
                self.back_off(Stage::Probing)
            }
            Stage::Failed(_) => self.call_witness(waiting, |_| true),
            // Each of many publishers may be broken. Trying each once is harmless.
            Stage::Unwitnessed { may_go_on: true } => {
                self.call_witness(waiting, |next| next.is_untried && next.keeps_order)
            }
        }
    }

    pub(super) const fn awaits_witness(&self) -> bool {
        matches!(self.stage, Stage::Witnessing { .. })
    }

    pub(super) fn note_failed_again(&mut self, failure: Failure) {
        if let Stage::Repeating(evidence) = self.stage {
            self.witnesses += u32::from(evidence == Evidence::WitnessTaken);
            self.stage = Stage::Failed(evidence);
        }
        (self.failure, self.repeats) = (failure, self.repeats.saturating_add(1));
    }

    pub(super) fn note_witness(&mut self, failure: Option<&Failure>) {
        // A target that fails at random must not convict by chance, so the witnesses must follow each other.
        if failure.is_some() && matches!(self.stage, Stage::Witnessing { is_untried: true }) {
            self.witnesses = 0;
        }
        self.stage = match failure {
            Some(failure) => Stage::Unwitnessed {
                may_go_on: !failure.cause.is_temporary(),
            },
            None => Stage::Repeating(Evidence::WitnessTaken),
        };
    }

    pub(super) fn note_probe(&mut self, failure: Option<&Failure>) {
        self.stage = Stage::Repeating(match failure {
            Some(failure) if failure.cause.is_temporary() => Evidence::Outage,
            Some(_) => Evidence::ProbeRefused,
            None => Evidence::ProbePassed,
        });
    }

    fn call_witness(
        &mut self,
        waiting: &mut [Waiting],
        is_suitable: impl Fn(&witness::Witness) -> bool,
    ) -> Action {
        let Some(chosen) = witness::choose(waiting).filter(is_suitable) else {
            return self.back_off(Stage::Probing);
        };
        let (tries, is_untried) = (&mut waiting[chosen.index].tries, chosen.is_untried);
        *tries = tries.saturating_add(1);
        self.stage = Stage::Witnessing { is_untried };
        Action::Witness(chosen.index)
    }

    const fn back_off(&mut self, then: Stage) -> Action {
        self.stage = then;
        Action::BackOff
    }
}
