//! The history of usage: its steps, how long each is kept, and which stored rows answer a request. All times are in UTC.

use std::collections::BTreeMap;
use std::ops::Range;

use tessera_tenancy::{MeterReport, Meters};
use time::macros::datetime;
use time::{Duration, OffsetDateTime, UtcOffset};

/// Points of one time series.
pub const POINTS_MAX: i64 = 1_000;
/// The largest value of a meter: every reader of JSON can hold it, and a thousand of them fit into 63 bits.
pub const METER_MAX: u64 = (1 << 53) - 1;
/// The times that a request may name. Steps around them can be computed without an overflow.
const VALID_TIMES: Range<OffsetDateTime> =
    datetime!(1971-01-01 0:00 UTC)..datetime!(9000-01-01 0:00 UTC);
/// A request may begin this much before what is kept, so that "the last two days" is valid by any caller's clock.
const GRACE: Duration = Duration::HOUR;
/// A report that claims to be older was made with a wrong clock.
const REPORT_AGE_MAX: Duration = Duration::days(400);

/// The length of time that one stored row covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// One window of the nodes' reports.
    FiveMinutes,
    /// An hour.
    Hour,
    /// A day.
    Day,
    /// A calendar month: for bills, and for sums over a long time. No time series has this step.
    Month,
}

impl Step {
    /// All of them, the shortest first.
    pub const ALL: [Self; 4] = [Self::FiveMinutes, Self::Hour, Self::Day, Self::Month];

    /// Its name in the API and in the database.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::FiveMinutes => "5m",
            Self::Hour => "1h",
            Self::Day => "1d",
            Self::Month => "1mo",
        }
    }

    /// The period of this length that contains `time`, which is in UTC.
    pub fn period_at(self, time: OffsetDateTime) -> Period {
        let of_day = time.unix_timestamp().rem_euclid(86_400);
        let seconds = match self {
            Self::FiveMinutes => of_day % 300,
            Self::Hour => of_day % 3_600,
            Self::Day => of_day,
            Self::Month => of_day + i64::from(time.day() - 1) * 86_400,
        };
        let passed = Duration::seconds(seconds) + Duration::nanoseconds(time.nanosecond().into());
        Period {
            step: self,
            start: time - passed,
        }
    }

    /// Rows that begin before this are deleted. `None`: they are kept for ever.
    pub fn expires_before(self, now: OffsetDateTime) -> Option<OffsetDateTime> {
        // A request that begins within the grace is rounded down by up to an hour.
        Some(now - self.kept_for()? - GRACE - Duration::HOUR)
    }

    const fn kept_for(self) -> Option<Duration> {
        match self {
            Self::FiveMinutes => Some(Duration::days(2)),
            Self::Hour => Some(Duration::days(92)),
            Self::Day | Self::Month => None,
        }
    }
}

/// The time that one stored row covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    /// Its length.
    pub step: Step,
    /// Its first moment.
    pub start: OffsetDateTime,
}

impl Period {
    /// The start of the next one.
    pub fn end(self) -> OffsetDateTime {
        let start = self.start;
        start
            + match self.step {
                Step::FiveMinutes => Duration::minutes(5),
                Step::Hour => Duration::HOUR,
                Step::Day => Duration::DAY,
                Step::Month => Duration::days(start.month().length(start.year()).into()),
            }
    }

    /// Whether its rows are due to be deleted.
    pub fn has_expired(self, now: OffsetDateTime) -> bool {
        let bound = self.step.expires_before(now);
        bound.is_some_and(|bound| self.start < bound)
    }
}

/// When the usage of a report happened, by the control plane's clock. A node's clock may be wrong by any amount. That moves usage
/// to another time at worst, and never changes its sum.
pub fn time_of(report: &MeterReport, now: OffsetDateTime) -> OffsetDateTime {
    let window = i128::from(MeterReport::WINDOW_SECONDS);
    let behind = i128::from(now.unix_timestamp()) - i128::from(report.sent_at);
    let correction = (behind + window / 2).div_euclid(window) * window;
    let start = i64::try_from(i128::from(report.start) + correction).ok();
    let start = start.and_then(|start| OffsetDateTime::from_unix_timestamp(start).ok());
    let is_plausible = |start: &OffsetDateTime| (now - REPORT_AGE_MAX..=now).contains(start);
    start.filter(is_plausible).unwrap_or(now)
}

/// Why the times of a request are refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TimeRangeError {
    /// The parameter with this name is too far in the past or in the future.
    #[error("`{0}` must be in the years 1971 to 8999")]
    OutOfRange(&'static str),
    /// The range is empty.
    #[error("`from` must be before `to`, which is now unless it is given")]
    Empty,
    /// The range has this many points.
    #[error(
        "from `from` to `to` there are {points} steps of {step}, and at most {POINTS_MAX} are allowed; \
         ask for a shorter time or a longer `step`"
    )]
    TooManyPoints {
        /// The name of the step.
        step: &'static str,
        /// How many.
        points: i64,
    },
    /// The range begins before the oldest rows of its step.
    #[error(
        "steps of {step} are kept for {days} days, and `from` is older; ask for a longer `step`"
    )]
    NotKept {
        /// The name of the step.
        step: &'static str,
        /// How long it is kept.
        days: i64,
    },
}

/// The time that a request asks about, in whole steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeRange {
    /// The length of one point.
    pub step: Step,
    /// The start of the first point.
    pub from: OffsetDateTime,
    /// The end of the last point.
    pub to: OffsetDateTime,
}

impl TimeRange {
    /// Widens `from` and `to` to whole steps. Without `to` it ends now. Without `from` it is 24 hours long, or 30 days if the
    /// step is a day. Without a step it has the shortest that is kept and gives few enough points.
    pub fn new(
        (from, to): (Option<OffsetDateTime>, Option<OffsetDateTime>),
        step: Option<Step>,
        now: OffsetDateTime,
    ) -> Result<Self, TimeRangeError> {
        let in_utc = |name, time: OffsetDateTime| match VALID_TIMES.contains(&time) {
            true => Ok(time.to_offset(UtcOffset::UTC)),
            false => Err(TimeRangeError::OutOfRange(name)),
        };
        let from = from.map(|from| in_utc("from", from)).transpose()?;
        // The last moment that belongs to the range.
        let last = match to {
            Some(to) => in_utc("to", to)? - Duration::NANOSECOND,
            None => now,
        };
        if from.is_some_and(|from| from > last) {
            return Err(TimeRangeError::Empty);
        }
        let length = Duration::days(if step == Some(Step::Day) { 30 } else { 1 });
        let with = |step: Step| {
            let to = step.period_at(last).end();
            Self::in_steps(step, from.unwrap_or_else(|| to - length), to, now)
        };
        match step {
            Some(step) => with(step),
            None => with(Step::FiveMinutes)
                .or_else(|_| with(Step::Hour))
                .or_else(|_| with(Step::Day)),
        }
    }

    fn in_steps(
        step: Step,
        from: OffsetDateTime,
        to: OffsetDateTime,
        now: OffsetDateTime,
    ) -> Result<Self, TimeRangeError> {
        let (first, name) = (step.period_at(from), step.as_str());
        let points =
            (to - first.start).whole_seconds() / (first.end() - first.start).whole_seconds();
        if points > POINTS_MAX {
            return Err(TimeRangeError::TooManyPoints { step: name, points });
        }
        if let Some(kept_for) = step.kept_for()
            && from < now - kept_for - GRACE
        {
            let days = kept_for.whole_days();
            return Err(TimeRangeError::NotKept { step: name, days });
        }
        Ok(Self {
            step,
            from: first.start,
            to,
        })
    }

    /// The fewest periods that have all usage of the range and no other: whole months, and days, hours and minutes at its ends.
    pub fn cover(&self, now: OffsetDateTime) -> Vec<Period> {
        // Nothing is stored for the future, so the last period of a range that has not ended may be longer than the range.
        let fits = |period: &Period| period.end() <= self.to || now < self.to;
        let (mut periods, mut start) = (Vec::new(), self.from);
        while start < self.to && start <= now {
            let longest_first = Step::ALL.into_iter().rev();
            let longest = longest_first
                .map(|step| step.period_at(start))
                .find(|period| period.start == start && fits(period));
            let period = longest.unwrap_or_else(|| self.step.period_at(start));
            periods.push(period);
            start = period.end();
        }
        periods
    }

    /// The periods whose stored rows [`series`](Self::series) needs: all from the midnight before the range.
    pub fn periods(&self) -> impl Iterator<Item = Period> {
        let (step, midnight) = (self.step, Step::Day.period_at(self.from).start);
        let next = move |period: &Period| Some(step.period_at(period.end()));
        let all = std::iter::successors(Some(step.period_at(midnight)), next);
        all.take_while(|period| period.start < self.to)
    }

    /// One point for each step, from the stored rows with their starts. A step without a row has used nothing. Only its stored
    /// bytes are those of the day's last row before it, because a tenant that only stores data is reported once a day.
    pub fn series(
        &self,
        rows: impl IntoIterator<Item = (OffsetDateTime, Meters)>,
        now: OffsetDateTime,
    ) -> Vec<(Period, Meters)> {
        let mut stored = BTreeMap::<_, Meters>::new();
        for (start, meters) in rows {
            stored.entry(start).or_default().merge(meters);
        }
        let (mut points, mut stored_bytes_peak) = (Vec::new(), 0);
        for period in self.periods() {
            if period.start > now || period.start == Step::Day.period_at(period.start).start {
                stored_bytes_peak = 0;
            }
            let gap = Meters {
                stored_bytes_peak,
                ..Meters::default()
            };
            let meters = stored.remove(&period.start).unwrap_or(gap);
            stored_bytes_peak = meters.stored_bytes_peak;
            if period.start >= self.from {
                points.push((period, meters));
            }
        }
        points
    }
}

#[cfg(test)]
mod tests;
