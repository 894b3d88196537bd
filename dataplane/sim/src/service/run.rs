//! The phases of one run of the whole data plane.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join, join3};
use tessera_tenancy::{ChangeBody, LimitCode, QueueOverflow, TenantSettings};
use tessera_test_support::push::impatient_settings;
use tokio::time::{sleep, timeout};

use crate::contract::{Act, Clause, Event, History, Micros, Rules, check};
use crate::devices::{self, ClientTask, Condition, IdleState, NotIdle, Phase, Rng};
use crate::invariants::no_panic;
use crate::journal::{Journal, Record, Violation};
use crate::service::counted::{self, Reading};
use crate::service::plan::{CutSpan, Plan};
use crate::service::presence::Watchers;
use crate::service::tenants::{self, Refused};
use crate::service::world::World;
use crate::service::{faults, idle, operator};

/// Invariant: all clients become idle, and every phase of a run ends.
pub(crate) const COMES_TO_REST: &str = "comes to rest";
/// Invariant: the server sends valid MQTT, and only answers that fit the requests.
pub(crate) const SPEAKS_MQTT: &str = "speaks mqtt";

/// Longest simulated time of a run.
const RUN_WITHIN: Duration = Duration::from_secs(900);
/// Longest wait for the nodes to serve everybody at the start.
const SERVE_WITHIN: Duration = Duration::from_secs(60);
/// If nothing happens for this long, everything that was due has arrived.
const QUIET: Duration = Duration::from_millis(3_000);
/// How long clients work before the first fault.
const WORK_BEFORE_FAULTS: Duration = Duration::from_millis(700);
/// How many requests clients make one at a time, before the faults and again after them.
const TURNS: usize = 6;
/// How many more they make while network and disks are fast.
const FAST_TURNS: usize = 12;
/// The longest time of a message and of a disk's work then.
const FAST_LATENCY_MAX: Duration = Duration::from_millis(1);
/// The longest wait for an answer then. It is less than the shortest heartbeat of any seed, and than the period of any
/// other timer that could wake a forgotten task.
const FAST_ANSWER_WITHIN: Duration = Duration::from_millis(70);

/// The time limits of the service. Wills wait for whatever is being repaired.
const RULES: Rules = Rules {
    clock_slack: Micros(750_000),
    session_expiry_late: Micros::from_seconds(60),
    will_grace: Micros::from_seconds(6),
    will_late: WILL_LATE,
    takeover_flush: Micros(0),
    held_back: Micros::from_seconds(5),
};
const WILL_LATE: Micros = Micros::from_seconds(10);

/// The result of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Ran {
    pub(crate) record: Record,
    pub(crate) counts: Counts,
    pub(crate) simulated: Duration,
}

/// What happened to clients.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// CONNACKs with success.
    pub connections: u64,
    /// Those of a client that was still connected.
    pub takeovers: u64,
    /// Messages that clients published.
    pub published: u64,
    /// PUBLISH packets that were sent again.
    pub sent_again: u64,
    /// PUBLISH packets of QoS 1 and 2 that were acknowledged.
    pub acknowledged: u64,
    /// Messages that clients were given.
    pub deliveries: u64,
    /// Reads of a retained message that ended.
    pub retained_reads: u64,
    /// Events that the reader of the event logs took.
    pub logged_events: u64,
    /// Requests that were answered while there was a bound for the wait.
    pub answers_timed: u64,
    /// The longest of these waits, in percent of its bound.
    pub longest_wait_percent: u64,
    /// Copies of acknowledged messages that a full tenant had to keep.
    pub kept: u64,
    /// What each clause judged, in the order of the clauses.
    pub judged: [u64; Clause::ALL.len()],
}

/// Runs a plan on this thread, in simulated time.
pub(crate) fn run(plan: Plan, is_traced: bool) -> std::io::Result<Ran> {
    no_panic::watch();
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_time().start_paused(true).build()?;
    let mut ran = runtime.block_on(async {
        let journal = Journal::new(is_traced);
        let world = World::new(plan, journal.clone());
        let finishing = timeout(RUN_WITHIN, phases(&world));
        tokio::select! {
            biased;
            // Later violations may be caused by the first one.
            () = journal.until_violated() => {}
            finished = finishing => match finished {
                Ok(Ok(())) => {}
                Ok(Err(late)) => journal.violated(COMES_TO_REST, late.0),
                Err(_late) => journal.violated(COMES_TO_REST, format!("the run took {RUN_WITHIN:?}")),
            },
        };
        world.end();
        let mut counts = judge(&world.env.recorder.take(), &journal);
        (counts.answers_timed, counts.longest_wait_percent) = world.env.recorder.timed_answers();
        let taken = tenants::all(&world.env.plan).map(|tenant| world.env.log_reader.taken(tenants::id(tenant)).len());
        counts.logged_events = taken.sum::<usize>() as u64;
        Ran {
            counts,
            simulated: journal.elapsed(),
            record: journal.record(),
        }
    });
    drop(runtime);
    // A panic may have caused the other violations.
    if let Err(detail) = no_panic::end() {
        ran.record.violation = Some(Violation {
            invariant: no_panic::NAME,
            detail,
            at: ran.simulated,
        });
    }
    Ok(ran)
}

async fn phases(world: &Arc<World>) -> Result<(), Refused> {
    let (plan, journal, recorder) = (&world.env.plan, &world.env.journal, &world.env.recorder);
    let rng = &mut Rng::of_part(plan.seed, 9);
    journal.trace(|| format!("{plan:?}"));
    let first_cut = plan.pair_cut.filter(|cut| cut.span == CutSpan::WholeRun);
    if let Some(cut) = first_cut {
        faults::cut_as_planned(world, cut);
    }
    world.start();
    for tenant in tenants::all(&world.env.plan) {
        let set = timeout(SERVE_WITHIN, devices::set_sentinel(world, tenant)).await;
        set.map_err(|_late| Refused(format!("tenant {} is not served", tenant.0)))??;
    }
    let watchers = Watchers::start(world).await?;
    let idle_states = start_clients(world);
    settle(world, &idle_states, "at the start").await?;
    take_turns(world, &idle_states, at_rest(plan, first_cut.is_some()), rng).await?;

    world.phases.set(Phase::Work);
    join(sleep(WORK_BEFORE_FAULTS), operator::raise_level(world)).await;
    recorder.set_condition(under_faults(plan));
    let visits = watchers.send_visitors(world, |task| spawn_client(world, task));
    join3(faults::inject(world), operator::resize(world), visits).await;
    journal.trace(|| "healed".to_owned());
    world.heal();
    settle(world, &idle_states, "healed").await?;
    let recovered = at_rest(
        plan,
        first_cut.is_some() || plan.is_cut_for(CutSpan::UntilEnd),
    );
    take_turns(world, &idle_states, recovered, rng).await?;

    let _until_cut = Box::pin(idle::connect_with_wills(world)).await?;
    journal.trace(|| "all nodes lose power".to_owned());
    recorder.set_condition(Condition::Faulty);
    world.cut_all_power();
    settle(world, &idle_states, "after the power cut").await?;
    recorder.set_condition(recovered);
    // The next quiet moment must be so late that every will is due.
    let wills_due_within = Duration::from_micros(RULES.will_grace.0 + RULES.will_late.0);
    sleep(wills_due_within.saturating_sub(QUIET)).await;
    settle(world, &idle_states, "at the end").await?;
    if plan.has_event_log {
        Box::pin(watchers.check(world)).await?;
        settle(world, &idle_states, "after the watchers").await?;
    }
    let before = Reading::take(world);
    for tenant in tenants::all(&world.env.plan) {
        counted::publish(world, tenant).await?;
    }
    settle(world, &idle_states, "after what is counted").await?;
    before.tell_until(world, &Reading::take(world));
    overfill_queue(world).await?;
    settle(world, &idle_states, "after the full queue").await?;
    if let Err(Refused(why)) = Box::pin(idle::check(world)).await {
        journal.violated(idle::NAME, why);
    }
    world.phases.set(Phase::Over);
    Ok(())
}

/// Gives one tenant short queues that refuse publishers, and fills one of them.
async fn overfill_queue(world: &Arc<World>) -> Result<(), Refused> {
    let tenant = tenants::all(&world.env.plan)
        .last()
        .ok_or("there is no tenant")?;
    let mut record = tenants::record(tenant)?;
    record.limits = record
        .limits
        .with(LimitCode::QueueMessages, Some(devices::QUEUE_MESSAGES));
    let settings = TenantSettings {
        queue_overflow: QueueOverflow::RefusePublisher,
        ..impatient_settings()
    };
    record.settings = settings.into();
    for process in world.nodes.iter().filter_map(|node| node.process()) {
        tenants::change(&process.config, tenant, ChangeBody::Tenant(record.clone()))?;
    }
    // The sensor's acknowledgements wait for the consumer.
    world.env.recorder.set_condition(Condition::Faulty);
    Ok(Box::pin(devices::overfill_queue(world, tenant, |task| {
        spawn_client(world, task);
    }))
    .await?)
}

/// Lets clients make one request at a time. A healthy cluster must also answer them on a fast network and fast disks,
/// where the bound is so short that any wait for a timer shows.
async fn take_turns(
    world: &World,
    idle_states: &[Arc<IdleState>],
    condition: Condition,
    rng: &mut Rng,
) -> Result<(), NotIdle> {
    let recorder = &world.env.recorder;
    recorder.set_condition(condition);
    devices::take_turns(idle_states, TURNS, rng).await?;
    let Condition::Healthy { answer_within } = condition else {
        return Ok(());
    };
    world.set_latency_max(Some(FAST_LATENCY_MAX));
    // What began slowly ends first.
    sleep(answer_within / 2).await;
    recorder.set_condition(Condition::Healthy {
        answer_within: FAST_ANSWER_WITHIN,
    });
    devices::take_turns(idle_states, FAST_TURNS, rng).await?;
    recorder.set_condition(condition);
    world.set_latency_max(None);
    Ok(())
}

/// The condition of a cluster that has recovered from all faults that end.
fn at_rest(plan: &Plan, is_pair_cut: bool) -> Condition {
    if is_pair_cut {
        return Condition::Degraded;
    }
    Condition::Healthy {
        answer_within: plan.answer_within(),
    }
}

/// The condition from the first fault until the cluster has recovered.
fn under_faults(plan: &Plan) -> Condition {
    match (
        plan.has_random_faults(),
        plan.pair_cut.is_some(),
        plan.topology.changes(),
    ) {
        (false, false, false) => at_rest(plan, false),
        (false, true, false) | (false, false, true) => Condition::Degraded,
        (true, _, _) | (false, true, true) => Condition::Faulty,
    }
}

/// Starts all clients. Returns the handles that say whether each is idle.
fn start_clients(world: &Arc<World>) -> Vec<Arc<IdleState>> {
    let spawn = |task| spawn_client(world, task);
    let of_tenant = |tenant| devices::start(world, tenant, world.env.plan.clients, spawn);
    tenants::all(&world.env.plan).flat_map(of_tenant).collect()
}

fn spawn_client(world: &World, task: ClientTask) {
    tokio::spawn(live(world.env.journal.clone(), task));
}

async fn live(journal: Journal, task: ClientTask) {
    if let Err(error) = task.await {
        journal.violated(SPEAKS_MQTT, error.to_string());
    }
}

/// Waits until every client is connected, all replicas are in place and have the same, and nothing happens any more.
async fn settle(
    world: &World,
    idle_states: &[Arc<IdleState>],
    when: &'static str,
) -> Result<(), Refused> {
    let settled = devices::settle(world, idle_states, QUIET).await;
    world.say_standing();
    settled.map_err(|error| Refused(format!("{when}: {error}")))
}

/// Checks the contract, and counts.
fn judge(history: &History, journal: &Journal) -> Counts {
    let mut counts = Counts::of(history);
    let found = check(history, &RULES);
    for (clause, judged) in Clause::ALL.into_iter().zip(&mut counts.judged) {
        *judged = found.judged(clause);
    }
    for offence in found.offences() {
        journal.violated(offence.clause.name(), offence.to_string());
    }
    counts
}

impl Counts {
    /// Those of a history, without what clauses judged.
    pub fn of(history: &History) -> Self {
        let mut counts = Self::default();
        let mut connected = std::collections::BTreeMap::new();
        for entry in history.entries() {
            let Event::Act { who, act } = &entry.event else {
                continue;
            };
            let key = (who.tenant, who.client);
            match act {
                Act::Connected { .. } => {
                    counts.connections += 1;
                    let former = connected.insert(key, who.connection);
                    counts.takeovers += u64::from(former.is_some());
                }
                Act::Closed { .. } if connected.get(&key) == Some(&who.connection) => {
                    connected.remove(&key);
                }
                Act::Publish(publish) if publish.dup => counts.sent_again += 1,
                Act::Publish(_) => counts.published += 1,
                Act::Published { .. } => counts.acknowledged += 1,
                Act::Deliver(_) => counts.deliveries += 1,
                Act::Retained { .. } => counts.retained_reads += 1,
                Act::Connect(_)
                | Act::Closed { .. }
                | Act::Disconnect { .. }
                | Act::Subscribe { .. }
                | Act::SubAck { .. }
                | Act::Unsubscribe { .. }
                | Act::UnsubAck { .. }
                | Act::Refused { .. }
                | Act::Dropped { .. }
                | Act::WillFired { .. }
                | Act::SessionExpired
                | Act::ReadRetained { .. } => {}
            }
        }
        counts
    }

    /// Adds those of another run.
    pub(crate) fn add(&mut self, other: &Self) {
        self.connections += other.connections;
        self.takeovers += other.takeovers;
        self.published += other.published;
        self.sent_again += other.sent_again;
        self.acknowledged += other.acknowledged;
        self.deliveries += other.deliveries;
        self.retained_reads += other.retained_reads;
        self.logged_events += other.logged_events;
        self.kept += other.kept;
        self.answers_timed += other.answers_timed;
        self.longest_wait_percent = self.longest_wait_percent.max(other.longest_wait_percent);
        for (sum, one) in self.judged.iter_mut().zip(other.judged) {
            *sum += one;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::FaultKind;
    use crate::service::topology::Size;

    #[test]
    fn ephemeral_nodes_keep_the_contract_through_a_power_failure() {
        let mut plan = Plan {
            clients: 4,
            pause: Duration::from_millis(100),
            has_event_log: true,
            ..Plan::of_size(0, Size::new(3, 0, 0))
        };
        plan.topology.add_ephemeral(&mut Rng::of_part(0, 0));
        let ran = run(plan.briefly().without_faults(), false).unwrap();
        assert_eq!(ran.record.violation, None);
        assert!(ran.counts.answers_timed > 100, "{:?}", ran.counts);
    }

    #[test]
    fn idle_tenants_lose_nothing_with_a_cache_of_one() {
        let plan = Plan {
            clients: 4,
            pause: Duration::from_millis(100),
            has_idle_tenants: true,
            ..Plan::of_size(0, Size::new(1, 0, 0))
        };
        let ran = run(plan.briefly().without_faults(), false).unwrap();
        assert_eq!(ran.record.violation, None);
    }

    #[test]
    fn slots_are_reassigned_under_load_without_a_loss_or_a_refusal() {
        let plan = Plan {
            clients: 4,
            pause: Duration::from_millis(100),
            ..Plan::with_reassignments(0)
        };
        let ran = run(plan.briefly().without_faults(), false).unwrap();
        assert_eq!(ran.record.violation, None);
        assert!(ran.record.faults[&FaultKind::MembersChanged] >= 4);
    }

    #[test]
    fn a_node_is_replaced_under_load_without_a_loss_or_a_refusal() {
        let plan = Plan {
            clients: 4,
            pause: Duration::from_millis(100),
            ..Plan::of_size(0, Size::new(3, 1, 1))
        };
        let ran = run(plan.briefly().without_faults(), false).unwrap();
        assert_eq!(ran.record.violation, None);
        assert_eq!(ran.record.faults.get(&FaultKind::MembersChanged), Some(&2));
        assert!(ran.counts.answers_timed > 100, "{:?}", ran.counts);
    }
}
