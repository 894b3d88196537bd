//! Makes faults happen while clients work.

use std::sync::Arc;
use std::time::Duration;

use tessera_shard::ShardStatus;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::devices::{Condition, DEGRADED_ANSWER_WITHIN};
use crate::journal::FaultKind;
use crate::rng::Rng;
use crate::service::node::{Node, Process, Stop};
use crate::service::plan::{CUT_MS_MAX, CutSpan, Fault, PairCut};
use crate::service::tenants;
use crate::service::world::World;

/// A power cut comes within so many writes and syncs.
const CUT_WITHIN_OPERATIONS: u64 = 60;
/// How long to wait for a split.
const SPLIT_WITHIN: Duration = Duration::from_secs(4);
/// After the time of the plan, clients pause so many times longer. Long cuts and moves are cheap then.
const LATE_PAUSE_FACTOR: u64 = 5;
/// For how long clients work on after a cut. What was held back arrives among their new messages.
const WORK_AFTER_CUT: Duration = Duration::from_secs(1);

/// Makes faults happen for as long as the plan says. Returns when all cuts that end have ended.
pub(crate) async fn inject(world: &Arc<World>) {
    let plan = &world.env.plan;
    let mut rng = Rng::of_part(plan.seed, 4);
    let until = Instant::now() + plan.work_for;
    world.set_net_faults(plan.net);
    let planned = plan.pair_cut.filter(|cut| cut.span != CutSpan::WholeRun);
    let mut mended_at = planned.and_then(|cut| cut_as_planned(world, cut));
    let gap_ms = u64::try_from(plan.fault_gap.as_millis()).unwrap_or(1);
    loop {
        let at = Instant::now() + rng.millis(1, gap_ms * 2);
        sleep_until(at.min(until)).await;
        if at >= until {
            break;
        }
        if !plan.faults.is_empty() {
            let fault = rng.pick(&plan.faults);
            world.env.journal.trace(|| format!("fault: {fault:?}"));
            mended_at = mended_at.max(happen(world, fault, &mut rng));
        }
    }
    world.slow_down_clients(LATE_PAUSE_FACTOR);
    if let Some(mended_at) = mended_at {
        sleep_until(mended_at + WORK_AFTER_CUT).await;
    }
}

/// Cuts the pair of the plan. Returns when the cut ends, if it does.
pub(crate) fn cut_as_planned(world: &Arc<World>, pair: PairCut) -> Option<Instant> {
    // Only until calls are relayed. After that, the cut excuses nothing.
    world.env.recorder.cut_off_for(DEGRADED_ANSWER_WITHIN);
    let lasts = match pair.span {
        CutSpan::For(lasts) => Some(lasts),
        CutSpan::WholeRun | CutSpan::UntilEnd => None,
    };
    cut(world, pair.ways(), lasts)
}

/// Returns when the fault ends, if it is one of the network.
fn happen(world: &Arc<World>, fault: Fault, rng: &mut Rng) -> Option<Instant> {
    let node = Arc::clone(rng.pick(&world.members()));
    let down = down_for(rng);
    match fault {
        Fault::Kill => stop(world, &node, Stop::Kill, down),
        Fault::CutPower => stop(world, &node, Stop::CutPower, down),
        Fault::Restart => stop(world, &node, Stop::Shutdown, down),
        Fault::CutPowerMidWrite => node.disk.cut_power_after(rng.below(CUT_WITHIN_OPERATIONS)),
        Fault::CutPowerEverywhere => {
            world.env.journal.count(FaultKind::PowerCutEverywhere);
            for node in &world.nodes {
                node.request_stop(Stop::CutPower, down);
            }
        }
        Fault::FailSync => node.disk.fail_next_sync(),
        Fault::FillDisk => {
            let room = usize::try_from(rng.below(200_000)).unwrap_or(0);
            world.env.recorder.set_condition(Condition::DiskFull);
            node.disk.fill(room);
            later(rng.millis(200, 3_000), move || node.disk.make_room());
        }
        Fault::SlowDisk => {
            world.env.journal.count(FaultKind::DiskSlow);
            node.disk.set_slow(rng.pick(&[10, 50, 200]));
            later(rng.millis(200, 3_000), move || node.disk.set_slow(1));
        }
        Fault::CutOneWay | Fault::CutBothWays | Fault::CutPair => return part(world, fault, rng),
        Fault::Split => split(world, rng),
        Fault::SlowLinks => return Some(slow_down(world, node.id, rng)),
        Fault::ReportGone => return report_gone(world, node.id, rng),
    }
    None
}

fn stop(world: &World, node: &Node, stop: Stop, down: Duration) {
    let kind = match stop {
        Stop::Kill => FaultKind::ProcessKilled,
        Stop::CutPower => FaultKind::PowerCut,
        Stop::Shutdown => FaultKind::CleanRestart,
    };
    if node.request_stop(stop, down) {
        world.env.journal.count(kind);
    }
}

/// Cuts some nodes off from some others for a while. Returns when the cut ends.
fn part(world: &Arc<World>, fault: Fault, rng: &mut Rng) -> Option<Instant> {
    let nodes = world.members().into_iter().map(|node| node.id);
    let (left, right): (Vec<_>, Vec<_>) = nodes.partition(|_| rng.chance(400));
    cut_between(world, (&left, &right), fault, rng)
}

/// A firewall resets the connections of a node that runs. It may go on refusing them. Returns when that cut ends.
fn report_gone(world: &Arc<World>, node: NodeId, rng: &mut Rng) -> Option<Instant> {
    let others = world.members().into_iter().map(|other| other.id);
    let told: Vec<_> = others
        .filter(|other| *other != node && rng.chance(800))
        .collect();
    world.env.journal.count(FaultKind::ReportedGone);
    world
        .env
        .shards
        .report_gone(node, |other| told.contains(&other));
    let is_cut = rng.chance(500);
    is_cut.then(|| cut_between(world, (&[node], &told), Fault::CutBothWays, rng))?
}

/// Slows the links of a node, or of all. Returns when that ends.
fn slow_down(world: &Arc<World>, node: NodeId, rng: &mut Rng) -> Instant {
    let (round_trip, lasts) = (rng.millis(100, 600), rng.millis(1_000, CUT_MS_MAX));
    let mut nodes = Vec::from_iter(world.nodes.iter().map(|one| one.id));
    if rng.chance(500) {
        nodes = vec![node];
    }
    let env = Arc::clone(&world.env);
    env.journal.count(FaultKind::MessageDelayed);
    // As in a cut, a lease may lapse, and wills wait.
    env.recorder.cut_off_for(lasts);
    nodes
        .iter()
        .for_each(|node| env.slow_down(*node, round_trip));
    later(lasts, move || {
        nodes
            .iter()
            .for_each(|node| env.slow_down(*node, Duration::ZERO));
    });
    Instant::now() + lasts
}

fn cut_between(
    world: &Arc<World>,
    (left, right): (&[NodeId], &[NodeId]),
    fault: Fault,
    rng: &mut Rng,
) -> Option<Instant> {
    let ways = left.iter().flat_map(|a| right.iter().map(|b| (*a, *b)));
    let mut ways: Vec<_> = ways.collect();
    if ways.is_empty() {
        return None;
    }
    if fault == Fault::CutPair {
        ways = vec![rng.pick(&ways)];
    }
    if fault != Fault::CutOneWay {
        ways.extend(ways.clone().into_iter().map(|(a, b)| (b, a)));
    }
    let longest_ms = rng.pick(&[4_000, CUT_MS_MAX]);
    let lasts = rng.millis(300, longest_ms);
    world.env.recorder.cut_off_for(lasts);
    cut(world, ways, Some(lasts))
}

/// Lets no message pass from the first node of each way to the second. Returns when that ends, if it does.
fn cut(
    world: &Arc<World>,
    ways: Vec<(NodeId, NodeId)>,
    lasts: Option<Duration>,
) -> Option<Instant> {
    let env = Arc::clone(&world.env);
    env.journal.trace(|| format!("cut {ways:?} for {lasts:?}"));
    let is_one_way = ways.iter().any(|(from, to)| !ways.contains(&(*to, *from)));
    env.journal.count(if is_one_way {
        FaultKind::CutOneWay
    } else {
        FaultKind::CutBothWays
    });
    for (from, to) in &ways {
        env.cut(*from, *to);
    }
    let lasts = lasts?;
    later(lasts, move || {
        for (from, to) in &ways {
            env.mend(*from, *to);
        }
    });
    Some(Instant::now() + lasts)
}

/// Splits a store between two tenants, on the node that leads them.
fn split(world: &Arc<World>, rng: &mut Rng) {
    let (world, kind) = (Arc::clone(world), rng.below(3));
    tokio::spawn(async move {
        let at = tenants::id(crate::contract::Tenant(tenants::TENANTS));
        for node in &world.nodes {
            let Some(process) = node.process() else {
                continue;
            };
            let leads = |shard: &ShardStatus| {
                let begins = shard.start.as_ref() < at.as_bytes().as_slice();
                let ends = shard
                    .end
                    .as_ref()
                    .is_none_or(|end| at.as_bytes().as_slice() < &**end);
                shard.is_leader && begins && ends
            };
            if !shards(&process, kind).iter().any(leads) {
                continue;
            }
            let split = async {
                match kind {
                    0 => process.stores.dist.split_before(at).await,
                    1 => process.stores.inbox.split_before(at).await,
                    _ => process.stores.retain.split_before(at).await,
                }
            };
            let done = timeout(SPLIT_WITHIN, split).await;
            world
                .env
                .journal
                .trace(|| format!("split of store {kind}: {done:?}"));
            if let Ok(Ok(child)) = done {
                world.env.journal.note("split", &[kind, child.as_u64()]);
                world.env.journal.count_split();
            }
            return;
        }
    });
}

fn shards(process: &Process, kind: u64) -> Vec<ShardStatus> {
    match kind {
        0 => process.stores.dist.shards(),
        1 => process.stores.inbox.shards(),
        _ => process.stores.retain.shards(),
    }
}

/// How long a node is down: mostly so short that others still wait for it.
fn down_for(rng: &mut Rng) -> Duration {
    if rng.chance(700) {
        rng.millis(0, 300)
    } else {
        rng.millis(300, 4_000)
    }
}

fn later(after: Duration, work: impl FnOnce() + Send + 'static) {
    tokio::spawn(async move {
        sleep(after).await;
        work();
    });
}
