//! What `tessera node` and `tessera control` have in common: logging, the end of the process, key files.

use std::future::Future;
use std::io::IsTerminal as _;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::str::FromStr;

use anyhow::Context as _;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tessera_tenancy::KeyFileError;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;
use tracing_subscriber::EnvFilter;

const LOG_DEFAULT: &str = "info,openraft=warn";
/// While a node is down, openraft warns many times a second. `tessera_cluster` says it once.
const LESS_OF_RAFT: &str = "openraft=error";

/// Options that node and control plane share.
#[derive(Debug, clap::Args)]
pub(super) struct ProcessArgs {
    /// Stops when standard input closes. That happens when the process that started this one ends.
    #[arg(long)]
    pub(super) exit_with_parent: bool,
    /// What is logged: a level, or a comma-separated list of MODULE=LEVEL.
    #[arg(
        long,
        value_name = "FILTER",
        env = "TESSERA_LOG",
        default_value = LOG_DEFAULT
    )]
    pub(super) log: String,
}

impl ProcessArgs {
    /// Starts logging. Returns a future that resolves when the process must stop.
    pub(super) fn begin(&self) -> anyhow::Result<impl Future<Output = ()> + Send + use<>> {
        let mut filter = EnvFilter::try_new(&self.log)
            .with_context(|| format!("--log {:?} is not a valid filter", self.log))?;
        if self.log == LOG_DEFAULT {
            filter = filter.add_directive(LESS_OF_RAFT.parse()?);
        }
        tracing_subscriber::fmt()
            .with_env_filter(filter)
            .with_ansi(std::io::stderr().is_terminal())
            .with_writer(std::io::stderr)
            .init();
        raise_descriptor_limit();
        disable_huge_pages();
        let mut interrupt = signal(SignalKind::interrupt()).context("listening for SIGINT")?;
        let mut terminate = signal(SignalKind::terminate()).context("listening for SIGTERM")?;
        let parent = self.exit_with_parent.then(watch_parent).transpose()?;
        Ok(async move {
            tokio::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
                () = parent_ended(parent) => {}
            }
        })
    }
}

/// Tells systemd that the server is ready, if systemd has started it.
pub(super) fn notify_ready() {
    let Some(socket) = std::env::var_os("NOTIFY_SOCKET") else {
        return;
    };
    if let Err(error) = UnixDatagram::unbound().and_then(|own| own.send_to(b"READY=1", &socket)) {
        tracing::warn!(%error, ?socket, "systemd was not told that the server is ready");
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
pub(super) fn read_key<T: FromStr<Err = KeyFileError>>(path: &Path) -> anyhow::Result<T> {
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
