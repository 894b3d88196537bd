//! Which cluster serves the tenants, and which nodes are gone (protocols/control-plane.md, Which nodes belong).

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{AcceptedCluster, CheckIn, ClusterId, NodeId, TimelineId};

/// Another cluster is accepted when all nodes of the former one have been silent for this time.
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
}

/// A check-in, with what the database knows at that moment.
#[derive(Debug, Clone, Copy)]
pub struct Applicant<'a> {
    /// What the node says.
    pub check_in: &'a CheckIn,
    /// For how long it has checked in without a gap.
    pub regular_for: Duration,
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
            generation: roster.map_or(1, |former| former.accepted.generation.saturating_add(1)),
            cluster,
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

    /// Why the node's cluster cannot take the place of the accepted one now.
    fn refusal(&self, roster: Option<&Roster>) -> Option<String> {
        let rivals = self
            .sightings
            .iter()
            .filter(|seen| self.is_rival(seen, roster));
        let silent_for = rivals.map(|rival| rival.silent_for).min();
        // A node with a configuration has served these tenants before any cluster was recorded.
        if roster.is_none() && (self.check_in.is_configured || silent_for.is_none()) {
            return None;
        }
        // Silence proves nothing while no control plane listens. The node's own check-ins show that one has.
        if self.regular_for >= REPLACED_AFTER
            && silent_for.is_none_or(|silent| silent >= REPLACED_AFTER)
        {
            return None;
        }
        let own = self.check_in.profile.cluster;
        let fact = match roster.map(|roster| roster.accepted.cluster) {
            Some(accepted) if accepted == own => {
                format!("this node was removed from the cluster {own}")
            }
            Some(accepted) => format!(
                "this node belongs to the cluster {own}, but the control plane has accepted the cluster {accepted}"
            ),
            None => format!(
                "this node belongs to the cluster {own}, but the control plane knows nodes of another cluster"
            ),
        };
        Some(format!(
            "{fact}. To join that cluster, empty this node's data folder and start it with --join. \
             This node takes that cluster's place when no node of it has been live for {} seconds",
            REPLACED_AFTER.as_secs()
        ))
    }

    /// Whether a node may serve devices apart from the applicant's cluster.
    fn is_rival(&self, seen: &Sighting, roster: Option<&Roster>) -> bool {
        match seen.cluster {
            Some(cluster) => roster.is_some_and(|roster| roster.includes(seen.node, cluster)),
            None => !self.check_in.members.contains(&seen.node),
        }
    }
}

#[cfg(test)]
mod tests;
