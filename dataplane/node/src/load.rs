//! How much of what this node can give to devices is in use. An autoscaler follows it.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tessera_frontend::Metrics;
use tessera_tenancy::Utilization;
use tokio::runtime::Handle;
use tokio::time::{Instant, sleep};

/// The time over which the threads are measured.
pub(crate) const MEASURED_OVER: Duration = Duration::from_secs(10);

/// The largest of three shares, each from 0 to 1: the busy time of the threads that serve devices, the connections of the
/// limit on open files, and the resident memory of its limit. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct DevicesLoad(Arc<AtomicU64>);

impl DevicesLoad {
    pub(crate) fn get(&self) -> f64 {
        f64::from_bits(self.0.load(Ordering::Relaxed))
    }

    /// Measures until it is dropped.
    pub(crate) async fn measure(self, metrics: Arc<Metrics>) {
        let threads = Handle::current().metrics();
        let workers = 0..threads.num_workers();
        let busy = || -> Duration {
            let each = workers
                .clone()
                .map(|one| threads.worker_total_busy_duration(one));
            each.sum()
        };
        loop {
            let (began, busy_before) = (Instant::now(), busy());
            sleep(MEASURED_OVER).await;
            let available = began.elapsed().as_secs_f64() * workers.len() as f64;
            let of_threads = busy().saturating_sub(busy_before).as_secs_f64() / available;
            let connections = metrics.connections.get().unsigned_abs();
            let read = |path: &str| fs::read_to_string(path).ok();
            let load = of_threads.max(share_of_limits(connections, read)).min(1.0);
            self.0.store(load.to_bits(), Ordering::Relaxed);
        }
    }
}

/// The larger share of open files and of memory. A limit that Linux does not tell counts as none.
fn share_of_limits(connections: u64, read: impl Fn(&str) -> Option<String>) -> f64 {
    let files_max = number(&read, "/proc/self/limits", "Max open files");
    let shares = [
        files_max.map(|max| connections as f64 / max as f64),
        memory(&read).map(|bytes| bytes.used as f64 / bytes.total as f64),
    ];
    shares.into_iter().flatten().fold(0.0, f64::max)
}

/// The resident bytes of this process, of the lowest limit that its machine and its control groups set.
pub(crate) fn memory(read: &impl Fn(&str) -> Option<String>) -> Option<Utilization> {
    let bytes = |kib: u64| kib.saturating_mul(1_024);
    let limit_files = memory_limit_files(&read("/proc/self/cgroup").unwrap_or_default());
    let limits = limit_files.iter().filter_map(|file| number(read, file, ""));
    let total = limits
        .chain(number(read, "/proc/meminfo", "MemTotal:").map(bytes))
        .min()?;
    let used = bytes(number(read, "/proc/self/status", "VmRSS:")?);
    Some(Utilization { used, total })
}

/// The number that follows a label at the start of a line.
fn number(read: &impl Fn(&str) -> Option<String>, path: &str, label: &str) -> Option<u64> {
    let text = read(path)?;
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}

/// The files that may limit the memory of a process with this `/proc/self/cgroup`: those of its control group and of all groups
/// above it, in both versions of cgroups. A container sees its own group as the root, and a service of systemd does not.
fn memory_limit_files(cgroups: &str) -> Vec<String> {
    let mut files = Vec::new();
    for line in cgroups.lines() {
        let mut fields = line.splitn(3, ':').skip(1);
        let (root, names): (&str, &[&str]) = match fields.next() {
            Some("") => ("/sys/fs/cgroup", &["memory.max", "memory.high"]),
            Some("memory") => ("/sys/fs/cgroup/memory", &["memory.limit_in_bytes"]),
            Some(_) | None => continue,
        };
        for group in Path::new(fields.next().unwrap_or("/")).ancestors() {
            files.extend(
                names
                    .iter()
                    .map(|name| format!("{root}{}", group.join(name).display())),
            );
        }
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_memory_limit_of_any_control_group_above_the_process_counts() {
        for limited in [
            "memory.max",
            "a.slice/memory.max",
            "a.slice/b.service/memory.max",
            "a.slice/b.service/memory.high",
            "memory/c/memory.limit_in_bytes",
        ] {
            let share = share_of_limits(0, |path| {
                let text = match path {
                    "/proc/self/cgroup" => "5:cpu:/d\n4:memory:/c\n0::/a.slice/b.service\n",
                    "/proc/self/status" => "VmRSS: 100 kB\n",
                    _ if path == format!("/sys/fs/cgroup/{limited}") => "204800\n",
                    _ => "409600\n",
                };
                Some(text.to_owned())
            });
            assert_eq!(share, 0.5, "{limited}");
        }
    }

    #[test]
    fn the_limit_that_is_nearest_counts() {
        let share = |connections, container: &'static str| {
            share_of_limits(connections, |path| {
                let text = match path {
                    "/proc/self/limits" => {
                        "Max processes 9 9\nMax open files   1000   4000  files\n"
                    }
                    "/proc/self/status" => "VmHWM: 9 kB\nVmRSS:\t  100 kB\n",
                    "/proc/meminfo" => "MemTotal:  1000 kB\n",
                    "/proc/self/cgroup" => "0::/\n",
                    _ => container,
                };
                Some(text.to_owned())
            })
        };
        assert_eq!(share(0, "max\n"), 0.1);
        assert_eq!(share(0, "204800\n"), 0.5);
        assert_eq!(share(750, "204800\n"), 0.75);
        assert_eq!(share_of_limits(750, |_| None), 0.0);
    }
}
