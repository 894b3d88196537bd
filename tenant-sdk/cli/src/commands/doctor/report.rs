//! What the checks found.

use serde::Serialize;
use tessera_sdk::mqtt::ServerUrl;

use crate::output::{Format, Table, escape, print_prose};

/// What is wrong, in three plain sentences.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Problem {
    pub(super) found: String,
    pub(super) expected: String,
    pub(super) to_do: String,
}

/// What a check found, and what the next checks need.
pub(super) type Outcome<T> = Result<(String, T), Problem>;

/// The results of all checks. Programs rely on the members: new ones may be added, existing ones never change.
#[derive(Debug, Serialize)]
pub(super) struct Report {
    server: String,
    checks: Vec<Check>,
}

#[derive(Debug, Serialize)]
struct Check {
    name: &'static str,
    #[serde(flatten)]
    result: CheckResult,
}

#[derive(Debug, Serialize)]
#[serde(tag = "result", rename_all = "snake_case")]
enum CheckResult {
    Ok { found: String },
    Skipped { to_do: String },
    Failed(Problem),
}

impl Problem {
    pub(super) fn new(
        found: impl Into<String>,
        expected: impl Into<String>,
        to_do: impl Into<String>,
    ) -> Self {
        Self {
            found: found.into(),
            expected: expected.into(),
            to_do: to_do.into(),
        }
    }
}

impl Report {
    pub(super) fn new(server: &ServerUrl) -> Self {
        Self {
            server: server.to_string(),
            checks: Vec::new(),
        }
    }

    /// Adds a result. Returns what the next checks need, or `None` after a failure.
    pub(super) fn add<T>(&mut self, name: &'static str, outcome: Outcome<T>) -> Option<T> {
        let (result, value) = match outcome {
            Ok((found, value)) => (CheckResult::Ok { found }, Some(value)),
            Err(problem) => (CheckResult::Failed(problem), None),
        };
        self.checks.push(Check { name, result });
        value
    }

    /// Notes a check that cannot run, and what is needed for it.
    pub(super) fn skip(&mut self, name: &'static str, to_do: &str) {
        let to_do = to_do.to_owned();
        let result = CheckResult::Skipped { to_do };
        self.checks.push(Check { name, result });
    }

    pub(super) fn has_passed(&self, name: &str) -> bool {
        let mut all = self.checks.iter();
        all.any(|check| check.name == name && matches!(check.result, CheckResult::Ok { .. }))
    }

    pub(super) fn failures(&self) -> usize {
        self.problems().count()
    }

    /// The failed checks.
    pub(super) fn problems(&self) -> impl Iterator<Item = (&'static str, &Problem)> {
        self.checks.iter().filter_map(|check| match &check.result {
            CheckResult::Failed(problem) => Some((check.name, problem)),
            CheckResult::Ok { .. } | CheckResult::Skipped { .. } => None,
        })
    }

    pub(super) fn print(&self, format: Format) -> anyhow::Result<()> {
        match format {
            Format::Json => crate::output::print(format, self, || Table::new(&[])),
            Format::Table => print_prose(&self.text()),
        }
    }

    /// What a check found may quote a certificate or the words of a server.
    fn text(&self) -> String {
        let mut lines = vec![self.server.clone()];
        for Check { name, result } in &self.checks {
            match result {
                CheckResult::Ok { found } => lines.push(format!("  ok       {name}: {found}")),
                CheckResult::Skipped { to_do } => lines.push(format!("  skipped  {name}: {to_do}")),
                CheckResult::Failed(problem) => lines.extend([
                    format!("  FAILED   {name}: {}", problem.found),
                    format!("           expected: {}", problem.expected),
                    format!("           to do: {}", problem.to_do),
                ]),
            }
        }
        lines.iter().map(|line| escape(line) + "\n").collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_cannot_forge_the_result_of_a_check() {
        let mut report = Report::new(&"mqtt://example.com".parse().unwrap());
        let problem = Problem::new("refused\n  ok       login", "a", "b");
        report.add::<()>("login", Err(problem));
        let text = report.text();
        assert_eq!(text.lines().count(), 4, "{text}");
        assert!(text.contains(r"refused\n  ok"), "{text}");
    }
}
