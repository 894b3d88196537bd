//! How exact rates are when clients offer three times the limit, and how soon a higher limit helps them.

use std::num::NonZeroU32;
use std::ops::Range;
use std::time::Duration;

use futures_util::future::{join, join_all};
use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::{LIMITS, LimitCode};
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};

use super::Findings;
use super::device::{Failure, Outcome, holds};
use super::nodes::Nodes;
use super::probes::{self, Use};
use super::traffic::{Traffic, Worker, workers_for};

/// Clients offer so many times the limit.
const OFFERED: u32 = 3;
const WINDOW: Duration = Duration::from_secs(10);
/// A window begins this often.
const WINDOW_STEP: Duration = Duration::from_millis(100);
const ERROR_MAX_PERCENT: f64 = 5.0;
/// The seconds in which the burst is spent and all nodes work.
const STEADY: Range<u64> = 4..16;
/// The third node is cut off at the end of that. These seconds begin ten later.
const CUT_OFF: Range<u64> = 26..37;
/// After this time the nodes notice whom they cannot reach.
const NOTICED_AFTER: Duration = Duration::from_secs(3);
/// A change of a limit has to be in force after this time.
const IN_FORCE_WITHIN: Duration = Duration::from_secs(1);

/// The clients of one tenant.
struct Load<'a> {
    name: String,
    /// How often in a second the limit lets it be done.
    per_second: u32,
    workers: Vec<Worker<'a>>,
}

pub(super) async fn check(nodes: &Nodes<'_>, per_second: u32, findings: &mut Findings) -> Outcome {
    let delays = join_all(rates().map(|(code, traffic)| time_to_help(nodes, code, traffic))).await;
    let longest = delays
        .into_iter()
        .try_fold(Duration::ZERO, |longest, delay| {
            delay.map(|delay| delay.max(longest))
        })?;
    let figure = format!("a waiting client goes on at most {longest:?} after its limit was raised");
    findings.note("live", holds(longest < IN_FORCE_WITHIN, &figure));
    findings.figures.push(figure);

    let (mut loads, begun) = (loads(nodes, per_second)?, Instant::now());
    let mut spans = vec![("", STEADY)];
    spans.extend((nodes.count() > 1).then_some((", a node cut off", CUT_OFF)));
    let until = begun + Duration::from_secs(spans.last().map_or(0, |(_, span)| span.end));
    let offering = join_all(loads.iter_mut().map(|load| load.offer(begun, until)));
    let (passed, is_cut) = join(offering, cut_off_third(nodes, begun)).await;
    is_cut?;
    for (load, passed) in loads.iter().zip(passed) {
        for (when, span) in &spans {
            let (low, high) = error_percent(&passed, span, per_second);
            let figure = format!("{}{when}: {low:+.1} to {high:+.1} % in 10 s", load.name);
            findings.note(
                "not exact",
                holds(high.max(-low) <= ERROR_MAX_PERCENT, &figure),
            );
            findings.figures.push(figure);
        }
    }
    Ok(())
}

fn rates() -> impl Iterator<Item = (LimitCode, Traffic)> {
    LIMITS
        .iter()
        .filter_map(|row| match probes::of_limit(row.code)?.what {
            Use::Rate(traffic) => Some((row.code, traffic)),
            Use::Amount(..) | Use::Feature(..) => None,
        })
}

/// A rate of a whole tenant has clients on each node. Two rates also get a tenant with all clients on the first: one that
/// is charged before the work, and one that is charged after it.
fn loads<'a>(nodes: &'a Nodes<'a>, per_second: u32) -> Result<Vec<Load<'a>>, Failure> {
    let mut loads = Vec::new();
    for (code, traffic) in rates() {
        for on_one_node in [false, true] {
            let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
            let (count, name) = match (on_one_node, workers_for(tenant, code)) {
                (false, count) => (count, code.to_string()),
                (true, 2..) if [Traffic::Publish, Traffic::PublishBytes].contains(&traffic) => {
                    (1, format!("{code}, all on one node"))
                }
                (true, _) => continue,
            };
            tenant.limit(code, traffic.cost() * u64::from(per_second))?;
            let workers = (0..count).map(|node| Worker::new(tenant, traffic, node));
            let workers = workers.collect();
            loads.push(Load {
                name,
                per_second,
                workers,
            });
        }
    }
    Ok(loads)
}

impl Load<'_> {
    /// Returns the times at which something has passed.
    async fn offer(&mut self, begun: Instant, until: Instant) -> Vec<Duration> {
        let count = u32::try_from(self.workers.len()).unwrap_or(1);
        let pause = Duration::from_secs(count.into()) / (OFFERED * self.per_second);
        let offer = async |worker: &mut Worker<'_>| {
            let (mut passed, mut due) = (Vec::new(), begun);
            while due < until
                && let Ok(outcome) = timeout_at(until, worker.once()).await
            {
                passed.extend(outcome.is_ok().then(|| begun.elapsed()));
                due = Instant::now().max(due + pause);
                sleep_until(due).await;
            }
            passed
        };
        join_all(self.workers.iter_mut().map(offer)).await.concat()
    }
}

async fn cut_off_third(nodes: &Nodes<'_>, begun: Instant) -> Outcome {
    let [first, second, third] = nodes.world.nodes.as_slice() else {
        return Ok(());
    };
    sleep_until(begun + Duration::from_secs(STEADY.end)).await;
    for other in [first, second] {
        nodes.world.env.cut(other.id, third.id);
        nodes.world.env.cut(third.id, other.id);
    }
    sleep(NOTICED_AFTER).await;
    for (node, reached) in [2, 2, 1].into_iter().enumerate() {
        let frontend = nodes.process(node)?.frontend;
        frontend.share_limits(NonZeroU32::try_from(reached)?);
    }
    Ok(())
}

/// How far the emptiest and the fullest window are from the limit.
fn error_percent(passed: &[Duration], seconds: &Range<u64>, per_second: u32) -> (f64, f64) {
    let (first, end) = (
        Duration::from_secs(seconds.start),
        Duration::from_secs(seconds.end),
    );
    let starts = (0..).map(|step| first + WINDOW_STEP * step);
    let errors = starts
        .take_while(|start| *start + WINDOW <= end)
        .map(|start| {
            let within = passed
                .iter()
                .filter(|at| (start..start + WINDOW).contains(*at));
            let count = within.fold(0.0, |count, _| count + 1.0);
            100.0 * (count / (f64::from(per_second) * WINDOW.as_secs_f64()) - 1.0)
        });
    errors.fold((f64::MAX, f64::MIN), |(low, high), error| {
        (low.min(error), high.max(error))
    })
}

/// Sets the limit to 0, lets a client wait, and measures how soon it goes on after the limit is raised.
async fn time_to_help(
    nodes: &Nodes<'_>,
    code: LimitCode,
    traffic: Traffic,
) -> Result<Duration, Failure> {
    // MQTT 3 waits where MQTT 5 is refused.
    let tenant = nodes.new_tenant(ProtocolVersion::V311)?;
    let mut worker = Worker::new(tenant, traffic, 0);
    worker.once().await?;
    tenant.limit(code, 0)?;
    let mut waiting = std::pin::pin!(async {
        while worker.once().await.is_err() {
            sleep(WINDOW_STEP).await;
        }
    });
    // Just after the server has looked at the limit again: the worst moment.
    let early = timeout(Duration::from_millis(2_020), waiting.as_mut()).await;
    holds(early.is_err(), format_args!("{code} 0 lets something pass"))?;
    tenant.limit(code, code.row().value_max)?;
    let raised = Instant::now();
    timeout(WINDOW, waiting).await?;
    Ok(raised.elapsed())
}
