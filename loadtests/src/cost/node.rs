//! A node that runs in valgrind, which counts its instructions.

use std::fs;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use super::profile::Counts;
use crate::child::{Child, free_ports, wait_for_port};
use crate::compare::broker::{Broker, Transport};
use crate::compare::programs::{Source, Tessera};

/// How long the node is left alone to count what it does in the background, and how often. It looks for its control plane
/// every two seconds.
const IDLE: Duration = Duration::from_secs(2);
const IDLE_SAMPLES: usize = 3;

/// A running node.
#[derive(Debug)]
pub(super) struct CountedNode {
    pub(super) process: Child,
    pub(super) broker: Broker,
    pub(super) counter: Counter,
}

/// Tells valgrind when to count.
#[derive(Debug, Clone)]
pub(super) struct Counter {
    pid: u32,
    folder: PathBuf,
    /// Profiles that valgrind has written.
    written: u32,
    /// When the last one was written.
    last: Instant,
    /// What the node does in a second without clients.
    background: Counts,
}

impl CountedNode {
    /// Lets `tessera dev` create a node, and a tenant of each kind that the paths use. Then the same node starts in
    /// valgrind, without control plane.
    pub(super) async fn start(program: &Path, folder: &Path) -> anyhow::Result<Self> {
        let mut installation = Tessera::new(Source::Program(program.to_owned()), folder, 3);
        let created = installation.start(Transport::Tcp).await;
        let unlogged = installation.switch_event_log_off(1).await;
        let limited = installation.limit_last_tenant().await;
        let data = installation.data_folder();
        installation.end().await?;
        let mut broker = created?;
        unlogged.and(limited)?;

        let [mqtt, admin, nobody] = free_ports()?;
        let mut arguments = valgrind(folder);
        arguments.push(program.display().to_string());
        arguments.extend(node(&data, (mqtt, admin, nobody)));
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let log = folder.join("counted-node.log");
        let mut process = Child::start(Path::new("env"), &arguments, log)?;
        wait_for_port(mqtt, Some(&mut process)).await?;
        (broker.port.address, broker.pid) = (mqtt.into(), process.pid);
        Ok(Self {
            counter: Counter {
                pid: process.pid,
                folder: folder.to_owned(),
                written: 0,
                last: Instant::now(),
                background: Counts::default(),
            },
            process,
            broker,
        })
    }
}

/// Sets the environment, too: several worker threads would take work from each other, now and then.
fn valgrind(folder: &Path) -> Vec<String> {
    vec![
        "TOKIO_WORKER_THREADS=1".to_owned(),
        "valgrind".to_owned(),
        "--tool=callgrind".to_owned(),
        "--collect-systime=yes".to_owned(),
        format!("--callgrind-out-file={}", folder.join(PROFILE).display()),
        format!("--vgdb-prefix={}", folder.join("vgdb").display()),
    ]
}

/// The arguments of the node. The control plane's port is not open.
fn node(
    data: &Path,
    (mqtt, admin, control): (SocketAddrV4, SocketAddrV4, SocketAddrV4),
) -> Vec<String> {
    let path = |name| data.join(name).display().to_string();
    [
        ("--data-dir", path("node")),
        ("--push-key-file", path("keys/push.key")),
        ("--server-key-file", path("keys/server.key")),
        ("--mqtt-listen", mqtt.to_string()),
        ("--admin-listen", admin.to_string()),
        ("--control-url", format!("http://{control}")),
        ("--log", "error".to_owned()),
    ]
    .into_iter()
    .fold(vec!["node".to_owned()], |mut all, (name, value)| {
        all.extend([name.to_owned(), value]);
        all
    })
}

/// Valgrind adds a number to this name.
const PROFILE: &str = "profile";

impl Counter {
    /// Counts what the node does without clients. On a busy machine, the same work takes longer and has more of this in it.
    #[expect(
        clippy::disallowed_methods,
        reason = "this thread has nothing else to do"
    )]
    pub(super) fn count_background(&mut self) -> anyhow::Result<()> {
        self.take()?;
        let mut idle = Vec::new();
        for _ in 0..IDLE_SAMPLES {
            let begin = self.last;
            std::thread::sleep(IDLE);
            let counts = self.take()?;
            idle.push(counts.map(|count| count / (self.last - begin).as_secs_f64()));
        }
        self.background = Counts::median(&idle);
        Ok(())
    }

    /// What was counted since the last call, without what the node does in the background.
    pub(super) fn take(&mut self) -> anyhow::Result<Counts> {
        self.write_profile()?;
        self.written += 1;
        let now = Instant::now();
        let time = now - std::mem::replace(&mut self.last, now);
        let file = self.last_profile();
        let profile = fs::read_to_string(&file);
        let profile = profile.with_context(|| format!("reading {}", file.display()))?;
        let background = self.background.map(|count| count * time.as_secs_f64());
        Ok(Counts::read(&profile)?.without(background))
    }

    /// Copies the profile of the last call of [`take`](Self::take).
    pub(super) fn copy_last(&self, to: &Path) -> anyhow::Result<()> {
        let copied = fs::copy(self.last_profile(), to);
        copied.with_context(|| format!("writing {}", to.display()))?;
        Ok(())
    }

    fn last_profile(&self) -> PathBuf {
        self.folder.join(format!("{PROFILE}.{}", self.written))
    }

    fn write_profile(&self) -> anyhow::Result<()> {
        let mut vgdb = Command::new("vgdb");
        vgdb.arg(format!(
            "--vgdb-prefix={}",
            self.folder.join("vgdb").display()
        ));
        vgdb.arg(format!("--pid={}", self.pid)).arg("dump");
        let output = vgdb.output().context("starting vgdb")?;
        let text = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "vgdb has failed: {text}");
        Ok(())
    }
}
