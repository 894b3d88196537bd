//! What a run has measured, and the aims for the default sizes.

use serde::Serialize;

use super::installation::{PerProcess, Process};
use super::ledger::Ledger;
use crate::report::Latency;

#[derive(Debug, Serialize)]
pub(super) struct Figures {
    pub(super) scenario: &'static str,
    pub(super) processor: Option<String>,
    pub(super) tenants: u32,
    pub(super) active: u32,
    /// Until the integrations of all tenants have subscribed.
    pub(super) creation_seconds: f64,
    pub(super) idle: Idle,
    pub(super) latencies: Latencies,
    pub(super) recoveries: Vec<Recovery>,
    pub(super) rollout: Rollout,
    /// The most of a reading after each step.
    pub(super) memory_bytes_max: PerProcess<u64>,
    pub(super) database_connections_peak: usize,
    pub(super) ledger: Ledger,
    pub(super) violations: Vec<String>,
}

/// While no device is connected.
#[derive(Debug, Serialize)]
pub(super) struct Idle {
    pub(super) memory_bytes: PerProcess<u64>,
    pub(super) percent_of_a_core: PerProcess<f64>,
}

/// Of the steady devices, from publish to the commit of the row.
#[derive(Debug, Serialize)]
pub(super) struct Latencies {
    pub(super) alone_us: Latency,
    pub(super) beside_flood_us: Latency,
    pub(super) beside_refused_us: Latency,
    pub(super) flood_messages_per_second: u64,
}

/// The times begin when the process is started again.
#[derive(Debug, Serialize)]
pub(super) struct Recovery {
    pub(super) killed: Process,
    /// Until each active tenant has a new row.
    pub(super) delivering_seconds: f64,
    /// Until the idle integrations have subscribed too.
    pub(super) complete_seconds: f64,
}

/// A change of the template. The times begin with its request, and include an outage of the control plane.
#[derive(Debug, Serialize)]
pub(super) struct Rollout {
    /// Tenants that lacked the change when the control plane was back. If there were none, the kill came too late.
    pub(super) pending_after_kill: u64,
    pub(super) outage_seconds: f64,
    /// Until the template's status says that all tenants have it.
    pub(super) applied_seconds: f64,
    /// Until a device in each tenant has used it.
    pub(super) proven_seconds: f64,
}

impl Figures {
    /// In Markdown.
    #[expect(clippy::cast_precision_loss, reason = "sizes far below 2^52")]
    pub(super) fn table_of_aims(&self) -> String {
        let (idle, latencies) = (&self.idle, &self.latencies);
        let mb = |bytes: u64| bytes as f64 / 1e6;
        let p99 = |latency: &Latency| latency.p99 as f64 / 1e3;
        let aims = [
            ("Worker, MB", mb(self.memory_bytes_max.worker), 400.0),
            ("Idle node, MB", mb(idle.memory_bytes.node), 250.0),
            ("Idle node, % of a core", idle.percent_of_a_core.node, 15.0),
            ("Change everywhere, s", self.rollout.proven_seconds, 600.0),
            ("p99 alone, ms", p99(&latencies.alone_us), 1e3),
            (
                "p99 beside a flood, ms",
                p99(&latencies.beside_flood_us),
                1e3,
            ),
            (
                "p99 beside refusals, ms",
                p99(&latencies.beside_refused_us),
                1e3,
            ),
        ];
        let lines = aims.map(|(name, measured, max)| {
            let verdict = if measured <= max { "met" } else { "missed" };
            format!("| {name} | {measured:.1} | {max} | {verdict} |")
        });
        format!(
            "| | measured | aim | |\n|---|---|---|---|\n{}",
            lines.join("\n")
        )
    }
}
