//! What all nodes and clients of a run share.

use std::sync::Arc;

use crate::devices::Recorder;
use crate::journal::Journal;
use crate::net::{NetFaults, SimNet};
use crate::rng::Rng;
use crate::service::plan::Plan;

/// The plan of a run, and the simulated surroundings that all its nodes and clients share.
#[derive(Debug)]
pub(crate) struct Environment {
    pub(crate) plan: Plan,
    pub(crate) journal: Journal,
    pub(crate) recorder: Recorder,
    /// Between engines.
    pub(crate) shards: SimNet,
    /// Between front ends.
    pub(crate) peers: SimNet,
}

impl Environment {
    pub(crate) fn new(plan: Plan, journal: Journal) -> Arc<Self> {
        let seed = plan.seed;
        let quiet = NetFaults::none(plan.net.usual_max);
        let net = |part| SimNet::new(quiet, Rng::of_part(seed, part), journal.clone(), None);
        Arc::new(Self {
            recorder: Recorder::new(Some(journal.clone())),
            shards: net(2),
            peers: net(3),
            plan,
            journal,
        })
    }
}
