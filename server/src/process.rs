//! What the servers have in common: log and traces, the end of the process, key files.

use std::future::Future;
use std::os::unix::net::UnixDatagram;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::str::FromStr;

use anyhow::Context as _;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tessera_tenancy::KeyFileError;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::log::{self, LOG_DEFAULT, LogFormat};
use crate::traces::Traces;

/// Options that the servers share.
#[derive(Debug, clap::Args)]
pub(crate) struct ProcessArgs {
    /// Stop when standard input closes. That happens when the parent process exits.
    #[arg(long)]
    pub(crate) exit_with_parent: bool,
    /// Log filter: a level, or a comma-separated list of MODULE=LEVEL.
    #[arg(
        long,
        value_name = "FILTER",
        env = "TESSERA_LOG",
        default_value = LOG_DEFAULT
    )]
    pub(crate) log: String,
    /// Log format. With json, each line is one object.
    #[arg(
        long,
        value_name = "FORMAT",
        env = "TESSERA_LOG_FORMAT",
        value_enum,
        default_value_t
    )]
    pub(crate) log_format: LogFormat,
    /// Send traces to this collector, by OTLP over HTTP. Give the full URL, such as `http://127.0.0.1:4318/v1/traces`.
    /// Without it, nothing is traced.
    #[arg(
        long,
        value_name = "URL",
        env = "TESSERA_TRACES_URL",
        hide_env_values = true
    )]
    pub(crate) traces_url: Option<String>,
    /// Percentage of traces to send.
    #[arg(long, value_name = "PERCENT", default_value_t = 100)]
    pub(crate) traces_percent: u8,
}

impl ProcessArgs {
    /// Starts log and traces. Keep the traces until the process ends. The future resolves when the process must stop.
    pub(crate) fn begin(
        &self,
        service: &'static str,
        version: &'static str,
    ) -> anyhow::Result<(Option<Traces>, impl Future<Output = ()> + Send + use<>)> {
        let traces = self
            .traces_url
            .as_deref()
            .map(|url| Traces::start(service, version, url, self.traces_percent));
        let traces = traces.transpose()?;
        let mut outputs = vec![log::output(&self.log, self.log_format)?];
        outputs.extend(traces.as_ref().map(Traces::output));
        tracing_subscriber::registry().with(outputs).init();
        raise_descriptor_limit();
        disable_huge_pages();
        let mut interrupt = signal(SignalKind::interrupt()).context("listening for SIGINT")?;
        let mut terminate = signal(SignalKind::terminate()).context("listening for SIGTERM")?;
        let hangup = signal(SignalKind::hangup()).context("listening for SIGHUP")?;
        tokio::spawn(ignore_hangups(hangup));
        let parent = self.exit_with_parent.then(watch_parent).transpose()?;
        let shutdown = async move {
            tokio::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
                () = parent_ended(parent) => {}
            }
        };
        Ok((traces, shutdown))
    }
}

/// Other servers read their files again at SIGHUP, so tools for certificates and logs send it. It must not end this one.
async fn ignore_hangups(mut hangup: Signal) {
    while hangup.recv().await.is_some() {
        tracing::info!(
            "SIGHUP is ignored: changed certificates are read within seconds, and changed options need a restart"
        );
    }
}

/// Tells systemd that the server is ready, if systemd has started it.
pub(crate) fn notify_ready() {
    let Some(socket) = std::env::var_os("NOTIFY_SOCKET") else {
        return;
    };
    if let Err(error) = UnixDatagram::unbound().and_then(|own| own.send_to(b"READY=1", &socket)) {
        tracing::warn!(%error, ?socket, "systemd was not told that the server is ready");
    }
}

/// Starts the program again in this process, so that it needs no supervisor. Returns only if that fails.
pub(crate) fn restart() -> std::io::Error {
    match std::env::current_exe() {
        Ok(program) => std::process::Command::new(program)
            .args(std::env::args_os().skip(1))
            .exec(),
        Err(error) => error,
    }
}

/// Raises the limit of open files to the maximum that the system allows: each connection needs one.
fn raise_descriptor_limit() {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: limit.maximum,
        ..limit
    };
    match setrlimit(Resource::Nofile, raised) {
        Ok(()) => tracing::info!(limit = ?raised.current, "raised the limit of open files"),
        Err(error) => {
            tracing::warn!(%error, limit = ?limit.current, "cannot raise the limit of open files");
        }
    }
}

/// Has the system give this process memory in small pages only. Huge pages hold memory that nothing uses, and each has to
/// be filled with zeros at once: a connection would take a tenth more memory.
fn disable_huge_pages() {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(true) {
        tracing::info!(%error, "cannot disable huge pages; the process takes more memory");
    }
}

/// Resolves when standard input closes. A separate thread reads it, because reading blocks.
fn watch_parent() -> anyhow::Result<oneshot::Receiver<()>> {
    let (sender, receiver) = oneshot::channel();
    std::thread::Builder::new()
        .name("parent".to_owned())
        .spawn(move || {
            // A read error also means that the parent is gone.
            drop(std::io::copy(
                &mut std::io::stdin().lock(),
                &mut std::io::sink(),
            ));
            // Sending fails if the process is stopping already.
            sender.send(()).unwrap_or_default();
        })
        .context("starting a thread")?;
    Ok(receiver)
}

async fn parent_ended(parent: Option<oneshot::Receiver<()>>) {
    match parent {
        // An error means that the thread has ended. Then the parent is gone too.
        Some(receiver) => receiver.await.unwrap_or_default(),
        None => std::future::pending().await,
    }
}

/// Reads the keys of a file.
pub(crate) fn read_key<T: FromStr<Err = KeyFileError>>(path: &Path) -> anyhow::Result<T> {
    let text =
        std::fs::read_to_string(path).with_context(|| format!("reading {}", path.display()))?;
    text.parse()
        .with_context(|| format!("{} is not a file of keys", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::ServerKey;

    #[cfg(target_os = "linux")]
    #[test]
    fn a_server_has_no_huge_pages() {
        disable_huge_pages();
        assert!(rustix::thread::transparent_huge_pages_are_disabled().unwrap());
    }

    #[test]
    fn a_key_file_contains_64_hexadecimal_digits() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("push.key");
        std::fs::write(&path, format!("{}\n", "ab".repeat(32))).unwrap();
        let key: ServerKey = read_key(&path).unwrap();
        assert!(
            key.digest(b"x")
                .matches(&ServerKey::from_bytes([0xab; 32]).digest(b"x"))
        );
        std::fs::write(&path, "ab").unwrap();
        let text = format!("{:#}", read_key::<ServerKey>(&path).unwrap_err());
        assert!(
            text.contains("push.key") && text.contains("line 1 does not hold 64"),
            "{text}"
        );
    }
}
