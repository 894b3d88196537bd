//! The private network and mounts of a run, and the programs of the system that change them.

use std::os::unix::process::CommandExt as _;

use anyhow::{Context as _, ensure};
use tokio::process::Command;

/// Set in the process that has the namespaces.
const HAS_NAMESPACES: &str = "TESSERA_LOAD_HAS_NAMESPACES";

/// Starts this program again in new namespaces, unless that has happened. Needs root.
pub(crate) async fn enter_namespaces() -> anyhow::Result<()> {
    if std::env::var_os(HAS_NAMESPACES).is_some() {
        return run("ip", &["link", "set", "lo", "up"]).await.map(drop);
    }
    ensure!(
        rustix::process::geteuid().is_root(),
        "this scenario makes namespaces and file systems: run it as root"
    );
    let mut again = std::process::Command::new("unshare");
    again
        .args(["--net", "--mount"])
        .arg(std::env::current_exe()?)
        .args(std::env::args_os().skip(1));
    Err(again.env(HAS_NAMESPACES, "1").exec()).context("starting unshare")
}

/// Runs a program to its end, and returns what it has printed.
pub(crate) async fn run(program: &str, arguments: &[&str]) -> anyhow::Result<Vec<u8>> {
    let output = Command::new(program).args(arguments).output().await;
    let output = output.with_context(|| format!("starting {program}: is it installed?"))?;
    ensure!(
        output.status.success(),
        "{program} {arguments:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(output.stdout)
}
