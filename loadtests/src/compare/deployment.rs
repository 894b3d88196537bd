//! The clusters on which a row can be measured.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context as _, ensure};

use crate::machines::Topology;

const NODES_MAX: usize = 32;

/// The nodes of a cluster, and how they keep the tenant. It is written as `3`, `6-spread` or `3+2`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Deployment {
    pub(crate) topology: Topology,
    pub(crate) is_spread: bool,
}

impl Deployment {
    /// Whether a majority and a node for clients are left if one node for clients is killed.
    pub(crate) fn can_lose_a_node(self) -> bool {
        self.topology.permanent >= 3 && self.topology.serving().len() >= 2
    }
}

impl Default for Deployment {
    fn default() -> Self {
        Self {
            topology: Topology::permanent(3),
            is_spread: false,
        }
    }
}

impl FromStr for Deployment {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let spread = text.strip_suffix("-spread");
        let nodes = spread.unwrap_or(text);
        let (permanent, ephemeral) = nodes.split_once('+').unwrap_or((nodes, "0"));
        let count = |digits: &str| {
            digits
                .parse::<u16>()
                .context("write it as 3, 6-spread or 3+2")
        };
        let topology = Topology {
            permanent: count(permanent)?.into(),
            ephemeral: count(ephemeral)?.into(),
        };
        ensure!(
            topology.permanent > 0 && topology.nodes() <= NODES_MAX,
            "a cluster has at least one permanent node, and at most {NODES_MAX} nodes"
        );
        Ok(Self {
            topology,
            is_spread: spread.is_some(),
        })
    }
}

impl fmt::Display for Deployment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.topology.permanent, self.topology.ephemeral) {
            (1, 0) => write!(f, "1 node"),
            (nodes, 0) => write!(f, "{nodes} nodes"),
            (permanent, ephemeral) => write!(f, "{permanent} + {ephemeral} ephemeral nodes"),
        }?;
        f.write_str(if self.is_spread { ", spread" } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deployment_is_read_from_its_short_form() {
        for (text, name, serving) in [
            ("1", "1 node", 0..1),
            ("6-spread", "6 nodes, spread", 0..6),
            ("3+2", "3 + 2 ephemeral nodes", 3..5),
        ] {
            let deployment: Deployment = text.parse().unwrap();
            assert_eq!(deployment.to_string(), name);
            assert_eq!(deployment.topology.serving(), serving);
        }
        for text in ["", "0+3", "30+3", "3+", "spread"] {
            assert!(text.parse::<Deployment>().is_err(), "{text}");
        }
    }
}
