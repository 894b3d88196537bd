//! The result: a column for each broker and plan, and a row for each kind of load.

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
    alone: Latencies,
    beside: Vec<Cell>,
    /// The kinds of load beside which the quiet clients got an error, or no answer.
    failed: Vec<Shape>,
}

#[derive(Debug, Serialize)]
pub(super) struct Cell {
    pub(super) shape: Shape,
    /// Connections, writes and requests of the noisy tenant.
    pub(super) noise_rounds: u64,
    pub(super) latencies: Latencies,
}

impl Table {
    pub(super) fn add_column(
        &mut self,
        broker: &'static str,
        plan: Option<&String>,
        alone: Latencies,
    ) -> &mut Column {
        say(&format!("{broker}, alone: {alone:?}"));
        self.columns.push_mut(Column {
            broker,
            plan: plan.cloned(),
            alone,
            beside: Vec::new(),
            failed: Vec::new(),
        })
    }

    /// What took longer than the bound allows, and beside which load.
    pub(super) fn felt_in_tessera(&self) -> Vec<String> {
        let columns = self.columns.iter();
        let columns = columns.filter(|column| column.broker == TESSERA);
        columns.flat_map(Column::felt).collect()
    }
}

impl Column {
    pub(super) fn add(&mut self, cell: Cell) {
        say(&format!("{}, {cell:?}", self.title()));
        self.beside.push(cell);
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
        self.beside.iter().flat_map(move |cell| {
            let slowed = self.slowed(&cell.latencies);
            slowed.map(move |action| format!("{}, {:?}: {action:?}", self.title(), cell.shape))
        })
    }

    fn slowed(&self, latencies: &Latencies) -> impl Iterator<Item = Action> {
        let pairs = self.alone.iter().zip(latencies.values());
        pairs.filter_map(|((action, alone), beside)| {
            (*beside > alone + MORE_US_MAX.max(*alone)).then_some(*action)
        })
    }

    /// `None`: the row of the quiet tenant alone.
    fn text(&self, shape: Option<Shape>) -> String {
        let Some(shape) = shape else {
            return self.figures(&self.alone);
        };
        match self.beside.iter().find(|cell| cell.shape == shape) {
            Some(cell) => self.figures(&cell.latencies),
            None if self.failed.contains(&shape) => "failed".to_owned(),
            None => String::new(),
        }
    }

    /// Milliseconds of the slowest action that needs no disk, of storing, and of REST. Bold: above the bound.
    fn figures(&self, latencies: &Latencies) -> String {
        let groups = [
            Action::Ping..=Action::Connect,
            Action::Store..=Action::Store,
            Action::Rest..=Action::Rest,
        ];
        let figures = groups.into_iter().filter_map(|group| {
            let slowest = latencies.range(group.clone()).map(|(_, us)| *us).max()?;
            let tenths = (slowest + 50) / 100;
            let is_slowed = self.slowed(latencies).any(|action| group.contains(&action));
            let mark = if is_slowed { "**" } else { "" };
            Some(format!("{mark}{}.{}{mark}", tenths / 10, tenths % 10))
        });
        figures.collect::<Vec<_>>().join(" / ")
    }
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
        let column = table.add_column(TESSERA, Some(&"free".to_owned()), of(200, 8_000));
        for (shape, latencies) in [
            (Shape::Connects, of(5_200, 16_000)),
            (Shape::Pings, of(5_201, 16_000)),
            (Shape::Wills, of(200, 16_001)),
        ] {
            column.add(Cell {
                shape,
                noise_rounds: 1,
                latencies,
            });
        }
        let felt = [
            "Tessera, plan free, Pings: Ping",
            "Tessera, plan free, Wills: Store",
        ];
        assert_eq!(table.felt_in_tessera(), felt);
        assert!(table.to_string().contains("| `pings` | **5.2** / 16.0 |"));
    }
}
