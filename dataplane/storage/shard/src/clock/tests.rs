//! The rules for the time, and one clock through its starts.

use proptest::prelude::*;

use super::rules::*;
use super::*;

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
/// The time at which the cluster stopped.
const STOPPED: u64 = 1_000 * HOUR;
const NOW: u64 = STOPPED + 24 * HOUR;

const fn estimate(time_ms: u64) -> Estimate {
    Estimate {
        time_ms,
        stored_ms: STOPPED,
    }
}

const fn sample(date_ms: u64, time: MemberTime) -> Sample {
    Sample {
        reading: Reading { date_ms, time },
        age_min_ms: 0,
        age_max_ms: 0,
    }
}

const fn starting(time_ms: u64) -> Sample {
    sample(time_ms, MemberTime::Starting(estimate(time_ms)))
}

const fn running(time_ms: u64) -> Sample {
    sample(time_ms, MemberTime::Running(time_ms))
}

fn round(members: usize, samples: &[Sample]) -> Round {
    Round {
        members,
        samples: samples.to_vec(),
        rounds_in_need: 0,
    }
}

fn in_need(rounds_in_need: u32, round: Round) -> Round {
    Round {
        rounds_in_need,
        ..round
    }
}

fn first(own_ms: u64, round: &Round) -> Option<u64> {
    first_time(estimate(own_ms), round).map(FirstTime::time_ms)
}

#[test]
fn a_node_that_restarts_or_joins_takes_the_time_of_those_that_run() {
    for own_ms in [0, NOW - HOUR, NOW, NOW + HOUR, u64::MAX] {
        assert_eq!(first(own_ms, &round(3, &[running(NOW); 2])), Some(NOW));
        assert_eq!(first(own_ms, &round(2, &[running(NOW)])), Some(NOW));
        // Also if another node starts with the same wrong clock.
        assert_eq!(
            first(own_ms, &round(3, &[running(NOW), starting(own_ms)])),
            Some(NOW)
        );
    }
}

#[test]
fn a_slow_response_never_puts_a_clock_ahead() {
    let slow = Sample {
        age_min_ms: 10,
        age_max_ms: 900,
        ..running(NOW)
    };
    let slow = round(3, &[slow]);
    assert_eq!(first(NOW + HOUR, &slow), Some(NOW + 10));
    assert_eq!(first(NOW + 400, &slow), Some(NOW + 400));
    assert_eq!(corrected_time(NOW + 400, estimate(NOW + HOUR), &slow), None);
}

#[test]
fn the_first_node_to_come_up_waits_for_the_others_until_it_needs_the_time() {
    assert_eq!(first(NOW + HOUR, &round(3, &[])), None);
    let two = round(3, &[starting(NOW)]);
    assert_eq!(first(NOW + HOUR, &two), None);
    assert_eq!(first(NOW + HOUR, &in_need(1, two)), Some(NOW));
    assert_eq!(
        first(NOW, &in_need(ROUNDS_FOR_MAJORITY - 1, round(2, &[]))),
        None
    );
    assert_eq!(
        first(NOW, &in_need(ROUNDS_FOR_MAJORITY, round(2, &[]))),
        Some(STOPPED)
    );
}

#[test]
fn an_estimate_before_what_is_stored_has_no_vote() {
    let soon = STOPPED + MINUTE;
    assert_eq!(
        first(soon, &round(2, &[starting(STOPPED - HOUR)])),
        Some(soon)
    );
    assert_eq!(
        first(NOW, &round(2, &[starting(STOPPED - HOUR)])),
        Some(STOPPED)
    );
}

#[test]
fn new_nodes_have_a_vote_only_in_a_new_cluster() {
    let new = |time_ms| Estimate {
        time_ms,
        stored_ms: 0,
    };
    let others = round(3, &[sample(NOW, MemberTime::Starting(new(NOW))); 2]);
    assert_eq!(first(STOPPED + MINUTE, &others), Some(STOPPED + MINUTE));
    assert_eq!(
        first_time(new(NOW + HOUR), &others),
        Some(FirstTime::Known(NOW))
    );
    assert_eq!(
        first_time(new(NOW), &round(1, &[])),
        Some(FirstTime::Known(NOW))
    );
}

#[test]
fn a_node_that_is_alone_counts_only_a_short_outage() {
    let alone = |own_ms| first_time(estimate(own_ms), &round(1, &[])).unwrap();
    let (stored_ms, longest) = (STOPPED, STOPPED + UNCONFIRMED_OUTAGE_MAX_MS);
    assert_eq!(alone(longest), FirstTime::Known(longest));
    let outage_ms = UNCONFIRMED_OUTAGE_MAX_MS + 1;
    assert_eq!(
        alone(longest + 1),
        FirstTime::OutageUncounted {
            stored_ms,
            outage_ms
        }
    );
    assert_eq!(alone(STOPPED - 1), FirstTime::Known(STOPPED));
    assert_eq!(
        alone(STOPPED - HOUR),
        FirstTime::ClockSetBack {
            stored_ms,
            behind_ms: HOUR
        }
    );
}

#[test]
fn a_running_clock_follows_a_majority_or_two_machines() {
    let corrected = |now_ms, own_ms, samples: &[Sample]| {
        corrected_time(now_ms, estimate(own_ms), &round(3, samples))
    };
    assert_eq!(corrected(NOW - HOUR, 0, &[running(NOW); 2]), Some(NOW));
    assert_eq!(
        corrected(NOW + HOUR, NOW + HOUR, &[running(NOW); 2]),
        Some(NOW)
    );
    // This machine was suspended, and one member is down.
    assert_eq!(corrected(NOW - HOUR, NOW, &[running(NOW)]), Some(NOW));
    assert_eq!(corrected(NOW, NOW, &[running(NOW - HOUR)]), None);
    assert_eq!(corrected(NOW, NOW, &[running(NOW + HOUR)]), None);
}

#[test]
fn beside_members_that_cannot_tell_the_time_their_batches_confirm_it() {
    let silent = in_need(ROUNDS_FOR_MAJORITY, round(3, &[]));
    assert_eq!(first(NOW + HOUR, &silent), Some(STOPPED));
    let own = |time_ms, stored_ms| Estimate { time_ms, stored_ms };
    assert_eq!(
        corrected_time(STOPPED, own(NOW + HOUR, NOW), &silent),
        Some(NOW)
    );
    assert_eq!(corrected_time(NOW, own(NOW, NOW + HOUR), &silent), None);
}

proptest! {
    #[test]
    fn one_wrong_clock_of_three_or_more_changes_no_time_and_no_date(members in 3_usize..8, wrong_ms in 0..u64::MAX / 2) {
        let with = |one: Sample, rest: Sample| round(members, &[vec![one], vec![rest; members - 2]].concat());
        let own_is_wrong = with(starting(NOW), starting(NOW));
        let other_is_wrong = with(starting(wrong_ms), starting(NOW));
        prop_assert_eq!(first(wrong_ms, &own_is_wrong), Some(NOW));
        prop_assert_eq!(first(NOW, &other_is_wrong), Some(NOW));
        prop_assert_eq!(majority_date(wrong_ms, &own_is_wrong), Some(NOW));
        prop_assert_eq!(difference_ms(wrong_ms, &own_is_wrong), Some(ahead_ms(wrong_ms, NOW)));
        prop_assert_eq!(difference_ms(NOW, &other_is_wrong), Some(0));
        let one_runs_wrong = with(running(wrong_ms), running(NOW));
        prop_assert_eq!(first(NOW, &one_runs_wrong), Some(NOW));
        prop_assert_eq!(corrected_time(NOW, estimate(NOW), &one_runs_wrong), None);
    }

    #[test]
    fn of_two_clocks_the_wrong_one_never_puts_the_time_ahead_or_back(members in 2_usize..8, wrong_ms: u64) {
        for (own_ms, other_ms) in [(NOW, wrong_ms), (wrong_ms, NOW)] {
            let two = in_need(ROUNDS_FOR_MAJORITY, round(members, &[starting(other_ms)]));
            prop_assert!((STOPPED..=NOW).contains(&first(own_ms, &two).unwrap()));
        }
    }
}

/// A machine whose clock runs with tokio's, and can be set.
struct Machine {
    began: Instant,
    began_ms: Arc<AtomicU64>,
}

impl Machine {
    fn at(date_ms: u64) -> Self {
        Self {
            began: Instant::now(),
            began_ms: Arc::new(AtomicU64::new(date_ms)),
        }
    }

    fn set(&self, date_ms: u64) {
        self.began_ms
            .store(date_ms - millis(self.began.elapsed()), Ordering::Relaxed);
    }

    fn start(&self, saved: SavedClock, round: &Round) -> ClusterClock {
        let (began, began_ms) = (self.began, Arc::clone(&self.began_ms));
        let system = move || began_ms.load(Ordering::Relaxed) + millis(began.elapsed());
        let clock = ClusterClock::new(Arc::new(system), saved);
        clock.note_stored(0);
        clock.handle_round(round, Instant::now());
        clock
    }
}

async fn pass(time_ms: u64) {
    tokio::time::advance(Duration::from_millis(time_ms)).await;
}

#[tokio::test(start_paused = true)]
async fn a_system_clock_that_is_set_changes_the_date_and_no_duration_not_even_over_a_restart() {
    for set_ms in [HOUR, STOPPED - HOUR, STOPPED + HOUR] {
        let (machine, alone) = (Machine::at(STOPPED), round(1, &[]));
        let clock = machine.start(SavedClock::default(), &alone);
        machine.set(set_ms);
        pass(3_000).await;
        assert_eq!(
            (clock.now_ms(), clock.date_ms()),
            (STOPPED + 3_000, set_ms + 3_000)
        );
        let saved = clock.to_save();
        pass(MINUTE).await;
        assert_eq!(machine.start(saved, &alone).now_ms(), STOPPED + 63_000);
    }
}

#[tokio::test(start_paused = true)]
async fn a_start_alone_with_a_fast_clock_never_shortens_anything_and_leaves_no_trace() {
    let (machine, alone) = (Machine::at(STOPPED), round(1, &[]));
    let saved = machine.start(SavedClock::default(), &alone).to_save();
    machine.set(STOPPED + 3 * HOUR);
    let clock = machine.start(saved, &alone);
    assert_eq!(
        (clock.now_ms(), clock.status().uncounted_ms),
        (STOPPED, 3 * HOUR)
    );
    // The time goes on, so everything still expires.
    pass(HOUR).await;
    clock.handle_round(&alone, Instant::now());
    assert_eq!(clock.now_ms(), STOPPED + HOUR);
    let saved = clock.to_save();
    machine.set(STOPPED + HOUR);
    let expected = SavedClock {
        ahead_ms: 0,
        time_ms: STOPPED + HOUR,
    };
    assert_eq!(machine.start(saved, &alone).to_save(), expected);
}

#[tokio::test(start_paused = true)]
async fn a_clock_that_is_not_set_stands_still_and_saves_nothing_new() {
    let saved = SavedClock {
        ahead_ms: 7,
        time_ms: STOPPED,
    };
    let clock = Machine::at(NOW).start(saved, &round(3, &[]));
    pass(HOUR).await;
    assert_eq!((clock.now_ms(), clock.to_save()), (STOPPED, saved));
}

#[tokio::test(start_paused = true)]
async fn a_new_node_begins_at_the_date_also_if_its_stores_have_proposed_while_they_opened() {
    let clock = ClusterClock::new(Arc::new(|| NOW), SavedClock::default());
    pass(1_000).await;
    clock.note_stored(clock.now_ms());
    clock.handle_round(&round(1, &[]), Instant::now());
    assert_eq!((clock.now_ms(), clock.status().uncounted_ms), (NOW, 0));
}

#[tokio::test(start_paused = true)]
async fn a_clock_that_is_ahead_of_the_majority_stands_still_and_does_not_go_back() {
    let clock = Machine::at(NOW).start(SavedClock::default(), &round(1, &[]));
    clock.handle_round(&round(3, &[running(NOW - 2_000); 2]), Instant::now());
    for expected in [NOW, NOW, NOW + 1_000] {
        pass(1_000).await;
        assert_eq!(clock.now_ms(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wrong_clock_is_shown_until_it_is_corrected_and_the_majority_has_the_date() {
    let (machine, others) = (Machine::at(NOW + HOUR), round(3, &[running(NOW); 2]));
    let clock = machine.start(SavedClock::default(), &others);
    let after = |date_ms, round: &Round| {
        machine.set(date_ms);
        clock.handle_round(round, Instant::now());
        assert_eq!((clock.now_ms(), clock.date_ms()), (NOW, NOW));
        (clock.status().difference_ms, clock.status().is_wrong)
    };
    assert_eq!(after(NOW + HOUR, &others), (3_600_000, true));
    assert_eq!(after(NOW + HOUR, &round(3, &[])), (3_600_000, true));
    assert_eq!(
        after(NOW + HOUR, &round(3, &[running(NOW)])),
        (3_600_000, true)
    );
    assert_eq!(after(NOW - 4_000, &others), (-4_000, true));
    let problem = "this machine's clock is 4 s behind those of the other members";
    assert_eq!(clock.status().problem().as_deref(), Some(problem));
    assert_eq!(after(NOW, &others), (0, false));
    assert_eq!(clock.status().problem(), None);
    assert_eq!(after(NOW - 4_000, &others), (-4_000, false));
}
