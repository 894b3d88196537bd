//! The rule against simulated targets that fail, throttle and refuse.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::*;
use crate::targets::fixtures::record;

const WINDOW: usize = 512;
const ROUND_TRIP: Duration = Duration::from_millis(20);
const HOUR: Duration = Duration::from_hours(1);
const CAUSES: [Cause; 6] = [
    Cause::Content,
    Cause::Unknown,
    Cause::Slow,
    Cause::Busy,
    Cause::OverRate,
    Cause::Unreached,
];

const fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn failure(cause: Cause) -> Failure {
    Failure::new(cause, format!("{cause:?}"))
}

#[derive(Debug, Clone, Default)]
struct Published {
    at: Duration,
    publisher: u8,
    /// How the target refuses it.
    poison: Option<Cause>,
}

fn burst(count: usize, publisher: u8, poison: Option<Cause>) -> Vec<Published> {
    let message = Published {
        at: Duration::ZERO,
        publisher,
        poison,
    };
    vec![message; count]
}

#[derive(Debug, Clone)]
struct Outage {
    during: Range<Duration>,
    cause: Cause,
    passes_probes: bool,
}

#[derive(Debug, Clone, Default)]
struct Target {
    outages: Vec<Outage>,
    /// It refuses larger batches like a firewall.
    batch_max: Option<usize>,
    /// It takes the first messages of each second.
    per_second: Option<usize>,
    refuses_probes: bool,
}

/// Messages are named by their positions.
#[derive(Debug, Default)]
struct Run {
    published: Vec<Published>,
    target: Target,
    now: Duration,
    waiting: Vec<Waiting>,
    received: usize,
    /// A second, and how many messages the target has taken in it.
    taken_in: (u64, usize),
    delivered: Vec<usize>,
    dead: Vec<usize>,
    writes: usize,
    failed_writes: usize,
    back_offs: usize,
}

impl Run {
    fn of(published: Vec<Published>, target: Target, limit: Duration) -> Self {
        Self::with(Rule::new(256), published, target, limit)
    }

    fn with(mut rule: Rule, published: Vec<Published>, target: Target, limit: Duration) -> Self {
        let start = Instant::now();
        let mut run = Self {
            published,
            target,
            ..Self::default()
        };
        while run.now < limit && run.delivered.len() + run.dead.len() < run.published.len() {
            let is_full = run.receive();
            if run.waiting.is_empty() {
                run.now = run.published[run.received].at;
                continue;
            }
            match rule.next(start + run.now, &mut run.waiting, is_full) {
                Step::Write(range) => {
                    let written = run.write(start, range);
                    rule.note_write(start + run.now, written, &mut run.waiting);
                }
                Step::Probe => rule.note_probe(run.probe().map(failure).as_ref()),
                Step::SetAside(_) => run.dead.push(position(&run.waiting.remove(0))),
                Step::BackOff(pause, _) => {
                    (run.now, run.back_offs) = (run.now + pause, run.back_offs + 1);
                }
                Step::Throttle(pause) => run.now += pause,
            }
        }
        let mut all: Vec<usize> = run.waiting.iter().map(position).collect();
        all.extend(run.delivered.iter().chain(&run.dead));
        all.sort_unstable();
        assert!(
            all.into_iter().eq(0..run.received),
            "each message is in one place"
        );
        run
    }

    /// Returns whether the window is full.
    fn receive(&mut self) -> bool {
        let end = self.waiting.first().map_or(self.received, position) + WINDOW;
        while self.received < end
            && let Some(next) = self.published.get(self.received)
            && next.at <= self.now
        {
            let mut record = record("", &format!("topic/{}", next.publisher), b"");
            record.client_id = Some(next.publisher.to_string());
            self.waiting
                .push(Waiting::new(record, self.received as u64));
            self.received += 1;
        }
        self.received == end
    }

    fn outage(&self) -> Option<&Outage> {
        let mut outages = self.target.outages.iter();
        outages.find(|outage| outage.during.contains(&self.now))
    }

    fn probe(&mut self) -> Option<Cause> {
        let outage = self.outage().filter(|outage| !outage.passes_probes);
        let cause = outage.map(|outage| outage.cause);
        self.now += ROUND_TRIP;
        cause.or_else(|| self.target.refuses_probes.then_some(Cause::Content))
    }

    fn write(&mut self, start: Instant, range: Range<usize>) -> Written {
        let (began, messages) = (start + self.now, range.len());
        let is_too_large = self.target.batch_max.is_some_and(|max| messages > max);
        let poison = |one: &Waiting| self.published[position(one)].poison;
        let refusal = (self.outage().map(|outage| outage.cause))
            .or_else(|| is_too_large.then_some(Cause::Unknown))
            .or_else(|| self.waiting[range.clone()].iter().find_map(poison));
        if self.taken_in.0 != self.now.as_secs() {
            self.taken_in = (self.now.as_secs(), 0);
        }
        let room = self.target.per_second.unwrap_or(usize::MAX) - self.taken_in.1;
        let taken = if refusal.is_some() {
            0
        } else {
            messages.min(room)
        };
        self.taken_in.1 += taken;
        let settled = self.waiting.drain(range.start..range.start + taken);
        self.delivered.extend(settled.map(|one| position(&one)));
        let cause = refusal.or_else(|| (taken < messages).then_some(Cause::OverRate));
        self.writes += 1;
        self.failed_writes += usize::from(cause.is_some());
        self.now += if cause == Some(Cause::Slow) {
            seconds(15)
        } else {
            ROUND_TRIP
        };
        Written {
            began,
            messages,
            taken,
            failure: cause.map(failure),
        }
    }

    fn good(&self) -> BTreeSet<usize> {
        let is_good = |at: &usize| self.published[*at].poison.is_none();
        (0..self.published.len()).filter(is_good).collect()
    }

    /// How many messages arrived before an earlier one of their publisher.
    fn overtakers(&self) -> usize {
        let mut earliest_later = [usize::MAX; 256];
        let overtakes = |at: &&usize| {
            let earliest = &mut earliest_later[usize::from(self.published[**at].publisher)];
            *earliest = (*earliest).min(**at);
            *earliest < **at
        };
        self.delivered.iter().rev().filter(overtakes).count()
    }

    #[track_caller]
    fn assert_good_ones_are_delivered(&self) {
        let delivered: BTreeSet<usize> = self.delivered.iter().copied().collect();
        assert!(
            delivered == self.good(),
            "{} are delivered",
            delivered.len()
        );
    }
}

fn position(waiting: &Waiting) -> usize {
    usize::try_from(waiting.number).unwrap()
}

/// Up to 700 messages of one to five publishers, at once or over some minutes.
fn traffic(poison: BoxedStrategy<Option<Cause>>) -> impl Strategy<Value = Vec<Published>> {
    let messages = prop::collection::vec((any::<u8>(), poison), 1..700);
    let gaps_ms = prop::sample::select(&[0_u64, 50, 1_000][..]);
    (messages, 1..6_u8, gaps_ms).prop_map(|(messages, publishers, gap_ms)| {
        let published = messages
            .into_iter()
            .zip(0..)
            .map(|((publisher, poison), at)| Published {
                at: Duration::from_millis(at * gap_ms),
                publisher: publisher % publishers,
                poison,
            });
        published.collect()
    })
}

/// A wrong secret fails every probe. A service without its database may pass them, but does not blame the content.
fn outages() -> impl Strategy<Value = Vec<Outage>> {
    let one = (
        1_000..60_000_u64,
        1..1_200_000_u64,
        prop::sample::select(&CAUSES[..]),
        any::<bool>(),
    );
    prop::collection::vec(one, 0..4).prop_map(|all| {
        let mut end = Duration::ZERO;
        let outages = all
            .into_iter()
            .map(|(gap_ms, length_ms, cause, passes_probes)| {
                let start = end + Duration::from_millis(gap_ms);
                end = start + Duration::from_millis(length_ms);
                Outage {
                    during: start..end,
                    cause,
                    passes_probes: passes_probes
                        && !matches!(cause, Cause::Content | Cause::Unreached),
                }
            });
        outages.collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn outages_and_limits_only_delay(
        published in traffic(Just(None).boxed()),
        outages in outages(),
        batch_max in prop::option::of(1..100_usize),
        per_second in prop::option::of(1..200_usize),
        refuses_probes in any::<bool>(),
    ) {
        let overtakers_max = outages.len();
        let run = Run::of(published, Target { outages, batch_max, per_second, refuses_probes }, 3 * HOUR);
        prop_assert_eq!(&run.dead, &[0; 0]);
        run.assert_good_ones_are_delivered();
        prop_assert!(run.overtakers() <= overtakers_max);
    }

    #[test]
    fn bad_messages_hold_up_no_good_one(
        published in prop::sample::select(&CAUSES[..5])
            .prop_flat_map(|cause| traffic(prop::option::weighted(0.05, Just(cause)).boxed())),
        refuses_probes in any::<bool>(),
    ) {
        let run = Run::of(published, Target { refuses_probes, ..Target::default() }, 6 * HOUR);
        run.assert_good_ones_are_delivered();
        prop_assert_eq!(run.overtakers(), 0);
    }
}

#[test]
fn a_lone_message_is_set_aside_only_if_the_error_blames_its_content() {
    for cause in CAUSES {
        let run = Run::of(burst(1, 0, Some(cause)), Target::default(), HOUR);
        assert_eq!(
            run.dead.len(),
            usize::from(cause == Cause::Content),
            "{cause:?}"
        );
        assert!(
            run.writes < 300,
            "{cause:?} is repeated {} times",
            run.writes
        );
    }
}

#[test]
fn a_device_that_fills_the_window_with_bad_messages_holds_up_nobody() {
    for cause in [Cause::Content, Cause::Unknown] {
        let published = [
            burst(1, 1, None),
            burst(2_000, 0, Some(cause)),
            burst(10, 1, None),
        ];
        let run = Run::of(published.concat(), Target::default(), 3 * HOUR);
        run.assert_good_ones_are_delivered();
    }
    // A worker that has just started has seen no other publisher.
    let published = [burst(2_000, 0, Some(Cause::Content)), burst(10, 1, None)];
    Run::of(published.concat(), Target::default(), HOUR).assert_good_ones_are_delivered();
}

#[test]
fn a_target_that_rejects_all_content_gets_a_bounded_number_of_dead_letters() {
    let run = Run::of(burst(400, 0, Some(Cause::Content)), Target::default(), HOUR);
    assert_eq!(run.dead.len(), 100);
}

#[test]
fn a_service_that_passes_probes_without_its_database_causes_no_dead_letter() {
    let outages = vec![Outage {
        during: seconds(1)..HOUR,
        cause: Cause::Unknown,
        passes_probes: true,
    }];
    let published = (0..2_000).map(|at| Published {
        at: seconds(at),
        publisher: u8::from(at % 100 == 0),
        poison: None,
    });
    let target = Target {
        outages,
        ..Target::default()
    };
    Run::of(published.collect(), target, 2 * HOUR).assert_good_ones_are_delivered();
}

#[test]
fn batches_find_the_size_and_the_rate_of_the_target() {
    let firewall = Target {
        batch_max: Some(40),
        ..Target::default()
    };
    let run = Run::of(burst(10_000, 0, None), firewall, HOUR);
    assert!(
        run.writes < 400 && run.back_offs == 0,
        "{} writes",
        run.writes
    );

    let limited = Target {
        per_second: Some(100),
        ..Target::default()
    };
    let run = Run::of(burst(10_000, 0, None), limited, HOUR);
    assert!(run.now < seconds(115), "{:?}", run.now);
    assert!(
        run.failed_writes < 10 && run.back_offs == 0,
        "{} failed",
        run.failed_writes
    );
}

#[test]
fn resent_dead_letters_that_fail_again_do_not_hold_up_the_backlog() {
    for cause in &CAUSES[..5] {
        let rule = Rule::for_dead_letters(256);
        let run = Run::with(rule, burst(150, 0, Some(*cause)), Target::default(), HOUR);
        assert_eq!(run.dead.len(), 150, "{cause:?}");
    }
}
