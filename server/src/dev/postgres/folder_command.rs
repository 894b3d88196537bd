//! Runs PostgreSQL's programs on a data folder even if their user cannot enter the folders above it.
//!
//! If the caller is root, the programs run as another user. This user owns the data folder, but it cannot enter, for
//! example, a home folder of mode 0700 above it. So this process opens the data folder, the program inherits the file
//! descriptor, and `-D /proc/self/fd/N` names it. Passing the folder as the working folder would not work: up to
//! version 15 the programs change their working folder and return to it by its path.

use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd as _;
use std::path::Path;

use rustix::io::{FdFlags, fcntl_setfd};
use tokio::process::{Child, Command};

use super::account::RunAs;

/// The signal that a program gets when the process that started it ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnParentDeath {
    /// SIGINT: a fast shutdown of the server.
    Interrupt,
    /// SIGKILL.
    Kill,
}

/// Starts programs through `setpriv`, so that they get a signal when this process ends. Without `setpriv` they continue
/// to run after this process was killed, until the next start ends them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Launcher(Option<std::path::PathBuf>);

impl Launcher {
    /// Uses `setpriv` if it supports `--pdeathsig`. The one of util-linux does, the one of busybox does not.
    pub(crate) async fn probe(setpriv: Option<std::path::PathBuf>) -> Self {
        let Some(setpriv) = setpriv else {
            return Self(None);
        };
        let tried = Command::new(&setpriv)
            .args(["--pdeathsig", "KILL", "--", "true"])
            .stdin(std::process::Stdio::null())
            .stdout(std::process::Stdio::null())
            .stderr(std::process::Stdio::null())
            .status()
            .await;
        Self(
            tried
                .is_ok_and(|status| status.success())
                .then_some(setpriv),
        )
    }

    fn command(&self, program: &Path, on_parent_death: OnParentDeath) -> Command {
        let Some(setpriv) = &self.0 else {
            return Command::new(program);
        };
        let signal = match on_parent_death {
            OnParentDeath::Interrupt => "INT",
            OnParentDeath::Kill => "KILL",
        };
        let mut command = Command::new(setpriv);
        command.args(["--pdeathsig", signal, "--"]).arg(program);
        command
    }
}

/// A PostgreSQL program with `-D` set. The caller can add arguments and start it.
#[derive(Debug)]
pub(crate) struct FolderCommand {
    command: Command,
    /// The data folder, which stays open until the child is started.
    folder: Option<File>,
}

impl FolderCommand {
    /// The arguments in `first` come before `-D`, because `--single` must be the first argument.
    pub(crate) fn new(
        (launcher, on_parent_death): (&Launcher, OnParentDeath),
        program: &Path,
        first: &[&str],
        folder: &Path,
        run_as: RunAs,
    ) -> io::Result<Self> {
        let mut command = launcher.command(program, on_parent_death);
        command
            .args(first)
            .arg("-D")
            .current_dir("/")
            .process_group(0)
            .kill_on_drop(true);
        // Variables of the caller such as PGPORT must not change the cluster. LC_ALL=C gives English messages.
        command
            .env_clear()
            .env("PATH", "/usr/bin:/bin")
            .env("LC_ALL", "C");
        let folder = match run_as {
            RunAs::Caller(_) => {
                command.arg(folder);
                None
            }
            RunAs::Other(ids) => {
                let opened = File::open(folder)?;
                command.arg(format!("/proc/self/fd/{}", opened.as_raw_fd()));
                // The standard library also removes the supplementary groups of root.
                command.gid(ids.gid).uid(ids.uid);
                Some(opened)
            }
        };
        Ok(Self { command, folder })
    }

    pub(crate) fn args(&mut self, args: impl IntoIterator<Item: AsRef<OsStr>>) -> &mut Self {
        self.command.args(args);
        self
    }

    pub(crate) fn streams(
        &mut self,
        stdin: impl Into<std::process::Stdio>,
        stdout: impl Into<std::process::Stdio>,
        stderr: impl Into<std::process::Stdio>,
    ) -> &mut Self {
        self.command.stdin(stdin).stdout(stdout).stderr(stderr);
        self
    }

    /// Starts the program. There is no `await` while the folder can be inherited. Everything runs on one thread, so no
    /// other child process inherits it.
    pub(crate) fn spawn(mut self) -> io::Result<Child> {
        if let Some(folder) = &self.folder {
            fcntl_setfd(folder, FdFlags::empty())?;
        }
        self.command.spawn()
    }
}
