//! The devices of a node that stops or fails all return at once, and wait for their tenant's rate of connections.

use std::time::Duration;

use futures_util::future::join_all;
use tessera_mqtt::Qos;
use tessera_tenancy::{LimitCode, TenantSettings};
use tokio::time::{Instant, sleep, timeout};

use super::nodes::Cluster;
use crate::client::{Device, Hello};
use crate::harness::{ACME, free_but, set_tenant_with};

const SECOND: Duration = Duration::from_secs(1);
/// More than one turn of wills is still waiting when their grace ends.
const DEVICES: usize = 80;

fn with_will(client: &'static str) -> Hello {
    Hello {
        will: Some(("gone", client)),
        keep_alive: 0,
        ..Hello::new(ACME, client)
    }
}

/// Returns a subscriber of the wills.
async fn watcher(cluster: &Cluster) -> Device {
    let mut watcher = cluster.connected(1, &with_will("watcher")).await;
    watcher.subscribe("gone", Qos::AtMostOnce).await;
    watcher
}

fn limit_connects(cluster: &Cluster) {
    let limits = free_but(LimitCode::ConnectsPerSecond, 1);
    cluster.change(&set_tenant_with(ACME, limits, TenantSettings::default()));
}

async fn come_back(cluster: &Cluster, node: u64, hello: &Hello) -> Device {
    loop {
        let mut device = cluster.device(node).await;
        if device.try_hello(hello).await {
            return device;
        }
        sleep(SECOND).await;
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_device_that_stays_away_is_announced_and_other_wills_do_not_wait() {
    for is_crash in [false, true] {
        let cluster = Cluster::start().await;
        let mut watcher = watcher(&cluster).await;
        let hellos = Vec::from_iter((0..DEVICES).map(|at| with_will(format!("d{at}").leak())));
        let _before = join_all(hellos.iter().map(|hello| cluster.connected(3, hello))).await;
        let _away = cluster.connected(3, &with_will("away")).await;
        let bystander = cluster.connected(2, &with_will("bystander")).await;
        limit_connects(&cluster);
        match is_crash {
            true => cluster.isolate(3),
            false => cluster.frontend(3).shutdown().await,
        }
        let began = Instant::now();
        let nodes = [1, 2].into_iter().cycle();
        let returning = nodes
            .zip(&hellos)
            .map(|(node, hello)| come_back(&cluster, node, hello));
        let dying = async {
            sleep(13 * SECOND).await;
            drop(bystander);
            timeout(2 * SECOND, watcher.receive_payload())
                .await
                .unwrap()
        };
        let (_after, first_will) = tokio::join!(join_all(returning), dying);
        assert!(began.elapsed() > 20 * SECOND, "{:?}", began.elapsed());
        assert_eq!(first_will, "bystander");
        let last_will = timeout(10 * SECOND, watcher.receive_payload()).await;
        assert_eq!(last_will.unwrap(), "away");
        assert!(timeout(10 * SECOND, watcher.next()).await.is_err());
        cluster.stop().await;
    }
}
