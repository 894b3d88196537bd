//! Hands over the ranges of a node that stops, so that they need no election.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;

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
        let others = voters.filter(|voter| status.caught_up.contains(voter));
        let next = others.min_by_key(|voter| leads.get(voter).copied());
        if let Some(next) = next.filter(|_| status.is_leader) {
            *leads.entry(*next).or_default() += 1;
            hand_overs.push(async {
                if let Err(error) = replica.transfer_leader(*next).await {
                    let shard = replica.shard();
                    tracing::info!(%shard, %error, "a range was not handed over and needs an election");
                }
            });
        }
    }
    if tokio::time::timeout(HAND_OVER_MAX, join_all(hand_overs))
        .await
        .is_err()
    {
        tracing::info!("not all ranges were handed over in time: some need an election");
    }
}
