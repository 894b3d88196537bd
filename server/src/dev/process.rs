//! Identifies processes by id, start time and arguments. The system reuses process ids, so a signal is sent only if all
//! three match.

use std::fmt;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::private_file;

/// Other systems, such as macOS, have no `/proc`. There, `ps` and `lsof` are asked.
const HAS_PROC: bool = cfg!(target_os = "linux");
/// How often `dev` checks whether a process has ended.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// How long a process may take to end after the stop signal. Then it is killed.
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// The role of a supervised process. Processes are stopped in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// The integration worker.
    Worker,
    /// A node that has joined the first one. The second node has number 2.
    FurtherNode(u8),
    /// The first node.
    Node,
    Control,
    Postgres,
}

impl Role {
    pub(crate) const fn is_node(self) -> bool {
        matches!(self, Self::FurtherNode(_) | Self::Node)
    }

    /// The signal that stops the process cleanly. For PostgreSQL, SIGINT means a fast shutdown.
    pub(crate) const fn stop_signal(self) -> Signal {
        match self {
            Self::Worker | Self::FurtherNode(_) | Self::Node | Self::Control => Signal::TERM,
            Self::Postgres => Signal::INT,
        }
    }

    /// The signal that ends the process at once. With SIGQUIT, PostgreSQL also ends its child processes.
    pub(crate) const fn kill_signal(self) -> Signal {
        match self {
            Self::Worker | Self::FurtherNode(_) | Self::Node | Self::Control => Signal::KILL,
            Self::Postgres => Signal::QUIT,
        }
    }
}

/// The name of the process. Its log and its data folder have the same name.
impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Worker => f.write_str("worker"),
            Self::FurtherNode(number) => write!(f, "node-{number}"),
            Self::Node => f.write_str("node"),
            Self::Control => f.write_str("control"),
            Self::Postgres => f.write_str("postgres"),
        }
    }
}

/// One process that was started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ProcessRecord {
    pub(crate) role: Role,
    pub(crate) pid: u32,
    /// The start time of the process. On Linux it is in clock ticks since the system booted.
    started: u64,
}

impl ProcessRecord {
    /// Creates the record of a running process. Returns `None` if the process has ended.
    pub(crate) fn of(role: Role, pid: u32) -> Option<Self> {
        Some(Self {
            role,
            pid,
            started: Description::of(pid)?.stat.started,
        })
    }

    /// Whether the process still runs: id and start time match, and its arguments contain the data folder.
    pub(crate) fn is_running(&self, data: &Path) -> bool {
        Description::of(self.pid).is_some_and(|found| {
            found.stat.is_alive
                && found.stat.started == self.started
                && found.has_in_arguments(data)
        })
    }

    fn signal(&self, signal: Signal) {
        if let Some(pid) = i32::try_from(self.pid).ok().and_then(Pid::from_raw) {
            // The process may have ended in the meantime. The caller checks that afterwards.
            kill_process(pid, signal).ok();
        }
    }
}

/// Sends a signal to a child process. The system does not reuse the id of a child before `dev` has waited for it.
pub(crate) fn signal_child(pid: u32, signal: Signal) {
    if let Some(pid) = i32::try_from(pid).ok().and_then(Pid::from_raw) {
        kill_process(pid, signal).ok();
    }
}

/// The file that lists the running processes, so that the next start can end those that remain.
#[derive(Debug, Default)]
pub(crate) struct ProcessFile {
    path: PathBuf,
    records: Vec<ProcessRecord>,
}

impl ProcessFile {
    /// Reads the list of the last start. A missing or unreadable file counts as an empty list.
    pub(crate) fn open(path: PathBuf) -> Self {
        let records = fs::read(&path)
            .ok()
            .and_then(|bytes| serde_json::from_slice(&bytes).ok())
            .unwrap_or_default();
        Self { path, records }
    }

    /// Adds a started process. It replaces the earlier process with the same role.
    pub(crate) fn started(&mut self, record: ProcessRecord) -> io::Result<()> {
        self.records.retain(|known| known.role != record.role);
        self.records.push(record);
        self.write()
    }

    /// Ends the processes that remain from an earlier start, in order, and clears the list. Returns the roles of the
    /// ended processes.
    pub(crate) async fn end_remaining(&mut self, data: &Path) -> io::Result<Vec<Role>> {
        let mut left: Vec<ProcessRecord> = self
            .records
            .drain(..)
            .filter(|record| record.is_running(data))
            .collect();
        left.sort_by_key(|record| record.role);
        for record in &left {
            end(record, data).await?;
        }
        self.write()?;
        Ok(left.into_iter().map(|record| record.role).collect())
    }

    fn write(&self) -> io::Result<()> {
        let json = serde_json::to_vec_pretty(&self.records)?;
        private_file::replace(&self.path, &json)
    }
}

async fn end(record: &ProcessRecord, data: &Path) -> io::Result<()> {
    for signal in [
        record.role.stop_signal(),
        record.role.kill_signal(),
        Signal::KILL,
    ] {
        if !record.is_running(data) {
            return Ok(());
        }
        record.signal(signal);
        let deadline = Instant::now() + STOP_TIMEOUT;
        while record.is_running(data) && Instant::now() < deadline {
            sleep(CHECK_INTERVAL).await;
        }
    }
    if record.is_running(data) {
        let ProcessRecord { role, pid, .. } = record;
        return Err(io::Error::other(format!(
            "the {role} process {pid} of an earlier start does not end"
        )));
    }
    Ok(())
}

/// What the system says of a process.
#[derive(Debug)]
struct Description {
    stat: Stat,
    arguments: Vec<u8>,
}

impl Description {
    fn of(pid: u32) -> Option<Self> {
        if !HAS_PROC {
            return Self::from_ps(pid);
        }
        Some(Self {
            stat: parse_stat(&fs::read_to_string(proc_file(pid, "stat")).ok()?)?,
            arguments: fs::read(proc_file(pid, "cmdline")).ok()?,
        })
    }

    fn from_ps(pid: u32) -> Option<Self> {
        let line = output_about(
            pid,
            "ps",
            &["-ww", "-o", "state=", "-o", "lstart=", "-o", "args="],
        )?;
        Some(Self {
            stat: parse_ps(&line)?,
            arguments: line.into_bytes(),
        })
    }

    /// Whether an argument contains the folder's path.
    fn has_in_arguments(&self, folder: &Path) -> bool {
        let wanted = folder.as_os_str().as_bytes();
        self.arguments
            .windows(wanted.len())
            .any(|part| part == wanted)
    }
}

/// What a program prints about one process. Its dates do not depend on the user's language or time zone.
fn output_about(pid: u32, program: &str, options: &[&str]) -> Option<String> {
    let mut command = std::process::Command::new(program);
    command.args(options).args(["-p", &pid.to_string()]);
    command
        .env_remove("LC_ALL")
        .envs([("LC_TIME", "C"), ("TZ", "UTC")]);
    String::from_utf8(command.output().ok()?.stdout).ok()
}

/// Parses a state and a start time, such as `Ss Fri Jan  1 21:28:28 2027`. The time is only compared, so its digits stand for it.
fn parse_ps(line: &str) -> Option<Stat> {
    let words: Vec<&str> = line.split_whitespace().take(6).collect();
    let [state, _weekday, month, day, time, year] = words[..] else {
        return None;
    };
    let month = "JanFebMarAprMayJunJulAugSepOctNovDec".find(month)? / 3 + 1;
    let digits = format!("{year}{month:02}{day:0>2}{}", time.replace(':', ""));
    Some(Stat {
        is_alive: !state.starts_with(['Z', 'X']),
        started: digits.parse().ok()?,
    })
}

fn working_folder(pid: u32) -> Option<PathBuf> {
    if HAS_PROC {
        return Some(proc_file(pid, "cwd"));
    }
    let fields = output_about(pid, "lsof", &["-a", "-d", "cwd", "-Fn"])?;
    let name = fields.lines().find_map(|line| line.strip_prefix('n'));
    name.map(PathBuf::from)
}

/// Whether the folder is the working folder of the process. Returns false if the process belongs to another user, whose
/// working folder cannot be read.
pub(crate) fn has_working_folder(pid: u32, folder: &Path) -> bool {
    let (Some(Ok(its)), Ok(ours)) = (working_folder(pid).map(fs::metadata), fs::metadata(folder))
    else {
        return false;
    };
    (its.dev(), its.ino()) == (ours.dev(), ours.ino())
}

fn proc_file(pid: u32, name: &str) -> PathBuf {
    PathBuf::from(format!("/proc/{pid}/{name}"))
}

#[derive(Debug, PartialEq, Eq)]
struct Stat {
    is_alive: bool,
    started: u64,
}

/// Parses `/proc/<pid>/stat` (proc(5)). Field 3 is the state and field 22 the start time. The program name in field 2
/// may contain brackets and spaces, so it ends at the last bracket.
fn parse_stat(text: &str) -> Option<Stat> {
    let (_, rest) = text.rsplit_once(") ")?;
    let mut fields = rest.split(' ');
    let state = fields.next()?;
    let started = fields.nth(18)?.parse().ok()?;
    // Z is a zombie process: it has ended, but its parent has not waited for it yet.
    Some(Stat {
        is_alive: !matches!(state, "Z" | "X"),
        started,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Stdio;
    use tokio::io::AsyncReadExt as _;
    use tokio::process::Command;

    #[test]
    fn the_start_time_is_read_even_if_the_name_has_brackets() {
        let tail = "S 1 2 3 0 -1 4194560 1 0 0 0 0 0 0 0 20 0 1 0 987654 0 0";
        let alive = Stat {
            is_alive: true,
            started: 987_654,
        };
        assert_eq!(parse_stat(&format!("42 (node) {tail}")), Some(alive));
        let odd = parse_stat(&format!("42 (a) S 1 (b ) {}", tail.replacen('S', "Z", 1)));
        assert_eq!(
            odd,
            Some(Stat {
                is_alive: false,
                started: 987_654
            })
        );
        assert_eq!(parse_stat("42 (x"), None);
    }

    #[tokio::test]
    async fn a_process_is_ended_only_if_id_start_time_and_arguments_match() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data folder");
        let script = "trap '' TERM; echo started; read line; exit 0";
        let mut child = Command::new("sh")
            .args(["-c", script, "sh"])
            .arg(data.join("node"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut started = [0; 8];
        child
            .stdout
            .as_mut()
            .unwrap()
            .read_exact(&mut started)
            .await
            .unwrap();
        let record = ProcessRecord::of(Role::Postgres, child.id().unwrap()).unwrap();
        assert!(record.is_running(&data));

        let path = folder.path().join("processes.json");
        for (other, elsewhere) in [
            (
                ProcessRecord {
                    started: record.started + 1,
                    ..record.clone()
                },
                data.clone(),
            ),
            (record.clone(), folder.path().join("another")),
        ] {
            let mut file = ProcessFile {
                path: path.clone(),
                records: vec![],
            };
            file.started(other).unwrap();
            let mut file = ProcessFile::open(path.clone());
            assert_eq!(file.end_remaining(&elsewhere).await.unwrap(), []);
        }
        assert!(record.is_running(&data), "the process was not ended");

        ProcessFile {
            path: path.clone(),
            records: vec![],
        }
        .started(record.clone())
        .unwrap();
        let mut file = ProcessFile::open(path.clone());
        assert_eq!(file.end_remaining(&data).await.unwrap(), [Role::Postgres]);
        assert!(!record.is_running(&data));
        child.wait().await.unwrap();
        assert_eq!(ProcessFile::open(path).records, [], "the list is empty");
    }

    #[test]
    fn without_proc_a_process_is_described_by_ps() {
        for (state, is_alive) in [("Ss", true), ("Z+", false)] {
            let line = format!("{state}   Mon Feb  1 21:28:08 2027     tessera node\n");
            let started = 20_270_201_212_808;
            assert_eq!(parse_ps(&line), Some(Stat { is_alive, started }));
        }
        assert_eq!(parse_ps(""), None);
    }

    #[test]
    fn an_unreadable_list_counts_as_empty() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("processes.json");
        fs::write(&path, "{ half").unwrap();
        assert_eq!(ProcessFile::open(path).records, []);
    }
}
