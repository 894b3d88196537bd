//! What this node uses of its processors, memory and disk. Its check-ins tell that to the control plane.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tessera_tenancy::{ResourceSample, Utilization};

use crate::load::memory;

/// The pause between two samples, and so the time over which processor time is averaged.
const PAUSE: Duration = Duration::from_secs(5);

/// An older sample is not reported. A disk that hangs keeps the next one from being taken.
const AGE_MAX: Duration = Duration::from_secs(30);

/// Linux tells processor time in hundredths of a second, whatever its own clock is.
const MICROS_PER_TICK: u64 = 10_000;

/// The newest sample. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct Resources(Arc<Mutex<Option<Reading>>>);

#[derive(Debug, Clone, Copy)]
struct Reading {
    at: Instant,
    /// The processor time since the process has started.
    ticks: Option<u64>,
    sample: ResourceSample,
}

impl Resources {
    pub(crate) fn get(&self) -> Option<ResourceSample> {
        let last = (*self.0.lock())?;
        (last.at.elapsed() < AGE_MAX).then_some(last.sample)
    }

    /// Measures until it is dropped.
    pub(crate) async fn measure(self, data_dir: PathBuf) {
        let mut last = None;
        loop {
            let data_dir = data_dir.clone();
            last = tokio::task::spawn_blocking(move || Reading::take(&data_dir, last))
                .await
                .ok();
            *self.0.lock() = last;
            tokio::time::sleep(PAUSE).await;
        }
    }
}

impl Reading {
    fn take(data_dir: &Path, former: Option<Self>) -> Self {
        let read = |path: &str| fs::read_to_string(path).ok();
        let at = Instant::now();
        let ticks = read("/proc/self/stat").and_then(|stat| ticks_in(&stat));
        let cpu_millicores = former.and_then(|former| {
            // This respects the quota of a container, in whole cores.
            let cores = std::thread::available_parallelism().ok()?.get();
            cpu(ticks?.checked_sub(former.ticks?)?, at - former.at, cores)
        });
        let sample = ResourceSample {
            cpu_millicores,
            memory_bytes: memory(&read),
            disk_bytes: disk(data_dir),
        };
        Self { at, ticks, sample }
    }
}

/// The sum of `utime` and `stime`. The program's name stands before them, and may have spaces and brackets.
fn ticks_in(stat: &str) -> Option<u64> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let mut fields = after_name.split_whitespace().skip(11);
    let mut next = || fields.next()?.parse::<u64>().ok();
    next()?.checked_add(next()?)
}

fn cpu(ticks: u64, within: Duration, cores: usize) -> Option<Utilization> {
    let millis = u64::try_from(within.as_millis()).ok()?;
    let used = ticks.saturating_mul(MICROS_PER_TICK).checked_div(millis)?;
    let total = cores as u64 * 1_000;
    Some(Utilization {
        used: used.min(total),
        total,
    })
}

/// Blocks that are reserved for the administrator count neither as free nor as used, as in `df`.
pub(crate) fn disk(folder: &Path) -> Option<Utilization> {
    let stat = rustix::fs::statvfs(folder).ok()?;
    let bytes = |blocks: u64| blocks.saturating_mul(stat.f_frsize);
    let used = bytes(stat.f_blocks.saturating_sub(stat.f_bfree));
    let total = used.saturating_add(bytes(stat.f_bavail));
    (total > 0).then_some(Utilization { used, total })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processor_time_is_told_in_thousandths_of_a_core() {
        let ticks = ticks_in("7 (a) b) S 1 7 7 0 -1 4194304 9 0 0 0 500 250 3 4 20").unwrap();
        let measured = cpu(ticks, Duration::from_secs(5), 4).unwrap();
        assert_eq!((measured.used, measured.total), (1_500, 4_000));
        assert_eq!(cpu(ticks, Duration::ZERO, 4), None);
        assert_eq!(ticks_in("7 (a) S 1"), None);
    }

    #[test]
    fn what_cannot_be_measured_is_missing_and_not_zero() {
        let folder = tempfile::tempdir().unwrap();
        let first = Reading::take(folder.path(), None).sample;
        assert!(first.cpu_millicores.is_none() && first.disk_bytes.is_some());
        assert_eq!(disk(&folder.path().join("missing")), None);
    }
}
