//! Starts and kills the host, a child process, and sends it requests.

use std::fs::File;
use std::net::Ipv4Addr;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, bail};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use crate::engine_rounds::ledger::Violation;
use crate::engine_wire::{HostResponse, Replica, Request, Row, WriteId, put_line, read_line};

/// Longest time from the start of the host until it has recovered.
pub(super) const RECOVERY_MAX: Duration = Duration::from_secs(60);
const SIGKILL: i32 = 9;
/// The standard error of the host, in the same folder as the folders of the nodes.
const LOG_FILE: &str = "host.log";

/// A process of `tessera-load engine-host`. It is killed when this is dropped. It also ends when this process ends.
pub(super) struct Host {
    child: Child,
    output: BufReader<ChildStdout>,
    /// The host ends when this is closed.
    #[expect(dead_code, reason = "must stay open as long as the host runs")]
    input: ChildStdin,
    /// Known after the host has printed it.
    port: Option<u16>,
    pub(super) started: Instant,
}

impl Host {
    /// Starts the host. Its standard error is appended to [`LOG_FILE`].
    pub(super) fn start(folder: &Path, nodes: u64) -> anyhow::Result<Self> {
        let log = File::options()
            .create(true)
            .append(true)
            .open(folder.join(LOG_FILE))?;
        let mut child = Command::new(std::env::current_exe()?)
            .arg("engine-host")
            .args(["--nodes", &nodes.to_string()])
            .arg("--folder")
            .arg(folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log)
            .kill_on_drop(true)
            .spawn()?;
        let output = child.stdout.take().context("the host has no output")?;
        let input = child.stdin.take().context("the host has no input")?;
        Ok(Self {
            child,
            output: BufReader::new(output),
            input,
            port: None,
            started: Instant::now(),
        })
    }

    /// Waits until the host has opened its folders. Returns the port that it listens on.
    pub(super) async fn port(&mut self) -> Result<u16, Violation> {
        if let Some(port) = self.port {
            return Ok(port);
        }
        let mut line = String::new();
        let reading = self.output.read_line(&mut line);
        let read = tokio::time::timeout(RECOVERY_MAX, reading).await;
        if read.is_err() {
            let why = "the host did not open its folders".to_owned();
            return Err(Violation::NotBack { why });
        }
        match line.trim().parse() {
            Ok(port) => {
                self.port = Some(port);
                Ok(port)
            }
            Err(_) => {
                let how = self.ended_within(Duration::from_secs(5)).await;
                let how = how.unwrap_or_else(|| format!("it printed {line:?} instead of a port"));
                Err(Violation::Ended { how })
            }
        }
    }

    /// Kills the host after this time. It is a violation if the host ends before.
    pub(super) async fn kill_after(mut self, time: Duration) -> anyhow::Result<Option<Violation>> {
        match self.ended_within(time).await {
            Some(how) => Ok(Some(Violation::Ended { how })),
            None => self.kill().await,
        }
    }

    /// Kills the host. It is a violation if it has ended before.
    pub(super) async fn kill(mut self) -> anyhow::Result<Option<Violation>> {
        self.child.start_kill()?;
        let status = self.child.wait().await?;
        let how = status.to_string();
        Ok((status.signal() != Some(SIGKILL)).then_some(Violation::Ended { how }))
    }

    async fn ended_within(&mut self, time: Duration) -> Option<String> {
        let ended = tokio::time::timeout(time, self.child.wait()).await.ok()?;
        Some(match ended {
            Ok(status) => status.to_string(),
            Err(error) => error.to_string(),
        })
    }
}

/// The standard error of all hosts that used this folder.
pub(super) fn log_of(folder: &Path) -> anyhow::Result<String> {
    let log = std::fs::read(folder.join(LOG_FILE))?;
    Ok(String::from_utf8_lossy(&log).into_owned())
}

/// A connection to a host.
pub(super) struct Connection {
    pub(super) reader: BufReader<OwnedReadHalf>,
    pub(super) writer: OwnedWriteHalf,
}

impl Connection {
    pub(super) async fn open(port: u16) -> anyhow::Result<Self> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        stream.set_nodelay(true)?;
        let (reader, writer) = stream.into_split();
        Ok(Self {
            reader: BufReader::new(reader),
            writer,
        })
    }

    /// Sends a request and returns the first answer.
    pub(super) async fn ask(&mut self, request: &Request) -> anyhow::Result<HostResponse> {
        let mut line = Vec::new();
        put_line(&mut line, request)?;
        self.writer.write_all(&line).await?;
        self.next().await
    }

    pub(super) async fn replicas(&mut self) -> anyhow::Result<Vec<Replica>> {
        let answer = self.ask(&Request::Replicas).await?;
        if let HostResponse::Replicas(replicas) = answer {
            return Ok(replicas);
        }
        Err(unexpected(answer))
    }

    pub(super) async fn rows(&mut self, node: u64) -> anyhow::Result<Vec<Row>> {
        let mut answer = self.ask(&Request::Rows { node }).await?;
        let mut rows = Vec::new();
        while let HostResponse::Rows(some) = answer {
            rows.extend(some);
            answer = self.next().await?;
        }
        if let HostResponse::RowsEnd = answer {
            return Ok(rows);
        }
        Err(unexpected(answer))
    }

    pub(super) async fn is_owned(&mut self, node: u64, id: WriteId) -> anyhow::Result<bool> {
        let answer = self.ask(&Request::IsOwned { node, id }).await?;
        if let HostResponse::IsOwned(is_owned) = answer {
            return Ok(is_owned);
        }
        Err(unexpected(answer))
    }

    async fn next(&mut self) -> anyhow::Result<HostResponse> {
        match read_line(&mut self.reader).await? {
            Some(answer) => Ok(answer),
            None => bail!("the host closed the connection"),
        }
    }
}

fn unexpected(answer: HostResponse) -> anyhow::Error {
    if let HostResponse::NotReady { why } = answer {
        return anyhow!(why);
    }
    anyhow!("unexpected answer: {answer:?}")
}
