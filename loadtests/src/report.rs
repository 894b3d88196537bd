//! Prints the figures of a run.

use std::io::Write as _;
use std::time::Duration;

use hdrhistogram::Histogram;
use serde::Serialize;

/// The figures of a run.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    pub(crate) scenario: String,
    pub(crate) messages: u64,
    pub(crate) seconds: f64,
    pub(crate) messages_per_second: f64,
    /// `None` if the processes of the broker are not known.
    pub(crate) messages_per_cpu_second: Option<f64>,
    pub(crate) cpu_seconds: Option<f64>,
    pub(crate) latency_us: Latency,
}

/// Microseconds from the publisher's write until the message has arrived.
#[derive(Debug, Serialize)]
pub(crate) struct Latency {
    pub(crate) p50: u64,
    pub(crate) p90: u64,
    pub(crate) p99: u64,
    pub(crate) p999: u64,
    pub(crate) max: u64,
}

impl Latency {
    pub(crate) fn of(microseconds: &Histogram<u64>) -> Self {
        Self {
            p50: microseconds.value_at_quantile(0.5),
            p90: microseconds.value_at_quantile(0.9),
            p99: microseconds.value_at_quantile(0.99),
            p999: microseconds.value_at_quantile(0.999),
            max: microseconds.max(),
        }
    }
}

/// Prints figures as one line of JSON on standard output.
pub(crate) fn print_json(figures: &impl Serialize) {
    let json = serde_json::to_string(figures).unwrap_or_default();
    // Ignore errors: the reader may have closed the pipe.
    writeln!(std::io::stdout(), "{json}").unwrap_or_default();
}

impl Report {
    #[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
    pub(crate) fn new(
        scenario: String,
        messages: u64,
        elapsed: Duration,
        cpu: Option<Duration>,
        latency: &Histogram<u64>,
    ) -> Self {
        let count = messages as f64;
        Self {
            scenario,
            messages,
            seconds: elapsed.as_secs_f64(),
            messages_per_second: count / elapsed.as_secs_f64(),
            messages_per_cpu_second: cpu
                .filter(|cpu| !cpu.is_zero())
                .map(|cpu| count / cpu.as_secs_f64()),
            cpu_seconds: cpu.map(|cpu| cpu.as_secs_f64()),
            latency_us: Latency::of(latency),
        }
    }

    /// Prints the figures as text on standard error, and as one line of JSON on standard output.
    pub(crate) fn print(&self) {
        let per_cpu = self.messages_per_cpu_second.map_or_else(
            || "not known, use --pid".to_owned(),
            |rate| format!("{rate:.0}"),
        );
        let latency = &self.latency_us;
        let table = format!(
            "{}\n  messages            {} in {:.1} s\n  per second          {:.0}\n  per CPU-second      \
             {per_cpu}\n  latency us          p50 {} p90 {} p99 {} p99.9 {} max {}\n",
            self.scenario,
            self.messages,
            self.seconds,
            self.messages_per_second,
            latency.p50,
            latency.p90,
            latency.p99,
            latency.p999,
            latency.max,
        );
        std::io::stderr()
            .write_all(table.as_bytes())
            .unwrap_or_default();
        print_json(self);
    }
}
