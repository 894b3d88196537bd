//! Loads two tenants that have the same nodes, and watches the cluster move them apart.
//!
//! The cluster has six ordinary nodes. Every tenant has a publisher and a stored session, which connect once. The run
//! fails if a connection ends, or a message is missing or out of order.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use serde::Serialize;
use tessera_mqtt::Qos;
use tessera_sdk::types::ClusterRange;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};

use crate::client::{Client, KEEPER};
use crate::contract_rounds::tenants::{self, Access};
use crate::machines::{self, Machines, Version, mqtt_address};
use crate::target::Target;
use crate::{cpu, report};

const NODES: usize = 6;
/// So many that two are in different ranges on the same nodes.
const TENANTS: usize = 32;
const TOPIC: &str = "readings";
const PAYLOAD_BYTES: usize = 4_096;
/// The pause between two messages of the other tenants.
const QUIET_PAUSE: Duration = Duration::from_secs(1);
/// For how long CPU time is measured, before and after the moves.
const MEASURED_FOR: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_secs(2);
const MOVES_MAX: Duration = Duration::from_mins(10);

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct RebalancingOptions {
    /// Messages of 4 KiB per second, of each of the two busy tenants
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    rate: u32,
}

#[derive(Debug, Serialize)]
struct Outcome {
    scenario: &'static str,
    moves: Moves,
    busy_tenants: Seen,
    other_tenants: Seen,
}

#[derive(Debug, Serialize)]
struct Moves {
    /// From the beginning of the load until no node has both tenants.
    seconds: u64,
    /// Of each node.
    cpu_percent_before: Vec<u128>,
    cpu_percent_after: Vec<u128>,
}

/// What the clients of some tenants have seen.
#[derive(Debug, Default, Serialize)]
struct Seen {
    messages: u64,
    /// From a PUBLISH until its PUBACK and its delivery.
    longest_delivery_ms: u128,
    longest_subscribe_ms: u128,
}

impl RebalancingOptions {
    /// Prints one line of JSON.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        machines::enter_namespaces().await?;
        let folder = tempfile::tempdir()?;
        let mut machines = Machines::new(folder.path(), Version::current()?).await?;
        let measured = self.measure(&mut machines).await;
        machines.end().await?;
        let kept = || format!("the logs are in {}", folder.keep().display());
        report::print_json(&measured.with_context(kept)?);
        Ok(())
    }

    async fn measure(&self, machines: &mut Machines) -> anyhow::Result<Outcome> {
        machines.start_up_to(NODES).await?;
        let ready = machines.control_plane.ready_file();
        let mut others = tenants::make(&ready, "tenant", TENANTS).await?;
        let busy = take_pair_with_same_nodes(machines, &mut others).await?;
        let (is_over, busy_pause) = (
            watch::Sender::new(false),
            Duration::from_secs(1) / self.rate,
        );
        let moving = async {
            let moves = timeout(MOVES_MAX, watch_moves(machines, &busy)).await;
            is_over.send_replace(true);
            moves.with_context(|| format!("the tenants share a node after {MOVES_MAX:?}"))?
        };
        let (moves, busy_tenants, other_tenants) = tokio::try_join!(
            moving,
            work(&busy, busy_pause, &is_over),
            work(&others, QUIET_PAUSE, &is_over)
        )?;
        Ok(Outcome {
            scenario: "rebalancing",
            moves,
            busy_tenants,
            other_tenants,
        })
    }
}

/// The range of a tenant's sessions.
async fn range_of(machines: &Machines, tenant: &Access) -> anyhow::Result<ClusterRange> {
    let api = machines.api.api();
    let ranges = api.get_tenant_placement(tenant.slug()).await?.ranges;
    let range = ranges.into_iter().find(|range| range.store == "inbox");
    range.context("the tenant has no range")
}

async fn take_pair_with_same_nodes(
    machines: &Machines,
    tenants: &mut Vec<Access>,
) -> anyhow::Result<[Access; 2]> {
    let mut first_with = BTreeMap::new();
    for at in 0..tenants.len() {
        let ClusterRange { id, voters, .. } = range_of(machines, &tenants[at]).await?;
        let (first, first_id) = first_with.entry(voters).or_insert_with(|| (at, id.clone()));
        if *first_id != id {
            return Ok([at, *first].map(|at| tenants.remove(at)));
        }
    }
    bail!("no two tenants are in different ranges on the same nodes")
}

async fn watch_moves(machines: &Machines, [one, other]: &[Access; 2]) -> anyhow::Result<Moves> {
    let begun = Instant::now();
    let cpu_percent_before = cpu_percent(machines).await?;
    loop {
        let (one, other) = tokio::try_join!(range_of(machines, one), range_of(machines, other))?;
        let share_a_node = one.voters.iter().any(|node| other.voters.contains(node));
        if one.is_placed && other.is_placed && !share_a_node {
            break;
        }
        sleep(LOOK_EVERY).await;
    }
    Ok(Moves {
        seconds: begun.elapsed().as_secs(),
        cpu_percent_before,
        cpu_percent_after: cpu_percent(machines).await?,
    })
}

async fn cpu_percent(machines: &Machines) -> anyhow::Result<Vec<u128>> {
    let used = || -> anyhow::Result<Vec<Duration>> {
        (0..NODES)
            .map(|node| cpu::used(&[machines.pid(node)?]))
            .collect()
    };
    let before = used()?;
    sleep(MEASURED_FOR).await;
    let percent = |(after, before): (Duration, Duration)| {
        after.saturating_sub(before).as_millis() * 100 / MEASURED_FOR.as_millis()
    };
    Ok(used()?.into_iter().zip(before).map(percent).collect())
}

async fn work(
    tenants: &[Access],
    pause: Duration,
    is_over: &watch::Sender<bool>,
) -> anyhow::Result<Seen> {
    let nodes = (0..NODES).cycle();
    let targets = tenants.iter().zip(nodes);
    let working =
        targets.map(|(tenant, node)| exchange(tenant.at(mqtt_address(node)), pause, is_over));
    let all = try_join_all(working).await?.into_iter();
    Ok(all.fold(Seen::default(), |all, one| Seen {
        messages: all.messages + one.messages,
        longest_delivery_ms: all.longest_delivery_ms.max(one.longest_delivery_ms),
        longest_subscribe_ms: all.longest_subscribe_ms.max(one.longest_subscribe_ms),
    }))
}

/// Sends numbered messages to a stored session, one at a time. About once a second, it also subscribes and unsubscribes.
async fn exchange(
    tenant: Target,
    pause: Duration,
    is_over: &watch::Sender<bool>,
) -> anyhow::Result<Seen> {
    let (mut keeper, _is_present) = Client::resume(&tenant, KEEPER).await?;
    keeper.subscribe(TOPIC, Qos::AtLeastOnce).await?;
    let mut publisher = Client::connect(&tenant, "publisher").await?;
    let (mut seen, mut ticks, mut subscribed_at) =
        (Seen::default(), interval(pause), Instant::now());
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    while !*is_over.borrow() {
        ticks.tick().await;
        let (payload, sent_at) = (format!("{:PAYLOAD_BYTES$}", seen.messages), Instant::now());
        publisher.publish_acknowledged(TOPIC, &payload).await?;
        let delivered = keeper.take_publish().await?.payload;
        ensure!(
            delivered == payload,
            "message {} was not the next",
            seen.messages
        );
        seen.messages += 1;
        seen.longest_delivery_ms = seen.longest_delivery_ms.max(sent_at.elapsed().as_millis());
        if subscribed_at.elapsed() >= QUIET_PAUSE {
            subscribed_at = Instant::now();
            publisher.subscribe("commands", Qos::AtMostOnce).await?;
            let waited = subscribed_at.elapsed().as_millis();
            seen.longest_subscribe_ms = seen.longest_subscribe_ms.max(waited);
            publisher.unsubscribe("commands").await?;
        }
    }
    Ok(seen)
}
