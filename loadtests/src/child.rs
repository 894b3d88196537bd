//! A child process that ends with this one. The kernel signals it even if this process is killed.

use std::fs::File;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use rustix::process::{Pid, Signal, kill_process};
use tokio::net::TcpStream;
use tokio::process::Command;
use tokio::time::{sleep, timeout};

/// How long a process may take to end after SIGTERM. Then it is killed.
const STOP_MAX: Duration = Duration::from_secs(30);
/// How long a broker may take until it accepts connections.
const START_MAX: Duration = Duration::from_secs(30);
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// A running process.
#[derive(Debug)]
pub(crate) struct Child {
    process: tokio::process::Child,
    pub(crate) pid: u32,
    log: PathBuf,
}

impl Child {
    /// Starts a program, whose output goes to `log`. Must be called on the main thread: the kernel signals a child when
    /// the thread that started it ends.
    pub(crate) fn start(program: &Path, arguments: &[&str], log: PathBuf) -> anyhow::Result<Self> {
        let output = File::create(&log)?;
        let process = Command::new("setpriv")
            .args(["--pdeathsig", "TERM", "--"])
            .arg(program)
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output)
            // Ctrl-C reaches only this process, which then stops its children in order.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("starting {} with setpriv", program.display()))?;
        let pid = process.id().context("the process ended at once")?;
        Ok(Self { process, pid, log })
    }

    /// Returns an error if the process has ended.
    pub(crate) fn check(&mut self) -> anyhow::Result<()> {
        if let Some(status) = self.process.try_wait()? {
            let log = std::fs::read_to_string(&self.log).unwrap_or_default();
            bail!("the broker ended with {status}. Its output:\n{log}");
        }
        Ok(())
    }

    /// Waits until the process ends by itself.
    pub(crate) async fn ended(mut self) -> anyhow::Result<()> {
        Ok(self.process.wait().await.map(drop)?)
    }

    /// Stops the process, and waits until it has ended.
    pub(crate) async fn stop(mut self) -> anyhow::Result<()> {
        // Another process may have the id of one that has ended.
        if self.process.try_wait()?.is_some() {
            return Ok(());
        }
        signal(self.pid, Signal::TERM)?;
        if timeout(STOP_MAX, self.process.wait()).await.is_err() {
            self.process.kill().await?;
        }
        Ok(())
    }
}

/// Waits until a broker accepts connections on this port.
pub(crate) async fn wait_for_port(
    port: SocketAddrV4,
    mut child: Option<&mut Child>,
) -> anyhow::Result<()> {
    let deadline = Instant::now() + START_MAX;
    while TcpStream::connect(port).await.is_err() {
        if let Some(child) = &mut child {
            child.check()?;
        }
        if Instant::now() >= deadline {
            bail!("no connection to {port} within {START_MAX:?}");
        }
        sleep(CHECK_INTERVAL).await;
    }
    Ok(())
}

/// Sends a signal to a process.
pub(crate) fn signal(pid: u32, signal: Signal) -> anyhow::Result<()> {
    let process = i32::try_from(pid).ok().and_then(Pid::from_raw);
    let process = process.with_context(|| format!("{pid} is not a process id"))?;
    kill_process(process, signal).with_context(|| format!("sending a signal to process {pid}"))
}

/// Finds free ports of 127.0.0.1, and reserves them until this process ends.
pub(crate) fn free_ports<const COUNT: usize>() -> anyhow::Result<[SocketAddrV4; COUNT]> {
    let mut ports = [SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0); COUNT];
    for port in &mut ports {
        port.set_port(tessera_ports::reserve_for_test().context("finding a free port")?);
    }
    Ok(ports)
}
