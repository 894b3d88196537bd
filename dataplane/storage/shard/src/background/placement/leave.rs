//! Hands over the ranges of a node that stops, so that they need no election.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_tenancy::NodeId;

use crate::error::ChangeError;
use crate::replica::Replica;

/// How long this may take. What is not handed over by then gets a new leader by an election.
const HAND_OVER_MAX: Duration = Duration::from_secs(3);

/// Makes other voters the leaders of all ranges that this node leads. All at once, and distributed
/// over the other nodes.
pub(crate) async fn hand_over_all(replicas: &[Arc<Replica>]) {
    let all: Vec<_> = replicas.iter().map(|replica| replica.status()).collect();
    let mut leads: BTreeMap<_, usize> = BTreeMap::new();
    for leader in all.iter().filter_map(|status| status.leader) {
        *leads.entry(leader).or_default() += 1;
    }
    let mut hand_overs = Vec::new();
    for (replica, status) in replicas.iter().zip(&all) {
        let voters = status.members.voters.iter();
        let mut candidates: Vec<_> = voters
            .filter(|voter| status.caught_up.contains(voter))
            .copied()
            .collect();
        candidates.sort_by_key(|voter| leads.get(voter).copied());
        if let Some(first) = candidates.first().filter(|_| status.is_leader) {
            *leads.entry(*first).or_default() += 1;
            hand_overs.push(hand_over(replica, candidates));
        }
    }
    if tokio::time::timeout(HAND_OVER_MAX, join_all(hand_overs))
        .await
        .is_err()
    {
        tracing::info!("not all ranges were handed over in time: some need an election");
    }
}

/// Tries one candidate after the other: the first may be behind, or about to stop too.
async fn hand_over(replica: &Replica, candidates: Vec<NodeId>) {
    for to in candidates {
        match replica.transfer_leader(to).await {
            Ok(()) | Err(ChangeError::NotLeader { .. }) => return,
            Err(error) => {
                tracing::info!(shard = %replica.shard(), %to, %error, "a node did not take over a range");
            }
        }
    }
}
