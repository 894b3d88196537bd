//! A leader compares one part of its rows with all replicas.
//!
//! It commits a command at which each replica pins its rows, and then asks each for a digest of them. Whoever differs from most
//! voters is told so. That can be the leader itself.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tessera_tenancy::NodeId;

use super::part;
use crate::commands::submission::{DiskUse, Submission};
use crate::machine::Scope;
use crate::replica::Replica;
use crate::state::PIN_COMMAND;
use crate::wire::{CompareRequest, PartDigest, Request, RowCursor};

/// A replica that has not applied the command after this time is left out.
const APPLY_WAIT_MAX: Duration = Duration::from_secs(2);
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(10);

impl Replica {
    /// Returns where the next part begins. `None` at the end, and if this node does not lead several replicas.
    pub(super) async fn compare_part(&self, from: RowCursor) -> Option<RowCursor> {
        let members = self.members();
        let nodes = [&members.voters[..], &members.learners].concat();
        if !self.raft.is_leader() || nodes.len() < 2 {
            return None;
        }
        let index = self.pin_rows().await?;
        let request = CompareRequest::Digest { index, from };
        let asking = Vec::from_iter(
            nodes
                .iter()
                .map(|node| self.ask_to_compare(*node, request.clone())),
        );
        let digests = join_all(asking).await;
        let Some(agreed) = majority(&digests[..members.voters.len()]) else {
            if digests[..members.voters.len()].iter().flatten().count() > 1 {
                tracing::error!(range = %self.shard(), index, "the replicas of a range have diverged, and no majority agrees");
            }
            return None;
        };
        for (node, digest) in nodes.into_iter().zip(&digests) {
            if digest.as_ref().is_some_and(|digest| digest != agreed) {
                tracing::error!(range = %self.shard(), index, %node, "a replica has diverged from the others");
                self.ask_to_compare(node, CompareRequest::Differs { index })
                    .await;
            }
        }
        agreed.next.clone()
    }

    /// Returns the log index at which all replicas pin their rows.
    async fn pin_rows(&self) -> Option<u64> {
        let command = Submission::new(Bytes::from_static(PIN_COMMAND), DiskUse::Frees);
        let proposal = self
            .proposer
            .submit(self.proposer.extent().epoch, Scope::Group, &command);
        let answer = proposal.ok()?.await.ok()?;
        Some(u64::from_le_bytes(*answer.first_chunk()?))
    }

    async fn ask_to_compare(&self, node: NodeId, request: CompareRequest) -> Option<PartDigest> {
        if node == self.link.node_link.node {
            return self.answer_comparison(request).await;
        }
        let request = Request::Compare(request);
        self.link
            .call_member(node, &request, ANSWER_WAIT_MAX)
            .await
            .ok()?
    }

    pub(crate) async fn answer_comparison(&self, request: CompareRequest) -> Option<PartDigest> {
        match request {
            CompareRequest::Digest { index, from } => {
                let wait = self.raft.wait(APPLY_WAIT_MAX);
                wait.applied_index_at_least(Some(index), "pinned rows")
                    .await
                    .ok()?;
                part::digest(self, self.state.group.pinned.take(index)?, from).await
            }
            CompareRequest::Differs { index } => {
                let range = self.shard();
                let what = format!(
                    "range {range} has diverged: its rows at entry {index} are not those of the other replicas"
                );
                self.fence.damage().report(&what);
                None
            }
        }
    }
}

/// The digest of more than half of the voters. Those that gave none count against it.
fn majority(of_voters: &[Option<PartDigest>]) -> Option<&PartDigest> {
    let given = || of_voters.iter().flatten();
    given().find(|one| given().filter(|other| other == one).count() * 2 > of_voters.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_is_blamed_without_a_majority_of_all_voters() {
        let of = |digests: [Option<u64>; 3]| {
            let digests = digests.map(|one| one.map(|digest| PartDigest { digest, next: None }));
            majority(&digests).map(|agreed| agreed.digest)
        };
        assert_eq!(of([Some(1), Some(2), Some(2)]), Some(2));
        assert_eq!(of([Some(1), None, Some(1)]), Some(1));
        assert_eq!(of([Some(1), Some(2), None]), None);
        assert_eq!(of([Some(1), None, None]), None);
    }
}
