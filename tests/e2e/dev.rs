//! Starts a separate `tessera dev` for a test, and waits for conditions.

use std::fs;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::LazyLock;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tempfile::TempDir;
use tessera_sdk::rest::Client;
use tessera_test_postgres::Database;
use tessera_test_postgres::shared::TestDatabase;
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep};

/// The time limit of each step. It is long because the machine may be busy.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);

/// The binary under test.
pub(crate) const TESSERA: &str = env!("CARGO_BIN_EXE_tessera");
/// With this environment, a control plane waits for the database of a busy machine, and servers shorten their policy delays.
pub(crate) const TEST_ENVIRONMENT: [(&str, &str); 2] = [
    ("TESSERA_DATABASE_TIMEOUT_MS", "20000"),
    (SHORT_DELAYS, "true"),
];
pub(crate) const SHORT_DELAYS: &str = "TESSERA_SHORT_DELAYS";

/// A temporary folder for the files of one `tessera dev`, and its ports. Other users cannot enter the folder.
pub(crate) struct Sandbox {
    root: TempDir,
    /// Without it, `dev` starts a PostgreSQL server of its own.
    database: Option<LazyLock<TestDatabase>>,
    pub(crate) mqtt_port: u16,
    pub(crate) api_port: u16,
}

/// A running `dev`. It is killed when this value is dropped, and then its child processes end too.
pub(crate) struct Dev {
    child: Child,
    stderr: PathBuf,
    stdout: PathBuf,
    ready_path: PathBuf,
    pub(crate) ready: Value,
}

impl Sandbox {
    /// Its `dev` gets a migrated database on the shared server, and short policy delays.
    pub(crate) fn new() -> Self {
        Self {
            database: Some(LazyLock::new(migrated_database)),
            ..Self::with_defaults()
        }
    }

    /// Its `dev` runs as a user's does: with its own PostgreSQL server, and the real delays.
    pub(crate) fn with_defaults() -> Self {
        Self {
            root: tempfile::tempdir().unwrap(),
            database: None,
            mqtt_port: free_port(),
            api_port: free_port(),
        }
    }

    pub(crate) fn database(&self) -> &Database {
        self.database.as_ref().unwrap()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.path("data")
    }

    /// The command that starts `dev`.
    pub(crate) fn command(&self) -> Command {
        let mut command = Command::new(TESSERA);
        command
            .arg("dev")
            .arg("--data-dir")
            .arg(self.data())
            .arg("--ready-file")
            .arg(self.path("ready.json"))
            .args(["--mqtt-port", &self.mqtt_port.to_string()])
            .args(["--api-port", &self.api_port.to_string()])
            .envs(TEST_ENVIRONMENT)
            .current_dir(self.root.path())
            .stdin(Stdio::null())
            .kill_on_drop(true);
        match &self.database {
            Some(database) => command.env("DATABASE_URL", database.url()),
            None => command.env_remove("DATABASE_URL").env_remove(SHORT_DELAYS),
        };
        command
    }

    pub(crate) async fn start(&self) -> Dev {
        self.start_with(self.command()).await
    }

    pub(crate) async fn start_with(&self, mut command: Command) -> Dev {
        let (stdout, stderr) = (self.path("stdout"), self.path("stderr"));
        let ready_path = self.path("ready.json");
        // If the last `dev` was killed, its ready file still exists until this start removes it.
        let previous = fs::read(&ready_path)
            .map_or(Value::Null, |bytes| serde_json::from_slice(&bytes).unwrap());
        let child = command
            .stdout(fs::File::create(&stdout).unwrap())
            .stderr(fs::File::create(&stderr).unwrap())
            .spawn()
            .unwrap();
        let mut dev = Dev {
            child,
            stderr,
            stdout,
            ready_path,
            ready: Value::Null,
        };
        dev.until_ready_again(&previous).await;
        dev
    }

    /// Runs a client command with the context of this installation.
    pub(crate) async fn tessera(&self, line: &str) -> Output {
        Command::new(TESSERA)
            .args(line.split_whitespace())
            .env("TESSERA_CONTEXT", self.data().join("dev.json"))
            .stdin(Stdio::null())
            .output()
            .await
            .unwrap()
    }
}

impl Dev {
    /// A client with the key of the platform administrator.
    pub(crate) fn rest(&self) -> Client {
        let member = |name: &str| self.ready[name].as_str().unwrap();
        let builder = Client::builder(member("api_url")).api_key(member("platform_api_key"));
        builder.build().unwrap()
    }

    /// Waits for a ready file that differs from `before`, and reads it.
    pub(crate) async fn until_ready_again(&mut self, before: &Value) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let read = fs::read(&self.ready_path).ok();
            let now: Option<Value> = read.map(|bytes| serde_json::from_slice(&bytes).unwrap());
            if let Some(now) = now
                && now != *before
            {
                self.ready = now;
                return;
            }
            let ended = self.child.try_wait().unwrap();
            assert!(ended.is_none(), "dev ended: {ended:?}\n{}", self.stderr());
            assert!(
                Instant::now() < deadline,
                "not ready in time\n{}",
                self.stderr()
            );
            sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) fn stderr(&self) -> String {
        fs::read_to_string(&self.stderr).unwrap()
    }

    pub(crate) fn stdout(&self) -> String {
        fs::read_to_string(&self.stdout).unwrap()
    }

    /// The process id of the first node.
    pub(crate) fn node_pid(&self) -> u32 {
        pid(&self.ready["node_pids"][0])
    }

    pub(crate) fn control_pid(&self) -> u32 {
        pid(&self.ready["control_pid"])
    }

    /// Process ids of node, control plane and PostgreSQL. The last exists only in [`Sandbox::with_defaults`].
    pub(crate) fn pids(&self) -> [u32; 3] {
        let postgres = pid(&self.ready["postgres_pid"]);
        [self.node_pid(), self.control_pid(), postgres]
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill(self.child.id().unwrap(), signal);
    }

    /// Stops `dev` cleanly, so that no processes and no temporary files remain.
    pub(crate) async fn stop(&mut self) {
        self.signal(Signal::TERM);
        assert!(self.ended().await.success(), "{}", self.stderr());
    }

    pub(crate) async fn ended(&mut self) -> std::process::ExitStatus {
        tokio::time::timeout(TIMEOUT, self.child.wait())
            .await
            .unwrap()
            .unwrap()
    }
}

fn pid(number: &Value) -> u32 {
    u32::try_from(number.as_u64().unwrap()).unwrap()
}

/// A database with all tables, on the server that all tests share.
pub(crate) fn migrated_database() -> TestDatabase {
    TestDatabase::migrated().unwrap()
}

pub(crate) fn kill(pid: u32, signal: Signal) {
    kill_process(Pid::from_raw(i32::try_from(pid).unwrap()).unwrap(), signal).unwrap();
}

/// Whether a process runs; a zombie does not.
pub(crate) fn is_running(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat"))
        .is_ok_and(|stat| !stat.rsplit_once(") ").unwrap().1.starts_with('Z'))
}

/// Processes that have the folder in their arguments.
pub(crate) fn processes_of(folder: &Path) -> Vec<String> {
    let folder = folder.to_str().unwrap();
    let entries = fs::read_dir("/proc").unwrap().filter_map(Result::ok);
    entries
        .filter_map(|entry| fs::read(entry.path().join("cmdline")).ok())
        .map(|line| String::from_utf8_lossy(&line).replace('\0', " "))
        .filter(|line| line.contains(folder))
        .collect()
}

/// Checks a condition repeatedly until it is true. The pauses grow with the wait, because many checks start a process.
pub(crate) async fn until<F: Future<Output = bool>>(what: &str, mut holds: impl FnMut() -> F) {
    let start = Instant::now();
    while !holds().await {
        let waited = start.elapsed();
        assert!(waited < TIMEOUT, "timeout while waiting until {what}");
        sleep((waited / 10).clamp(Duration::from_millis(20), Duration::from_millis(250))).await;
    }
}

/// Returns a free port that no other test and no `dev` chooses, in this process or another.
pub(crate) fn free_port() -> u16 {
    tessera_ports::reserve_for_test().unwrap()
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

/// The arguments of a process without `--exit-with-parent`.
pub(crate) fn arguments_of(pid: u32) -> Vec<String> {
    let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap();
    text(&line)
        .split_terminator('\0')
        .skip(1)
        .filter(|argument| *argument != "--exit-with-parent")
        .map(str::to_owned)
        .collect()
}
