//! The result: a column for each broker and plan, and a row for each kind of load.

use std::collections::BTreeMap;
use std::fmt;

use clap::ValueEnum as _;
use serde::Serialize;

use super::noise::Shape;
use super::quiet::{Action, Latencies};
use crate::compare::programs::TESSERA;
use crate::compare::say;

/// A latency may double beside the load, or grow by this much.
const MORE_US_MAX: u64 = 5_000;

#[derive(Debug, Default, Serialize)]
pub(super) struct Table {
    columns: Vec<Column>,
}

#[derive(Debug, Serialize)]
pub(super) struct Column {
    broker: &'static str,
    /// Of the noisy tenant.
    plan: Option<String>,
    /// One for each round.
    alone: Vec<Latencies>,
    /// One for each round and kind of load.
    beside: Vec<Measurement>,
    /// The kinds of load beside which the quiet clients got an error, or no answer.
    failed: Vec<Shape>,
}

#[derive(Debug, Serialize)]
pub(super) struct Measurement {
    pub(super) shape: Shape,
    /// Connections, writes and requests of the noisy tenant.
    pub(super) noise_rounds: u64,
    /// The quiet tenant alone, just before the load. The bound refers to this, because the speed of a shared machine
    /// can change by more than the bound within a minute.
    pub(super) before: Latencies,
    pub(super) latencies: Latencies,
}

impl Table {
    /// Adds the column if it is new.
    pub(super) fn column(&mut self, broker: &'static str, plan: Option<&String>) -> &mut Column {
        let is_it = |column: &Column| column.broker == broker && column.plan.as_ref() == plan;
        match self.columns.iter().position(is_it) {
            Some(at) => &mut self.columns[at],
            None => self.columns.push_mut(Column {
                broker,
                plan: plan.cloned(),
                alone: Vec::new(),
                beside: Vec::new(),
                failed: Vec::new(),
            }),
        }
    }

    /// What took longer than the bound allows, and beside which load.
    pub(super) fn felt_in_tessera(&self) -> Vec<String> {
        let columns = self.columns.iter();
        let columns = columns.filter(|column| column.broker == TESSERA);
        columns.flat_map(Column::felt).collect()
    }
}

impl Column {
    pub(super) fn add_alone(&mut self, latencies: Latencies) {
        say(&format!("{}, alone: {latencies:?}", self.title()));
        self.alone.push(latencies);
    }

    pub(super) fn add(&mut self, measurement: Measurement) {
        say(&format!("{}, {measurement:?}", self.title()));
        self.beside.push(measurement);
    }

    pub(super) fn fail(&mut self, shape: Shape, error: &anyhow::Error) {
        say(&format!("{}, {shape:?}: failed: {error:#}", self.title()));
        self.failed.push(shape);
    }

    fn title(&self) -> String {
        match &self.plan {
            Some(plan) => format!("{}, plan {plan}", self.broker),
            None => self.broker.to_owned(),
        }
    }

    fn felt(&self) -> impl Iterator<Item = String> {
        Shape::value_variants().iter().flat_map(move |shape| {
            let slowed = self.slowed(*shape).into_iter();
            slowed.map(move |action| format!("{}, {shape:?}: {action:?}", self.title()))
        })
    }

    fn rounds(&self, shape: Shape) -> impl Iterator<Item = &Measurement> {
        self.beside.iter().filter(move |round| round.shape == shape)
    }

    /// Empty if this load was not measured.
    fn medians_beside(&self, shape: Shape) -> Latencies {
        medians(self.rounds(shape).map(|round| &round.latencies))
    }

    fn slowed(&self, shape: Shape) -> Vec<Action> {
        let alone = medians(self.rounds(shape).map(|round| &round.before));
        let latencies = self.medians_beside(shape);
        let pairs = alone.iter().zip(latencies.values());
        let slowed = pairs.filter_map(|((action, alone), beside)| {
            (*beside > alone + MORE_US_MAX.max(*alone)).then_some(*action)
        });
        slowed.collect()
    }

    /// `None`: the row of the quiet tenant alone.
    fn text(&self, shape: Option<Shape>) -> String {
        match shape {
            None => Self::figures(&medians(&self.alone), &[]),
            Some(shape) if self.failed.contains(&shape) => "failed".to_owned(),
            Some(shape) => Self::figures(&self.medians_beside(shape), &self.slowed(shape)),
        }
    }

    /// Milliseconds of the slowest action that needs no disk, of storing, and of REST. Bold: above the bound.
    fn figures(latencies: &Latencies, slowed: &[Action]) -> String {
        let groups = [
            Action::Ping..=Action::Connect,
            Action::Store..=Action::Store,
            Action::Rest..=Action::Rest,
        ];
        let figures = groups.into_iter().filter_map(|group| {
            let slowest = latencies.range(group.clone()).map(|(_, us)| *us).max()?;
            let tenths = (slowest + 50) / 100;
            let is_slowed = slowed.iter().any(|action| group.contains(action));
            let mark = if is_slowed { "**" } else { "" };
            Some(format!("{mark}{}.{}{mark}", tenths / 10, tenths % 10))
        });
        figures.collect::<Vec<_>>().join(" / ")
    }
}

/// The median of each action. Of an even number of rounds it is the higher one.
fn medians<'a>(rounds: impl IntoIterator<Item = &'a Latencies>) -> Latencies {
    let mut all = BTreeMap::<Action, Vec<u64>>::new();
    for (action, us) in rounds.into_iter().flatten() {
        all.entry(*action).or_default().push(*us);
    }
    let median = |(action, mut all): (Action, Vec<u64>)| {
        all.sort_unstable();
        (action, all[all.len() / 2])
    };
    all.into_iter().map(median).collect()
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = |text: &dyn Fn(&Column) -> String| {
            let cells: Vec<_> = self.columns.iter().map(text).collect();
            cells.join(" | ")
        };
        writeln!(
            f,
            "| ms: MQTT / storing / REST | {} |",
            line(&Column::title)
        )?;
        writeln!(f, "|---|{}", "---|".repeat(self.columns.len()))?;
        writeln!(f, "| alone | {} |", line(&|column| column.text(None)))?;
        for &shape in Shape::value_variants() {
            let texts = self.columns.iter().map(|column| column.text(Some(shape)));
            let texts: Vec<_> = texts.collect();
            if let Some(name) = shape.to_possible_value()
                && texts.iter().any(|text| !text.is_empty())
            {
                writeln!(f, "| `{}` | {} |", name.get_name(), texts.join(" | "))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_latency_may_double_or_grow_by_five_milliseconds() {
        let of = |ping, store| Latencies::from([(Action::Ping, ping), (Action::Store, store)]);
        let mut table = Table::default();
        let column = table.column(TESSERA, Some(&"free".to_owned()));
        column.add_alone(of(200, 8_000));
        for (shape, latencies) in [
            (Shape::Connects, of(5_200, 16_000)),
            (Shape::Pings, of(5_201, 16_000)),
            (Shape::Wills, of(200, 16_001)),
        ] {
            column.add(Measurement {
                shape,
                noise_rounds: 1,
                before: of(200, 8_000),
                latencies,
            });
        }
        let felt = [
            "Tessera, plan free, Wills: Store",
            "Tessera, plan free, Pings: Ping",
        ];
        assert_eq!(table.felt_in_tessera(), felt);
        assert!(table.to_string().contains("| `pings` | **5.2** / 16.0 |"));
    }

    #[test]
    fn a_load_is_compared_with_the_time_just_before_it() {
        let of = |rest| Latencies::from([(Action::Rest, rest)]);
        let mut table = Table::default();
        let column = table.column(TESSERA, None);
        column.add_alone(of(5_000));
        for (shape, before, beside) in [(Shape::Pings, 9_000, 11_000), (Shape::Wills, 2_000, 8_000)]
        {
            column.add(Measurement {
                shape,
                noise_rounds: 1,
                before: of(before),
                latencies: of(beside),
            });
        }
        assert_eq!(table.felt_in_tessera(), ["Tessera, Wills: Rest"]);
    }

    #[test]
    fn the_median_of_the_rounds_counts() {
        let of = |ping| Latencies::from([(Action::Ping, ping)]);
        let mut table = Table::default();
        for (alone, pings, wills) in [(90_000, 300, 6_000), (200, 90_000, 300), (100, 400, 7_000)] {
            let column = table.column(TESSERA, None);
            column.add_alone(of(alone));
            for (shape, ping) in [(Shape::Pings, pings), (Shape::Wills, wills)] {
                column.add(Measurement {
                    shape,
                    noise_rounds: 1,
                    before: of(alone),
                    latencies: of(ping),
                });
            }
        }
        assert_eq!(table.felt_in_tessera(), ["Tessera, Wills: Ping"]);
        assert!(table.to_string().contains("| `pings` | 0.4 |"));
    }
}
