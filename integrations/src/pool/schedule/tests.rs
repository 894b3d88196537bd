//! The schedule against targets that are described by a function.

use std::collections::HashMap;
use std::sync::Arc;

use serde_json::json;
use tessera_tenancy::TenantId;

use super::*;
use crate::failure::Cause;
use crate::pool::part::Pending;
use crate::pool::standing::Standing;
use crate::targets::fixtures::{assignment, record};

const BOUNDS: Bounds = Bounds {
    messages: 100,
    bytes: 10_000,
    connections: 4,
};

struct Run {
    schedule: Schedule,
    now: Instant,
}

impl Run {
    fn new() -> Self {
        Self {
            schedule: Schedule::new(BOUNDS),
            now: Instant::now(),
        }
    }

    fn add_for(&mut self, table: &str, kind: Kind, payloads: &[&str]) -> Pending {
        let target =
            json!({"postgresql": {"host": "a", "database": "b", "username": "c", "table": table}});
        let records = payloads.iter().map(|text| record("", "a", text.as_bytes()));
        let (part, pending) = Part::new(kind, records.collect(), Arc::new(assignment(&target)));
        self.schedule.add(self.now, part);
        pending
    }

    fn add(&mut self, payloads: &[&str]) -> Pending {
        self.add_for("t", Kind::Shared(None), payloads)
    }

    /// Lets time pass as the schedule asks.
    fn start(&mut self) -> Option<Write> {
        loop {
            match self.schedule.next(self.now) {
                Next::Start(write) => return Some(write),
                Next::WaitUntil(end) => {
                    assert!(end > self.now);
                    self.now = end;
                }
                Next::Wait => return None,
            }
        }
    }

    fn finish(&mut self, write: Write, taken: Vec<bool>, failure: Option<Failure>) {
        let outcome = Outcome::Written {
            sent: Sent { taken, failure },
            notice: None,
            asked_pause: None,
        };
        self.schedule.finish(self.now, write, outcome);
    }

    /// Runs one write after the other until none is left, and counts them.
    fn drain(&mut self, target: impl Fn(&[String]) -> Option<Failure>) -> usize {
        let mut writes = 0;
        while let Some(write) = self.start() {
            let payloads = payloads(&write);
            let failure = target(&payloads);
            self.finish(write, vec![failure.is_none(); payloads.len()], failure);
            writes += 1;
        }
        writes
    }
}

fn payloads(write: &Write) -> Vec<String> {
    let records = write.parts.iter().flat_map(|part| &part.records);
    records
        .map(|record| String::from_utf8_lossy(&record.message.payload).into_owned())
        .collect()
}

fn shares(write: &Write) -> Vec<usize> {
    write.parts.iter().map(|part| part.records.len()).collect()
}

fn is_delivered(pending: &mut Pending) -> bool {
    let sent = pending.reply.try_recv().unwrap().sent;
    sent.failure.is_none() && !sent.taken.is_empty() && !sent.taken.contains(&false)
}

#[test]
fn a_flood_gets_only_the_room_that_the_others_leave() {
    let mut run = Run::new();
    let _pending = [500, 2, 500, 10].map(|messages| run.add(&vec!["x"; messages]));
    assert_eq!(shares(&run.start().unwrap()), [44, 2, 44, 10]);
}

#[test]
fn a_part_for_another_table_or_with_a_large_message_is_next() {
    let (mut run, large) = (Run::new(), "x".repeat(20_000));
    let _pending = [
        run.add(&["1"]),
        run.add_for("other", Kind::Shared(None), &["2"]),
        run.add(&[&large, "3"]),
        run.add(&["4"]),
    ];
    let writes: Vec<_> = std::iter::from_fn(|| run.start()).collect();
    let written: Vec<_> = writes.iter().map(payloads).collect();
    assert_eq!(written, [vec!["1", "4"], vec!["2"], vec![&large]]);
}

#[test]
fn parts_gather_while_a_write_runs() {
    let mut run = Run::new();
    let _first = run.add(&["1"]);
    let running = run.start().unwrap();
    let _later = [run.add(&["2"]), run.add(&["3"])];
    assert!(matches!(run.schedule.next(run.now), Next::WaitUntil(_)));
    run.finish(running, vec![true], None);
    assert!(matches!(run.schedule.next(run.now), Next::Start(write) if shares(&write) == [1, 1]));
}

#[test]
fn only_the_consumer_of_a_bad_message_hears_of_it_and_only_of_its_own() {
    let mut run = Run::new();
    let mut pending: Vec<_> = (0..64)
        .map(|index| run.add(&[if index == 37 { "bad" } else { "secret" }]))
        .collect();
    let writes = run.drain(|payloads| {
        let failure = Failure::new(Cause::Content, "rejected").with_response(payloads.join(" "));
        payloads.iter().any(|one| one == "bad").then_some(failure)
    });
    assert_eq!(writes, 1 + 3 * SPLIT_INTO);
    let mut culprit = pending.remove(37);
    let reply = culprit.reply.try_recv().unwrap();
    assert_eq!(reply.blame, Blame::Own);
    assert_eq!(reply.sent.failure.unwrap().response.unwrap(), "bad");
    assert!(pending.iter_mut().all(is_delivered));
    assert_eq!(pending[0].setback.get().unwrap(), "rejected");
    assert_eq!(run.schedule.size.get(), BOUNDS.messages);
}

#[test]
fn writes_shrink_to_what_a_firewall_takes() {
    let mut run = Run::new();
    let firewall = |payloads: &[String]| {
        (payloads.len() > 30).then(|| Failure::new(Cause::Content, "too large"))
    };
    let mut pending: Vec<_> = (0..100).map(|_| run.add(&["x"])).collect();
    run.drain(firewall);
    assert!(pending.iter_mut().all(is_delivered));
    let _pending: Vec<_> = (0..100).map(|_| run.add(&["x"])).collect();
    assert_eq!(run.start().unwrap().parts.len(), 50);
}

#[test]
fn failing_consumers_leave_half_of_the_connections() {
    let mut run = Run::new();
    let _failing: Vec<_> = (0..9)
        .map(|_| run.add_for("t", Kind::Alone, &["bad"]))
        .collect();
    assert_eq!(std::iter::from_fn(|| run.start()).count(), 2);
    let _good = run.add(&["good"]);
    assert_eq!(payloads(&run.start().unwrap()), ["good"]);
}

#[test]
fn a_healthy_tenant_waits_for_no_crowd_of_failing_ones() {
    let mut run = Run::new();
    let _failing: Vec<_> = (0..1_000)
        .map(|_| run.add_for("t", Kind::Alone, &["bad"]))
        .collect();
    let began = run.now;
    for _ in 0..100 {
        let write = run.start().unwrap();
        run.finish(
            write,
            vec![false],
            Some(Failure::new(Cause::Unknown, "500")),
        );
    }
    assert!(run.now > began + Duration::from_secs(8));
    let (_good, arrived) = (run.add(&["good"]), run.now);
    assert_eq!(payloads(&run.start().unwrap()), ["good"]);
    assert!(run.now <= arrived + Duration::from_millis(100));
}

#[test]
fn a_refused_further_connection_is_no_error_but_the_last_one_is_everybodys() {
    let mut run = Run::new();
    let mut pending = [
        run.add(&["1"]),
        run.add_for("other", Kind::Shared(None), &["2"]),
    ];
    let (first, second) = (run.start().unwrap(), run.start().unwrap());
    let refused = |others| Outcome::NotConnected {
        failure: Failure::unreached("too many connections"),
        others,
    };
    run.schedule.finish(run.now, second, refused(1));
    assert!(run.start().is_none());
    run.finish(first, vec![true], None);
    assert_eq!(run.drain(|_| None), 1);
    assert!(pending.iter_mut().all(is_delivered));

    let pending = [run.add(&["1"]), run.add_for("t", Kind::Probe, &[])];
    let only = run.start().unwrap();
    run.schedule.finish(run.now, only, refused(0));
    for mut one in pending {
        let reply = one.reply.try_recv().unwrap();
        assert!(reply.sent.failure.is_some() && reply.blame == Blame::Unknown);
    }
}

#[test]
fn all_consumers_wait_for_a_retry_after_only_if_it_is_not_about_one_tenant() {
    let pause = Duration::from_secs(20);
    for (throttled, waits) in [(1, false), (16, true)] {
        let mut run = Run::new();
        let payload = |index| if index < throttled { "busy" } else { "ok" };
        let _pending: Vec<_> = (0..16).map(|index| run.add(&[payload(index)])).collect();
        let began = run.now;
        run.drain(|payloads| {
            payloads
                .contains(&"busy".to_owned())
                .then(|| too_many(pause))
        });
        assert_eq!(run.now >= began + pause, waits);
    }
}

fn too_many(pause: Duration) -> Failure {
    Failure {
        retry_after: Some(pause),
        ..Failure::new(Cause::Busy, "429")
    }
}

/// One tenant, which publishes once a second.
struct Tenant {
    standing: Standing,
    pending: Option<Pending>,
    /// When its oldest waiting message was published.
    oldest: Instant,
    resumes_at: Instant,
    /// The longest that a message has waited, in the second half of the run.
    worst_delay: Duration,
}

/// Runs tenants for four minutes against a target that says how long a write takes and how it ends. A payload is its tenant's index.
fn worst_delays(
    (tenants, standing): (u8, Standing),
    mut target: impl FnMut(Duration, &[String]) -> (Duration, Option<Failure>),
) -> Vec<Duration> {
    let (mut run, second) = (Run::new(), Duration::from_secs(1));
    let (start, mut running) = (run.now, Vec::new());
    let tenant = |index| Tenant {
        standing,
        pending: None,
        oldest: start + second * u32::from(index) / u32::from(tenants),
        resumes_at: start,
        worst_delay: Duration::ZERO,
    };
    let mut all: Vec<Tenant> = (0..tenants).map(tenant).collect();
    while run.now < start + second * 240 {
        run.now += Duration::from_millis(10);
        let now = run.now;
        for (_, write, failure) in running.extract_if(.., |(end, _, _)| *end <= now) {
            let taken = vec![Option::<Failure>::is_none(&failure); payloads(&write).len()];
            run.finish(write, taken, failure);
        }
        for (index, tenant) in (0..).zip(&mut all) {
            if now >= start + second * 120 {
                tenant.worst_delay = tenant.worst_delay.max(now - tenant.oldest.min(now));
            }
            tenant.step(index, &mut run);
        }
        while let Next::Start(write) = run.schedule.next(now) {
            let (took, failure) = target(now - start, &payloads(&write));
            running.push((now + took, write, failure));
        }
    }
    all.iter().map(|tenant| tenant.worst_delay).collect()
}

impl Tenant {
    fn step(&mut self, index: u8, run: &mut Run) {
        let now = run.now;
        if let Some(Ok(reply)) = self.pending.as_mut().map(|it| it.reply.try_recv()) {
            (self.pending, self.standing) = (None, self.standing.after(reply.blame, now));
            match reply.sent.failure {
                Some(failure) => self.resumes_at = now + failure.retry_after.unwrap(),
                None => self.oldest += Duration::from_secs(reply.sent.taken.len() as u64),
            }
        }
        if self.pending.is_none() && now >= self.oldest.max(self.resumes_at) {
            let waiting = 0..=(now - self.oldest).as_secs();
            let records = waiting.map(|_| record("", "a", index.to_string().as_bytes()));
            let mut assignment = assignment(&json!({"http": {"url": "https://example.com"}}));
            assignment.tenant = TenantId::from_bytes([index; 16]);
            let (part, pending) = Part::new(
                self.standing.kind(now),
                records.collect(),
                Arc::new(assignment),
            );
            run.schedule.add(now, part);
            self.pending = Some(pending);
        }
    }
}

const QUICK: Duration = Duration::from_millis(100);

#[track_caller]
fn assert_within(seconds: u64, delays: &[Duration]) {
    let bound = Duration::from_secs(seconds);
    assert!(delays.iter().all(|delay| *delay < bound), "{delays:?}");
}

/// After an outage, all tenants begin isolated.
#[test]
fn tenants_keep_sharing_requests_under_a_rate_limit_for_all() {
    for standing in [Standing::Good, Standing::Isolated] {
        let mut requests = HashMap::new();
        let delays = worst_delays((20, standing), |time, _| {
            let count = requests.entry(time.as_secs()).or_insert(0);
            *count += 1;
            (
                QUICK,
                (*count > 2).then(|| too_many(Duration::from_secs(1))),
            )
        });
        assert_within(5, &delays);
    }
}

#[test]
fn a_rate_limit_for_one_tenant_delays_no_other() {
    let delays = worst_delays((20, Standing::Good), |_, payloads| {
        let is_hit = payloads.contains(&"0".to_owned());
        (QUICK, is_hit.then(|| too_many(Duration::from_secs(20))))
    });
    assert_within(1, &delays[1..]);
}

#[test]
fn a_tenant_whose_rows_are_slow_delays_no_other() {
    let delays = worst_delays((20, Standing::Good), |_, payloads| {
        let slow_rows = payloads.iter().filter(|payload| *payload == "0").count();
        (
            QUICK + Duration::from_millis(1_500 * slow_rows as u64),
            None,
        )
    });
    assert_within(1, &delays[1..]);
}

#[test]
fn tenants_keep_sharing_writes_to_a_target_that_is_slow_for_all() {
    let delays = worst_delays((20, Standing::Good), |_, _| (Duration::from_secs(2), None));
    assert_within(7, &delays);
}

#[test]
fn tenants_share_writes_to_a_slow_target_again_after_its_outage() {
    let delays = worst_delays((30, Standing::Good), |time, _| match time.as_secs() {
        30..45 => {
            let failure = Failure {
                retry_after: Some(Duration::from_secs(1)),
                ..Failure::unreached("502")
            };
            (Duration::from_millis(10), Some(failure))
        }
        _ => (Duration::from_millis(1_100), None),
    });
    assert_within(7, &delays);
}

#[test]
fn what_kafka_has_taken_of_a_failed_write_is_not_written_again() {
    let mut run = Run::new();
    let [mut whole, mut half, _none] =
        [["1", "2"], ["3", "4"], ["5", "6"]].map(|two| run.add(&two));
    let write = run.start().unwrap();
    let taken = vec![true, true, false, true, false, false];
    run.finish(write, taken, Some(Failure::unreached("no leader")));
    assert!(is_delivered(&mut whole));
    let sent = half.reply.try_recv().unwrap().sent;
    assert_eq!((sent.taken, sent.failure), (vec![false, true], None));
    assert_eq!(payloads(&run.start().unwrap()), ["5", "6"]);
}

#[test]
fn the_part_of_a_stopped_consumer_is_not_written() {
    let mut run = Run::new();
    drop([run.add(&["1"]), run.add_for("t", Kind::Alone, &["2"])]);
    let _kept = run.add(&["3"]);
    drop(run.add(&["4"]));
    assert_eq!(payloads(&run.start().unwrap()), ["3"]);
    assert!(run.start().is_none());
}
