//! Damages the files of a node that does not run, and judges the cluster after its repair.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use anyhow::ensure;
use tessera_sdk::types::{Cluster, MemberState};

use crate::machines;

const SHARDS: &str = "shards";
const FILES_TO_CUT: [&str; 3] = ["log.redb", "log.journal", "state-inbox-0.redb"];

/// Flips a bit wherever the state files of sessions have this payload. Only redb knows which of these pages are in use.
pub(super) fn flip_bits(data: &Path, payload: &[u8]) -> anyhow::Result<()> {
    let mut is_flipped = false;
    for entry in fs::read_dir(data.join(SHARDS))? {
        let entry = entry?;
        if !entry
            .file_name()
            .to_string_lossy()
            .starts_with("state-inbox")
        {
            continue;
        }
        let bytes = fs::read(entry.path())?;
        let file = File::options().write(true).open(entry.path())?;
        let places = (0..).zip(bytes.windows(payload.len()));
        for (at, found) in places.filter(|(_, found)| *found == payload) {
            file.write_all_at(&[found[0] ^ 1], at)?;
            is_flipped = true;
        }
    }
    ensure!(is_flipped, "no state file has the message");
    Ok(())
}

/// Removes the second half of a file. The kinds of files take turns.
pub(super) fn cut_file(data: &Path, turn: usize) -> anyhow::Result<()> {
    let path = data
        .join(SHARDS)
        .join(FILES_TO_CUT[turn % FILES_TO_CUT.len()]);
    let file = File::options().write(true).open(path)?;
    Ok(file.set_len(file.metadata()?.len() / 2)?)
}

pub(super) async fn copy_folder(from: &Path, to: &Path) -> anyhow::Result<()> {
    let (from, to) = (from.to_string_lossy(), to.to_string_lossy());
    machines::run("cp", &["-a", "--sparse=always", &from, &to])
        .await
        .map(drop)
}

/// Fails unless a settled cluster has so many intact members without the `former` one, and exactly these vote in every range.
pub(super) fn check_repaired(cluster: &Cluster, former: &str, nodes: usize) -> anyhow::Result<()> {
    let members = Vec::from_iter(
        cluster
            .members
            .iter()
            .filter(|one| one.state != MemberState::Removed),
    );
    ensure!(
        members.len() == nodes
            && members
                .iter()
                .all(|one| one.node != former && one.disk != "damaged"),
        "no intact member has replaced node {former}: {members:?}"
    );
    for range in &cluster.ranges {
        ensure!(
            range.voters.len() == nodes
                && members.iter().all(|one| range.voters.contains(&one.node)),
            "a range lacks a copy after the repair: {range:?}"
        );
    }
    Ok(())
}
