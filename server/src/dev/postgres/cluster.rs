//! The private PostgreSQL cluster. It is created once and started by each `dev`. Only its Unix socket accepts
//! connections.

use std::ffi::OsString;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use tokio::io::AsyncWriteExt as _;
use tokio::process::Child;

use super::account::{Ids, RunAs};
use super::find::Programs;
use super::folder_command::{FolderCommand, Launcher, OnParentDeath};
use super::sockets;
use crate::dev::{private_file, process};

/// The role that owns the cluster. No client connects with it.
const SUPERUSER: &str = "postgres";
/// The role of the control plane. It is no superuser, and row-level security applies to it.
const ROLE: &str = "tessera";
/// The database of the control plane.
const DATABASE: &str = "tessera";
/// The number in the name of the socket. No TCP port is opened.
const PORT: u16 = 5432;
/// The rules for connections: only this role may connect, with its password, through the socket.
const HBA: &str = "local tessera tessera scram-sha-256\n";
/// The name of a new cluster's folder begins with this until the cluster is complete.
const UNFINISHED: &str = "postgres.new-";
/// How many lines of a failed program's output the error shows.
const ERROR_LINES_MAX: usize = 8;

/// Errors of creating or starting the cluster.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClusterError {
    #[error("{what}: {source}")]
    Io { what: String, source: io::Error },
    #[error("{program} failed ({status}):\n{output}")]
    Program {
        program: &'static str,
        status: String,
        output: String,
    },
    #[error("{0} exists and is not a PostgreSQL cluster")]
    Foreign(PathBuf),
}

fn io_error(what: impl Into<String>) -> impl FnOnce(io::Error) -> ClusterError {
    let what = what.into();
    move |source| ClusterError::Io { what, source }
}

/// What is known about a cluster that exists on disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Existing {
    pub(crate) major: u32,
    pub(crate) owner: Ids,
}

impl Existing {
    /// Reads the folder without changing it. Returns `None` if it does not exist.
    pub(crate) fn look(folder: &Path) -> Result<Option<Self>, ClusterError> {
        let reading = |error| io_error(format!("reading {}", folder.display()))(error);
        let meta = match fs::metadata(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            other => other.map_err(reading)?,
        };
        let version = match fs::read_to_string(folder.join("PG_VERSION")) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(ClusterError::Foreign(folder.to_owned()));
            }
            other => other.map_err(reading)?,
        };
        let major = version
            .trim()
            .parse()
            .map_err(|_| ClusterError::Foreign(folder.to_owned()))?;
        Ok(Some(Self {
            major,
            owner: Ids {
                uid: meta.uid(),
                gid: meta.gid(),
            },
        }))
    }
}

/// The cluster of one data folder.
#[derive(Debug, Clone)]
pub(crate) struct Cluster {
    pub(crate) programs: Programs,
    pub(crate) launcher: Launcher,
    pub(crate) run_as: RunAs,
    /// The absolute path of the cluster's files.
    pub(crate) folder: PathBuf,
    /// The folder of the socket; see [`sockets`].
    pub(crate) sockets: PathBuf,
    /// The password of the control plane's role. It has only letters and digits.
    pub(crate) password: String,
}

impl Cluster {
    /// Creates the cluster in a temporary folder and renames the folder when the cluster is complete. So after a
    /// crash there is either a complete cluster or none.
    pub(crate) async fn create(&self) -> Result<(), ClusterError> {
        self.remove_unfinished()
            .map_err(io_error("removing an unfinished cluster"))?;
        let building = self
            .folder
            .with_file_name(format!("{UNFINISHED}{}", std::process::id()));
        DirBuilder::new()
            .mode(0o700)
            .create(&building)
            .and_then(|()| sockets::give_to_cluster_user(&building, self.run_as))
            .map_err(io_error(format!("creating {}", building.display())))?;
        self.initialise(&building).await?;
        self.create_role(&building).await?;
        // The file that initdb created is overwritten, not replaced, so that it keeps its owner.
        fs::write(building.join("pg_hba.conf"), HBA)
            .and_then(|()| File::open(building.join("pg_hba.conf"))?.sync_all())
            .and_then(|()| fs::rename(&building, &self.folder))
            .and_then(|()| private_file::sync_folder_of(&self.folder))
            .map_err(io_error(format!("finishing {}", self.folder.display())))
    }

    /// Starts the server, which writes its log to `log`.
    pub(crate) fn start(&self, log: File) -> Result<Child, ClusterError> {
        self.remove_old_pid_file()
            .map_err(io_error("removing an old postmaster.pid"))?;
        let starting = || io_error("starting postgres");
        let also = log.try_clone().map_err(starting())?;
        let mut command = self
            .command(
                OnParentDeath::Interrupt,
                &self.programs.postgres(),
                &[],
                &self.folder,
            )
            .map_err(starting())?;
        command
            .args(self.server_arguments())
            .streams(Stdio::null(), log, also);
        command.spawn().map_err(starting())
    }

    /// Whether the server with this process id accepts connections. `pg_ctl` checks it in the same way.
    pub(crate) fn is_ready(&self, pid: u32) -> bool {
        fs::read_to_string(self.pid_file()).is_ok_and(|text| has_ready_state(&text, pid))
    }

    /// The URL with which the control plane connects.
    pub(crate) fn url(&self) -> String {
        let (password, sockets) = (&self.password, self.sockets.display());
        format!("postgres://{ROLE}:{password}@localhost:{PORT}/{DATABASE}?host={sockets}")
    }

    async fn initialise(&self, folder: &Path) -> Result<(), ClusterError> {
        let initdb = self.programs.initdb();
        let mut command = self
            .command(OnParentDeath::Kill, &initdb, &[], folder)
            .map_err(io_error("starting initdb"))?;
        command.args(["--username", SUPERUSER, "--encoding", "UTF8", "--no-locale"]);
        // No connection is accepted until the role and its rule exist.
        command.args([
            "--auth-local",
            "reject",
            "--auth-host",
            "reject",
            "--data-checksums",
        ]);
        command.streams(Stdio::null(), Stdio::piped(), Stdio::piped());
        let output = command
            .spawn()
            .map_err(io_error("starting initdb"))?
            .wait_with_output()
            .await;
        succeeded("initdb", &output.map_err(io_error("waiting for initdb"))?)
    }

    /// Creates the role and the database in single-user mode, so that the password is in no argument and no file.
    async fn create_role(&self, folder: &Path) -> Result<(), ClusterError> {
        let doing = || io_error("creating the database role");
        let mut command = self
            .command(
                OnParentDeath::Kill,
                &self.programs.postgres(),
                &["--single"],
                folder,
            )
            .map_err(doing())?;
        command.args(["-c", "exit_on_error=on", "postgres"]);
        command.streams(Stdio::piped(), Stdio::null(), Stdio::piped());
        let mut child = command.spawn().map_err(doing())?;
        if let Some(mut stdin) = child.stdin.take() {
            let script = role_script(&self.password);
            // If the program ends early, its own error message is more useful than this one.
            drop(stdin.write_all(script.as_bytes()).await);
        }
        let output = child.wait_with_output().await.map_err(doing())?;
        succeeded("postgres --single", &output)
    }

    fn command(
        &self,
        on_parent_death: OnParentDeath,
        program: &Path,
        first: &[&str],
        folder: &Path,
    ) -> io::Result<FolderCommand> {
        let started_by = (&self.launcher, on_parent_death);
        FolderCommand::new(started_by, program, first, folder, self.run_as)
    }

    fn server_arguments(&self) -> Vec<OsString> {
        let mut arguments = Vec::new();
        let mut set = |name: &str, value: &std::ffi::OsStr| {
            let mut setting = OsString::from(name);
            setting.push("=");
            setting.push(value);
            arguments.extend([OsString::from("-c"), setting]);
        };
        set("listen_addresses", "".as_ref());
        set("port", PORT.to_string().as_ref());
        set("unix_socket_directories", self.sockets.as_os_str());
        set("unix_socket_permissions", "0700".as_ref());
        set("max_connections", "50".as_ref());
        set("shared_buffers", "32MB".as_ref());
        set("logging_collector", "off".as_ref());
        set("cluster_name", "tessera-dev".as_ref());
        // `-D` may contain only the number of an open folder. This setting puts the path into the arguments, so that
        // the next `dev` can recognise the process.
        set("tessera.data_dir", self.folder.as_os_str());
        arguments
    }

    fn pid_file(&self) -> PathBuf {
        self.folder.join("postmaster.pid")
    }

    /// After a crash the process id in the file may belong to another process, and the server would refuse to start.
    /// This `dev` holds the lock of the data folder, so no other `dev` runs the server. If somebody started the
    /// server by hand, the file is kept.
    fn remove_old_pid_file(&self) -> io::Result<()> {
        let Ok(text) = fs::read_to_string(self.pid_file()) else {
            return Ok(());
        };
        let pid = text
            .lines()
            .next()
            .and_then(|line| line.trim().parse().ok());
        // The working folder of a PostgreSQL server is its data folder.
        if pid.is_some_and(|pid| process::has_working_folder(pid, &self.folder)) {
            return Ok(());
        }
        private_file::remove(&self.pid_file())
    }

    fn remove_unfinished(&self) -> io::Result<()> {
        let Some(parent) = self.folder.parent() else {
            return Ok(());
        };
        for entry in fs::read_dir(parent)? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(UNFINISHED) {
                fs::remove_dir_all(entry.path())?;
            }
        }
        Ok(())
    }
}

/// One statement in each line, as single-user mode requires. The migrations of the control plane create roles, so its
/// role may do that. It may not bypass row-level security.
fn role_script(password: &str) -> String {
    debug_assert!(
        password.bytes().all(|b| b.is_ascii_alphanumeric()),
        "the password is put into quotes without escaping"
    );
    format!(
        "CREATE ROLE {ROLE} LOGIN CREATEROLE NOSUPERUSER NOBYPASSRLS PASSWORD '{password}'\n\
         CREATE DATABASE {DATABASE} OWNER {ROLE}\n"
    )
}

/// `postmaster.pid`: line 1 is the process id, line 8 the state (`miscadmin.h`).
fn has_ready_state(text: &str, pid: u32) -> bool {
    let mut lines = text.lines();
    let of_this_process = lines.next().and_then(|line| line.trim().parse().ok()) == Some(pid);
    of_this_process && lines.nth(6).is_some_and(|state| state.trim() == "ready")
}

fn succeeded(program: &'static str, output: &Output) -> Result<(), ClusterError> {
    if output.status.success() {
        return Ok(());
    }
    let text = [output.stdout.as_slice(), output.stderr.as_slice()].concat();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text
        .lines()
        .filter(|line| !line.trim().is_empty())
        .collect();
    let last = &lines[lines.len().saturating_sub(ERROR_LINES_MAX)..];
    let status = output.status.to_string();
    Err(ClusterError::Program {
        program,
        status,
        output: last.join("\n"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_server_is_ready_when_its_pid_file_says_so() {
        let file = |state: &str| {
            format!("42\n/proc/self/fd/9\n1795367690\n5432\n/tmp/x\n\n 1 6\n{state}\n")
        };
        assert!(has_ready_state(&file("ready   "), 42));
        assert!(!has_ready_state(&file("starting"), 42));
        assert!(
            !has_ready_state(&file("ready   "), 43),
            "the file of an earlier server"
        );
        assert!(!has_ready_state("42\n", 42), "half written");
    }

    #[test]
    fn a_folder_with_other_files_is_not_a_cluster() {
        let root = tempfile::tempdir().unwrap();
        assert!(Existing::look(&root.path().join("none")).unwrap().is_none());
        let foreign = Existing::look(root.path());
        assert!(matches!(foreign, Err(ClusterError::Foreign(_))));
        fs::write(root.path().join("PG_VERSION"), "15\n").unwrap();
        assert_eq!(Existing::look(root.path()).unwrap().unwrap().major, 15);
    }
}
