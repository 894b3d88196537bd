//! Times, durations and amounts as people type and read them.

use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime, UtcOffset};

use crate::output::for_terminal;

/// The units of sizes, the largest first.
const BYTE_UNITS: [(&str, u64); 4] = [
    ("TiB", 1 << 40),
    ("GiB", 1 << 30),
    ("MiB", 1 << 20),
    ("KiB", 1 << 10),
];

/// A size such as `100MiB`. `MB` is refused, because people mean two different sizes by it.
pub(crate) fn bytes(text: &str) -> Option<u64> {
    BYTE_UNITS.iter().find_map(|(unit, size)| {
        let count: u64 = text.strip_suffix(*unit)?.trim_end().parse().ok()?;
        count.checked_mul(*size)
    })
}

/// A duration such as `90s` or `7d`.
pub(crate) fn seconds(text: &str) -> Result<u64, &'static str> {
    let mut units = [('s', 1), ('m', 60), ('h', 3_600), ('d', 86_400)].into_iter();
    let seconds = units.find_map(|(unit, seconds)| {
        text.strip_suffix(unit)?
            .parse::<u64>()
            .ok()?
            .checked_mul(seconds)
    });
    seconds.ok_or("must be a duration such as 90s, 30m, 12h or 7d")
}

/// A time, a date, or a duration before now.
pub(crate) fn past_time(text: &str) -> Result<OffsetDateTime, &'static str> {
    time_near(text, |span| OffsetDateTime::now_utc().checked_sub(span))
}

/// A time, a date, or a duration after now.
pub(crate) fn future_time(text: &str) -> Result<OffsetDateTime, &'static str> {
    time_near(text, |span| OffsetDateTime::now_utc().checked_add(span))
}

fn time_near(
    text: &str,
    from_now: impl Fn(Duration) -> Option<OffsetDateTime>,
) -> Result<OffsetDateTime, &'static str> {
    let parse = |text: &str| OffsetDateTime::parse(text, &Rfc3339).ok();
    let relative = || from_now(Duration::seconds(seconds(text).ok()?.try_into().ok()?));
    let time = parse(text)
        .or_else(|| parse(&format!("{text}T00:00:00Z")))
        .or_else(relative);
    time.ok_or("must be a time such as 2027-01-01T12:00:00Z, a date such as 2027-01-01, or a duration such as 90m, 12h or 7d")
}

/// In UTC, to the second.
pub(crate) fn time_text(time: OffsetDateTime) -> String {
    let time = time.checked_to_offset(UtcOffset::UTC).unwrap_or(time);
    let (hour, minute, second) = time.to_hms();
    format!("{} {hour:02}:{minute:02}:{second:02}", time.date())
}

/// With a comma between thousands.
pub(crate) fn count_text(count: u64) -> String {
    match count / 1_000 {
        0 => count.to_string(),
        thousands => format!("{},{:03}", count_text(thousands), count % 1_000),
    }
}

pub(crate) fn bytes_text(bytes: u64) -> String {
    scaled(bytes, "B", &BYTE_UNITS)
}

/// An amount in a unit of the registry, such as `bytes per second`. A pipe gets its digits.
pub(crate) fn amount_cell(amount: u64, unit: &str) -> String {
    if for_terminal() {
        amount_text(amount, unit)
    } else {
        amount.to_string()
    }
}

/// The cell beside an [`amount_cell`]. In a terminal, that one has the unit already.
pub(crate) fn unit_cell(unit: &str) -> String {
    if for_terminal() { "" } else { unit }.to_owned()
}

fn amount_text(amount: u64, unit: &str) -> String {
    let (what, period) = match unit.split_once(" per ") {
        Some((what, "second")) => (what, "/s"),
        Some((what, "minute")) => (what, "/min"),
        Some(_) | None => (unit, ""),
    };
    let text = match what {
        "bytes" => bytes_text(amount),
        "seconds" => duration_text(amount),
        _ => count_text(amount),
    };
    text.replace(".0 ", " ") + period
}

pub(crate) fn duration_text(seconds: u64) -> String {
    scaled(seconds, "s", &[("d", 86_400), ("h", 3_600), ("min", 60)])
}

/// An amount of millionths, exactly and with at least two decimals.
pub(crate) fn money_text(millionths: u64) -> String {
    let decimals = format!("{:06}", millionths % 1_000_000);
    format!(
        "{}.{:0<2}",
        count_text(millionths / 1_000_000),
        decimals.trim_end_matches('0')
    )
}

/// In the first of the larger units that it reaches, with one decimal.
fn scaled(amount: u64, unit: &str, larger: &[(&str, u64)]) -> String {
    match larger.iter().find(|(_, size)| amount >= *size) {
        Some((unit, size)) => format!(
            "{}.{} {unit}",
            count_text(amount / size),
            amount % size * 10 / size
        ),
        None => format!("{amount} {unit}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_exact_a_date_or_a_duration() {
        let epoch = OffsetDateTime::UNIX_EPOCH;
        let read = |text| {
            time_near(text, |span| epoch.checked_add(span))
                .map(time_text)
                .ok()
        };
        assert_eq!(
            read("2027-01-01T01:02:03+01:00").unwrap(),
            "2027-01-01 00:02:03"
        );
        assert_eq!(read("2027-03-01").unwrap(), "2027-03-01 00:00:00");
        assert_eq!(read("36h").unwrap(), "1970-01-02 12:00:00");
        for wrong in [
            "",
            "7",
            "-1d",
            "2027-02-30",
            "9999999999d",
            "18446744073709551615s",
        ] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn limits_are_shown_in_their_units() {
        for (amount, unit, text) in [
            (104_857_600, "bytes", "100 MiB"),
            (1_536, "bytes per second", "1.5 KiB/s"),
            (604_800, "seconds", "7 d"),
            (60, "connections per minute", "60/min"),
            (10_000, "sessions", "10,000"),
        ] {
            assert_eq!(amount_text(amount, unit), text);
        }
    }

    #[test]
    fn amounts_are_short() {
        assert_eq!(
            [0, 999, 1_000_050].map(count_text),
            ["0", "999", "1,000,050"]
        );
        assert_eq!(
            [1_023, 1_536, u64::MAX].map(bytes_text),
            ["1023 B", "1.5 KiB", "16,777,215.9 TiB"]
        );
        assert_eq!(
            [59, 90, 864_000].map(duration_text),
            ["59 s", "1.5 min", "10.0 d"]
        );
        assert_eq!(
            [0, 800, 1_500_000, 1_234_000_001].map(money_text),
            ["0.00", "0.0008", "1.50", "1,234.000001"]
        );
    }
}
