//! Big commands, and the parts of a large payload, beside the commands of another tenant. The time is simulated.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::try_join_all;
use tokio::time::Instant;

use super::cluster::Cluster;
use super::determinism::simulate;
use super::kit::{FILL, tenant};
use crate::Submission;

const PARTS: u32 = 20;
const PART_BYTES: usize = 255 * 1024;
/// How long each request to another node takes.
const DELAY: Duration = Duration::from_millis(2);

#[test]
fn parts_leave_pauses_in_which_another_tenant_does_not_wait_on_any_node() {
    simulate(async {
        let mut cluster = Cluster::simulated(74);
        cluster.delay = Some(Arc::new(|_, _, _| DELAY));
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.leader(1, 7).await;
        let part = Submission {
            attachment: Bytes::from(vec![0; PART_BYTES]),
            ..Bytes::from([FILL, b"the part"].concat()).into()
        };
        for node in 1..=3 {
            let commit = async || {
                let began = Instant::now();
                cluster.add(node, 8, b"quiet").await;
                began.elapsed()
            };
            commit().await;
            let (alone, store) = (commit().await, &cluster.nodes[&node].store);
            let submit = |_| store.submit(tenant(7), Vec::new(), part.clone());
            let began = Instant::now();
            let mut upload = pin!(try_join_all(Vec::from_iter((0..PARTS).map(submit))));
            let stored = loop {
                let beside = commit().await;
                assert!(beside <= 2 * alone, "node {node}: {beside:?}, {alone:?}");
                if let Some(stored) = (&mut upload).now_or_never() {
                    break stored;
                }
            };
            stored.unwrap();
            // Each commit needs at least one request, and a pause follows it.
            let per_part = began.elapsed() / (PARTS - 1);
            assert!(
                (3 * DELAY..=6 * alone).contains(&per_part),
                "node {node}: {per_part:?}, {alone:?}"
            );
            // Without other commands, only a timer ends a pause.
            let began = Instant::now();
            try_join_all((0..PARTS).map(submit)).await.unwrap();
            assert!(began.elapsed() <= 4 * alone * PARTS, "node {node}");
        }
        cluster.end().await;
    });
}

#[test]
fn big_commands_of_all_tenants_and_ranges_share_the_pauses_of_their_node() {
    simulate(async {
        let mut cluster = Cluster::simulated(75);
        cluster.delay = Some(Arc::new(|_, _, _| DELAY));
        cluster.begin(&[1, 2, 3], 4).await;
        let tenants = [10, 70, 140, 200];
        for number in tenants {
            cluster.add(1, number, b"ready").await;
        }
        let command = Submission::from(Bytes::from(
            [FILL, b"firmware", &vec![0; PART_BYTES]].concat(),
        ));
        let store = &cluster.nodes[&1].store;
        let store_all = async |tenants: &[u8]| {
            let (began, each) = (Instant::now(), tenants.iter().cycle());
            let submit = |number: &u8| store.submit(tenant(*number), Vec::new(), command.clone());
            let submitted = Vec::from_iter(each.take(2 * PARTS as usize).map(submit));
            try_join_all(submitted).await.unwrap();
            began.elapsed()
        };
        let (in_one, in_four) = (store_all(&tenants[..1]).await, store_all(&tenants).await);
        assert!(in_one >= 2 * PARTS * 3 * DELAY, "{in_one:?}");
        assert!(in_four >= in_one * 3 / 4, "{in_four:?}, {in_one:?}");
        cluster.end().await;
    });
}
