//! How many nodes of each kind a cluster has.

use std::ops::Range;

/// The permanent nodes have the first numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Topology {
    pub(crate) permanent: usize,
    pub(crate) ephemeral: usize,
}

impl Topology {
    pub(crate) fn permanent(nodes: u16) -> Self {
        Self {
            permanent: nodes.into(),
            ephemeral: 0,
        }
    }

    pub(crate) const fn nodes(self) -> usize {
        self.permanent + self.ephemeral
    }

    /// The nodes that clients use: the ephemeral ones if there are some, and else all.
    pub(crate) const fn serving(self) -> Range<usize> {
        match self.ephemeral {
            0 => 0..self.permanent,
            _ => self.permanent..self.nodes(),
        }
    }
}
