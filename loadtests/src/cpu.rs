//! CPU time of processes, from `/proc/<pid>/stat`.

use std::time::Duration;

use anyhow::Context as _;

/// Clock ticks per second in `/proc`. Linux always shows 100 to programs.
const TICKS_PER_SECOND: u64 = 100;

/// User and system time that the processes have used so far.
pub(crate) fn used(pids: &[u32]) -> anyhow::Result<Duration> {
    pids.iter().map(|pid| used_by(*pid)).sum()
}

/// The same for a process and its children, also those that have ended.
pub(crate) fn used_with_children(parent: u32) -> anyhow::Result<Duration> {
    let own = stat_of(parent)?;
    let mut ticks = own.ticks + own.ticks_of_ended_children;
    for entry in std::fs::read_dir("/proc")? {
        let pid = entry?
            .file_name()
            .to_str()
            .and_then(|name| name.parse().ok());
        // A process may end while the folder is read.
        let stat = pid.and_then(|pid| stat_of(pid).ok());
        ticks += stat
            .filter(|stat| stat.parent == u64::from(parent))
            .map_or(0, |stat| stat.ticks);
    }
    Ok(duration_of(ticks))
}

/// The number and the model of the machine's cores, if the kernel names one.
pub(crate) fn description() -> Option<String> {
    let info = std::fs::read_to_string("/proc/cpuinfo").ok()?;
    let cores = Vec::from_iter(info.lines().filter(|line| line.starts_with("model name")));
    let (_, model) = cores.first()?.split_once(": ")?;
    Some(format!("{} × {model}", cores.len()))
}

fn used_by(pid: u32) -> anyhow::Result<Duration> {
    Ok(duration_of(stat_of(pid)?.ticks))
}

const fn duration_of(ticks: u64) -> Duration {
    Duration::from_millis(ticks * 1_000 / TICKS_PER_SECOND)
}

#[derive(Debug, PartialEq, Eq)]
struct Stat {
    parent: u64,
    ticks: u64,
    ticks_of_ended_children: u64,
}

fn stat_of(pid: u32) -> anyhow::Result<Stat> {
    let path = format!("/proc/{pid}/stat");
    let stat = std::fs::read_to_string(&path).with_context(|| format!("reading {path}"))?;
    parse(&stat).with_context(|| format!("{path} has an unexpected format"))
}

/// The fields are counted from 1, as in proc(5). The second is the name in parentheses, which may contain spaces and
/// parentheses.
fn parse(stat: &str) -> Option<Stat> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let field = |number: usize| {
        after_name
            .split_ascii_whitespace()
            .nth(number - 3)?
            .parse::<u64>()
            .ok()
    };
    Some(Stat {
        parent: field(4)?,
        ticks: field(14)? + field(15)?,
        ticks_of_ended_children: field(16)? + field(17)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_process_may_contain_spaces_and_parentheses() {
        let stat = "42 (a ) b) S 1 2 3 4 5 6 7 8 9 10 70 30 4 1";
        let expected = Stat {
            parent: 1,
            ticks: 100,
            ticks_of_ended_children: 5,
        };
        assert_eq!(parse(stat), Some(expected));
        assert_eq!(parse("no fields"), None);
    }

    #[test]
    fn the_cpu_time_of_this_process_can_be_read() {
        let own = used(&[std::process::id()]).unwrap();
        assert!(used_with_children(std::process::id()).unwrap() >= own);
    }
}
