use proptest::prelude::*;
use tessera_tenancy::MeterSourceId;

use super::*;

const NOW: OffsetDateTime = datetime!(2028-03-02 10:07:30.5 UTC);

fn range(from: Option<OffsetDateTime>, step: Option<Step>) -> Result<TimeRange, TimeRangeError> {
    TimeRange::new((from, None), step, NOW)
}

fn seconds(time: OffsetDateTime) -> u64 {
    time.unix_timestamp().try_into().unwrap()
}

#[test]
fn a_range_has_the_shortest_step_that_fits_and_is_the_last_day_unless_given() {
    let expected = TimeRange {
        step: Step::FiveMinutes,
        from: datetime!(2028-03-01 10:10 UTC),
        to: datetime!(2028-03-02 10:10 UTC),
    };
    assert_eq!(range(None, None), Ok(expected));
    let month = range(None, Some(Step::Day)).unwrap();
    assert_eq!(month.series([], NOW).len(), 30);
    let steps =
        [2, 3, 41, 42].map(|days| range(Some(NOW - Duration::days(days)), None).unwrap().step);
    assert_eq!(
        steps,
        [Step::FiveMinutes, Step::Hour, Step::Hour, Step::Day]
    );
}

#[test]
fn times_of_any_zone_are_widened_to_whole_steps_in_utc() {
    let times = (
        Some(datetime!(2028-03-01 1:00 +5:30)),
        Some(datetime!(2028-03-01 19:00 -5)),
    );
    let range = TimeRange::new(times, Some(Step::Day), NOW).unwrap();
    assert_eq!(range.from, datetime!(2028-02-29 0:00 UTC));
    assert_eq!(range.to, datetime!(2028-03-02 0:00 UTC));
}

#[test]
fn a_range_that_cannot_be_answered_says_why() {
    let refusal = |from, step| range(Some(from), Some(step)).unwrap_err().to_string();
    assert!(range(Some(NOW - Duration::hours(999)), Some(Step::Hour)).is_ok());
    for (from, step, words) in [
        (
            NOW - Duration::hours(1_000),
            Step::Hour,
            "1001 steps of 1h, and at most 1000",
        ),
        (
            NOW - Duration::hours(50),
            Step::FiveMinutes,
            "5m are kept for 2 days",
        ),
        (NOW + Duration::SECOND, Step::Day, "before `to`"),
        (
            datetime!(0000-01-01 0:00 +23),
            Step::Day,
            "`from` must be in the years",
        ),
        (
            datetime!(9999-12-31 23:59 -23),
            Step::Day,
            "`from` must be in the years",
        ),
    ] {
        assert!(
            refusal(from, step).contains(words),
            "{}",
            refusal(from, step)
        );
    }
    let oldest = range(
        Some(NOW - Duration::days(2) - GRACE),
        Some(Step::FiveMinutes),
    );
    assert!(!oldest.unwrap().cover(NOW)[0].has_expired(NOW));
}

#[test]
fn a_long_range_is_covered_by_months_with_shorter_steps_at_its_start() {
    let range = range(Some(datetime!(2028-01-30 23:00 UTC)), Some(Step::Hour)).unwrap();
    let steps: Vec<_> = range.cover(NOW).iter().map(|period| period.step).collect();
    assert_eq!(steps, [Step::Hour, Step::Day, Step::Month, Step::Month]);
}

proptest! {
    #[test]
    fn the_cover_of_a_past_range_has_no_gap_and_no_overlap(
        step in prop::sample::select(vec![(Step::FiveMinutes, 1), (Step::Hour, 20), (Step::Day, 400)]),
        ends in 1_440_i64..2_000,
        lasts in 1_i64..880,
    ) {
        let (step, minutes) = step;
        let to = NOW - Duration::minutes(ends * minutes);
        let from = to - Duration::minutes(lasts * minutes);
        let range = TimeRange::new((Some(from), Some(to)), Some(step), NOW).unwrap();
        let mut end = range.from;
        for period in range.cover(NOW) {
            prop_assert_eq!(period.start, end);
            prop_assert!(period.step >= step && !period.has_expired(NOW));
            end = period.end();
        }
        prop_assert_eq!(end, range.to);
    }
}

#[test]
fn gaps_are_zero_but_stored_bytes_stay_until_midnight_or_now() {
    let row = |start, messages_in, stored_bytes_peak| {
        let meters = Meters {
            messages_in,
            stored_bytes_peak,
            ..Meters::default()
        };
        (start, meters)
    };
    let rows = [
        row(datetime!(2028-03-01 3:00 UTC), 1, 70),
        row(datetime!(2028-03-02 1:00 UTC), 2, 50),
        row(datetime!(2028-03-02 1:00 UTC), 3, 40),
    ];
    let times = (
        Some(datetime!(2028-03-01 23:00 UTC)),
        Some(datetime!(2028-03-02 4:00 UTC)),
    );
    let now = datetime!(2028-03-02 2:30 UTC);
    let range = TimeRange::new(times, Some(Step::Hour), now).unwrap();
    let points = range.series(rows, now).into_iter();
    let points: Vec<_> = points
        .map(|(_, of)| (of.messages_in, of.stored_bytes_peak))
        .collect();
    assert_eq!(points, [(0, 70), (0, 0), (5, 50), (0, 50), (0, 0)]);
}

#[test]
fn the_time_of_a_report_is_corrected_by_how_wrong_the_clock_of_its_node_is() {
    let counted = |start, sent_at| {
        let report = MeterReport {
            source: MeterSourceId::from_bytes([1; 16]),
            number: 1,
            start,
            sent_at,
            tenants: Vec::new(),
        };
        time_of(&report, NOW)
    };
    let start = datetime!(2028-02-10 8:00 UTC);
    let year = 365 * 86_400;
    assert_eq!(counted(seconds(start), seconds(NOW) - 100), start);
    assert_eq!(
        counted(seconds(start) + year, seconds(NOW) + year + 100),
        start
    );
    assert_eq!(counted(seconds(start) - year, seconds(NOW) - year), start);
    // The clock was set between the usage and its report.
    for (start, sent_at) in [
        (0, seconds(NOW)),
        (seconds(NOW) + 300, seconds(NOW)),
        (u64::MAX, 0),
        (0, u64::MAX),
    ] {
        assert_eq!(counted(start, sent_at), NOW);
    }
}
