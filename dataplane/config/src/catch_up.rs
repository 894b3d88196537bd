//! Which of several nodes has the newest configuration (protocols/control-plane.md, A node that is behind).
//!
//! After a restore of the database, a higher revision may be the older one. So each node counts the restores that it has followed,
//! and that count comes first. A node can miss a restore, so it takes the higher count of a peer at whose point it has been.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{NodeId, Revision};

use crate::config::Config;
use crate::history::AppliedPoint;
use crate::keys;
use crate::refused::PushRefused;
use crate::rows;

/// How new a configuration is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigVersion {
    pub(crate) point: AppliedPoint,
    /// How often another history has replaced the one in force.
    pub(crate) restores: u64,
}

/// What a node says about its configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerStatus {
    /// `None`: it has none that others could copy.
    pub version: Option<ConfigVersion>,
    /// Whether it cannot reach the control plane.
    pub is_control_plane_down: bool,
}

/// Another member, after it was asked for its status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Peer {
    /// Which one.
    pub node: NodeId,
    /// Whether it counts as running.
    pub is_reachable: bool,
    /// `None`: it has not answered.
    pub status: Option<PeerStatus>,
}

/// Whether the node that compares lets devices in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    /// It has just started, or was cut off.
    Closed,
    /// It serves.
    Open,
}

/// What a node has to do after it has asked its peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// Nothing.
    Current,
    /// Ask again: a peer that runs has not answered, and those that have are no majority.
    Undecided,
    /// Copy the configuration of this peer, which is the newest.
    Behind(NodeId, ConfigVersion),
}

impl ConfigVersion {
    /// The last change in it.
    pub const fn revision(self) -> Revision {
        self.point.revision
    }

    /// Whether no restore lies between the two.
    pub fn has_history_of(self, other: Self) -> bool {
        (self.restores, self.point.timeline) == (other.restores, other.point.timeline)
    }

    /// Revisions of different databases say nothing about each other.
    pub fn is_newer_than(self, other: Self) -> bool {
        let is_comparable = self.restores != other.restores || self.has_history_of(other);
        is_comparable && self.rank() > other.rank()
    }

    const fn rank(self) -> (u64, Revision) {
        (self.restores, self.point.revision)
    }
}

impl Config {
    /// `None`: there is no configuration yet. It does not block.
    pub fn version(&self) -> Option<ConfigVersion> {
        let memory = self.memory().read();
        Some(ConfigVersion {
            point: AppliedPoint::of(memory.position()?),
            restores: memory.restores,
        })
    }

    /// Compares this configuration with those of all other permanent members. It rarely blocks for the disk.
    pub fn compare(&self, peers: &[Peer], admission: Admission) -> Result<Comparison, PushRefused> {
        for theirs in peers.iter().filter_map(|peer| peer.status?.version) {
            self.adopt_restores(theirs)?;
        }
        // A node without a configuration admits nobody, and waits for the control plane.
        let own = self.version();
        // Only permanent members count toward a majority.
        let own_votes = usize::from(!self.is_partial());
        Ok(own.map_or(Comparison::Current, |own| {
            compare(own, own_votes, peers, admission)
        }))
    }

    pub(crate) fn adopt_restores(&self, theirs: ConfigVersion) -> Result<(), PushRefused> {
        // No restore lies between the points of the history.
        let has_missed_one = || {
            (self.version()).is_some_and(|own| own.restores < theirs.restores)
                && (self.history().lock().common_point(&[theirs.point])).is_some()
        };
        if !has_missed_one() {
            return Ok(());
        }
        let mut writer = self.writer()?;
        if has_missed_one() {
            let row = rows::encode_restores(theirs.restores);
            self.write(&mut writer, vec![(keys::restores(), Some(row))])?;
            self.memory().write().restores = theirs.restores;
        }
        Ok(())
    }
}

fn compare(
    own: ConfigVersion,
    own_votes: usize,
    peers: &[Peer],
    admission: Admission,
) -> Comparison {
    let newer = peers.iter().filter_map(|peer| {
        let status = peer.status?;
        let version = status.version.filter(|theirs| theirs.is_newer_than(own))?;
        let is_wanted = match admission {
            Admission::Closed => true,
            // Only the control plane takes a serving node back, or a peer that follows it.
            Admission::Open => !status.is_control_plane_down || version.revision() > own.revision(),
        };
        is_wanted.then_some((peer.node, version))
    });
    if let Some((node, version)) = newer.max_by_key(|(_, version)| version.rank()) {
        return Comparison::Behind(node, version);
    }
    let answered = peers.iter().filter(|peer| peer.status.is_some()).count();
    let is_majority = (answered + own_votes) * 2 > peers.len() + own_votes;
    let is_awaited = |peer: &Peer| peer.is_reachable && peer.status.is_none();
    match is_majority || !peers.iter().any(is_awaited) {
        true => Comparison::Current,
        false => Comparison::Undecided,
    }
}
