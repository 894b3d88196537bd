//! Finds the nodes that a group should forget, so that ephemeral nodes leave no rows behind.
//!
//! The list of members drops an ephemeral node some time after its removal. But a node that has just joined may be missing
//! from this node's list too. So it must have been missing for a while.

use std::collections::BTreeMap;
use std::time::Duration;

use tessera_tenancy::NodeId;
use tokio::time::Instant;

use super::{Layout, Step};
use crate::commands::dedupe::second_sender;
use crate::range::ShardId;
use crate::replica::status::ShardStatus;

/// For how long a node must have been missing from the layout.
const MISSING_FOR: Duration = Duration::from_mins(10);

/// Since when the nodes that each range remembers are missing from the layout.
#[derive(Debug, Default)]
pub(super) struct MissingNodes(BTreeMap<ShardId, BTreeMap<NodeId, Instant>>);

impl MissingNodes {
    /// The next step of a range that this node leads. `proposers` are the nodes whose batches it remembers.
    pub(super) fn next_step(
        &mut self,
        shard: &ShardStatus,
        proposers: &[NodeId],
        layout: &Layout,
        now: Instant,
    ) -> Option<Step> {
        let before = self.0.remove(&shard.id).unwrap_or_default();
        let remembered = proposers.iter().chain(&shard.members.learners);
        let is_missing = |node| layout.placement(node).is_none();
        let missing =
            remembered.filter(|node| is_missing(**node) && is_missing(second_sender(**node)));
        let missing = missing.map(|node| (*node, before.get(node).copied().unwrap_or(now)));
        let missing = self.0.entry(shard.id).or_insert_with(|| missing.collect());
        let (node, since) = missing.iter_mut().min_by_key(|(_, since)| **since)?;
        if now - *since < MISSING_FOR || shard.members.voters.contains(node) {
            return None;
        }
        // If the step fails, the other nodes go first.
        *since = now - MISSING_FOR;
        Some(match shard.members.contains(*node) {
            true => Step::Remove(*node),
            false => Step::Forget(*node),
        })
    }
}
