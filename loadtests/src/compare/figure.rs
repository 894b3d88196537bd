//! One measured figure, and how it is computed.

use std::time::{Duration, Instant};

use anyhow::ensure;
use serde::Serialize;

use super::clients::connections::{Clients, Connections, Outboxes};
use super::clients::frames::Frame;
use crate::{cpu, memory};

/// A broker that used less CPU time than this cannot be measured: the system counts in steps of 10 ms.
const CPU_MIN: Duration = Duration::from_millis(100);
/// How long the CPU time is watched to see whether a broker still works.
const WATCHED: Duration = Duration::from_millis(500);
/// A broker is idle if it uses no more than this within [`WATCHED`].
const IDLE_CPU_MAX: Duration = Duration::from_millis(10);
/// After this time a broker is measured although it still works.
const IDLE_AFTER_MAX: Duration = Duration::from_secs(20);

/// What a figure counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Unit {
    /// How often it was done in one second of the broker's CPU time. More is better.
    PerCpuSecond,
    /// Less is better.
    Bytes,
    /// Less is better.
    Microseconds,
    /// Less is better.
    Nanoseconds,
    /// CPU time for each 100 seconds on the clock. Less is better.
    PercentOfCore,
    /// Less is better.
    Count,
}

/// One figure of one measurement.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Figure {
    /// A line of the table has this name.
    pub(crate) name: String,
    pub(crate) unit: Unit,
    pub(crate) value: f64,
}

/// Measures the CPU time of a broker from its creation on.
#[derive(Debug)]
pub(crate) struct CpuMeter {
    pid: u32,
    used_before: Duration,
}

impl CpuMeter {
    pub(crate) fn start(pid: u32) -> anyhow::Result<Self> {
        let used_before = cpu::used(&[pid])?;
        Ok(Self { pid, used_before })
    }

    /// The figure for something that was done `count` times since the start.
    pub(crate) fn figure(&self, name: &str, count: u64) -> anyhow::Result<Figure> {
        let used = cpu::used(&[self.pid])?.saturating_sub(self.used_before);
        Figure::per_cpu_second(name, count, used)
    }
}

impl Figure {
    /// The figure for something that was done `count` times with this CPU time.
    #[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
    pub(crate) fn per_cpu_second(name: &str, count: u64, used: Duration) -> anyhow::Result<Self> {
        ensure!(
            used >= CPU_MIN,
            "{count} were done with {used:?} of CPU time, which is too little to measure: use more --seconds"
        );
        Ok(Self {
            name: name.to_owned(),
            unit: Unit::PerCpuSecond,
            value: count as f64 / used.as_secs_f64(),
        })
    }
}

/// Measures how much the memory of a broker grows.
#[derive(Debug)]
pub(crate) struct MemoryMeter {
    pid: u32,
    before: u64,
}

impl MemoryMeter {
    pub(crate) fn start(pid: u32) -> anyhow::Result<Self> {
        let before = memory::anonymous(pid)?;
        Ok(Self { pid, before })
    }

    /// The growth since the start, divided by `count`.
    #[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
    pub(crate) fn figure(&self, name: &'static str, count: u64) -> anyhow::Result<Figure> {
        ensure!(count > 0, "nothing was done");
        let grown = memory::anonymous(self.pid)?.saturating_sub(self.before);
        Ok(Figure {
            name: name.to_owned(),
            unit: Unit::Bytes,
            value: grown as f64 / count as f64,
        })
    }
}

/// Waits until the broker has finished what it does in the background. Its clients must stay silent.
pub(crate) fn wait_until_idle(connections: &mut Connections, pid: u32) -> anyhow::Result<()> {
    let deadline = Instant::now() + IDLE_AFTER_MAX;
    while Instant::now() < deadline {
        let before = cpu::used(&[pid])?;
        connections.serve_for(&mut Silent, WATCHED)?;
        if cpu::used(&[pid])?.saturating_sub(before) <= IDLE_CPU_MAX {
            break;
        }
    }
    Ok(())
}

/// Clients that expect no packet.
struct Silent;

impl Clients for Silent {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        _out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        anyhow::bail!("the idle client {client} received {:?}", packet.kind())
    }
}
