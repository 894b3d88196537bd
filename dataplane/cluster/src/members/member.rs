//! What the cluster knows about one member, and which of two versions of it is the newer one.

use serde::{Deserialize, Serialize};

use crate::life::Life;

/// A member. Versions of it are merged field by field: the larger one wins. So all lists become equal,
/// in whatever order news arrives.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// What the node says about itself.
    pub record: Record,
    /// What others want of it.
    pub standing: Standing,
}

/// What a node says about itself. Only the node writes it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Record {
    /// The run of its process.
    pub life: Life,
    /// How often it has changed its info in this run.
    pub changes: u64,
    /// Where it is reached: `HOST:PORT`.
    pub address: String,
    /// What else the others should know. Only nodes understand it, so later versions can add to it.
    #[serde(rename = "facts")]
    pub info: Vec<u8>,
}

impl Record {
    /// Larger for a newer record of the same node.
    pub(crate) const fn version(&self) -> (Life, u64) {
        (self.life, self.changes)
    }
}

/// Whether a node belongs to the cluster. Anybody may change it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Standing {
    /// It belongs to the cluster.
    Member {
        /// How often this was changed.
        #[serde(rename = "orders")]
        changes: u32,
        /// Whether it is to hand over what it has.
        is_leaving: bool,
    },
    /// It does not belong to the cluster any more, and never will again.
    Removed,
}

/// A change of a member's [`Standing`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberChange {
    /// Hand over what you have.
    Leave,
    /// Do not leave after all.
    Stay,
    /// Never come back.
    Remove,
}

impl Standing {
    pub(crate) const ACTIVE: Self = Self::Member {
        changes: 0,
        is_leaving: false,
    };

    pub(crate) const fn after(self, change: MemberChange) -> Self {
        let Self::Member { changes, .. } = self else {
            return Self::Removed;
        };
        let changes = changes.saturating_add(1);
        match change {
            MemberChange::Leave => Self::Member {
                changes,
                is_leaving: true,
            },
            MemberChange::Stay => Self::Member {
                changes,
                is_leaving: false,
            },
            MemberChange::Remove => Self::Removed,
        }
    }
}

impl Member {
    /// Whether it will be forgotten.
    pub(crate) fn is_removed_ephemeral(&self) -> bool {
        self.standing == Standing::Removed && self.is_ephemeral()
    }

    /// Whether it has a new id after each start. It says so with `"ephemeral": true` in its info, if that is a JSON object.
    pub fn is_ephemeral(&self) -> bool {
        #[derive(Deserialize)]
        struct Info {
            ephemeral: bool,
        }
        serde_json::from_slice(&self.record.info).is_ok_and(|info: Info| info.ephemeral)
    }

    /// Takes over what is newer in `other`. Returns whether anything was.
    pub(crate) fn merge(&mut self, other: Self) -> bool {
        let is_newer = other.record > self.record || other.standing > self.standing;
        if other.record > self.record {
            self.record = other.record;
        }
        self.standing = self.standing.max(other.standing);
        is_newer
    }
}
