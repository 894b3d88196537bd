//! Reports that the process of another node seems to have ended.

use std::collections::BTreeMap;
use std::fmt;

use openraft::async_runtime::watch::{Watch as _, WatchReceiver as _, WatchSender as _};
use tessera_tenancy::NodeId;

use crate::runtime::watched::{self, Watched};

/// The last run of each node that was reported.
type Runs = BTreeMap<NodeId, u64>;

/// The nodes that a transport has found gone: their connections have ended, and their port refuses new ones. Cheap to clone.
///
/// A report is no proof, because a firewall or a dead proxy looks the same. So it may start an election, which is always safe,
/// but a lease still ends only with time.
#[derive(Debug, Clone)]
pub struct GoneNodes(watched::Sender<Runs>);

impl Default for GoneNodes {
    fn default() -> Self {
        Self(Watched::channel(Runs::new()).0)
    }
}

impl GoneNodes {
    /// Reports a run of a node's process, unless that was done before: a link that keeps failing must not cause one election after
    /// the other. Returns whether the report is new.
    pub fn report(&self, node: NodeId, run: u64) -> bool {
        self.0
            .send_if_modified(|runs| runs.insert(node, run) != Some(run))
    }

    /// Whether this run was the last of its node to be reported.
    pub fn has_reported(&self, node: NodeId, run: u64) -> bool {
        self.0.borrow_watched().get(&node) == Some(&run)
    }

    /// The node is no member any more.
    pub fn forget(&self, node: NodeId) {
        self.0.send_if_modified(|runs| runs.remove(&node).is_some());
    }

    /// The reports from now on.
    pub fn reports(&self) -> GoneReports {
        let mut runs = self.0.subscribe();
        let known = runs.borrow_and_update().clone();
        GoneReports { runs, known }
    }
}

/// See [`GoneNodes::reports`].
pub struct GoneReports {
    runs: watched::Receiver<Runs>,
    known: Runs,
}

impl fmt::Debug for GoneReports {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("GoneReports").field(&self.known).finish()
    }
}

impl GoneReports {
    /// Waits for a change, and returns the nodes that were reported since the last call. `None`: the transport has ended.
    pub async fn next(&mut self) -> Option<Vec<NodeId>> {
        self.runs.changed().await.ok()?;
        let former = std::mem::replace(&mut self.known, self.runs.borrow_and_update().clone());
        let new = self.known.iter();
        let new = new.filter(|(node, run)| former.get(node) != Some(run));
        Some(new.map(|(node, _)| *node).collect())
    }
}
