//! A few rounds of `tessera-load engine-rounds`: the process with the shard engines is killed under load, and no
//! acknowledged write is missing.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use serde_json::Value;

/// The pause between two checks whether a host has ended.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// A host has 20 s to end. They are counted in checks, so that a time in which the machine stands still does not count.
const CHECKS_MAX: u32 = 1_000;

fn tessera_load() -> Command {
    Command::new(env!("CARGO_BIN_EXE_tessera-load"))
}

/// Runs three rounds and returns the report.
fn rounds(nodes: u32) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let mut command = tessera_load();
    command.args(["engine-rounds", "--rounds", "3", "--seed", "5"]);
    command.args(["--nodes", &nodes.to_string()]);
    command.arg("--folder").arg(folder.path().join("nodes"));
    let output = command.output().unwrap();
    let rounds = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{rounds}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn check(nodes: u32) {
    let report = rounds(nodes);
    assert_eq!(report["rounds"], 3, "{report}");
    assert!(report["kills"].as_u64() >= Some(3), "{report}");
    assert!(report["acknowledged"].as_u64() >= Some(1), "{report}");
    for count in ["missing", "doubled", "phantoms", "digests_that_differ"] {
        assert_eq!(report[count], 0, "{count}: {report}");
    }
}

/// Returns how the host has ended, or `None` if it had to be killed.
async fn wait_for_end(mut host: Child) -> Option<ExitStatus> {
    for _ in 0..CHECKS_MAX {
        if let Some(status) = host.try_wait().unwrap() {
            return Some(status);
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    host.kill().unwrap();
    host.wait().unwrap();
    None
}

#[test]
fn one_node_has_every_write_once_after_kills() {
    check(1);
}

#[test]
fn three_nodes_have_every_write_once_after_kills() {
    check(3);
}

#[tokio::test]
async fn a_host_ends_when_its_standard_input_is_closed() {
    let folder = tempfile::tempdir().unwrap();
    let mut command = tessera_load();
    command.args(["engine-host", "--nodes", "1", "--folder"]);
    command
        .arg(folder.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut host = command.spawn().unwrap();
    let mut port = String::new();
    let mut output = BufReader::new(host.stdout.take().unwrap());
    output.read_line(&mut port).unwrap();
    assert!(port.trim().parse::<u16>().is_ok(), "{port:?}");
    drop(host.stdin.take());
    let status = wait_for_end(host).await.expect("the host ends by itself");
    assert!(status.success(), "{status}");
}
