//! What a message costs in frames between nodes and in syncs, and how long it takes. None of this depends on the machine.
//!
//! `--nocapture` shows the figures.

use futures_util::future::try_join_all;
use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce};
use tessera_shard::StoreKind;
use tokio::time::{Instant, sleep_until, timeout};

use super::*;
use crate::service::tenants::SPREAD;

/// Leaders, watches and leases are in place so long after the ranges.
const SETTLED: Duration = Duration::from_secs(3);

/// How pairs of a publisher and a subscriber send. Each has at most one message in flight.
#[derive(Debug, Clone, Copy)]
struct Load {
    name: &'static str,
    qos: Qos,
    /// The time between two messages of all pairs together.
    gap_ms: u32,
    per_pair: u16,
}

const LONE: Load = Load {
    name: "lone",
    qos: AtLeastOnce,
    gap_ms: 200,
    per_pair: 1,
};
const LIGHT: Load = Load {
    name: "light",
    qos: AtLeastOnce,
    gap_ms: 7,
    per_pair: 8,
};
const DEVICES: Load = Load {
    name: "devices",
    gap_ms: 0,
    ..LIGHT
};
const TRANSIENT: Load = Load {
    name: "transient",
    qos: AtMostOnce,
    gap_ms: 1,
    per_pair: 27,
};

/// The means for one message. Frames are without those of the idle cluster.
#[derive(Debug, Clone, Copy)]
struct Cost {
    frames: f64,
    syncs: f64,
    delivered_after: Duration,
    acknowledged_after: Duration,
}

struct Pair {
    topic: String,
    publisher: Device,
    subscriber: Device,
}

impl Pair {
    async fn connect(
        tenant: Tenant<'_>,
        (from, to): (usize, usize),
        qos: Qos,
    ) -> Result<Self, Failure> {
        let topic = format!("{from}-{to}-{}", qos.as_u8());
        let publisher = tenant.connect(from, &format!("p{topic}")).await?;
        let mut subscriber = match qos == AtMostOnce {
            true => tenant.connect(to, &topic).await?,
            false => tenant.stored(to, &topic).await?,
        };
        subscriber.subscribe(&topic, qos).await?;
        Ok(Self {
            topic,
            publisher,
            subscriber,
        })
    }

    async fn send(&mut self, number: u16, qos: Qos) -> Outcome {
        let packet = Packet::Publish(numbered(&self.topic, number, qos));
        self.publisher.send([packet]).await
    }

    /// Returns the times until a message is delivered, and until its publisher has the acknowledgement.
    async fn pass(&mut self, number: u16, qos: Qos) -> Result<(Duration, Duration), Failure> {
        let began = Instant::now();
        self.send(number, qos).await?;
        let delivered = async {
            let Packet::Publish(publish) = self.subscriber.next().await? else {
                return Err(Failure::from("the packet is no PUBLISH"));
            };
            let messages = [publish];
            assert_eq!(numbers(&messages), [number]);
            acknowledge(&mut self.subscriber, &messages).await?;
            Ok(began.elapsed())
        };
        let acknowledged = async {
            if qos != AtMostOnce {
                self.publisher.next().await?;
            }
            Ok::<_, Failure>(began.elapsed())
        };
        tokio::try_join!(delivered, acknowledged)
    }
}

/// Three pairs for each node. On three nodes, these are all combinations.
async fn connect_pairs(tenant: Tenant<'_>, qos: Qos) -> Result<Vec<Pair>, Failure> {
    let count = tenant.nodes.count();
    let ends = (0..3 * count).map(|at| (at % count, (at + at / count) % count));
    try_join_all(ends.map(|ends| Pair::connect(tenant, ends, qos))).await
}

async fn until_settled(world: &World) -> Outcome {
    let placed = async {
        while world.unsettled().is_some() {
            sleep(MOMENT).await;
        }
    };
    timeout(Duration::from_mins(1), placed).await?;
    sleep(SETTLED).await;
    Ok(())
}

/// The frames and the syncs of all nodes so far.
fn counts(world: &World) -> [f64; 2] {
    let nets = [&world.env.shards, &world.env.peers, &world.env.relays];
    let processes = world.nodes.iter().filter_map(|node| node.process());
    let syncs = processes.map(|process| process.engine.log_syncs());
    [nets.into_iter().map(SimNet::frames).sum(), syncs.sum()].map(|count: u64| count as f64)
}

async fn measure(world: &World, pairs: &mut [Pair], load: Load) -> Result<Cost, Failure> {
    sleep(MOMENT).await;
    let [frames_before_idle, _] = counts(world);
    sleep(Duration::from_secs(1)).await;
    let ([frames_before, syncs_before], began) = (counts(world), Instant::now());
    let count = u32::try_from(pairs.len())?;
    let runs = (0..count).zip(pairs).map(|(at, pair)| async move {
        let mut times = Vec::new();
        for round in 0..load.per_pair {
            let due_ms = (u32::from(round) * count + at) * load.gap_ms;
            sleep_until(began + Duration::from_millis(due_ms.into())).await;
            times.push(pair.pass(round + 1, load.qos).await?);
        }
        Ok::<_, Failure>(times)
    });
    let times = try_join_all(runs).await?.concat();
    // What was delayed counts too. Whole seconds have equally many heartbeats.
    let seconds = (began.elapsed() + MOMENT).as_secs() + 1;
    sleep_until(began + Duration::from_secs(seconds)).await;
    let idle_frames = (frames_before - frames_before_idle) * seconds as f64;
    let ([frames, syncs], messages) = (counts(world), count * u32::from(load.per_pair));
    Ok(Cost {
        frames: (frames - frames_before - idle_frames) / f64::from(messages),
        syncs: (syncs - syncs_before) / f64::from(messages),
        delivered_after: times.iter().map(|time| time.0).sum::<Duration>() / messages,
        acknowledged_after: times.iter().map(|time| time.1).sum::<Duration>() / messages,
    })
}

/// What a message of a load may cost: frames, syncs, and the milliseconds until it is delivered and acknowledged.
///
/// The times are those of a cluster that sends every request at once, and under load 0.25 ms more, because chance decides how
/// many messages meet a commit of PUBACKs. So saving frames must not slow a load down.
type Bound = (Load, f64, f64, [f64; 2]);

fn check_costs(node_count: u64, is_spread: bool, bounds: &[Bound]) {
    let plan = Plan {
        is_placed: true,
        ..Plan::plain(1, node_count)
    };
    on_plan(plan, async |nodes| {
        let tenant = match is_spread {
            true => nodes.add_tenant(SPREAD, ProtocolVersion::V5)?,
            false => nodes.new_tenant(ProtocolVersion::V5)?,
        };
        until_settled(nodes.world).await?;
        let mut by_qos = [Vec::new(), Vec::new()];
        for (load, frames_max, syncs_max, [delivered_ms, acknowledged_ms]) in bounds {
            let pairs = &mut by_qos[usize::from(load.qos.as_u8())];
            if pairs.is_empty() {
                *pairs = connect_pairs(tenant, load.qos).await?;
            }
            let cost = measure(nodes.world, pairs, *load).await?;
            println!("{}: {cost:.2?}", load.name);
            let ms = |time: Duration| time.as_secs_f64() * 1_000.0;
            let is_cheap = cost.frames <= *frames_max && cost.syncs <= *syncs_max;
            let is_fast = ms(cost.delivered_after) <= *delivered_ms
                && ms(cost.acknowledged_after) <= *acknowledged_ms;
            assert!(is_cheap && is_fast, "{load:?}: {cost:.2?}");
        }
        Ok(())
    });
}

#[test]
fn of_an_ordinary_tenant_on_three_nodes() {
    check_costs(
        3,
        false,
        &[
            (LONE, 26.0, 6.5, [4.45, 4.45]),
            (LIGHT, 7.5, 3.2, [5.39, 5.03]),
            (DEVICES, 3.5, 1.5, [10.51, 8.96]),
            (TRANSIENT, 1.0, 0.1, [0.92, 0.25]),
        ],
    );
}

#[test]
fn of_a_spread_tenant_on_three_nodes() {
    check_costs(3, true, &[(LIGHT, 7.5, 3.2, [5.07, 4.87])]);
}

#[test]
fn of_a_spread_tenant_on_six_nodes() {
    check_costs(
        6,
        true,
        &[(Load { gap_ms: 2, ..LIGHT }, 10.5, 3.6, [5.46, 5.19])],
    );
}

/// One of the two followers is the eager one. A silent one is the worst case, because no error tells of it.
#[test]
fn a_follower_that_falls_silent_delays_one_message_by_a_few_round_trips() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let leads = |node: &usize| {
            let shards = nodes.process(*node).unwrap().engine.shards();
            shards
                .iter()
                .any(|shard| shard.kind == StoreKind::Inbox && shard.is_leader)
        };
        let leader = (0..3).find(leads).unwrap();
        let mut pair = Pair::connect(tenant, (leader, leader), AtLeastOnce).await?;
        sleep(MOMENT).await;
        for follower in (0..3).filter(|node| *node != leader) {
            // The other follower is slower at first, so this one becomes eager.
            let other = 3 - leader - follower;
            slow_log(tenant, &[(leader, other)], Duration::from_millis(1));
            let mut times = Vec::new();
            for number in 1..=5 {
                if number == 3 {
                    slow_log(tenant, &[(leader, follower)], SLOW);
                }
                // The subscriber acknowledges nothing, so there are no other commits.
                let began = Instant::now();
                pair.send(number, AtLeastOnce).await?;
                pair.publisher.next().await?;
                times.push(began.elapsed());
                // A follower that is still busy with the last request would lose its place.
                sleep(Duration::from_millis(5)).await;
            }
            println!("{times:?}");
            let (usual, delayed) = (times[0], times.remove(2));
            assert!(usual < delayed && delayed <= 5 * usual);
            assert!(times.iter().all(|time| *time <= 2 * usual));
            slow_log(tenant, &[], Duration::ZERO);
            sleep(SLOW + MOMENT).await;
        }
        Ok(())
    });
}

#[test]
fn a_lost_one_way_batch_is_sent_again_and_nothing_overtakes_it() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut pair = Pair::connect(tenant, (0, 1), AtMostOnce).await?;
        let (net, [from, to]) = (
            &nodes.world.env.peers,
            [0, 1].map(|node| nodes.world.nodes[node].id),
        );
        for lost in [2, 4] {
            for number in 1..=4 {
                if number == lost {
                    net.cut(from, to);
                }
                pair.send(number, AtMostOnce).await?;
                sleep(Duration::from_millis(5)).await;
                net.mend(from, to);
            }
            let messages = arrived(&mut pair.subscriber, MOMENT).await?;
            assert_eq!(numbers(&messages), [1, 2, 3, 4], "{lost} was lost");
        }
        Ok(())
    });
}
