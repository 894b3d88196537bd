//! Which change of the configuration is the last that somebody has.
//!
//! A revision alone does not say it. After a database was restored, it continues with an older revision, and the same
//! number belongs to another change. So each batch of changes also has a random id.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::cluster_level::ClusterLevel;
use crate::hex::{decode_hex, encode_hex};
use crate::ids::{Incarnation, NodeId};

/// The number of one committed change. There are no gaps: a reader at 11 has seen 1 to 11.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Revision(pub u64);

impl Revision {
    /// Before every change.
    pub const ZERO: Self = Self(0);

    /// The one after.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

macro_rules! hex_id {
    ($(#[$doc:meta])* $name:ident, $what:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        pub struct $name([u8; 16]);

        impl $name {
            /// The id that these bytes are.
            pub const fn from_bytes(bytes: [u8; 16]) -> Self {
                Self(bytes)
            }

            /// The 16 bytes.
            pub const fn as_bytes(&self) -> &[u8; 16] {
                &self.0
            }

            /// The id that 32 hexadecimal digits stand for.
            pub fn from_hex(text: &str) -> Option<Self> {
                decode_hex(text)?.try_into().ok().map(Self)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&encode_hex(&self.0))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = String::deserialize(deserializer)?;
                let form = concat!($what, " is 32 hexadecimal digits");
                Self::from_hex(&text).ok_or_else(|| serde::de::Error::custom(form))
            }
        }
    };
}

hex_id! {
    /// Names the database that revisions belong to. A restored copy and a standby have the same one.
    TimelineId, "a timeline"
}
hex_id! {
    /// Names one committed change, and is never given to another. Two databases that have the same
    /// one at a revision have the same history up to there.
    ChangeId, "a change id"
}

impl ChangeId {
    /// When the database recorded the change, in Unix milliseconds. The id is a UUID of version 7. `None`: it is from a release
    /// up to 0.5.0, whose ids were only random.
    pub fn recorded_at_ms(self) -> Option<u64> {
        let [a, b, c, d, e, f, version, _, variant, ..] = self.0;
        (version >> 4 == 7 && variant >> 6 == 0b10)
            .then(|| u64::from_be_bytes([0, 0, a, b, c, d, e, f]))
    }
}

/// A place in the history of changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct HistoryPoint {
    /// The last change.
    pub revision: Revision,
    /// Its id. `None` before every change, and where it is not known.
    pub change: Option<ChangeId>,
}

impl HistoryPoint {
    /// Before every change: part of every history.
    pub const START: Self = Self {
        revision: Revision::ZERO,
        change: None,
    };
}

/// What a node reports of its configuration after each change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfigReport {
    /// Which node.
    pub node: NodeId,
    /// Which start of its process.
    pub incarnation: Incarnation,
    /// Counts the reports since the process started: of two, the larger number is the later one. The revision
    /// cannot say it, since it can go back after a restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
    /// The database whose configuration is in force; `None` while none is.
    pub timeline: Option<TimelineId>,
    /// The last change that is in force.
    pub revision: Revision,
    /// Its id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<ChangeId>,
    /// Why the node refuses what the control plane sends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The highest level at which the node can work. A report that 0.2.0 has stored has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level_max: Option<ClusterLevel>,
}

impl ConfigReport {
    /// Characters of a problem.
    pub const PROBLEM_LEN_MAX: usize = 500;

    /// The last change that is in force.
    pub const fn point(&self) -> HistoryPoint {
        HistoryPoint {
            revision: self.revision,
            change: self.change,
        }
    }
}

impl fmt::Display for HistoryPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.revision, f)
    }
}
