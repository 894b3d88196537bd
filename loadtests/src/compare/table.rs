//! The result of a comparison, as a table in Markdown and as JSON.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::path::Path;

use anyhow::Context as _;
use serde::Serialize;
use time::OffsetDateTime;

use super::figure::{Figure, Unit};
use crate::cpu;
use crate::report::print_json;

/// What is measured, and on which nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Case {
    /// The name that `--rows` knows.
    pub(crate) row: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cluster: Option<String>,
}

/// A figure of one broker.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Measured {
    pub(crate) case: Case,
    pub(crate) broker: &'static str,
    pub(crate) figure: Figure,
}

/// A measurement whose work was not done.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Failure {
    #[serde(flatten)]
    pub(crate) case: Case,
    pub(crate) broker: &'static str,
    pub(crate) round: u32,
    pub(crate) error: String,
}

/// A row that a broker has no means for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Cannot {
    #[serde(flatten)]
    pub(crate) case: Case,
    pub(crate) broker: &'static str,
    pub(crate) reason: &'static str,
}

/// All figures of all brokers.
#[derive(Debug, Serialize)]
pub(crate) struct Comparison {
    scenario: &'static str,
    date: String,
    processor: Option<String>,
    rounds: u32,
    seconds: u64,
    /// Brokers that are not installed.
    absent: Vec<&'static str>,
    /// In the order in which they were measured first.
    brokers: Vec<&'static str>,
    lines: Vec<Line>,
    cannot: Vec<Cannot>,
    failures: Vec<Failure>,
}

/// One line of the table.
#[derive(Debug, Serialize)]
struct Line {
    #[serde(flatten)]
    case: Case,
    name: String,
    unit: Unit,
    /// By broker, one value for each round.
    values: BTreeMap<&'static str, Values>,
}

/// What several rounds have measured.
#[derive(Debug, Default, Serialize)]
pub(super) struct Values {
    median: f64,
    /// In ascending order.
    all: Vec<f64>,
}

impl Comparison {
    /// `absent` has the names of brokers that are not installed.
    pub(crate) fn new(rounds: u32, seconds: u64, absent: Vec<&'static str>) -> Self {
        Self {
            scenario: "compare",
            date: OffsetDateTime::now_utc().date().to_string(),
            processor: cpu::description(),
            rounds,
            seconds,
            absent,
            brokers: Vec::new(),
            lines: Vec::new(),
            cannot: Vec::new(),
            failures: Vec::new(),
        }
    }

    pub(crate) fn add(&mut self, measured: Measured) {
        let Measured {
            case,
            broker,
            figure,
        } = measured;
        self.know(broker);
        let known = self
            .lines
            .iter()
            .position(|line| line.case == case && line.name == figure.name);
        let at = known.unwrap_or_else(|| {
            self.lines.push(Line {
                case,
                name: figure.name,
                unit: figure.unit,
                values: BTreeMap::new(),
            });
            self.lines.len() - 1
        });
        let values = self.lines[at].values.entry(broker).or_default();
        values.add(figure.value);
    }

    pub(crate) fn pass_over(&mut self, cannot: Cannot) {
        self.know(cannot.broker);
        if !self.cannot.contains(&cannot) {
            self.cannot.push(cannot);
        }
    }

    pub(crate) fn fail(&mut self, failure: Failure) {
        self.know(failure.broker);
        self.failures.push(failure);
    }

    /// Whether every broker did all the work.
    pub(crate) const fn is_clean(&self) -> bool {
        self.failures.is_empty()
    }

    fn know(&mut self, broker: &'static str) {
        if !self.brokers.contains(&broker) {
            self.brokers.push(broker);
        }
    }

    fn has_failed(&self, case: &Case, broker: &str) -> bool {
        let mut failures = self.failures.iter();
        failures.any(|failure| failure.case == *case && failure.broker == broker)
    }

    fn is_passed_over(&self, case: &Case, broker: &str) -> bool {
        let mut all = self.cannot.iter();
        all.any(|cannot| cannot.case == *case && cannot.broker == broker)
    }

    /// Writes what has been measured so far as JSON.
    pub(crate) fn save(&self, path: &Path) -> anyhow::Result<()> {
        let json = serde_json::to_string(self)? + "\n";
        std::fs::write(path, json).with_context(|| format!("writing {}", path.display()))
    }

    /// Prints the table on standard error, and one line of JSON on standard output.
    pub(crate) fn print(&self) -> anyhow::Result<()> {
        let table = self.markdown()?;
        // Ignore errors: the reader may have closed the pipe.
        let mut terminal = std::io::stderr();
        std::io::Write::write_all(&mut terminal, table.as_bytes()).unwrap_or_default();
        print_json(self);
        Ok(())
    }

    /// The table, then what is missing in it.
    pub(crate) fn markdown(&self) -> Result<String, fmt::Error> {
        let mut out = String::new();
        writeln!(out, "| | unit | {} |", self.brokers.join(" | "))?;
        writeln!(out, "|---|---|{}", "---|".repeat(self.brokers.len()))?;
        for line in &self.lines {
            write!(
                out,
                "| {} | {} |",
                line.case.title(&line.name),
                line.unit.name()
            )?;
            for broker in &self.brokers {
                let cell = match line.values.get(broker) {
                    _ if self.has_failed(&line.case, broker) => "failed".to_owned(),
                    Some(values) => values.cell(line.unit),
                    None if self.is_passed_over(&line.case, broker) => "cannot".to_owned(),
                    None => "–".to_owned(),
                };
                write!(out, " {cell} |")?;
            }
            writeln!(out)?;
        }
        for failure in &self.failures {
            let Failure {
                case,
                broker,
                round,
                error,
            } = failure;
            writeln!(out, "\n{broker} failed at {case} in round {round}: {error}")?;
        }
        for Cannot {
            case,
            broker,
            reason,
        } in &self.cannot
        {
            writeln!(out, "\n{broker} cannot do {case}: {reason}")?;
        }
        for name in &self.absent {
            writeln!(out, "\n{name}: not installed")?;
        }
        Ok(out)
    }
}

impl Case {
    fn title(&self, name: &str) -> String {
        match &self.cluster {
            Some(cluster) => format!("{name} ({cluster})"),
            None => name.to_owned(),
        }
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.title(&self.row))
    }
}

impl fmt::Display for Measured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Figure { name, unit, value } = &self.figure;
        let name = self.case.title(name);
        let (broker, value, unit) = (self.broker, unit.show(*value), unit.name());
        write!(f, "{broker}, {name}: {value} ({unit})")
    }
}

impl Values {
    pub(super) fn add(&mut self, value: f64) {
        let at = self.all.partition_point(|known| *known < value);
        self.all.insert(at, value);
        let middle = self.all.len() / 2;
        self.median = match self.all.len() % 2 {
            0 => f64::midpoint(self.all[middle - 1], self.all[middle]),
            _ => self.all[middle],
        };
    }

    /// The median, with the lowest and the highest value if there are several.
    pub(super) fn cell(&self, unit: Unit) -> String {
        let median = unit.show(self.median);
        match self.all.as_slice() {
            [lowest, .., highest] => {
                format!(
                    "{median} ({} to {})",
                    unit.show(*lowest),
                    unit.show(*highest)
                )
            }
            _ => median,
        }
    }
}

impl Unit {
    const fn name(self) -> &'static str {
        match self {
            Self::PerCpuSecond => "per CPU-second of the broker",
            Self::Bytes => "bytes",
            Self::Microseconds => "µs",
            Self::Nanoseconds => "ns",
            Self::PercentOfCore => "% of a core",
            Self::Count => "count",
        }
    }

    /// Three digits are exact enough.
    fn show(self, value: f64) -> String {
        if self == Self::Count && value < 1.0 {
            return format!("{value:.3}");
        }
        if matches!(self, Self::PercentOfCore | Self::Count) && value < 100.0 {
            return format!("{value:.1}");
        }
        let scale = 10_f64.powf((value.abs().max(1.0).log10().floor() - 2.0).max(0.0));
        with_commas(&format!("{:.0}", (value / scale).round() * scale))
    }
}

/// Writes 1234567 as 1,234,567.
pub(super) fn with_commas(digits: &str) -> String {
    let mut out = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn case() -> Case {
        Case {
            row: "pairs-qos0".to_owned(),
            cluster: None,
        }
    }

    fn measured(broker: &'static str, value: f64) -> Measured {
        Measured {
            case: case(),
            broker,
            figure: Figure {
                name: "Messages".to_owned(),
                unit: Unit::PerCpuSecond,
                value,
            },
        }
    }

    #[test]
    fn the_table_has_the_median_with_the_lowest_and_the_highest_value() {
        let mut comparison = Comparison::new(3, 5, vec!["rumqttd"]);
        for value in [892_400.0, 980_000.0, 886_000.0] {
            comparison.add(measured("Tessera", value));
        }
        comparison.add(measured("mosquitto", 74_600.0));
        assert_eq!(
            comparison.markdown().unwrap(),
            "| | unit | Tessera | mosquitto |\n\
             |---|---|---|---|\n\
             | Messages | per CPU-second of the broker | 892,000 (886,000 to 980,000) | 74,600 |\n\
             \nrumqttd: not installed\n"
        );
        assert!(comparison.is_clean());
    }

    #[test]
    fn a_broker_that_failed_once_gets_no_figure() {
        let mut comparison = Comparison::new(2, 5, Vec::new());
        comparison.add(measured("Tessera", 5.0));
        comparison.add(measured("mosquitto", 5.0));
        comparison.fail(Failure {
            case: case(),
            broker: "mosquitto",
            round: 2,
            error: "messages are missing".to_owned(),
        });
        let table = comparison.markdown().unwrap();
        assert!(table.contains("| 5 | failed |"), "{table}");
        assert!(table.contains("round 2: messages are missing"), "{table}");
        assert!(!comparison.is_clean());
    }

    #[test]
    fn a_row_that_a_broker_cannot_do_is_no_failure() {
        let mut comparison = Comparison::new(1, 5, Vec::new());
        comparison.add(measured("Tessera", 5.0));
        let cannot = Cannot {
            case: case(),
            broker: "nats-server",
            reason: "it is too small",
        };
        comparison.pass_over(cannot.clone());
        comparison.pass_over(cannot);
        let table = comparison.markdown().unwrap();
        assert!(table.contains("| 5 | cannot |"), "{table}");
        let reason = "nats-server cannot do pairs-qos0: it is too small";
        assert_eq!(table.matches(reason).count(), 1, "{table}");
        assert!(comparison.is_clean());
    }

    #[test]
    fn each_cluster_has_a_line_of_its_own() {
        let mut comparison = Comparison::new(1, 5, Vec::new());
        for (cluster, value) in [("1 node", 9.0), ("3 nodes", 4.0)] {
            let mut measured = measured("Tessera", value);
            measured.case.cluster = Some(cluster.to_owned());
            comparison.add(measured);
        }
        let table = comparison.markdown().unwrap();
        let line = "| Messages (3 nodes) | per CPU-second of the broker | 4 |";
        assert!(table.contains(line), "{table}");
    }

    #[test]
    fn the_median_of_an_even_number_of_values_lies_between_two() {
        let mut values = Values::default();
        for value in [4.0, 1.0, 2.0, 9.0] {
            values.add(value);
        }
        assert_eq!(values.median, 3.0);
        assert_eq!(values.cell(Unit::Bytes), "3 (1 to 9)");
    }

    #[test]
    fn figures_have_three_digits_that_count() {
        let show = |value| Unit::Bytes.show(value);
        assert_eq!(
            [0.4, 7.0, 999.6, 3_891.0, 1_234_567.0].map(show),
            ["0", "7", "1,000", "3,890", "1,230,000"]
        );
        let show = |value| Unit::PercentOfCore.show(value);
        assert_eq!([0.42, 19.96, 120.4].map(show), ["0.4", "20.0", "120"]);
    }
}
