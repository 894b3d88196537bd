//! `tessera-sim run` runs many seeds of the shard engine on all cores, `one` a single one, `twice`
//! compares traces; `service`, `service-one` and `service-twice` do the same with the whole data plane.
//! `limits` checks the limits of tenants.

#![expect(clippy::print_stdout, reason = "the command's results are its output")]

use std::fmt;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::sync_channel;
use std::thread;
use std::time::Instant;

use clap::{Parser, Subcommand};
use tessera_sim::contract::Clause;
use tessera_sim::limits::Check;
use tessera_sim::{
    Course, FaultKind, Outcome, ServiceOutcome, ServiceTally, Tally, measure_failover, run_seed,
    run_service_seed,
};
use tracing_subscriber::Layer as _;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

/// The allocator of `tessera`. With that of the system, a simulation spends a sixth of its time allocating.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Simulates the shard engine, and the whole data plane.
#[derive(Debug, Parser)]
#[command(name = "tessera-sim")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Runs many seeds; fails if one of them does.
    Run {
        /// How many seeds
        #[arg(long, default_value_t = 200)]
        seeds: u64,
        /// The first seed
        #[arg(long, default_value_t = 0)]
        from: u64,
        /// Threads; one per core if not given.
        #[arg(long)]
        threads: Option<usize>,
        /// Fails as well if a kind of fault, a split or an election never happened.
        #[arg(long)]
        require_all_faults: bool,
        /// Also rolls a disk back when a member that is behind cannot know it.
        #[arg(long)]
        any_rollback: bool,
    },
    /// Runs each of many seeds twice; fails if the two traces of one differ.
    Twice {
        /// How many seeds
        #[arg(long, default_value_t = 20)]
        seeds: u64,
        /// The first seed
        #[arg(long, default_value_t = 0)]
        from: u64,
    },
    /// Runs one seed.
    One {
        /// The seed
        #[arg(long)]
        seed: u64,
        /// Prints every event.
        #[arg(long)]
        trace: bool,
        /// Writes what the nodes log to standard error.
        #[arg(long)]
        log: bool,
        /// Also rolls a disk back when a member that is behind cannot know it.
        #[arg(long)]
        any_rollback: bool,
    },
    /// Lets the leader of a shard die, once for each seed, and prints after how long the shard accepts writes again.
    Failover {
        /// How many seeds
        #[arg(long, default_value_t = 1_000)]
        seeds: u64,
    },
    /// Runs many seeds of the whole data plane; fails if one of them does.
    Service {
        /// How many seeds
        #[arg(long, default_value_t = 200)]
        seeds: u64,
        /// The first seed
        #[arg(long, default_value_t = 0)]
        from: u64,
        /// Threads; one per core if not given.
        #[arg(long)]
        threads: Option<usize>,
        /// Adds idle tenants, of which each node keeps only one in memory.
        #[arg(long)]
        idle_tenants: bool,
    },
    /// Runs one seed of the whole data plane.
    ServiceOne {
        /// The seed
        #[arg(long)]
        seed: u64,
        /// Prints every event.
        #[arg(long)]
        trace: bool,
        /// Writes what the nodes log to standard error.
        #[arg(long)]
        log: bool,
        /// Adds idle tenants, of which each node keeps only one in memory.
        #[arg(long)]
        idle_tenants: bool,
    },
    /// Runs each of many seeds of the whole data plane twice; fails if the two traces of one differ.
    ServiceTwice {
        /// How many seeds
        #[arg(long, default_value_t = 20)]
        seeds: u64,
        /// The first seed
        #[arg(long, default_value_t = 0)]
        from: u64,
    },
    /// Checks every limit and setting of a tenant on one node and on three, and prints how exact rates and totals are.
    Limits {
        /// The seed
        #[arg(long, default_value_t = 0)]
        seed: u64,
        /// How often 64 clients race for the last place of each total
        #[arg(long, default_value_t = 100)]
        races: u32,
        /// The rates that are measured, in packets per second
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=100))]
        rate: u32,
    },
}

fn main() -> std::io::Result<ExitCode> {
    match Arguments::parse().command {
        Command::Run {
            seeds,
            from,
            threads,
            require_all_faults,
            any_rollback,
        } => {
            let tally = run(from, seeds, threads, course(any_rollback))?;
            let is_missing = require_all_faults && !tally.missing().is_empty();
            Ok(exit(tally.failed.is_empty() && !is_missing))
        }
        Command::Twice { seeds, from } => twice(from, seeds, |seed| {
            let outcome = run_seed(seed, Course::Full, true)?;
            Ok((outcome.trace_hash, outcome.lines))
        }),
        Command::One {
            seed,
            trace,
            log,
            any_rollback,
        } => {
            if log {
                log_nodes();
            }
            one(seed, course(any_rollback), trace)
        }
        Command::Failover { seeds } => {
            failover(seeds)?;
            Ok(ExitCode::SUCCESS)
        }
        Command::Service {
            seeds,
            from,
            threads,
            idle_tenants,
        } => {
            let tally = service(from, seeds, threads, service_course(idle_tenants))?;
            Ok(exit(tally.failed.is_empty()))
        }
        Command::ServiceOne {
            seed,
            trace,
            log,
            idle_tenants,
        } => {
            if log {
                log_nodes();
            }
            service_one(seed, service_course(idle_tenants), trace)
        }
        Command::ServiceTwice { seeds, from } => twice(from, seeds, |seed| {
            let outcome = run_service_seed(seed, Course::Full, true)?;
            Ok((outcome.trace_hash, outcome.lines))
        }),
        Command::Limits { seed, races, rate } => check_limits(seed, races, rate),
    }
}

fn check_limits(seed: u64, rounds: u32, per_second: u32) -> std::io::Result<ExitCode> {
    let mut is_clean = true;
    for nodes in [1, 3] {
        let (rates, races) = (Check::Rates { per_second }, Check::Races { rounds });
        for check in [Check::Matrix, rates, Check::Memory, races] {
            let findings = check.run(seed, nodes)?;
            println!("{check:?}, nodes: {nodes}\n{findings}");
            is_clean &= findings.failures.is_empty();
        }
    }
    Ok(exit(is_clean))
}

/// Writes the log lines of the nodes to standard error, with simulated time. Of other crates only warnings: Raft alone
/// would write a million lines.
fn log_nodes() {
    let own = [
        "tessera_dist",
        "tessera_frontend",
        "tessera_inbox",
        "tessera_retain",
        "tessera_shard",
    ];
    let targets = Targets::new()
        .with_default(LevelFilter::ERROR)
        .with_targets(own.map(|target| (target, LevelFilter::DEBUG)));
    let layer = tracing_subscriber::fmt::layer()
        .with_writer(std::io::stderr)
        .with_ansi(false)
        .with_timer(WorldTime(tokio::time::Instant::now()));
    tracing_subscriber::registry()
        .with(layer.with_filter(targets))
        .init();
}

/// Simulated seconds since the start of the run.
struct WorldTime(tokio::time::Instant);

impl FormatTime for WorldTime {
    fn format_time(&self, w: &mut Writer<'_>) -> fmt::Result {
        write!(w, "{:.3}", self.0.elapsed().as_secs_f64())
    }
}

const fn course(has_any_rollback: bool) -> Course {
    if has_any_rollback {
        Course::FullWithAnyRollback
    } else {
        Course::Full
    }
}

const fn service_course(has_idle_tenants: bool) -> Course {
    if has_idle_tenants {
        Course::FullWithIdleTenants
    } else {
        Course::Full
    }
}

fn run(from: u64, seeds: u64, threads: Option<usize>, course: Course) -> std::io::Result<Tally> {
    let (begun, mut tally) = (Instant::now(), Tally::default());
    let one = |seed| run_seed(seed, course, false);
    run_many(from, seeds, threads, one, |outcome| {
        print_failure(&outcome);
        tally.add(&outcome);
    })?;
    print_tally(&tally, begun.elapsed().as_secs_f64());
    Ok(tally)
}

fn service(
    from: u64,
    seeds: u64,
    threads: Option<usize>,
    course: Course,
) -> std::io::Result<ServiceTally> {
    let (begun, mut tally) = (Instant::now(), ServiceTally::default());
    let one = |seed| run_service_seed(seed, course, false);
    run_many(from, seeds, threads, one, |outcome| {
        print_service_failure(&outcome);
        tally.add(&outcome);
    })?;
    print_service_tally(&tally, begun.elapsed().as_secs_f64());
    Ok(tally)
}

fn failover(seeds: u64) -> std::io::Result<()> {
    let mut pauses = Vec::new();
    run_many(0, seeds, None, measure_failover, |pause| {
        pauses.push(pause);
    })?;
    pauses.sort_unstable();
    for percent in [50, 99, 100] {
        let at = (pauses.len() * percent).div_ceil(100).saturating_sub(1);
        if let Some(pause) = pauses.get(at) {
            println!("{percent} %: {pause:.1?}");
        }
    }
    Ok(())
}

/// Runs seeds on several threads, and collects their outcomes.
fn run_many<T: Send>(
    from: u64,
    seeds: u64,
    threads: Option<usize>,
    run_one: impl Fn(u64) -> std::io::Result<T> + Sync,
    mut take: impl FnMut(T),
) -> std::io::Result<()> {
    let cores = || thread::available_parallelism().map_or(1, usize::from);
    let threads = threads.unwrap_or_else(cores).max(1);
    let (next, until) = (AtomicU64::new(from), from.saturating_add(seeds));
    let (outcomes, finished) = sync_channel(threads);
    thread::scope(|scope| {
        for _ in 0..threads {
            let (outcomes, next, run_one) = (outcomes.clone(), &next, &run_one);
            scope.spawn(move || {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= until || outcomes.send(run_one(seed)).is_err() {
                        return;
                    }
                }
            });
        }
        drop(outcomes);
        for outcome in finished {
            take(outcome?);
        }
        Ok(())
    })
}

/// `run_one` gives a seed's hash and the lines of its trace.
fn twice(
    from: u64,
    seeds: u64,
    run_one: impl Fn(u64) -> std::io::Result<(u64, Vec<String>)>,
) -> std::io::Result<ExitCode> {
    let mut differing = 0u64;
    for seed in from..from.saturating_add(seeds) {
        let (first, second) = (run_one(seed)?, run_one(seed)?);
        if first == second {
            continue;
        }
        differing += 1;
        println!("seed {seed} differs");
        let lines = first.1.iter().zip(&second.1);
        if let Some((a, b)) = lines.into_iter().find(|(a, b)| a != b) {
            println!("  {a}\n  {b}");
        }
    }
    println!("{} the same, {differing} differ", seeds - differing);
    Ok(exit(differing == 0))
}

fn one(seed: u64, course: Course, is_traced: bool) -> std::io::Result<ExitCode> {
    let begun = Instant::now();
    let outcome = run_seed(seed, course, is_traced)?;
    for line in &outcome.lines {
        println!("{line}");
    }
    print_failure(&outcome);
    println!(
        "trace {:016x} of {} events",
        outcome.trace_hash, outcome.events
    );
    let mut tally = Tally::default();
    tally.add(&outcome);
    print_tally(&tally, begun.elapsed().as_secs_f64());
    Ok(exit(outcome.violation.is_none()))
}

fn service_one(seed: u64, course: Course, is_traced: bool) -> std::io::Result<ExitCode> {
    let begun = Instant::now();
    let outcome = run_service_seed(seed, course, is_traced)?;
    for line in &outcome.lines {
        println!("{line}");
    }
    print_service_failure(&outcome);
    println!(
        "trace {:016x} of {} events",
        outcome.trace_hash, outcome.events
    );
    let mut tally = ServiceTally::default();
    tally.add(&outcome);
    print_service_tally(&tally, begun.elapsed().as_secs_f64());
    Ok(exit(outcome.violation.is_none()))
}

fn print_service_failure(outcome: &ServiceOutcome) {
    if let Some(violation) = &outcome.violation {
        println!("seed {} failed: {violation}", outcome.seed);
    }
}

fn print_service_tally(tally: &ServiceTally, seconds: f64) {
    let seeds = tally.passed + count(&tally.failed);
    #[expect(clippy::cast_precision_loss, reason = "for people to read")]
    let per_second = seeds as f64 / seconds;
    println!(
        "{per_second:.2} seeds/s, {} events, {:.0} s simulated in {seconds:.1} s",
        tally.events,
        tally.simulated.as_secs_f64()
    );
    let counts = &tally.counts;
    println!(
        "publishes acknowledged {}, deliveries {}, retained reads {}",
        counts.acknowledged, counts.deliveries, counts.retained_reads
    );
    println!(
        "connections {}, takeovers {}, events read from logs {}, splits {}",
        counts.connections, counts.takeovers, counts.logged_events, tally.splits
    );
    println!(
        "answers timed {}, the longest took {} % of its bound",
        counts.answers_timed, counts.longest_wait_percent
    );
    println!("seeds by number of nodes: {:?}", tally.seeds_by_nodes);
    for (clause, judged) in Clause::ALL.into_iter().zip(counts.judged) {
        println!("{}: {judged} judged", clause.name());
    }
    println!(
        "{}: {} judged",
        tessera_sim::NOTHING_IS_DISCARDED,
        counts.kept
    );
    for (fault, times) in &tally.faults {
        println!("fault {}: {times}", fault.name());
    }
    println!("{} passed, {} failed", tally.passed, tally.failed.len());
}

fn print_failure(outcome: &Outcome) {
    if let Some(violation) = &outcome.violation {
        println!("seed {} failed: {violation}", outcome.seed);
    }
}

fn print_tally(tally: &Tally, seconds: f64) {
    let seeds = tally.passed + count(&tally.failed);
    #[expect(clippy::cast_precision_loss, reason = "for people to read")]
    let per_second = seeds as f64 / seconds;
    println!(
        "{per_second:.2} seeds/s, {} events, {:.0} s simulated in {seconds:.1} s",
        tally.events,
        tally.simulated.as_secs_f64()
    );
    for name in tally.missing() {
        println!("never happened: {name}");
    }
    println!(
        "operations acknowledged {}, unknown {}",
        tally.acknowledged, tally.unknown
    );
    for fault in FaultKind::ALL {
        println!("fault {}: {}", fault.name(), tally.times(fault));
    }
    println!("splits {}, by size {}", tally.splits, tally.splits_by_size);
    println!("elections {}", tally.elections);
    println!("{} passed, {} failed", tally.passed, tally.failed.len());
}

fn count(seeds: &[u64]) -> u64 {
    u64::try_from(seeds.len()).unwrap_or(u64::MAX)
}

fn exit(is_passed: bool) -> ExitCode {
    if is_passed {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}
