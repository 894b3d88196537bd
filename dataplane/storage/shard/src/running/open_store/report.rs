//! Tells gateways which ranges a node has replicas of, and who leads them.

use std::sync::Arc;

use super::OpenStore;
use crate::replica::Replica;
use crate::wire::{RangeReport, RangeReports};

impl OpenStore {
    pub(crate) fn report(&self) -> RangeReports {
        let of_replica = |replica: Arc<Replica>| {
            let status = replica.status();
            RangeReport {
                shard: status.id.as_u64(),
                epoch: status.epoch,
                start: status.start,
                end: status.end,
                term: status.term,
                leader: status.leader.map(|leader| leader.0),
                applied: replica.state.group.applied_index(),
            }
        };
        RangeReports {
            ranges: self.replicas.all().into_iter().map(of_replica).collect(),
            disk: self.gauge().room(),
        }
    }

    /// The gateway of this node need not ask, so it learns of a new leader as soon as the replica does.
    pub(super) fn tell_gateway(&self) {
        if let Some(remote) = self.replicas.for_commands().remote() {
            let replicas = self.replicas.all().into_iter();
            let voters = replicas.flat_map(|replica| replica.members().voters);
            remote.note_own_replicas(&self.report(), voters.collect());
            for proposer in remote.proposers() {
                let own = self.replicas.get(proposer.extent().shard);
                proposer.set_own_replica(own.as_ref().map(|own| (&own.raft, &*own.state.log)));
            }
        }
    }
}
