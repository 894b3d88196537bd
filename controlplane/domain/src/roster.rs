//! Which cluster serves the tenants, and which nodes are gone (protocols/control-plane.md, Which nodes belong).

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{AcceptedCluster, CheckIn, ClusterId, NodeId, TimelineId};

/// An operator can accept another cluster when all nodes of the former one have been silent for this time.
pub const REPLACED_AFTER: Duration = Duration::from_secs(10);
/// After a longer gap between two check-ins of a node, the control plane may have been unreachable for all nodes.
pub const CHECK_IN_GAP_MAX: Duration = Duration::from_secs(5);
/// A removed node that its cluster no longer names is forgotten when it has been silent for this time. Only ephemeral nodes
/// are dropped from a cluster's list, and each start of one has a new id.
pub const FORGOTTEN_AFTER: Duration = Duration::from_hours(24);
/// A member that a check-in does not name is gone when it has been silent for this time. A cluster names a removed ephemeral
/// node only for so long, and no control plane may have listened meanwhile.
const UNLISTED_AFTER: Duration = Duration::from_mins(15);

/// The accepted cluster, and what its nodes have said of its members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// The cluster.
    pub accepted: AcceptedCluster,
    members: BTreeSet<NodeId>,
    removed: BTreeSet<NodeId>,
}

/// When the database last heard of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sighting {
    /// Which node.
    pub node: NodeId,
    /// `None`: its version does not check in.
    pub cluster: Option<ClusterId>,
    /// How long ago.
    pub silent_for: Duration,
    /// For how long it had checked in without a gap by then.
    pub regular_for: Duration,
}

/// A check-in, with what the database knows at that moment.
#[derive(Debug, Clone, Copy)]
pub struct Applicant<'a> {
    /// What the node says.
    pub check_in: &'a CheckIn,
    /// The database.
    pub timeline: TimelineId,
    /// All nodes.
    pub sightings: &'a [Sighting],
}

/// The outcome of a check-in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// The roster from now on. `None`: no cluster has been accepted yet.
    pub roster: Option<Roster>,
    /// Why the node does not belong, and what to do.
    pub refusal: Option<String>,
}

/// Which cluster serves the tenants, and which could replace it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clusters {
    /// The database.
    pub timeline: TimelineId,
    /// `None`: no node has checked in yet.
    pub accepted: Option<AcceptedCluster>,
    /// The clusters of the refused nodes that run.
    pub waiting: BTreeSet<ClusterId>,
    /// Whether all accepted nodes are known to be silent.
    pub is_replaceable: bool,
}

/// An operator's order that a cluster is the right one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterOrder {
    /// Which one.
    pub cluster: ClusterId,
    /// It serves no device until a further order.
    pub awaits_restore: bool,
}

/// Why an order is not carried out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum OrderRefused {
    /// None of its nodes is refused and runs.
    #[error(
        "no running node of the cluster {0} waits to be accepted: see `tessera platform nodes`"
    )]
    NotWaiting(ClusterId),
    /// Two clusters would serve.
    #[error(
        "a node of the accepted cluster may still run: all must be silent for {REPLACED_AFTER:?}"
    )]
    FormerRuns,
}

impl Clusters {
    /// What the roster and the last check-ins say.
    pub fn of(timeline: TimelineId, roster: Option<&Roster>, sightings: &[Sighting]) -> Self {
        let belongs = |seen: &&Sighting| {
            let is_member =
                |cluster| roster.is_some_and(|roster| roster.includes(seen.node, cluster));
            seen.cluster.is_none_or(is_member)
        };
        let (accepted, mut refused): (Vec<&Sighting>, Vec<&Sighting>) =
            sightings.iter().partition(belongs);
        refused.retain(|seen| seen.silent_for < CHECK_IN_GAP_MAX);
        // Silence proves nothing while no control plane listens. The check-ins of a refused node show that one has.
        let has_listened = refused
            .iter()
            .any(|seen| seen.regular_for >= REPLACED_AFTER);
        Self {
            timeline,
            accepted: roster.map(|roster| roster.accepted),
            waiting: refused.iter().filter_map(|seen| seen.cluster).collect(),
            is_replaceable: has_listened
                && accepted
                    .iter()
                    .all(|seen| seen.silent_for >= REPLACED_AFTER),
        }
    }

    /// The roster after an order, which may be repeated. With the time as its generation, it also wins over a decision that a
    /// restored database has forgotten.
    pub fn carry_out(
        &self,
        order: ClusterOrder,
        stored: Option<Roster>,
        now_ms: u64,
    ) -> Result<Roster, OrderRefused> {
        let former_generation = self.accepted.map_or(0, |former| former.generation);
        let accepted = AcceptedCluster {
            timeline: self.timeline,
            generation: now_ms.max(former_generation.saturating_add(1)),
            cluster: order.cluster,
            awaits_restore: order.awaits_restore,
        };
        let is_waiting = self.waiting.contains(&order.cluster);
        match stored.filter(|roster| roster.accepted.cluster == order.cluster) {
            Some(roster) if roster.accepted.awaits_restore && !order.awaits_restore => {
                Ok(Roster { accepted, ..roster })
            }
            // The nodes of the accepted cluster wait if a recovery has removed them.
            _ if is_waiting && self.is_replaceable => Ok(Roster::new(accepted)),
            _ if is_waiting => Err(OrderRefused::FormerRuns),
            Some(roster) => Ok(roster),
            None => Err(OrderRefused::NotWaiting(order.cluster)),
        }
    }
}

impl Roster {
    /// Whether a check-in comes from a member and has no news. Then [`Applicant::decide`] would change nothing.
    pub fn confirms(&self, check_in: &CheckIn) -> bool {
        let is_known = |node| self.members.contains(node) || self.removed.contains(node);
        self.includes(check_in.node, check_in.profile.cluster)
            && check_in.accepted == Some(self.accepted)
            && check_in.members.iter().all(is_known)
            && self.members.is_subset(&check_in.members)
            && check_in.removed.is_subset(&self.removed)
    }

    /// The nodes for which nothing waits: they were removed, are no longer listed, or belong to another cluster.
    pub fn gone_nodes(&self, sightings: &[Sighting]) -> BTreeSet<NodeId> {
        let members = sightings
            .iter()
            .filter(|seen| seen.cluster.is_some_and(|id| self.includes(seen.node, id)));
        let updated_ago = members.map(|member| member.silent_for).min();
        let is_gone = |seen: &&Sighting| match seen.cluster {
            Some(cluster) => {
                !self.includes(seen.node, cluster) || !self.members.contains(&seen.node)
            }
            None if self.members.contains(&seen.node) => false,
            // If all members have gone back to a version that does not check in, nobody reports those that join later.
            None => updated_ago.is_some_and(|ago| ago < seen.silent_for + REPLACED_AFTER),
        };
        let gone = sightings.iter().filter(is_gone).map(|seen| seen.node);
        gone.chain(self.removed.iter().copied()).collect()
    }

    /// Drops the nodes that a member's `check_in` no longer names. Returns those whose rows are due to be deleted.
    ///
    /// An unlisted member does not count as removed, because the check-in may be out of date. The next one that names it
    /// brings it back.
    pub fn forget_removed(&mut self, check_in: &CheckIn, sightings: &[Sighting]) -> Vec<NodeId> {
        let is_named =
            |node: &NodeId| check_in.members.contains(node) || check_in.removed.contains(node);
        let was_seen_lately = |node: &NodeId| {
            let mut sightings = sightings.iter();
            sightings.any(|seen| seen.node == *node && seen.silent_for < UNLISTED_AFTER)
        };
        self.members
            .retain(|node| is_named(node) || was_seen_lately(node));
        let own = Some(self.accepted.cluster);
        sightings
            .iter()
            .filter(|seen| seen.silent_for >= FORGOTTEN_AFTER && !is_named(&seen.node))
            .filter(|seen| self.removed.remove(&seen.node) || seen.cluster == own)
            .map(|seen| seen.node)
            .collect()
    }

    const fn new(accepted: AcceptedCluster) -> Self {
        Self {
            accepted,
            members: BTreeSet::new(),
            removed: BTreeSet::new(),
        }
    }

    fn includes(&self, node: NodeId, cluster: ClusterId) -> bool {
        cluster == self.accepted.cluster && !self.removed.contains(&node)
    }

    /// A member may not know the latest news, so no check-in takes a removal back.
    fn with_members_of(mut self, check_in: &CheckIn) -> Self {
        self.removed.extend(&check_in.removed);
        self.members.extend(&check_in.members);
        self.members.retain(|node| !self.removed.contains(node));
        self
    }
}

impl Applicant<'_> {
    /// Decides whether the node belongs. The caller must have locked the `stored` roster.
    pub fn decide(&self, stored: Option<Roster>) -> Decision {
        let (node, cluster) = (self.check_in.node, self.check_in.profile.cluster);
        let accept = |roster: Roster| Decision {
            roster: Some(roster.with_members_of(self.check_in)),
            refusal: None,
        };
        let roster = match self.newest_roster(stored) {
            Some(roster) if roster.includes(node, cluster) => return accept(roster),
            other => other,
        };
        if let Some(refusal) = self.refusal(roster.as_ref()) {
            return Decision {
                roster,
                refusal: Some(refusal),
            };
        }
        accept(Roster::new(AcceptedCluster {
            timeline: self.timeline,
            generation: 1,
            cluster,
            awaits_restore: false,
        }))
    }

    /// A node knows a later generation than the database if that was restored.
    fn newest_roster(&self, stored: Option<Roster>) -> Option<Roster> {
        let generation = stored
            .as_ref()
            .map_or(0, |roster| roster.accepted.generation);
        let is_later =
            |told: &AcceptedCluster| told.timeline == self.timeline && told.generation > generation;
        self.check_in
            .accepted
            .filter(is_later)
            .map(Roster::new)
            .or(stored)
    }

    /// Why the node's cluster is not accepted by itself. Only the first one is.
    fn refusal(&self, roster: Option<&Roster>) -> Option<String> {
        let is_stranger =
            |seen: &Sighting| seen.cluster.is_none() && !self.check_in.members.contains(&seen.node);
        let own = self.check_in.profile.cluster;
        let fact = match roster.map(|roster| roster.accepted.cluster) {
            // A node with a configuration has served these tenants before any cluster was recorded.
            None if self.check_in.is_configured || !self.sightings.iter().any(is_stranger) => {
                return None;
            }
            None => format!(
                "this node belongs to the cluster {own}, but the control plane knows nodes of another cluster"
            ),
            Some(accepted) if accepted == own => {
                format!("this node was removed from the cluster {own}")
            }
            Some(accepted) => format!(
                "this node belongs to the cluster {own}, but the control plane has accepted the cluster {accepted}"
            ),
        };
        Some(format!(
            "{fact}. To join that cluster, empty this node's data folder and start it with --join. \
             If that cluster is lost, run `tessera restore node`, or `tessera platform accept-cluster` to go on with what this node has"
        ))
    }
}

#[cfg(test)]
mod tests;
