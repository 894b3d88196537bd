//! Makes faults happen in the cluster.

use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep};

use crate::cluster::{Node, Stop, World};
use crate::damage::Planned;
use crate::journal::FaultKind;
use crate::operator;
use crate::plan::Fault;
use crate::rng::Rng;

/// A power cut in the middle of a write or sync comes within so many of them.
const CUT_WITHIN_OPERATIONS: u64 = 60;
/// The same while a snapshot is installed.
const CUT_IN_INSTALL_WITHIN_OPERATIONS: u64 = 200;

/// In how many places of a file a bit flips. With many, some of them are still in use.
const FLIPS: [usize; 2] = [1, 30];
/// How a process ends before its data is damaged.
const STOPS: [Stop; 3] = [Stop::Kill, Stop::CutPower, Stop::Shutdown];
/// The longest time from the copy of a disk to a restart. Announcements of writes may come in between, or not.
const ROLLBACK_WITHIN_MS: u64 = 4_000;

/// Makes faults happen for as long as the plan says.
pub(crate) async fn inject(world: Arc<World>) {
    let mut rng = Rng::of_part(world.plan.seed, 3);
    let until = Instant::now() + world.plan.faults_for;
    world.net.set_faults(world.plan.net);
    let gap_ms = u64::try_from(world.plan.fault_gap.as_millis()).unwrap_or(1);
    loop {
        let at = Instant::now() + rng.millis(1, gap_ms * 2);
        tokio::time::sleep_until(at.min(until)).await;
        if at >= until {
            return;
        }
        if !world.plan.faults.is_empty() {
            let fault = rng.pick(&world.plan.faults);
            world.journal.trace(|| format!("fault: {fault:?}"));
            happen(&world, fault, &mut rng);
        }
    }
}

fn happen(world: &Arc<World>, fault: Fault, rng: &mut Rng) {
    let node = Arc::clone(&world.nodes[rng.index(world.nodes.len())]);
    let down = down_for(rng);
    match fault {
        Fault::Kill => {
            stop(world, &node, Stop::Kill, down);
        }
        Fault::CutPower => {
            stop(world, &node, Stop::CutPower, down);
        }
        Fault::CutPowerMidWrite => node.disk.cut_power_after(rng.below(CUT_WITHIN_OPERATIONS)),
        Fault::CutPowerMidInstall => {
            for node in &world.nodes {
                let operations = rng.below(CUT_IN_INSTALL_WITHIN_OPERATIONS);
                node.disk.cut_power_in_install(operations);
            }
        }
        Fault::CutPowerEverywhere => {
            world.journal.count(FaultKind::PowerCutEverywhere);
            for node in &world.nodes {
                node.request_stop(Stop::CutPower, down);
            }
        }
        Fault::Restart => {
            stop(world, &node, Stop::Shutdown, down);
        }
        Fault::FailSync => node.disk.fail_next_sync(),
        Fault::FailWrite => node.disk.fail_next_write(),
        Fault::FillDisk => {
            let room = usize::try_from(rng.below(200_000)).unwrap_or(0);
            node.disk.fill(room);
            later(rng.millis(200, 3_000), move || node.disk.make_room());
        }
        Fault::SlowDisk => {
            world.journal.count(FaultKind::DiskSlow);
            node.disk.set_slow(rng.pick(&[10, 50, 200]));
            later(rng.millis(200, 3_000), move || node.disk.set_slow(1));
        }
        Fault::FlipBit => flip(world, down, rng),
        Fault::CutFile => cut_file(world, down, rng),
        Fault::RollBack => roll_back(world, down, rng),
        Fault::TransferLeader => operator::transfer(world, rng),
        Fault::Split => operator::split(world, rng),
        Fault::ChangeMembers => {
            let (idle, wanted) = (world.idle(), world.wanted());
            if !idle.is_empty() {
                world.swap(rng.pick(&wanted), rng.pick(&idle));
            }
        }
        Fault::LoseNode => lose(world, rng),
        Fault::CutOneWay | Fault::CutBothWays => part(world, fault, rng),
        Fault::ReportGone => report_gone(world, node.id(), rng),
    }
}

/// The node whose data may be damaged now. Until it is repaired, that is always the same one.
fn victim<'w>(world: &'w World, rng: &mut Rng) -> Option<&'w Arc<Node>> {
    let member = world.node(rng.pick(&world.wanted()));
    let node = world.damaged().or(member)?;
    (world.has_all_copies() && node.planned.lock().is_none()).then_some(node)
}

/// Flips bits while a node runs, which may have the page in its cache, or while it is down.
fn flip(world: &World, down: Duration, rng: &mut Rng) {
    let Some(node) = victim(world, rng) else {
        return;
    };
    let count = rng.pick(&FLIPS);
    let flip = if rng.chance(500) {
        Planned::FlipAnywhere(count)
    } else {
        Planned::Flip(count)
    };
    if rng.chance(500) {
        flip.happen(&node.disk, &node.lives);
    } else if stop(world, node, rng.pick(&STOPS), down) {
        *node.planned.lock() = Some(flip);
    }
}

fn cut_file(world: &World, down: Duration, rng: &mut Rng) {
    if let Some(node) = victim(world, rng)
        && stop(world, node, rng.pick(&STOPS), down)
    {
        *node.planned.lock() = Some(Planned::Cut);
    }
}

/// Copies the disk of a running node. It is restarted until it has started from that copy.
fn roll_back(world: &Arc<World>, down: Duration, rng: &mut Rng) {
    let Some(node) = victim(world, rng).cloned() else {
        return;
    };
    let members = world.members().map(|member| member.id());
    *node.planned.lock() = Some(Planned::Rollback(
        node.disk.copy(),
        node.lives.copy(members),
    ));
    let (world, how) = (Arc::clone(world), rng.pick(&STOPS));
    let pause = rng.millis(100, ROLLBACK_WITHIN_MS);
    tokio::spawn(async move {
        let is_planned = || matches!(*node.planned.lock(), Some(Planned::Rollback(..)));
        sleep(pause).await;
        while is_planned() && !world.is_healing() {
            stop(&world, &node, how, down);
            sleep(down + pause).await;
        }
    });
}

/// Loses a member and its disk for ever.
fn lose(world: &World, rng: &mut Rng) {
    let member = rng.pick(&world.wanted());
    if let Some(node) = world.node(member)
        && world.can_lose_one()
    {
        node.request_stop(Stop::Lose, Duration::ZERO);
    }
}

/// Returns whether the node was running and accepted the order.
fn stop(world: &World, node: &Node, stop: Stop, down: Duration) -> bool {
    let kind = match stop {
        Stop::Kill | Stop::Lose => FaultKind::ProcessKilled,
        Stop::CutPower => FaultKind::PowerCut,
        Stop::Shutdown => FaultKind::CleanRestart,
    };
    let is_obeyed = node.process().is_some() && node.request_stop(stop, down);
    if is_obeyed {
        world.journal.count(kind);
    }
    is_obeyed
}

/// Cuts some nodes off from the others for a while.
fn part(world: &Arc<World>, fault: Fault, rng: &mut Rng) {
    let (left, right): (Vec<_>, Vec<_>) = world
        .nodes
        .iter()
        .map(|node| node.id())
        .partition(|_| rng.chance(400));
    cut(world, (&left, &right), fault, rng);
}

/// A firewall resets the connections of a node that runs. It may go on refusing them for a while.
fn report_gone(world: &Arc<World>, node: NodeId, rng: &mut Rng) {
    let others = world.nodes.iter().map(|other| other.id());
    let told: Vec<_> = others
        .filter(|other| *other != node && rng.chance(800))
        .collect();
    world.journal.count(FaultKind::ReportedGone);
    world.net.report_gone(node, |other| told.contains(&other));
    if rng.chance(500) {
        cut(world, (&[node], &told), Fault::CutBothWays, rng);
    }
}

fn cut(world: &Arc<World>, (left, right): (&[NodeId], &[NodeId]), fault: Fault, rng: &mut Rng) {
    let pairs = left.iter().flat_map(|a| right.iter().map(|b| (*a, *b)));
    let mut pairs: Vec<_> = pairs.collect();
    if pairs.is_empty() {
        return;
    }
    if fault == Fault::CutBothWays {
        world.journal.count(FaultKind::CutBothWays);
        pairs.extend(pairs.clone().into_iter().map(|(a, b)| (b, a)));
    } else {
        world.journal.count(FaultKind::CutOneWay);
    }
    pairs
        .iter()
        .for_each(|(from, to)| world.net.cut(*from, *to));
    let world = Arc::clone(world);
    later(rng.millis(300, 4_000), move || {
        pairs
            .iter()
            .for_each(|(from, to)| world.net.mend(*from, *to));
    });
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
