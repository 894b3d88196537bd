//! Finds out whether this node is slow while others are not: its links are bad, or its process is starved.
//!
//! Every commit of a range waits for its leader, but not for its slowest follower. So such a node should not lead. If all
//! nodes are slow, none is better, and leaders stay.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep_until};

use crate::layout::{Layout, Layouts, NODES_PER_SLICE};
use crate::network::link::{CallError, NodeLink};
use crate::range::{ShardId, StoreKind};
use crate::transport::TransportError;
use crate::wire::RemoteRequest;

/// The pause between two pings. The other nodes take turns.
const PING_PAUSE: Duration = Duration::from_millis(400);
/// A ping is slow if its answer comes so long after it was due.
const SLOW_ANSWER: Duration = Duration::from_millis(100);
/// The last pings that count.
const PINGS: u32 = 6;
/// So many of them must be slow. Beside one slow node, half of them are.
const SLOW_PINGS_MIN: u32 = 5;
/// A node is quick if one of so many last pings was. They are fewer, so that all know when all have become slow.
const PINGS_OF_QUICK: u32 = 3;
/// A node counts as slow for so long after it last was.
const RECOVERED_AFTER: Duration = Duration::from_secs(20);

/// What the pings of one node have shown.
#[derive(Debug, Default)]
pub(crate) struct Slowness(Mutex<Pings>);

#[derive(Debug, Default)]
struct Pings {
    /// A bit for each ping. The lowest is that of the last one.
    slow: u32,
    slow_until: Option<Instant>,
}

impl Slowness {
    /// Whether this node should let others lead.
    pub(crate) fn is_slow(&self) -> bool {
        let until = self.0.lock().slow_until;
        until.is_some_and(|until| Instant::now() < until)
    }

    /// The answer to a ping.
    pub(crate) fn is_quick(&self) -> bool {
        count_last(self.0.lock().slow, PINGS_OF_QUICK) < PINGS_OF_QUICK
    }

    fn note(&self, took: Duration, is_other_quick: bool) {
        let mut pings = self.0.lock();
        pings.slow = pings.slow << 1 | u32::from(took >= SLOW_ANSWER);
        if count_last(pings.slow, PINGS) >= SLOW_PINGS_MIN && is_other_quick {
            pings.slow_until = Some(Instant::now() + RECOVERED_AFTER);
        }
    }
}

const fn count_last(bits: u32, count: u32) -> u32 {
    (bits & ((1 << count) - 1)).count_ones()
}

/// Pings the other nodes until the engine is closed.
pub(crate) async fn keep_pinging(slowness: Weak<Slowness>, link: Arc<NodeLink>, layouts: Layouts) {
    for round in 0.. {
        let due = Instant::now() + PING_PAUSE;
        sleep_until(due).await;
        let other = other_node(&layouts.borrow(), link.node, round);
        let is_other_quick = match other {
            Some(other) => ping(&link, other).await,
            None => None,
        };
        let Some(slowness) = slowness.upgrade() else {
            return;
        };
        if let Some(is_other_quick) = is_other_quick {
            // From when it was due, so that the time counts in which this process did not run.
            slowness.note(due.elapsed(), is_other_quick);
        }
    }
}

/// `None`: this node leads nothing, or has no two others that could do without it.
fn other_node(layout: &Layout, own: NodeId, round: usize) -> Option<NodeId> {
    let answering = layout.permanent_members().filter(|one| one.is_reachable);
    let (own, others): (Vec<_>, Vec<_>) =
        answering.map(|one| one.node).partition(|one| *one == own);
    (!own.is_empty() && others.len() + 1 >= NODES_PER_SLICE).then(|| others[round % others.len()])
}

/// Whether the other node calls itself quick. `None`: it cannot be called, which says nothing of this node's speed.
async fn ping(link: &NodeLink, other: NodeId) -> Option<bool> {
    let (no_shard, within) = (
        (StoreKind::Dist, ShardId::from_u64(0)),
        link.timing.confirmation_max(),
    );
    match link
        .call_remote(other, no_shard, RemoteRequest::Ping, within)
        .await
    {
        Ok(is_quick) => Some(is_quick),
        Err(CallError::Refused(_) | CallError::Transport(TransportError::Timeout { .. })) => {
            Some(false)
        }
        Err(CallError::Transport(TransportError::Unreachable { .. })) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `s` is a slow ping of a quick node, `S` one of a slow node, and `.` a quick ping.
    fn after(pings: &str) -> Slowness {
        let slowness = Slowness::default();
        for ping in pings.chars() {
            slowness.note(SLOW_ANSWER * u32::from(ping != '.'), ping != 'S');
        }
        slowness
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_node_that_stays_slower_than_another_one_is_slow_and_it_stays_so_for_a_while() {
        for (pings, is_slow, is_quick) in [
            ("sssss", true, false),
            ("ss.sss", true, false),
            ("..ssss", false, false),
            (".S.S.S.S", false, true),
            ("ssSSSSSS", false, false),
            ("sssss......", true, true),
        ] {
            let slowness = after(pings);
            assert_eq!(
                (slowness.is_slow(), slowness.is_quick()),
                (is_slow, is_quick),
                "{pings}"
            );
            tokio::time::advance(RECOVERED_AFTER).await;
            assert!(!slowness.is_slow());
        }
    }
}
