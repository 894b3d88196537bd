//! A server process that ends with this one, and the folder that it runs in.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use crate::programs::output_of;

/// Runs a server until standard input closes, which also happens if this process is killed. Then it removes `$REMOVE`.
const WATCH: &str = r#"
"$@" >log 2>&1 &
server=$!
read -r _
kill "-$SIGNAL" "$server"
wait "$server" 2>/dev/null
[ -z "$REMOVE" ] || rm -rf "$REMOVE"
"#;
/// PostgreSQL and PgBouncer refuse to run as root.
const AS_POSTGRES: [&str; 4] = [
    "setpriv",
    "--reuid=postgres",
    "--regid=postgres",
    "--init-groups",
];
/// A server's socket is in its folder, and the path of a socket has at most 107 bytes.
const PARENT_PATH_LEN_MAX: usize = 64;
const START_MAX: Duration = Duration::from_mins(2);
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// A folder that the user of a server can write.
#[derive(Debug, Clone)]
pub struct Folder {
    path: PathBuf,
    is_temporary: bool,
}

/// How a server is stopped.
#[derive(Debug, Clone, Copy)]
pub enum Stop {
    /// With SIGINT, at which PostgreSQL ends its sessions and shuts down cleanly.
    Interrupt,
    /// With SIGKILL, for a server that would otherwise wait for its clients.
    Kill,
}

/// A running server. It stops when this is dropped, or when this process ends in any way.
#[derive(Debug)]
pub struct Daemon {
    folder: Folder,
    watcher: Child,
}

impl Folder {
    /// A new folder, which is removed when its server stops.
    pub fn temporary() -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new()
            .prefix("tessera-")
            .tempdir_in(temporary_parent())?;
        Self::own(folder.keep(), true)
    }

    /// Creates a folder that stays. The user `postgres` must be able to enter its parent.
    pub fn create(path: PathBuf) -> anyhow::Result<Self> {
        fs::create_dir(&path).with_context(|| format!("creating {}", path.display()))?;
        Self::own(path, false)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) const fn is_temporary(&self) -> bool {
        self.is_temporary
    }

    /// A command that runs in this folder, as its owner.
    pub(crate) fn command(&self, program: &Path) -> Command {
        let mut command = Command::new("env");
        command.args(as_owner()).arg(program);
        command.current_dir(&self.path);
        command
    }

    fn own(path: PathBuf, is_temporary: bool) -> anyhow::Result<Self> {
        if is_root() {
            output_of(Command::new("chown").arg("postgres").arg(&path))?;
        }
        Ok(Self { path, is_temporary })
    }
}

impl Daemon {
    /// Starts a program in the folder, and waits until it is ready. Its output goes to the file `log` there.
    #[expect(clippy::disallowed_methods, reason = "every call of this crate blocks")]
    pub fn start(
        folder: Folder,
        program: &Path,
        arguments: &[impl AsRef<OsStr>],
        stop: Stop,
        is_ready: impl Fn() -> bool,
    ) -> anyhow::Result<Self> {
        let signal = match stop {
            Stop::Interrupt => "INT",
            Stop::Kill => "KILL",
        };
        let remove = folder.is_temporary.then_some(folder.path.as_os_str());
        let watcher = Command::new("sh")
            .args(["-c", WATCH, "watch"])
            .args(as_owner())
            .arg(program)
            .args(arguments)
            .current_dir(&folder.path)
            .env("SIGNAL", signal)
            .env("REMOVE", remove.unwrap_or_default())
            .stdin(Stdio::piped())
            // Ctrl-C must not end the watcher before it has cleaned up.
            .process_group(0)
            .spawn()?;
        let daemon = Self { folder, watcher };
        let deadline = Instant::now() + START_MAX;
        while !is_ready() {
            ensure!(
                Instant::now() < deadline,
                "{} is not ready after {START_MAX:?}: {}",
                program.display(),
                fs::read_to_string(daemon.folder().join("log")).unwrap_or_default()
            );
            std::thread::sleep(LOOK_EVERY);
        }
        Ok(daemon)
    }

    pub fn folder(&self) -> &Path {
        &self.folder.path
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        // This closes the watcher's input, and returns when the server has stopped.
        drop(self.watcher.wait());
    }
}

/// Prefers `TMPDIR`, which may be in memory. Returns `/tmp` if that path is too long, or if the user `postgres` cannot enter it.
fn temporary_parent() -> PathBuf {
    let folder = std::env::temp_dir();
    let is_open = |path: &Path| fs::metadata(path).is_ok_and(|it| it.mode() & 0o001 != 0);
    match folder.as_os_str().len() <= PARENT_PATH_LEN_MAX && folder.ancestors().all(is_open) {
        true => folder,
        false => PathBuf::from("/tmp"),
    }
}

/// The words before a program that make it run as the owner of a [`Folder`].
fn as_owner() -> &'static [&'static str] {
    if is_root() { &AS_POSTGRES } else { &[] }
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}
