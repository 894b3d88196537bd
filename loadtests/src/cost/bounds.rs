//! The file with the most that a message may cost.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde::{Deserialize, Serialize};

use super::Cost;
use super::profile::Counts;

/// A new bound is the cost, times this. Another processor or C library takes other code paths, and a busy
/// machine adds up to 15 %.
const FACTOR: f64 = 1.2;
/// A new bound is higher than the cost by at least this. In the background a node allocates now and then, too.
const ALLOCATIONS_MORE: f64 = 0.05;
const SYSTEM_CALLS_MORE: f64 = 0.05;

const HEADER: &str = "\
# The most that one message, connection or subscription may cost a node. `.ci/run cost` fails if it costs more.
# After a change that is worth its cost, or that saves something:
#     cargo build --release
#     target/release/tessera-load cost --bounds .ci/cost.toml --renew
# This counts again, and allows 20 % more. `tessera-load cost --help` says how to find out which functions cost most.

";

/// The bounds of each path, by its name.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Bounds(BTreeMap<String, Counts>);

impl Bounds {
    pub(super) fn new(costs: &[Cost]) -> Self {
        let bound =
            |cost: f64, more: f64| ((cost * FACTOR).max(cost + more) * 100.0).ceil() / 100.0;
        let bounds = costs.iter().map(|cost| {
            let bounds = Counts {
                instructions: (cost.counts.instructions * FACTOR).ceil(),
                allocations: bound(cost.counts.allocations, ALLOCATIONS_MORE),
                system_calls: bound(cost.counts.system_calls, SYSTEM_CALLS_MORE),
            };
            (cost.path.to_owned(), bounds)
        });
        Self(bounds.collect())
    }

    pub(super) fn read(file: &Path) -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(file);
        let text = text.with_context(|| format!("reading {}", file.display()))?;
        toml::from_str(&text).with_context(|| file.display().to_string())
    }

    pub(super) fn write(&self, file: &Path) -> anyhow::Result<()> {
        let text = format!("{HEADER}{}", toml::to_string(self)?);
        std::fs::write(file, text).with_context(|| format!("writing {}", file.display()))
    }

    /// Returns an error that names everything that costs too much.
    pub(super) fn check(&self, costs: &[Cost]) -> anyhow::Result<()> {
        let mut problems = Vec::new();
        for Cost { path, counts } in costs {
            let bounds = self.0.get(*path);
            let bounds = bounds.with_context(|| format!("there are no bounds for {path}"))?;
            for (what, count, bound) in [
                ("instructions", counts.instructions, bounds.instructions),
                ("allocations", counts.allocations, bounds.allocations),
                ("system calls", counts.system_calls, bounds.system_calls),
            ] {
                if count > bound {
                    problems.push(format!("{path}: {count:.2} {what}, allowed are {bound}"));
                }
            }
        }
        ensure!(
            problems.is_empty(),
            "it costs too much:\n{}",
            problems.join("\n")
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cost(instructions: f64, allocations: f64) -> Cost {
        Cost {
            path: "qos-0",
            counts: Counts {
                instructions,
                allocations,
                system_calls: 20.0,
            },
        }
    }

    #[test]
    fn new_bounds_allow_a_little_more_and_can_be_read_again() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("bounds.toml");
        let bounds = Bounds::new(&[cost(2_000.0, 0.04)]);
        bounds.write(&file).unwrap();
        assert_eq!(Bounds::read(&file).unwrap(), bounds);
        bounds.check(&[cost(2_390.0, 0.08)]).unwrap();
        let error = bounds.check(&[cost(2_410.0, 0.2)]).unwrap_err().to_string();
        assert!(
            error.contains("qos-0: 2410.00 instructions, allowed are 2400"),
            "{error}"
        );
        assert!(error.contains("allocations"), "{error}");
        assert!(!error.contains("system calls"), "{error}");
    }

    #[test]
    fn a_path_without_bounds_is_an_error() {
        assert!(Bounds::default().check(&[cost(1.0, 1.0)]).is_err());
    }
}
