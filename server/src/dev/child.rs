//! Starts a child process, checks whether it is ready, and stops it.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use tessera_sdk::rest::Client;
use tokio::process::{Child, ChildStdin, Command};

use super::postgres::cluster::Cluster;
use tessera_node::awaited_order;

use super::process::{Role, signal_child};

/// If a log is larger than this at a start, it is renamed and a new one begins. One old log is kept.
const LOG_BYTES_MAX: u64 = 8 << 20;
/// How many bytes at the end of a log are read to explain why a process failed.
const TAIL_BYTES: u64 = 2 << 10;
/// How many lines at the end of a log are shown.
const TAIL_LINES: usize = 6;

/// A program to start, its role, and its log file.
#[derive(Debug)]
pub(crate) struct Program {
    pub(crate) role: Role,
    pub(crate) log: PathBuf,
    pub(crate) kind: Kind,
}

#[derive(Debug)]
pub(crate) enum Kind {
    /// This program with the command `node`, `control` or `integrate`. It ends when its standard input closes.
    Own(OwnProgram),
    /// The private PostgreSQL server.
    Postgres(Box<Cluster>),
}

#[derive(Debug)]
pub(crate) struct OwnProgram {
    pub(crate) executable: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    /// Secrets are passed here, because every user of the machine can read the arguments of a process.
    pub(crate) environment: Vec<(&'static str, OsString)>,
    /// The client that asks whether the process is ready.
    pub(crate) probe: Client,
    /// Only a node has one.
    pub(crate) data_dir: Option<PathBuf>,
}

/// A started process.
#[derive(Debug)]
pub(crate) struct RunningProcess {
    child: Child,
    role: Role,
    pub(crate) pid: u32,
    /// Kept open while the process must run. It also closes when this process is killed.
    _stdin: Option<ChildStdin>,
}

impl Program {
    pub(crate) fn start(&self) -> io::Result<RunningProcess> {
        let log = open_log(&self.log)?;
        let mut child = match &self.kind {
            Kind::Own(own) => own.start(log)?,
            Kind::Postgres(cluster) => cluster.start(log).map_err(io::Error::other)?,
        };
        let pid = child
            .id()
            .ok_or_else(|| io::Error::other("the process ended at once"))?;
        let stdin = child.stdin.take();
        Ok(RunningProcess {
            child,
            role: self.role,
            pid,
            _stdin: stdin,
        })
    }

    /// Whether the process with this id is ready.
    pub(crate) async fn is_ready(&self, pid: u32) -> bool {
        match &self.kind {
            // The command that such a node waits for needs `dev` to run.
            Kind::Own(own) => {
                own.probe.is_ready().await.is_ok()
                    || own.data_dir.as_deref().and_then(awaited_order).is_some()
            }
            Kind::Postgres(cluster) => cluster.is_ready(pid),
        }
    }
}

impl OwnProgram {
    fn start(&self, log: File) -> io::Result<Child> {
        Command::new(&self.executable)
            .args(&self.arguments)
            .envs(self.environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log)
            // With its own process group the child gets no signal from Ctrl-C. `dev` stops its children in order.
            .process_group(0)
            // Ends the child if `dev` returns early after an error.
            .kill_on_drop(true)
            .spawn()
    }
}

impl RunningProcess {
    /// Waits until the process ends.
    pub(crate) async fn ended(&mut self) -> io::Result<ExitStatus> {
        self.child.wait().await
    }

    /// Sends the stop signal. Kills the process if it has not ended after `timeout`.
    pub(crate) async fn stop(&mut self, timeout: Duration) -> io::Result<ExitStatus> {
        signal_child(self.pid, self.role.stop_signal());
        match tokio::time::timeout(timeout, self.child.wait()).await {
            Ok(ended) => ended,
            Err(_elapsed) => self.kill().await,
        }
    }

    async fn kill(&mut self) -> io::Result<ExitStatus> {
        signal_child(self.pid, self.role.kill_signal());
        match tokio::time::timeout(Duration::from_secs(2), self.child.wait()).await {
            Ok(ended) => ended,
            Err(_elapsed) => {
                self.child.start_kill()?;
                self.child.wait().await
            }
        }
    }
}

fn open_log(path: &Path) -> io::Result<File> {
    if fs::metadata(path).is_ok_and(|meta| meta.len() > LOG_BYTES_MAX) {
        fs::rename(path, path.with_extension("log.1"))?;
    }
    File::options().create(true).append(true).open(path)
}

/// The last lines of a log.
pub(crate) fn log_tail(path: &Path) -> String {
    let read = || -> io::Result<Vec<u8>> {
        let mut file = File::open(path)?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(TAIL_BYTES)))?;
        let mut bytes = Vec::new();
        file.take(TAIL_BYTES).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let bytes = read().unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text
        .lines()
        .filter(|line| !line.trim().is_empty())
        .collect();
    lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_log_is_renamed_and_the_last_lines_can_be_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.log");
        let lines: String = (0..2_000).map(|n| format!("line {n}\n\n")).collect();
        fs::write(&path, &lines).unwrap();
        assert!(
            log_tail(&path).ends_with("line 1998\nline 1999"),
            "{}",
            log_tail(&path)
        );
        assert_eq!(log_tail(&path).lines().count(), TAIL_LINES);

        File::options()
            .write(true)
            .open(&path)
            .unwrap()
            .set_len(LOG_BYTES_MAX + 1)
            .unwrap();
        assert_eq!(open_log(&path).unwrap().metadata().unwrap().len(), 0);
        assert!(folder.path().join("node.log.1").exists());
        assert_eq!(log_tail(&folder.path().join("none")), "");
    }
}
