//! Calendar months in UTC.

use std::fmt;
use std::str::FromStr;

use time::{Date, Duration, OffsetDateTime, UtcOffset};

/// A calendar month in UTC. As text it is `2027-01`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Month {
    first_day: Date,
}

/// A text that is no [`Month`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a month is written as 2027-01, with a year from 2000 to 2999")]
pub struct InvalidMonth;

impl Month {
    /// The texts that are months, as a regular expression.
    pub const PATTERN: &str = "2[0-9]{3}-(0[1-9]|1[0-2])";

    /// The month in which a moment lies.
    pub fn of(moment: OffsetDateTime) -> Self {
        let day = moment.to_offset(UtcOffset::UTC).date();
        let first_day = day.saturating_sub(Duration::days(i64::from(day.day()) - 1));
        Self { first_day }
    }

    /// Its first moment.
    pub const fn start(self) -> OffsetDateTime {
        self.first_day.midnight().assume_utc()
    }

    /// The first moment of the next month.
    pub fn end(self) -> OffsetDateTime {
        let days = self.first_day.month().length(self.first_day.year());
        self.start().saturating_add(Duration::days(days.into()))
    }

    /// Its length.
    pub(super) fn seconds(self) -> u64 {
        (self.end() - self.start()).whole_seconds().unsigned_abs()
    }

    /// The month before it.
    #[must_use]
    pub fn previous(self) -> Self {
        Self::of(self.start().saturating_sub(Duration::DAY))
    }
}

impl FromStr for Month {
    type Err = InvalidMonth;

    fn from_str(text: &str) -> Result<Self, InvalidMonth> {
        let read = || {
            let (year, month) = text.split_once('-')?;
            let year = year
                .parse()
                .ok()
                .filter(|year| (2000..3000).contains(year))?;
            let month = month.parse::<u8>().ok()?.try_into().ok()?;
            let first_day = Date::from_calendar_date(year, month, 1).ok()?;
            Some(Self { first_day })
        };
        // Numbers have other spellings, such as `+1`.
        let month = read().filter(|month| month.to_string() == text);
        month.ok_or(InvalidMonth)
    }
}

impl fmt::Display for Month {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (year, month) = (self.first_day.year(), u8::from(self.first_day.month()));
        write!(f, "{year:04}-{month:02}")
    }
}
