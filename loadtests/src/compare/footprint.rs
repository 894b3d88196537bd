//! What the processes of a broker take from the machine: CPU time, writes to disk and context switches.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::Context as _;

use crate::cpu;

/// What all processes together have used in some time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Footprint {
    pub(super) cpu: Duration,
    /// 1 is a whole core.
    pub(super) cores: f64,
    /// The kernel counts whole pages, and nothing for a file system in memory.
    pub(super) written_bytes: u64,
    /// Voluntary or not. Those of a thread that has ended meanwhile are missing.
    pub(super) context_switches: u64,
}

/// The kernel's counters at one moment.
#[derive(Debug)]
pub(super) struct Counters {
    at: Instant,
    cpu: Duration,
    written_bytes: u64,
    /// By the folder of the thread. The kernel shows no sum for a process.
    context_switches: BTreeMap<PathBuf, u64>,
}

impl Counters {
    pub(super) fn read(pids: &[u32]) -> anyhow::Result<Self> {
        let mut counters = Self {
            at: Instant::now(),
            cpu: cpu::used(pids)?,
            written_bytes: 0,
            context_switches: BTreeMap::new(),
        };
        for pid in pids {
            let path = format!("/proc/{pid}/io");
            let io = fs::read_to_string(&path).with_context(|| format!("reading {path}"))?;
            let written = field(&io, "write_bytes");
            counters.written_bytes +=
                written.with_context(|| format!("{path} has no write_bytes"))?;
            for thread in fs::read_dir(format!("/proc/{pid}/task"))? {
                let thread = thread?.path();
                // A thread may end while the folder is read.
                if let Ok(status) = fs::read_to_string(thread.join("status")) {
                    let switches = context_switches(&status);
                    let switches = switches.context("the kernel counts no context switches")?;
                    counters.context_switches.insert(thread, switches);
                }
            }
        }
        Ok(counters)
    }

    pub(super) fn since(&self, before: &Self) -> Footprint {
        let switches = self.context_switches.iter().map(|(thread, count)| {
            count.saturating_sub(before.context_switches.get(thread).copied().unwrap_or(0))
        });
        let cpu = self.cpu.saturating_sub(before.cpu);
        Footprint {
            cpu,
            cores: cpu.div_duration_f64(self.at - before.at),
            written_bytes: self.written_bytes.saturating_sub(before.written_bytes),
            context_switches: switches.sum(),
        }
    }
}

fn context_switches(status: &str) -> Option<u64> {
    Some(field(status, "voluntary_ctxt_switches")? + field(status, "nonvoluntary_ctxt_switches")?)
}

/// The number in the line `name: number`.
fn field(text: &str, name: &str) -> Option<u64> {
    let mut lines = text.lines();
    let value = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;
    value.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_found_by_its_whole_name() {
        let io = "cancelled_write_bytes: 1\nwrite_bytes: 4096\n";
        assert_eq!(field(io, "write_bytes"), Some(4_096));
        assert_eq!(field(io, "write"), None);
        let status = "nonvoluntary_ctxt_switches:\t3\nvoluntary_ctxt_switches:\t40\n";
        assert_eq!(context_switches(status), Some(43));
    }

    #[test]
    fn a_thread_that_ends_does_not_hide_the_switches_of_others() {
        let begin = Instant::now();
        let counters = |seconds, threads: [(&str, u64); 2]| Counters {
            at: begin + Duration::from_secs(4 * seconds),
            cpu: Duration::from_secs(seconds),
            written_bytes: 100 * seconds,
            context_switches: threads.map(|(name, count)| (name.into(), count)).into(),
        };
        let before = counters(1, [("stays", 10), ("ends", 900)]);
        let used = counters(2, [("stays", 15), ("begins", 2)]).since(&before);
        assert_eq!(
            (used.cores, used.written_bytes, used.context_switches),
            (0.25, 100, 7)
        );
    }
}
