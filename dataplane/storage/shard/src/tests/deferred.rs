//! Submits that wait for the next batch. The time is simulated.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join_all;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::task::yield_now;
use tokio::time::{Instant, advance, sleep};

use super::cluster::Cluster;
use super::determinism::simulate;
use super::kit::{Counters, ECHO, tenant};
use crate::{Proposal, Store};

const MESSAGES: usize = 2_000;
/// A fifteenth of the time between two paced commits.
const GAP: Duration = Duration::from_micros(200);

/// A caller whose commands have one byte for each message.
#[derive(Clone)]
struct Caller {
    store: Store<Counters>,
    collected: Arc<Mutex<usize>>,
    proposals: Arc<Mutex<Vec<Proposal>>>,
}

impl Caller {
    async fn of_leader(cluster: &mut Cluster) -> Self {
        cluster.begin(&[1], 1).await;
        cluster.add(1, 7, b"finds the leader").await;
        Self {
            store: cluster.nodes[&1].store.clone(),
            collected: Arc::default(),
            proposals: Arc::default(),
        }
    }

    /// Returns whether the message has to wait.
    fn send(&self) -> bool {
        let waits = self.store.announce_command(tenant(7));
        *self.collected.lock() += 1;
        if *self.collected.lock() == 1 {
            let caller = self.clone();
            self.store.defer_submit(tenant(7), move || caller.submit());
        }
        waits
    }

    fn submit(&self) {
        let count = std::mem::take(&mut *self.collected.lock());
        let command = Bytes::from([ECHO, &vec![0; count]].concat());
        let proposal = self.store.submit(tenant(7), Vec::new(), command.into());
        self.proposals.lock().push(proposal);
    }

    /// Waits for all answers. Returns the number of messages in each command.
    async fn answers(&self) -> Vec<usize> {
        while *self.collected.lock() > 0 {
            pass(GAP).await;
        }
        let proposals = std::mem::take(&mut *self.proposals.lock());
        let answers = try_join_all(proposals).await.unwrap();
        Vec::from_iter(answers.iter().map(|answer| answer.len() - ECHO.len()))
    }
}

/// Timers count whole milliseconds, so a sleep cannot be this short.
async fn pass(time: Duration) {
    advance(time).await;
    for _ in 0..20 {
        yield_now().await;
    }
}

#[test]
fn messages_that_arrive_all_the_time_share_commands() {
    simulate(async {
        let mut cluster = Cluster::simulated(81);
        let caller = Caller::of_leader(&mut cluster).await;
        for _ in 0..MESSAGES {
            caller.send();
            pass(GAP).await;
        }
        let commands = caller.answers().await;
        assert_eq!(commands.iter().sum::<usize>(), MESSAGES);
        assert!(commands.len() < MESSAGES / 3, "{}", commands.len());
        let within_the_pace_and_a_late_timer = |messages: &usize| *messages <= 25;
        assert!(commands.iter().all(within_the_pace_and_a_late_timer));
        drop(caller);
        cluster.end().await;
    });
}

#[test]
fn a_caller_that_waits_for_each_answer_is_seldom_deferred() {
    simulate(async {
        let mut cluster = Cluster::simulated(82);
        let (caller, mut waits) = (Caller::of_leader(&mut cluster).await, 0);
        for _ in 0..MESSAGES {
            waits += usize::from(caller.send());
            assert_eq!(caller.answers().await, [1]);
            pass(GAP).await;
        }
        assert!((1..MESSAGES / 50).contains(&waits), "{waits}");
        drop(caller);
        cluster.end().await;
    });
}

#[test]
fn a_submit_is_deferred_until_the_leader_answers_but_not_for_long() {
    for (delay_ms, deferred_ms) in [(5, 3..=12), (150, 18..=22)] {
        simulate(async move {
            let (mut cluster, delay) = (Cluster::simulated(83), Arc::new(Mutex::default()));
            let present = Arc::clone(&delay);
            cluster.delay = Some(Arc::new(move |_, _, _| *present.lock()));
            cluster.begin(&[1, 2, 3], 1).await;
            let follower = cluster.leader(1, 7).await % 3 + 1;
            cluster.add(follower, 7, b"finds the leader").await;
            let store = cluster.nodes[&follower].store.clone();
            assert!(!store.announce_command(tenant(7)), "nothing is forwarded");

            *delay.lock() = Duration::from_millis(delay_ms);
            let forwarded = store.submit(tenant(7), Vec::new(), Bytes::from(ECHO).into());
            sleep(Duration::from_millis(1)).await;
            assert!(store.announce_command(tenant(7)));
            let ((tell, told), began) = (oneshot::channel(), Instant::now());
            store.defer_submit(tenant(7), move || tell.send(began.elapsed()).unwrap());
            let took = told.await.unwrap();
            assert!(deferred_ms.contains(&took.as_millis()), "{took:?}");

            *delay.lock() = Duration::ZERO;
            forwarded.await.unwrap();
            drop(store);
            cluster.end().await;
        });
    }
}
